//! Generates the workload's operations and arrival times from plan and seed alone, for simulated and real clusters.
//!
//! ```text
//!   seed ─▶ gap ─▶ node ─▶ session ─▶ kind, key, value, coordinator        or each operation as the scenario lists it
//! ```

use std::sync::Arc;

use bytes::Bytes;
use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_harness::aim::log_uniform;

use super::workloads;
use super::workloads::values::{key_name, value_name};
use crate::history::{Invocation, OperationKind};
use crate::scenario::{Coordinators, ListedOperation, Scenario, WorkloadKind, near_node};
use crate::workload::keys::KeyChooser;

/// The label of the arrivals' random stream.
pub const ARRIVALS: &str = "arrivals";

/// Operations of a burst are less than 2 to this power microseconds apart.
const BURST_GAP_BITS: u64 = 12;

/// An operation for a session to perform.
pub struct Order {
    pub kind: OperationKind,
    pub key: u32,
    /// The value's number and length; for writes.
    pub value: Option<(u64, usize)>,
    pub node: NodeId,
    pub(super) target: WorkloadKind,
    /// How often it was sent before.
    pub(super) retries: u32,
}

impl Order {
    /// The order for a listed operation; `number` is its position, from 1.
    pub fn listed(plan: &Scenario, operation: &ListedOperation, number: u64) -> Self {
        Self {
            kind: operation.kind,
            key: operation.key,
            value: (operation.kind == OperationKind::Write).then_some((number, operation.value_bytes as usize)),
            node: operation.through.unwrap_or(near_node(operation.client, plan.cluster.node_count)),
            target: plan.workload.target,
            retries: 0,
        }
    }

    /// The history entry for invoking this operation.
    pub fn invocation(&self, plan: &Scenario, session: u32, invoked_micros: u64) -> Invocation {
        Invocation {
            session,
            coordinator: self.node.to_string(),
            key: key_name(self.key),
            kind: self.kind,
            written: self.value.map(|(number, _)| value_name(number)),
            consistency: plan.level(session, self.kind).to_string(),
            invoked_micros,
        }
    }

    /// What a write stores.
    pub fn stored(&self, compressible: bool) -> Option<Bytes> {
        Some(workloads::operations_of(self.target).stored(self.key, self.value?, compressible))
    }
}

/// The generator of arrival times and operations.
pub struct Arrivals {
    plan: Arc<Scenario>,
    rng: Rng,
    chooser: KeyChooser,
    at_micros: u64,
    values: u64,
    /// How many more operations the current burst has, and the key of its first.
    burst_left: u64,
    burst_key: Option<u32>,
}

impl Arrivals {
    /// `rng` should be the run's [`ARRIVALS`] stream.
    pub fn new(rng: Rng, plan: &Arc<Scenario>) -> Self {
        let chooser = KeyChooser::new(plan.workload.key_count, plan.workload.distribution);
        Self { plan: plan.clone(), rng, chooser, at_micros: 0, values: 0, burst_left: 0, burst_key: None }
    }

    /// The next arrival time, in microseconds of the workload; `None` once the workload is over.
    ///
    /// Gaps are uniform between zero and twice the mean, which needs no logarithm. A burst has up to `burst` operations.
    pub fn next_micros(&mut self) -> Option<u64> {
        let mean = 1_000_000 / self.plan.workload.operations_per_second.clamp(1, 1_000_000);
        let burst = u64::from(self.plan.workload.burst);
        if self.burst_left > 0 {
            self.burst_left -= 1;
            self.at_micros += log_uniform(BURST_GAP_BITS, &mut self.rng) - 1;
        } else {
            self.at_micros += self.rng.below((burst + 1) * mean + 1);
            self.burst_left = if burst > 1 { self.rng.below(burst) } else { 0 };
            self.burst_key = None;
        }
        (self.at_micros < self.plan.workload.duration_micros).then_some(self.at_micros)
    }

    /// The index of the node for the next operation. Load is proportional to each node's initial clients.
    pub fn place(&mut self, node_count: usize) -> usize {
        self.rng.below(u64::from(self.plan.workload.client_count)) as usize % node_count
    }

    /// Takes a random idle session.
    pub fn take_idle(&mut self, idle: &mut Vec<u32>) -> Option<u32> {
        // A draw would depend on how many are idle, and give a twin other arrivals.
        if !self.plan.load_checks().is_empty() {
            return idle.pop();
        }
        if idle.is_empty() { None } else { Some(idle.swap_remove(self.rng.below(idle.len() as u64) as usize)) }
    }

