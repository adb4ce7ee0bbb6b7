//! The engine's public API and its implementation.
//!
//! ```text
//!   callers ── write(batch) ─▶ queue ─▶ commit: WAL ─▶ memtable, published ─▶ acknowledge
//!      │                                    └ full? frozen ─▶ flush ─▶ tables ◀─▶ compact
//!      └────── get, scan ─▶ view: memtable, frozen memtables, tables
//!
//!   options      configuration                        open         startup and recovery
//!   batch        atomic writes with preconditions     directory    lock, marker, foreign files
//!   keyspace     separate sets of keys                core         shared state
//!   group        precondition checks, sequencing      commit       group commit: one append, one sync
//!   read         point reads                          iterate      range scans
//!   snapshot     snapshot registry                    pressure     write throttling
//!   space        disk-full handling, reserve file     request      what the committer is asked
//!   flush        memtable flushes                     compact      compaction scheduling
//!   set_aside    backoff after failed compactions
//!   reclaim      frees deleted ranges                 scrub        corrupt blocks and their key ranges
//!   transaction  optimistic transactions              changes      change streams from the WAL
//!   checkpoint   hard-linked copies                   explain      cost breakdown of one read
//!   counters, statistics                              metrics
//!   watch        turns task panics into errors        watchdog     detects a hung or failed disk
//!   relink       rewrites a lost manifest pointer     shadow       invariants, checked in simulations
//! ```
//!
//! After a write failure, reads continue to see everything that was published. `Drop` does no I/O: an engine that was not closed
//! is recovered when it is next opened.

mod batch;
mod changes;
mod checkpoint;
mod commit;
mod compact;
mod core;
mod counters;
mod directory;
mod explain;
mod flush;
mod group;
mod hold;
mod iterate;
mod keyspace;
mod latency;
mod open;
mod options;
mod pressure;
mod read;
mod recent;
mod reclaim;
mod relink;
mod request;
mod scrub;
mod set_aside;
mod shadow;
mod snapshot;
mod space;
mod statistics;
mod transaction;
mod watch;
mod watchdog;

use std::fmt;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use tokio::sync::oneshot;

use self::core::Core;
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::Sequence;
use crate::table::CursorSettings;
use crate::wal::Recovery;
use crate::world::{Clock, TaskHandle, Tasks, WallTime, World};
pub use batch::{Batch, Expected};
pub use changes::{Change, ChangeKind, Changes};
pub(crate) use checkpoint::{Held, seal};
pub use compact::JobReport;
pub(crate) use directory::check as check_directory;
pub use explain::{ExplainStep, Explanation};
pub use iterate::{Direction, IterateOptions, ScanLimits, ScanPage, all_keys, prefix_range};
use iterate::{Iteration, Plan};
use keyspace::InternalKey;
pub use keyspace::Keyspace;
use latency::Latency;
pub use latency::LatencyStatistics;
pub(crate) use open::{blame, is_nameless, relied_on};
pub use options::{Durability, Options};
pub use pressure::{Backlog, BacklogPart};
use read::Lookup;
pub use reclaim::Reclaimer;
pub use relink::relink;
use request::Request;
pub use scrub::{LiveTable, QuarantinedBlock};
pub use set_aside::TableSetAside;
#[doc(hidden)]
pub use shadow::{Delayer, Races, Shadow, WriteWatcher, check_recovery};
pub use snapshot::Snapshot;
pub use statistics::{LevelStatistics, MergeStatistics, Statistics};
pub use transaction::{Isolation, Transaction};

/// A value and its sequence number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The value.
    pub value: Bytes,
    /// The sequence of the write. It identifies this version of the key: see [`Expected::At`].
    pub sequence: Sequence,
}

/// A handle to one keyspace of an open engine. Clones share the engine. Dropping the last handle without [`Db::close`] is
/// equivalent to a crash: no write that was acknowledged as durable is lost.
///
/// ```
/// use stormglass_engine::{Db, Options, world::real::RealWorld};
///
/// # #[tokio::main]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let folder = tempfile::tempdir()?;
/// # let directory = folder.path().join("data");
/// let (db, _recovery) = Db::open(RealWorld::new(), &directory, Options::default()).await?;
/// db.put("storm", "glass").await?;
/// assert_eq!(db.get(b"storm").await?.map(|entry| entry.value), Some("glass".into()));
/// db.close().await?;
/// # Ok(())
/// # }
/// ```
pub struct Db<W: World> {
    core: Arc<Core<W>>,
    keyspace: Keyspace,
    alive: Arc<Alive<W>>,
}

