//! The moves of the scenario shrinker: an edit, a choice among candidates, and delta debugging of a list.
//!
//! ```text
//!   candidates c1 c2 c3 ... x seeds s, s', s''    c1 s │ c2 s │ c3 s │ c1 s' │ c2 s' │ ...   the first that fails is taken
//! ```
//!
//! Every candidate is tried with the known failing seed first, then with other seeds, because an edit shifts the random choices. The
//! search that all campaigns share runs them.

use stormglass_harness::campaign::{self, Trials};

use super::ddmin::ddmin;
use super::edit::edited;
use super::{Evidence, Judgement, Signature, Size, Standing, Trial, TrialRunner, guarded};
use crate::scenario::{ListedOperation, Scenario};

/// Maximum number of listed operations in a short run.
const SHORT_MOST: usize = 24;
/// Seed count multiplier for short runs.
const SEEDS_OF_SHORT: u64 = 8;

/// Replaces one list of a scenario.
type WithItems<T> = fn(&Scenario, Vec<T>) -> Option<Scenario>;

/// Runs the candidates that are valid scenarios.
pub(super) struct Candidates<'r>(pub(super) TrialRunner<'r>);

impl Trials for Candidates<'_> {
    type Case = Scenario;
    type Trial = Trial;

    fn key(&self, scenario: &Scenario) -> Option<u64> {
        Some(xxhash_rust::xxh3::xxh3_64(scenario.to_yaml(&[]).as_bytes()))
    }

    fn run(&self, scenario: &Scenario) -> Option<Trial> {
        scenario.is_valid().then(|| guarded(self.0, scenario))
    }

    fn failure<'t>(&self, trial: &'t Trial) -> Option<&'t Signature> {
        trial.signature.as_ref().filter(|_| trial.judgement == Judgement::Fails)
    }
}

/// The smallest failing scenario so far, and the current pass.
pub(super) struct Search<'s> {
    smallest: campaign::Search<'s, Candidates<'s>>,
    watch: &'s mut dyn FnMut(&Standing),
    /// The name of the current pass.
    pass: &'static str,
}

impl<'s> Search<'s> {
    pub(super) fn new(smallest: campaign::Search<'s, Candidates<'s>>, watch: &'s mut dyn FnMut(&Standing)) -> Self {
        Self { smallest, watch, pass: "everything" }
    }

    /// The failing scenario.
    pub(super) fn plan(&self) -> &Scenario {
        self.smallest.case()
    }

    /// How it fails.
    pub(super) fn target(&self) -> &Signature {
        self.smallest.signature()
    }

    /// What its run sent.
    pub(super) fn operations(&self) -> &[ListedOperation] {
        &self.smallest.trial().operations
    }

    /// The evidence from its violation.
    pub(super) fn evidence(&self) -> &Evidence {
        &self.smallest.trial().evidence
    }

    pub(super) fn runs(&self) -> u64 {
        self.smallest.runs()
    }

    pub(super) fn begin_pass(&mut self, pass: &'static str) {
        self.pass = pass;
        self.report_progress();
    }

    /// Whether the run limit or deadline has been reached.
    pub(super) fn is_spent(&self) -> bool {
        self.smallest.is_spent()
    }

    /// Tries an edit with the failing seed and `others` extra seeds.
    pub(super) fn change(&mut self, others: u64, change: &dyn Fn(&mut Scenario)) -> bool {
        let candidate = edited(self.plan(), change);
        candidate != *self.plan() && self.one_of(&[candidate], others).is_some()
    }

    /// Adopts the first candidate that fails and returns its index.
    pub(super) fn one_of(&mut self, candidates: &[Scenario], others: u64) -> Option<usize> {
        self.first_of(candidates.len(), others, &|place| Some(candidates[place].clone()))
    }

    /// Removes those of the `items` that the failure does not need. `build` derives a plan that keeps the given items from the
    /// current plan, if possible.
    pub(super) fn minimize<T: Clone + Sync>(&mut self, items: Vec<T>, others: u64, build: WithItems<T>) {
        let base = self.plan().clone();
        let with_only = |kept: &[usize]| build(&base, kept.iter().map(|place| items[*place].clone()).collect());
        ddmin(items.len(), &mut |kept| self.first_of(kept.len(), others, &|place| with_only(&kept[place])));
    }

    /// Adopts one of the `smaller` versions of the scenario for as long as one fails.
    pub(super) fn repeat(&mut self, others: u64, smaller: impl Fn(&Scenario) -> Vec<Scenario>) {
        while !self.is_spent() && self.one_of(&smaller(self.plan()), others).is_some() {}
    }

    /// Returns the indexes of the candidates that fail the same way with their own seeds, without adopting any.
    pub(super) fn failing(&mut self, candidates: &[Scenario]) -> Vec<usize> {
        self.smallest.failing(candidates.len(), &|place| Some(candidates[place].clone()))
    }

    fn first_of(
        &mut self,
        count: usize,
        others: u64,
        build: &(dyn Fn(usize) -> Option<Scenario> + Sync),
    ) -> Option<usize> {
        let seeds = self.seeds(others);
        let candidate = |index: usize| Some(Scenario { seed: seeds[index / count], ..build(index % count)? });
        let index = self.smallest.adopt_first(count * seeds.len(), &candidate)?;
        self.report_progress();
        Some(index % count)
    }

    /// The failing seed, followed by small seeds. Runs with few operations are cheap and depend more on chance, so they get more
    /// seeds.
    fn seeds(&self, others: u64) -> Vec<u64> {
        let failing = self.plan().seed;
        let others = match self.plan().workload.operations.len() {
            1..=SHORT_MOST => others * SEEDS_OF_SHORT,
            _ => others,
        };
        let others = (1..).filter(|seed| *seed != failing).take(usize::try_from(others).unwrap_or(0));
        std::iter::once(failing).chain(others).collect()
    }

    fn report_progress(&mut self) {
        let standing =
            Standing { pass: self.pass, size: Size::of(self.plan(), self.operations().len()), runs: self.runs() };
        (self.watch)(&standing);
    }
}
