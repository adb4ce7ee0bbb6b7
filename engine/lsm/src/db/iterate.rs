//! Range scans: merges all sources of a view and yields the visible version of each key.
//!
//! ```text
//!   merged     a9 a3†  b7     c4† c2     d8        († tombstone)
//!   at 8          a3†  b7     c4†        d8        the newest version of each key at or below 8
//!   yields             b7                d8
//! ```
//!
//! A key may have many versions (in tables, one per snapshot). After skipping a few, the iterator seeks to the next key.
//!
//! Range tombstones, usually none, are collected from all sources when the iterator is created. The iterator pins its view, so its
//! data does not change and files that are unlinked in the meantime stay readable.

use std::ops::Bound;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;

use super::Entry;
use super::core::View;
use super::shadow::{ScanCheck, Shadowed};
use crate::cost::ReadCost;
use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::{EntryRef, RangeTombstone};
use crate::limits::KEYSPACE_BYTES;
use crate::memtable::Memtable;
use crate::merge::{Fragments, MergeCursor};
use crate::table::CursorSettings;
use crate::version::{RunCursor, Source};
use crate::world::{Limit, WallTime};

/// The maximum number of entries examined in one step.
const STEP_ENTRIES: Limit<usize> = Limit::new("entries in a step of an iterator", 1024, 1);

/// How many versions of a key are skipped one by one before seeking to the next key.
const PASSED_MOST: Limit<u32> = Limit::new("versions skipped before a seek", 16, 1);

/// The direction of a range scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Direction {
    /// From the first key to the last.
    #[default]
    Forward,
    /// From the last key to the first.
    Backward,
}

/// Cache and readahead options for a range scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IterateOptions {
    /// Whether to add the blocks read to the block cache. Turn this off for one-off full scans. Without readahead, a full
    /// S3-FIFO cache admits only a sample of the blocks that a scan passes through.
    pub fill_cache: bool,
    /// Bytes to read at once from each sorted run. With 0, a scan waits for one block at a time, and reads ahead only what the
    /// page cache holds.
    pub readahead_bytes: usize,
}

impl Default for IterateOptions {
    /// Fills the cache, with no readahead.
    fn default() -> Self {
        Self { fill_cache: true, readahead_bytes: 0 }
    }
}

impl IterateOptions {
    pub(super) fn settings(self) -> CursorSettings {
        let Self { fill_cache, readahead_bytes } = self;
        CursorSettings { fill_cache, readahead_bytes }
    }
}

/// The parameters of a range scan.
#[derive(Debug, Clone)]
pub(super) struct Plan {
    /// The first internal key.
    pub(super) start: Bytes,
    /// The exclusive end, as an internal key.
    pub(super) end: Bytes,
    pub(super) direction: Direction,
    /// The latest visible sequence.
    pub(super) at: Sequence,
    /// Entries that expire at or before this time are hidden.
    pub(super) wall: WallTime,
    pub(super) settings: CursorSettings,
}

/// The state of a range scan.
pub(super) struct Iteration {
    merged: MergeCursor<Source>,
    fragments: Fragments,
    plan: Plan,
    is_begun: bool,
    is_done: bool,
    /// The key whose versions are being examined.
    key: Vec<u8>,
    /// How many older versions of `key` have been skipped.
    passed: u32,
    /// [`PASSED_MOST`] and [`STEP_ENTRIES`], read once.
    passed_most: u32,
    step_entries: usize,
    best: Option<(Sequence, Option<Bytes>, u64)>,
    cost: ReadCost,
    /// Set only in a simulation.
    check: Option<Box<ScanCheck>>,
}

