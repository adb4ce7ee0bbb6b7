//! Checks timestamp-versioned cells: a read must return exactly the latest retained versions.
//!
//! ```text
//!   v1 ├─┤   v2 ├─┤   v3 ├─┤   v4 ├─┤   delete ├─┤   v5 ├─┤          keeps 3
//!                                   read "v4 v3 v2"            correct
//!                                   read "v4 v2"               v3 is missing: stale, or lost if this is the final read
//!                                   read "v4 v3 v2 v1"         v1 exceeds the version limit
//!                                                     read "v5 v4"     v4 was deleted
//!
//!   v1 ├─┤  delete ├──── outcome unknown   read ""    read "v1"          v1 reappeared
//! ```
//!
//! Operations are ordered by true time. A write concurrent with a read or a delete may be present or absent. A cell's timestamp is
//! the invocation time of its write.

use std::collections::{BTreeMap, BTreeSet};

use super::carts::Carts;
use super::describe::{mutation, seconds};
use super::lost_writes::FinalValues;
use super::{Anomaly, AnomalyKind, Findings};
use crate::history::{History, Operation, OperationKind, Outcome};

/// The number of versions of a column that are retained and read.
pub const LATEST: u32 = 3;

/// The retention period for keys whose cells expire by age.
pub const AGE_MICROS: u64 = 3_000_000;

/// Tolerance at the expiry boundary, for request latency and clock error.
const SLACK_MICROS: u64 = 1_500_000;

/// Whether the cells of a key expire by age.
pub fn is_aged(key: &str) -> bool {
    key.ends_with(['1', '3', '5', '7', '9'])
}

/// The writes and deletions of one key.
#[derive(Default)]
struct Changes<'h> {
    writes: Vec<&'h Operation>,
    deletions: Vec<&'h Operation>,
}

/// The interval and result of a read.
struct Read<'r> {
    key: &'r str,
    from_micros: u64,
    until_micros: u64,
    found: Vec<&'r str>,
    operations: Vec<u32>,
}

impl<'h> Read<'h> {
    fn of(operation: &'h Operation) -> Option<Self> {
        let (Outcome::Ok { value }, Some(until_micros)) = (&operation.outcome, operation.completed_micros) else {
            return None;
        };
        let (key, from_micros, operations) = (&operation.key[..], operation.invoked_micros, vec![operation.id]);
        Some(Read { key, from_micros, until_micros, found: items(value.as_deref()), operations })
    }

    fn has(&self, write: &Operation) -> bool {
        self.found.iter().any(|item| write.written.as_deref() == Some(*item))
    }
}

/// Checks all reads and the final values, read at `read_micros`.
pub fn check(history: &History, last: &FinalValues, read_micros: u64) -> Carts {
    let mut changes: BTreeMap<&str, Changes<'_>> = BTreeMap::new();
    for operation in history.operations.iter().filter(|operation| !matches!(operation.outcome, Outcome::Fail { .. })) {
        let of_key = changes.entry(&operation.key).or_default();
        match operation.kind {
            OperationKind::Read => {}
            OperationKind::Write => of_key.writes.push(operation),
            OperationKind::Delete => of_key.deletions.push(operation),
        }
    }
    let (none, mut found) = (Changes::default(), Carts::default());
    for operation in history.operations.iter().filter(|operation| operation.kind == OperationKind::Read) {
        let Some(read) = Read::of(operation) else { continue };
        let changes = changes.get(read.key).unwrap_or(&none);
        changes.judge(&read, AnomalyKind::StaleRead, &mut found.stale, &mut found.phantom);
    }
    for (key, changes) in &changes {
        let reads = history.operations.iter().filter(|read| read.kind == OperationKind::Read && read.key == *key);
        changes.judge_returns(reads.filter_map(Read::of).collect(), &mut found.back);
    }
    for (key, value) in last {
        let found_last = items(value.as_deref());
        let read =
            Read { key, from_micros: read_micros, until_micros: read_micros, found: found_last, operations: vec![] };
        let changes = changes.get(&key[..]).unwrap_or(&none);
        changes.judge(&read, AnomalyKind::LostWrite, &mut found.lost, &mut found.phantom);
    }
    let Carts { lost, stale, phantom, back, risen } = found;
    Carts { lost: lost.sorted(), stale: stale.sorted(), phantom: phantom.sorted(), back: back.sorted(), risen }
}

fn items(value: Option<&str>) -> Vec<&str> {
    value.unwrap_or_default().split(' ').filter(|item| !item.is_empty()).collect()
}

