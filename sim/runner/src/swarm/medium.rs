//! Medium worlds: small ones that last long enough for elections, moves, rebuilds and GC, and have one costly activity.
//!
//! Idle time costs little, so there are no more operations than in a small world. Keys rest between them, and tombstones grow old.

use engine::world::Rng;

use super::incident::{Incident, Step};
use super::{SECOND, agreement, background, faults, setting, small, versions};
use crate::fault::dice::{Dice, one_of};
use crate::scenario::{ColdKeyspace, DataModel, Fault, KeyspaceKind, MetadataFault, NodeChoice, Scenario, TimeRange};

/// A plan without expectations.
pub(super) fn draw(seed: u64, rng: &Rng) -> Scenario {
    let mut plan = setting::draw(seed, &mut rng.fork("setting"));
    small::shrink_cluster(&mut plan, one_of(&mut rng.fork("nodes"), &[3, 3, 4]), &mut rng.fork("cluster"));
    small::shrink_workload(&mut plan, &mut rng.fork("workload"));
    stretch(&mut plan, &mut rng.fork("length"));
    setting::spread(&mut plan, &mut rng.fork("zones"));
    draw_faults(&mut plan, &mut rng.fork("faults"));
    agreement::relax_durability(&mut plan, &mut rng.fork("durability"));
    small::draw_settings(&mut plan, &mut rng.fork("background"));
    draw_activity(&mut plan, &mut rng.fork("activity"));
    super::transactions::draw(&mut plan, &mut rng.fork("transactions"));
    versions::draw(&mut plan, &mut rng.fork("versions"));
    plan
}

fn stretch(plan: &mut Scenario, rng: &mut Rng) {
    let workload = &mut plan.workload;
    workload.duration_micros = one_of(rng, &[4, 6, 8]) * SECOND;
    workload.operations_per_second = one_of(rng, &[100, 200]) * SECOND / workload.duration_micros;
    workload.key_count = one_of(rng, &[4, 16, 32]);
    workload.races = rng.chance(3, 4);
}

fn draw_faults(plan: &mut Scenario, rng: &mut Rng) {
    if rng.chance(1, 2) {
        return Incident::new(plan, rng).unfold(&Step::ALL);
    }
    small::draw_steady_loss(plan, rng);
    for _ in 0..rng.within(1..5) {
        small::add_fault(plan, lasting_fault, 3 * SECOND, rng);
    }
    for _ in 0..rng.below(4) {
        small::add_fault(plan, small::any_fault, SECOND, rng);
    }
}

/// A fault that the cluster answers with an election, a transfer or hints.
pub(super) fn lasting_fault(dice: &mut Dice<'_>) -> Fault {
    match dice.rng.below(10) {
        0..=2 => Fault::Metadata(dice.one_of(&MetadataFault::ALL).1),
        3 | 4 => Fault::Metadata(dice.one_of(&[MetadataFault::Rebalance, MetadataFault::Drain])),
        5 | 8 => Fault::Wipe { node: NodeChoice::Named(dice.named_node()), down: TimeRange::fixed(SECOND / 10) },
        6 => Fault::Isolate { node: dice.node() },
        7 => dice.crash(),
        _ => faults::any_kind(dice.rng)(dice),
    }
}

fn draw_activity(plan: &mut Scenario, rng: &mut Rng) {
    let activity = rng.below(10);
    match activity {
        0..=3 => _ = plan.models.insert(one_of(rng, &DataModel::ALL).1),
        4 | 5 => plan.operator.backups = Some(true),
        6 => plan.operator.skips_chores = false,
        7 => plan.operator.disasters = rng.chance(1, 2),
        _ => {}
    }
    if activity > 3 && rng.chance(1, 2) && !background::has_bit_rot(plan) {
        let replication = rng.within(1..4) as u16;
        plan.keyspaces.push(ColdKeyspace { kind: one_of(rng, &KeyspaceKind::ALL).1, replication });
    }
}
