//! Generates the workload's operations and arrival times from plan and seed alone, for simulated and real clusters.
//!
//! ```text
//!   seed ─▶ gap ─▶ node ─▶ session ─▶ kind, key, value, coordinator        or each operation as the scenario lists it
//! ```

use std::sync::Arc;

use bytes::Bytes;
use cluster::world::NodeId;
use engine::world::Rng;

use super::workloads;
use super::workloads::values::{key_name, value_name};
use crate::history::{Invocation, OperationKind};
use crate::scenario::{Coordinators, ListedOperation, Scenario, WorkloadKind, near_node};
use crate::workload::keys::KeyChooser;

/// The label of the arrivals' random stream.
pub const ARRIVALS: &str = "arrivals";

/// An operation for a session to perform.
pub struct Order {
    pub kind: OperationKind,
    pub key: u32,
    /// The value's number and length; for writes.
    pub value: Option<(u64, usize)>,
    pub node: NodeId,
    pub(super) target: WorkloadKind,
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
        Some(workloads::of_target(self.target).stored(self.key, self.value?, compressible))
    }
}

/// The generator of arrival times and operations.
pub struct Arrivals {
    plan: Arc<Scenario>,
    rng: Rng,
    chooser: KeyChooser,
    at_micros: u64,
    values: u64,
}

impl Arrivals {
    /// `rng` should be the run's [`ARRIVALS`] stream.
    pub fn new(rng: Rng, plan: &Arc<Scenario>) -> Self {
        let chooser = KeyChooser::new(plan.workload.key_count, plan.workload.distribution);
        Self { plan: plan.clone(), rng, chooser, at_micros: 0, values: 0 }
    }

    /// The next arrival time, in microseconds of the workload; `None` once the workload is over.
    ///
    /// Gaps are uniform between zero and twice the mean, which produces bursts without needing a logarithm.
    pub fn next_micros(&mut self) -> Option<u64> {
        let mean = 1_000_000 / self.plan.workload.operations_per_second.clamp(1, 1_000_000);
        self.at_micros += self.rng.below(2 * mean + 1);
        (self.at_micros < self.plan.workload.duration_micros).then_some(self.at_micros)
    }

    /// The index of the node for the next operation. Load is proportional to each node's initial clients.
    pub fn place(&mut self, node_count: usize) -> usize {
        self.rng.below(u64::from(self.plan.workload.client_count)) as usize % node_count
    }

    /// Takes a random idle session.
    pub fn take_idle(&mut self, idle: &mut Vec<u32>) -> Option<u32> {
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
        let key = self.chooser.choose(&mut self.rng);
        let value = (kind == OperationKind::Write).then(|| {
            self.values += 1;
            let workload = &self.plan.workload;
            let lengths = u64::from(workload.value_bytes_least)..u64::from(workload.value_bytes_most) + 1;
            (self.values, self.rng.within(lengths) as usize)
        });
        Order { kind, key, value, node: self.coordinator(owners, session, key), target: self.plan.workload.target }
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
