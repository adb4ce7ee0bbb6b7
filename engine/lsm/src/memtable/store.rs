//! The memtable: one writer at a time, and any number of readers that never wait for it.
//!
//! ```text
//!   insert ─▶ arena    the entry's bytes, written once ──┬─▶ index    a new key's slot, or the node's newest version
//!                                                        └─▶ insertion order ─▶ ordered view, built for scans
//!   get    ─▶ index ─▶ node ─▶ newest version ─▶ older ...     until one is at or below the requested sequence
//!   cursor ─▶ ordered view ─▶ nodes ─▶ their versions
//! ```
//!
//! A lookup costs two cache misses: the slot, and the node with its adjacent version. All versions are kept until the memtable is
//! dropped. Repeated overwrites of a key use memory until the next flush, but do not slow down reads of the newest version. A read at
//! an older sequence walks past the newer versions.
//!
//! The design follows RocksDB (an arena, entries published through pointers), but uses a hash table with lazy sorting instead of a
//! skip list.

use std::sync::Arc;

use bytes::Bytes;

use crate::format::Sequence;
use crate::format::entry::{EntryRef, RangeTombstone, Version};

use super::arena::{Arena, VersionRef};
use super::counters::Counters;
use super::cursor::MemtableCursor;
use super::index::Index;
use super::ordered::{Ordered, Runs};
use super::ranges::Ranges;

pub(crate) use super::counters::Usage;

/// The initial number of slots per hash table shard.
const SLOTS: usize = 16;

/// The newest writes: all versions of all keys, and range tombstones.
#[derive(Debug)]
pub(crate) struct Memtable {
    index: Index,
    ordered: Ordered,
    ranges: Ranges,
    counters: Counters,
    arena: Arena,
}

impl Memtable {
    /// An empty memtable. `capacity_bytes` is a sizing hint, not a limit.
    pub(crate) fn new(capacity_bytes: usize) -> Self {
        Self::with_slots(capacity_bytes, SLOTS)
    }

    /// An empty memtable with `slots` initial slots, a power of two, per hash table shard.
    pub(super) fn with_slots(capacity_bytes: usize, slots: usize) -> Self {
        Self {
            index: Index::new(slots),
            ordered: Ordered::new(),
            ranges: Ranges::default(),
            counters: Counters::default(),
            arena: Arena::new(capacity_bytes),
        }
    }

    /// Inserts a version. A key's sequences must ascend, and `hash` must be its `key_hash`. The version is visible to readers
    /// by the time this returns.
    pub(crate) fn insert(&self, entry: EntryRef<'_>, hash: u64) {
        let mut writer = self.arena.writer();
        let known = self.index.find(&self.arena, entry.key, hash);
        match known {
            Some(node) => writer.insert_version(node, entry),
            None => {
                let node = writer.insert_node(entry, hash);
                self.index.insert(&mut writer, &self.arena, node);
            }
        }
        self.counters.count(&mut writer, &entry, known.is_none());
    }

    /// Deletes a range of keys as of the tombstone's sequence.
    pub(crate) fn insert_range_tombstone(&self, tombstone: RangeTombstone) {
        let mut writer = self.arena.writer();
        self.counters.count_range_tombstone(&mut writer, tombstone.sequence);
        self.ranges.insert(&mut writer, tombstone);
    }

    /// The newest version of a key at or below `at`, ignoring range tombstones. `copy` copies the value.
    #[inline]
    pub(crate) fn get(&self, key: &[u8], hash: u64, at: Sequence, copy: fn(&[u8]) -> Bytes) -> Option<Version> {
        let mut version = self.newest(key, hash)?;
        while version.sequence() > at {
            version = version.older()?;
        }
        Some(Version {
            sequence: version.sequence(),
            value: version.value().map(copy),
            expires_micros: version.expires_micros(),
        })
    }

    /// The highest sequence, at or below `at`, of a range tombstone that covers the key.
    pub(crate) fn covering(&self, key: &[u8], at: Sequence) -> Option<Sequence> {
        self.ranges.covering(key, at)
    }

    /// All range tombstones, by start.
    pub(crate) fn range_tombstones(&self) -> Vec<RangeTombstone> {
        self.ranges.matching(|_| true)
    }

    /// The range tombstones that satisfy `is_wanted`. The others are not copied.
    pub(crate) fn range_tombstones_where(&self, is_wanted: impl Fn(&RangeTombstone) -> bool) -> Vec<RangeTombstone> {
        self.ranges.matching(is_wanted)
    }

    /// A cursor over all versions inserted so far.
    pub(crate) fn cursor(self: &Arc<Self>) -> MemtableCursor {
        MemtableCursor::new(Arc::clone(self), None)
    }

    /// A cursor that yields only each key's newest version at or below `at`.
    pub(crate) fn cursor_at(self: &Arc<Self>, at: Sequence) -> MemtableCursor {
        MemtableCursor::new(Arc::clone(self), Some(at))
    }

    /// Entry counts and sizes.
    pub(crate) fn usage(&self) -> Usage {
        self.counters.usage()
    }

    /// The memory it holds: chunks, hash tables, ordered view, range tombstones.
    pub(crate) fn allocated_bytes(&self) -> usize {
        self.arena.allocated_bytes()
            + self.index.allocated_bytes()
            + self.ordered.allocated_bytes()
            + self.ranges.allocated_bytes()
    }

    pub(super) fn arena(&self) -> &Arena {
        &self.arena
    }

    pub(super) fn runs(&self) -> Runs {
        self.ordered.runs(&self.arena)
    }

    #[inline]
    fn newest(&self, key: &[u8], hash: u64) -> Option<VersionRef<'_>> {
        Some(self.index.find(&self.arena, key, hash)?.newest())
    }
}
