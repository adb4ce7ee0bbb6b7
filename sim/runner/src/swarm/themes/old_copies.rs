//! A node comes back with a copy of its disk from before a restart or a metadata change.
//!
//! ```text
//!   copy taken ─▶ it becomes old    ─▶ a peer misses writes ─▶ copy put back, both cut off from the metadata leader
//!                                   ╰▶ tombstones are purged ─▶ copy put back, with the deleted values
//! ```

use engine::world::Rng;

use super::parts::{SECOND, at, crash, during, replicas_first, reset, run_through_gc, split};
use crate::fault::dice::one_of;
use crate::scenario::{
    Fault, FaultEntry, MetadataFault, NodeChoice, Power, Scenario, TimeRange, Victims, WorkloadKind,
};
use crate::swarm::agreement::RECORDING_MICROS;

/// The fault that makes an earlier copy recognisably old: the node's `restart`, or a metadata change.
pub(super) fn outdate(micros: u64, restart: Fault, rng: &mut Rng) -> FaultEntry {
    if rng.chance(1, 2) {
        at(micros, restart)
    } else {
        during(micros, RECORDING_MICROS, Fault::Metadata(MetadataFault::NewEpoch))
    }
}

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let purges = rng.chance(1, 3);
    if purges {
        reset(plan, (3, 3), one_of(rng, &[WorkloadKind::Carts, WorkloadKind::Carts, WorkloadKind::Keyspace]));
        run_through_gc(plan);
    } else {
        reset(
            plan,
            (5, 3),
            one_of(
                rng,
                &[WorkloadKind::Registers, WorkloadKind::Registers, WorkloadKind::Carts, WorkloadKind::Keyspace],
            ),
        );
        plan.workload.duration_micros = 15 * SECOND;
    }
    let (taken_micros, restored) = if purges { (10 * SECOND, 36 * SECOND) } else { (SECOND, 7 * SECOND) };
    let (nodes, restored) = (replicas_first(plan, rng), restored + rng.below(SECOND));
    let (node, down) = (NodeChoice::Named(nodes[0]), TimeRange::fixed(SECOND / 10));
    plan.faults.push(outdate(taken_micros + SECOND / 2, crash(nodes[0], SECOND / 10, rng), rng));
    plan.faults.push(at(restored, Fault::RestoreBackup { node, taken_micros, down }));
    if !purges {
        if rng.chance(2, 3) {
            // Raft forgets what the disk had acknowledged.
            let action = Fault::Crash { victims: Victims::All, power: Power::Kept, down, again: None };
            plan.faults.push(at(restored - SECOND / 5, action));
        } else if rng.chance(1, 2) {
            // The copy returns while a replacement is being rebuilt.
            plan.faults.push(at(restored - SECOND, Fault::Wipe { node, down }));
        }
        plan.faults.push(during(restored - 2 * SECOND, 2 * SECOND, split(plan, &nodes[1..2])));
        plan.faults.push(during(restored, rng.within(4 * SECOND..7 * SECOND), split(plan, &nodes[..2])));
    }
}
