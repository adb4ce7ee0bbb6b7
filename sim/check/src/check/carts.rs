//! Checks set-valued keys: an added item must be present until a client removes it, and absent afterwards (Jepsen's set test; the
//! shopping cart of Dynamo, SOSP 2007).
//!
//! ```text
//!   add v3 ├──┤ acknowledged        read ├──┤ "v9"            stale: v3 was added before the read began
//!                                   final value "v9"          lost:  v3 is missing
//!   remove v9 ├──┤ acknowledged     read ├──┤ "v9"            risen: v9 was removed before the read began
//! ```
//!
//! Concurrent updates can undo each other. `removals` determines when that is allowed.

use std::collections::{BTreeMap, BTreeSet};

use super::describe::{asked, mutation, seconds};
use super::lost_writes::FinalValues;
use super::removals::{Removals, Rewrites, things};
use super::{Anomaly, AnomalyKind, Findings};
use crate::history::{History, Operation, OperationKind, Outcome};

/// The findings of the cart and cell checks.
#[derive(Debug, Default)]
pub struct Carts {
    /// Acknowledged items that are missing from the final value.
    pub lost: Findings,
    /// Reads that miss an item acknowledged before they began.
    pub stale: Findings,
    /// Items that no client added.
    pub phantom: Findings,
    /// Items that disappeared in one read and reappeared in a later one. Cells only.
    pub back: Findings,
    /// Items that are present after an acknowledged removal. Carts only.
    pub risen: Findings,
}

/// Checks all reads and the final values, read at `read_micros`. A delete with no entry in `rewrites` may have removed any item.
pub fn check(history: &History, rewrites: &Rewrites, last: &FinalValues, read_micros: u64) -> Carts {
    let mut carts = Carts::default();
    let (removals, nothing) = (Removals::of(history, rewrites), Removals::default());
    let mut added: BTreeMap<&str, Vec<&Operation>> = BTreeMap::new();
    for operation in history.operations.iter().filter(|operation| operation.kind == OperationKind::Write) {
        added.entry(&operation.key).or_default().push(operation);
    }
    let none = Vec::new();
    for read in history.operations.iter().filter(|operation| operation.kind == OperationKind::Read) {
        let Outcome::Ok { value } = &read.outcome else { continue };
        let items = things(value.as_deref().unwrap_or_default());
        let added = added.get(read.key.as_str()).unwrap_or(&none);
        let removals = removals.get(read.key.as_str()).unwrap_or(&nothing);
        carts.phantom.examined += 1;
        let at_micros = read.completed_micros.unwrap_or(read.invoked_micros);
        let interval = (read.invoked_micros, at_micros);
        carts.phantom.anomalies.extend(unknown(&items, added, &read.key, vec![read.id], at_micros));
        let before =
            |add: &&&Operation| add.outcome.is_ok() && add.completed_micros.is_some_and(|at| at < read.invoked_micros);
        for add in added.iter().filter(before) {
            carts.stale.examined += 1;
            if is_missing(add, &items, removals, interval) {
                let explanation =
                    format!("a read of {} is missing items that were added earlier: {}", read.key, mutation(add));
                let behind_micros = add.completed_micros.map(|at| read.invoked_micros - at);
                let stale =
                    Anomaly::new(AnomalyKind::StaleRead, &read.key, vec![read.id, add.id], at_micros, explanation);
                carts.stale.anomalies.push(Anomaly { behind_micros, ..stale });
            }
        }
        judge_risen((&read.key, &items, Some(read)), removals, interval, &mut carts.risen);
    }
    for (key, value) in last {
        let (items, added) = (things(value.as_deref().unwrap_or_default()), added.get(key.as_str()).unwrap_or(&none));
        let removals = removals.get(key.as_str()).unwrap_or(&nothing);
        judge_risen((key, &items, None), removals, (read_micros, read_micros), &mut carts.risen);
        carts.phantom.anomalies.extend(unknown(&items, added, key, Vec::new(), read_micros));
        for add in added.iter().filter(|add| add.outcome.is_ok()) {
            carts.lost.examined += 1;
            if is_missing(add, &items, removals, (read_micros, read_micros)) {
                let at_micros = add.completed_micros.unwrap_or(add.invoked_micros);
                let explanation = format!("{} was acknowledged at {} and is lost", mutation(add), seconds(at_micros));
                let lost = Anomaly::new(AnomalyKind::LostWrite, key, vec![add.id], at_micros, explanation);
                carts.lost.anomalies.push(lost);
            }
        }
    }
    let Carts { lost, stale, phantom, back, risen } = carts;
    Carts { lost: lost.sorted(), stale: stale.sorted(), phantom: phantom.sorted(), back, risen: risen.sorted() }
}

