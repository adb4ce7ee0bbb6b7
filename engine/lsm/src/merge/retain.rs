//! Version retention: a pure, per-entry decision on whether a flush or compaction keeps a version.
//!
//! ```text
//!   snapshots        4        8                  now
//!   versions   2 ●   3 ●   6 ●   7 ●   9 ●
//!   kept           ● 3 (for 4)   ● 7 (for 8)  ● 9 (for now)         no reader can see 2 or 6
//! ```
//!
//! A tombstone is dropped only if no older version can exist below the output and no live snapshot is older than it. Entries must
//! arrive in cursor order: key ascending, newest version first.

use super::Stripes;
use crate::format::Sequence;
use crate::format::entry::EntryRef;

/// The snapshots and other conditions that determine which versions to keep.
#[derive(Debug, Clone, Default)]
pub(crate) struct Readers {
    /// The sequences at which snapshots read, ascending.
    pub(crate) snapshots: Vec<Sequence>,
    /// Whether the merge is bottommost: no older version of its keys can exist outside its inputs.
    pub(crate) is_bottom: bool,
    /// Entries that expire at or before this wall time have expired for every reader; 0 for none.
    pub(crate) expired_until_micros: u64,
}

/// Why an entry was not kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dropped {
    /// A newer version hides it from every reader.
    Superseded,
    /// A range tombstone hides it from every reader.
    RangeDeleted,
    /// A tombstone with nothing left to hide.
    Tombstone,
    /// It expired, and hides nothing.
    Expired,
}

impl Readers {
    /// The oldest snapshot at or after `sequence`, or `u64::MAX` (future readers) if there is none.
    pub(crate) fn first_reader(&self, sequence: Sequence) -> Sequence {
        let index = self.snapshots.partition_point(|snapshot| *snapshot < sequence);
        self.snapshots.get(index).copied().unwrap_or(Sequence(u64::MAX))
    }

    /// Whether every reader that sees `sequence` also sees `newer`.
    fn is_hidden(&self, sequence: Sequence, newer: Sequence) -> bool {
        self.first_reader(sequence) >= newer
    }

    /// Whether a tombstone with this sequence can be dropped.
    pub(crate) fn is_tombstone_done(&self, sequence: Sequence) -> bool {
        self.is_bottom && self.snapshots.first().is_none_or(|oldest| sequence <= *oldest)
    }
}

/// Applies the retention rules to a stream of entries.
#[derive(Debug)]
pub(crate) struct Retain<'a> {
    readers: &'a Readers,
    tombstones: &'a Stripes,
    key: Vec<u8>,
    /// The sequence of the previous version of `key`.
    newer: Option<Sequence>,
}

impl<'a> Retain<'a> {
    pub(crate) fn new(readers: &'a Readers, tombstones: &'a Stripes) -> Self {
        Self { readers, tombstones, key: Vec::new(), newer: None }
    }

    /// Returns `None` to keep `entry`, the next in cursor order, or the reason to drop it.
    pub(crate) fn decide(&mut self, entry: &EntryRef<'_>) -> Option<Dropped> {
        let newer = if self.key == entry.key { self.newer } else { None };
        if newer.is_none() {
            self.key.clear();
            self.key.extend_from_slice(entry.key);
        }
        assert!(newer.is_none_or(|newer| newer > entry.sequence), "versions of a key came out of order");
        self.newer = Some(entry.sequence);
        if newer.is_some_and(|newer| self.readers.is_hidden(entry.sequence, newer)) {
            return Some(Dropped::Superseded);
        }
        // A tombstone hides it from every reader if it is newer and in the same stripe.
        let reader = self.readers.first_reader(entry.sequence);
        if self.tombstones.covering(entry.key, reader).is_some_and(|deleted| deleted > entry.sequence) {
            return Some(Dropped::RangeDeleted);
        }
        if !self.readers.is_tombstone_done(entry.sequence) {
            return None;
        }
        let expired = entry.expires_micros != 0 && entry.expires_micros <= self.readers.expired_until_micros;
        match entry.value {
            None => Some(Dropped::Tombstone),
            Some(_) if expired => Some(Dropped::Expired),
            Some(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decide(readers: &Readers, tombstones: &Stripes, entries: &[(&str, u64, Option<&str>)]) -> Vec<Option<Dropped>> {
        let mut retain = Retain::new(readers, tombstones);
        let decide = |(key, sequence, value): &(&str, u64, Option<&str>)| {
            let (key, value) = (key.as_bytes(), value.map(str::as_bytes));
            retain.decide(&EntryRef { key, sequence: Sequence(*sequence), value, expires_micros: 0 })
        };
        entries.iter().map(decide).collect()
    }

    fn readers(snapshots: &[u64], is_bottom: bool) -> Readers {
        Readers {
            snapshots: snapshots.iter().map(|sequence| Sequence(*sequence)).collect(),
            is_bottom,
            expired_until_micros: 0,
        }
    }

    #[test]
    fn every_snapshot_keeps_the_version_it_reads_and_no_other() {
        let entries = [("a", 9, Some("")), ("a", 7, Some("")), ("a", 6, Some("")), ("a", 3, Some("")), ("a", 2, None)];
        let found = decide(&readers(&[4, 8], false), &Stripes::default(), &entries);
        let gone = Some(Dropped::Superseded);
        assert_eq!(found, [None, None, gone, None, gone]);
    }

    #[test]
    fn a_tombstone_goes_only_at_the_bottom_and_only_when_no_older_snapshot_lives() {
        let entries = [("a", 5, None)];
        let gone = vec![Some(Dropped::Tombstone)];
        assert_eq!(decide(&readers(&[], false), &Stripes::default(), &entries), [None]);
        assert_eq!(decide(&readers(&[], true), &Stripes::default(), &entries), gone);
        assert_eq!(decide(&readers(&[4], true), &Stripes::default(), &entries), [None], "a snapshot reads below it");
        assert_eq!(decide(&readers(&[5], true), &Stripes::default(), &entries), gone);
    }

    #[test]
    fn a_snapshot_below_a_tombstone_keeps_the_value_and_the_tombstone() {
        let entries = [("a", 5, None), ("a", 3, Some("x"))];
        assert_eq!(decide(&readers(&[4], true), &Stripes::default(), &entries), [None, None]);
        let found = decide(&readers(&[6], true), &Stripes::default(), &entries);
        assert_eq!(found, [Some(Dropped::Tombstone), Some(Dropped::Superseded)]);
    }
}
