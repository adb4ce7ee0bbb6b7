//! Searches for a smaller case that fails the same way, running candidates in parallel within limits.
//!
//! ```text
//!   candidates   c1 │ c2 │ c3 │ c4 │ ...          the first that fails is adopted
//!                ──── tried ahead by all cores ──▶
//! ```
//!
//! A candidate fails the same way if its signature is a subset of the current one: symptoms may disappear but never return. Results are
//! consumed in candidate order, so the outcome for a given run limit does not depend on the number of cores.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::Instant;

use parking_lot::Mutex;

use super::pool::for_each_in_order;
use super::{Campaign, CaseResult, Judgement, Signature};

/// Limits on the search.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// Maximum number of runs. The result is deterministic for a given limit unless the deadline is reached.
    pub runs: u64,
    /// No run starts after this time.
    pub deadline: Option<Instant>,
    /// Number of parallel runs.
    pub jobs: usize,
}

impl Bounds {
    fn has_time(&self) -> bool {
        self.deadline.is_none_or(|deadline| Instant::now() < deadline)
    }
}

/// Replaces a failing case by the first of [`Campaign::smaller`] that fails the same way, until none does or a limit is reached. A case
/// that does not fail is returned as it is.
pub fn shrink<C: Campaign>(campaign: &C, case: C::Case, bounds: &Bounds) -> C::Case {
    if bounds.runs == 0 || !bounds.has_time() {
        return case;
    }
    let trials = CampaignTrials(campaign);
    let result = campaign.run(&case);
    let Some(signature) = trials.failure(&result).cloned() else { return case };
    let mut search = Search::new(&trials, bounds, (case, result), signature, 1);
    while !search.is_spent() {
        let candidates = campaign.smaller(search.case());
        let count = candidates.len();
        let candidates = Mutex::new(candidates.into_iter().map(Some).collect::<Vec<_>>());
        let take = |index: usize| candidates.lock()[index].take();
        if search.adopt_first(count, &take).is_none() {
            break;
        }
    }
    search.case
}

/// How a [`Search`] tries its candidates.
pub trait Trials: Sync {
    /// What is shrunk.
    type Case: Send;
    /// The result of a run.
    type Trial: Send;

    /// A hash that identifies a candidate, so that it is not tried again.
    fn key(&self, case: &Self::Case) -> Option<u64>;
    /// Runs a candidate; `None` if it is invalid.
    fn run(&self, case: &Self::Case) -> Option<Self::Trial>;
    /// How a run failed, if it did.
    fn failure<'t>(&self, trial: &'t Self::Trial) -> Option<&'t Signature>;
}

struct CampaignTrials<'c, C>(&'c C);

impl<C: Campaign> Trials for CampaignTrials<'_, C> {
    type Case = C::Case;
    type Trial = CaseResult;

    fn key(&self, _: &C::Case) -> Option<u64> {
        None
    }

    fn run(&self, case: &C::Case) -> Option<CaseResult> {
        Some(self.0.run(case))
    }

    fn failure<'t>(&self, result: &'t CaseResult) -> Option<&'t Signature> {
        result.signature.as_ref().filter(|_| result.verdict == Judgement::Fails)
    }
}

/// The smallest failing case so far, and the remaining budget. A shrinker with passes of its own proposes candidates to it.
pub struct Search<'s, T: Trials> {
    trials: &'s T,
    bounds: &'s Bounds,
    case: T::Case,
    trial: T::Trial,
    signature: Signature,
    runs: u64,
    /// The keys of the candidates that did not reproduce the failure.
    rejected: BTreeSet<u64>,
}

/// Builds the candidate with an index, if there is one.
type Candidates<'c, Case> = &'c (dyn Fn(usize) -> Option<Case> + Sync);

impl<'s, T: Trials> Search<'s, T> {
    /// Starts from a case and its run, which failed with `signature`. `runs` have been used already.
    pub fn new(
        trials: &'s T,
        bounds: &'s Bounds,
        (case, trial): (T::Case, T::Trial),
        signature: Signature,
        runs: u64,
    ) -> Self {
        Self { trials, bounds, case, trial, signature, runs, rejected: BTreeSet::new() }
    }

    /// The smallest failing case so far.
    pub fn case(&self) -> &T::Case {
        &self.case
    }

    /// The run of that case.
    pub fn trial(&self) -> &T::Trial {
        &self.trial
    }

    /// The failure that every smaller case must repeat.
    pub fn signature(&self) -> &Signature {
        &self.signature
    }

    /// The number of cases tried.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// Whether the run limit or the deadline has been reached.
    pub fn is_spent(&self) -> bool {
        self.runs >= self.bounds.runs || !self.bounds.has_time()
    }

    /// Adopts the first of `count` candidates that fails the same way, and returns its index.
    pub fn adopt_first(&mut self, count: usize, candidates: Candidates<'_, T::Case>) -> Option<usize> {
        let Self { trials, bounds, ref signature, ref rejected, .. } = *self;
        let attempt = |index| {
            let case = candidates(index)?;
            let key = trials.key(&case);
            let trial = if key.is_some_and(|key| rejected.contains(&key)) { None } else { trials.run(&case) };
            Some((key, case, trial))
        };
        let mut found = None;
        let mut newly_rejected = Vec::new();
        let mut runs = 0;
        for_each_in_order(0..self.affordable(count), bounds.jobs, &|| bounds.has_time(), &attempt, |index, attempt| {
            let Some((key, case, trial)) = attempt else { return ControlFlow::Continue(()) };
            runs += u64::from(trial.is_some());
            let Some(trial) = trial.filter(|trial| fails_within(trials, trial, signature)) else {
                newly_rejected.extend(key);
                return ControlFlow::Continue(());
            };
            found = Some((index, case, trial));
            ControlFlow::Break(())
        });
        self.runs += runs;
        self.rejected.extend(newly_rejected);
        let (index, case, trial) = found?;
        self.signature = trials.failure(&trial).expect("the trial failed").clone();
        self.case = case;
        self.trial = trial;
        Some(index)
    }

    /// The indexes of all of `count` candidates that fail the same way. None is adopted.
    pub fn failing(&mut self, count: usize, candidates: Candidates<'_, T::Case>) -> Vec<usize> {
        let trials = self.trials;
        let bounds = self.bounds;
        let attempt = |index| trials.run(&candidates(index)?);
        let mut failing = Vec::new();
        for_each_in_order(0..self.affordable(count), bounds.jobs, &|| bounds.has_time(), &attempt, |index, trial| {
            self.runs += u64::from(trial.is_some());
            if trial.is_some_and(|trial| fails_within(trials, &trial, &self.signature)) {
                failing.push(index);
            }
            ControlFlow::Continue(())
        });
        failing
    }

    fn affordable(&self, count: usize) -> usize {
        count.min(usize::try_from(self.bounds.runs.saturating_sub(self.runs)).unwrap_or(usize::MAX))
    }
}

fn fails_within<T: Trials>(trials: &T, trial: &T::Trial, signature: &Signature) -> bool {
    trials.failure(trial).is_some_and(|failure| failure.is_within(signature))
}
