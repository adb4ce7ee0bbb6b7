//! Partitions move while the only nodes that hold some writes are unreachable, or their transfers are interrupted.
//!
//! ```text
//!   a minority is cut off and takes writes below a majority ─▶ it may crash ─▶ data moves ─▶ it returns with its disks intact
//! ```

use cluster::coordinator::Level;
use engine::world::Rng;

use super::parts::{SECOND, at, crash, drop_hints, during, levels, reset, run_through_gc, shuffled, split};
use crate::fault::dice::one_of;
use crate::scenario::{ColdKeyspace, Fault, KeyspaceKind, MessageVerdict, MetadataFault, Scenario, WorkloadKind};
use crate::world::{Hit, MessageKind};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let (nodes, replication, write) = one_of(rng, &[(3, 2, 1), (4, 3, 1), (4, 3, 1), (5, 3, 1), (6, 5, 2)]);
    reset(
        plan,
        (nodes, replication),
        one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Keyspace, WorkloadKind::Carts, WorkloadKind::Cells]),
    );
    let overlapping = replication as u8 + 1 - write;
    // A cart is read before it is written, which the minority must be able to do.
    let read = if plan.workload.target == WorkloadKind::Carts { write } else { one_of(rng, &[write, overlapping]) };
    plan.workload.consistency = levels(Level::Number(read), Level::Number(write));
    let away = &shuffled(plan, rng)[..usize::from(write)];
    let (cut, mut absence) = (rng.within(SECOND / 2..2 * SECOND), rng.within(3 * SECOND..6 * SECOND));
    if rng.chance(1, 2) {
        // The absence outlasts the GC grace period.
        run_through_gc(plan);
        (plan.workload.duration_micros, absence) = (24 * SECOND, absence + 14 * SECOND);
        plan.buggify_sites = Some(["replicas are compared again at once".into()].into());
    }
    let moves = cut + rng.within(SECOND / 2..2 * SECOND);
    plan.faults.push(during(cut, moves - cut + absence, split(plan, away)));
    if rng.chance(1, 2) {
        plan.faults.extend(away.iter().map(|node| at(moves, crash(*node, absence, rng))));
    }
    // Each picks its own node, so that an absent one is often among them.
    for fault in [MetadataFault::Rebalance, MetadataFault::Drain] {
        plan.faults.push(during(moves + rng.below(SECOND), rng.within(3 * SECOND..5 * SECOND), Fault::Metadata(fault)));
    }
    if rng.chance(1, 2) {
        plan.faults.push(drop_hints());
    }
}

/// Several keyspaces with one replica move in small pages, some of which are lost, so that transfers resume in the middle.
pub(super) fn interrupt(plan: &mut Scenario, rng: &mut Rng) {
    reset(plan, (3, 1), one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Keyspace, WorkloadKind::Carts]));
    plan.cluster.buggify = true;
    let keyspaces = [(); 2].map(|()| ColdKeyspace { kind: one_of(rng, &KeyspaceKind::ALL).1, replication: 1 });
    plan.keyspaces.extend(keyspaces);
    plan.buggify_sites = Some(["a disk is filled with a few rows at a time".to_string()].into());
    let (moves, message) = (rng.within(4 * SECOND..6 * SECOND), Some(MessageKind::ReplicaReply.into()));
    let (verdict, hit) = (MessageVerdict::Drop, Hit::Share { ppm: 50_000 });
    plan.faults.push(during(moves, 10 * SECOND, Fault::Metadata(MetadataFault::Drain)));
    plan.workload.duration_micros = 16 * SECOND;
    plan.faults.push(during(
        moves,
        2 * SECOND,
        Fault::Messages { verdict, message, from: Vec::new(), to: Vec::new(), hit },
    ));
}
