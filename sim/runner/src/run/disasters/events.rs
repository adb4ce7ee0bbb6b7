//! The disasters, each with what precedes it.
//! A node that has lost its disk may start with a file that lists only itself, as the first node of a cluster that has grown does.

use std::path::Path;

use cluster::world::NodeId;
use engine::world::{Disk, Rng, TaskHandle as _, World};

use super::constraints::FeedCopy;
use super::{Drill, SECOND, Step};
use crate::fault::dice::one_of;
use crate::run::setup::{DATA, settings};

/// Time for the voters to learn how far a node has come, and for a restarted node to ask them.
const WITNESS_MICROS: u64 = 3 * SECOND;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Disaster {
    /// Some nodes, up to all but one, lose their data directory or its metadata folder.
    LostDisks,
    /// Every node loses its metadata folder, which is found again later.
    LostMetadata,
    /// A minority is put back from snapshots of the running nodes.
    Rollback,
    /// A snapshot runs at another address while the original is paused, or restarts slowly.
    Copy,
    /// Some nodes never return. At most one has a spare, which takes its address.
    DeadNodes,
    /// The operator accepts the loss of a node that then returns.
    FalseAlarm,
    /// A node returns after it was given up and drained, and after applications have gone on without its rows.
    LateReturn,
    /// Every disk is full, and the operator truncates a keyspace.
    FullDisks,
}

impl Disaster {
    pub(super) fn draw(rng: &mut Rng) -> Self {
        use Disaster::{Copy, DeadNodes, FalseAlarm, FullDisks, LateReturn, LostDisks, LostMetadata, Rollback};
        match rng.below(10) {
            0..3 => LostDisks,
            3..5 => Rollback,
            _ => one_of(rng, &[LostMetadata, Copy, DeadNodes, FalseAlarm, LateReturn, LateReturn, FullDisks]),
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::LostDisks => "lost disks",
            Self::LostMetadata => "lost metadata",
            Self::Rollback => "rollback",
            Self::Copy => "copy",
            Self::DeadNodes => "dead nodes",
            Self::FalseAlarm => "false alarm",
            Self::LateReturn => "late return",
            Self::FullDisks => "full disks",
        }
    }
}

