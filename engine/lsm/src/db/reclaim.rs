//! Frees the space under range tombstones without waiting for compaction to carry them down.
//!
//! ```text
//!   a table is deleted entirely                  removed without being read
//!   a sixteenth of it or more is deleted         rewritten on its own, in place
//!   all its quarantined blocks are deleted       rewritten without those blocks
//!   a sixteenth of the memtable is deleted       flushed, which releases its WAL segments
//! ```
//!
//! Only tombstones that every snapshot sees count. They are flushed first, because checkpoints and backups hold only tables. On a
//! disk without space for that, they are synced in the WAL instead: see [`UnflushedDeletions`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;

use super::Db;
use super::compact::{UNCACHED, remove_files, replace_with};
use super::core::Core;
use super::flush::{Job as Making, Purpose, open_outputs};
use super::handle::Handle;
use super::watch::watched;
use crate::compaction::{Claim, Input, Survivors, rewrite};
use crate::cursor::{At, Cursor, Seek};
use crate::erased::BoxFuture;
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::RangeTombstone;
use crate::format::properties::Tally;
use crate::merge::retain::Readers;
use crate::merge::{Fragments, Stripes};
use crate::shape::{Added, Edit, HasFacts, Place, Shape, TableFacts};
use crate::table::table_name;
use crate::version::OpenTable;
use crate::world::{Clock, DiskError, Limit, TaskHandle, Tasks, World, probe};

/// At most this many bytes are rewritten for each byte freed.
const AMPLIFICATION_MAX: u64 = 16;

/// Less than this is not worth a flush or a rewrite, unless the disk is full.
const FREED_BYTES_MIN: Limit<u64> = Limit::new("bytes worth reclaiming", 64 << 10, 1);

/// The pause between tables, so that waiting compactions can start.
const PAUSE: Duration = Duration::from_millis(1);

type Open = Arc<OpenTable>;

/// The newest tombstone that was found to free too little, so that nothing is measured twice.
#[derive(Debug, Default)]
struct Measured {
    /// The fewest bytes that were worth freeing then.
    bytes_min: u64,
    memtable: Option<Sequence>,
    tables: BTreeMap<u64, Sequence>,
}

/// Range tombstones that are durable in the WAL, and whose space is freed before they are flushed. Flushes omit what they delete. Until
/// they are flushed, the tables alone are no prefix of the writes, so no checkpoint is taken.
#[derive(Debug, Clone)]
pub(super) struct UnflushedDeletions {
    pub(super) ranges: Arc<Fragments>,
    pub(super) newest: Sequence,
    /// Why they could not be flushed.
    pub(super) cause: Arc<DiskError>,
}

/// Frees the disk space of deleted ranges: see [`Db::reclaimer`].
#[derive(Debug)]
pub struct Reclaimer {
    db: Handle,
    measured: Measured,
}

impl Db {
    /// Returns a handle whose [`Reclaimer::run`] an application that deletes ranges should call every few seconds.
    pub fn reclaimer(&self) -> Reclaimer {
        Reclaimer { db: self.handle.clone(), measured: Measured::default() }
    }
}

