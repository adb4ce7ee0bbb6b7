//! Generates a scenario's faults: a few fault kinds, and some faults of each.
//!
//! ```text
//!   all kinds ─▶ about three for this run ─▶ faults: time, duration, target ─▶ usually within the fault budget
//! ```
//!
//! Each kind's generator is in its declaration in `fault`. A run that destroys more replicas than its consistency levels tolerate
//! has almost no guarantees to check, so nine in ten faults that would exceed the budget are dropped.

use cluster::world::NodeId;
use engine::world::Rng;

use super::DURATION_MICROS;
use crate::fault::dice::{Dice, one_of};
use crate::fault::{self, Draw, Drawn, FIRST};
use crate::scenario::{Condition, Cue, Event, FaultEntry, Member, Scenario, Start};
use crate::world::{FileKind, FileOperation};

/// Fault counts to choose from: usually a few, so that each has time to play out; occasionally a storm of short, overlapping ones.
const COUNTS: [u64; 10] = [0, 1, 2, 3, 3, 4, 5, 6, 12, 25];

/// One run in this many adds a disk-loss fault kind to those already chosen.
const LOST_DISKS_ONE_IN: u64 = 3;

/// The latest start of a fault, so that every fault overlaps some traffic.
pub(super) const LAST_BEGIN_MICROS: u64 = DURATION_MICROS * 19 / 20;

/// The faults of a plan that has none yet.
pub(super) fn draw(plan: &Scenario, rng: &mut Rng) -> Vec<FaultEntry> {
    let mut kinds = kinds(|stream| match stream {
        FIRST => rng.chance(1, 12),
        own => rng.fork(own).chance(1, 12),
    });
    if kinds.is_empty() || rng.chance(1, 3) {
        // Crashes are the most common fault.
        kinds.push(|dice| dice.crash());
    }
    let mut own = rng.fork("lost disks");
    if own.chance(1, LOST_DISKS_ONE_IN) {
        // Most of these exceed the budget and are dropped below; the rest exercise the replica set rules.
        kinds.push(one_of(&mut own, &["wipe", "unmount", "restore_backup"].map(kind)));
    }
    let mut drawn = plan.clone();
    let count = one_of(rng, &COUNTS);
    for _ in 0..count {
        let kind = one_of(rng, &kinds);
        let fault = fault(kind, plan, DURATION_MICROS / (count / 2).max(2), rng);
        add_within_budget(&mut drawn, fault, rng);
    }
    drawn.faults
}

/// Adds a fault, but nine times in ten not the one that exceeds the fault budget.
pub(super) fn add_within_budget(plan: &mut Scenario, fault: FaultEntry, rng: &mut Rng) {
    let goes_too_far = |plan: &Scenario| !plan.budget().keeps() || !plan.budget().serves();
    let went_too_far = goes_too_far(plan);
    plan.faults.push(fault);
    if !went_too_far && goes_too_far(plan) && !rng.chance(1, 10) {
        plan.faults.pop();
    }
}

pub(super) fn any_kind(rng: &mut Rng) -> Drawn {
    one_of(rng, &kinds(|_| true))
}

/// The generator of the fault with this key.
pub(super) fn kind(key: &str) -> Drawn {
    match fault::all().find(|declared| declared.key == key).map(|declared| &declared.draw) {
        Some(Draw::By { kind, .. }) => *kind,
        _ => unreachable!("`{key}` has a generator"),
    }
}

/// The generators of the kinds that `is_chosen` selects: first those that share the `FIRST` stream, then those with their own.
fn kinds(mut is_chosen: impl FnMut(&str) -> bool) -> Vec<Drawn> {
    let (mut first, mut newer) = (Vec::new(), Vec::new());
    for declared in fault::all() {
        match declared.draw {
            Draw::By { stream: FIRST, kind } if is_chosen(FIRST) => first.push(kind),
            Draw::By { stream, kind } if stream != FIRST && is_chosen(stream) => newer.push(kind),
            _ => {}
        }
    }
    [first, newer].concat()
}

/// One more fault, of any kind.
pub(super) fn any(plan: &Scenario, rng: &mut Rng) -> FaultEntry {
    fault(any_kind(rng), plan, DURATION_MICROS / (plan.faults.len() as u64 / 2).max(2), rng)
}

fn fault(kind: Drawn, plan: &Scenario, longest_micros: u64, rng: &mut Rng) -> FaultEntry {
    let nodes: Vec<NodeId> = plan.cluster.nodes().collect();
    let mut dice = Dice { nodes: &nodes, client_count: plan.workload.client_count, rng };
    let action = kind(&mut dice);
    let times = times(&mut dice);
    let longest = match times {
        Start::Every { every, .. } => every.least_micros.min(longest_micros),
        Start::At { .. } | Start::When(_) => longest_micros,
    };
    let lasts = action.declaration().lasts_as_said().then(|| dice.range(10_000, longest));
    FaultEntry { times, lasts, action, is_on_leader: false }
}

fn times(dice: &mut Dice<'_>) -> Start {
    match dice.rng.below(8) {
        0..=4 => Start::At { micros: dice.rng.within(1..LAST_BEGIN_MICROS) },
        5 => {
            let every = dice.range(300_000, LAST_BEGIN_MICROS / 2);
            Start::Every { every, from_micros: 0, until_micros: LAST_BEGIN_MICROS }
        }
        _ => Start::When(trigger(dice)),
    }
}

fn trigger(dice: &mut Dice<'_>) -> Condition {
    let what = if dice.rng.chance(1, 2) {
        let node = dice.rng.chance(1, 2).then(|| dice.named_node());
        let (append, sync) = (FileOperation::Append, FileOperation::Sync);
        let operation = one_of(dice.rng, &[append, append, sync, sync, FileOperation::Create, FileOperation::Rename]);
        let file = if matches!(operation, FileOperation::Rename) {
            None
        } else {
            one_of(dice.rng, &[None, Some(FileKind::Wal)])
        };
        Cue::Operation { node, operation, file }
    } else {
        let message = Some(dice.message());
        let from = dice.rng.chance(1, 4).then(|| Member::Node(dice.named_node()));
        Cue::Message { message, from, to: None }
    };
    let restart = Some(Event::Restart { node: None });
    let after = one_of(dice.rng, &[None, None, None, None, Some(Event::Heal), restart]);
    let from_micros = if dice.rng.chance(1, 2) { 0 } else { dice.rng.within(1..LAST_BEGIN_MICROS) };
    Condition { what, count: one_of(dice.rng, &[1, 1, 2, 5, 20]), after, from_micros, delay_micros: 0 }
}
