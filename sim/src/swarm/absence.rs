//! One drawn scenario in twenty-four has a node away for so long that the others have compared all they have, twice.
//!
//! ```text
//!   k put on n1 n2 n3 ─▶ n2 leaves ─▶ k deleted on n1 n3, which compare again and again ─▶ n2 is back, and still has k
//!   0 s                  6 s          the deletion must not leave their disks              30 s
//! ```
//!
//! Most such runs have a GC grace period of seconds, so that tombstones leave the disks as soon as all replicas have had
//! them. Hints get lost, as they do where there is no room for them. Keys are so many that most are not written again. Mostly nothing
//! else goes wrong, since deletions stay while replicas cannot be compared.

use cluster::coordinator::Level;
use cluster::world::NodeId;
use engine::world::Rng;

use crate::fault::dice::one_of;
use crate::scenario::{
    Action, Durability, FaultPlan, KeyDistribution, MessageVerdict, NodeChoice, PerKind, Plan, Power, ReadBy, Target,
    TimeRange, Times, Victims,
};
use crate::world::{Hit, MessageKind};

const ONE_IN: u64 = 24;

const DURATION_MICROS: u64 = 34_000_000;

/// Has a node miss deletions in some plans that bear it. The others are as if there were none.
pub(super) fn draw(plan: &mut Plan, rng: &mut Rng) {
    let are_rows = matches!(plan.workload.target, Target::Rows | Target::Keyspace);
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
        (Action::Crash { victims: Victims::One(node), power, down: away, again: None }, None)
    } else {
        (Action::Isolate { node }, Some(away))
    };
    let hints = Action::Messages {
        verdict: MessageVerdict::Drop,
        message: Some(MessageKind::ReplicaHints),
        from: Vec::new(),
        to: Vec::new(),
        hit: Hit::All,
    };
    if !rng.chance(1, 4) {
        plan.faults.clear();
    }
    plan.faults.extend([
        FaultPlan { times: Times::At { micros: begins }, lasts, action },
        FaultPlan { times: Times::At { micros: 1 }, lasts: None, action: hints },
    ]);
}