impl Reclaimer {
    /// Frees the space of deleted ranges that no snapshot reads. The I/O is proportional to the size of those ranges.
    ///
    /// # Errors
    ///
    /// Those of [`Db::compact`]. A table that fails does not stop the others.
    #[inline(never)]
    pub fn run(&mut self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.db.check_writer()?;
            let core = Arc::clone(&self.db.core);
            let bytes_min = if core.is_short_of_space() { 1 } else { FREED_BYTES_MIN.get() };
            if bytes_min != self.measured.bytes_min {
                self.measured = Measured { bytes_min, ..Measured::default() };
            }
            let horizon = core.remembered_from();
            let view = core.view.load_full();
            let deleted = Arc::new(view.deleted_ranges(horizon));
            self.measured.tables.retain(|number, _| view.shape.table(*number).is_some());
            let mut chosen = Vec::new();
            let mut result = Ok(());
            let tables: Vec<_> = view.tables().collect();
            for table in tables {
                match self.is_due(table, &deleted, horizon).await {
                    Ok(true) => chosen.push((!is_deleted(&table.facts, &deleted), table.facts.number)),
                    Ok(false) => {}
                    Err(error) => result = Err(error),
                }
            }
            let in_memory: Vec<_> =
                deleted.iter().filter(|one| view.memtable.covering(&one.start, horizon).is_some()).collect();
            let newest = in_memory.iter().map(|tombstone| tombstone.sequence).max();
            let bytes = view.memtable.allocated_bytes() as u64;
            let frees_log = newest > self.measured.memtable
                && frees_enough(view.memtable.cursor(), &in_memory, bytes, bytes_min).await?;
            let is_unflushed = !in_memory.is_empty() || !view.frozen.is_empty();
            let mut no_space = core.trouble().out_of_space.clone().filter(|_| !view.frozen.is_empty());
            drop(view);
            if no_space.is_none() && (frees_log || (is_unflushed && !chosen.is_empty())) {
                match self.db.flush_in_background().await {
                    Err(Error::OutOfSpace { cause }) => {
                        probe("reclaim: a flush finds no space");
                        no_space = Some(cause);
                    }
                    flushed => flushed?,
                }
            }
            match no_space {
                Some(cause) => self.rely_on_log(&deleted, cause).await?,
                None => self.measured.memtable = newest,
            }
            // Removals come first: they free space for the rewrites.
            chosen.sort_unstable();
            for (_, number) in chosen {
                result = result.and(spawn_job(&core, number, Arc::clone(&deleted)).await);
                core.world.clock().sleep_until(core.world.clock().now() + PAUSE).await;
            }
            result
        })
    }

    /// Makes the tombstones durable without a flush.
    async fn rely_on_log(&self, ranges: &Arc<Fragments>, cause: Arc<DiskError>) -> Result<(), Error> {
        let Some(newest) = ranges.iter().map(|tombstone| tombstone.sequence).max() else { return Ok(()) };
        self.db.sync().await?;
        let mut trouble = self.db.core.trouble();
        if trouble.unflushed_deletions.as_ref().is_none_or(|known| known.newest < newest) {
            probe("reclaim: deletions rely on the WAL alone");
            trouble.unflushed_deletions = Some(UnflushedDeletions { ranges: Arc::clone(ranges), newest, cause });
        }
        Ok(())
    }

    async fn is_due(&mut self, open: &Open, deleted: &Fragments, horizon: Sequence) -> Result<bool, Error> {
        let facts = &open.facts;
        let gaps = open.table.quarantine().gaps();
        if !gaps.is_empty() {
            let is_hidden = gaps.iter().all(|gap| deleted.hides(&gap.start, &gap.end, facts.max_sequence));
            return Ok(is_hidden && facts.max_sequence <= horizon);
        }
        if is_deleted(facts, deleted) {
            return Ok(true);
        }
        let overlapping = deleted.overlapping(&facts.smallest, &facts.end);
        let tombstones: Vec<_> = overlapping.filter(|tombstone| tombstone.sequence > facts.min_sequence).collect();
        let newest = tombstones.iter().map(|tombstone| tombstone.sequence).max();
        let Some(newest) = newest.filter(|newest| self.measured.tables.get(&facts.number) < Some(newest)) else {
            return Ok(false);
        };
        let cursor = open.table.cursor(UNCACHED);
        let tally = &open.table.properties().tally;
        let is_due =
            frees_enough(cursor, &tombstones, tally.raw_key_bytes + tally.raw_value_bytes, self.measured.bytes_min)
                .await?;
        if !is_due {
            self.measured.tables.insert(facts.number, newest);
        }
        Ok(is_due)
    }
}

fn is_deleted(facts: &TableFacts, deleted: &Fragments) -> bool {
    deleted.hides(&facts.smallest, &facts.end, facts.max_sequence)
}

/// Whether the tombstones delete enough to justify rewriting `total_bytes`. Reads only within them.
async fn frees_enough(
    mut cursor: impl Cursor,
    tombstones: &[&RangeTombstone],
    total_bytes: u64,
    bytes_min: u64,
) -> Result<bool, Error> {
    if total_bytes < bytes_min {
        return Ok(false);
    }
    let wanted = bytes_min.max(total_bytes / AMPLIFICATION_MAX);
    let mut freed = 0;
    for tombstone in tombstones {
        cursor.seek(Seek::AtOrBehind(&tombstone.start));
        while freed < wanted {
            match cursor.at() {
                At::Unloaded => cursor.load().await?,
                At::Entry if cursor.entry().key < &tombstone.end[..] => {
                    let entry = cursor.entry();
                    if entry.sequence < tombstone.sequence {
                        freed += (entry.key.len() + entry.value.map_or(0, <[u8]>::len)) as u64;
                    }
                    cursor.next();
                }
                _ => break,
            }
        }
    }
    Ok(freed >= wanted)
}

/// Runs in a task of its own: the caller may stop waiting, but a manifest append must not be cancelled.
async fn spawn_job(core: &Arc<Core>, table: u64, deleted: Arc<Fragments>) -> Result<(), Error> {
    let working = core.working();
    let shared = Arc::clone(core);
    let task = core.world.tasks().spawn_background("reclaim", async move {
        let _working = working;
        let mut result = Err(Error::CommitLost);
        watched(&shared, "reclaim", async { result = run_job(&shared, table, &deleted).await }).await;
        result
    });
    task.join().await.unwrap_or(Err(Error::CommitLost))
}

