//! Checks that each key is a linearizable register: every operation appears to take effect atomically between its invocation and its
//! completion (Herlihy and Wing 1990).
//!
//! ```text
//!   write v1 ├────────┤                    a valid linearization:   write v1 · read v1 · write v2 · read v2
//!   write v2      ├───────────┤
//!   read v1        ├────┤
//!   read v2                      ├────┤    a later read of v1 would be a violation
//! ```
//!
//! This module adapts simulator histories to the general checker in `order`, and reports its results as anomalies. Linearizability
//! is local, so each key is checked separately. The verdict is exact, or `Undecided` if the search exceeds its step limit. With unique
//! values the search never branches, so it stays within the limit. A write or delete with an unknown outcome may take effect at any
//! time after its invocation, or never.
//!
//! Every prefix of a linearizable history is linearizable, so a binary search finds the first completion that causes a violation.
//! Only the first violation of each key is reported.

mod chain_order;
mod chains;
mod swaps;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use serde::Serialize;

use super::describe::{asked, interval, seconds, seen};
use super::index::{ABSENT, Entry, Index, KeyIndex, NEVER as NEVER_MICROS, Role};
use super::order::{Budget, Decision, decide, first_misfit, last_before};
use super::{Anomaly, AnomalyKind, Findings};
use crate::history::{Operation, OperationKind};
use crate::journal::{Call, Ending, Function, Journal, NEVER, Value, order::place};

pub use swaps::{Swap, with_what_swaps_saw};

/// The default step limit: enough for any history with unique values, and about a second of search otherwise.
pub const DEFAULT_STEPS_PER_KEY: u64 = 50_000_000;

/// The maximum number of concurrent operations listed in an explanation.
const MAX_OVERLAPPING: usize = 6;

/// A key whose search reached the step limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Undecided {
    /// The key.
    pub key: String,
    /// The step limit.
    pub steps: u64,
}

/// The result of the linearizability check.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Linearizability {
    /// The first violation of each key. Its operations are the one that cannot be linearized, the last operation in a linearization
    /// of the preceding prefix (if any), and those concurrent with the first. Examines successful reads of keys that
    /// were written or deleted.
    pub findings: Findings,
    /// Keys without a verdict, by order of their first operation.
    pub undecided: Vec<Undecided>,
}

/// The memory limit for the visited configurations of one key.
const BYTES_PER_KEY: u64 = 1 << 30;

/// Checks every key, with at most `steps_per_key` search steps each.
pub fn check(index: &Index<'_>, steps_per_key: u64) -> Linearizability {
    check_with_swaps(index, &BTreeMap::new(), steps_per_key)
}

/// Like [`check`], for a history in which the operations in `swaps` are compare-and-sets.
pub fn check_with_swaps(index: &Index<'_>, swaps: &BTreeMap<u32, Swap>, steps_per_key: u64) -> Linearizability {
    let mut result = Linearizability::default();
    let journal = Journal::of_registers();
    let budget = Budget { steps: steps_per_key, ..Budget::of_bytes(BYTES_PER_KEY) };
    for (number, key) in index.keys.iter().enumerate() {
        if key.entries.iter().any(|entry| entry.role == Role::Install) {
            result.findings.examined += key.entries.iter().filter(|entry| entry.role == Role::Read).count() as u64;
        }
        let mut calls = calls(key);
        swaps::compare(&mut calls, swaps, |value| index.value(number, value));
        if calls.iter().any(|call| call.function == Function::Cas) && chains::are_chains(&calls) {
            // The general search branches heavily when many of these calls overlap.
            match chains::judge(&calls, steps_per_key) {
                Ok(true) => {}
                Ok(false) => result.undecided.push(Undecided { key: key.key.to_string(), steps: steps_per_key }),
                Err(broken) => result.findings.anomalies.push(swaps::explain(index, key, &broken)),
            }
            continue;
        }
        match decide(&journal, &calls, &budget) {
            Decision::Holds => {}
            Decision::Fails(_) => result.findings.anomalies.push(explain(index, key, &journal, &calls, &budget)),
            Decision::Undecided { .. } => {
                result.undecided.push(Undecided { key: key.key.to_string(), steps: steps_per_key });
            }
        }
    }
    result.findings = result.findings.sorted();
    result
}

