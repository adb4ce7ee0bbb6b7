//! Faults that stay, or whose effects could outlast them, in runs long enough for the liveness check.
//!
//! ```text
//!   a node dies for good │ its disk hangs, fills up or is read-only │ it is rolled back to a snapshot of its running process
//!   one clock or all jump by hours, perhaps across restarts │ a clone runs beside a node │ two nodes swap addresses
//! ```

use engine::world::Rng;

use super::parts::{SECOND, at, crash, during, reset, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{Fault, GC_GRACE_MICROS, NodeChoice, Power, Scenario, TimeRange, Victims, WorkloadKind};

const DURATION_MICROS: u64 = 16 * SECOND;
const HOUR: i64 = 3_600 * SECOND as i64;

pub(super) const TARGETS: [WorkloadKind; 6] = [
    WorkloadKind::Rows,
    WorkloadKind::Keyspace,
    WorkloadKind::Carts,
    WorkloadKind::Registers,
    WorkloadKind::Cells,
    WorkloadKind::Documents,
];

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    reset(plan, (one_of(rng, &[3, 3, 4, 5]), 3), one_of(rng, &TARGETS));
    (plan.workload.duration_micros, plan.workload.key_count) = (DURATION_MICROS, one_of(rng, &[16, 200]));
    plan.workload.operations_per_second = 40;
    let (first, begins) = (shuffled(plan, rng)[0], rng.within(SECOND..4 * SECOND));
    let (node, lasts) = (NodeChoice::Named(first), rng.within(SECOND / 2..5 * SECOND));
    match rng.below(8) {
        0 => plan.faults.push(at(begins, crash(first, DURATION_MICROS - begins, rng))),
        1 => plan.faults.push(during(
            begins,
            one_of(rng, &[lasts, DURATION_MICROS - begins]),
            Fault::StalledDisk { node },
        )),
        2 => {
            // With a second node down afterwards, requests need the first one.
            let action = one_of(rng, &[Fault::ReadOnlyDisk { node }, Fault::FullDisk { node, room_bytes: 0 }]);
            let other = plan.cluster.nodes().find(|other| *other != first).expect("there are three nodes");
            let dies = begins + lasts + 3 * SECOND;
            plan.faults.extend([during(begins, lasts, action), at(dies, crash(other, DURATION_MICROS - dies, rng))]);
        }
        3 | 4 => jump(plan, (begins, lasts), rng),
        5 => roll_back(plan, node, (begins, lasts), rng),
        6 => plan.operator.clone = true,
        _ => {
            plan.operator.swaps_addresses = true;
            // A node without a leader falls back on the addresses in its file, which are outdated by now.
            plan.faults.extend(rng.chance(1, 2).then(|| during(9 * SECOND, 5 * SECOND, Fault::Isolate { node })));
        }
    }
}

fn jump(plan: &mut Scenario, (begins, lasts): (u64, u64), rng: &mut Rng) {
    let (nodes, by_micros) = (shuffled(plan, rng), one_of(rng, &[HOUR, 5 * HOUR, -HOUR]));
    for node in &nodes[..one_of(rng, &[1, nodes.len(), nodes.len()])] {
        let action = Fault::ClockSkew { node: NodeChoice::Named(*node), by_micros };
        plan.faults.push(during(begins + rng.below(SECOND / 4), lasts, action));
    }
    let (restarts, down) = (begins + rng.below(2 * lasts), TimeRange::fixed(SECOND / 10));
    match rng.below(4) {
        0 => plan.faults.push(at(restarts, crash(nodes[0], SECOND / 10, rng))),
        1 => plan
            .faults
            .push(at(restarts, Fault::Crash { victims: Victims::All, power: Power::Lost, down, again: None })),
        // Then the jump must have no effect at all.
        _ => plan.cluster.buggify = false,
    }
}

/// Such a rollback may go undetected. The node then keeps rows whose tombstones were purged, and votes without entries that it had
/// acknowledged (`cluster/docs/limits.md`). So nothing is purged, and nothing else makes the group depend on that vote.
fn roll_back(plan: &mut Scenario, node: NodeChoice, (taken_micros, age): (u64, u64), rng: &mut Rng) {
    plan.cluster.node_count = 5;
    plan.at_least.write = 1;
    plan.gc_grace_micros = Some(GC_GRACE_MICROS);
    let down = TimeRange::fixed(one_of(rng, &[SECOND / 10, 3 * SECOND]));
    plan.faults.push(at(taken_micros + age, Fault::RestoreBackup { node, taken_micros, down }));
}