impl Drill<'_> {
    pub(super) async fn strike(&mut self, disaster: Disaster, copy: &mut FeedCopy) -> Step {
        self.write(8).await;
        let mut nodes = self.nodes.clone();
        self.rng.shuffle(&mut nodes);
        match disaster {
            Disaster::LostDisks | Disaster::DeadNodes => self.lose(nodes, disaster == Disaster::DeadNodes).await,
            Disaster::LostMetadata => self.lose_all_metadata().await,
            Disaster::Rollback => self.roll_back(nodes).await,
            Disaster::Copy => self.run_copy(nodes[0]).await,
            Disaster::FalseAlarm => self.give_up_too_early(nodes[0]).await,
            Disaster::LateReturn => self.return_before_removal(nodes[0], copy).await,
            Disaster::FullDisks => self.fill_disks().await,
        }
    }

    /// Writes, perhaps to a new keyspace, and perhaps while `laggard` is down.
    async fn go_on_without(&mut self, laggard: NodeId) -> Step {
        if self.rng.chance(2, 3) {
            self.stop(laggard).await;
            self.wait(WITNESS_MICROS).await?;
        }
        if self.rng.chance(2, 3) {
            self.create_keyspace().await;
        }
        self.write(12).await;
        self.wait(WITNESS_MICROS).await?;
        for node in self.nodes.clone() {
            self.survey(node).await;
        }
        Ok(())
    }

    async fn lose(&mut self, nodes: Vec<NodeId>, is_for_good: bool) -> Step {
        // Two survivors are the fewest that can disagree.
        let count =
            if self.rng.chance(1, 3) { nodes.len() - 2 } else { self.rng.within(1..nodes.len() as u64) as usize };
        let (victims, survivors) = nodes.split_at(count);
        self.go_on_without(survivors[0]).await?;
        let voters = self.voters().await?;
        self.round.is_quorum_lost = 2 * voters.iter().filter(|voter| victims.contains(voter)).count() >= voters.len();
        self.round.damaged.extend(victims);
        for node in victims.iter().copied() {
            self.stop(node).await;
            if is_for_good {
                self.note(format!("{node} is dead"));
                self.nodes.retain(|other| *other != node);
                self.round.dead.insert(node);
            } else if self.rng.chance(1, 4) {
                self.delete_metadata(node).await;
            } else {
                self.note(format!("{node} loses its disk"));
                self.cluster.member(node).machine.disk().replace(None);
            }
        }
        // No node can tell that its cluster exists while all other members are down.
        if survivors.len() == 1 && !self.is_running(survivors[0]) {
            self.start(survivors[0]);
            self.wait(WITNESS_MICROS).await?;
        }
        for node in victims.iter().copied().filter(|_| !is_for_good) {
            self.cluster.member(node).lock().lists_only_itself = self.rng.chance(1, 2);
            let delay = one_of(&mut self.rng, &[0, SECOND / 10, 2 * SECOND]);
            self.wait(delay).await?;
            self.start(node);
        }
        self.wait(2 * SECOND).await?;
        self.make_mistakes().await?;
        if is_for_good && !self.round.is_quorum_lost && self.rng.chance(1, 2) {
            self.start_spare(victims[0]);
        }
        Ok(())
    }

    /// Starts the spare machine at the address of a dead node, unless it is in use.
    fn start_spare(&mut self, dead: NodeId) {
        let Some(spare) = self.spare.take() else { return };
        self.cluster.member(spare).lock().address = Some(self.cluster.member(dead).address());
        self.nodes.push(spare);
        self.round.replacement = Some((spare, dead));
        self.start(spare);
    }

    async fn give_up_too_early(&mut self, node: NodeId) -> Step {
        self.go_on_without(node).await?;
        let machine = &self.cluster.member(node).machine;
        // A node that was only paused returns without a restart.
        let is_paused = self.is_running(node) && self.rng.chance(2, 3);
        if is_paused {
            self.note(format!("{node} is paused"));
            machine.pause();
        } else {
            self.stop(node).await;
        }
        self.wait(WITNESS_MICROS).await?;
        self.accept_loss(node).await;
        if is_paused {
            self.note(format!("{node} goes on"));
            machine.resume();
        }
        self.write(8).await;
        self.make_mistakes().await
    }

    async fn return_before_removal(&mut self, node: NodeId, copy: &mut FeedCopy) -> Step {
        self.go_on_without(node).await?;
        self.stop(node).await;
        self.note(format!("{node} is taken for dead"));
        let members = self.nodes.clone();
        self.nodes.retain(|other| *other != node);
        self.round.dead.insert(node);
        self.drain_dead_nodes().await?;
        self.check_constraints(copy).await?;
        self.round.dead.clear();
        self.nodes = members;
        self.start(node);
        self.wait(WITNESS_MICROS).await
    }

    async fn voters(&self) -> Step<Vec<NodeId>> {
        self.metadata().await?;
        Ok(self.leader().map(|leader| leader.voters).unwrap_or_default())
    }

    async fn delete_metadata(&mut self, node: NodeId) {
        self.note(format!("{node} loses its metadata folder"));
        let machine = &self.cluster.member(node).machine;
        // The invariants must not expect the deleted files.
        machine.disk().forget_ghost(&Path::new(DATA).join("metadata"));
        let deleting = machine.start(|world| async move {
            let disk = world.disk();
            let folder = Path::new(DATA).join("metadata");
            for entry in disk.list(&folder).await? {
                disk.remove(&folder.join(entry.name)).await?;
            }
            disk.sync_dir(&folder).await
        });
        deleting.join().await.expect("the task is not cancelled").expect("the disk is healthy");
        machine.kill();
    }

    async fn lose_all_metadata(&mut self) -> Step {
        let nodes = self.nodes.clone();
        let mut disks = Vec::new();
        for node in nodes.iter().copied() {
            self.stop(node).await;
            disks.push(self.cluster.member(node).machine.disk().copy());
        }
        for node in nodes.iter().copied() {
            self.delete_metadata(node).await;
            self.start(node);
        }
        self.wait(2 * SECOND).await?;
        self.make_mistakes().await?;
        for (node, disk) in nodes.into_iter().zip(disks) {
            self.cluster.kill(node);
            self.note(format!("{node} gets its metadata folder back"));
            self.cluster.member(node).machine.disk().replace(Some(&disk));
        }
        Ok(())
    }

    async fn roll_back(&mut self, nodes: Vec<NodeId>) -> Step {
        let most = self.voters().await?.len().saturating_sub(1) / 2;
        let (victims, others) = nodes.split_at(self.rng.within(1..most.max(1) as u64 + 1) as usize);
        self.note(format!("snapshots of {victims:?}"));
        let snapshots: Vec<_> = victims.iter().map(|node| self.cluster.member(*node).machine.disk().copy()).collect();
        if self.rng.chance(1, 3) {
            self.write_and_restart_witnesses(victims, others).await?;
        } else {
            self.go_on_without(others[0]).await?;
        }
        self.round.damaged.extend(victims);
        for (node, snapshot) in victims.iter().copied().zip(snapshots) {
            self.stop(node).await;
            self.note(format!("{node} is rolled back"));
            let disk = self.cluster.member(node).machine.disk();
            disk.replace(Some(&snapshot));
            if self.cluster.restores_files {
                disk.copy_files();
            }
            self.start(node);
        }
        self.wait(WITNESS_MICROS).await?;
        // The witness may leave now, and the node that missed the same writes may return.
        self.start(others[0]);
        if self.rng.chance(1, 2) {
            self.stop(others[1]).await;
        }
        self.wait(WITNESS_MICROS).await?;
        self.write(12).await;
        self.make_mistakes().await
    }

    /// Shuts the witnesses down right after a few writes. The victims stop before they could tell them again.
    async fn write_and_restart_witnesses(&mut self, victims: &[NodeId], witnesses: &[NodeId]) -> Step {
        self.write(6).await;
        for node in witnesses {
            self.shut_down(*node).await;
        }
        for node in victims {
            self.stop(*node).await;
        }
        for node in witnesses {
            self.start(*node);
        }
        self.wait(WITNESS_MICROS).await
    }

    async fn run_copy(&mut self, node: NodeId) -> Step {
        let original = self.cluster.member(node);
        let metadata = self.metadata().await?;
        let keyspaces = metadata.keyspaces();
        let has_sole_replicas = keyspaces.names().filter_map(|name| keyspaces.get(name)).any(|it| it.replication == 1)
            && metadata.plan().is_some_and(|plan| plan.nodes.contains(&node));
        // Without sole replicas, a current copy may take the place of a silent original.
        let is_current = has_sole_replicas && self.rng.chance(1, 2);
        self.wait(SECOND).await?;
        let snapshot = original.machine.disk().copy();
        self.note(format!("a snapshot of {node}"));
        let address = format!("copy-{}-of-{node}:7101", self.simulator.now_micros());
        let copy = original.twin(self.simulator.twin(node, settings(self.scenario, node)), address);
        copy.machine.disk().replace(Some(&snapshot));
        if is_current {
            self.note(format!("{node} is paused, and the snapshot starts at another address"));
            original.machine.pause();
            copy.start();
            self.wait(3 * WITNESS_MICROS).await?;
            self.write_through(copy.serving(), 6).await;
            original.machine.resume();
            self.write_through(original.serving(), 12).await;
        } else {
            self.write(12).await;
            self.note("it starts at another address".to_string());
            copy.start();
            self.wait(2 * WITNESS_MICROS).await?;
            self.write_through(copy.serving(), 6).await;
            self.write(6).await;
            self.stop(node).await;
            self.wait(2 * WITNESS_MICROS).await?;
            self.write_through(copy.serving(), 6).await;
            self.start(node);
        }
        self.wait(WITNESS_MICROS).await?;
        self.note("the copy stops".to_string());
        copy.forget();
        copy.machine.kill();
        Ok(())
    }
}
