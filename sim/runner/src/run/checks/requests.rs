//! The expectations `availability` and `latency`, over the operations that a selector names.
//!
//! A check that fails names one typical request as an anomaly, from which shrinking and explaining start.

use std::collections::BTreeSet;

use reports::facts::{AnomalyFact, ExpectationFact, Held};

use super::super::verdict::held;
use super::super::whole;
use super::Context;
use crate::check::describe::seconds;
use crate::history::{Operation, Outcome};
use crate::scenario::{Comparison, Selection, WHOLE_PPM, share_text, time_text};

/// The kind of anomaly of a request that was not answered.
pub(in crate::run) const FAILED_REQUEST: &str = "failed request";

fn selected<'r>(of: &Selection, Context { plan, observed, .. }: &Context<'r>) -> Vec<&'r Operation> {
    let through: BTreeSet<String> = of.through.iter().map(ToString::to_string).collect();
    let all = whole(plan);
    let is_selected = |operation: &&Operation| {
        all.contains(operation.invoked_micros)
            && of.kind.is_none_or(|kind| operation.kind == kind)
            && of.during.is_none_or(|during| during.contains(operation.invoked_micros))
            && (through.is_empty() || through.contains(&operation.coordinator))
    };
    observed.history.operations.iter().filter(is_selected).collect()
}

pub(in crate::run) fn availability(
    of: &Selection,
    is: Comparison,
    context: &Context<'_>,
    anomalies: &mut Vec<AnomalyFact>,
) -> ExpectationFact {
    let mut failed = selected(of, context);
    let all = failed.len() as u64;
    failed.retain(|operation| !context.observed.is_answered(operation));
    let answered = all - failed.len() as u64;
    let ppm = (u128::from(answered) * u128::from(WHOLE_PPM) / u128::from(all.max(1))) as u32;
    let held = held(all, is.holds_for_share(answered, all.max(1)));
    let mut note = String::new();
    if held == Held::No
        && u64::from(ppm) <= is.bound
        && let (Some(first), Some(last)) = (failed.first(), failed.last())
    {
        let typical = failed[failed.len() / 2];
        note = format!(
            "{} of {all} requests failed, between {} and {}, such as the {}",
            failed.len(),
            seconds(first.invoked_micros),
            seconds(last.invoked_micros),
            describe(typical)
        );
        anomalies.push(anomaly(FAILED_REQUEST, typical, &note));
    }
    ExpectationFact {
        name: format!("availability{of}"),
        demanded: is.to_string(),
        observed: format!("{} ({answered} of {all})", share_text(ppm / 100 * 100)),
        examined: all,
        held,
        note,
    }
}

pub(in crate::run) fn latency(
    of: &Selection,
    percentile_ppm: u32,
    includes_failed: bool,
    is: Comparison,
    context: &Context<'_>,
    anomalies: &mut Vec<AnomalyFact>,
) -> ExpectationFact {
    let took = |operation: &Operation| {
        operation.completed_micros.unwrap_or(context.observed.settled_micros).saturating_sub(operation.invoked_micros)
    };
    let mut all = selected(of, context);
    all.sort_by_key(|operation| took(operation));
    let successful: Vec<&Operation> = all.iter().copied().filter(|operation| operation.outcome.is_ok()).collect();
    let counted = if includes_failed { &all } else { &successful };
    // Quick refusals must not make the answers look faster.
    let decisive = [counted, &successful].into_iter().filter_map(|sorted| nearest_rank(sorted, percentile_ppm));
    let decisive = decisive.max_by_key(|operation| took(operation));
    let micros = decisive.map_or(0, took);
    let held = match held(counted.len() as u64, is.holds(micros)) {
        Held::Yes if successful.is_empty() => Held::Vacuous,
        held => held,
    };
    let mut note = String::new();
    if let Some(slow) = decisive.filter(|_| held == Held::No && micros >= is.bound) {
        note = format!("a client waited {} for the {}", time_text(micros), describe(slow));
        anomalies.push(anomaly("slow request", slow, &note));
    }
    let percentile = match percentile_ppm {
        WHOLE_PPM => "max".to_string(),
        ppm => format!("p{}", share_text(ppm).trim_end_matches('%')),
    };
    ExpectationFact {
        name: format!("latency {percentile}{of}{}", if includes_failed { "" } else { ", successful ones only" }),
        demanded: is.to_string(),
        observed: if counted.is_empty() { "none".to_string() } else { time_text(micros) },
        examined: counted.len() as u64,
        held,
        note,
    }
}

fn nearest_rank<'h>(sorted: &[&'h Operation], percentile_ppm: u32) -> Option<&'h Operation> {
    let rank = (sorted.len() as u128 * u128::from(percentile_ppm)).div_ceil(WHOLE_PPM.into()).max(1);
    sorted.get(rank as usize - 1).copied()
}

fn describe(Operation { kind, key, coordinator, invoked_micros, outcome, .. }: &Operation) -> String {
    let request = format!("{kind} of {key} at {} through {coordinator}", seconds(*invoked_micros));
    match outcome {
        Outcome::Ok { .. } => request,
        Outcome::Fail { reason } | Outcome::Unknown { reason } => format!("{request}: {reason}"),
    }
}

pub(in crate::run) fn anomaly(kind: &str, operation: &Operation, sentence: &str) -> AnomalyFact {
    AnomalyFact {
        at_micros: operation.completed_micros.unwrap_or(operation.invoked_micros),
        kind: kind.to_string(),
        sentence: sentence.to_string(),
        operations: vec![operation.id.into()],
    }
}
