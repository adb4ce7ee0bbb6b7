//! State shared by readers, the committer and background tasks.
//!
//! ```text
//!   view        the current memtables and tables                       replaced atomically, read without a lock
//!   published   the latest sequence visible to readers
//!   queue       pending writes, and the committer while it is idle     `commit`
//!   manifest    serializes all changes to the set of tables            `flush`, `compact`
//!   registry    live snapshots
//! ```
//!
//! A reader loads the view, then the published sequence, then checks that the view is still current. The view then contains every
//! write up to that sequence, and no flush or compaction in it has dropped a version that is visible at that sequence.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use arc_swap::{ArcSwap, Guard};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, Semaphore};

use super::commit::Queue;
use super::compact::Schedule;
use super::counters::Counters;
use super::latency::Latency;
use super::level0_reads::Level0Reads;
use super::options::Options;
use super::pressure::Pressure;
use super::shadow::Shadowed;
use super::snapshot::{Registry, Snapshot};
use super::watchdog::Watchdog;
use crate::cache::BlockCache;
use crate::erased::{AnyFile, AnyLock, AnyWorld};
use crate::error::Error;
use crate::format::Sequence;
use crate::memtable::Memtable;
use crate::merge::Fragments;
use crate::shape::{Edit, apply};
use crate::table::OpenFiles;
use crate::version::{ManifestState, OpenTable, TableShape};
use crate::wal::{LogStart, Recovery, Sealing};
use crate::world::{Clock, DiskError, DiskErrorKind, Instant, World};

/// An immutable memtable waiting to be flushed.
#[derive(Debug)]
pub(super) struct Frozen {
    pub(super) memtable: Arc<Memtable>,
    /// The start of the WAL after this memtable's writes.
    pub(super) log: LogStart,
    /// Its last write.
    pub(super) last: Sequence,
}

/// The memtables and tables that a read searches.
#[derive(Clone)]
pub(super) struct View {
    /// The active memtable.
    pub(super) memtable: Arc<Memtable>,
    /// Newest first.
    pub(super) frozen: Vec<Arc<Frozen>>,
    pub(super) shape: Arc<TableShape>,
    /// Tables that contain range tombstones; usually empty.
    pub(super) covering: Vec<Arc<OpenTable>>,
}

impl View {
    pub(super) fn change_tables(&mut self, edit: &Edit<Arc<OpenTable>>) {
        let mut shape = TableShape::clone(&self.shape);
        apply(&mut shape, edit).expect("an edit built by the engine applies to the current tables");
        self.shape = Arc::new(shape);
        let is_removed = |number| edit.removed.iter().any(|(_, removed)| *removed == number);
        self.covering.retain(|table| !is_removed(table.facts.number));
        let added = edit.added.iter().flat_map(|added| &added.tables);
        self.covering.extend(added.filter(|table| table.covers_ranges()).cloned());
    }

    /// The range tombstones that a reader at `at` sees.
    pub(super) fn deleted_ranges(&self, at: Sequence) -> Fragments {
        let memtables = std::iter::once(&self.memtable).chain(self.frozen.iter().map(|frozen| &frozen.memtable));
        let in_tables = self.covering.iter().flat_map(|open| open.table.range_tombstones().iter().cloned());
        let all = memtables.flat_map(|memtable| memtable.range_tombstones()).chain(in_tables);
        Fragments::new(all.filter(|tombstone| tombstone.sequence <= at).collect())
    }

    /// All tables, from the newest run to the oldest.
    pub(super) fn tables(&self) -> impl Iterator<Item = &Arc<OpenTable>> {
        self.shape.newest_first().flat_map(|(_, run)| run.iter())
    }
}

/// Guard that counts a background task as running.
pub(super) struct Working {
    core: Arc<Core>,
}

impl Drop for Working {
    fn drop(&mut self) {
        self.core.counters.jobs_running.fetch_sub(1, Ordering::AcqRel);
        self.core.done_bell.notify_waiters();
    }
}

