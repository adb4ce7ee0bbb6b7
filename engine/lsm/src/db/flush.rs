//! Flushes frozen memtables to tables, oldest first, and removes their WAL segments.
//!
//! ```text
//!   frozen memtable ─▶ rewrite ─▶ sync table ─▶ sync directory ─▶ manifest edit ─▶ view ─▶ remove old segments
//!                                                                 └ until here the WAL has all the data, and a crash
//!                                                                   leaves an orphan that the next open removes
//! ```
//!
//! A failed flush removes its partial table, keeps the memtable and the WAL, and restarts from the beginning. If it failed for
//! lack of space, writes are rejected in the meantime; reads continue.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::core::{Core, Frozen};
use super::watch::watched;
use crate::compaction::{Input, Output, OutputPlan, Surroundings, Survivors, pause_for_commit, rewrite};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::properties::Tally;
use crate::merge::Stripes;
use crate::merge::retain::Readers;
use crate::shape::{Added, Edit};
use crate::table::{Table, TableOptions, table_name};
use crate::version::{OpenTable, TableRecord, VersionEdit};
use crate::wal;
use crate::world::{Clock, Disk, DiskErrorKind, Instant, World, linger, probe};

/// The delay before a failed job is retried.
pub(super) const RETRY_AFTER: Duration = Duration::from_millis(200);

/// Unusually small table and block sizes, for fault injection.
pub(super) const SMALL_TABLE_BYTES: u64 = 1024;
const SMALL_BLOCK_BYTES: usize = 128;

/// Flushes frozen memtables until the engine stops.
pub(super) async fn run(core: Arc<Core>) {
    let _working = core.working();
    watched(&core, "flush", flush_all(&core)).await;
}

async fn flush_all(core: &Arc<Core>) {
    while !core.is_stopping() {
        let oldest = core.view.load().frozen.last().cloned();
        // After a WAL or manifest failure no table can be committed, so every output would be an orphan.
        let Some(frozen) = oldest.filter(|_| !core.is_poisoned()) else {
            core.done_bell.notify_waiters();
            core.flush_bell.notified().await;
            continue;
        };
        let flushed = flush(core, &frozen).await;
        core.pressure.update(core);
        match flushed {
            Ok(()) => {
                core.set_out_of_space(None);
                core.compaction_bell.notify_one();
                core.done_bell.notify_waiters();
            }
            Err(error) => {
                probe("flush: a failed attempt is retried");
                core.note_failure(&error);
                {
                    let mut trouble = core.trouble();
                    trouble.flushes_failed += 1;
                    trouble.flush_failure = Some(error);
                }
                core.done_bell.notify_waiters();
                let retry_at = core.world.clock().now() + RETRY_AFTER;
                core.rest(&core.flush_bell, retry_at).await;
            }
        }
    }
    core.done_bell.notify_waiters();
}

async fn flush(core: &Arc<Core>, frozen: &Arc<Frozen>) -> Result<(), Error> {
    let horizon = core.registry.horizon(core.world.clock().now());
    let readers = Readers { snapshots: horizon.sequences, is_bottom: false, expired_until_micros: 0 };
    let tombstones = Stripes::new(frozen.memtable.range_tombstones(), &readers);
    let mut plan = core.output_plan(0, core.options.memtable_bytes as u64 * 2);
    if core.world.buggify().fires("a flush makes several small tables") {
        plan.table_bytes = SMALL_TABLE_BYTES;
    }
    let began = core.world.clock().now();
    let mut job = Job::new(core, Purpose::Flush { last: frozen.last });
    let deleted = core.trouble().unflushed_deletions.clone();
    let mut omitted = Tally::default();
    let made = if let Some(deleted) = &deleted {
        probe("flush: durably deleted ranges are left out");
        let cursor = Survivors::new(frozen.memtable.cursor(), &deleted.ranges, &mut omitted);
        let input = Input { cursor, tombstones: &tombstones, readers: &readers, plan: &plan };
        rewrite(core.world.disk(), input, &mut job).await
    } else {
        let input = Input { cursor: frozen.memtable.cursor(), tombstones: &tombstones, readers: &readers, plan: &plan };
        rewrite(core.world.disk(), input, &mut job).await
    };
    let (outputs, books) = match made {
        Ok(Some(made)) => made,
        Ok(None) => return job.undo().await,
        Err(error) => {
            probe("flush: a table cannot be written");
            job.undo().await?;
            return Err(error);
        }
    };
    let opened = match books.check(frozen.memtable.usage().entries - omitted.entries, books.hash_in) {
        Ok(()) => open_outputs(core, outputs).await,
        Err(error) => Err(error),
    };
    let tables = match opened {
        Ok(tables) => tables,
        Err(error) => {
            probe("flush: a table cannot be opened");
            job.undo().await?;
            return Err(error);
        }
    };
    if core.world.buggify().fires("a flush throws its tables away and begins again") {
        return job.undo().await;
    }
    linger(&core.world, "a flush waits before the manifest names its tables").await;
    if let Err(error) = install(core, frozen, &tables).await {
        probe("flush: a manifest edit fails");
        job.undo_unless_named().await;
        return Err(error);
    }
    probe("flush: the manifest names the new tables");
    core.trouble().unflushed_deletions.take_if(|deleted| deleted.newest <= frozen.last);
    core.counters.flushes.add(0, &books);
    // A flush that writers wait for does not pause, so pauses say nothing about its throughput.
    let began = began + job.paused;
    core.pressure.flushed(books.bytes_out, core.world.clock().now().saturating_since(began));
    core.pressure.let_go(core, frozen.memtable.allocated_bytes() as u64, began);
    linger(&core.world, "a flush waits before it removes the log").await;
    remove_segments(core, frozen.log.number).await;
    core.release_removed_files().await;
    Ok(())
}

