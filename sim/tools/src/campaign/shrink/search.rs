//! Searches for a smaller plan that fails the same way, running candidates in parallel within the limits.
//!
//! ```text
//!   candidates c1 c2 c3 ... x seeds s, s', s''    c1 s │ c2 s │ c3 s │ c1 s' │ c2 s' │ ...   the first that fails is taken
//!                                                 ───────── tried ahead by all cores ──────▶
//! ```
//!
//! Every candidate is tried with the known failing seed first, then with other seeds, because an edit shifts the random choices.
//! Results are consumed in candidate order up to the first failure, so the outcome for a given run limit does not depend on the
//! number of cores.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use super::ddmin::ddmin;
use super::{Bounds, Evidence, Size, Standing, Trial, TrialRunner, guarded};
use crate::campaign::Signature;
use crate::campaign::drive::drive;
use crate::scenario::{ListedOperation, Scenario};

/// Maximum number of listed operations in a short run.
const SHORT_MOST: usize = 24;
/// Seed count multiplier for short runs.
const SEEDS_OF_SHORT: u64 = 8;

/// The smallest failing plan so far, and the remaining budget.
pub(super) struct Search<'s> {
    tried: TrialRunner<'s>,
    bounds: &'s Bounds,
    watch: &'s mut dyn FnMut(&Standing),
    /// The current signature. A candidate's signature must be a subset of it.
    target: Signature,
    plan: Scenario,
    /// Its run.
    trial: Trial,
    /// Runs so far.
    runs: u64,
    /// Hashes of the plans, including seeds, that did not reproduce the failure.
    in_vain: BTreeSet<u64>,
    /// The name of the current pass.
    pass: &'static str,
}

/// The inputs of a search.
pub(super) struct Means<'s> {
    pub(super) tried: TrialRunner<'s>,
    pub(super) bounds: &'s Bounds,
    pub(super) watch: &'s mut dyn FnMut(&Standing),
    /// Runs used before the search started.
    pub(super) runs: u64,
}

/// An evaluated candidate.
struct Look {
    key: u64,
    /// `None` if the candidate was invalid or already tried.
    trial: Option<Trial>,
}

impl<'s> Search<'s> {
    /// Starts a search from `plan`, which has the failing seed and produced `trial`.
    pub(super) fn new(plan: Scenario, target: Signature, trial: Trial, means: Means<'s>) -> Self {
        let Means { tried, bounds, watch, runs } = means;
        let pass = "everything";
        Self { tried, bounds, watch, target, plan, trial, runs, in_vain: BTreeSet::new(), pass }
    }

    /// The failing plan.
    pub(super) fn plan(&self) -> &Scenario {
        &self.plan
    }

    /// How it fails.
    pub(super) fn target(&self) -> &Signature {
        &self.target
    }

    /// What its run sent.
    pub(super) fn operations(&self) -> &[ListedOperation] {
        &self.trial.operations
    }

    /// The evidence from its violation.
    pub(super) fn evidence(&self) -> &Evidence {
        &self.trial.evidence
    }

    pub(super) fn runs(&self) -> u64 {
        self.runs
    }

    pub(super) fn begin_pass(&mut self, pass: &'static str) {
        self.pass = pass;
        self.tell();
    }

    /// Whether the run limit or deadline has been reached.
    pub(super) fn is_spent(&self) -> bool {
        self.runs >= self.bounds.runs || !self.bounds.has_time()
    }

    /// Tries an edit with the failing seed and `others` extra seeds.
    pub(super) fn change(&mut self, others: u64, change: &dyn Fn(&mut Scenario)) -> bool {
        let mut candidate = self.plan.clone();
        change(&mut candidate);
        candidate != self.plan && self.one_of(&[candidate], others).is_some()
    }

    /// Adopts the first candidate that fails and returns its index.
    pub(super) fn one_of(&mut self, candidates: &[Scenario], others: u64) -> Option<usize> {
        self.first_of(candidates.len(), others, &|place| Some(candidates[place].clone()))
    }

