//! The engine's public API and its implementation.
//!
//! ```text
//!   callers ── write(batch) ─▶ queue ─▶ commit: WAL ─▶ memtable, published ─▶ acknowledge
//!      │                                    └ full? frozen ─▶ flush ─▶ tables ◀─▶ compact
//!      └────── get, scan ─▶ view: memtable, frozen memtables, tables
//!
//!   handle       `Db` without its type parameter      iter         the public iterator
//!   get          the start and end of a point read    write        a write up to the committer
//!   options      configuration                        open         startup and recovery
//!   batch        atomic writes with preconditions     directory    lock, marker, foreign files
//!   keyspace     separate sets of keys                core         shared state
//!   group        precondition checks, sequencing      commit       group commit: one append, one sync
//!   read         point reads                          iterate      range scans
//!   snapshot     snapshot registry                    pressure     write throttling
//!   space        disk-full handling, reserve file     request      what the committer is asked
//!   flush        memtable flushes                     compact      compaction scheduling
//!   set_aside    backoff after failed compactions     level0_reads compaction that reads ask for
//!   reader       a few reads at one sequence, without a snapshot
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
mod get;
mod group;
mod handle;
mod hold;
mod iter;
mod iterate;
mod keyspace;
mod latency;
mod level0_reads;
mod open;
mod options;
mod pressure;
mod read;
mod reader;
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
mod sync_floor;
mod transaction;
mod watch;
mod watchdog;
mod write;

use std::fmt;
use std::ops::Bound;
use std::path::Path;

use bytes::Bytes;

use crate::erased::{AnyWorld, finish};
use crate::error::Error;
use crate::format::Sequence;
use crate::wal::Recovery;
use crate::world::World;
pub use batch::{Batch, Expected};
pub use changes::{Change, ChangeKind, Changes};
pub(crate) use checkpoint::{Held, seal};
pub use compact::JobReport;
pub(crate) use directory::check as check_directory;
pub use explain::{ExplainStep, Explanation};
pub(crate) use handle::Handle;
pub use iter::Iter;
pub use iterate::{Direction, IterateOptions, ScanLimits, ScanPage, all_keys, prefix_range};
use keyspace::InternalKey;
pub use keyspace::Keyspace;
pub use latency::LatencyStatistics;
pub(crate) use open::{blame, is_nameless, relied_on};
pub use options::{Durability, Options};
pub use pressure::{Backlog, BacklogPart};
pub use reader::Reader;
pub use reclaim::Reclaimer;
pub use relink::relink;
pub use scrub::{LiveTable, QuarantinedBlock};
pub use set_aside::TableSetAside;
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
#[derive(Clone)]
pub struct Db {
    pub(crate) handle: Handle,
}

impl Db {
    fn new(handle: Handle) -> Self {
        Self { handle }
    }

    /// Opens the data directory, replays the WAL and makes the recovered writes durable.
    ///
    /// # Errors
    ///
    /// `BadOptions`, `Missing`, `NotOurs`, `InUse`, `NewerFormat`, `MarkerDamaged`, `Corrupt`: nothing was changed.
    /// `Disk`: it is safe to retry.
    pub async fn open<W: World>(world: W, directory: &Path, options: Options) -> Result<(Self, Recovery), Error> {
        let (handle, recovery) = Handle::open(AnyWorld::new(world), directory, options).await?;
        Ok((Self::new(handle), recovery))
    }

    /// Opens a point-in-time, read-only view of the data directory. It takes no lock and modifies nothing, so another engine may have
    /// the directory open. If there are more tables than `open_files_most`, that engine may compact away a table that is not held
    /// open. Reads of it then fail with `Disk` (`NotFound`) until the directory is reopened.
    ///
    /// # Errors
    ///
    /// As [`Db::open`], without `InUse`.
    pub async fn open_read_only<W: World>(
        world: W,
        directory: &Path,
        options: Options,
    ) -> Result<(Self, Recovery), Error> {
        let (handle, recovery) = Handle::open_read_only(AnyWorld::new(world), directory, options).await?;
        Ok((Self::new(handle), recovery))
    }

