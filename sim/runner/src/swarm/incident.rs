//! An incident is a chain of faults among the replicas of one partition. Independent draws would almost never line them up.
//!
//! ```text
//!   a step     what: one of a few kinds that the incident has     whom: mostly the first three nodes of the cast
//!              when: with the step before, just after its start, just before its end, or later
//! ```

use std::ops::Range;

use cluster::ring::Placement;
use cluster::world::NodeId;
use engine::world::Rng;

use super::agreement::{REBUILD_MICROS, RECORDING_MICROS};
use super::{SECOND, faults, small};
use crate::fault::dice::{Dice, one_of};
use crate::scenario::{
    Fault, FaultEntry, Member, MessageVerdict, MetadataFault, NodeChoice, Scenario, Start, TimeRange, Victims,
};
use crate::world::{FileKind, Hit, MessageKind};

const MOMENT: TimeRange = TimeRange { least_micros: SECOND / 10, most_micros: SECOND / 10 };

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Split,
    Crash,
    RestartAll,
    Wipe,
    Rot,
    Move,
    /// One type of message does not arrive.
    Lag,
    DiskOutage,
    ClockJump,
    Any,
}

impl Step {
    /// Each as often as its weight.
    pub(super) const ALL: [Self; 18] = {
        use Step::{Any, ClockJump, Crash, DiskOutage, Lag, Move, RestartAll, Rot, Split, Wipe};
        [
            Split, Split, Split, Crash, Crash, RestartAll, Wipe, Wipe, Rot, Move, Move, Move, Lag, DiskOutage,
            ClockJump, Any, Any, Any,
        ]
    };
}

/// Adds faults to a plan.
pub(super) struct Incident<'p> {
    plan: &'p mut Scenario,
    rng: &'p mut Rng,
    /// All nodes, beginning with the replicas of one partition.
    cast: Vec<NodeId>,
    /// The time of the last step.
    last: Range<u64>,
}

impl<'p> Incident<'p> {
    pub(super) fn new(plan: &'p mut Scenario, rng: &'p mut Rng) -> Self {
        let mut cast: Vec<NodeId> = plan.cluster.nodes().collect();
        let placement = Placement::new(1, &cast, plan.cluster.replication.into(), plan.cluster.partition_count);
        let placement = placement.expect("a generated placement is valid");
        let replicas = placement.replicas(one_of(rng, &placement.all().collect::<Vec<_>>()));
        rng.shuffle(&mut cast);
        cast.sort_by_key(|node| (plan.data_centre(*node), !replicas.contains(node)));
        let start = rng.within(SECOND / 10..plan.workload.duration_micros / 3);
        Self { plan, rng, cast, last: start..start }
    }

    /// Up to five steps of a few of these kinds, often without the hints that would hide their effects.
    pub(super) fn unfold(&mut self, kinds: &[Step]) {
        if self.rng.chance(1, 2) {
            let action = drop_messages(MessageKind::ReplicaHints, Vec::new(), Hit::All);
            self.plan.faults.push(FaultEntry {
                times: Start::At { micros: self.last.start },
                lasts: None,
                action,
                is_on_leader: false,
            });
        }
        let kinds: Vec<Step> = (0..one_of(self.rng, &[1, 2, 3, 3, 4, 5])).map(|_| one_of(self.rng, kinds)).collect();
        for step in kinds.iter().cycle().take(kinds.len().max(self.rng.within(1..5) as usize)) {
            self.advance();
            let actor = one_of(self.rng, &[0, 0, 0, 1, 1, 2]);
            self.take(*step, actor);
        }
    }

    /// These steps, all at the first node.
    pub(super) fn begin_with(&mut self, steps: &[Step]) {
        for step in steps {
            self.advance();
            self.take(*step, 0);
        }
    }

    /// Each loss leaves time for a rebuild, so the ledger demands the data although the fault budget no longer does.
    pub(super) fn lose_disks_in_turn(&mut self) {
        for actor in 0..one_of(self.rng, &[2, 3]) {
            let rots = actor == 0 && self.rng.chance(1, 4);
            self.take(if rots { Step::Rot } else { Step::Wipe }, actor);
            self.plan.workload.duration_micros = self.last.start + SECOND;
            self.last.start += REBUILD_MICROS + self.rng.below(SECOND);
        }
    }

