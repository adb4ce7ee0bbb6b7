//! Backups are taken while partitions keep moving, one disk is slow, and perhaps a node is down; or while a disk is rebuilt.
//!
//! With one replica, a backup whose parts are of different placements has no copy of a partition that moved in between.

use engine::world::Rng;

use super::parts::{SECOND, at, crash, drop_hints, during, replicas_first, reset, shuffled, split};
use crate::fault::dice::one_of;
use crate::scenario::{
    Fault, FaultEntry, Latency, MetadataFault, NodeChoice, Scenario, Start, TimeRange, WorkloadKind,
};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let target = one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Carts, WorkloadKind::Cells, WorkloadKind::Registers]);
    reset(plan, one_of(rng, &[(4, 1), (5, 1), (4, 2), (5, 3)]), target);
    (plan.workload.key_count, plan.workload.operations_per_second) = (64, 30);
    plan.operator.backups = Some(true);
    let nodes = shuffled(plan, rng);
    plan.disk.nodes.push((nodes[0], Latency { median_micros: 10_000, p99_micros: 40_000 }));
    let every = TimeRange { least_micros: rng.within(SECOND..2 * SECOND), most_micros: 2 * SECOND };
    plan.faults.push(FaultEntry {
        times: Start::Every { every, from_micros: 0, until_micros: plan.workload.duration_micros },
        lasts: Some(TimeRange::fixed(every.least_micros - SECOND / 10)),
        action: Fault::Metadata(MetadataFault::Rebalance),
    });
    if rng.chance(1, 2) {
        plan.faults.push(at(rng.within(3 * SECOND..6 * SECOND), crash(nodes[1], 4 * SECOND, rng)));
    }
}

/// One replica misses writes. Then a second loses its disk, and its rebuild waits for the third, which is down.
pub(super) fn rebuild(plan: &mut Scenario, rng: &mut Rng) {
    reset(
        plan,
        (5, 3),
        one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Carts, WorkloadKind::Cells, WorkloadKind::Registers]),
    );
    (plan.workload.key_count, plan.workload.operations_per_second) = (64, 40);
    plan.operator.backups = Some(true);
    let (nodes, wiped) = (replicas_first(plan, rng), rng.within(2 * SECOND..4 * SECOND));
    let (node, down) = (NodeChoice::Named(nodes[1]), TimeRange::fixed(SECOND / 10));
    plan.faults.extend([
        drop_hints(),
        during(SECOND / 10, wiped - SECOND / 10, split(plan, &nodes[..1])),
        at(wiped, Fault::Wipe { node, down }),
        at(wiped, crash(nodes[2], rng.within(3 * SECOND..6 * SECOND), rng)),
    ]);
}
