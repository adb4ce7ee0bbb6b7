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
struct Floor {
    invoked: u64,
    known_by: u32,
}

#[derive(Debug, Clone, Copy, Default)]
struct Floors {
    read: Option<Floor>,
    written: Option<Floor>,
}

/// Checks every successful read of every session.
pub fn check(index: &Index<'_>) -> SessionFindings {
    let mut findings = SessionFindings::default();
    for key in &index.keys {
        let mut entries: Vec<&Entry> = key.entries.iter().collect();
        // Sort by id, because a session's operations may begin in the same microsecond.
        entries.sort_by_key(|entry| entry.id);
        let mut sessions: BTreeMap<u32, Floors> = BTreeMap::new();
        for entry in entries {
            let floors = sessions.entry(entry.session).or_default();
            match entry.role {
                Role::Install if entry.is_acknowledged_install() => raise(&mut floors.written, entry.invoked, entry.id),
                Role::Install => {}
                Role::Read => read(index, key, entry, floors, &mut findings),
            }
        }
    }
    SessionFindings {
        monotonic_reads: findings.monotonic_reads.sorted(),
        read_your_writes: findings.read_your_writes.sorted(),
    }
}

fn raise(floor: &mut Option<Floor>, invoked: u64, known_by: u32) {
    if floor.is_none_or(|floor| floor.invoked < invoked) {
        *floor = Some(Floor { invoked, known_by });
    }
}

/// Checks a read against its session's floors, then raises the read floor.
fn read(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, floors: &mut Floors, findings: &mut SessionFindings) {
    if read.value != ABSENT && key.sources_until(read.value, read.completed).is_empty() {
        return;
    }
    let older_than = |floor: Floor| key.is_older(read.value, read.completed, floor.invoked);
    if let Some(floor) = floors.read {
        findings.monotonic_reads.examined += 1;
        if older_than(floor) {
            findings.monotonic_reads.anomalies.push(went_back(index, key, read, floor));
        }
    }
    if let Some(floor) = floors.written {
        findings.read_your_writes.examined += 1;
        if older_than(floor) {
            findings.read_your_writes.anomalies.push(missed(index, key, read, floor));
        }
    }
    if let Some(invoked) = source_invoked(key, read, floors) {
        raise(&mut floors.read, invoked, read.id);
    }
}

/// The earliest possible invocation time of the write that a read observed; `None` if the read may have observed the key's
/// initial absence.
fn source_invoked(key: &KeyIndex<'_>, read: &Entry, floors: &Floors) -> Option<u64> {
    let sources = key.sources_until(read.value, read.completed);
    let known = floors.read.into_iter().chain(floors.written).map(|floor| floor.invoked).max();
    // The floors exclude older sources. If they exclude all sources, the read is a violation and they are ignored.
    match known {
        Some(known) if !key.is_older(read.value, read.completed, known) => {
            key.first_source_not_older(read.value, known).map(|source| source.invoked)
        }
        _ if read.value == ABSENT => None,
        _ => sources.first().map(|source| source.invoked),
    }
}

fn went_back(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, floor: Floor) -> Anomaly {
    let operation = index.operation(read.id);
    let before = index.operation(floor.known_by);
    let explanation = format!(
        "session {}: {} {}, after its {} had {}, which is newer",
        read.session,
        asked(operation),
        seen(operation),
        asked(before),
        seen(before),
    );
    anomaly(AnomalyKind::NonMonotonicRead, key, read, floor, explanation)
}

fn missed(index: &Index<'_>, key: &KeyIndex<'_>, read: &Entry, floor: Floor) -> Anomaly {
    let operation = index.operation(read.id);
    let own = index.operation(floor.known_by);
    let explanation = format!(
        "session {}: {} {}, which is older than {}, its own write, acknowledged at {}",
        read.session,
        asked(operation),
        seen(operation),
        mutation(own),
        seconds(own.completed_micros.unwrap_or(own.invoked_micros)),
    );
    anomaly(AnomalyKind::MissedOwnWrite, key, read, floor, explanation)
}

fn anomaly(kind: AnomalyKind, key: &KeyIndex<'_>, read: &Entry, floor: Floor, explanation: String) -> Anomaly {
    Anomaly {
        kind,
        key: key.key.to_string(),
        operations: vec![read.id, floor.known_by],
        at_micros: read.completed,
        behind_micros: None,
        explanation,
    }
}