    /// The newest value of `key`; `None` when it was never written, is deleted or has expired.
    ///
    /// # Errors
    ///
    /// `Closed`; `Disk` and `Corrupt` when a table cannot be read.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Entry>, Error> {
        let key = InternalKey::new(self.handle.keyspace, key);
        finish!(self.handle.get(&key))
    }

    /// The value of `key` at `snapshot`.
    ///
    /// # Errors
    ///
    /// `Closed`, `SnapshotTooOld`; `Disk` and `Corrupt` when a table cannot be read.
    pub async fn get_at(&self, key: &[u8], snapshot: &Snapshot) -> Result<Option<Entry>, Error> {
        let key = InternalKey::new(self.handle.keyspace, key);
        finish!(self.handle.get_at(&key, snapshot))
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
        self.handle.batch()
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
    pub async fn write(&self, batch: Batch) -> Result<Sequence, Error> {
        self.handle.write(batch)?.await
    }

    /// Begins a transaction on this keyspace.
    pub fn transaction(&self, isolation: Isolation) -> Transaction {
        Transaction::begin(self.handle.clone(), isolation)
    }

    /// Streams the changes to all keyspaces, starting at `from`. To continue from a snapshot, pass its sequence plus one.
    pub fn changes(&self, from: Sequence) -> Changes {
        Changes::new(self.handle.core.clone(), from)
    }

    /// Pending flush and compaction work.
    pub fn backlog(&self) -> Backlog {
        self.handle.backlog()
    }

    /// How close the engine is to throttling writes, by cause. The memtable figure is the projected fill of the active memtable when
    /// the running flush ends, or the highest recent fill at the end of a flush.
    pub fn pressure(&self) -> [BacklogPart; 3] {
        self.handle.pressure()
    }

    /// Reads `key` and reports the cost of each step.
    ///
    /// # Errors
    ///
    /// Those of [`Db::get`].
    pub async fn explain(&self, key: &[u8]) -> Result<Explanation, Error> {
        self.handle.explain(key).await
    }

    /// Returns a handle to the named keyspace, creating it if necessary.
    ///
    /// # Errors
    ///
    /// `NoKeyspace`, `ReadOnly`, `Poisoned`, `Closed`.
    pub async fn keyspace(&self, name: &str) -> Result<Self, Error> {
        self.handle.keyspace(name).await.map(Self::new)
    }

    /// The named keyspaces and their numbers. The default keyspace has no name and is not listed.
    pub fn keyspaces(&self) -> Vec<(String, Keyspace)> {
        self.handle.keyspaces()
    }

    /// This handle's keyspace.
    pub fn own_keyspace(&self) -> Keyspace {
        self.handle.keyspace
    }

    /// Creates a copy of the database that contains every write committed before this call. `directory` must not exist, but its
    /// parent must. Tables are hard-linked, so it must be on the same file system.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn checkpoint(&self, directory: &Path) -> Result<Sequence, Error> {
        self.handle.checkpoint(directory).await
    }

    /// Takes a snapshot of the current state. Its versions are retained until it is dropped.
    pub fn snapshot(&self) -> Snapshot {
        self.handle.snapshot()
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
        self.handle.scan(range, limits, snapshot).await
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
    ) -> Result<Iter, Error> {
        self.handle.iterate(range, direction, snapshot)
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
    ) -> Result<Iter, Error> {
        self.handle.iterate_with(range, direction, snapshot, options)
    }

    /// The engine's current metrics.
    pub fn statistics(&self) -> Statistics {
        self.handle.statistics()
    }

    /// Checks whether a write would be accepted now, without writing.
    ///
    /// # Errors
    ///
    /// `Poisoned`, `OutOfSpace`, `ReadOnly`, `Closed`, as for a write.
    pub fn check_writable(&self) -> Result<(), Error> {
        self.handle.check_writable()
    }

    /// Makes every write that was acknowledged durable, whatever the durability level.
    ///
    /// # Errors
    ///
    /// `CommitFailed`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn sync(&self) -> Result<(), Error> {
        self.handle.sync().await
    }

    /// Flushes all memtables and waits for completion.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn flush(&self) -> Result<(), Error> {
        self.handle.flush().await
    }

    /// Flushes all memtables and waits until no compaction is pending.
    ///
    /// # Errors
    ///
    /// `Disk`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn settle(&self) -> Result<(), Error> {
        self.handle.settle().await
    }

    /// Flushes, runs a full compaction into the last level and waits for it. Old versions and tombstones remain only if a snapshot
    /// needs them.
    ///
    /// # Errors
    ///
    /// `Disk`, `Corrupt`, `OutOfSpace`, `Poisoned`, `ReadOnly`, `Closed`.
    pub async fn compact(&self) -> Result<(), Error> {
        self.handle.compact().await
    }

    /// Syncs and seals the WAL, so that recovery knows all of it is durable, and unlocks the directory. Writes already queued complete
    /// first; later reads and writes are rejected. Closing a closed engine does nothing.
    ///
    /// # Errors
    ///
    /// `CommitFailed`, `Poisoned`: the directory is still unlocked, and reopening it runs recovery.
    pub async fn close(&self) -> Result<(), Error> {
        self.handle.close().await
    }
}

impl fmt::Debug for Db {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.handle.fmt(formatter)
    }
}
