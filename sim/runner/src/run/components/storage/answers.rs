//! Compares the second engine's answers with its shadow, where the engine's own invariants cannot.
//!
//! They do not know what a caller was told, the time at which a value expires, or what a transaction has read.

use std::ops::{Bound, Range, RangeBounds};

use bytes::Bytes;
use engine::world::invariant;
use engine::{Change, ChangeKind, Db, Keyspace, Sequence, Statistics};

use super::Storage;
use super::draw::parts_of;

/// The sequence that reads see now.
pub(super) fn published(db: &Db) -> Sequence {
    db.shadow().map_or(Sequence(0), |(_, published)| published)
}

/// A key's value in the default keyspace; `None` if that is not known.
fn written(db: &Db, key: &[u8], at: Sequence) -> Option<Option<Bytes>> {
    db.shadow().filter(|_| db.own_keyspace() == Keyspace::DEFAULT)?.0.value(key, at)
}

/// The entries of the default keyspace that never expire.
fn lasting(db: &Db, at: Sequence) -> Option<Vec<(Bytes, Bytes)>> {
    let entries = db.shadow()?.0.entries(&[], &[], at)?;
    Some(entries.into_iter().filter(|(_, value)| never_expires(value)).collect())
}

pub(super) fn never_expires(value: &[u8]) -> bool {
    parts_of(value).1 == 0
}

fn require(holds: bool, otherwise: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise()) }
}

/// A write was acknowledged at `Durability::Always`.
pub(super) fn check_durable(db: &Db, sequence: Sequence) {
    let Some((shadow, _)) = db.shadow() else { return };
    invariant("an engine's acknowledged write is durable", || {
        require(shadow.promised() >= sequence, || format!("write {} has not been synced", sequence.0))
    });
}

pub(super) fn check_visible(db: &Db, sequence: Sequence) {
    invariant("an engine's acknowledged write can be read", || {
        require(db.snapshot().sequence() >= sequence, || format!("a new snapshot lacks write {}", sequence.0))
    });
}

/// A transaction that began at `began` has committed one write at `committed`, although it depends on `range`.
pub(super) fn check_isolated(db: &Db, range: &(Bound<Bytes>, Bound<Bytes>), began: Sequence, committed: Sequence) {
    let (Some(then), Some(now)) = (lasting(db, began), lasting(db, Sequence(committed.0 - 1))) else { return };
    invariant("an engine's transaction commits only without a conflict", || {
        // A key that was written or deleted meanwhile. An expired value and a deletion may leave no trace.
        let changed = now.iter().find(|entry| range.contains(&entry.0) && !then.contains(entry));
        let is_deleted = |key: &Bytes| written(db, key, Sequence(committed.0 - 1)) == Some(None);
        let deleted = || then.iter().find(|(key, _)| range.contains(key) && is_deleted(key));
        changed.or_else(deleted).map_or(Ok(()), |(key, _)| {
            Err(format!("key {} changed between sequences {} and {}", key.escape_ascii(), began.0, committed.0))
        })
    });
}

/// A transaction that began at `began`, and has made one write, has scanned `range`.
pub(super) fn check_own_scan(
    db: &Db,
    began: Sequence,
    range: &(Bound<Bytes>, Bound<Bytes>),
    (key, value): (Bytes, Option<Bytes>),
    mut found: Vec<(Bytes, Bytes)>,
) {
    let Some(mut expected) = lasting(db, began) else { return };
    expected.retain(|(other, _)| *other != key);
    expected.extend(value.map(|value| (key, value)));
    expected.retain(|(key, _)| range.contains(key));
    expected.sort_unstable();
    found.retain(|(_, value)| never_expires(value));
    invariant("an engine's transaction reads its snapshot and its own writes", || {
        require(found == expected, || format!("a scan of {range:?} at sequence {} differs", began.0))
    });
}

/// An engine that was opened at `opened` has been closed.
pub(super) fn check_statistics(opened: &Statistics, closed: &Statistics) {
    invariant("an engine's statistics agree with each other", || {
        let written = closed.sequence.0 - opened.sequence.0;
        let of_writes =
            [closed.batches_committed, closed.wal_appends, closed.wal_bytes_written, closed.user_bytes_written];
        let agree = closed.operations_committed - opened.operations_committed == written
            && (written == 0 || !of_writes.contains(&0))
            && closed.gets_found <= closed.gets
            && [&closed.flushes, &closed.compactions].iter().all(|merges| merges.entries_dropped <= merges.entries_in);
        require(agree, || format!("{closed:?} after {written} writes"))
    });
}

/// A paged scan, a checkpoint or a restored backup of sequence `at` has these entries that never expire.
pub(super) fn check_copy(db: &Db, at: Sequence, found: &[(Bytes, Bytes)]) {
    let Some(expected) = lasting(db, at) else { return };
    invariant("a paged scan or a copy of an engine has all that was written", || {
        let differs = expected.iter().chain(found).find(|entry| expected.contains(entry) != found.contains(entry));
        differs.map_or(Ok(()), |(key, _)| Err(format!("key {} differs at sequence {}", key.escape_ascii(), at.0)))
    });
}

/// A call has delivered `count` changes, none if it failed, and has moved a change stream from `before` to `after`.
pub(super) fn check_position(before: Sequence, count: usize, after: Sequence) {
    invariant("an engine's change stream passes only what it has delivered", || {
        require(after.0 == before.0 + count as u64, || {
            format!("{count} changes move it from {} to {}", before.0, after.0)
        })
    });
}

/// A change stream at `position` has returned `changes`, in a call that began when `last` was published.
pub(super) fn check_changes(db: &Db, position: Sequence, last: Sequence, changes: &[Change]) {
    invariant("an engine's change stream has every write, in order", || {
        require(!changes.is_empty() || position > last, || format!("it ends before write {}", position.0))?;
        changes.iter().zip(position.0..).try_for_each(|(change, sequence)| {
            let (key, value) = match &change.what {
                ChangeKind::Put { key, value, .. } => (key, Some(value.clone())),
                ChangeKind::Delete { key } | ChangeKind::DeleteRange { start: key, .. } => (key, None),
            };
            let known = written(db, key, change.sequence).filter(|_| change.keyspace == Keyspace::DEFAULT);
            require(change.sequence.0 == sequence && known.is_none_or(|known| known == value), || {
                format!("it returns another change for write {sequence}")
            })
        })
    });
}

impl Storage {
    pub(super) fn check_not_rejected(&self, value: &[u8]) {
        let (number, _) = parts_of(value);
        invariant("a write that an engine has rejected is never read", || {
            require(!self.lock().rejected.contains(&number), || format!("value {number} is read"))
        });
    }

    /// A read at sequence `at` has judged expiry at some time in `wall`, and has found `found`.
    pub(super) fn check_read(&self, db: &Db, key: &[u8], at: Sequence, wall: Range<u64>, found: Option<&Bytes>) {
        found.into_iter().for_each(|value| self.check_not_rejected(value));
        let Some(expected) = written(db, key, at) else { return };
        invariant("an engine's value is read until it expires", || {
            let expires = expected.as_ref().map_or(0, |value| parts_of(value).1);
            let is_right = match expires {
                0 => found == expected.as_ref(),
                _ if !self.trusts_clock => true,
                _ if found.is_some() => expires >= wall.start,
                _ => expires <= wall.end,
            };
            require(is_right, || {
                let read = if found.is_some() { "a value" } else { "nothing" };
                format!(
                    "key {} at sequence {} reads {read} at {wall:?}, and expires at {expires}",
                    key.escape_ascii(),
                    at.0
                )
            })
        });
    }
}