/// The reasons why writes are rejected, permanently or temporarily.
#[derive(Debug, Default)]
pub(super) struct Trouble {
    /// The WAL or the manifest failed, or a task panicked. The engine must be reopened.
    pub(super) poisoned: Option<Arc<DiskError>>,
    /// There is no space to write tables.
    pub(super) out_of_space: Option<Arc<DiskError>>,
    /// There is no space for the WAL or the manifest either.
    pub(super) full_disk: Option<Arc<DiskError>>,
    /// Deletions that the tables may reflect before their tombstones are flushed.
    pub(super) unflushed_deletions: Option<super::reclaim::UnflushedDeletions>,
    /// The error of the last failed job.
    pub(super) last_failure: Option<Error>,
    /// The number of failed flushes.
    pub(super) flushes_failed: u64,
    pub(super) flush_failure: Option<Error>,
}

/// The engine's shared state: see the module documentation.
pub(super) struct Core {
    pub(super) world: AnyWorld,
    pub(super) directory: PathBuf,
    pub(super) options: Options,
    pub(super) recovery: Recovery,
    pub(super) read_only: bool,
    /// Set only in a simulation.
    pub(super) shadowed: Option<Shadowed>,
    pub(super) view: ArcSwap<View>,
    /// Held while a view is replaced, so that no change is lost.
    pub(super) installing: Mutex<()>,
    pub(super) published: AtomicU64,
    pub(super) registry: Arc<Registry>,
    pub(super) cache: Arc<BlockCache>,
    pub(super) files: Arc<OpenFiles<AnyFile>>,
    pub(super) counters: Counters,
    pub(super) level0_reads: Level0Reads,
    pub(super) get_latency: Latency,
    pub(super) write_latency: Latency,
    pub(super) scan_latency: Latency,
    pub(super) pressure: Pressure,
    pub(super) watchdog: Watchdog,
    pub(super) queue: Mutex<Queue>,
    /// Until it has finished, the WAL lacks the name of its newest segment.
    pub(super) sealing: Sealing,
    pub(super) queue_room: Arc<Semaphore>,
    /// The number of writers with range preconditions that are waiting for the committer.
    pub(super) range_watchers: AtomicUsize,
    /// `None` if the engine is read-only.
    pub(super) manifest: tokio::sync::Mutex<Option<ManifestState>>,
    pub(super) next_table: AtomicU64,
    pub(super) keyspaces: Mutex<BTreeMap<String, u16>>,
    pub(super) trouble: Mutex<Trouble>,
    /// Whether `trouble` may reject writes. Allows a check without taking its lock.
    pub(super) is_troubled: AtomicBool,
    pub(super) closed: AtomicBool,
    /// Tells background tasks to exit: the engine was closed or its last handle dropped.
    pub(super) stopping: AtomicBool,
    /// The highest sequence for whose flush a caller has waited.
    pub(super) flush_awaited: AtomicU64,
    /// Notified when the corresponding background task may have work.
    pub(super) flush_bell: Notify,
    pub(super) compaction_bell: Notify,
    /// Notified when a job ends.
    pub(super) done_bell: Notify,
    /// Notified when the disk is full or the reserve may be too small.
    pub(super) space_bell: Notify,
    /// The size of the reserve file, which is deleted when the disk is full.
    pub(super) reserve_bytes: AtomicU64,
    /// Notified at shutdown, to wake jobs that are backing off after a failure.
    pub(super) rest_bell: Notify,
    pub(super) schedule: Mutex<Schedule>,
    pub(super) lock: Mutex<Option<AnyLock>>,
}

impl Core {
    /// The current view and the latest sequence for which it is complete.
    pub(super) fn read_view(&self) -> (Guard<Arc<View>>, Sequence) {
        loop {
            let view = self.view.load();
            let published = self.published();
            if Arc::ptr_eq(&view, &self.view.load()) {
                return (view, published);
            }
        }
    }

    /// The latest sequence visible to readers.
    pub(super) fn published(&self) -> Sequence {
        Sequence(self.published.load(Ordering::Acquire))
    }

    /// Applies `change` to a copy of the view and installs the copy.
    pub(super) fn install(&self, change: impl FnOnce(&mut View)) {
        let _installing = self.installing.lock();
        let mut view = View::clone(&self.view.load());
        change(&mut view);
        self.view.store(Arc::new(view));
        self.share_out_memory();
    }

