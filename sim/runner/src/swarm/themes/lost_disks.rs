//! Several disks are lost, one after the other. The first may rot instead.
//!
//! Each loss leaves time for a rebuild, so the ledger demands the data although the fault budget no longer does.

use engine::world::Rng;

use super::parts::{SECOND, at, reset, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{Fault, NodeChoice, Scenario, TimeRange, WorkloadKind};
use crate::swarm::agreement::REBUILD_MICROS;
use crate::world::FileKind;

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let target = one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Carts, WorkloadKind::Cells, WorkloadKind::Registers]);
    reset(plan, one_of(rng, &[(3, 3), (3, 3), (4, 2), (5, 3)]), target);
    plan.workload.operations_per_second = 30;
    let mut micros = rng.within(2 * SECOND..4 * SECOND);
    for node in shuffled(plan, rng).into_iter().take(one_of(rng, &[2, 3])).map(NodeChoice::Named) {
        let action = match plan.faults.is_empty() && rng.chance(1, 4) {
            true => Fault::BitRot { node, file: Some(FileKind::Table), bytes: 3 },
            false => Fault::Wipe { node, down: TimeRange::fixed(rng.within(SECOND / 10..SECOND)) },
        };
        plan.faults.push(at(micros, action));
        plan.workload.duration_micros = micros + SECOND;
        micros += REBUILD_MICROS + rng.below(SECOND);
    }
}
