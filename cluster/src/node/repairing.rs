//! Replicas are compared and made equal all the time, by whoever leads a partition, so quietly that clients do not notice.
//!
//! ```text
//!   partitions, the one that has waited longest first ─▶ page by page (coordinator/repair.rs) ─▶ rest 200 times as long as a page took
//!   `stormglass repair` ─▶ all of them now, with rests as long as the work
//! ```
//!
//! The most preferred replica leads; another one does while those before it do not answer, and whoever was told that it has missed
//! something compares that at once.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant};

use super::Shared;
use crate::coordinator::{Comparison, Coordinator, Stopped};
use crate::repair::Pass;
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::versioning::Stamp;
use crate::wire::{Body, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

/// Rows of the last moments may still be on their way to some replicas.
const ON_THEIR_WAY: Duration = Duration::from_secs(2);

/// A node that starts has other things to do at first.
const FIRST: Duration = Duration::from_secs(3);

/// Between the end of a pass over all partitions and the next one.
const REST: Duration = Duration::from_secs(60);

/// How many times as long as a page took nothing is done after it: when nothing was missing, when something was or is known to be, and
/// when a client waits for the end. Each replica answers for all its partitions, which others lead.
const RESTS: [u32; 3] = [200, 10, 1];
const REST_MAX: Duration = Duration::from_secs(60);

/// How long a node may take to say that it is there: one that has just started waits for its cluster first.
const PATIENCE: Duration = Duration::from_secs(4);

/// Before something is tried again.
const PAUSE: Duration = Duration::from_secs(1);

/// How often a partition is begun again because another epoch began.
const EPOCHS_MAX: u32 = 10;

/// Who was there in this pass, and who was not.
#[derive(Default)]
struct Heard {
    there: BTreeSet<NodeId>,
    away: BTreeSet<NodeId>,
}

/// Compares for as long as the node runs.
pub(super) async fn keep_equal<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    shared.repairs.load(shared.coordinator().replica().db()).await;
    let mut begun = 0;
    shared.rest(FIRST, begun).await;
    loop {
        begun = shared.repairs.begun();
        pass_over_all(&shared, begun).await;
        shared.repairs.end(begun);
        shared.repairs.keep(&shared.world, shared.coordinator().replica().db()).await;
        let is_restless = shared.world.buggify().fires_one_in(2, "replicas are compared again at once");
        // Deletions leave the disk in the second pass after their time.
        let rest = REST.min(shared.coordinator().replica().floors().kept() / 2);
        shared.rest(if is_restless { PAUSE } else { rest }, begun).await;
    }
}

