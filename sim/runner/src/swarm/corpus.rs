//! Coverage-guided scenario generation: plans that reach new states are kept, mutated and crossed with each other.
//!
//! ```text
//!   seed ─▶ one in four: a fresh random plan
//!           otherwise: the better of two kept plans, with one to three mutations, sometimes with another plan's faults
//!   run ─▶ reached new states? ─▶ kept, starting with the next generation
//! ```
//!
//! The corpus is fixed within a generation, so a campaign does not depend on its parallelism, and a resumed campaign generates
//! the same plans. This is the loop of coverage-guided fuzzers (AFL), applied to scenarios instead of bytes.

use std::collections::BTreeMap;

use engine::world::Rng;
use parking_lot::{Mutex, MutexGuard};

use super::{background, complete, faults, large, setting};
use crate::fault::dice::one_of;
use crate::scenario::{FaultEntry, Scenario, Start};

/// The name of mutated scenarios in results.
pub const GROWN: &str = "grown";

/// Runs per generation.
const GENERATION: u64 = 100;

/// The maximum number of failing plans retained.
const FAILING_MAX: usize = 1_000;

/// A campaign's corpus of plans.
#[derive(Debug, Default)]
pub struct Corpus {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Plans that reached new states, each with the number it reached.
    kept: Vec<(u64, Scenario)>,
    /// Plans to add when this generation ends.
    waiting: Vec<(u64, Scenario)>,
    /// The number of runs reported.
    runs: u64,
    /// Failing plans by seed.
    failing: BTreeMap<u64, Scenario>,
}

impl Corpus {
    /// The scenario for a seed in this generation, or the retained one if that seed failed.
    pub fn scenario(&self, seed: u64) -> Scenario {
        let state = self.lock();
        state.failing.get(&seed).cloned().unwrap_or_else(|| state.plan(seed))
    }

    /// How many more runs belong to this generation; at least one.
    pub fn left_of_generation(&self) -> u64 {
        GENERATION - self.lock().runs % GENERATION
    }

    /// Records how many new states a run reached and whether it failed. Runs must be reported in order.
    pub fn learn(&self, seed: u64, new_states: u64, fails: bool) {
        let mut state = self.lock();
        if new_states > 0 || fails {
            let plan = state.plan(seed);
            if fails && state.failing.len() < FAILING_MAX {
                state.failing.insert(seed, plan.clone());
            }
            if new_states > 0 {
                state.waiting.push((new_states, plan));
            }
        }
        state.runs += 1;
        if state.runs.is_multiple_of(GENERATION) {
            let waiting = std::mem::take(&mut state.waiting);
            state.kept.extend(waiting);
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn plan(&self, seed: u64) -> Scenario {
        let mut rng = Rng::from_seed(seed).fork("corpus");
        if self.kept.is_empty() || rng.chance(1, 4) {
            return large(seed);
        }
        let mut any = || &self.kept[rng.below(self.kept.len() as u64) as usize];
        let (one, other, third) = (any(), any(), any());
        let (_, parent) = if one.0 >= other.0 { one } else { other };
        vary(parent, &third.1, seed, &mut rng)
    }
}

/// Applies one to three mutations to `parent`.
fn vary(parent: &Scenario, other: &Scenario, seed: u64, rng: &mut Rng) -> Scenario {
    let mut plan = parent.clone();
    // The seed alone does not reproduce this plan; replay needs its file.
    (plan.name, plan.file) = (format!("corpus scenario at seed {seed}"), GROWN.to_string());
    plan.seed = seed;
    // Machines and load checks suit only the workload and the faults that they were drawn with.
    plan.load = Default::default();
    plan.expect.clear();
    plan.operator.feed = false;
    plan.operator.joins_micros = None;
    for _ in 0..rng.within(1..4) {
        change(&mut plan, other, seed, rng);
    }
    complete(plan)
}

fn change(plan: &mut Scenario, other: &Scenario, seed: u64, rng: &mut Rng) {
    let place = rng.below(plan.faults.len().max(1) as u64) as usize;
    match rng.below(8) {
        0 | 1 => plan.faults.push(faults::any(plan, rng)),
        2 if !plan.faults.is_empty() => drop(plan.faults.remove(place)),
        3 if !plan.faults.is_empty() => move_in_time(&mut plan.faults[place], rng),
        // Crossover: take a random subset of the other plan's faults, so that fault storms combine.
        4 | 5 => plan.faults.extend(other.faults.iter().filter(|_| rng.chance(1, 2)).cloned()),
        6 => {
            // Settings that name no node or client are valid in any plan.
            let drawn = setting::draw(seed, &mut rng.fork("change"));
            plan.network = drawn.network;
            plan.disk.latency = drawn.disk.latency;
            plan.disk.survival = drawn.disk.survival;
        }
        _ => {
            let drawn = setting::draw(seed, &mut rng.fork("change"));
            plan.cluster.wal_segment_bytes = drawn.cluster.wal_segment_bytes;
            plan.cluster.memtable_bytes = drawn.cluster.memtable_bytes;
            plan.cluster.buggify = drawn.cluster.buggify;
            background::draw_sites(plan, &rng.fork("sites"));
            plan.workload.mix = drawn.workload.mix;
            plan.workload.key_count = drawn.workload.key_count;
        }
    }
}

/// Moves a fault earlier or later, favouring small shifts.
fn move_in_time(fault: &mut FaultEntry, rng: &mut Rng) {
    if let Start::At { micros } = &mut fault.times {
        let by = one_of(rng, &[1_000, 20_000, 300_000, 3_000_000]);
        *micros = rng.within(micros.saturating_sub(by).max(1)..*micros + by).min(faults::LAST_BEGIN_MICROS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corpus_scenarios_are_valid_and_deterministic() {
        let grow = || {
            let corpus = Corpus::default();
            let mut plans = Vec::new();
            for seed in 0..3 * GENERATION {
                plans.push(corpus.scenario(seed));
                corpus.learn(seed, seed % 3, false);
            }
            plans
        };
        let plans = grow();
        for plan in &plans {
            assert!(plan.is_valid(), "{}", plan.to_yaml(&[]));
        }
        assert_eq!(plans, grow());
        let drawn = plans.iter().filter(|plan| **plan == large(plan.seed)).count() as u64;
        assert!((GENERATION..2 * GENERATION).contains(&drawn), "{drawn} of {} are newly generated", 3 * GENERATION);
    }

    #[test]
    fn the_plan_of_a_failure_stays_what_it_was() {
        let corpus = Corpus::default();
        for seed in 0..GENERATION + 5 {
            corpus.learn(seed, 1, false);
        }
        let failing = corpus.scenario(7_777);
        corpus.learn(7_777, 0, true);
        for seed in 0..GENERATION {
            corpus.learn(seed, 1, false);
        }
        assert_eq!(corpus.scenario(7_777), failing);
    }
}
