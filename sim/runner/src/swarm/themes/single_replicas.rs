//! A disk is lost that held the only replica of one keyspace, and one of three of another.
//!
//! ```text
//!   n2 misses writes ─▶ n3 loses its disk ─▶ `accept-loss n3` ─▶ n1 is cut off: n2 and n3 must have those writes
//! ```

use engine::world::Rng;

use super::parts::{SECOND, at, drop_hints, during, reset, shuffled, split};
use crate::fault::dice::one_of;
use crate::scenario::{ColdKeyspace, Fault, KeyspaceKind, NodeChoice, Scenario, TimeRange, WorkloadKind};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    reset(plan, (3, 3), one_of(rng, &[WorkloadKind::Registers, WorkloadKind::Keyspace, WorkloadKind::Carts]));
    plan.workload.duration_micros = 14 * SECOND;
    let single = ColdKeyspace { kind: one_of(rng, &KeyspaceKind::ALL).1, replication: 1 };
    plan.keyspaces.push(single);
    plan.operator.accepts_loss = true;
    let (nodes, wiped) = (shuffled(plan, rng), rng.within(3 * SECOND..4 * SECOND));
    plan.faults.push(drop_hints());
    plan.faults.push(during(SECOND / 2, wiped - SECOND / 2, split(plan, &nodes[1..2])));
    let (node, down) = (NodeChoice::Named(nodes[2]), TimeRange::fixed(SECOND / 10));
    plan.faults.push(at(wiped, Fault::Wipe { node, down }));
    plan.faults.push(during(wiped + rng.within(4 * SECOND..6 * SECOND), 4 * SECOND, split(plan, &nodes[..1])));
}