/// Syncs the directory and opens the output tables.
pub(super) async fn open_outputs(core: &Core, outputs: Vec<Output>) -> Result<Vec<Arc<OpenTable>>, Error> {
    if outputs.is_empty() {
        return Ok(Vec::new());
    }
    let disk = core.world.disk();
    disk.sync_dir(&core.directory).await?;
    let mut tables = Vec::with_capacity(outputs.len());
    for Output { path, properties } in outputs {
        let table = Table::open_in(&core.files, &path, properties.number, Arc::clone(&core.cache)).await?;
        assert_eq!(*table.properties(), properties, "table properties do not match the entries written");
        tables.push(Arc::new(OpenTable::new(table)));
    }
    Ok(tables)
}

async fn install(core: &Core, frozen: &Arc<Frozen>, tables: &[Arc<OpenTable>]) -> Result<(), Error> {
    let placed = if tables.is_empty() { Edit::none() } else { Edit::flush(tables.to_vec()) };
    let edit = VersionEdit {
        tables: recorded(&placed),
        log: Some(frozen.log),
        next_table: Some(core.next_table.load(Ordering::Relaxed)),
        last_sequence: Some(frozen.last),
        ..VersionEdit::default()
    };
    core.until_sealed().await?;
    let mut manifest = core.manifest.lock().await;
    core.commit_edit(&mut manifest, &edit).await?;
    core.install(|view| {
        let removed = view.frozen.pop().expect("only frozen memtables are flushed");
        assert!(Arc::ptr_eq(&removed, frozen), "memtables are flushed in order");
        view.change_tables(&placed);
    });
    Ok(())
}

/// Converts an edit to its manifest form.
pub(super) fn recorded(edit: &Edit<Arc<OpenTable>>) -> Edit<TableRecord> {
    let added = edit.added.iter().map(|added| Added {
        level: added.level,
        place: added.place,
        tables: added.tables.iter().map(|table| table.record()).collect(),
    });
    Edit { removed: edit.removed.clone(), added: added.collect() }
}

/// Removes the WAL segments that neither recovery nor change stream retention needs. A failure is harmless: the next open
/// removes them.
pub(super) async fn remove_segments(core: &Core, first_needed: u32) {
    let Ok(entries) = core.world.disk().list(&core.directory).await else { return };
    let segments = || entries.iter().filter_map(|entry| Some((wal::segment_number(&entry.name)?, entry)));
    let obsolete: Vec<_> = segments().filter(|(number, _)| *number < first_needed).collect();
    let mut kept_bytes = 0;
    let mut kept = 0;
    for (_, entry) in obsolete.iter().rev() {
        kept_bytes += entry.length_bytes;
        if kept_bytes > core.options.change_retention_bytes {
            break;
        }
        kept += 1;
    }
    let (gone, kept) = obsolete.split_at(obsolete.len() - kept);
    let oldest_kept = kept.first().map_or(first_needed, |(number, _)| *number);
    let disk = core.world.disk();
    let mut removed = 0;
    let mut removed_bytes = 0;
    for (index, (_, entry)) in gone.iter().enumerate() {
        // Remove oldest first and sync in between. A gap could be mistaken for the end of the WAL if the last manifest edit and the
        // start of the segment after the gap were both damaged.
        if index > 0 && disk.sync_dir(&core.directory).await.is_err() {
            probe("wal: a directory sync fails between removals");
            break;
        }
        match disk.remove(&core.directory.join(&entry.name)).await {
            Ok(()) => {
                probe("wal: an obsolete segment is removed");
                (removed, removed_bytes) = (removed + 1, removed_bytes + entry.length_bytes);
            }
            Err(error) if error.kind == DiskErrorKind::NotFound => {}
            Err(_) => {
                probe("wal: a segment cannot be removed");
                break;
            }
        }
    }
    core.counters.oldest_segment.store(u64::from(oldest_kept), Ordering::Relaxed);
    core.counters.wal_segments.fetch_sub(removed, Ordering::Relaxed);
    core.counters.wal_bytes.fetch_sub(removed_bytes, Ordering::Relaxed);
}