/// Stops the background tasks when the last handle is dropped.
struct Alive<W: World> {
    core: Arc<Core<W>>,
}

impl<W: World> Drop for Alive<W> {
    fn drop(&mut self) {
        self.core.stop();
    }
}

impl<W: World> Db<W> {
    /// Opens the data directory, replays the WAL and makes the recovered writes durable.
    ///
    /// # Errors
    ///
    /// `BadOptions`, `Missing`, `NotOurs`, `InUse`, `NewerFormat`, `MarkerDamaged`, `Corrupt`: nothing was changed.
    /// `Disk`: it is safe to retry.
    pub async fn open(world: W, directory: &Path, options: Options) -> Result<(Self, Recovery), Error> {
        let core = open::open(world, directory, options).await?;
        core.world.tasks().spawn_background("flush", flush::run(Arc::clone(&core)));
        core.world.tasks().spawn_background("compact", compact::run(Arc::clone(&core)));
        core.world.tasks().spawn("room", space::run(Arc::clone(&core)));
        if core.world.buggify().fires_one_in(2, "what was recovered is flushed at once") {
            commit::send(&core, Request::Freeze(oneshot::channel().0));
        }
        Ok(Self::hold(core))
    }

    /// Opens a point-in-time, read-only view of the data directory. It takes no lock and modifies nothing, so another engine may have
    /// the directory open. If there are more tables than `open_files_most`, that engine may compact away a table that is not held
    /// open. Reads of it then fail with `Disk` (`NotFound`) until the directory is reopened.
    ///
    /// # Errors
    ///
    /// As [`Db::open`], without `InUse`.
    pub async fn open_read_only(world: W, directory: &Path, options: Options) -> Result<(Self, Recovery), Error> {
        open::open_read_only(world, directory, options).await.map(Self::hold)
    }

    fn hold(core: Arc<Core<W>>) -> (Self, Recovery) {
        let recovery = core.recovery.clone();
        let alive = Arc::new(Alive { core: Arc::clone(&core) });
        (Self { core, keyspace: Keyspace::DEFAULT, alive }, recovery)
    }

