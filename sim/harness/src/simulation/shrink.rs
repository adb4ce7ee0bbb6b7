//! The smaller forms of a failing scenario: fewer faults, actions and settings, a shorter run, fewer nodes, clients and keys, and a calmer network.
//!
//! Any change reshuffles the run, so each smaller scenario is proposed with several seeds.

use std::ops::Range;

use super::Run;
use crate::fault::{Fault, FaultEntry, Start};
use crate::scenario::Scenario;
use crate::yaml::TimeRange;

/// What is added to the seed, in successive rounds over all edits. Cheap rounds come first, and make the later ones cheaper.
const SEED_OFFSETS: [Range<u64>; 3] = [0..1, 1..8, 8..64];

/// How many actions are removed one at a time. Of more, halves are removed first.
const ACTIONS_TRIED_MAX: usize = 8;

/// Valid scenarios that are smaller than that of a failed run, the most promising first.
pub(super) fn candidates(run: &Run) -> Vec<Scenario> {
    let mut edited = edits(run);
    edited.retain(Scenario::is_valid);
    let mut candidates = Vec::new();
    for offsets in SEED_OFFSETS {
        for scenario in &edited {
            let reseeded = |offset| Scenario { seed: scenario.seed.wrapping_add(offset), ..scenario.clone() };
            candidates.extend(offsets.clone().map(reseeded));
        }
    }
    candidates
}

fn edits(run: &Run) -> Vec<Scenario> {
    let scenario = run.scenario();
    let mut candidates = Vec::new();
    let mut add = |change: &dyn Fn(&mut Scenario)| {
        let mut candidate = scenario.clone();
        change(&mut candidate);
        candidates.extend((candidate != *scenario).then_some(candidate));
    };
    let failed_micros = run.facts().anomalies.first().map_or(scenario.duration_micros, |anomaly| anomaly.at_micros);
    add(&|it| end_at(it, failed_micros + 1));
    let count = scenario.faults.len();
    add(&|it| it.faults.truncate(count / 2));
    add(&|it| drop(it.faults.drain(..count / 2)));
    (0..count).for_each(|place| add(&|it| drop(it.faults.remove(place))));
    for (place, fault) in run.data.faults.iter().rev().filter(|(_, fault)| fault.at_micros <= failed_micros) {
        if matches!(scenario.faults[*place].times, Start::Every { .. }) {
            add(&|it| it.faults[*place].times = Start::At { micros: fault.at_micros });
        }
    }
    (0..count).for_each(|place| add(&|it| crash_once(&mut it.faults[place].action)));
    add(&|it| it.actions.clear());
    add(&|it| it.settings.clear());
    let actions = scenario.actions.len();
    add(&|it| it.actions.truncate(actions / 2));
    add(&|it| drop(it.actions.drain(..actions / 2)));
    (0..actions.min(ACTIONS_TRIED_MAX)).for_each(|place| add(&|it| _ = it.actions.remove(place)));
    scenario.settings.keys().for_each(|name| add(&|it| _ = it.settings.remove(name)));
    add(&|scenario| scenario.quiet_micros = 0);
    add(&|scenario| scenario.burst_micros = 0);
    add(&|it| it.loss_ppm = 0);
    add(&|it| it.duplicate_ppm = 0);
    add(&|it| {
        let nodes = (*it.declared.nodes.start()).max(it.nodes - 1).min(it.nodes);
        it.nodes = nodes;
        it.actions.retain(|action| action.node.0 <= nodes);
    });
    add(&|it| it.clients = it.clients.div_ceil(2));
    add(&|it| it.keys = it.keys.div_ceil(2));
    add(&|it| it.value_bytes = (it.value_bytes.0.min(16), it.value_bytes.1.min(100)));
    add(&|it| {
        let others = it.actions.iter().map(|action| action.at_micros).chain(it.idle.map(|idle| idle.least_micros));
        skip(it, it.faults.iter().map(|fault| fault.times.from_micros()).chain(others).min().unwrap_or(0) / 2);
    });
    add(&|it| end_at(it, it.duration_micros / 2));
    add(&|it| it.operations_per_second = it.operations_per_second.div_ceil(2));
    candidates
}

const STEP_MICROS: u64 = 100_000;

fn end_at(scenario: &mut Scenario, micros: u64) {
    let end = micros.max(1).next_multiple_of(STEP_MICROS).min(scenario.duration_micros);
    scenario.duration_micros = end;
    scenario.faults.retain(|fault| fault.times.from_micros() < end);
    scenario.actions.retain(|action| action.at_micros < end);
    let idle = scenario.idle.filter(|idle| idle.least_micros < end);
    scenario.idle = idle.map(|idle| TimeRange { most_micros: idle.most_micros.min(end), ..idle });
    for FaultEntry { times, .. } in &mut scenario.faults {
        if let Start::Every { until_micros, .. } = times {
            *until_micros = end.min(*until_micros);
        }
    }
}

/// Removes up to `micros` from the beginning, before any fault, action or idle period.
fn skip(scenario: &mut Scenario, micros: u64) {
    let micros = micros / STEP_MICROS * STEP_MICROS;
    scenario.duration_micros -= micros;
    scenario.actions.iter_mut().for_each(|action| action.at_micros -= micros);
    if let Some(idle) = &mut scenario.idle {
        *idle = TimeRange { least_micros: idle.least_micros - micros, most_micros: idle.most_micros - micros };
    }
    for fault in &mut scenario.faults {
        match &mut fault.times {
            Start::At { micros: at } => *at -= micros,
            Start::Every { from_micros, until_micros, .. } => {
                (*from_micros, *until_micros) = (*from_micros - micros, *until_micros - micros);
            }
            Start::When(trigger) => trigger.from_micros -= micros,
        }
    }
}

fn crash_once(action: &mut Fault) {
    if let Fault::Crash { again, .. } = action {
        *again = None;
    }
}
