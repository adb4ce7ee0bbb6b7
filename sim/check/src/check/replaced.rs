//! Checks that a value that a session observed and then overwrote never returns, despite clock skew (Terry et al. 1994).
//!
//! ```text
//!   others     write v1 ├──┤                                                     final value = v1: v2 is lost
//!   session                   ├ read = v1 ┤   write v2 ├──┤   ├ read = v1 ┤      v1 was replaced
//! ```
//!
//! Under last-write-wins, clock skew decides between causally unrelated writes. A write must still win over any write that its client had
//! observed, because its version exceeds all versions the client has seen. This check applies to sessions that track versions.
//!
//! A value counts as replaced if all its possible writers completed before the new write was invoked; a write still in flight may
//! be assigned another version. Absence has no version and is ignored.

use std::collections::{BTreeMap, BTreeSet};

use super::describe::{asked, mutation, seen};
use super::index::{ABSENT, Index, KeyIndex, Role};
use super::lost_writes::FinalValues;
use super::{Anomaly, AnomalyKind, Findings};

/// One session's observations of a key.
#[derive(Debug, Default)]
struct Known {
    /// Values that it has read or written.
    present: BTreeSet<u32>,
    /// Values that it observed and then replaced, each with the replacing write.
    replaced: BTreeMap<u32, u32>,
}

/// Checks each session's reads after it replaced a value, and the final values, read at `last_micros`.
pub fn check(index: &Index<'_>, last: &FinalValues, last_micros: u64) -> Findings {
    let mut findings = Findings::default();
    for (number, key) in index.keys.iter().enumerate() {
        let mut entries: Vec<_> = key.entries.iter().collect();
        entries.sort_by_key(|entry| entry.id);
        let mut sessions: BTreeMap<u32, Known> = BTreeMap::new();
        for entry in entries {
            let known = sessions.entry(entry.session).or_default();
            if entry.role == Role::Read {
                findings.examined += u64::from(!known.replaced.is_empty());
                if let Some(by) = known.replaced.get(&entry.value) {
                    findings.anomalies.push(returned(index, key, entry.id, *by));
                }
            } else if entry.is_acknowledged_install() {
                let is_over = |value: &u32| key.is_older(*value, u64::MAX, entry.invoked);
                let present = std::mem::take(&mut known.present).into_iter();
                let (over, left): (BTreeSet<u32>, _) =
                    present.partition(|value| *value != entry.value && is_over(value));
                known.present = left;
                known.replaced.extend(over.into_iter().map(|value| (value, entry.id)));
            }
            if entry.value != ABSENT {
                known.present.insert(entry.value);
            }
        }
        let Some(Some(value)) = last.get(key.key) else { continue };
        let replaced = |known: &Known| known.replaced.get(&index.value(number, value)?).copied();
        findings.examined += u64::from(sessions.values().any(|known| !known.replaced.is_empty()));
        if let Some(by) = sessions.values().find_map(replaced) {
            findings.anomalies.push(remained(index, key, value, (by, last_micros)));
        }
    }
    findings.sorted()
}

fn returned(index: &Index<'_>, key: &KeyIndex<'_>, read: u32, by: u32) -> Anomaly {
    let (read, write) = (index.operation(read), index.operation(by));
    let sentence = format!(
        "session {}: {} {}, which it had seen before and replaced by {}",
        read.session,
        asked(read),
        seen(read),
        mutation(write),
    );
    let at_micros = read.completed_micros.unwrap_or(read.invoked_micros);
    Anomaly::new(AnomalyKind::MissedOwnWrite, key.key, vec![read.id, by], at_micros, sentence)
}

fn remained(index: &Index<'_>, key: &KeyIndex<'_>, value: &str, (by, at_micros): (u32, u64)) -> Anomaly {
    let write = index.operation(by);
    let sentence = format!(
        "{} ends as {value}, which session {} had seen before and replaced by {}",
        key.key,
        write.session,
        mutation(write),
    );
    Anomaly::new(AnomalyKind::LostWrite, key.key, vec![by], at_micros, sentence)
}

#[cfg(test)]
mod tests {
    use super::super::tests::{Draft, UNKNOWN};
    use super::*;

    fn anomalies(draft: impl FnOnce(&mut Draft), last: Option<&str>) -> usize {
        let mut drafted = Draft::default();
        draft(&mut drafted);
        let last = FinalValues::from([("k".to_string(), last.map(str::to_string))]);
        check(&Index::of(&drafted.finish()), &last, 1_000).anomalies.len()
    }

    fn replace(draft: &mut Draft) {
        draft.write(1, "k", "v1", 10..20).read(2, "k", Some("v1"), 30..40).write(2, "k", "v2", 50..60);
    }

    #[test]
    fn what_a_session_has_seen_and_replaced_does_not_return() {
        assert_eq!([Some("v2"), None, Some("v1")].map(|last| anomalies(replace, last)), [0, 0, 1]);
        let returns = |draft: &mut Draft| {
            replace(draft);
            draft.read(2, "k", Some("v1"), 70..80);
        };
        assert_eq!(anomalies(returns, Some("v2")), 1);
    }

    #[test]
    fn what_it_has_not_seen_or_what_is_still_on_its_way_may_win() {
        let unseen = |draft: &mut Draft| {
            draft.write(1, "k", "v1", 10..20).write(2, "k", "v2", 50..60).read(2, "k", Some("v1"), 70..80);
        };
        assert_eq!(anomalies(unseen, Some("v1")), 0);
        let on_its_way = |draft: &mut Draft| {
            draft.write(1, "k", "v1", 10..20).ended(UNKNOWN).read(2, "k", Some("v1"), 30..40);
            draft.write(2, "k", "v2", 50..60).read(2, "k", Some("v1"), 70..80);
        };
        assert_eq!(anomalies(on_its_way, Some("v1")), 0);
    }
}
