//! What was seen of real processes, judged as if it had been seen in the sealed world.
//!
//! ```text
//!   real clients ─▶ history ─╮
//!   real faults  ─▶ windows ─┼─▶ Observed ─▶ judge ─▶ facts       what only the laboratory sees: `not examined with --real`
//!   final reads  ─▶ values  ─╯
//! ```
//!
//! An expectation that was not examined has no part in the verdict.

use std::collections::BTreeMap;
use std::time::Instant;

use cluster::coordinator::ConsistencyReport;
use cluster::world::NodeId;
use reports::RunDetail;
use reports::facts::{ExpectationFact, Held};

use super::detail::{self, Choice};
use super::{Injected, Observed, Refusal, Run, facts, inject, judge, ledger, phases, replicas};
use crate::check::convergence::KeyAtRest;
use crate::check::linearizable::Swap;
use crate::check::removals::Rewrites;
use crate::history::History;
use crate::scenario::{Expectation, Plan, ScheduledFault};
use crate::world::{MessageLog, Sealed};

/// What stands where an expectation would say what it saw.
const NOT_EXAMINED: &str = "not examined with --real";

/// Rows of the verdict that need the disks or the memory of the nodes, by name.
const INSIDE: [&str; 7] =
    [ledger::NAME, "files are sound", "metadata agrees", "writes_held_back", "memory", "unhealed", "missing_rows"];

/// What real clients and processes showed. Times are microseconds of the workload.
#[derive(Debug, Default)]
pub(crate) struct SeenOutside {
    pub(crate) history: History,
    /// What coordinators told, by operation.
    pub(crate) reports: BTreeMap<u32, ConsistencyReport>,
    /// Operations that failed before their time, and why.
    pub(crate) refused_early: BTreeMap<u32, String>,
    /// What compare-and-sets compared with.
    pub(crate) swaps: BTreeMap<u32, Swap>,
    /// What those who changed a cart had found in it.
    pub(crate) rewrites: Rewrites,
    /// Faults that were carried out, with their beginnings and ends.
    pub(crate) faults: Vec<(ScheduledFault, u64, u64)>,
    pub(crate) at_rest: BTreeMap<String, KeyAtRest>,
    /// When the final reads were done.
    pub(crate) settled_micros: u64,
    /// Why the cluster did not come to rest.
    pub(crate) unsettled: Vec<String>,
    /// Nodes that refuse in the end, with their errors.
    pub(crate) refusals: Vec<(NodeId, String)>,
}

/// Whether an expectation can be examined from outside the nodes.
pub(crate) fn is_examined_outside(expectation: &Expectation) -> bool {
    !matches!(
        expectation,
        Expectation::WritesHeldBack(_)
            | Expectation::Memory(_)
            | Expectation::Unhealed(_)
            | Expectation::MissingRows(_)
    )
}

/// The verdict on real processes that were `started` then; `left_out` names parts of the scenario that were not carried out.
pub(crate) fn judged(
    plan: &Plan,
    seed: u64,
    started: Instant,
    seen: SeenOutside,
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
        injected,
        at_rest: seen.at_rest,
        settled_micros: seen.settled_micros,
        unsettled: seen.unsettled,
        refusals: seen.refusals.into_iter().map(|(node, reason)| Refusal { node, reason }).collect(),
        ..Observed::default()
    };
    let phases = phases::of(plan, &observed.injected);
    let mut judged = judge::judge(plan, &observed);
    for fact in judged.expectations.iter_mut().filter(|fact| INSIDE.contains(&fact.name.as_str())) {
        (fact.observed, fact.examined, fact.held) = (NOT_EXAMINED.to_string(), 0, Held::Vacuous);
        fact.note.clear();
    }
    judged.verdict =
        judge::verdict(judged.expectations.iter().filter(|fact| fact.observed != NOT_EXAMINED).map(|fact| fact.held));
    judged.expectations.push(carried_out(plan, left_out));
    let sealed = Sealed::of(observed);
    let mut facts = facts::facts(plan, seed, &sealed, &phases, judged, started.elapsed());
    let without = if left_out.is_empty() { "" } else { ", without all of the scenario's faults" };
    facts.cluster = format!("real processes{without}: {}", facts.cluster);
    facts.trace = "none, of real processes".to_string();
    // The laboratory's counters are those of a simulated world.
    facts.counters.clear();
    let Observed { history, replica_states, .. } = sealed.value;
    let run = Run { facts, history, replica_states, trace: sealed.trace, trace_tail: Vec::new(), cpu_micros: 0 };
    let (reports, messages) = (detail::Reports::default(), MessageLog::default());
    reports.lock().unwrap_or_else(std::sync::PoisonError::into_inner).extend(seen.reports);
    let detail = detail::detail(plan, &run, &reports, &messages, 0, Choice::Nothing);
    (run, detail)
}

/// A fault has met the operations that were sent while it was in force.
fn injected(plan: &Plan, history: &History, fault: &ScheduledFault, from: u64, until: u64) -> Injected {
    let (name, targets) = fault.injection.told();
    let sent = history.operations.iter().filter(|operation| (from..until).contains(&operation.invoked_micros));
    Injected {
        fault: fault.fault,
        name,
        targets,
        at_micros: from,
        until_micros: (!fault.injection.is_instant()).then_some(until),
        met: sent.count() as u64,
        damaged: inject::damaged(plan, fault),
    }
}

/// Tells what of the scenario did not happen. No part of the verdict: the rest was judged.
fn carried_out(plan: &Plan, left_out: &[String]) -> ExpectationFact {
    let is_whole = left_out.is_empty();
    ExpectationFact {
        name: "carried out".to_string(),
        demanded: "the whole scenario".to_string(),
        observed: if is_whole { "yes".to_string() } else { format!("without {} of its parts", left_out.len()) },
        examined: plan.faults.len() as u64,
        held: if is_whole { Held::Yes } else { Held::Vacuous },
        note: left_out.join("; "),
    }
}
