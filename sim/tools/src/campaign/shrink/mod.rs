//! Shrinks a failing scenario to one that fails the same way with fewer faults, operations, nodes and clients, in less time.
//!
//! ```text
//!   plan, seed ─▶ target    keep the one expectation that shows the failure
//!              ─▶ concrete  expand seed-dependent faults into explicit ones
//!              ─▶ evidence  list the operations involved in the violation, and try many seeds
//!              ─▶ passes    remove, rerun, keep if it still fails (ddmin, search)   until nothing changes
//!              ─▶ Minimized a scenario and seed: a scenario file that fails in any process
//! ```
//!
//! A candidate fails the same way if its signature is a subset of the current one: symptoms may disappear but never return. The
//! caller supplies the runner, so this module can be tested with synthetic failures.
//!
//! Within its limits, the shrinker finds a local minimum, which may not be the smallest failing plan.

pub(crate) mod concrete;
mod ddmin;
mod edit;
mod evidence;
mod listed;
mod passes;
mod search;
#[cfg(test)]
mod tests;
mod triggers;

use std::time::Instant;

pub use stormglass_harness::campaign::Bounds;
use stormglass_harness::campaign::CaseResult;

use super::{Judgement, Signature, catch_harness_panic};
use crate::run::Run;
use crate::scenario::{Check, ListedOperation, Metric, PerKind, Recoveries, Scenario};
pub use concrete::concrete;
pub use evidence::Evidence;
pub(crate) use evidence::keys_in;
pub use listed::operations_of;
use search::{Candidates, Search};

/// The result of one run.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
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
    /// Runs a scenario with its own seed.
    pub fn by_running(scenario: &Scenario) -> Self {
        Self::of_run(scenario, &scenario.run(scenario.seed))
    }

    fn of_run(plan: &Scenario, run: &Run) -> Self {
        Self {
            judgement: run.facts.verdict.into(),
            signature: Signature::of(&run.facts),
            operations: listed::operations_of(plan, &run.history),
            evidence: Evidence::of_run(plan, run),
        }
    }

    /// A run that ended without a history.
    pub fn broken_off(result: CaseResult) -> Self {
        Self {
            judgement: result.verdict,
            signature: result.signature,
            operations: Vec::new(),
            evidence: Evidence::default(),
        }
    }
}

/// Runs a candidate with its own seed.
pub type TrialRunner<'r> = &'r (dyn Fn(&Scenario) -> Trial + Sync);

/// Executes a run, treating a panic in the checkers as a failure.
fn guarded(tried: TrialRunner<'_>, plan: &Scenario) -> Trial {
    catch_harness_panic(|| tried(plan)).unwrap_or_else(|failure| Trial::broken_off(*failure))
}

/// How large a failing scenario is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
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
    fn of(plan: &Scenario, operations: usize) -> Self {
        Self {
            faults: concrete::concrete(plan).faults.len(),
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
pub struct Minimized {
    /// The shrunk scenario, with its failing seed.
    pub scenario: Scenario,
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

impl Minimized {
    /// A summary of the shrinking, for the header comment of the scenario file.
    pub fn comments(&self) -> Vec<String> {
        let (before, after) = (&self.before, &self.after);
        let mut lines = vec![format!(
            "Shrunk in {} runs: faults {} -> {}, operations {} -> {}, nodes {} -> {}, clients {} -> {}, keys {} -> {}.",
            self.runs,
            before.faults,
            after.faults,
            before.operations,
            after.operations,
            before.nodes,
            after.nodes,
            before.clients,
            after.clients,
            before.keys,
            after.keys
        )];
        if self.signature != self.signature_before {
            lines.push(format!(
                "Only one symptom was kept: {}. Original failure: {}.",
                self.signature, self.signature_before
            ));
        }
        lines
    }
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

/// A run that did not fail.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unshrinkable {
    pub judgement: Judgement,
    pub reason: NotShrunk,
}

/// Shrinks `plan`, which fails with `seed`, and reports progress to `watch`.
pub fn minimize(
    plan: &Scenario,
    seed: u64,
    bounds: &Bounds,
    tried: TrialRunner<'_>,
    watch: &mut dyn FnMut(&Standing),
) -> Result<Minimized, Unshrinkable> {
    let original = Scenario { seed, ..plan.clone() };
    let first = guarded(tried, &original);
    let signature_before = match (first.judgement, first.signature.clone()) {
        (Judgement::Fails, Some(signature)) => signature,
        (Judgement::Holds, _) | (_, None) => {
            return Err(Unshrinkable { judgement: Judgement::Holds, reason: NotShrunk::Holds { seed } });
        }
        (other, Some(signature)) => {
            let reason = NotShrunk::NoFailure { seed, words: other.words(), signature: signature.to_string() };
            return Err(Unshrinkable { judgement: other, reason });
        }
    };
    let before = Size::of(&original, first.operations.len());
    let (plan, first, target, target_runs) = target(&original, first, &signature_before, bounds.deadline, tried);
    let candidates = Candidates(tried);
    let smallest =
        stormglass_harness::campaign::Search::new(&candidates, bounds, (plan, first), target, target_runs + 1);
    let mut search = Search::new(smallest, watch);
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
        let left = Scenario { seed: round.seed, ..search.plan().clone() };
        if search.is_spent() || left == round {
            break;
        }
    }
    let after = Size::of(search.plan(), search.operations().len());
    Ok(Minimized {
        scenario: search.plan().clone(),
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
fn target(
    plan: &Scenario,
    first: Trial,
    signature: &Signature,
    deadline: Option<Instant>,
    tried: TrialRunner<'_>,
) -> (Scenario, Trial, Signature, u64) {
    // Drop the minimum activity counts, which a smaller run would not reach.
    let plain = Scenario { at_least: PerKind::default(), at_least_recoveries: Recoveries::default(), ..plan.clone() };
    // The probes of `recovers_within` are part of the run, so removing that check would change the run.
    let (probes, mut expectations): (Vec<Check>, Vec<Check>) =
        plan.expect.iter().cloned().partition(|check| matches!(check, Check::RecoversWithin { .. }));
    expectations.sort_by_key(rank);
    let mut best: Option<(Scenario, Trial, Signature)> = None;
    let mut runs = 0;
    for expectation in expectations {
        let candidate = Scenario { expect: [&[expectation], &probes[..]].concat(), ..plain.clone() };
        if deadline.is_some_and(|deadline| Instant::now() >= deadline) || !candidate.is_valid() {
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
fn rank(expectation: &Check) -> u8 {
    match expectation {
        Check::Bound(Metric::LostWrites | Metric::EverLostWrites | Metric::LostFinalWrites, _) => 0,
        Check::Converged => 1,
        Check::Bound(Metric::ReadYourWrites, _) => 2,
        Check::Bound(Metric::MonotonicReads, _) => 3,
        Check::Bound(Metric::StaleReads, _) => 4,
        Check::Availability { .. } => 6,
        Check::Latency { .. } => 7,
        _ => 5,
    }
}
