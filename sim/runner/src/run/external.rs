//! Applies the simulator's checks to observations of real processes.
//!
//! ```text
//!   real clients ─▶ history ─╮
//!   real faults  ─▶ windows ─┼─▶ Observed ─▶ judge ─▶ facts       simulator-only checks: `not examined with --real`
//!   final reads  ─▶ values  ─╯
//! ```
//!
//! An expectation that was not examined does not affect the verdict.

use std::collections::BTreeMap;
use std::time::Instant;

use cluster::coordinator::ConsistencyReport;
use cluster::versioning::Stamp;
use cluster::world::NodeId;
use reports::RunDetail;
use reports::facts::{ExpectationFact, Held};

use super::detail::{self, Choice};
use super::{Injected, Observed, Refusal, Run, facts, inject, ledger, phases, replicas, verdict};
use crate::check::convergence::KeyAtRest;
use crate::check::linearizable::Swap;
use crate::check::removals::Rewrites;
use crate::history::History;
use crate::scenario::{Metric, Occurrence, ResolvedFault, Scenario};
use crate::world::{MessageLog, Sealed};

/// The observed value shown for a skipped expectation.
const NOT_EXAMINED: &str = "not examined with --real";

/// The lines of every verdict that need the disks or the memory of the nodes, by name.
const INSIDE: [&str; 3] = [ledger::NAME, verdict::FILES_ARE_SOUND, verdict::METADATA_AGREES];

/// Observations of real clients and processes. Times are microseconds of the workload.
#[derive(Debug, Default)]
pub struct ExternalObservations {
    pub history: History,
    /// Coordinators' consistency reports, by operation.
    pub reports: BTreeMap<u32, ConsistencyReport>,
    /// Operations that failed prematurely, with the reason.
    pub refused_early: BTreeMap<u32, String>,
    /// The expected value of each compare-and-set.
    pub swaps: BTreeMap<u32, Swap>,
    /// The cart contents that each cart update read.
    pub rewrites: Rewrites,
    /// The version that each put or delete was acknowledged with.
    pub versions: BTreeMap<u32, Stamp>,
    /// The injected faults, with their start and end times.
    pub faults: Vec<(Occurrence, u64, u64)>,
    pub at_rest: BTreeMap<String, KeyAtRest>,
    /// When the final reads were done.
    pub settled_micros: u64,
    /// Why the cluster did not converge.
    pub unsettled: Vec<String>,
    /// Errors that individual nodes still return at the end.
    pub refusals: Vec<(NodeId, String)>,
}

/// Checks a run of real processes. `left_out` names the parts of the scenario that were not executed.
pub fn judged(
    plan: &Scenario,
    seed: u64,
    started: Instant,
    seen: ExternalObservations,
    left_out: &[String],
) -> (Run, RunDetail) {
    let mut injected: Vec<Injected> =
        seen.faults.iter().map(|(fault, from, until)| injected(plan, &seen.history, fault, *from, *until)).collect();
    injected.sort_by_key(|fault| (fault.at_micros, fault.fault));
    let observed = Observed {
        replica_states: seen.reports.iter().map(|(id, report)| (*id, replicas::state(report))).collect(),
        history: seen.history,
        refused_early: seen.refused_early,
        swaps: seen.swaps,
        rewrites: seen.rewrites,
        versions: seen.versions,
        injected,
        at_rest: seen.at_rest,
        settled_micros: seen.settled_micros,
        unsettled: seen.unsettled,
        refusals: seen.refusals.into_iter().map(|(node, reason)| Refusal { node, reason }).collect(),
        ..Observed::default()
    };
    let phases = phases::of(plan, &observed.injected);
    let mut judged = verdict::judge(plan, &observed);
    let internal = Metric::ALL.iter().map(|metric| metric.declaration()).filter(|declared| !declared.counts_anomalies);
    let skipped: Vec<&str> = internal.map(|declared| declared.key).chain(INSIDE).collect();
    let is_skipped = |fact: &ExpectationFact| skipped.contains(&fact.name.as_str());
    for fact in judged.expectations.iter_mut().filter(|fact| is_skipped(fact)) {
        fact.observed = NOT_EXAMINED.to_string();
        fact.examined = 0;
        fact.held = Held::Vacuous;
        fact.note.clear();
    }
    judged.verdict =
        verdict::verdict(judged.expectations.iter().filter(|fact| !is_skipped(fact)).map(|fact| fact.held));
    judged.expectations.push(carried_out(plan, left_out));
    let sealed = Sealed::of(observed);
    let mut facts = facts::facts(plan, seed, &sealed, &phases, judged, started.elapsed());
    let without = if left_out.is_empty() { "" } else { ", without all of the scenario's faults" };
    facts.cluster = format!("real processes{without}: {}", facts.cluster);
    facts.trace = "none (real processes)".to_string();
    // These counters exist only in a simulation.
    facts.counters.clear();
    let Observed { history, replica_states, .. } = sealed.value;
    let run = Run { facts, history, replica_states, trace: sealed.trace, trace_tail: Vec::new(), cpu_micros: 0 };
    let (reports, messages) = (detail::Reports::default(), MessageLog::default());
    reports.lock().extend(seen.reports);
    let detail = detail::detail(plan, &run, &reports, &messages, 0, Choice::Nothing);
    (run, detail)
}

/// A real fault hits the operations that are sent while it is active, and the processes that it kills.
fn injected(plan: &Scenario, history: &History, fault: &Occurrence, from: u64, until: u64) -> Injected {
    let (name, targets) = fault.injection.label();
    let sent = history.operations.iter().filter(|operation| (from..until).contains(&operation.invoked_micros));
    let killed = match fault.injection {
        ResolvedFault::Crash { .. } | ResolvedFault::RollingRestart { .. } | ResolvedFault::ReplaceDisk { .. } => {
            fault.injection.nodes().len()
        }
        _ => 0,
    };
    Injected {
        episode: None,
        fault: fault.fault,
        name,
        targets,
        at_micros: from,
        until_micros: (!fault.injection.is_instant()).then_some(until),
        met: (sent.count() + killed) as u64,
        damaged: inject::damaged(plan, fault),
    }
}

/// Reports which parts of the scenario were skipped. Does not affect the verdict.
fn carried_out(plan: &Scenario, left_out: &[String]) -> ExpectationFact {
    let is_whole = left_out.is_empty();
    ExpectationFact {
        name: "carried out".to_string(),
        demanded: "the whole scenario".to_string(),
        observed: if is_whole { "yes".to_string() } else { format!("{} parts skipped", left_out.len()) },
        examined: plan.faults.len() as u64,
        held: if is_whole { Held::Yes } else { Held::Vacuous },
        note: left_out.join("; "),
    }
}