/// Converts a key's operations to register calls. Each call's `line` is the operation id.
fn calls(key: &KeyIndex<'_>) -> Vec<Call> {
    let call = |entry: &Entry| {
        let value = if entry.value == ABSENT { Value::NIL } else { Value(entry.value) };
        let (function, argument, second) = match (entry.role, entry.value) {
            (Role::Read, _) => (Function::Read, Value::NIL, value),
            (Role::Install, ABSENT) => (Function::Delete, Value::NIL, Value::NIL),
            (Role::Install, _) => (Function::Write, value, Value::NIL),
        };
        let is_known = entry.completed != NEVER_MICROS;
        let (ending, completed) = if is_known { (Ending::Ok, 0) } else { (Ending::Unknown, NEVER) };
        let (process, line) = (entry.session, entry.id);
        Call { key: 0, process, function, ending, argument, second, invoked: 0, completed, line, completed_line: 0 }
    };
    let mut calls: Vec<Call> = key.entries.iter().map(call).collect();
    place(&mut calls, |number, _| (key.entries[number].invoked, key.entries[number].completed));
    calls
}

/// Reports the first completion at which a key stopped being linearizable, and the operations around it.
fn explain(index: &Index<'_>, key: &KeyIndex<'_>, journal: &Journal, calls: &[Call], budget: &Budget<'_>) -> Anomaly {
    let at = first_misfit(journal, calls, budget);
    let culprit = calls.iter().find(|call| call.completed == at).expect("nothing completed, so nothing was violated");
    let operation = index.operation(culprit.line);
    let last = last_before(journal, calls, at, budget).map(|call| index.operation(call.line));
    let overlapping = overlapping(index, key, operation, last);
    let at_micros = operation.completed_micros.unwrap_or(NEVER_MICROS);
    let explanation = sentence(operation, at_micros, last, &overlapping);
    let operations = [operation].into_iter().chain(last).chain(overlapping).map(|operation| operation.id).collect();
    Anomaly::new(AnomalyKind::NotLinearizable, key.key, operations, at_micros, explanation)
}

/// The latest-invoked operations concurrent with the culprit, excluding itself and `last`, in invocation order.
fn overlapping<'h>(
    index: &Index<'h>,
    key: &KeyIndex<'_>,
    culprit: &Operation,
    last: Option<&Operation>,
) -> Vec<&'h Operation> {
    let until = culprit.completed_micros.unwrap_or(NEVER_MICROS);
    let mut overlapping: Vec<&Operation> = key
        .entries
        .iter()
        .rev()
        .filter(|entry| entry.invoked <= until && entry.completed >= culprit.invoked_micros)
        .filter(|entry| entry.id != culprit.id && last.is_none_or(|last| last.id != entry.id))
        .take(MAX_OVERLAPPING)
        .map(|entry| index.operation(entry.id))
        .collect();
    overlapping.reverse();
    overlapping
}

fn sentence(culprit: &Operation, micros: u64, last: Option<&Operation>, overlapping: &[&Operation]) -> String {
    let what = match culprit.kind {
        OperationKind::Read => format!("{} {}", asked(culprit), seen(culprit)),
        OperationKind::Write | OperationKind::Delete => format!("{}: {}", asked(culprit), interval(culprit)),
    };
    let before = match last {
        Some(last) => {
            format!("the operations completed before then have a valid order, which ends with {}", interval(last))
        }
        None => "no operation must precede it".into(),
    };
    let around = if overlapping.is_empty() {
        "nothing overlaps it".to_string()
    } else {
        let named: Vec<String> = overlapping.iter().map(|operation| interval(operation)).collect();
        format!("concurrent operations: {}", named.join(", "))
    };
    format!(
        "{what}, and after its completion at {} the key has no valid linearization; {before}; {around}",
        seconds(micros)
    )
}
