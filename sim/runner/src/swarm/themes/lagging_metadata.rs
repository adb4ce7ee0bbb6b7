//! One node gets no metadata log while definitions and placement change. It learns of each epoch from the coordinators instead.
//!
//! Another node misses some writes, so that quorums depend on what the lagging node answers.

use engine::world::Rng;

use super::parts::{SECOND, drop_hints, during, reset, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{DataModel, Fault, Member, MessageVerdict, MetadataFault, Scenario, WorkloadKind};
use crate::world::{Hit, MessageKind};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let target = one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Keyspace, WorkloadKind::Carts, WorkloadKind::Cells]);
    reset(plan, (one_of(rng, &[3, 3, 4]), 3), target);
    plan.models.extend([DataModel::Cells]);
    let (nodes, begins) = (shuffled(plan, rng), rng.within(SECOND..2 * SECOND));
    let drop = |message: MessageKind, from, to| {
        let (verdict, message, to) = (MessageVerdict::Drop, Some(message.into()), vec![Member::Node(to)]);
        during(begins, 8 * SECOND, Fault::Messages { verdict, message, from, to, hit: Hit::All })
    };
    plan.faults.extend([
        drop(MessageKind::GroupAppend, Vec::new(), nodes[0]),
        drop(MessageKind::ReplicaPut, vec![Member::Node(nodes[1])], nodes[2]),
        drop_hints(),
    ]);
    if nodes.len() > 3 {
        plan.faults.push(during(begins + SECOND, 5 * SECOND, Fault::Metadata(MetadataFault::Drain)));
    }
}
