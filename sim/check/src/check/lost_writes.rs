//! Detects lost writes and deletes by comparing acknowledged operations with each key's final value.
//!
//! ```text
//!   write v1 ├──┤
//!   write v2        ├──┤ acknowledged              final value v1: v2 is lost
//!   write v3           ├────── unknown ···         final value v3: nothing is lost, v3 may have landed last
//! ```
//!
//! Only a maximal write can be proven lost: one after whose completion no other acknowledged write or delete of the key
//! was invoked. It is lost if the final value is older, that is, if all possible writers of the final value completed strictly
//! before it was invoked. The final value comes from a read at `all` after all faults have healed. A final value that was never
//! written to the key is always a phantom.
//!
//! This check misses a lost write that was later overwritten. The linearizability check finds it if a read came in between.

use std::collections::{BTreeMap, BTreeSet};

use super::describe::{interval, mutation, seconds};
use super::index::{ABSENT, Entry, Index, KeyIndex};
use super::{Anomaly, AnomalyKind, Findings};

/// The final value of each key; `None` is absent. Keys that could not be read are omitted and not checked.
pub type FinalValues = BTreeMap<String, Option<String>>;

/// Checks every maximal acknowledged write and delete of the keys in `last`, which were read at `read_micros`. Each of
/// these operations counts as examined.
pub fn check(index: &Index<'_>, last: &FinalValues, read_micros: u64) -> Findings {
    let mut findings = Findings::default();
    let mut asked: BTreeSet<&str> = BTreeSet::new();
    for (number, key) in index.keys.iter().enumerate() {
        asked.insert(key.key);
        let Some(value) = last.get(key.key) else { continue };
        check_key(index, number, value.as_deref(), read_micros, &mut findings);
    }
    for (key, value) in last.iter().filter(|(key, _)| !asked.contains(key.as_str())) {
        if let Some(value) = value {
            findings.anomalies.push(phantom(key, value, read_micros));
        }
    }
    findings.sorted()
}

fn check_key(index: &Index<'_>, number: usize, last: Option<&str>, read_micros: u64, findings: &mut Findings) {
    let key = &index.keys[number];
    let value = last.map_or(Some(ABSENT), |last| index.value(number, last));
    let written = value.filter(|&value| value == ABSENT || !key.sources(value).is_empty());
    if let (None, Some(last)) = (written, last) {
        findings.anomalies.push(phantom(key.key, last, read_micros));
    }
    let acknowledged = || key.entries.iter().filter(|entry| entry.is_acknowledged_install());
    let Some(last_invoked) = acknowledged().map(|install| install.invoked).max() else { return };
    for install in acknowledged().filter(|install| install.completed >= last_invoked) {
        findings.examined += 1;
        let Some(value) = written else { continue };
        if key.is_older(value, read_micros, install.invoked) {
            findings.anomalies.push(lost(index, key, install, value));
        }
    }
}

fn phantom(key: &str, value: &str, read_micros: u64) -> Anomaly {
    let explanation =
        format!("after the run, {key} holds {value}, which was never written to it, or whose write was rejected");
    Anomaly::new(AnomalyKind::PhantomFinalValue, key, Vec::new(), read_micros, explanation)
}

fn lost(index: &Index<'_>, key: &KeyIndex<'_>, install: &Entry, last: u32) -> Anomaly {
    let operation = index.operation(install.id);
    let mut operations = vec![install.id];
    let instead = match key.sources(last).last() {
        Some(source) => {
            operations.push(source.id);
            let older = index.operation(source.id);
            match &older.written {
                Some(value) => format!("{} holds {value}, which is older: {}", key.key, interval(older)),
                None => format!("{} is absent because of an older {}", key.key, interval(older)),
            }
        }
        None => format!("{} is absent, but was never deleted", key.key),
    };
    let at = seconds(install.completed);
    let explanation = format!("{} was acknowledged at {at} and is lost: after the run, {instead}", mutation(operation));
    Anomaly::new(AnomalyKind::LostWrite, key.key, operations, install.completed, explanation)
}
