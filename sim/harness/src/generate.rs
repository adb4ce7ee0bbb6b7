//! Generates a scenario from a seed (swarm testing: Groce et al. 2012).
//!
//! Each scenario has only a few of the allowed kinds of fault, so that they do not mask each other. Half of the seeds give a short,
//! dense run instead: few keys, simultaneous requests, and brief faults of any kind. It costs a fraction of a long one.

use stormglass_runtime::FileOperation;
use stormglass_world::Rng;

use crate::aim::log_uniform;
use crate::declared::Declared;
use crate::fault::dice::{Dice, latency, one_of};
use crate::fault::{self, Condition, Cue, Draw, Drawn, Event, Fault, FaultEntry, Power, Start};
use crate::scenario::{Action, Scenario, unavailable};
use crate::yaml::TimeRange;

const SECOND: u64 = 1_000_000;

/// Usually a few faults, so that each has time to play out; sometimes a storm.
const FAULT_COUNTS: [u64; 8] = [1, 2, 3, 3, 4, 6, 12, 25];

const QUIET_MICROS: [u64; 4] = [SECOND, SECOND, 3 * SECOND, 15 * SECOND];
const DENSE_QUIET_MICROS: [u64; 4] = [SECOND / 10, SECOND / 10, SECOND / 2, 2 * SECOND];

/// The generator of the fault with this key; `None` if there is none that a user's system can have.
pub(crate) fn generator(key: &str) -> Option<Drawn> {
    let Draw::By { kind, .. } = fault::all().find(|declared| declared.key == key)?.draw else { return None };
    let (nodes, rng) = (Scenario::calm(&Declared::plain(5..=5)).node_ids(), &mut Rng::from_seed(0));
    let example = draw_fault(kind, &mut Dice { nodes: &nodes, client_count: 0, rng }, SECOND, 1);
    unavailable(&example).is_none().then_some(kind)
}

/// Each declared fault must have a [`generator`].
pub(crate) fn generate(seed: u64, declared: &Declared) -> Scenario {
    let rng = Rng::from_seed(seed);
    let is_dense = rng.fork("size").chance(1, 2);
    let stream = &mut rng.fork("scenario");
    let mut scenario = workload(seed, declared, stream);
    if is_dense {
        condense(&mut scenario, stream);
    } else {
        add_faults(&mut scenario, stream);
    }
    scenario.quiet_micros = one_of(&mut rng.fork("quiet"), if is_dense { &DENSE_QUIET_MICROS } else { &QUIET_MICROS });
    add_restart(&mut scenario, &mut rng.fork("restart"));
    add_crash_in_recovery(&mut scenario, &mut rng.fork("recovery"));
    if !is_dense {
        add_idle_period(&mut scenario, &mut rng.fork("idle"));
    }
    add_actions(&mut scenario, &mut rng.fork("actions"));
    // Each setting has its own stream, so that declaring another changes none of them.
    let one_in = one_of(&mut rng.fork("settings"), &[1, 1, 2, 4]);
    for setting in declared.settings {
        let rng = &mut rng.fork("setting").fork(setting.name);
        let value = one_of(rng, setting.values);
        if value != setting.values[0] && rng.chance(1, one_in) {
            scenario.settings.insert(setting.name, value);
        }
    }
    scenario
}

fn workload(seed: u64, declared: &Declared, rng: &mut Rng) -> Scenario {
    let nodes = &declared.nodes;
    Scenario {
        name: format!("generated from seed {seed}"),
        seed,
        latency: latency(rng, &[100, 500, 500, 2_000, 10_000]),
        loss_ppm: one_of(rng, &[0, 0, 0, 1_000, 20_000]),
        duplicate_ppm: one_of(rng, &[0, 0, 0, 10_000]),
        sync_latency: latency(rng, &[100, 1_000, 1_000, 10_000]),
        clients: rng.within(1..9) as u32,
        duration_micros: one_of(rng, &[3, 5, 10]) * SECOND,
        operations_per_second: one_of(rng, &[20, 100, 300]),
        keys: one_of(rng, &[1, 2, 4, 16, 64]),
        value_bytes: one_of(rng, &[(16, 100), (16, 100), (16, 4_000), (1_000, 100_000)]),
        nodes: rng.within(u64::from(*nodes.start())..u64::from(*nodes.end()) + 1) as u16,
        ..Scenario::calm(declared)
    }
}

/// The clients that are hosts on the network.
fn remote_clients(scenario: &Scenario) -> u32 {
    if scenario.declared.has_remote_clients { scenario.clients } else { 0 }
}

fn possible_faults(scenario: &Scenario) -> Vec<&'static str> {
    let has_network = scenario.nodes > 1 || remote_clients(scenario) > 0;
    let can_occur =
        |key: &&str| has_network || fault::all().any(|fault| fault.key == *key && !fault.is_of_the_network());
    scenario.declared.faults.iter().copied().filter(can_occur).collect()
}

