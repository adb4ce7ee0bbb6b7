//! The released shrinker API, which takes and returns a [`Plan`].
//!
//! Each function converts, and calls the function that works on a `Scenario`. The last three read what a released report holds only as
//! text: it has no field for the anomaly behind a verdict line, or for the key of an anomaly.

use reports::RunFacts;
use reports::facts::{AnomalyFact, Held};

use super::{Bounds, Evidence, Minimized, NotShrunk, Signature, Size, Standing, Trial, listed, minimize};
use crate::history::History;
use crate::run::Run;
use crate::scenario::{ListedOperation, Plan, Scenario};

/// Executes a plan with a seed.
pub type Tried<'r> = &'r (dyn Fn(&Plan, u64) -> Trial + Sync);

/// A smaller scenario that fails the same way.
#[derive(Debug, Clone)]
pub struct Shrunk {
    /// The shrunk plan, with its failing seed.
    pub plan: Plan,
    /// How it fails.
    pub signature: Signature,
    /// The original signature, which may have more symptoms.
    pub signature_before: Signature,
    /// The original size.
    pub before: Size,
    /// The shrunk size.
    pub after: Size,
    /// Number of runs used.
    pub runs: u64,
    /// Whether the search hit a limit, so further shrinking may be possible.
    pub bounded: bool,
}

impl From<Minimized> for Shrunk {
    fn from(Minimized { scenario, signature, signature_before, before, after, runs, bounded }: Minimized) -> Self {
        Self { plan: scenario.to_plan(), signature, signature_before, before, after, runs, bounded }
    }
}

impl Shrunk {
    /// A summary of the shrinking, for the header comment of the scenario file.
    pub fn told(&self) -> Vec<String> {
        let Self { plan, signature, signature_before, before, after, runs, bounded } = self.clone();
        Minimized { scenario: Scenario::from(&plan), signature, signature_before, before, after, runs, bounded }
            .comments()
    }
}

/// Shrinks `plan`, which fails with `seed`, and reports progress to `watch`.
pub fn shrink(
    plan: &Plan,
    seed: u64,
    bounds: &Bounds,
    tried: Tried<'_>,
    watch: &mut dyn FnMut(&Standing),
) -> Result<Shrunk, NotShrunk> {
    let runner = |scenario: &Scenario| tried(&scenario.to_plan(), scenario.seed);
    minimize(&Scenario::from(plan), seed, bounds, &runner, watch).map(Shrunk::from).map_err(|error| error.reason)
}

/// Returns `plan` with its faults replaced by the occurrences that its seed schedules.
pub fn concrete(plan: &Plan) -> Plan {
    super::concrete::concrete(&Scenario::from(plan)).to_plan()
}

/// The operations in `history`, in order. Omits those sent after the workload ended and those that a plan cannot express.
pub fn operations_of(plan: &Plan, history: &History) -> Vec<ListedOperation> {
    listed::operations_of(&Scenario::from(plan), history)
}

impl Trial {
    /// Extracts the result from a run of `plan`.
    pub fn of(plan: &Plan, run: &Run) -> Self {
        Self::of_run(&Scenario::from(plan), run)
    }
}

impl Evidence {
    /// The evidence from the first violation of an unmet expectation.
    pub fn of(plan: &Plan, run: &Run) -> Self {
        Self::of_run(&Scenario::from(plan), run)
    }
}

/// The notes of the verdict lines that failed.
pub(super) fn unmet_notes(facts: &RunFacts) -> impl Iterator<Item = &str> {
    facts.expectations.iter().filter(|line| line.held == Held::No).map(|line| line.note.as_str())
}

/// The first anomaly that a failed verdict line quotes.
pub(super) fn first_violation(facts: &RunFacts) -> Option<&AnomalyFact> {
    facts.anomalies.iter().find(|anomaly| unmet_notes(facts).any(|note| note == anomaly.sentence))
}

/// The numbers of the keys that a sentence names, in its order.
pub(crate) fn keys_in(sentence: &str) -> impl Iterator<Item = u32> {
    let words = sentence.split(|letter: char| !letter.is_ascii_alphanumeric());
    words.filter_map(|word| word.strip_prefix('k')?.parse().ok())
}