    /// Counts a background task as running until the guard is dropped.
    pub(super) fn working(self: &Arc<Self>) -> Working {
        self.counters.jobs_running.fetch_add(1, Ordering::AcqRel);
        Working { core: Arc::clone(self) }
    }

    /// Records a job failure.
    pub(super) fn note_failure(&self, error: &Error) {
        self.counters.jobs_failed.fetch_add(1, Ordering::Relaxed);
        match error {
            Error::Disk(cause) if cause.kind == DiskErrorKind::NoSpace => self.set_out_of_space(Some(cause.clone())),
            _ => {}
        }
        self.trouble().last_failure = Some(error.clone());
    }

    /// Backs off after a failed job, until `until` or until `bell` is notified.
    pub(super) async fn rest(&self, bell: &Notify, until: Instant) {
        tokio::select! {
            biased;
            () = bell.notified() => {}
            () = self.world.clock().sleep_until(until) => {}
        }
    }

    /// Memory used by memtables waiting to be flushed.
    pub(super) fn frozen_bytes(&self) -> u64 {
        self.view.load().frozen.iter().map(|frozen| frozen.memtable.allocated_bytes() as u64).sum()
    }

    /// Sizes the block cache to the memory budget minus memtables, pinned indexes and pinned filters.
    pub(super) fn share_out_memory(&self) {
        let view = self.view.load();
        // Charge the active memtable at its full size, since it will grow to that.
        let memtables = view.memtable.allocated_bytes().max(self.options.memtable_bytes)
            + view.frozen.iter().map(|frozen| frozen.memtable.allocated_bytes()).sum::<usize>();
        let pinned = self.cache.pinned().metadata_bytes() + self.cache.pinned().filter_bytes();
        if self.world.buggify().fires("the cache forgets everything") {
            self.cache.set_capacity(0);
        }
        self.cache.set_capacity(self.options.memory_bytes.saturating_sub(memtables + pinned));
    }

    /// Takes a snapshot at the published sequence.
    pub(super) fn snapshot(&self) -> Snapshot {
        let clock = self.world.clock();
        Registry::take(&self.registry, || self.published(), clock.now(), clock.wall())
    }

    /// The sequence after which no tombstone has been dropped in any view loaded before this call: that of the oldest live snapshot,
    /// or the published sequence if there is none.
    pub(super) fn remembered_from(&self) -> Sequence {
        let published = self.published();
        self.registry.count().1.unwrap_or(published)
    }

    pub(super) fn check_open(&self) -> Result<(), Error> {
        if self.closed.load(Ordering::Acquire) { Err(Error::Closed) } else { Ok(()) }
    }

    pub(super) fn is_read_only(&self) -> bool {
        self.read_only
    }

    /// Waits until all currently frozen memtables are flushed.
    pub(super) async fn until_flushed(&self) -> Result<(), Error> {
        let Some(last) = self.view.load().frozen.first().map(|frozen| frozen.last) else { return Ok(()) };
        let failed_before = self.trouble().flushes_failed;
        // Cut short any backoff, so that the caller gets the result of a fresh attempt.
        self.flush_bell.notify_one();
        loop {
            let done = self.done_bell.notified();
            if !self.view.load().frozen.iter().any(|frozen| frozen.last <= last) {
                return Ok(());
            }
            self.check_open()?;
            self.check_poison()?;
            self.check_flushes(failed_before)?;
            done.await;
        }
    }

    /// Returns the latest flush error if the failure count has risen above `failed_before`.
    fn check_flushes(&self, failed_before: u64) -> Result<(), Error> {
        let trouble = self.trouble();
        match &trouble.flush_failure {
            Some(failure) if trouble.flushes_failed > failed_before => match failure {
                Error::Disk(cause) if cause.kind == DiskErrorKind::NoSpace => {
                    Err(Error::OutOfSpace { cause: Arc::new(cause.clone()) })
                }
                Error::Poisoned { .. } => Err(failure.clone()),
                failure => Err(Error::JobFailed { why: failure.to_string() }),
            },
            _ => Ok(()),
        }
    }

