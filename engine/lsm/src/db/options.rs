//! Engine options. The defaults are safe: no acknowledged write can be lost in a power failure.
//! Trading durability for speed is an explicit choice.

use std::time::Duration;

use crate::cache::CachePolicy;
use crate::compaction::Strategy;
use crate::error::Error;
use crate::format::Compression;

/// When the WAL is synced, relative to a write's acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// Sync before acknowledging. No acknowledged write is lost in a power failure.
    #[default]
    Always,
    /// Sync within this interval of acknowledging. A power failure can lose the writes acknowledged in the last interval. Writes
    /// that arrive during a sync wait for it.
    Interval(Duration),
    /// Leave write-back to the operating system. A power failure can lose any number of acknowledged writes, but always the most
    /// recent ones. A process crash loses none.
    None,
}

/// Engine options. They may differ between opens: the compaction strategy reshapes the existing tree, and the block size,
/// compression and filter settings apply to new tables.
///
/// ```
/// use std::time::Duration;
///
/// use stormglass_engine::blocking::BlockingDb;
/// use stormglass_engine::world::real::{self, RealWorld};
/// use stormglass_engine::{Durability, Options};
///
/// # let folder = tempfile::tempdir()?;
/// # let directory = folder.path().join("data");
/// let options = Options {
///     durability: Durability::Interval(Duration::from_millis(10)),
///     memory_bytes: 32 << 20,
///     memtable_bytes: 8 << 20,
///     ..Options::default()
/// };
/// let (db, _recovery) = BlockingDb::open(RealWorld::standalone(), real::wait, &directory, options)?;
/// db.put("storm", "glass")?; // a power failure in the next 10 ms can lose this write
/// db.sync()?; // now it is durable
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct Options {
    /// When the WAL is synced.
    pub durability: Durability,
    /// The size in bytes at which the WAL rotates to a new segment. One commit group may exceed it.
    pub segment_bytes: u64,
    /// The size limit of a commit group, in encoded bytes. One batch may exceed it.
    pub group_bytes_max: usize,
    /// Whether a missing directory (its parent must exist), or an empty one, becomes a new data directory.
    pub create_if_missing: bool,
    /// The memory budget in bytes for memtables, cached blocks, filters and indexes. The block cache gets the remainder.
    pub memory_bytes: usize,
    /// The size in bytes at which a memtable is flushed.
    pub memtable_bytes: usize,
    /// Uncompressed bytes of a data block.
    pub block_bytes: usize,
    /// How blocks are compressed.
    pub compression: Compression,
    /// Filter bits per key in thousandths of a bit, averaged over the levels; 0 disables filters.
    pub filter_millibits_per_key: u32,
    /// Whether filter bits are allocated as in Monkey (more for smaller levels) instead of uniformly.
    pub filter_by_level: bool,
    /// The block cache's eviction policy.
    pub cache_policy: CachePolicy,
    /// The compaction strategy.
    pub strategy: Strategy,
    /// The maximum number of concurrent compactions; 0 disables all but manual ones (`compact`).
    pub compaction_jobs: usize,
    /// The age at which a snapshot expires, so that old versions can be dropped; `None` for no limit.
    pub snapshot_age_max: Option<Duration>,
    /// Bytes of WAL retained for change streams, beyond what recovery needs.
    pub change_retention_bytes: u64,
    /// The maximum number of open table files; others are reopened on demand. `None` means a quarter of the process's file
    /// descriptor limit, or 1,000 if that is unknown.
    pub open_files_most: Option<usize>,
}

impl Default for Options {
    /// Sync before acknowledging, 64 MiB segments, 4 MiB commit groups, create if missing, a 256 MiB memory budget with 64 MiB
    /// memtables, 4 KiB LZ4 blocks, 10 filter bits per key, and leveled compaction with two concurrent jobs.
    fn default() -> Self {
        Self {
            durability: Durability::Always,
            segment_bytes: 64 * 1024 * 1024,
            group_bytes_max: 4 * 1024 * 1024,
            create_if_missing: true,
            memory_bytes: 256 * 1024 * 1024,
            memtable_bytes: 64 * 1024 * 1024,
            block_bytes: 4096,
            compression: Compression::Lz4,
            filter_millibits_per_key: 10_000,
            filter_by_level: true,
            cache_policy: CachePolicy::S3Fifo,
            strategy: Strategy::default(),
            compaction_jobs: 2,
            snapshot_age_max: None,
            change_retention_bytes: 0,
            open_files_most: None,
        }
    }
}

impl Options {
    /// Rejects invalid options.
    pub(super) fn check(&self) -> Result<(), Error> {
        let bad = |what: String| Err(Error::BadOptions { what });
        if let Err(error) = self.strategy.validate() {
            return bad(format!("compaction strategy: {error}"));
        }
        match self {
            Self { block_bytes, .. } if !(64..=1 << 20).contains(block_bytes) => {
                bad(format!("`block_bytes` is {block_bytes}, expected 64 to 1,048,576"))
            }
            Self { memtable_bytes, .. } if *memtable_bytes < 1024 => {
                bad(format!("`memtable_bytes` is {memtable_bytes}, expected at least 1,024"))
            }
            Self { memory_bytes, memtable_bytes, .. } if memory_bytes < memtable_bytes => {
                bad(format!("`memory_bytes` is {memory_bytes}, expected at least the memtable size ({memtable_bytes})"))
            }
            Self { filter_millibits_per_key, .. } if *filter_millibits_per_key > 32_000 => {
                bad(format!("`filter_millibits_per_key` is {filter_millibits_per_key}, expected at most 32,000"))
            }
            _ => Ok(()),
        }
    }
}