impl Iteration {
    pub(super) fn new(view: &View, plan: Plan, shadowed: Option<&Shadowed>) -> Self {
        let check = shadowed.map(|shadowed| Box::new(shadowed.scan(&plan)));
        let mut cost = ReadCost::default();
        let is_empty = plan.start >= plan.end;
        let sources = if is_empty { Vec::new() } else { sources(view, &plan, Sequence::ZERO, &mut cost) };
        let fragments = if is_empty { Fragments::default() } else { Fragments::new(range_tombstones(view, &plan)) };
        let mut merged = MergeCursor::new(sources);
        for source in merged.sources_mut() {
            source.skip_gaps(|table, gap| {
                let start = (&gap.start).max(&plan.start);
                let end = (&gap.end).min(&plan.end);
                table.max_sequence <= plan.at && fragments.hides(start, end, table.max_sequence)
            });
        }
        Self {
            merged,
            fragments,
            plan,
            is_begun: false,
            is_done: is_empty,
            key: Vec::new(),
            passed: 0,
            passed_most: PASSED_MOST.get(),
            step_entries: STEP_ENTRIES.get(),
            best: None,
            cost,
            check,
        }
    }

    /// The key that was last yielded, with its keyspace.
    pub(super) fn internal_key(&self) -> &[u8] {
        &self.key
    }

    /// Treats every quarantined block as empty, also those that may hold visible entries.
    pub(super) fn skip_all_gaps(&mut self) {
        self.check = None;
        self.merged.sources_mut().iter_mut().for_each(|source| source.skip_gaps(|_, _| true));
    }

    /// The next key and its value, or `None` at the end.
    pub(super) async fn next(&mut self) -> Result<Option<(Bytes, Entry)>, Error> {
        loop {
            if let Poll::Ready(row) = self.try_next() {
                return Ok(row);
            }
            self.load().await?;
        }
    }

    /// Loads the blocks that `try_next` is waiting for.
    pub(super) fn load(&mut self) -> impl Future<Output = Result<(), Error>> {
        self.merged.load()
    }

    /// Like `next`, without I/O. If a block is not in memory, it is pending until `load` has completed.
    pub(super) fn try_next(&mut self) -> Poll<Option<(Bytes, Entry)>> {
        if self.is_done {
            return Poll::Ready(None);
        }
        if !self.is_begun {
            self.is_begun = true;
            match self.plan.direction {
                Direction::Forward => self.merged.seek(Seek::AtOrBehind(&self.plan.start)),
                Direction::Backward => self.merged.seek(Seek::Before(&self.plan.end)),
            }
        }
        loop {
            let moved = match self.plan.direction {
                Direction::Forward => self.step_forward(),
                Direction::Backward => self.step_backward(),
            };
            match moved {
                Moved::Yield(key, entry) => {
                    self.check.iter_mut().for_each(|check| check.step(Some((&self.key, &entry))));
                    return Poll::Ready(Some((key, entry)));
                }
                Moved::Load => return Poll::Pending,
                Moved::Look => {}
                Moved::End => {
                    self.check.iter_mut().for_each(|check| check.step(None));
                    self.is_done = true;
                    return Poll::Ready(None);
                }
            }
        }
    }

    /// Seeks to the first internal key at or after `key` (forward), or to the last one before it (backward).
    pub(super) fn seek(&mut self, key: &Bytes) {
        if self.plan.start >= self.plan.end {
            return;
        }
        (self.is_begun, self.is_done, self.passed, self.best) = (true, false, 0, None);
        self.check.iter_mut().for_each(|check| check.seek(key));
        self.key.clear();
        match self.plan.direction {
            Direction::Forward => self.merged.seek(Seek::AtOrBehind(key.max(&self.plan.start))),
            Direction::Backward => self.merged.seek(Seek::Before(key.min(&self.plan.end))),
        }
    }

    /// Returns the cost since the previous call.
    pub(super) fn take_cost(&mut self) -> ReadCost {
        let mut cost = std::mem::take(&mut self.cost);
        for source in self.merged.sources_mut() {
            cost.add(&source.take_cost());
        }
        cost
    }

    fn step_forward(&mut self) -> Moved {
        for _ in 0..self.step_entries {
            match self.merged.at() {
                At::Unloaded => return Moved::Load,
                At::End => return Moved::End,
                At::Entry => {}
            }
            let entry = self.merged.entry();
            if entry.key >= &self.plan.end[..] {
                return Moved::End;
            }
            // Only the newest visible version of a key counts; skip older ones.
            let is_decided = !self.key.is_empty() && self.key == entry.key;
            if is_decided && self.passed >= self.passed_most {
                // Appending a zero byte gives the key's immediate successor.
                self.key.push(0);
                self.merged.seek(Seek::AtOrBehind(&self.key));
                self.key.pop();
                self.passed = 0;
                continue;
            }
            if is_decided || entry.sequence > self.plan.at {
                self.passed += u32::from(is_decided);
                self.merged.next();
                continue;
            }
            self.passed = 0;
            self.key.clear();
            self.key.extend_from_slice(entry.key);
            let yielded = self.visible(&entry);
            self.merged.next();
            if let Some((key, entry)) = yielded {
                return Moved::Yield(key, entry);
            }
        }
        Moved::Look
    }