    /// Waits until no background task is running.
    pub(super) async fn until_idle(&self) {
        loop {
            let done = self.done_bell.notified();
            if self.counters.jobs_running.load(Ordering::Acquire) == 0 {
                return;
            }
            done.await;
        }
    }

    pub(super) fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::Acquire)
    }

    /// Signals the background tasks to exit at their next check.
    pub(super) fn stop(&self) {
        self.stopping.store(true, Ordering::Release);
        self.flush_bell.notify_one();
        self.compaction_bell.notify_one();
        self.space_bell.notify_one();
        self.rest_bell.notify_waiters();
        self.done_bell.notify_waiters();
    }

    /// Whether writing has failed permanently, so that no job can commit its result.
    pub(super) fn is_poisoned(&self) -> bool {
        self.is_troubled.load(Ordering::Acquire) && self.trouble().poisoned.is_some()
    }

    pub(super) fn trouble(&self) -> MutexGuard<'_, Trouble> {
        // Every update under this lock is a single assignment, so a panic cannot leave the state inconsistent.
        self.trouble.lock()
    }

    /// Records a permanent write failure. Nothing is retried until the engine is reopened.
    pub(super) fn poison(&self, cause: DiskError) -> Arc<DiskError> {
        let mut trouble = self.trouble();
        let cause = Arc::clone(trouble.poisoned.get_or_insert_with(|| Arc::new(cause)));
        self.is_troubled.store(true, Ordering::Release);
        cause
    }

    /// Waits until every published write is in a segment that has its final name and a durable start.
    pub(super) async fn until_sealed(&self) -> Result<(), Error> {
        self.sealing.finished().await.map_err(|cause| Error::Poisoned { cause: self.poison(cause) })
    }

    /// Sets or clears the lack of space for tables.
    pub(super) fn set_out_of_space(&self, cause: Option<DiskError>) {
        self.change_trouble(|trouble| trouble.out_of_space = cause.map(Arc::new));
        // The tables have changed, and the size of the reserve depends on theirs.
        self.space_bell.notify_one();
    }

    /// Sets or clears the disk-full state.
    pub(super) fn set_full_disk(&self, cause: Option<DiskError>) {
        self.change_trouble(|trouble| trouble.full_disk = cause.map(Arc::new));
    }

    fn change_trouble(&self, change: impl FnOnce(&mut Trouble)) {
        let mut trouble = self.trouble();
        change(&mut trouble);
        let Trouble { out_of_space, full_disk, poisoned, .. } = &*trouble;
        let is_troubled = out_of_space.is_some() || full_disk.is_some() || poisoned.is_some();
        self.is_troubled.store(is_troubled, Ordering::Release);
    }

    /// Fails if the engine is poisoned.
    pub(super) fn check_poison(&self) -> Result<(), Error> {
        if !self.is_troubled.load(Ordering::Acquire) {
            return Ok(());
        }
        match &self.trouble().poisoned {
            Some(cause) => Err(Error::Poisoned { cause: Arc::clone(cause) }),
            None => Ok(()),
        }
    }

    /// The error for a request whose reply channel was dropped with the committer.
    pub(super) fn lost_answer(&self) -> Error {
        match &self.trouble().poisoned {
            Some(cause) => Error::CommitFailed { cause: Arc::clone(cause) },
            None => Error::CommitLost,
        }
    }

    /// Fails if the engine is closed, poisoned, or out of space with more than one memtable unflushed.
    pub(super) fn check_writable(&self) -> Result<(), Error> {
        self.check_open()?;
        if !self.is_troubled.load(Ordering::Acquire) {
            return Ok(());
        }
        let trouble = self.trouble();
        if let Some(cause) = &trouble.poisoned {
            return Err(Error::Poisoned { cause: Arc::clone(cause) });
        }
        match &trouble.out_of_space {
            Some(cause) if self.view.load().frozen.len() > 1 => Err(Error::OutOfSpace { cause: Arc::clone(cause) }),
            _ => Ok(()),
        }
    }

    pub(super) fn schedule(&self) -> MutexGuard<'_, Schedule> {
        self.schedule.lock()
    }

    pub(super) fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}
