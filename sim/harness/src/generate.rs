//! Generates a scenario from a seed (swarm testing: Groce et al. 2012).
//!
//! Each scenario has only a few of the allowed kinds of fault, so that they do not mask each other.

use std::ops::RangeInclusive;

use stormglass_runtime::FileOperation;
use stormglass_world::Rng;

use crate::fault::dice::{Dice, latency, one_of};
use crate::fault::{self, Condition, Cue, Draw, Drawn, Fault, FaultEntry, Start};
use crate::scenario::{Scenario, unavailable};

const SECOND: u64 = 1_000_000;

/// Usually a few faults, so that each has time to play out; sometimes a storm.
const FAULT_COUNTS: [u64; 8] = [1, 2, 3, 3, 4, 6, 12, 25];

/// The generator of the fault with this key; `None` if there is none that a user's system can have.
pub(crate) fn generator(key: &str) -> Option<Drawn> {
    let Draw::By { kind, .. } = fault::all().find(|declared| declared.key == key)?.draw else { return None };
    let (nodes, rng) = (Scenario::calm(5).node_ids(), &mut Rng::from_seed(0));
    let example = draw_fault(kind, &mut Dice { nodes: &nodes, client_count: 0, rng }, SECOND, 1);
    unavailable(&example).is_none().then_some(kind)
}

/// `faults` are keys that have a [`generator`].
pub(crate) fn generate(seed: u64, nodes: RangeInclusive<u16>, faults: &[&str]) -> Scenario {
    let rng = &mut Rng::from_seed(seed).fork("scenario");
    let mut scenario = Scenario {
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
        ..Scenario::calm(rng.within(u64::from(*nodes.start())..u64::from(*nodes.end()) + 1) as u16)
    };
    let nodes = scenario.node_ids();
    let can_occur = |key: &&str| nodes.len() > 1 || fault::all().any(|it| it.key == *key && !it.is_of_the_network());
    let possible: Vec<&str> = faults.iter().copied().filter(can_occur).collect();
    // Crashes are the most common fault.
    let mut keys: Vec<&str> =
        possible.iter().copied().filter(|key| rng.chance(1, if *key == "crash" { 2 } else { 8 })).collect();
    keys.extend(rng.pick(&possible));
    let kinds: Vec<Drawn> = keys.into_iter().filter_map(generator).collect();
    let count = one_of(rng, &FAULT_COUNTS);
    for _ in 0..count {
        let Some(kind) = rng.pick(&kinds).copied() else { break };
        let dice = &mut Dice { nodes: &nodes, client_count: 0, rng };
        scenario.faults.push(draw_fault(kind, dice, scenario.duration_micros, count));
        // It may conflict with an earlier fault, or need more nodes.
        if !scenario.is_valid() {
            scenario.faults.pop();
        }
    }
    scenario
}

/// One of `count` faults.
fn draw_fault(kind: Drawn, dice: &mut Dice<'_>, duration_micros: u64, count: u64) -> FaultEntry {
    let (mut action, last_micros) = (kind(dice), duration_micros * 9 / 10);
    match &mut action {
        Fault::Messages { message, .. } => *message = None,
        Fault::Disk { file, .. } => *file = None,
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
        assert!(FAULTS.iter().all(|key| available.contains(key)) && !available.contains(&"bit_rot"));
        let mut seen = BTreeSet::new();
        for seed in 0..300 {
            let scenario = generate(seed, 1..=7, &available);
            assert!(scenario.is_valid(), "{}", scenario.to_yaml());
            seen.extend(scenario.faults.iter().map(|fault| fault.action.declaration().key));
        }
        assert_eq!(seen, available.into_iter().collect());
    }
}