    /// Copies a disk, and puts it back later. If `is_recognisable`, a restart or a new epoch in between shows that it is old.
    pub(super) fn roll_back(&mut self, is_recognisable: bool) {
        let node = NodeChoice::Named(self.cast[0]);
        let taken_micros = self.last.start;
        self.last = taken_micros + SECOND / 2..taken_micros + SECOND / 2 + RECORDING_MICROS;
        if is_recognisable {
            let restart = self.crash(Victims::One(node), MOMENT);
            let outdating = one_of(self.rng, &[restart, Fault::Metadata(MetadataFault::NewEpoch)]);
            self.add(outdating);
            self.last = self.last.end + SECOND..self.last.end + SECOND;
            self.unfold(&[Step::Split, Step::RestartAll]);
        }
        self.advance();
        self.add(Fault::RestoreBackup { node, taken_micros, down: MOMENT });
    }

    /// Times the next step.
    fn advance(&mut self) {
        let duration = self.plan.workload.duration_micros;
        let Range { start, end } = self.last;
        let soon = start + self.rng.below(SECOND);
        let later = end + self.rng.below(duration / 3);
        let next = one_of(self.rng, &[start, soon, soon, start.max(end - SECOND / 10), end, later]);
        let next = [next, soon].into_iter().find(|time| *time < duration * 9 / 10).unwrap_or(start);
        let longest = one_of(self.rng, &[SECOND, duration / 3, duration / 2, duration]);
        self.last = next..duration.min(next + self.rng.within(longest / 2..longest));
    }

    fn take(&mut self, step: Step, actor: usize) {
        let id = self.cast[actor];
        let node = NodeChoice::Named(id);
        let action = match step {
            Step::Split => {
                let mut others: Vec<Member> = self.cast.iter().copied().map(Member::Node).collect();
                let cut = if self.rng.chance(1, 3) { 0..2 } else { actor..actor + 1 };
                Fault::Partition { groups: vec![others.drain(cut).collect(), others] }
            }
            Step::Crash => self.crash(Victims::One(node), self.length()),
            Step::RestartAll => self.crash(Victims::All, MOMENT),
            Step::Wipe => Fault::Wipe { node, down: MOMENT },
            Step::Rot => Fault::BitRot { node, file: Some(FileKind::Table), bytes: one_of(self.rng, &[1, 3, 10]) },
            Step::Move => Fault::Metadata(one_of(self.rng, &[MetadataFault::Rebalance, MetadataFault::Drain])),
            Step::Lag => match self.rng.below(3) {
                0 => drop_messages(MessageKind::ReplicaReply, Vec::new(), Hit::Share { ppm: 50_000 }),
                1 => drop_messages(MessageKind::ReplicaPut, vec![Member::Node(id)], Hit::All),
                _ => drop_messages(MessageKind::GroupAppend, vec![Member::Node(id)], Hit::All),
            },
            Step::DiskOutage => {
                let full = Fault::FullDisk { node, room_bytes: 0 };
                one_of(self.rng, &[Fault::StalledDisk { node }, Fault::ReadOnlyDisk { node }, full])
            }
            Step::ClockJump => {
                let by_micros = one_of(self.rng, &[-1, 1, 5]) * 3_600 * SECOND as i64;
                for id in if self.rng.chance(1, 3) { vec![id] } else { self.cast.clone() } {
                    self.add(Fault::ClockSkew { node: NodeChoice::Named(id), by_micros });
                    self.last.start += self.rng.below((self.last.end - self.last.start).min(SECOND) / 8);
                }
                return;
            }
            Step::Any => {
                let kind = if self.rng.chance(1, 4) { small::any_fault } else { faults::any_kind(self.rng) };
                kind(&mut self.dice())
            }
        };
        self.add(action);
    }

    fn dice(&mut self) -> Dice<'_> {
        Dice { nodes: &self.cast, client_count: self.plan.workload.client_count, rng: self.rng }
    }

    fn crash(&mut self, victims: Victims, down: TimeRange) -> Fault {
        Fault::Crash { victims, power: self.dice().power(), down, again: None }
    }

    fn length(&self) -> TimeRange {
        TimeRange::fixed(self.last.end - self.last.start)
    }

    fn add(&mut self, action: Fault) {
        let lasts = action.declaration().lasts_as_said().then(|| self.length());
        self.plan.faults.push(FaultEntry {
            times: Start::At { micros: self.last.start },
            lasts,
            action,
            is_on_leader: false,
        });
    }
}

fn drop_messages(kind: MessageKind, to: Vec<Member>, hit: Hit) -> Fault {
    Fault::Messages { verdict: MessageVerdict::Drop, message: Some(kind.into()), from: Vec::new(), to, hit }
}
