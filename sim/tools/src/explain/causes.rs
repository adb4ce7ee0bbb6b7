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

/// A removal shifts the random choices, so a part that the seed needs is also left out with this many other seeds.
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

        failure: unmet.clone(),
    };
    search.remove_groups(parts.all());
    search.remove_singly();
    for part in parts.all() {
        let need = if search.kept.contains(part) { search.need_of(part) } else { Need::Removed };
        explanation.add_part(part.key.clone(), part.value.clone(), need);
    }
    if let Some(shrunk) = parts.with_only(&search.kept).filter(|_| !effort.is_spent()) {
        let failing = search.other_seeds_failing(&shrunk);
        explanation.set_shrunk_run(detail(&search.failure), failing, OTHER_SEEDS);
    }
}

struct Search<'s> {
    parts: &'s Parts,
    effort: &'s Effort,
    progress: &'s dyn Fn(String),
    /// With these parts, the check fails as `failure` says.
    kept: Vec<Part>,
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
        // Another seed may fail for another reason, so it never replaces the run that is being explained.
        let Some(failure) = same_failure(candidate.run(candidate.seed).facts, &self.failure) else {
            let do_others_fail = tries_other_seeds && self.other_seeds_failing(&candidate) > 0;
            return if do_others_fail { Need::NeededBySeed } else { Need::Needed };
        };
        self.kept = rest;
        self.failure = failure;
        Need::Removed
    }

    fn other_seeds_failing(&self, candidate: &Scenario) -> u64 {
        let failure = &self.failure;
        let run = |number| same_failure(candidate.run(candidate.seed.wrapping_add(number + 1)).facts, failure);
        self.effort.run_all(OTHER_SEEDS, run).len() as u64
    }

    fn need_of(&self, part: &Part) -> Need {
        self.tested.iter().rfind(|(tested, _)| tested == part).map_or(Need::Untested, |(_, need)| *need)
    }
}