    /// The newest value of `key`; `None` when it was never written, is deleted or has expired.
    ///
    /// # Errors
    ///
    /// `Closed`; `Disk` and `Corrupt` when a table cannot be read.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Entry>, Error> {
        self.core.check_open()?;
        let internal = InternalKey::new(self.keyspace, key);
        let mut cost = ReadCost::default();
        let hash = read::hash_of(&internal);
        let began = Latency::is_sampled(hash).then(|| self.core.world.clock().now());
        let (lookup, tried) = {
            let (view, published) = self.core.read_view();
            let lookup = Lookup::hashed(internal.as_slice(), hash, published);
            // Clone the `Arc` only if the view must be held across an await.
            (lookup, read::try_newest(&view, lookup, &mut cost).map_err(|paused| (Arc::clone(&view), paused)))
        };
        let found = match tried {
            Ok(found) => found?,
            // Boxed, so that reads that need no I/O do not carry this 1 KB future.
            Err((view, paused)) => Box::pin(read::resume(&view, lookup, paused, &mut cost)).await?,
        };
        let value = found.and_then(|version| read::value_of(version, || self.core.world.clock().wall()));
        lookup.check(&self.core, value.as_ref());
        self.core.counters.get(value.is_some(), &cost);
        if let Some(began) = began {
            self.core.get_latency.record(self.now().saturating_since(began));
        }
        Ok(value.map(|(value, sequence)| Entry { value, sequence }))
    }

    /// The value of `key` at `snapshot`.
    ///
    /// # Errors
    ///
    /// `Closed`, `SnapshotTooOld`; `Disk` and `Corrupt` when a table cannot be read.
    pub async fn get_at(&self, key: &[u8], snapshot: &Snapshot) -> Result<Option<Entry>, Error> {
        self.core.check_open()?;
        snapshot.check(self.core.world.clock().now())?;
        let view = self.core.view.load_full();
        let internal = InternalKey::new(self.keyspace, key);
        let lookup = Lookup::new(internal.as_slice(), snapshot.sequence());
        let mut cost = ReadCost::default();
        let found = read::newest(&view, lookup, &mut cost).await?;
        // The snapshot may have expired during the lookup.
        snapshot.check(self.core.world.clock().now())?;
        let value = found.and_then(|version| read::value_of(version, || snapshot.wall()));
        lookup.check(&self.core, value.as_ref());
        self.core.counters.get(value.is_some(), &cost);
        Ok(value.map(|(value, sequence)| Entry { value, sequence }))
    }

    /// Writes one value. See [`Db::write`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::write`], without `PreconditionFailed`.
    pub async fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<Sequence, Error> {
        let batch = self.batch().put(key, value);
        self.write(batch).await
    }

    /// Deletes one key, whether it exists or not. See [`Db::write`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::write`], without `PreconditionFailed`.
    pub async fn delete(&self, key: impl AsRef<[u8]>) -> Result<Sequence, Error> {
        let batch = self.batch().delete(key);
        self.write(batch).await
    }

    /// Creates a batch for this handle's keyspace.
    pub fn batch(&self) -> Batch {
        Batch::new().within(self.keyspace)
    }

    /// Applies a batch atomically if its preconditions hold. Returns the sequence of its last operation, or the latest published
    /// sequence for an empty batch. On return the batch is visible to all readers and as durable as [`Durability`] specifies.
    /// If the future is dropped after its first poll, the batch may or may not be applied.
    ///
    /// # Errors
    ///
    /// [`Error::outcome`] reports whether the batch may still be present after reopening.
    /// `PreconditionFailed` and size limits: change the request. `OutOfSpace`: writes resume once space is freed; until then,
    /// delete-only batches are accepted while the reserved space lasts. `CommitFailed`, `CommitLost`, `Poisoned`: reopen.
    /// `ReadOnly`, `Closed`.
    pub async fn write(&self, mut batch: Batch) -> Result<Sequence, Error> {
        let encoded_bytes = batch.check()?;
        if let Some(delay) = shadow::delay_of(&batch) {
            Box::pin(self.core.world.clock().sleep_until(self.now() + delay)).await;
        }
        self.check_writer()?;
        let began = self.core.write_latency.is_next_sampled().then(|| self.now());
        self.wait_for_pressure(encoded_bytes).await;
        // Boxed, because few writes need this future.
        let _watching = match batch.requires_ranges() {
            true => Some(Box::pin(recent::look_at_ranges(&self.core, &mut batch)).await?),
            false => None,
        };
        let written = commit::write(&self.core, batch, encoded_bytes).await;
        if let Some(began) = began {
            self.core.write_latency.record(self.now().saturating_since(began));
        }
        written
    }

    /// Begins a transaction on this keyspace.
    pub fn transaction(&self, isolation: Isolation) -> Transaction<W> {
        Transaction::begin(self.clone(), isolation)
    }

    /// Streams the changes to all keyspaces, starting at `from`. To continue from a snapshot, pass its sequence plus one.
    pub fn changes(&self, from: Sequence) -> Changes<W> {
        Changes::new(Arc::clone(&self.core), from)
    }

    /// Pending flush and compaction work.
    pub fn backlog(&self) -> Backlog {
        Backlog::of(&self.core)
    }

    /// How close the engine is to throttling writes, by cause. The memtable figure is the projected fill of the active memtable when
    /// the running flush ends, or the highest recent fill at the end of a flush.
    pub fn pressure(&self) -> [BacklogPart; 3] {
        self.core.pressure.parts(&self.core)
    }

    /// Reads `key` and reports the cost of each step.
    ///
    /// # Errors
    ///
    /// Those of [`Db::get`].
    pub async fn explain(&self, key: &[u8]) -> Result<Explanation, Error> {
        self.core.check_open()?;
        explain::explain(&self.core, self.keyspace, key).await
    }

    /// Returns a handle to the named keyspace, creating it if necessary.
    ///
    /// # Errors
    ///
    /// `NoKeyspace`, `ReadOnly`, `Poisoned`, `Closed`.
    pub async fn keyspace(&self, name: &str) -> Result<Self, Error> {
        self.core.check_open()?;
        // Run in a separate task: the caller may be cancelled, and a cancelled append makes the manifest reject further edits.
        let (core, name) = (Arc::clone(&self.core), name.to_string());
        let making = self.core.world.tasks().spawn("keyspace", async move { core.keyspace(&name).await });
        let keyspace = making.join().await.unwrap_or(Err(Error::CommitLost))?;
        Ok(Self { keyspace, ..self.clone() })
    }

    /// The named keyspaces and their numbers. The default keyspace has no name and is not listed.
    pub fn keyspaces(&self) -> Vec<(String, Keyspace)> {
        let keyspaces = self.core.keyspaces.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        keyspaces.iter().map(|(name, number)| (name.clone(), Keyspace(*number))).collect()
    }

    /// This handle's keyspace.
    pub fn own_keyspace(&self) -> Keyspace {
        self.keyspace
    }

    /// Creates a copy of the database that contains every write committed before this call. `directory` must not exist, but its
    /// parent must. Tables are hard-linked, so it must be on the same file system.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn checkpoint(&self, directory: &Path) -> Result<Sequence, Error> {
        self.flush().await?;
        checkpoint::checkpoint(&self.core, directory).await
    }

    /// Flushes and pins the current tables for copying. They contain every write committed before this call.
    pub(crate) async fn hold_tables(&self) -> Result<Held<W>, Error> {
        self.flush().await?;
        checkpoint::hold(&self.core).await
    }

    pub(crate) fn world(&self) -> &W {
        &self.core.world
    }

    pub(super) fn now(&self) -> crate::world::Instant {
        self.core.world.clock().now()
    }

    async fn wait_for_pressure(&self, bytes: usize) {
        let clock = self.core.world.clock();
        let Some(until) = self.core.pressure.wait(bytes, clock) else { return };
        let began = clock.now();
        clock.sleep_until(until).await;
        let micros = u64::try_from(clock.now().saturating_since(began).as_micros()).unwrap_or(u64::MAX);
        self.core.counters.delayed_writes.fetch_add(1, Ordering::Relaxed);
        self.core.counters.delayed_micros.fetch_add(micros, Ordering::Relaxed);
        self.core.counters.delay_micros_max.fetch_max(micros, Ordering::Relaxed);
    }

    /// Takes a snapshot of the current state. Its versions are retained until it is dropped.
    pub fn snapshot(&self) -> Snapshot {
        self.core.snapshot()
    }

    /// Returns one page of the live keys in `range` at `snapshot`, in order. The next page starts at [`ScanPage::next`].
    ///
    /// # Errors
    ///
    /// `Closed`, `SnapshotTooOld`; `Disk` and `Corrupt` when a table cannot be read.
    pub async fn scan(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        limits: ScanLimits,
        snapshot: &Snapshot,
    ) -> Result<ScanPage, Error> {
        let mut iteration = self.iterate(range, Direction::Forward, snapshot)?;
        let page = iterate::page(&mut iteration.inner, limits).await?;
        // The snapshot may have expired during the scan.
        snapshot.check(self.core.world.clock().now())?;
        Ok(page)
    }

    /// Iterates over the keys in `range` at `snapshot`, in either direction.
    ///
    /// # Errors
    ///
    /// `Closed`, `SnapshotTooOld`.
    pub fn iterate(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
    ) -> Result<Iter<W>, Error> {
        self.iterate_with(range, direction, snapshot, IterateOptions::default())
    }

    /// Like [`Db::iterate`], with cache and readahead options.
    ///
    /// # Errors
    ///
    /// Those of [`Db::iterate`].
    pub fn iterate_with(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
        options: IterateOptions,
    ) -> Result<Iter<W>, Error> {
        self.core.check_open()?;
        let settings = options.settings();
        let plan = Plan { settings, ..self.plan(range, direction, snapshot.sequence(), snapshot.wall()) };
        let view = self.core.view.load_full();
        // The snapshot may have expired, and its versions been compacted away, before the view was loaded.
        snapshot.check(self.core.world.clock().now())?;
        let inner = Iteration::new(&view, plan, self.core.shadowed.as_ref());
        let (core, keyspace, cost) = (Arc::clone(&self.core), self.keyspace, ReadCost::default());
        Ok(Iter { core, keyspace, inner, entries: 0, cost, began: self.now() })
    }

    fn plan(&self, range: (Bound<Bytes>, Bound<Bytes>), direction: Direction, at: Sequence, wall: WallTime) -> Plan {
        let (start, end) = self.keyspace.range(&range);
        Plan { start, end, direction, at, wall, settings: CursorSettings::default() }
    }

    /// The engine's current metrics.
    pub fn statistics(&self) -> Statistics {
        statistics::statistics(&self.core)
    }

    /// Checks whether a write would be accepted now, without writing.
    ///
    /// # Errors
    ///
    /// `Poisoned`, `OutOfSpace`, `ReadOnly`, `Closed`, as for a write.
    pub fn check_writable(&self) -> Result<(), Error> {
        self.check_writer()?;
        self.core.check_room()?;
        self.core.check_writable()
    }

    /// Makes every write that was acknowledged durable, whatever the durability level.
    ///
    /// # Errors
    ///
    /// `CommitFailed`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn sync(&self) -> Result<(), Error> {
        self.ask(Request::Sync).await
    }

    /// Flushes all memtables and waits for completion.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn flush(&self) -> Result<(), Error> {
        self.ask(Request::Freeze).await?;
        self.core.until_flushed().await
    }

    /// Flushes all memtables and waits until no compaction is pending.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn settle(&self) -> Result<(), Error> {
        self.flush().await?;
        compact::until_settled(&self.core).await
    }

    /// Flushes, runs a full compaction into the last level and waits for it. Old versions and tombstones remain only if a snapshot
    /// needs them.
    ///
    /// # Errors
    ///
    /// `Disk`, `Corrupt`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn compact(&self) -> Result<(), Error> {
        self.flush().await?;
        compact::everything(&self.core).await
    }

    /// Syncs and seals the WAL, so that recovery knows all of it is durable, and unlocks the directory. Writes already queued complete
    /// first; later reads and writes are rejected. Closing a closed engine does nothing.
    ///
    /// # Errors
    ///
    /// `CommitFailed`, `Poisoned`: the directory is still unlocked, and reopening it runs recovery.
    pub async fn close(&self) -> Result<(), Error> {
        let sealed = match self.ask(Request::Close).await {
            Err(Error::Closed) => return Ok(()),
            Err(Error::ReadOnly) => {
                self.core.closed.store(true, Ordering::Release);
                return Ok(());
            }
            sealed => sealed,
        };
        self.core.stop();
        self.core.until_idle().await;
        // Release the directory lock before returning.
        drop(self.core.lock.lock().unwrap_or_else(std::sync::PoisonError::into_inner).take());
        sealed
    }

    fn check_writer(&self) -> Result<(), Error> {
        self.core.check_open()?;
        if self.core.is_read_only() { Err(Error::ReadOnly) } else { Ok(()) }
    }

    async fn ask(&self, request: impl FnOnce(oneshot::Sender<Result<(), Error>>) -> Request) -> Result<(), Error> {
        self.check_writer()?;
        let (reply, answer) = oneshot::channel();
        commit::send(&self.core, request(reply));
        answer.await.unwrap_or_else(|_| Err(self.core.lost_answer()))
    }
}