    /// Generates a session's next operation. `owners` returns the replicas of a key.
    pub fn order(&mut self, owners: impl Fn(&str) -> Vec<NodeId>, session: u32) -> Order {
        let mix = self.plan.workload.mix;
        let weights = OperationKind::ALL.map(|kind| u64::from(mix.of(kind)));
        let mut drawn = self.rng.below(weights.iter().sum());
        let mut kind = OperationKind::Read;
        for (candidate, weight) in OperationKind::ALL.into_iter().zip(weights) {
            kind = candidate;
            if drawn < weight {
                break;
            }
            drawn -= weight;
        }
        let of_burst = self.burst_key.filter(|_| self.rng.chance(3, 4));
        let key = of_burst.unwrap_or_else(|| self.chooser.choose(&mut self.rng));
        if self.burst_left > 0 {
            self.burst_key.get_or_insert(key);
        }
        self.order_of(kind, key, owners, session)
    }

    /// Lets `work` draw from another stream, so that the steady arrivals stay as they are.
    pub(super) fn aside<T>(&mut self, rng: &mut Rng, work: impl FnOnce(&mut Self) -> T) -> T {
        let burst_key = self.burst_key.take();
        std::mem::swap(&mut self.rng, rng);
        let result = work(self);
        std::mem::swap(&mut self.rng, rng);
        self.burst_key = burst_key;
        result
    }

    /// A failed operation again. It is a new one in the history, with a value of its own.
    pub(super) fn retry(&mut self, failed: Order) -> Order {
        self.values += 1;
        Order { value: failed.value.map(|(_, bytes)| (self.values, bytes)), retries: failed.retries + 1, ..failed }
    }

    /// A write of `key`, or a delete or a read if the workload has no writes.
    pub(super) fn change(&mut self, key: u32, owners: impl Fn(&str) -> Vec<NodeId>, session: u32) -> Order {
        let is_in_mix = |kind: &OperationKind| self.plan.workload.mix.of(*kind) > 0;
        let kind = [OperationKind::Write, OperationKind::Delete].into_iter().find(is_in_mix);
        self.order_of(kind.unwrap_or(OperationKind::Read), key, owners, session)
    }

    fn order_of(&mut self, kind: OperationKind, key: u32, owners: impl Fn(&str) -> Vec<NodeId>, session: u32) -> Order {
        let value = (kind == OperationKind::Write).then(|| {
            self.values += 1;
            let workload = &self.plan.workload;
            let lengths = u64::from(workload.value_bytes_least)..u64::from(workload.value_bytes_most) + 1;
            (self.values, self.plan.load.value_bytes(self.rng.within(lengths), &mut self.rng))
        });
        Order {
            kind,
            key,
            value,
            node: self.coordinator(owners, session, key),
            target: self.plan.workload.target,
            retries: 0,
        }
    }

    fn coordinator(&mut self, owners: impl Fn(&str) -> Vec<NodeId>, session: u32, key: u32) -> NodeId {
        let near = near_node(session, self.plan.cluster.node_count);
        let wanted: Vec<NodeId> = match self.plan.workload.coordinators {
            Coordinators::Any => return near,
            Coordinators::Owners => owners(&key_name(key)),
            Coordinators::Outsiders => {
                let owners = owners(&key_name(key));
                self.plan.cluster.nodes().filter(|node| !owners.contains(node)).collect()
            }
        };
        if wanted.contains(&near) { near } else { self.rng.pick(&wanted).copied().unwrap_or(near) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bursts_keep_the_rate_and_mostly_share_a_key() {
        let text = "name: a\nabout: b\nworkload: { duration: 100s, rate: 50/s, burst: 8, keys: { count: 1000 } }\n\
            expect: { lost_writes: 0 }\n";
        let mut arrivals = Arrivals::new(Rng::from_seed(1), &Arc::new(Scenario::parse("x.yaml", text).unwrap()));
        let mut keys = Vec::new();
        while arrivals.next_micros().is_some() {
            keys.push(arrivals.order(|_| Vec::new(), 0).key);
        }
        assert!((4_500..5_500).contains(&keys.len()), "{} operations", keys.len());
        assert!(keys.windows(2).filter(|pair| pair[0] == pair[1]).count() > keys.len() / 3);
    }
}
