//! Building blocks of the themes: a cluster with a metadata group, a workload of mostly cold keys, and timed faults.
//!
//! Times are microseconds of the workload.

use cluster::coordinator::Level;
use cluster::ring::Placement;
use cluster::world::NodeId;
use engine::world::Rng;

use crate::fault::dice::one_of;
use crate::scenario::{
    Coordinators, Durability, Fault, FaultEntry, KeyDistribution, Member, MessageVerdict, NodeChoice, PerKind, Power,
    ReadBy, SHORT_GC_GRACE_MICROS, Scenario, Start, TimeRange, Victims, WorkloadKind,
};
use crate::world::{Hit, MessageKind};

pub(super) const SECOND: u64 = 1_000_000;

/// Replaces topology, workload and faults. Every node has a client, and all levels are `quorum`.
pub(super) fn reset(plan: &mut Scenario, (nodes, replication): (u16, u16), target: WorkloadKind) {
    let (cluster, workload) = (&mut plan.cluster, &mut plan.workload);
    (cluster.node_count, cluster.replication, cluster.partition_count) = (nodes, replication, 8);
    (cluster.metadata, cluster.durability) = (true, Durability::Always);
    cluster.coordinator_timeout_micros = cluster.coordinator_timeout_micros.min(SECOND);
    (workload.target, workload.read_by, workload.read_all_one_in) = (target, ReadBy::Get, 0);
    (workload.client_count, workload.coordinators) = (u32::from(nodes), Coordinators::Any);
    (workload.key_count, workload.distribution) = (200, KeyDistribution::Uniform);
    (workload.operations_per_second, workload.mix) = (60, PerKind { read: 35, write: 60, delete: 5 });
    workload.value_bytes_most = workload.value_bytes_most.min(1_000);
    workload.consistency = levels(Level::Quorum, Level::Quorum);
    plan.zones.clear();
    // The timing of a theme assumes that a request takes well under a second.
    let latency = &mut plan.network.latency;
    (latency.median_micros, latency.p99_micros) = (latency.median_micros.min(5_000), latency.p99_micros.min(25_000));
    plan.disk.nodes.clear();
    plan.clocks.clear();
    plan.faults.clear();
}

/// Makes a run long enough, and anti-entropy fast enough, for tombstones to be purged.
pub(super) fn run_through_gc(plan: &mut Scenario) {
    plan.gc_grace_micros = Some(SHORT_GC_GRACE_MICROS);
    plan.cluster.buggify = true;
    plan.cluster.partition_count = u32::from(plan.cluster.node_count).next_power_of_two();
    (plan.network.latency.median_micros, plan.network.latency.p99_micros, plan.network.loss_ppm) = (200, 500, 0);
    (plan.workload.duration_micros, plan.workload.operations_per_second) = (40 * SECOND, 30);
    plan.workload.mix = PerKind { read: 25, write: 35, delete: 40 };
    // A plan with `at_least` minimums gets no simulated operators, whose restarts and moves would keep postponing GC.
    plan.at_least.write = 1;
}

pub(super) fn levels(read: Level, write: Level) -> PerKind<Level> {
    PerKind { read, write, delete: write }
}

/// The nodes in random order.
pub(super) fn shuffled(plan: &Scenario, rng: &mut Rng) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = plan.cluster.nodes().collect();
    rng.shuffle(&mut nodes);
    nodes
}

/// The nodes in random order, except that the replicas of one partition come first.
pub(super) fn replicas_first(plan: &Scenario, rng: &mut Rng) -> Vec<NodeId> {
    let (members, mut nodes) = (Vec::from_iter(plan.cluster.nodes()), shuffled(plan, rng));
    let placement = Placement::new(1, &members, usize::from(plan.cluster.replication), plan.cluster.partition_count);
    let placement = placement.expect("a theme's placement is valid");
    let replicas = placement.replicas(one_of(rng, &Vec::from_iter(placement.all())));
    nodes.sort_by_key(|node| !replicas.contains(node));
    nodes
}

pub(super) fn at(micros: u64, action: Fault) -> FaultEntry {
    FaultEntry { times: Start::At { micros }, lasts: None, action }
}

pub(super) fn during(micros: u64, lasts_micros: u64, action: Fault) -> FaultEntry {
    FaultEntry { lasts: Some(TimeRange::fixed(lasts_micros)), ..at(micros, action) }
}

pub(super) fn crash(node: NodeId, down_micros: u64, rng: &mut Rng) -> Fault {
    let (victims, power) = (Victims::One(NodeChoice::Named(node)), one_of(rng, &[Power::Lost, Power::Kept]));
    Fault::Crash { victims, power, down: TimeRange::fixed(down_micros), again: None }
}

/// No hint is delivered while the workload runs.
pub(super) fn drop_hints() -> FaultEntry {
    let (verdict, message) = (MessageVerdict::Drop, Some(MessageKind::ReplicaHints.into()));
    at(1, Fault::Messages { verdict, message, from: Vec::new(), to: Vec::new(), hit: Hit::All })
}

/// Cuts `some` off from the other nodes.
pub(super) fn split(plan: &Scenario, some: &[NodeId]) -> Fault {
    let side = |is_in| plan.cluster.nodes().filter(|node| some.contains(node) == is_in).map(Member::Node).collect();
    Fault::Partition { groups: vec![side(true), side(false)] }
}
