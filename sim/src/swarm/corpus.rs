//! Scenarios that grow out of earlier ones: whatever reached something new is kept, varied, and crossed with others.
//!
//! ```text
//!   seed ─▶ one of four: drawn anew
//!           else: a kept one (of two, the one that had reached more) with one thing changed, and faults of another now and then
//!   run ─▶ reached states that nothing had? ─▶ kept, from the next generation on
//! ```
//!
//! Within a generation nothing changes, so a campaign is the same however many runs go at once, and one that is resumed
//! grows what it had grown before. This is the loop of coverage-guided fuzzers (AFL), over scenarios instead of bytes.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use engine::world::Rng;

use super::{complete, draw, extras, faults, setting};
use crate::fault::dice::one_of;
use crate::scenario::{FaultPlan, Plan, Times};

/// What results call scenarios that grow.
pub const GROWN: &str = "grown";

/// Runs of a generation.
const GENERATION: u64 = 100;

/// Plans of failures that are remembered.
const FAILING_MAX: usize = 1_000;

/// What grows in a campaign.
#[derive(Debug, Default)]
pub struct Corpus {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Plans that reached something new, and how much.
    kept: Vec<(u64, Plan)>,
    /// Those of this generation.
    waiting: Vec<(u64, Plan)>,
    /// Runs that were learned from.
    runs: u64,
    /// By their seeds.
    failing: BTreeMap<u64, Plan>,
}

impl Corpus {
    /// The plan of a seed, as this generation has it, or as it was when it failed.
    pub fn plan(&self, seed: u64) -> Plan {
        let state = self.lock();
        state.failing.get(&seed).cloned().unwrap_or_else(|| state.plan(seed))
    }

    /// How many more runs belong to this generation; at least one.
    pub fn left_of_generation(&self) -> u64 {
        GENERATION - self.lock().runs % GENERATION
    }

    /// Takes in what the run of a seed reached first, and whether it failed. Runs are told in their order.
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
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn plan(&self, seed: u64) -> Plan {
        let mut rng = Rng::from_seed(seed).fork("corpus");
        if self.kept.is_empty() || rng.chance(1, 4) {
            return draw(seed);
        }
        let mut any = || &self.kept[rng.below(self.kept.len() as u64) as usize];
        let (one, other, third) = (any(), any(), any());
        let (_, parent) = if one.0 >= other.0 { one } else { other };
        vary(parent, &third.1, seed, &mut rng)
    }
}

/// A plan with a thing or two changed.
fn vary(parent: &Plan, other: &Plan, seed: u64, rng: &mut Rng) -> Plan {
    let mut plan = parent.clone();
    // No seed alone draws it: only its file replays it.
    (plan.name, plan.file) = (format!("what had grown at seed {seed}"), GROWN.to_string());
    plan.seed = seed;
    for _ in 0..rng.within(1..4) {
        change(&mut plan, other, seed, rng);
    }
    complete(plan)
}

fn change(plan: &mut Plan, other: &Plan, seed: u64, rng: &mut Rng) {
    let place = rng.below(plan.faults.len().max(1) as u64) as usize;
    match rng.below(8) {
        0 | 1 => plan.faults.push(faults::any(plan, rng)),
        2 if !plan.faults.is_empty() => drop(plan.faults.remove(place)),
        3 if !plan.faults.is_empty() => move_in_time(&mut plan.faults[place], rng),
        // Any part of the other's: storms come together with storms.
        4 | 5 => plan.faults.extend(other.faults.iter().filter(|_| rng.chance(1, 2)).cloned()),
        6 => {
            // Whatever names no node and no client fits every plan.
            let drawn = setting::draw(seed, &mut rng.fork("change"));
            plan.network = drawn.network;
            plan.disk.latency = drawn.disk.latency;
            plan.disk.survival = drawn.disk.survival;
        }
        _ => {
            let drawn = setting::draw(seed, &mut rng.fork("change"));
            plan.cluster.wal_segment_bytes = drawn.cluster.wal_segment_bytes;
            plan.cluster.memtable_bytes = drawn.cluster.memtable_bytes;
            // With a group, only some workloads and faults allow relaxed durability.
            if !plan.cluster.metadata {
                plan.cluster.durability = drawn.cluster.durability;
            }
            plan.cluster.buggify = drawn.cluster.buggify;
            extras::draw_sites(plan, &rng.fork("sites"));
            plan.workload.mix = drawn.workload.mix;
            plan.workload.key_count = drawn.workload.key_count;
        }
    }
}

/// A fault earlier or later, by little more often than by much.
fn move_in_time(fault: &mut FaultPlan, rng: &mut Rng) {
    if let Times::At { micros } = &mut fault.times {
        let by = one_of(rng, &[1_000, 20_000, 300_000, 3_000_000]);
        *micros = rng.within(micros.saturating_sub(by).max(1)..*micros + by).min(faults::LAST_BEGIN_MICROS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;

    #[test]
    fn what_grows_is_always_a_scenario_that_a_file_could_have_and_the_same_for_the_same_past() {
        let grow = || {
            let corpus = Corpus::default();
            let mut plans = Vec::new();
            for seed in 0..3 * GENERATION {
                plans.push(corpus.plan(seed));
                corpus.learn(seed, seed % 3, false);
            }
            plans
        };
        let plans = grow();
        for plan in &plans {
            assert!(scenario::is_valid(plan), "{}", scenario::write(plan, &[]));
        }
        assert_eq!(plans, grow());
        let drawn = plans.iter().filter(|plan| **plan == draw(plan.seed)).count() as u64;
        assert!((GENERATION..2 * GENERATION).contains(&drawn), "{drawn} of {} are drawn anew", 3 * GENERATION);
    }

    #[test]
    fn the_plan_of_a_failure_stays_what_it_was() {
        let corpus = Corpus::default();
        for seed in 0..GENERATION + 5 {
            corpus.learn(seed, 1, false);
        }
        let failing = corpus.plan(7_777);
        corpus.learn(7_777, 0, true);
        for seed in 0..GENERATION {
            corpus.learn(seed, 1, false);
        }
        assert_eq!(corpus.plan(7_777), failing);
    }
}