/// Ends early when another pass is wanted.
async fn pass_over_all<W: ClusterWorld>(shared: &Shared<W>, begun: u64) {
    let mut heard = Heard::default();
    let partitions = shared.repairs.begin(&shared.held());
    for (keyspace, partition) in partitions {
        for tried in 1..=EPOCHS_MAX {
            let Some(coordinator) = shared.coordinator_for(keyspace) else { break };
            let leads = shared.leads(&coordinator, partition, &mut heard).await;
            if !leads && !shared.repairs.is_hasty((keyspace, partition)) {
                shared.repairs.is_led_by_another(keyspace, partition);
                break;
            }
            if let Some(pass) = shared.make_equal(&coordinator, (partition, leads), &mut heard, begun).await {
                shared.repairs.note(keyspace, partition, pass);
                break;
            }
            if shared.repairs.begun() > begun {
                return;
            }
            if tried == EPOCHS_MAX {
                let equal_micros = shared.repairs.equal_micros(&coordinator, partition);
                let obstacle = "data moves, or disks are replaced: ask again".to_string();
                let ended_micros = shared.world.clock().wall().micros;
                shared.repairs.note(
                    keyspace,
                    partition,
                    Pass { equal_micros, ended_micros, obstacle, ..Pass::default() },
                );
            }
        }
        shared.repairs.done();
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// Every partition that this node holds, of each keyspace.
    fn held(&self) -> Vec<(u32, PartitionId)> {
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let keyspaces = keyspaces.numbers().map(|(keyspace, _)| keyspace).chain([DATA_KEYSPACE]);
        let coordinators = keyspaces.filter_map(|keyspace| self.coordinator_for(keyspace));
        let held = coordinators.flat_map(|coordinator| {
            let placement = coordinator.placement();
            let held = placement.held_by(self.config.node).map(|partition| (placement.keyspace(), partition));
            held.collect::<Vec<_>>()
        });
        held.collect()
    }

    pub(super) fn coordinator_for(&self, keyspace: u32) -> Option<Arc<Coordinator<W>>> {
        if keyspace == DATA_KEYSPACE {
            return Some(self.coordinator()).filter(|coordinator| coordinator.placement().epoch() > 0);
        }
        let keyspaces = self.group.as_ref()?.keyspaces();
        let (_, replication) = keyspaces.numbers().find(|(number, _)| *number == keyspace)?;
        self.coordinator_of(keyspace, replication).ok()
    }

    /// Whether no replica is there that is preferred to this one. Partitions on their way to others are compared when they are there.
    async fn leads(&self, coordinator: &Coordinator<W>, partition: PartitionId, heard: &mut Heard) -> bool {
        let (node, placement) = (self.config.node, coordinator.placement());
        let replicas = placement.replicas(partition);
        if placement.next_replicas(partition) != replicas || !replicas.contains(&node) {
            return false;
        }
        for other in replicas.iter().take_while(|other| **other != node) {
            if !heard.there.contains(other) && !heard.away.contains(other) {
                let ask = Body::ReplicaScan(ReplicaScan { is_probe: true, ..Default::default() });
                let answer = coordinator.ask_one(*other, &ask, PATIENCE).await;
                let heard_in = if answer.is_some() { &mut heard.there } else { &mut heard.away };
                heard_in.insert(*other);
            }
            if heard.there.contains(other) {
                return false;
            }
        }
        true
    }

    /// One comparison of a partition, from its first row to its last; `None` when it has to begin again.
    async fn make_equal(
        &self,
        coordinator: &Coordinator<W>,
        (partition, leads): (PartitionId, bool),
        heard: &mut Heard,
        begun: u64,
    ) -> Option<Pass> {
        let (clock, node) = (self.world.clock(), self.config.node);
        let before = clock.wall().micros.saturating_sub(ON_THEIR_WAY.as_micros() as u64);
        let others = coordinator.placement().replicas(partition).iter().copied().filter(|other| *other != node);
        let (silent, others): (Vec<NodeId>, Vec<NodeId>) = others.partition(|other| heard.away.contains(other));
        let mut pass = Pass { equal_micros: self.repairs.equal_micros(coordinator, partition), ..Pass::default() };
        if let Some(away) = silent.first() {
            pass.obstacle = format!("{away}: does not answer");
        }
        let before_time = Stamp::time_of_wall(before);
        let mut comparison = Comparison { partition, before: before_time, others, silent, pass };
        let floor = if leads { self.next_floor(coordinator, partition) } else { 0 };
        let is_promised = floor > 0 && coordinator.settle(&mut comparison, floor, 0).await;
        let mut from = Some(Bytes::new());
        while let Some(next) = from.take() {
            let began = clock.now();
            if coordinator.replica().enter().await.is_err() {
                self.rest(PAUSE, begun).await;
                return None;
            }
            let healed = comparison.pass.healed_rows;
            match coordinator.repair_page(&mut comparison, &next).await {
                Ok(next) => from = next,
                Err(Stopped::Epoch) => {
                    self.rest(PAUSE, begun).await;
                    return None;
                }
                Err(Stopped::Own(reason)) => comparison.pass.obstacle = format!("{node}: {reason}"),
            }
            let is_hasty = self.repairs.is_hasty((coordinator.placement().keyspace(), partition));
            self.rest_after_page(began, is_hasty || comparison.pass.healed_rows > healed, begun).await;
            if self.repairs.begun() > begun || self.coordinator().placement().epoch() > coordinator.placement().epoch()
            {
                return None;
            }
        }
        // Everybody says again that it has all of it, before anybody lets go of anything.
        if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, floor, 0).await {
            coordinator.settle(&mut comparison, floor, floor).await;
        }
        let Comparison { mut pass, silent, .. } = comparison;
        heard.away.extend(silent);
        pass.ended_micros = clock.wall().micros;
        if pass.obstacle.is_empty() {
            pass.equal_micros = before;
        }
        Some(pass)
    }

    /// The hybrid time below which deletions of a partition are to go; 0 when there are none, or its replicas change.
    fn next_floor(&self, coordinator: &Coordinator<W>, partition: PartitionId) -> u64 {
        let placement = coordinator.placement();
        let changes = |node: &NodeId| placement.is_filling(*node, placement.disk(*node).number);
        let old_deletions = self.repairs.old_deletions((placement.keyspace(), partition));
        if old_deletions == 0 || placement.replicas(partition).iter().any(changes) {
            return 0;
        }
        // Rows from a pending source would look purged below the watermark.
        if placement.has_backlog(partition) {
            return 0;
        }
        let floors = coordinator.replica().floors();
        let kept_micros = floors.kept().as_micros() as u64;
        let floor_micros = coordinator.replica().gc_micros().saturating_sub(kept_micros / 2);
        // Where keys are deleted all the time, many go at once: each step is synced by all replicas.
        let is_soon = Stamp::time_of_wall(floor_micros.saturating_sub(kept_micros / 8))
            < floors.of((placement.keyspace(), partition)).closed;
        if is_soon { 0 } else { Stamp::time_of_wall(floor_micros) }
    }

    async fn rest_after_page(&self, began: Instant, is_hasty: bool, begun: u64) {
        let took = self.world.clock().now().saturating_since(began);
        let [usual, healing, hurried] = RESTS;
        let rests = if self.repairs.is_awaited() {
            hurried
        } else if is_hasty || self.world.buggify().fires_one_in(2, "replicas are compared in a hurry") {
            healing
        } else {
            usual
        };
        self.rest((took * rests).min(REST_MAX), begun).await;
    }

    /// Waits, unless another pass was wanted since the one with this number.
    async fn rest(&self, time: Duration, begun: u64) {
        let clock = self.world.clock();
        tokio::select! {
            biased;
            () = self.repairs.is_begun_after(begun) => {}
            () = clock.sleep_until(clock.now() + time) => {}
        }
    }
}