/// The completion time. An operation with an unknown outcome never ends, because it may still take effect.
fn ended(operation: &Operation) -> u64 {
    operation.completed_micros.filter(|_| operation.outcome.is_ok()).unwrap_or(u64::MAX)
}

impl Changes<'_> {
    fn judge(&self, read: &Read<'_>, missing: AnomalyKind, findings: &mut Findings, phantom: &mut Findings) {
        phantom.examined += 1;
        let tell = |findings: &mut Findings, kind, write: Option<&Operation>, explanation: String| {
            let operations = read.operations.iter().copied().chain(write.map(|write| write.id)).collect();
            findings.anomalies.push(Anomaly::new(kind, read.key, operations, read.until_micros, explanation));
        };
        let mut before = u64::MAX;
        for item in &read.found {
            let Some(write) = self.writes.iter().find(|write| write.written.as_deref() == Some(*item)) else {
                let explanation =
                    format!("{} holds {item}, which was never written, or whose write was rejected", read.key);
                tell(phantom, AnomalyKind::PhantomRead, None, explanation);
                continue;
            };
            let why = match () {
                () if write.invoked_micros > before => "is listed after an older cell",
                () if self.is_deleted(write, read) => "had been deleted",
                () if self.is_too_old(write, read) => "had expired",
                () if self.is_pushed_out(write, read) => "had been evicted by newer versions",
                () => {
                    before = write.invoked_micros;
                    continue;
                }
            };
            let explanation = format!("a read of {} returned a cell that {why}: {}", read.key, mutation(write));
            tell(findings, AnomalyKind::StaleRead, Some(write), explanation);
        }
        for write in self.writes.iter().filter(|write| ended(write) < read.from_micros) {
            findings.examined += 1;
            if !read.has(write) && !self.may_be_gone(write, read) {
                let at = seconds(ended(write));
                let explanation =
                    format!("{} was acknowledged at {at}, but is missing from a later read", mutation(write));
                tell(findings, missing, Some(write), explanation);
            }
        }
    }

    /// Reports cells that were present, then observed as deleted, then present again.
    fn judge_returns(&self, reads: Vec<Read<'_>>, back: &mut Findings) {
        for write in &self.writes {
            let seen = reads.iter().filter(|read| read.has(write)).map(|read| read.until_micros).min();
            let there_at = ended(write).min(seen.unwrap_or(u64::MAX));
            let has_vanished = |read: &&Read<'_>| {
                let newer = self.writes.iter().filter(|newer| newer.invoked_micros >= write.invoked_micros);
                let may_be_old =
                    is_aged(read.key) && write.invoked_micros + AGE_MICROS < read.until_micros + SLACK_MICROS;
                read.from_micros > there_at
                    && !read.has(write)
                    && !may_be_old
                    && newer.filter(|newer| read.has(newer)).count() < LATEST as usize
            };
            back.examined += u64::from(reads.iter().any(|read| read.from_micros > there_at));
            let Some(gone) = reads.iter().filter(has_vanished).min_by_key(|read| read.until_micros) else { continue };
            if let Some(again) = reads.iter().find(|read| read.from_micros > gone.until_micros && read.has(write)) {
                let at = seconds(gone.until_micros);
                let kind = AnomalyKind::NonMonotonicRead;
                let operations = [&gone.operations[..], &again.operations, &[write.id]].concat();
                let explanation = format!("{} was observed as deleted at {at}, but has reappeared", mutation(write));
                back.anomalies.push(Anomaly::new(kind, again.key, operations, again.until_micros, explanation));
            }
        }
    }

    /// Whether an acknowledged deletion lies strictly between the write and the read.
    fn is_deleted(&self, write: &Operation, read: &Read<'_>) -> bool {
        self.deletions
            .iter()
            .any(|deletion| ended(write) < deletion.invoked_micros && ended(deletion) < read.from_micros)
    }

    fn is_too_old(&self, write: &Operation, read: &Read<'_>) -> bool {
        is_aged(read.key) && write.invoked_micros + AGE_MICROS + SLACK_MICROS < read.from_micros
    }

    /// Whether enough newer, certainly undeleted versions existed to put the write beyond the version limit.
    fn is_pushed_out(&self, write: &Operation, read: &Read<'_>) -> bool {
        let newer = self.writes.iter().filter(|newer| {
            newer.invoked_micros > write.invoked_micros
                && ended(newer) < read.from_micros
                && !self.may_be_deleted(newer, read)
        });
        // Writes with the same timestamp replace each other, and are one version.
        let versions: BTreeSet<u64> = newer.map(|newer| newer.invoked_micros).collect();
        versions.len() >= LATEST as usize && !is_aged(read.key)
    }

    fn may_be_deleted(&self, write: &Operation, read: &Read<'_>) -> bool {
        let may_follow = |deletion: &&Operation| {
            ended(deletion) > write.invoked_micros && deletion.invoked_micros <= read.until_micros
        };
        self.deletions.iter().any(may_follow)
    }

    /// Whether an acknowledged cell may legitimately be missing from the read.
    fn may_be_gone(&self, write: &Operation, read: &Read<'_>) -> bool {
        let is_newer = |newer: &&&Operation| {
            newer.id != write.id
                && newer.invoked_micros >= write.invoked_micros
                && newer.invoked_micros <= read.until_micros
        };
        let may_be_old = is_aged(read.key) && write.invoked_micros + AGE_MICROS < read.until_micros + SLACK_MICROS;
        may_be_old
            || self.may_be_deleted(write, read)
            || self.writes.iter().filter(is_newer).count() >= LATEST as usize
            // Of two writes with the same timestamp, only one survives.
            || self.writes.iter().any(|same| same.id != write.id && same.invoked_micros == write.invoked_micros)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::operation;
    use super::*;

    /// One write after the other, `v1` at 10 to 19 ms and so on; `-` deletes. Then a read.
    fn judged(key: &str, changes: &[&str], read_at_millis: u64, found: &str) -> (usize, usize) {
        let mut operations = Vec::new();
        for (place, change) in changes.iter().chain([&"?"]).enumerate() {
            let at = (place as u64 + 1) * 10_000;
            let (kind, written, value, at) = match *change {
                "-" => (OperationKind::Delete, None, None, at),
                "?" => (OperationKind::Read, None, Some(found.to_string()), read_at_millis * 1_000),
                written => (OperationKind::Write, Some(written), None, at),
            };
            let operation = operation(place as u32, kind, at..at + 9_000, written, Outcome::Ok { value });
            operations.push(Operation { key: key.to_string(), ..operation });
        }
        let found = check(&History { operations }, &FinalValues::new(), 0);
        (found.stale.anomalies.len(), found.phantom.anomalies.len())
    }

    #[test]
    fn the_last_three_are_there_and_nothing_else() {
        let four = ["v1", "v2", "v3", "v4"];
        for (found, wrong) in [("v4 v3 v2", 0), ("v4 v2", 1), ("v4 v3 v2 v1", 1), ("v3 v4 v2", 1), ("", 3)] {
            assert_eq!(judged("k2", &four, 100, found), (wrong, 0), "{found:?}");
        }
        assert_eq!(judged("k2", &four, 100, "v4 v3 v2 v9"), (0, 1));
    }

    #[test]
    fn what_was_deleted_stays_so_and_what_came_after_is_there() {
        let changes = ["v1", "v2", "-", "v4"];
        for (found, wrong) in [("v4", 0), ("v4 v2", 1), ("", 1)] {
            assert_eq!(judged("k2", &changes, 100, found), (wrong, 0), "{found:?}");
        }
        assert_eq!(judged("k2", &changes, 35, "v2 v1"), (0, 0), "the delete is still in flight");
    }

    #[test]
    fn what_is_kept_by_age_goes_with_it() {
        let five = ["v1", "v2", "v3", "v4", "v5"];
        assert_eq!(judged("k3", &five, 100, "v5 v4 v3"), (0, 0));
        assert_eq!(judged("k3", &five, 3_100, ""), (0, 0));
        assert_eq!(judged("k3", &five, 9_000, "v5"), (1, 0));
        assert_eq!(judged("k3", &five, 9_000, ""), (0, 0));
    }

    #[test]
    fn two_writes_with_one_timestamp_evict_as_one_version() {
        let stale = |third_at| {
            let write =
                |id, at, item| operation(id, OperationKind::Write, at..at + 1, Some(item), Outcome::acknowledged());
            let read = operation(4, OperationKind::Read, 50..51, None, Outcome::Ok { value: Some("d b a".into()) });
            let operations =
                vec![write(0, 1, "a"), write(1, 10, "b"), write(2, third_at, "c"), write(3, 30, "d"), read];
            check(&History { operations }, &FinalValues::new(), 99).stale.anomalies.len()
        };
        assert_eq!([stale(30), stale(20)], [0, 2]);
    }
}
