//! Explains a failing run: which faults and settings it needs, what led to the first violation, and when that became inevitable.
//!
//! ```text
//!   causes     removes faults and settings while the same check fails
//!   events     the history of the key, and the messages of the operations that show the violation
//!   moments    replays the run with other random choices from successive moments on
//! ```

mod causes;
mod events;
mod moments;

use std::time::Instant;

use reports::RunFacts;
use reports::explanation::Explanation;
use reports::facts::{ExpectationFact, Held, Verdict};
use stormglass_harness::campaign::map_in_parallel;

use crate::run::{Studied, Study};
use crate::scenario::Scenario;

/// How much work [`explain`] may do.
pub struct Effort {
    /// Replays from each moment; with 0 there are none.
    pub branches: u64,
    pub jobs: usize,
    /// No further search is begun after this. Shrinking gets up to two thirds of the time if there are replays.
    pub deadline: Option<Instant>,
}

impl Effort {
    fn is_spent(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Calls `run` with each number below `count`, on all jobs. Returns the results that are not `None`, in order.
    fn run_all<T: Send>(&self, count: u64, run: impl Fn(u64) -> Option<T> + Sync) -> Vec<T> {
        map_in_parallel(0..count, self.jobs, run).into_iter().flatten().collect()
    }
}

/// Explains the run of `scenario` with `seed`, and tells `progress` what it is doing. Returns its verdict if it does not fail.
pub fn explain(
    scenario: &Scenario,
    seed: u64,
    effort: &Effort,
    progress: &dyn Fn(String),
) -> Result<Explanation, Verdict> {
    let scenario = Scenario { seed, ..scenario.clone() };
    let (studied, unmet) = study(&scenario, seed)?;
    let mut explanation = events::describe(&studied, &unmet);
    let for_replays = |deadline: Instant| deadline.saturating_duration_since(Instant::now()) / 3;
    let deadline = effort.deadline.map(|end| if effort.branches == 0 { end } else { end - for_replays(end) });
    causes::add(&mut explanation, &scenario, &unmet, &Effort { deadline, ..*effort }, progress);
    let seen_micros = studied.violated.map(|violated| violated.at_micros.saturating_sub(studied.zero_micros));
    let last_micros = seen_micros.unwrap_or(scenario.workload.duration_micros);
    for (moment, failing) in moments::replay(&scenario, &unmet, last_micros, effort, progress) {
        explanation.add_moment(moment, failing, effort.branches);
    }
    Ok(explanation)
}

/// The part of an explanation that takes a single run.
pub fn describe(scenario: &Scenario, seed: u64) -> Result<Explanation, Verdict> {
    let (studied, unmet) = study(scenario, seed)?;
    Ok(events::describe(&studied, &unmet))
}

/// The run, and its first check that failed.
fn study(scenario: &Scenario, seed: u64) -> Result<(Studied, ExpectationFact), Verdict> {
    let studied = scenario.study(seed, Study { keeps_causes: true, ..Study::default() });
    let facts = &studied.run.facts;
    let unmet = facts.expectations.iter().find(|check| check.held == Held::No).ok_or(facts.verdict)?.clone();
    Ok((studied, unmet))
}

/// The row of the check `unmet` in another run, if it fails there too.
fn same_failure(facts: RunFacts, unmet: &ExpectationFact) -> Option<ExpectationFact> {
    facts.expectations.into_iter().find(|check| check.held == Held::No && check.name == unmet.name)
}

/// How a check failed.
fn detail(unmet: &ExpectationFact) -> String {
    if unmet.note.is_empty() {
        format!("expected {}, observed {}", unmet.demanded, unmet.observed)
    } else {
        unmet.note.clone()
    }
}
