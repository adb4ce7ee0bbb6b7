//! Checks the internal consistency of each transaction, and detects lost updates.
//!
//! ```text
//!   append 1 4, r 1 [2 4]     r 1 [2 4] again            reads reflect the transaction's own writes and earlier reads
//!   T1: r 1 [2], append 1 4 │ T2: r 1 [2], append 1 5    both updated the same version: one update is lost
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::evidence::{Anomaly, Found};
use super::explain;
use super::graph::NOTHING;
use super::ledger::Ledger;
use super::level::{AnomalyKind, Phenomenon};
use crate::history::transactions::{MicroOperation, TransactionHistory, TransactionModel};

/// A transaction's view of a key.
#[derive(Debug, Default)]
struct Known<'h> {
    /// The last list read; `None` before the first read.
    list: Option<&'h [u32]>,
    /// What it appended since.
    appended: Vec<u32>,
    /// What a register must hold: a value, or `NOTHING`.
    value: Option<u32>,
}

/// Reports reads that contradict earlier reads or writes of the same transaction.
pub(super) fn internal(ledger: &Ledger<'_>, found: &mut Found) {
    let history = ledger.history;
    let mut known: BTreeMap<u32, Known<'_>> = BTreeMap::new();
    for (number, transaction) in ledger.committed() {
        known.clear();
        for operation in history.operations_of(transaction) {
            let known = known.entry(operation.key()).or_default();
            if let Err(expected) = known.see(history, operation) {
                found.add(Phenomenon::Internal, || tell(history, number, operation.key(), &expected));
            }
        }
    }
}

impl<'h> Known<'h> {
    /// Applies an operation. `Err` describes the expected read result.
    fn see(&mut self, history: &'h TransactionHistory, operation: &MicroOperation) -> Result<(), String> {
        match *operation {
            MicroOperation::Append { value, .. } => {
                self.appended.push(value);
                let foreseen = self.list.is_some_and(|list| list.contains(&value));
                return if foreseen { Err(without(history, value)) } else { Ok(()) };
            }
            MicroOperation::Write { value, .. } => {
                let foreseen = self.value.replace(value) == Some(value);
                return if foreseen { Err(without(history, value)) } else { Ok(()) };
            }
            MicroOperation::ReadList { first, end, .. } => return self.see_list(history, history.elements(first, end)),
            MicroOperation::ReadValue { value, .. } => return self.see_value(history, value),
            MicroOperation::ReadNothing { .. } if history.model() == Some(TransactionModel::RwRegister) => {
                return self.see_value(history, NOTHING);
            }
            MicroOperation::ReadNothing { .. } => return self.see_list(history, &[]),
            MicroOperation::ReadUnknown { .. } => {}
        }
        Ok(())
    }

    fn see_list(&mut self, history: &'h TransactionHistory, list: &'h [u32]) -> Result<(), String> {
        let before = self.list.replace(list);
        let appended = std::mem::take(&mut self.appended);
        let is_right = match before {
            None => list.ends_with(&appended),
            Some(before) => {
                list.len() == before.len() + appended.len() && list.starts_with(before) && list.ends_with(&appended)
            }
        };
        if is_right {
            return Ok(());
        }
        let expected = [before.unwrap_or_default(), &appended].concat();
        let anything = if before.is_none() { "a list that ends with " } else { "" };
        Err(format!("{anything}{}", explain::list(history, &expected)))
    }

    fn see_value(&mut self, history: &TransactionHistory, value: u32) -> Result<(), String> {
        match self.value.replace(value) {
            Some(expected) if expected != value => Err(explain::value(history, expected).to_string()),
            _ => Ok(()),
        }
    }
}

/// Describes the expected result of a read that returned a value before it was written.
fn without(history: &TransactionHistory, value: u32) -> String {
    format!("without {}, which it had not written yet", history.value_name(value))
}

fn tell(history: &TransactionHistory, number: u32, key: u32, expected: &str) -> Anomaly {
    let explanation = format!(
        "T{number}'s read of key {} contradicts its own earlier reads and writes: expected {expected}",
        history.key_name(key)
    );
    Anomaly::new(history, AnomalyKind::plain(Phenomenon::Internal), vec![number], explanation)
}

/// Reports reads of a value that the same transaction writes only later: a G1c cycle of one transaction.
pub(super) fn future_reads(ledger: &Ledger<'_>, found: &mut Found) {
    let history = ledger.history;
    for (number, transaction) in ledger.committed() {
        let mut later: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
        for operation in history.operations_of(transaction).iter().rev() {
            let values = match operation {
                MicroOperation::ReadList { first, end, .. } => history.elements(*first, *end),
                MicroOperation::ReadValue { value, .. } => std::slice::from_ref(value),
                _ => {
                    later.entry(operation.key()).or_default().extend(operation.written());
                    continue;
                }
            };
            let Some(written) = later.get(&operation.key()) else { continue };
            let Some(value) = values.iter().find(|value| written.contains(value)) else { continue };
            found.add(Phenomenon::G1c, || {
                let (key, value) = (history.key_name(operation.key()), history.value_name(*value));
                let explanation = format!("T{number} read {value} in key {key} before it wrote that value itself");
                Anomaly::new(history, AnomalyKind::plain(Phenomenon::G1c), vec![number], explanation)
            });
        }
    }
}

/// Reports pairs of transactions that read the same version of a key and both overwrote it.
pub(super) fn lost_updates(ledger: &Ledger<'_>, found: &mut Found) {
    let mut updates = updates(ledger);
    updates.sort_unstable();
    for same in updates.chunk_by(|one, other| (one.0, one.1, one.2) == (other.0, other.1, other.2)) {
        let [(key, _, last, first), (.., second), ..] = same else { continue };
        found.add(Phenomenon::LostUpdate, || {
            let history = ledger.history;
            let value = explain::value(history, *last);
            let explanation = format!(
                "T{first} and T{second} both read key {} when its latest write was {value}, and both then updated it: \
                 one did not see the other's update",
                history.key_name(*key)
            );
            let kind = AnomalyKind::plain(Phenomenon::LostUpdate);
            Anomaly::new(history, kind, vec![*first, *second], explanation)
        });
    }
}

/// The read-modify-write operations, as (key, length of the version read, its last value, transaction).
fn updates(ledger: &Ledger<'_>) -> Vec<(u32, u32, u32, u32)> {
    let mut updates = Vec::new();
    let mut read: BTreeMap<u32, Option<(u32, u32)>> = BTreeMap::new();
    for (number, transaction) in ledger.committed() {
        read.clear();
        for operation in ledger.history.operations_of(transaction) {
            let key = operation.key();
            match *operation {
                MicroOperation::Append { .. } | MicroOperation::Write { .. } => {
                    // Count only the first write: later reads return the transaction's own writes.
                    if let Some(Some((length, last))) = read.insert(key, None) {
                        updates.push((key, length, last, number));
                    }
                }
                MicroOperation::ReadList { first, end, .. } => {
                    let last = ledger.history.elements(first, end).last().copied().unwrap_or(NOTHING);
                    read.entry(key).or_insert(Some((end - first, last)));
                }
                MicroOperation::ReadValue { value, .. } => {
                    read.entry(key).or_insert(Some((0, value)));
                }
                MicroOperation::ReadNothing { .. } => {
                    read.entry(key).or_insert(Some((0, NOTHING)));
                }
                MicroOperation::ReadUnknown { .. } => {}
            }
        }
    }
    updates
}
