//! Finds the faults and settings that a failure needs, by removing them for as long as the same check fails.
//!
//! ```text
//!   without all │ without each half │ ... │ without each part, also with other seeds       until nothing more can go
//! ```
//!
//! `storm shrink` also renames nodes and lowers settings below their defaults, which could name a cause that the scenario never had.

use reports::explanation::{Explanation, Need};
use reports::facts::ExpectationFact;

use super::{Effort, detail, same_failure};
use crate::campaign::shrink::concrete::concrete;
use crate::scenario::{Part, Parts, Scenario};

/// A removal shifts the random choices, so a part stays only if the check passes without it with this many more seeds.
const OTHER_SEEDS: u64 = 6;

/// Up to this many occurrences of recurring and random faults are examined one by one.
const OCCURRENCES_MAX: usize = 32;

/// Adds every part of the scenario to the explanation, with whether the failure needs it.
pub(super) fn add(
    explanation: &mut Explanation,
    scenario: &Scenario,
    unmet: &ExpectationFact,
    effort: &Effort,
    progress: &dyn Fn(String),
) {
    let explicit = concrete(scenario);
    let is_same_run = explicit != *scenario
        && explicit.faults.len() <= OCCURRENCES_MAX
        && explicit.is_valid()
        && same_failure(explicit.run(explicit.seed).facts, unmet).as_ref() == Some(unmet);
    let parts = Parts::of(if is_same_run { &explicit } else { scenario });
    let mut search = Search {
        parts: &parts,
        effort,
        progress,
        kept: parts.all().to_vec(),
        tested: Vec::new(),
        seed: scenario.seed,
        failure: unmet.clone(),
    };
    search.remove_groups(parts.all());
    search.remove_singly();
    for part in parts.all() {
        let need = if search.kept.contains(part) { search.need_of(part) } else { Need::Removed };
        explanation.add_part(part.key.clone(), part.value.clone(), need);
    }
    if let Some(shrunk) = parts.with_only(&search.kept).filter(|_| !effort.is_spent()) {
        let failing = search.failures_with_other_seeds(&shrunk).len() as u64;
        explanation.set_shrunk_run(search.seed, detail(&search.failure), failing, OTHER_SEEDS);
    }
}

struct Search<'s> {
    parts: &'s Parts,
    effort: &'s Effort,
    progress: &'s dyn Fn(String),
    /// With these parts and `seed`, the check fails as `failure` says.
    kept: Vec<Part>,
    seed: u64,
    failure: ExpectationFact,
    /// The parts that could not be removed, and why not when that was last tried.
    tested: Vec<(Part, Need)>,
}

impl Search<'_> {
    /// Later parts go first: of two faults that each suffice, the earlier one has caused the first violation.
    fn remove_groups(&mut self, group: &[Part]) {
        if group.is_empty() || self.effort.is_spent() || self.remove(group, false) == Need::Removed || group.len() == 1
        {
            return;
        }
        let (earlier, later) = group.split_at(group.len() / 2);
        self.remove_groups(later);
        self.remove_groups(earlier);
    }

    /// Goes round until every part has been tested since the last removal.
    fn remove_singly(&mut self) {
        let mut unchanged = 0;
        while unchanged < self.kept.len() && !self.effort.is_spent() {
            self.kept.rotate_right(1);
            let part = self.kept[0].clone();
            let need = self.remove(std::slice::from_ref(&part), true);
            unchanged = if need == Need::Removed { 0 } else { unchanged + 1 };
            self.tested.push((part, need));
        }
    }

    fn remove(&mut self, group: &[Part], tries_other_seeds: bool) -> Need {
        (self.progress)(format!("shrinking: {} faults and settings are left", self.kept.len()));
        let rest: Vec<Part> = self.kept.iter().filter(|part| !group.contains(part)).cloned().collect();
        let Some(candidate) = self.parts.with_only(&rest) else { return Need::Required };
        let mut found = self.failure_with(&candidate, self.seed);
        if found.is_none() && tries_other_seeds {
            found = self.failures_with_other_seeds(&candidate).into_iter().next();
        }
        let Some((seed, failure)) = found else { return Need::Needed };
        self.kept = rest;
        self.seed = seed;
        self.failure = failure;
        Need::Removed
    }

    fn failure_with(&self, candidate: &Scenario, seed: u64) -> Option<(u64, ExpectationFact)> {
        Some((seed, same_failure(candidate.run(seed).facts, &self.failure)?))
    }

    fn failures_with_other_seeds(&self, candidate: &Scenario) -> Vec<(u64, ExpectationFact)> {
        let Self { seed, failure, .. } = self;
        self.effort.run_all(OTHER_SEEDS, |number| {
            let seed = seed.wrapping_add(number + 1);
            Some((seed, same_failure(candidate.run(seed).facts, failure)?))
        })
    }

    fn need_of(&self, part: &Part) -> Need {
        self.tested.iter().rfind(|(tested, _)| tested == part).map_or(Need::Untested, |(_, need)| *need)
    }
}