    fn step_backward(&mut self) -> Moved {
        for _ in 0..self.step_entries {
            let at = self.merged.at();
            if at == At::Unloaded {
                return Moved::Load;
            }
            let in_range = at == At::Entry && self.merged.entry().key >= &self.plan.start[..];
            if !in_range || self.merged.entry().key != &self.key[..] {
                // All versions of the previous key have been seen, oldest first, so `best` is the newest visible one.
                if let Some(found) = self.take_best() {
                    return found;
                }
                if !in_range {
                    return Moved::End;
                }
                self.key.clear();
                self.key.extend_from_slice(self.merged.entry().key);
            }
            let entry = self.merged.entry();
            if entry.sequence <= self.plan.at {
                let value = entry.value.map(Bytes::copy_from_slice);
                self.best = Some((entry.sequence, value, entry.expires_micros));
            }
            self.merged.previous();
        }
        Moved::Look
    }

    fn take_best(&mut self) -> Option<Moved> {
        let (sequence, value, expires_micros) = self.best.take()?;
        let entry = EntryRef { key: &self.key, sequence, value: value.as_deref(), expires_micros };
        self.visible(&entry).map(|(key, entry)| Moved::Yield(key, entry))
    }

    /// The user key and value, unless the version is a tombstone, expired or covered by a range tombstone.
    #[inline(always)]
    fn visible(&self, entry: &EntryRef<'_>) -> Option<(Bytes, Entry)> {
        let value = entry.value?;
        if entry.expires_micros != 0 && entry.expires_micros <= self.plan.wall.micros {
            return None;
        }
        let is_deleted = !self.fragments.is_empty()
            && self.fragments.covering(entry.key).is_some_and(|deleted| deleted > entry.sequence);
        if is_deleted {
            return None;
        }
        let key = Bytes::copy_from_slice(&entry.key[KEYSPACE_BYTES..]);
        Some((key, Entry { value: Bytes::copy_from_slice(value), sequence: entry.sequence }))
    }
}

enum Moved {
    Yield(Bytes, Entry),
    Load,
    Look,
    End,
}

/// A cursor over each memtable and each run that overlaps the plan's range and has writes after `since`.
fn sources(view: &View, plan: &Plan, since: Sequence, cost: &mut ReadCost) -> Vec<Source> {
    let memtables = std::iter::once(&view.memtable).chain(view.frozen.iter().map(|frozen| &frozen.memtable));
    let is_newer = |memtable: &&Arc<Memtable>| memtable.usage().sequences.is_some_and(|(_, last)| last > since);
    let mut sources: Vec<Source> = Vec::with_capacity(8);
    for memtable in memtables.filter(is_newer) {
        cost.memtables += 1;
        sources.push(Source::Memtable(memtable.cursor_at(plan.at)));
    }
    for (_, run) in view.shape.newest_first() {
        let tables: Vec<_> =
            run.overlapping(&plan.start, &plan.end).filter(|table| table.facts.max_sequence > since).cloned().collect();
        if !tables.is_empty() {
            sources.push(Source::Run(RunCursor::new(tables, plan.settings)));
        }
    }
    sources
}

/// The range tombstones of all sources that the reader sees.
fn range_tombstones(view: &View, plan: &Plan) -> Vec<RangeTombstone> {
    let memtables = std::iter::once(&view.memtable).chain(view.frozen.iter().map(|frozen| &frozen.memtable));
    let is_seen = |one: &RangeTombstone| one.start < plan.end && plan.start < one.end && one.sequence <= plan.at;
    let in_tables = view.covering.iter().flat_map(|table| table.table.range_tombstones()).filter(|one| is_seen(one));
    memtables.flat_map(|memtable| memtable.range_tombstones_where(is_seen)).chain(in_tables.cloned()).collect()
}