async fn run_job(core: &Arc<Core>, table: u64, deleted: &Fragments) -> Result<(), Error> {
    let found = core.view.load().shape.table(table).map(|(level, open)| (level, Claim::of_table(level, &open.facts)));
    let Some((level, claim)) = found else { return Ok(()) };
    // Removing a table can empty a run, which would change where another job's output goes in this level.
    let job = core.schedule().reserve(claim.with_output(level, Bytes::new(), Bytes::from_static(&[u8::MAX; 3])));
    let result = async {
        loop {
            let done = core.done_bell.notified();
            core.check_poison()?;
            if core.is_stopping() {
                return Err(Error::Closed);
            }
            if core.schedule().may_start(job) {
                return replace_table(core, (level, table), deleted).await;
            }
            done.await;
        }
    }
    .await;
    core.schedule().end(job);
    core.pressure.update(core);
    core.done_bell.notify_waiters();
    core.compaction_bell.notify_one();
    result
}

async fn replace_table(core: &Arc<Core>, (level, number): (usize, u64), deleted: &Fragments) -> Result<(), Error> {
    // An earlier job may have merged or moved it.
    let open = core.view.load().shape.table(number).filter(|(now, _)| *now == level).map(|(_, open)| open.clone());
    let Some(open) = open else { return Ok(()) };
    let mut making = Making::new(core, Purpose::Reclaim);
    let replaced = async {
        let outputs = if is_deleted(&open.facts, deleted) {
            probe("reclaim: a fully deleted table is dropped");
            core.counters.tables_dropped.fetch_add(1, Ordering::Relaxed);
            Vec::new()
        } else {
            probe("reclaim: a table is rewritten without deleted rows");
            write_survivors(core, (level, &open), deleted, &mut making).await?
        };
        replace_with(core, |view| substitution(&view.shape, level, &open.facts, outputs)).await
    }
    .await;
    if let Err(error) = replaced {
        probe("reclaim: a table cannot be replaced");
        making.undo_unless_named().await;
        return Err(error);
    }
    core.schedule().set_aside.forget_table(number);
    core.trouble()
        .last_failure
        .take_if(|failure| failure.file().is_some_and(|file| file.ends_with(table_name(number))));
    remove_files(core, std::iter::once(open)).await;
    core.space_bell.notify_one();
    Ok(())
}

async fn write_survivors(
    core: &Arc<Core>,
    (level, open): (usize, &Open),
    deleted: &Fragments,
    making: &mut Making<'_>,
) -> Result<Vec<Open>, Error> {
    let (facts, snapshots) = (&open.facts, core.registry.horizon(core.world.clock().now()).sequences);
    let is_current = snapshots.first().is_none_or(|oldest| *oldest >= facts.max_sequence);
    let mut gaps = open.table.quarantine().gaps();
    gaps.retain(|gap| is_current && deleted.hides(&gap.start, &gap.end, facts.max_sequence));
    let mut cursor = open.table.cursor(UNCACHED);
    cursor.skip_blocks(gaps.iter().map(|gap| gap.offset));
    let readers = Readers { snapshots, is_bottom: false, expired_until_micros: 0 };
    let tombstones = Stripes::new(open.table.range_tombstones().to_vec(), &readers);
    let mut plan = core.output_plan(level, u64::MAX);
    plan.created_micros = facts.created_micros;
    let mut omitted = Tally::default();
    let cursor = Survivors::new(cursor, deleted, &mut omitted);
    let input = Input { cursor, tombstones: &tombstones, readers: &readers, plan: &plan };
    let (outputs, books) = rewrite(core.world.disk(), input, making).await?.ok_or(Error::Closed)?;
    if gaps.is_empty() {
        let hash = open.table.properties().tally.set_hash.wrapping_sub(omitted.set_hash);
        books.check(facts.entries.saturating_sub(omitted.entries), hash)?;
    } else {
        probe("reclaim: quarantined blocks are removed");
        // The table's totals include entries that cannot be read.
        books.check(books.entries_in, books.hash_in)?;
    }
    core.counters.compactions.add(facts.bytes, &books);
    open_outputs(core, outputs).await
}

/// The edit that replaces `old` with `outputs`. An edit can add only to a level's oldest run, so any other run is removed and re-added.
fn substitution<T: HasFacts + Clone>(shape: &Shape<T>, level: usize, old: &TableFacts, mut outputs: Vec<T>) -> Edit<T> {
    let mut removed = vec![(level, old.number)];
    if outputs.is_empty() {
        return Edit { removed, added: Vec::new() };
    }
    let is_old = |table: &T| table.facts().number == old.number;
    let mut place = Place::Oldest;
    if let Some(run) = shape.runs(level).iter().rev().skip(1).find(|run| run.find(&old.smallest).is_some_and(is_old)) {
        removed = run.iter().map(|table| (level, table.facts().number)).collect();
        outputs.extend(run.iter().filter(|table| !is_old(table)).cloned());
        outputs.sort_by(|one, other| one.facts().smallest.cmp(&other.facts().smallest));
        place = Place::InPlace;
    }
    Edit { removed, added: vec![Added { level, place, tables: outputs }] }
}