/// Makes it a run of a second or two, with faults of at most half a second.
fn condense(scenario: &mut Scenario, rng: &mut Rng) {
    let seconds = one_of(rng, &[1, 1, 2]);
    scenario.duration_micros = seconds * SECOND;
    scenario.operations_per_second = one_of(rng, &[60, 120, 200]) / seconds;
    scenario.clients = rng.within(2..7) as u32;
    scenario.keys = rng.within(1..5);
    scenario.burst_micros = one_of(rng, &[0, 20_000, 100_000]);
    scenario.timeout_micros = one_of(rng, &[SECOND / 4, SECOND]);
    scenario.latency = latency(rng, &[100, 500, 1_000]);
    scenario.sync_latency = latency(rng, &[100, 500, 1_000]);
    let nodes = scenario.node_ids();
    let client_count = remote_clients(scenario);
    let possible = possible_faults(scenario);
    for _ in 0..rng.within(2..9) {
        let key =
            if possible.contains(&"crash") && rng.chance(1, 4) { Some("crash") } else { rng.pick(&possible).copied() };
        let Some(kind) = key.and_then(generator) else { return };
        let mut fault =
            draw_fault(kind, &mut Dice { nodes: &nodes, client_count, rng }, scenario.duration_micros, 4 * seconds);
        if let Fault::Crash { down, .. } | Fault::RollingRestart { down, .. } = &mut fault.action {
            *down = TimeRange::fixed(1_000 * log_uniform(8, rng));
        }
        try_to_add(scenario, fault);
    }
}

fn add_faults(scenario: &mut Scenario, rng: &mut Rng) {
    let nodes = scenario.node_ids();
    let client_count = remote_clients(scenario);
    let possible = possible_faults(scenario);
    // Crashes are the most common fault.
    let mut keys: Vec<&str> =
        possible.iter().copied().filter(|key| rng.chance(1, if *key == "crash" { 2 } else { 8 })).collect();
    keys.extend(rng.pick(&possible));
    let kinds: Vec<Drawn> = keys.into_iter().filter_map(generator).collect();
    let count = one_of(rng, &FAULT_COUNTS);
    for _ in 0..count {
        let Some(kind) = rng.pick(&kinds).copied() else { break };
        let fault = draw_fault(kind, &mut Dice { nodes: &nodes, client_count, rng }, scenario.duration_micros, count);
        try_to_add(scenario, fault);
    }
}

/// The fault may conflict with an earlier one, or need more nodes.
fn try_to_add(scenario: &mut Scenario, fault: FaultEntry) {
    scenario.faults.push(fault);
    if !scenario.is_valid() {
        scenario.faults.pop();
    }
}

/// A rolling restart that keeps the power, which is a clean shutdown half of the time.
fn add_restart(scenario: &mut Scenario, rng: &mut Rng) {
    if scenario.declared.faults.contains(&"rolling_restart") && rng.chance(1, 6) {
        let (down, between) = (TimeRange::fixed(rng.within(1_000..100_000)), TimeRange::fixed(rng.within(1..100_000)));
        let action = Fault::RollingRestart { power: Power::Kept, down, between };
        let times = Start::At { micros: rng.within(1..scenario.duration_micros / 2) };
        try_to_add(scenario, FaultEntry { times, lasts: None, action, is_on_leader: false });
    }
}

/// A crash at one of the first writes or syncs after a restart.
fn add_crash_in_recovery(scenario: &mut Scenario, rng: &mut Rng) {
    let crashes = scenario.faults.iter().any(|fault| matches!(fault.action, Fault::Crash { .. }));
    let Some(crash) = generator("crash").filter(|_| crashes && rng.chance(1, 2)) else { return };
    let nodes = scenario.node_ids();
    let dice = &mut Dice { nodes: &nodes, client_count: 0, rng };
    let (node, mut action) = (dice.named_node(), crash(dice));
    action.node_mut().into_iter().for_each(|choice| *choice = fault::NodeChoice::Named(node));
    let operation = dice.one_of(&[FileOperation::Append, FileOperation::Sync]);
    let most = dice.one_of(&[3, 10]);
    let times = Start::When(Condition {
        what: Cue::Operation { node: Some(node), operation, file: None },
        count: dice.rng.within(1..most),
        after: Some(Event::Restart { node: Some(node) }),
        from_micros: 0,
        delay_micros: 0,
    });
    try_to_add(scenario, FaultEntry { times, lasts: None, action, is_on_leader: false });
}

