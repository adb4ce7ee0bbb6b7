//! Shrinks a failing scenario to one that fails the same way with fewer faults, operations, nodes and clients, in less time.
//!
//! ```text
//!   plan, seed ─▶ target    keep the one expectation that shows the failure
//!              ─▶ concrete  expand seed-dependent faults into explicit ones
//!              ─▶ evidence  list the operations involved in the violation, and try many seeds
//!              ─▶ passes    remove, rerun, keep if it still fails (ddmin, search)   until nothing changes
//!              ─▶ Shrunk    a plan and seed: a scenario file that fails in any process
//! ```
//!
//! A candidate fails the same way if its signature is a subset of the current one: symptoms may disappear but never return. The
//! caller supplies the runner, so this module can be tested with synthetic failures.
//!
//! Within its limits, the shrinker finds a local minimum, which may not be the smallest failing plan.

mod concrete;
mod ddmin;
mod edit;
mod evidence;
mod listed;
mod passes;
mod search;
#[cfg(test)]
mod tests;
mod triggers;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use super::outcome::{Judgement, Ran};
use super::signature::Signature;
use crate::run::Run;
use crate::scenario::{Expectation, ListedOperation, PerKind, Plan, Recoveries, is_valid};
pub use concrete::concrete;
pub use evidence::Evidence;
pub use listed::operations_of;
use search::{Means, Search};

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

/// The result of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trial {
    /// The verdict.
    pub judgement: Judgement,
    /// The failure signature.
    pub signature: Option<Signature>,
    /// The operations sent.
    pub operations: Vec<ListedOperation>,
    /// The operations and keys involved in the violation.
    pub evidence: Evidence,
}

impl Trial {
    /// Extracts the result from a run of `plan`.
    pub fn of(plan: &Plan, run: &Run) -> Self {
        Self {
            judgement: run.facts.verdict.into(),
            signature: Signature::of(&run.facts),
            operations: listed::operations_of(plan, &run.history),
            evidence: Evidence::of(plan, run),
        }
    }

    /// The result of a run in which the test harness panicked.
    fn broken_off() -> Self {
        let Ran { judgement, signature, .. } = Ran::broken_off("");
        Self { judgement, signature, operations: Vec::new(), evidence: Evidence::default() }
    }

    /// Whether it fails with a signature that is a subset of `target`.
    fn fails_within(&self, target: &Signature) -> bool {
        let is_within = |signature: &Signature| signature.is_within(target);
        self.judgement == Judgement::Fails && self.signature.as_ref().is_some_and(is_within)
    }
}

/// Executes a plan with a seed.
pub type Tried<'r> = &'r (dyn Fn(&Plan, u64) -> Trial + Sync);

/// Executes a run, treating a panic in the checkers as a failure.
fn guarded(tried: Tried<'_>, plan: &Plan) -> Trial {
    catch_unwind(AssertUnwindSafe(|| tried(plan, plan.seed))).unwrap_or_else(|_| Trial::broken_off())
}

/// How large a failing scenario is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Size {
    /// Fault occurrences in its run.
    pub faults: usize,
    /// Operations that its run sends.
    pub operations: usize,
    /// Nodes.
    pub nodes: u16,
    /// Clients.
    pub clients: u32,
    /// Keys.
    pub keys: u32,
    /// Workload duration.
    pub duration_micros: u64,
}

impl Size {
    fn of(plan: &Plan, operations: usize) -> Self {
        Self {
            faults: concrete(plan).faults.len(),
            operations,
            nodes: plan.cluster.node_count,
            clients: plan.workload.client_count,
            keys: plan.workload.key_count,
            duration_micros: plan.workload.duration_micros,
        }
    }
}

/// The progress of a search.
#[derive(Debug, Clone, Copy)]
pub struct Standing {
    /// The name of the current pass.
    pub pass: &'static str,
    /// The size of the smallest failing plan so far.
    pub size: Size,
    /// Runs so far.
    pub runs: u64,
}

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

