//! Detects deleted values that reappear.
//!
//! ```text
//!   write v12   ├────┤
//!   delete             ├──────┤  acknowledged
//!   read                            ├───────┤ absent       correct
//!   read                                        ├─────┤ = v12     resurrected: written before the delete, read after it
//! ```
//!
//! A read result or final value is resurrected if an acknowledged delete lies between all its possible writers and the read.
//! Such a read is also stale, but it is reported separately because its causes differ: a tombstone was dropped while an older value
//! remained in an uncompacted sorted run, or on a replica that missed the delete.

use super::describe::{asked, seconds};
use super::index::{ABSENT, Entry, Index, KeyIndex, Role};
use super::lost_writes::FinalValues;
use super::stale_reads::newest_by_completion;
use super::{Anomaly, AnomalyKind, Findings};

/// Checks every successful read of a value, and the final values in `last`, read at `read_micros`. A read counts as examined
/// if a delete of its key was acknowledged before it.
pub fn check(index: &Index<'_>, last: &FinalValues, read_micros: u64) -> Findings {
    let mut findings = Findings::default();
    for (number, key) in index.keys.iter().enumerate() {
        let deletes = newest_by_completion(key, |install| install.value == ABSENT);
        let delete_before = |micros: u64| {
            let count = deletes.partition_point(|delete| delete.completed < micros);
            deletes[..count].last().map(|delete| delete.install)
        };
        for read in key.entries.iter().filter(|entry| entry.role == Role::Read && entry.value != ABSENT) {
            let Some(delete) = delete_before(read.invoked) else { continue };
            findings.examined += 1;
            if is_risen(key, read.value, read.completed, &delete) {
                let anomaly = risen(index, key, read.value, read.completed, &delete);
                let mut operations = vec![read.id];
                operations.extend(anomaly.operations);
                let explanation = format!("{} {}", asked(index.operation(read.id)), anomaly.explanation);
                findings.anomalies.push(Anomaly { operations, explanation, ..anomaly });
            }
        }
        let held = last.get(key.key).and_then(|value| value.as_deref()).and_then(|value| index.value(number, value));
        let (Some(value), Some(delete)) = (held, delete_before(read_micros)) else { continue };
        findings.examined += 1;
        if is_risen(key, value, read_micros, &delete) {
            let anomaly = risen(index, key, value, read_micros, &delete);
            let explanation = format!("after the run, {} {}", key.key, anomaly.explanation);
            findings.anomalies.push(Anomaly { explanation, ..anomaly });
        }
    }
    findings.sorted()
}

/// Whether all possible writers of the value completed before the delete was invoked. A value with no writer is a
/// phantom, which other checks report.
fn is_risen(key: &KeyIndex<'_>, value: u32, seen: u64, delete: &Entry) -> bool {
    !key.sources_until(value, seen).is_empty() && key.is_older(value, seen, delete.invoked)
}

/// The anomaly without the read that shows it.
fn risen(index: &Index<'_>, key: &KeyIndex<'_>, value: u32, seen: u64, delete: &Entry) -> Anomaly {
    let source = key.sources_until(value, seen).last().expect("a resurrected value has a source write");
    let written = index.operation(source.id).written.as_deref().unwrap_or_default();
    let explanation = format!(
        "holds {written}, written at {}, although a delete that began at {} was acknowledged at {}",
        seconds(source.invoked),
        seconds(delete.invoked),
        seconds(delete.completed),
    );
    Anomaly::new(AnomalyKind::Resurrection, key.key, vec![delete.id, source.id], seen, explanation)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use stormglass_world::Rng;

    use super::super::tests::{Draft, LAST_MICROS, Scribble, UNKNOWN, completed, culprits, sources};
    use super::*;
    use crate::history::{History, Operation, OperationKind, Outcome};

    fn judge(history: &History, last: Option<&str>) -> Findings {
        let last = FinalValues::from([("k".to_string(), last.map(str::to_string))]);
        check(&Index::of(history), &last, LAST_MICROS)
    }

    #[test]
    fn a_deleted_value_that_is_read_again_is_a_resurrection_with_its_delete_time() {
        let mut draft = Draft::default();
        draft.write(1, "k", "v1", 0..10).delete(1, "k", 20..30);
        draft.read(2, "k", None, 40..50).read(3, "k", Some("v1"), 60..70);
        let findings = judge(&draft.finish(), Some("v1"));
        assert_eq!(findings.examined, 2, "the last read and the final value");
        let [read, end] = &findings.anomalies[..] else { panic!("{findings:?}") };
        assert_eq!((read.kind, &read.operations[..]), (AnomalyKind::Resurrection, &[3, 1, 0][..]));
        assert_eq!(
            read.explanation,
            "read of k at 0.00006 s through n3 holds v1, written at 0.0 s, although a delete that began at 0.00002 s was \
             acknowledged at 0.00003 s"
        );
        assert_eq!(end.operations, [1, 0]);
    }

    #[test]
    fn a_write_that_may_follow_the_delete_is_not_a_resurrection() {
        let mut draft = Draft::default();
        draft.write(1, "k", "v1", 0..25).delete(2, "k", 20..30).read(3, "k", Some("v1"), 40..50);
        assert_eq!(judge(&draft.finish(), Some("v1")).anomalies, [], "write and delete overlap");
        let mut draft = Draft::default();
        draft.write(1, "k", "v1", 0..10).ended(UNKNOWN).delete(2, "k", 20..30).read(3, "k", Some("v1"), 40..50);
        assert_eq!(judge(&draft.finish(), None).anomalies, [], "an unknown write may land at any time");
        let mut draft = Draft::default();
        draft.write(1, "k", "v1", 0..10).delete(2, "k", 20..30).ended(UNKNOWN).read(3, "k", Some("v1"), 40..50);
        let findings = judge(&draft.finish(), None);
        assert_eq!((findings.examined, findings.anomalies), (0, Vec::new()), "the outcome of the delete is unknown");
    }

    #[test]
    fn resurrections_match_the_definition() {
        let mut rng = Rng::from_seed(17);
        let mut found = 0;
        for _ in 0..20_000 {
            let history = Scribble::UNIQUE.draw(&mut rng);
            let mut expected = BTreeSet::new();
            for read in history.operations.iter().filter(|one| one.kind == OperationKind::Read) {
                let Outcome::Ok { value: Some(value) } = &read.outcome else { continue };
                let writes = sources(&history, Some(value), completed(read));
                let deletes = history.operations.iter().filter(|one| one.kind == OperationKind::Delete);
                let is_between = |delete: &&Operation| {
                    completed(delete) < read.invoked_micros
                        && writes.iter().all(|write| completed(write) < delete.invoked_micros)
                };
                if !writes.is_empty() && deletes.filter(is_between).count() > 0 {
                    expected.insert(read.id);
                }
            }
            assert_eq!(culprits(&judge(&history, None)), expected, "{history:?}");
            found += expected.len();
        }
        assert!(found > 30, "too few anomalies for a meaningful test: {found}");
    }
}
