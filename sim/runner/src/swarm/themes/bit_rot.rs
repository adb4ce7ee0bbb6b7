//! Tables of one node rot, and data may move afterwards.
//!
//! Memtables are small, so that there are tables by then.

use engine::world::Rng;

use super::parts::{SECOND, at, during, reset, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{Fault, MetadataFault, NodeChoice, Scenario, WorkloadKind};
use crate::world::FileKind;

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let target = one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Carts, WorkloadKind::Cells, WorkloadKind::Registers]);
    reset(plan, (one_of(rng, &[3, 4, 5]), 3), target);
    plan.cluster.memtable_bytes = 4 << 10;
    let (node, rots) = (NodeChoice::Named(shuffled(plan, rng)[0]), rng.within(3 * SECOND..6 * SECOND));
    plan.faults.push(at(rots, Fault::BitRot { node, file: Some(FileKind::Table), bytes: one_of(rng, &[1, 3, 10]) }));
    if plan.cluster.node_count > 3 {
        plan.faults.push(during(rots + rng.below(SECOND), 2 * SECOND, Fault::Metadata(MetadataFault::Rebalance)));
    }
}