/// A period without requests, in which timeouts expire and garbage is collected. Faults that span its start may last through it.
fn add_idle_period(scenario: &mut Scenario, rng: &mut Rng) {
    if !rng.chance(1, 4) {
        return;
    }
    let (from, length) = (rng.within(1..scenario.duration_micros), one_of(rng, &[2, 5, 15, 60]) * SECOND);
    let mut longer = scenario.clone();
    longer.duration_micros += length;
    longer.idle = Some(TimeRange { least_micros: from, most_micros: from + length });
    for fault in &mut longer.faults {
        match &mut fault.times {
            Start::At { micros } if *micros > from => *micros += length,
            Start::At { .. } if rng.chance(1, 2) => {
                let down = if let Fault::Crash { down, .. } = &mut fault.action { Some(down) } else { None };
                fault
                    .lasts
                    .as_mut()
                    .or(down)
                    .into_iter()
                    .for_each(|lasts| *lasts = TimeRange::fixed(lasts.most_micros + length));
            }
            _ => {}
        }
    }
    if longer.is_valid() {
        *scenario = longer;
    }
}

/// A few kinds of action, some of them just before a fault.
fn add_actions(scenario: &mut Scenario, rng: &mut Rng) {
    let declared = scenario.declared.actions;
    let mut names: Vec<&str> = declared.iter().copied().filter(|_| rng.chance(1, 3)).collect();
    names.extend(rng.pick(declared));
    let at = |fault: &FaultEntry| if let Start::At { micros } = fault.times { Some(micros) } else { None };
    let (faults, nodes): (Vec<u64>, _) = (scenario.faults.iter().filter_map(at).collect(), scenario.node_ids());
    for _ in 0..one_of(rng, &[0, 1, 3, 10, 30]) {
        let Some(name) = rng.pick(&names).copied() else { return };
        let lead = one_of(rng, &[500, 5_000, 50_000]);
        let at_micros = match rng.pick(&faults).copied().filter(|_| rng.chance(1, 3)) {
            Some(fault) => fault.saturating_sub(rng.below(lead)),
            None => rng.below(scenario.duration_micros),
        };
        scenario.actions.push(Action { at_micros, node: one_of(rng, &nodes), name });
    }
    scenario.actions.sort_by_key(|action| action.at_micros);
}

/// One of `count` faults.
fn draw_fault(kind: Drawn, dice: &mut Dice<'_>, duration_micros: u64, count: u64) -> FaultEntry {
    let (mut action, last_micros) = (kind(dice), duration_micros * 9 / 10);
    match &mut action {
        Fault::Messages { message, .. } => *message = None,
        Fault::Disk { file, .. } | Fault::BitRot { file, .. } => *file = None,
        _ => {}
    }
    let mut longest_micros = duration_micros / (count / 2).max(2);
    let times = match dice.rng.below(8) {
        0..=3 => Start::At { micros: dice.rng.within(1..last_micros) },
        4 => {
            let every = dice.range(duration_micros / 30, last_micros / 2);
            longest_micros = longest_micros.min(every.least_micros);
            Start::Every { every, from_micros: 0, until_micros: last_micros }
        }
        _ => Start::When(draw_trigger(dice, last_micros)),
    };
    FaultEntry {
        times,
        lasts: action.declaration().lasts_as_said().then(|| dice.range(10_000, longest_micros)),
        action,
        is_on_leader: false,
    }
}

/// A moment that a random time would rarely hit.
fn draw_trigger(dice: &mut Dice<'_>, last_micros: u64) -> Condition {
    let operation = dice.one_of(&[FileOperation::Append, FileOperation::Sync]);
    let what = match dice.nodes.len() > 1 && dice.rng.chance(1, 3) {
        true => Cue::Message { message: None, from: None, to: None },
        false => Cue::Operation { node: None, operation, file: None },
    };
    let from_micros = if dice.rng.chance(1, 3) { 0 } else { dice.rng.below(last_micros) };
    let most = dice.one_of(&[3, 20, 100]);
    Condition { what, count: dice.rng.within(1..most), after: None, from_micros, delay_micros: 0 }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::system::FAULTS;

    #[test]
    fn every_available_fault_is_generated_for_clusters_of_any_size_and_can_be_saved() {
        let available: Vec<&str> = fault::all().map(|it| it.key).filter(|key| generator(key).is_some()).collect();
        assert!(FAULTS.iter().all(|key| available.contains(key)) && !available.contains(&"unmount"));
        const SETTINGS: &[crate::Setting] = &[crate::Setting::new("cache", &["64", "1"])];
        let faults = available.clone().leak();
        let plain = Declared { faults, settings: SETTINGS, actions: &["compact"], ..Declared::plain(1..=7) };
        let mut extras = [false; 4];
        let mut seen = BTreeSet::new();
        for seed in 0..300 {
            let scenario = generate(seed, &Declared { has_remote_clients: seed % 2 == 0, ..plain.clone() });
            let drawn = [
                scenario.idle.is_some(),
                !scenario.settings.is_empty(),
                !scenario.actions.is_empty(),
                scenario.burst_micros > 0,
            ];
            extras = [0, 1, 2, 3].map(|it| extras[it] || drawn[it]);
            assert!(scenario.is_valid(), "{}", scenario.to_yaml());
            seen.extend(scenario.faults.iter().map(|fault| fault.action.declaration().key));
        }
        assert_eq!(seen, available.into_iter().collect());
        assert_eq!(extras, [true; 4]);
    }
}