/// Finds a change to `start..end` after `since` and up to `at`, including range tombstones. Reads only sources with writes
/// after `since`, usually just the memtable.
pub(super) async fn change_since(
    view: &View,
    (start, end): (&Bytes, &Bytes),
    since: Sequence,
    at: Sequence,
) -> Result<Option<Sequence>, Error> {
    let plan = Plan {
        start: start.clone(),
        end: end.clone(),
        direction: Direction::Forward,
        at,
        wall: WallTime { micros: 0 },
        settings: CursorSettings::default(),
    };
    let deleted = range_tombstones(view, &plan).iter().map(|tombstone| tombstone.sequence).max();
    if let Some(deleted) = deleted.filter(|sequence| *sequence > since) {
        return Ok(Some(deleted));
    }
    let mut merged = MergeCursor::new(sources(view, &plan, since, &mut ReadCost::default()));
    merged.seek(Seek::AtOrBehind(start));
    loop {
        match merged.at() {
            At::Unloaded => merged.load().await?,
            At::Entry if merged.entry().key < &end[..] => {
                let sequence = merged.entry().sequence;
                if sequence > since && sequence <= at {
                    return Ok(Some(sequence));
                }
                merged.next();
            }
            _ => return Ok(None),
        }
    }
}

/// Size limits for a scan page. A page always contains at least one entry if any remain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScanLimits {
    /// The maximum number of entries.
    pub entries: usize,
    /// Bytes of keys and values at which a page ends; its last entry may exceed it.
    pub bytes: usize,
}

impl Default for ScanLimits {
    /// 1,000 entries or 1 MiB.
    fn default() -> Self {
        Self { entries: 1_000, bytes: 1024 * 1024 }
    }
}

/// Keys in order, with their values.
///
/// Pages of one snapshot are consistent with each other:
///
/// ```
/// use std::ops::Bound;
///
/// use stormglass_engine::{ScanLimits, all_keys};
///
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// db.write(db.batch().put("a", "1").put("b", "2").put("c", "3"))?;
/// let snapshot = db.snapshot();
/// let limits = ScanLimits { entries: 2, ..ScanLimits::default() };
///
/// let first = db.scan(all_keys(), limits, &snapshot)?;
/// assert_eq!(first.entries.len(), 2);
/// let start = first.next.expect("one key remains");
/// let second = db.scan((Bound::Included(start), Bound::Unbounded), limits, &snapshot)?;
/// assert_eq!(second.entries[0].0, "c");
/// assert_eq!(second.next, None);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ScanPage {
    /// The entries.
    pub entries: Vec<(Bytes, Entry)>,
    /// The inclusive start of the next page; `None` at the end of the range.
    pub next: Option<Bytes>,
}

/// Reads one page from an iteration.
pub(super) async fn page(iteration: &mut Iteration, limits: ScanLimits) -> Result<ScanPage, Error> {
    let mut page = ScanPage::default();
    let mut bytes = 0;
    while let Some((key, entry)) = iteration.next().await? {
        let is_full = !page.entries.is_empty() && (page.entries.len() >= limits.entries || bytes >= limits.bytes);
        if is_full {
            page.next = Some(key);
            return Ok(page);
        }
        bytes += key.len() + entry.value.len();
        page.entries.push((key, entry));
    }
    Ok(page)
}

/// The unbounded key range.
pub fn all_keys() -> (Bound<Bytes>, Bound<Bytes>) {
    (Bound::Unbounded, Bound::Unbounded)
}

/// A range that holds exactly the keys that begin with `prefix`.
pub fn prefix_range(prefix: &[u8]) -> (Bound<Bytes>, Bound<Bytes>) {
    let mut end = prefix.to_vec();
    while end.pop_if(|last| *last == u8::MAX).is_some() {}
    let end = match end.last_mut() {
        Some(last) => {
            *last += 1;
            Bound::Excluded(Bytes::from(end))
        }
        None => Bound::Unbounded,
    };
    (Bound::Included(Bytes::copy_from_slice(prefix)), end)
}