pub(super) enum Purpose {
    /// Of the memtable that ends at this sequence.
    Flush {
        last: Sequence,
    },
    Compaction,
    Reclaim,
}

/// Tracks the output files of a running flush or compaction, so that they can be removed if it fails.
pub(super) struct Job<'a> {
    core: &'a Arc<Core>,
    begun: Vec<PathBuf>,
    purpose: Purpose,
    /// How long it has paused for commits that waited for the disk.
    paused: Duration,
}

impl<'a> Job<'a> {
    pub(super) fn new(core: &'a Arc<Core>, purpose: Purpose) -> Self {
        Self { core, begun: Vec::new(), purpose, paused: Duration::ZERO }
    }

    /// Whether a pause would delay writers or a caller.
    fn is_urgent(&self) -> bool {
        match self.purpose {
            Purpose::Flush { last } => self.core.is_flush_urgent(last),
            _ if self.core.pressure.is_throttling() => true,
            Purpose::Compaction => false,
            Purpose::Reclaim => self.core.is_short_of_space(),
        }
    }

    /// Removes the outputs. Any that remain are orphans, which the next open removes.
    pub(super) async fn undo(self) -> Result<(), Error> {
        for path in self.begun {
            let _ = self.core.world.disk().remove(&path).await;
        }
        self.core.release_removed_files().await;
        Ok(())
    }
}

impl Job<'_> {
    /// Removes the outputs after a failed edit, unless the engine is poisoned and the manifest may reference them.
    pub(super) async fn undo_unless_named(self) {
        if !self.core.is_poisoned() {
            let _ = self.undo().await;
        }
    }
}

impl Surroundings for Job<'_> {
    fn next_table(&mut self) -> (u64, PathBuf) {
        let number = self.core.next_table.fetch_add(1, Ordering::Relaxed);
        let path = self.core.directory.join(table_name(number));
        self.begun.push(path.clone());
        (number, path)
    }

    fn is_stopped(&self) -> bool {
        self.core.is_stopping()
    }

    fn now(&self) -> Instant {
        self.core.world.clock().now()
    }

    fn bytes_kept_free(&self) -> u64 {
        self.core.bytes_kept_free()
    }

    async fn make_way(&mut self, took: Duration) {
        let now = self.now();
        if let Some(pause) = pause_for_commit(took, self.core.watchdog.commit.elapsed(now))
            && !self.is_urgent()
        {
            probe("compaction: a job makes way for a commit");
            self.paused += pause;
            self.core.counters.compaction_pause_micros.fetch_add(pause.as_micros() as u64, Ordering::Relaxed);
            self.core.world.clock().sleep_until(now + pause).await;
        }
    }
}

impl Core {
    /// The build options for tables in `level`.
    pub(super) fn output_plan(&self, level: usize, table_bytes: u64) -> OutputPlan {
        let small = self.world.buggify().fires("the blocks of a table are small");
        let table = TableOptions {
            block_bytes: if small { SMALL_BLOCK_BYTES } else { self.options.block_bytes },
            compression: self.options.compression,
            filter_millibits_per_key: self.filter_millibits(level),
        };
        let created_micros = self.world.clock().wall().micros;
        OutputPlan { table, table_bytes, cut_at: Vec::new(), created_micros }
    }

    /// Commits a manifest edit. A failure that leaves the manifest in an unknown state poisons the engine.
    pub(super) async fn commit_edit(
        &self,
        manifest: &mut Option<crate::version::ManifestState>,
        edit: &VersionEdit,
    ) -> Result<(), Error> {
        if let Some(cause) = &self.trouble().poisoned {
            return Err(Error::Poisoned { cause: Arc::clone(cause) });
        }
        let manifest = manifest.as_mut().ok_or(Error::ReadOnly)?;
        if self.world.buggify().fires("a manifest is replaced early") {
            manifest.replace_soon();
        }
        let mut committed = manifest.commit(edit).await;
        if let Err(cause) = &committed
            && manifest.is_intact()
            && self.run_out_of_space(cause).await
        {
            probe("manifest: an edit is retried on the reserve");
            committed = manifest.commit(edit).await;
        }
        self.counters.manifest_bytes_written.store(manifest.bytes_written(), Ordering::Relaxed);
        committed.map_err(|cause| match manifest.is_intact() {
            true => Error::Disk(cause),
            false => {
                probe("manifest: a failed edit stops all writes");
                Error::Poisoned { cause: self.poison(cause) }
            }
        })
    }
}