    /// Removes those of `count` items that the failure does not need. `build` derives a plan that keeps the given items from the
    /// current plan, if possible.
    pub(super) fn minimize(
        &mut self,
        count: usize,
        others: u64,
        build: &(dyn Fn(&Scenario, &[usize]) -> Option<Scenario> + Sync),
    ) {
        let base = self.plan.clone();
        ddmin(count, &mut |kept| self.first_of(kept.len(), others, &|place| build(&base, &kept[place])));
    }

    /// Returns the indexes of the candidates that fail the same way with their own seeds, without adopting any.
    pub(super) fn failing(&mut self, candidates: &[Scenario]) -> Vec<usize> {
        let (tried, bounds, target) = (self.tried, self.bounds, &self.target);
        let budget = usize::try_from(bounds.runs.saturating_sub(self.runs)).unwrap_or(usize::MAX);
        let (mut failing, mut ran) = (Vec::new(), 0);
        let look = |place: usize| look(Some(candidates[place].clone()), tried, &BTreeSet::new());
        drive(0..candidates.len().min(budget), bounds.jobs, &|| bounds.has_time(), &look, |place, look| {
            ran += u64::from(look.trial.is_some());
            if look.trial.is_some_and(|trial| trial.fails_within(target)) {
                failing.push(place);
            }
            ControlFlow::Continue(())
        });
        self.runs += ran;
        failing
    }

    fn first_of(
        &mut self,
        count: usize,
        others: u64,
        build: &(dyn Fn(usize) -> Option<Scenario> + Sync),
    ) -> Option<usize> {
        let seeds = self.seeds(others);
        let trials = (0..seeds.len()).flat_map(|seed| (0..count).map(move |place| (place, seed)));
        let budget = self.bounds.runs.saturating_sub(self.runs);
        let trials: Vec<(usize, usize)> = trials.take(usize::try_from(budget).unwrap_or(usize::MAX)).collect();
        let (mut found, mut looked_at) = (None, Vec::new());
        let (tried, bounds, target, in_vain) = (self.tried, self.bounds, &self.target, &self.in_vain);
        let look = |(place, seed): (usize, usize)| {
            look(build(place).map(|plan| Scenario { seed: seeds[seed], ..plan }), tried, in_vain)
        };
        drive(trials.into_iter(), bounds.jobs, &|| bounds.has_time(), &look, |(place, seed), look| {
            let ran = look.trial.is_some();
            let fails = look.trial.as_ref().is_some_and(|trial| trial.fails_within(target));
            looked_at.push((look.key, ran, fails));
            if fails {
                found = look.trial.map(|trial| (place, seeds[seed], trial));
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        for (key, ran, fails) in looked_at {
            self.runs += u64::from(ran);
            if !fails {
                self.in_vain.insert(key);
            }
        }
        let (place, seed, trial) = found?;
        self.plan = Scenario { seed, ..build(place)? };
        self.target = trial.signature.clone().expect("a failing run has a signature");
        self.trial = trial;
        self.tell();
        Some(place)
    }

    /// The failing seed, followed by small seeds. Runs with few operations are cheap and depend more on chance, so they get more
    /// seeds.
    fn seeds(&self, others: u64) -> Vec<u64> {
        let failing = self.plan.seed;
        let others = match self.plan.workload.operations.len() {
            1..=SHORT_MOST => others * SEEDS_OF_SHORT,
            _ => others,
        };
        let others = (1..).filter(|seed| *seed != failing).take(usize::try_from(others).unwrap_or(0));
        std::iter::once(failing).chain(others).collect()
    }

    fn tell(&mut self) {
        let size = Size::of(&self.plan, self.trial.operations.len());
        (self.watch)(&Standing { pass: self.pass, size, runs: self.runs });
    }
}

/// Runs a candidate with its seed, unless it is invalid or was already tried.
fn look(candidate: Option<Scenario>, tried: TrialRunner<'_>, in_vain: &BTreeSet<u64>) -> Look {
    let Some(candidate) = candidate else { return Look { key: 0, trial: None } };
    let key = xxhash_rust::xxh3::xxh3_64(candidate.to_yaml(&[]).as_bytes());
    let worth_it = !in_vain.contains(&key) && candidate.is_valid();
    Look { key, trial: worth_it.then(|| guarded(tried, &candidate)) }
}