/// Why there is nothing to shrink.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotShrunk {
    /// The scenario passes with this seed. Specify a failing seed.
    #[error("the scenario passes with seed {seed}; specify a failing seed, e.g. --seed 17")]
    Holds {
        /// The seed.
        seed: u64,
    },
    /// The run was inconclusive.
    #[error("the run with seed {seed} is {words}: there is no failure to shrink ({signature})")]
    NoFailure {
        /// The seed.
        seed: u64,
        /// The verdict's display name.
        words: &'static str,
        /// The run's signature.
        signature: String,
    },
}

/// Shrinks `plan`, which fails with `seed`, and reports progress to `watch`.
pub fn shrink(
    plan: &Plan,
    seed: u64,
    bounds: &Bounds,
    tried: Tried<'_>,
    watch: &mut dyn FnMut(&Standing),
) -> Result<Shrunk, NotShrunk> {
    let original = Plan { seed, ..plan.clone() };
    let first = guarded(tried, &original);
    let signature_before = match (first.judgement, first.signature.clone()) {
        (Judgement::Fails, Some(signature)) => signature,
        (Judgement::Holds, _) | (_, None) => return Err(NotShrunk::Holds { seed }),
        (other, Some(signature)) => {
            return Err(NotShrunk::NoFailure { seed, words: other.words(), signature: signature.to_string() });
        }
    };
    let before = Size::of(&original, first.operations.len());
    let (plan, first, target, target_runs) = target(&original, first, &signature_before, tried);
    let means = Means { tried, bounds, watch, runs: target_runs + 1 };
    let mut search = Search::new(plan, target, first, means);
    loop {
        let round = search.plan().clone();
        for (name, pass) in passes::PASSES {
            if search.is_spent() {
                break;
            }
            search.begin_pass(name);
            pass(&mut search);
        }
        // A change of seed alone is not progress.
        let left = Plan { seed: round.seed, ..search.plan().clone() };
        if search.is_spent() || left == round {
            break;
        }
    }
    let after = Size::of(search.plan(), search.operations().len());
    Ok(Shrunk {
        plan: search.plan().clone(),
        signature: search.target().clone(),
        signature_before,
        before,
        after,
        runs: search.runs(),
        bounded: search.is_spent(),
    })
}

/// Reduces the plan to one failing expectation. Returns the plan, its trial, its signature and the number of runs used. Other
/// expectations fail as a consequence or for another reason, and would only stop smaller plans from matching. If no single
/// expectation reproduces the failure (the fault budget reports on omitted ones), all are kept.
fn target(plan: &Plan, first: Trial, signature: &Signature, tried: Tried<'_>) -> (Plan, Trial, Signature, u64) {
    // Drop the minimum activity counts, which a smaller run would not reach.
    let plain = Plan { at_least: PerKind::default(), at_least_recoveries: Recoveries::default(), ..plan.clone() };
    let mut expectations = plan.expect.clone();
    expectations.sort_by_key(rank);
    let mut best: Option<(Plan, Trial, Signature)> = None;
    let mut runs = 0;
    for expectation in expectations {
        let candidate = Plan { expect: vec![expectation], ..plain.clone() };
        if !is_valid(&candidate) {
            continue;
        }
        runs += 1;
        let trial = guarded(tried, &candidate);
        let Some(found) = trial.signature.clone().filter(|found| found.is_within(signature)) else { continue };
        let better = best.as_ref().is_none_or(|(.., best)| found.part_count() < best.part_count());
        if trial.judgement == Judgement::Fails && better {
            best = Some((candidate, trial, found));
        }
    }
    let (plan, trial, target) = best.unwrap_or_else(|| (plain, first, signature.clone()));
    (plan, trial, target, runs)
}

/// Sort key that puts the most informative expectations first.
fn rank(expectation: &Expectation) -> u8 {
    match expectation {
        Expectation::LostWrites(_) => 0,
        Expectation::Converged => 1,
        Expectation::ReadYourWrites(_) => 2,
        Expectation::MonotonicReads(_) => 3,
        Expectation::StaleReads(_) => 4,
        Expectation::Availability { .. } => 6,
        Expectation::Latency { .. } => 7,
        _ => 5,
    }
}
