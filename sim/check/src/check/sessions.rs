//! Checks two session guarantees: monotonic reads and read your writes (Terry et al. 1994).
//!
//! ```text
//!   others     write v1 ├──┤        write v2 ├──────────────────┤
//!   session                                    ├ read = v2 ┤      ├ read = v1 ┤      v1 is older than v2: not monotonic
//!
//!   session    write v3 ├──┤   ├ read = v1 ┤                                         v1 is older than v3: missed
//! ```
//!
//! For each session and key, the check tracks the latest invocation time among the writes that the session observed, and among its own
//! acknowledged writes. A read violates a guarantee if all possible writers of its result completed strictly before that time.
//! Reading an absent key is also an observation, attributed to a delete that is not older than the session's earlier observations.
//! A session's operations are in history order.
//!
//! `stale_reads` reports phantoms.

use std::collections::BTreeMap;

use super::describe::{asked, mutation, seconds, seen};
use super::index::{ABSENT, Entry, Index, KeyIndex, Role};
use super::{Anomaly, AnomalyKind, Findings};

/// The findings of the session checks.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SessionFindings {
    /// Monotonic reads. Examines reads of keys on which the session had observed a write or delete.
    pub monotonic_reads: Findings,
    /// Read your writes. Examines reads of keys on which the session had an acknowledged write or delete.
    pub read_your_writes: Findings,
}

/// A lower bound on the invocation time of the newest write that a session observed on a key, and the operation that observed it.
#[derive(Debug, Clone, Copy)]
struct Watermark {
    invoked: u64,
    known_by: u32,
}

#[derive(Debug, Clone, Copy, Default)]
struct SessionWatermarks {
    read: Option<Watermark>,
    written: Option<Watermark>,
}

/// Checks every successful read of every session.
pub fn check(index: &Index<'_>) -> SessionFindings {
    let mut findings = SessionFindings::default();
    for key in &index.keys {
        let mut entries: Vec<&Entry> = key.entries.iter().collect();
        // Sort by id, because a session's operations may begin in the same microsecond.
        entries.sort_by_key(|entry| entry.id);
        let mut sessions: BTreeMap<u32, SessionWatermarks> = BTreeMap::new();
        for entry in entries {
            let watermarks = sessions.entry(entry.session).or_default();
            match entry.role {
                Role::Install if entry.is_acknowledged_install() => {
                    raise(&mut watermarks.written, entry.invoked, entry.id)
                }
                Role::Install => {}
                Role::Read => read(index, key, entry, watermarks, &mut findings),
            }
        }
    }
    SessionFindings {
        monotonic_reads: findings.monotonic_reads.sorted(),
        read_your_writes: findings.read_your_writes.sorted(),
    }
}

fn raise(watermark: &mut Option<Watermark>, invoked: u64, known_by: u32) {
    if watermark.is_none_or(|watermark| watermark.invoked < invoked) {
        *watermark = Some(Watermark { invoked, known_by });
    }
}

/// Checks a read against its session's watermarks, then raises the read watermark.
fn read(
    index: &Index<'_>,
    key: &KeyIndex<'_>,
    read: &Entry,
    watermarks: &mut SessionWatermarks,
    findings: &mut SessionFindings,
) {
    if read.value != ABSENT && key.sources_until(read.value, read.completed).is_empty() {
        return;
    }
    let older_than = |watermark: Watermark| key.is_older(read.value, read.completed, watermark.invoked);
    if let Some(watermark) = watermarks.read {
        findings.monotonic_reads.examined += 1;
        if older_than(watermark) {
            findings.monotonic_reads.anomalies.push(went_back(index, key, read, watermark));
        }
    }
    if let Some(watermark) = watermarks.written {
        findings.read_your_writes.examined += 1;
        if older_than(watermark) {
            findings.read_your_writes.anomalies.push(missed(index, key, read, watermark));
        }
    }
    if let Some(invoked) = source_invoked(key, read, watermarks) {
        raise(&mut watermarks.read, invoked, read.id);
    }
}

/// The earliest possible invocation time of the write that a read observed; `None` if the read may have observed the key's
/// initial absence.
fn source_invoked(key: &KeyIndex<'_>, read: &Entry, watermarks: &SessionWatermarks) -> Option<u64> {
    let sources = key.sources_until(read.value, read.completed);
    let known = watermarks.read.into_iter().chain(watermarks.written).map(|watermark| watermark.invoked).max();
    // The watermarks exclude older sources. If they exclude all sources, the read is a violation and they are ignored.
    match known {
        Some(known) if !key.is_older(read.value, read.completed, known) => {
            key.first_source_not_older(read.value, known).map(|source| source.invoked)
        }
        _ if read.value == ABSENT => None,
        _ => sources.first().map(|source| source.invoked),
    }
}

fn went_back(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, watermark: Watermark) -> Anomaly {
    let operation = index.operation(read.id);
    let before = index.operation(watermark.known_by);
    let explanation = format!(
        "session {}: {} {}, after its {} had {}, which is newer",
        read.session,
        asked(operation),
        seen(operation),
        asked(before),
        seen(before),
    );
    Anomaly::new(AnomalyKind::NonMonotonicRead, key.key, vec![read.id, watermark.known_by], read.completed, explanation)
}

fn missed(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, watermark: Watermark) -> Anomaly {
    let operation = index.operation(read.id);
    let own = index.operation(watermark.known_by);
    let explanation = format!(
        "session {}: {} {}, which is older than {}, its own write, acknowledged at {}",
        read.session,
        asked(operation),
        seen(operation),
        mutation(own),
        seconds(own.completed_micros.unwrap_or(own.invoked_micros)),
    );
    Anomaly::new(AnomalyKind::MissedOwnWrite, key.key, vec![read.id, watermark.known_by], read.completed, explanation)
}
