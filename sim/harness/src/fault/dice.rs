//! Generates random fault parameters that fit a cluster, for randomly generated scenarios.
//!
//! All values come from one random stream in call order. Reordering the calls in a declaration changes the faults that a seed
//! generates.

use stormglass_world::NodeId;
use stormglass_world::Rng;

use super::action::Fault;
use super::parts::{Again, MessageVerdict, NodeChoice, Power, Victims};
use crate::yaml::{Latency, Member, TimeRange};
use stormglass_runtime::{DiskFault, FileKind, FileOperation, Hit, MessageClass, MessageKind};

/// Cap on tail latency, so that the final read of every key from every replica finishes.
const TAIL_MICROS_MAX: u64 = 100_000;

/// Picks uniformly. Repeat a value to increase its weight.
pub fn one_of<T: Clone>(rng: &mut Rng, values: &[T]) -> T {
    rng.pick(values).expect("the list of choices is not empty").clone()
}

/// A latency distribution with one of the given medians and a random tail.
pub fn latency(rng: &mut Rng, medians_micros: &[u64]) -> Latency {
    let median_micros = one_of(rng, medians_micros);
    let tail_micros = (median_micros * one_of(rng, &[1, 2, 5, 5, 10, 50])).min(TAIL_MICROS_MAX);
    Latency { median_micros, p99_micros: tail_micros.max(median_micros) }
}

/// A random stream and the nodes and clients that faults can target.
pub struct Dice<'d> {
    pub nodes: &'d [NodeId],
    pub client_count: u32,
    pub rng: &'d mut Rng,
}

impl Dice<'_> {
    pub fn one_of<T: Copy>(&mut self, values: &[T]) -> T {
        one_of(self.rng, values)
    }

    pub fn named_node(&mut self) -> NodeId {
        one_of(self.rng, self.nodes)
    }

    pub fn node(&mut self) -> NodeChoice {
        if self.rng.chance(1, 3) { NodeChoice::Any } else { NodeChoice::Named(self.named_node()) }
    }

    /// All nodes, and sometimes the clients, in random order.
    pub fn members(&mut self) -> Vec<Member> {
        let mut members: Vec<Member> = self.nodes.iter().copied().map(Member::Node).collect();
        if members.len() < 2 || self.rng.chance(1, 4) {
            members.extend((0..self.client_count).map(Member::Client));
        }
        self.rng.shuffle(&mut members);
        members
    }

    /// Splits the members into two groups.
    pub fn groups(&mut self) -> Vec<Vec<Member>> {
        let mut one = self.members();
        let other = one.split_off(self.rng.within(1..one.len() as u64) as usize);
        vec![one, other]
    }

    /// Builds an action from two disjoint, non-empty sets of members.
    pub fn ways(&mut self, action: impl FnOnce(Vec<Member>, Vec<Member>, &mut Rng) -> Fault) -> Fault {
        let members = self.members();
        let from = self.rng.within(1..members.len() as u64) as usize;
        let to = self.rng.within(from as u64 + 1..members.len() as u64 + 1) as usize;
        action(members[..from].to_vec(), members[from..to].to_vec(), self.rng)
    }

    /// A range of times between two bounds.
    pub fn range(&mut self, least_micros: u64, most_micros: u64) -> TimeRange {
        let one = self.rng.within(least_micros..most_micros.max(least_micros) + 1);
        let other = self.rng.within(least_micros..most_micros.max(least_micros) + 1);
        TimeRange { least_micros: one.min(other), most_micros: one.max(other) }
    }

    pub fn down(&mut self) -> TimeRange {
        let longest = one_of(self.rng, &[2_000, 500_000, 3_000_000]);
        self.range(1_000, longest)
    }

    pub fn power(&mut self) -> Power {
        one_of(self.rng, &[Power::Lost, Power::Lost, Power::Kept])
    }

    pub fn step(&mut self) -> i64 {
        one_of(self.rng, &[-10_000_000, -300_000, -5_000, 5_000, 300_000, 10_000_000])
    }

    pub fn file(&mut self) -> Option<FileKind> {
        let (wal, table) = (Some(FileKind::Wal), Some(FileKind::Table));
        one_of(self.rng, &[None, None, wal, wal, wal, table, table, Some(FileKind::Manifest), Some(FileKind::Current)])
    }

    pub fn hit(&mut self) -> Hit {
        match self.rng.below(5) {
            0 | 1 => Hit::All,
            2 => Hit::Share { ppm: one_of(self.rng, &[50_000, 200_000, 500_000]) },
            3 => Hit::Nth { number: self.rng.within(1..6) },
            _ => Hit::First { count: self.rng.within(1..20) },
        }
    }

    pub fn disk(&mut self, fault: DiskFault) -> Fault {
        let file = match fault.operation() {
            FileOperation::SyncDir => None,
            // WALs and manifests are read only at startup; SSTables are read continuously.
            FileOperation::Read => one_of(self.rng, &[None, Some(FileKind::Table)]),
            _ => self.file(),
        };
        Fault::Disk { node: self.node(), fault, file, hit: self.hit() }
    }

    pub fn messages(&mut self, verdict: MessageVerdict) -> Fault {
        let message = if self.rng.chance(1, 3) { None } else { Some(self.message()) };
        let anyone_or_one = |dice: &mut Self| {
            if dice.rng.chance(1, 2) { Vec::new() } else { vec![Member::Node(dice.named_node())] }
        };
        let from = anyone_or_one(self);
        let to = anyone_or_one(self);
        Fault::Messages { verdict, message, from, to, hit: self.hit() }
    }

    /// A message type that workloads produce.
    pub fn message(&mut self) -> MessageClass {
        use MessageKind::{ClientGet, ClientPut, ClientReply, ReplicaGet, ReplicaPut, ReplicaReply, WriteBack};
        one_of(self.rng, &[ClientGet, ClientPut, ClientReply, ReplicaGet, ReplicaPut, ReplicaReply, WriteBack]).into()
    }

    pub fn weather(&mut self) -> Fault {
        let mut ppm = || self.rng.chance(1, 2).then(|| one_of(self.rng, &[1_000, 50_000, 300_000]));
        let (loss_ppm, duplicate_ppm) = (ppm(), ppm());
        let calm = loss_ppm.is_none() && duplicate_ppm.is_none();
        let latency = (calm || self.rng.chance(1, 2)).then(|| latency(self.rng, &[1_000, 20_000, 200_000]));
        Fault::Network { latency, loss_ppm, duplicate_ppm }
    }

    pub fn crash(&mut self) -> Fault {
        let victims = if self.rng.chance(1, 5) { Victims::All } else { Victims::One(self.node()) };
        let again = self.rng.chance(1, 4).then(|| {
            let longest = one_of(self.rng, &[500, 5_000, 500_000]);
            Again { after: self.range(0, longest), times: self.rng.within(1..4) as u32 }
        });
        Fault::Crash { victims, power: self.power(), down: self.down(), again }
    }
}
