//! A single node's storage engine: a log-structured merge tree (LSM) on top of an I/O abstraction. It does not depend on the
//! cluster, the network protocols or the simulator, and runs the same code in production and in simulation. It also works as an
//! embedded library: [`open()`] with defaults, [`Db`] for async callers, [`blocking::BlockingDb`] for synchronous ones.
//!
//! | to | see the example of |
//! |---|---|
//! | open a database | [`open()`], [`Database`], [`Db`], [`Options`], [`blocking::BlockingDb::open_read_only`] |
//! | write atomically | [`Batch`], [`Expected`], [`Transaction`], [`Keyspace`] |
//! | read | [`Snapshot`], [`blocking::BlockingDb::iterate`], [`ScanPage`], [`Changes`] |
//! | copy and check data | [`blocking::BlockingDb::checkpoint`], [`backup::backup`], [`verify::verify`] |
//!
//! ```text
//!   world       I/O abstraction: clock, disk, tasks and randomness as traits; only `world::real` calls the operating system
//!   erased      what lets the engine be compiled once for all worlds
//!   format      on-disk encodings: records, batches, segments, blocks, filters, tables, the marker. Pure, no I/O
//!   cursor      ordered iteration without an await per row
//!   cache       block cache
//!   memtable    in-memory write buffer; the only `unsafe` code
//!   wal         write-ahead log: writer, reader, recovery, torn tail versus corruption
//!   table       immutable sorted files (SSTables): builder, reader, cursor, damage survey
//!   shape       the assignment of tables to sorted runs and levels, as a value
//!   merge       merging cursor; which versions are still visible to a reader
//!   compaction  compaction picking (pure) and execution, with entry accounting
//!   version     the manifest, and the set of open tables
//!   db          public API: `Db`, batches, snapshots, transactions, scans, change streams
//!   blocking    the same API without an async runtime;  open: opens it with defaults
//!   backup      incremental online backups to a directory; restore verifies every byte
//!   verify      full consistency check of a data directory
//!   inspect     human-readable dumps of the WAL, tables, manifest and tree
//!   fuzzing     fuzz entry points for every decoder; requires the feature of that name
//!   latencies   a histogram of latencies, which a node uses too
//!   quantity    parsing of sizes and counts with units
//!   error       errors and their remedies;  limits: key, value and batch sizes;  cost: read cost counters
//! ```
//!
//! The path of one write: `db::Db::write` checks the limits, waits for back-pressure (`db::pressure`) and queues the batch. The
//! writer that finds the committer idle drives it (`db::commit`). `db::group` checks preconditions and assigns sequence numbers.
//! `wal::writer` encodes the group (`format::record`) and writes it with one append and one sync. The committer inserts it into the
//! `memtable`, publishes it, and only then replies. A full memtable is frozen and `db::flush` writes it to a table. `db::compact`
//! merges the tables that `compaction::pick` selects, and `version` commits each change to the manifest.
//!
//! The path of one read: `db::Db::get` loads the current immutable view and searches the memtables, then the one candidate table of
//! each sorted run, newest first (`db::read`). In a table it checks the filter and reads one block, usually from the `cache`. Reads
//! share no lock or queue with writers, and await only for disk I/O.
//!
//! The path of one crash: `db::directory` locks the directory, `version` reads the manifest named by `CURRENT`, and every table is
//! opened and validated against it. `wal::recovery` replays the unflushed part of the WAL into a memtable, and `wal::classify` decides
//! whether its tail is torn or corrupt. Up to here nothing is modified. `db::open` then sets the torn tail aside, starts a new segment
//! and a new manifest, and removes unreferenced files.

#![warn(missing_docs)]

pub mod backup;
pub mod blocking;
mod cache;
pub mod compaction;
mod cost;
mod cursor;
pub mod db;
mod erased;
mod error;
mod format;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
#[cfg(test)]
#[cfg(not(feature = "fuzzing"))]
pub mod fuzzing;
pub mod inspect;
pub mod latencies;
pub mod limits;
mod memtable;
mod merge;
mod open;
pub use stormglass_world::quantity;
mod shape;
mod table;
pub mod verify;
mod version;
mod wal;
pub mod world;

pub use cache::{CachePolicy, CacheStatistics};
pub use cost::ReadCost;
pub use db::{
    Backlog, BacklogPart, Batch, Change, ChangeKind, Changes, Db, Direction, Durability, Entry, Expected, ExplainStep,
    Explanation, Isolation, Iter, IterateOptions, JobReport, Keyspace, LatencyStatistics, LevelStatistics, LiveTable,
    MergeStatistics, Options, QuarantinedBlock, Reclaimer, ScanLimits, ScanPage, Snapshot, Statistics, TableSetAside,
    Transaction, all_keys, prefix_range,
};
pub use error::{Error, Outcome};
pub use format::{Compression, Fault, Sequence};
pub use open::{Database, open};
pub use wal::{Recovery, TornTail};