/// A range iterator: see [`Db::iterate`]. It pins its memtables and tables, including those that compaction has since replaced.
pub struct Iter<W: World> {
    core: Arc<Core<W>>,
    keyspace: Keyspace,
    inner: Iteration<W>,
    entries: u64,
    cost: ReadCost,
    began: crate::world::Instant,
}

impl<W: World> Iter<W> {
    /// The next key and its value, or `None` at the end.
    ///
    /// # Errors
    ///
    /// `Disk` and `Corrupt` when a table cannot be read. The iterator must not be used after an error.
    pub async fn next(&mut self) -> Result<Option<(Bytes, Entry)>, Error> {
        let next = self.inner.next().await?;
        self.entries += u64::from(next.is_some());
        Ok(next)
    }

    /// Repositions within the range without reading the keys in between: at the first key at or after `key` when iterating forward,
    /// or at the last key before it when iterating backward.
    pub fn seek(&mut self, key: &[u8]) {
        self.inner.seek(&keyspace::internal_key(self.keyspace, key));
    }

    /// The read cost so far.
    pub fn cost(&mut self) -> ReadCost {
        let more = self.inner.take_cost();
        self.cost.add(&more);
        self.cost
    }
}

impl<W: World> Drop for Iter<W> {
    fn drop(&mut self) {
        let cost = self.cost();
        self.core.counters.scan(self.entries, &cost);
        self.core.scan_latency.record(self.core.world.clock().now().saturating_since(self.began));
    }
}

impl<W: World> Clone for Db<W> {
    fn clone(&self) -> Self {
        let (core, alive) = (Arc::clone(&self.core), Arc::clone(&self.alive));
        Self { core, keyspace: self.keyspace, alive }
    }
}

impl<W: World> fmt::Debug for Db<W> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Db").field("statistics", &self.statistics()).finish_non_exhaustive()
    }
}
