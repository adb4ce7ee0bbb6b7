//! Detects stale reads, which return a superseded value, and phantom reads, which return a value that was never written.
//!
//! ```text
//!   write v12  ├────┤
//!   write v19            ├──────┤  acknowledged
//!   read                            ├───────┤ = v12     stale, by the gap between v19's acknowledgement and the read
//!                               └───┘ behind
//! ```
//!
//! A read is stale if its result is older than a write or delete acknowledged before the read was invoked. The newest such write is
//! reported (Golab, Li and Shah 2011 call the gap delta). An absent result is older if every delete that the read may have observed is
//! older, whether acknowledged or not. The initial absence is older than everything. A write with an unknown outcome may take
//! effect at any time, so it is never older.
//!
//! A read is a phantom if no write of its value to that key had been invoked when it returned, or if the only such
//! write failed. Either the value came out of thin air, or a write reported as not applied took effect.

use super::describe::{asked, duration, mutation, seconds, seen};
use super::index::{Entry, Index, KeyIndex, Role};
use super::{Anomaly, AnomalyKind, Findings};
use crate::history::{Operation, OperationKind, Outcome};

/// The findings of the read checks.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReadFindings {
    /// Stale reads. Examines reads invoked after an acknowledged write or delete of their key.
    pub stale: Findings,
    /// Phantom reads. Examines reads that returned a value.
    pub phantom: Findings,
}

/// The latest-invoked acknowledged write or delete among those completed by `completed`.
pub(super) struct Newest {
    pub(super) completed: u64,
    pub(super) install: Entry,
}

/// Checks every successful read.
pub fn check(index: &Index<'_>) -> ReadFindings {
    let mut findings = ReadFindings::default();
    for key in &index.keys {
        let newest = newest_by_completion(key, |_| true);
        for read in key.entries.iter().filter(|entry| entry.role == Role::Read) {
            let read_operation = index.operation(read.id);
            if let Outcome::Ok { value: Some(_) } = read_operation.outcome {
                findings.phantom.examined += 1;
                if key.sources_until(read.value, read.completed).is_empty() {
                    findings.phantom.anomalies.push(phantom(index, key, read));
                    continue;
                }
            }
            let completed_before = newest.partition_point(|newest| newest.completed < read.invoked);
            let Some(newer) = newest[..completed_before].last() else { continue };
            findings.stale.examined += 1;
            if key.is_older(read.value, read.completed, newer.install.invoked) {
                findings.stale.anomalies.push(stale(index, key, read, &newer.install));
            }
        }
    }
    ReadFindings { stale: findings.stale.sorted(), phantom: findings.phantom.sorted() }
}

/// For each completion of an acknowledged write or delete that matches `counts`, the latest-invoked one completed by then.
pub(super) fn newest_by_completion(key: &KeyIndex<'_>, counts: impl Fn(&Entry) -> bool) -> Vec<Newest> {
    let acknowledged = |entry: &&Entry| entry.is_acknowledged_install() && counts(entry);
    let mut installs: Vec<Entry> = key.entries.iter().filter(acknowledged).copied().collect();
    installs.sort_by_key(|install| install.completed);
    let mut newest: Vec<Newest> = Vec::with_capacity(installs.len());
    for install in installs {
        let latest = newest.last().map_or(install, |before| before.install);
        let latest = if latest.invoked > install.invoked { latest } else { install };
        newest.push(Newest { completed: install.completed, install: latest });
    }
    newest
}

fn phantom(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry) -> Anomaly {
    let operation = index.operation(read.id);
    let mut operations = vec![read.id];
    let why = if let Some(later) = key.sources(read.value).first() {
        operations.push(later.id);
        format!("which was first written at {}, after the read had returned", seconds(later.invoked))
    } else if let Some(failed) = failed_write(index, operation) {
        operations.push(failed.id);
        format!("whose write at {} was rejected as not applied", seconds(failed.invoked_micros))
    } else {
        "which was never written to this key".into()
    };
    let explanation = format!("{} {}, {why}", asked(operation), seen(operation));
    Anomaly::new(AnomalyKind::PhantomRead, key.key, operations, read.completed, explanation)
}

/// The failed write of the value that a read returned. Scans the whole history, which is acceptable because phantoms are rare.
fn failed_write<'h>(index: &Index<'h>, read: &Operation) -> Option<&'h Operation> {
    let Outcome::Ok { value } = &read.outcome else { return None };
    index.history.operations.iter().find(|operation| {
        operation.kind == OperationKind::Write && operation.key == read.key && operation.written == *value
    })
}

fn stale(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, newer: &Entry) -> Anomaly {
    let operation = index.operation(read.id);
    let behind_micros = read.invoked - newer.completed;
    let mut operations = vec![read.id, newer.id];
    let since = match key.sources_until(read.value, read.completed).last() {
        Some(source) => {
            operations.push(source.id);
            let verb = if index.operation(source.id).written.is_some() { "written" } else { "deleted" };
            format!(", {verb} at {}", seconds(source.invoked))
        }
        None => String::new(),
    };
    Anomaly {
        kind: AnomalyKind::StaleRead,
        key: key.key.to_string(),
        operations,
        at_micros: read.completed,
        behind_micros: Some(behind_micros),
        explanation: format!(
            "{} {}{since}; {} had been acknowledged at {}, {} before the read began",
            asked(operation),
            seen(operation),
            mutation(index.operation(newer.id)),
            seconds(newer.completed),
            duration(behind_micros),
        ),
    }
}