/// Whether an item added before a read is absent from it, and no removal explains that.
fn is_missing(add: &Operation, items: &BTreeSet<&str>, removals: &Removals<'_>, read: (u64, u64)) -> bool {
    add.written.as_deref().is_some_and(|item| !items.contains(item) && !removals.may_lack(item, read))
}

/// Reports removed items that are present in a later read or in the final value.
fn judge_risen(
    (key, items, read): (&str, &BTreeSet<&str>, Option<&Operation>),
    removals: &Removals<'_>,
    (from_micros, at_micros): (u64, u64),
    risen: &mut Findings,
) {
    risen.examined += removals.gone_count(from_micros);
    for item in items {
        let Some(removal) = removals.gone(item, from_micros) else { continue };
        let place =
            read.map_or_else(|| format!("after the run, {key} holds"), |read| format!("{} returned", asked(read)));
        let since = removal.completed_micros.unwrap_or_default();
        risen.anomalies.push(Anomaly {
            kind: AnomalyKind::Resurrection,
            key: key.to_string(),
            operations: read.into_iter().chain([removal]).map(|operation| operation.id).collect(),
            at_micros,
            behind_micros: Some(from_micros - since),
            explanation: format!(
                "{place} {item}, although its removal was acknowledged at {} and it was not added again",
                seconds(since)
            ),
        });
    }
}

/// Reports the first item that was never added, or whose add failed.
fn unknown(
    items: &BTreeSet<&str>,
    added: &[&Operation],
    key: &str,
    operations: Vec<u32>,
    at_micros: u64,
) -> Option<Anomaly> {
    let known = |add: &&&Operation| !matches!(add.outcome, Outcome::Fail { .. });
    let known: BTreeSet<&str> = added.iter().filter(known).filter_map(|add| add.written.as_deref()).collect();
    let item = items.difference(&known).next()?;
    let explanation = format!("{key} holds {item}, which was never added, or whose add was rejected");
    Some(Anomaly::new(AnomalyKind::PhantomRead, key, operations, at_micros, explanation))
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::super::tests::operation;
    use super::*;

    fn add(id: u32, at: Range<u64>, item: &str) -> Operation {
        operation(id, OperationKind::Write, at, Some(item), Outcome::acknowledged())
    }

    fn read(id: u32, at: Range<u64>, value: &str) -> Operation {
        operation(id, OperationKind::Read, at, None, Outcome::Ok { value: Some(value.to_string()) })
    }

    #[test]
    fn what_was_added_must_be_there_in_every_later_read_and_in_the_end() {
        let operations = vec![add(0, 1..5, "v1"), read(1, 4..8, "v2"), add(2, 2..9, "v2"), read(3, 10..11, "v2")];
        let last = FinalValues::from([("k".to_string(), Some("v1 v7".to_string()))]);
        let Carts { lost, stale, phantom, .. } = check(&History { operations }, &Rewrites::new(), &last, 99);
        assert_eq!((lost.examined, lost.anomalies[0].operations.clone(), lost.anomalies.len()), (2, vec![2], 1));
        assert_eq!((stale.examined, stale.anomalies[0].operations.clone(), stale.anomalies.len()), (2, vec![3, 0], 1));
        assert_eq!((phantom.examined, phantom.anomalies.len()), (2, 1));
        assert!(phantom.anomalies[0].explanation.contains("v7"));
    }
}
