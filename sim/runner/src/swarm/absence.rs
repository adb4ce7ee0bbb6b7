//! In one generated scenario in 24, a node is down long enough for the others to complete two rounds of anti-entropy repair.
//!
//! ```text
//!   k put on n1 n2 n3 ─▶ n2 leaves ─▶ k deleted on n1 n3, which repair repeatedly ─▶ n2 returns and still has k
//!   0 s                  6 s          the tombstone must not be purged               30 s
//! ```
//!
//! Most such runs have a GC grace period of seconds, so tombstones are purged as soon as all replicas have seen them. Hints are
//! dropped, as when hint storage is full. There are enough keys that most are never rewritten. Usually there are no other faults,
//! since tombstones are retained while repair cannot run.

use cluster::coordinator::Level;
use cluster::world::NodeId;
use engine::world::Rng;

use crate::fault::dice::one_of;
use crate::scenario::{
    Durability, Fault, FaultEntry, KeyDistribution, MessageVerdict, NodeChoice, PerKind, Power, ReadBy, Scenario,
    Start, TimeRange, Victims, WorkloadKind,
};
use crate::world::{Hit, MessageKind};

const ONE_IN: u64 = 24;

const DURATION_MICROS: u64 = 34_000_000;

/// Makes a node miss deletes in some eligible plans. Other plans are unchanged.
pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let are_rows = matches!(plan.workload.target, WorkloadKind::Rows | WorkloadKind::Keyspace);
    if !rng.chance(1, ONE_IN) || !are_rows || plan.cluster.replication < 3 {
        return;
    }
    let (cluster, workload) = (&mut plan.cluster, &mut plan.workload);
    (cluster.buggify, cluster.durability) = (true, Durability::Always);
    cluster.partition_count = cluster.partition_count.min(u32::from(cluster.node_count).next_power_of_two() * 2);
    (workload.duration_micros, workload.operations_per_second) = (DURATION_MICROS, 60);
    (workload.key_count, workload.distribution) = (400, KeyDistribution::Uniform);
    workload.mix = PerKind { read: 40, write: 30, delete: 30 };
    workload.consistency = PerKind { read: Level::Quorum, write: Level::Quorum, delete: Level::Quorum };
    (workload.read_by, workload.value_bytes_most) = (ReadBy::Get, workload.value_bytes_most.min(1_000));
    let nodes: Vec<NodeId> = plan.cluster.nodes().collect();
    let node = NodeChoice::Named(one_of(rng, &nodes));
    let (begins, away) = (rng.within(5_000_000..7_000_000), TimeRange::fixed(rng.within(22_000_000..26_000_000)));
    let (action, lasts) = if rng.chance(1, 2) {
        let power = one_of(rng, &[Power::Lost, Power::Kept]);
        (Fault::Crash { victims: Victims::One(node), power, down: away, again: None }, None)
    } else {
        (Fault::Isolate { node }, Some(away))
    };
    let hints = Fault::Messages {
        verdict: MessageVerdict::Drop,
        message: Some(MessageKind::ReplicaHints.into()),
        from: Vec::new(),
        to: Vec::new(),
        hit: Hit::All,
    };
    if !rng.chance(1, 4) {
        plan.faults.clear();
    }
    plan.faults.extend([
        FaultEntry { times: Start::At { micros: begins }, lasts, action },
        FaultEntry { times: Start::At { micros: 1 }, lasts: None, action: hints },
    ]);
}
