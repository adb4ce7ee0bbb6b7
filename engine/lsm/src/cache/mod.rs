//! The block cache: recently read table blocks, uncompressed.
//!
//! ```text
//!   key = (table, offset) ── hash ──▶ shard ──▶ index ──▶ slot ──▶ the block, shared with its readers
//!
//!   S3-FIFO   ┌─ small, 10% ─┐  read again   ┌─ main, 90% ─┐  not read again: evicted
//!   new ────▶ │     FIFO     │ ────────────▶ │    FIFO     │ ───────────────▶
//!             └──────────────┘               └─────────────┘
//!                  │ otherwise evicted, its key ─▶ ghost queue; a ghost hit is inserted directly into main
//! ```
//!
//! The default policy is S3-FIFO (Yang, Zhang, Qiu, Yue, Rashmi: FIFO queues are all you need for cache eviction, SOSP 2023). It is
//! scan-resistant: blocks that are read once pass through the small queue and leave the main queue alone. `Lru` exists for comparison.
//! Each shard has one lock, held for tens of nanoseconds and never across an await.
//!
//! Each block is charged its length plus [`BLOCK_OVERHEAD_BYTES`], and the total never exceeds the capacity. A `Bytes` slice keeps its
//! whole buffer alive, which the cache cannot detect, so **callers must insert a buffer of exactly the block's size.** An evicted block
//! stays in memory while a reader holds it.
//!
//! The cache is not told when a table is deleted. Its blocks age out, which is safe because table numbers are never reused.

mod ghosts;
mod pinned;
mod shard;
mod slots;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

pub(crate) use pinned::{Charge, Pinned};
use shard::Shard;

/// Per-block charge for its slot, its index and ghost queue entries, and the spare capacity of those structures.
pub(crate) const BLOCK_OVERHEAD_BYTES: usize = 192;

/// Shards, unless the cache is small.
const SHARDS_MAX: usize = 16;
/// Minimum shard size; a small cache uses fewer shards.
const SHARD_BYTES_MIN: usize = 256 * 1024;
/// Blocks evicted per lock acquisition when the capacity shrinks.
const SHRINK_STEP_BLOCKS: usize = 64;

/// The eviction policy of the block cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CachePolicy {
    /// S3-FIFO: scan-resistant. Evicts blocks that were read once before those that were read again.
    #[default]
    S3Fifo,
    /// Least recently used. One long scan evicts everything.
    Lru,
}

/// Block cache counters since creation, and current usage.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct CacheStatistics {
    /// Lookups that found the block.
    pub hits: u64,
    /// Lookups that did not find the block.
    pub misses: u64,
    /// Blocks inserted, excluding those rejected as too large.
    pub insertions: u64,
    /// Blocks evicted.
    pub evictions: u64,
    /// Blocks currently cached.
    pub resident_blocks: u64,
    /// Their total charge: length plus a fixed overhead per block, and the memory for pinned filters.
    pub resident_bytes: u64,
    /// The limit on the total charge.
    pub capacity_bytes: u64,
}

/// Identifies a block by table and file offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BlockKey {
    /// The number of the table.
    pub(crate) table: u64,
    /// Where in the file the block begins.
    pub(crate) offset: u64,
}

impl BlockKey {
    /// A folded multiply, identical on every platform and run. It spreads the small, sequential table numbers and offsets over all bits.
    fn hash(self) -> u64 {
        let first = self.table ^ 0x9e37_79b9_7f4a_7c15;
        let second = self.offset ^ 0xd1b5_4a32_d192_ed03;
        let product = u128::from(first.wrapping_mul(0xa076_1d64_78bd_642f)) * u128::from(second | 1 << 63);
        let folded = (product >> 64) as u64 ^ product as u64;
        let product = u128::from(folded ^ second) * 0xe703_7ed1_a0b4_28db;
        (product >> 64) as u64 ^ product as u64
    }
}

/// A sharded block cache, shared by all readers of one engine.
pub(crate) struct BlockCache {
    /// The count is a power of two, fixed at creation.
    shards: Vec<Mutex<Shard>>,
    pinned: Pinned,
}

impl BlockCache {
    /// Creates an empty cache. The initial capacity fixes the number of shards, so a large cache that is later shrunk to a few blocks per
    /// shard performs poorly.
    pub(crate) fn new(policy: CachePolicy, capacity_bytes: usize) -> Self {
        let wanted = (capacity_bytes / SHARD_BYTES_MIN).clamp(1, SHARDS_MAX);
        let count = 1 << wanted.ilog2();
        let shards = (0..count).map(|_| Mutex::new(Shard::new(policy, capacity_bytes / count))).collect();
        Self { shards, pinned: Pinned::new(0) }
    }

    /// Lets tables pin their filters, up to this many bytes in total.
    pub(crate) fn pinning_filters(self, bytes: usize) -> Self {
        Self { pinned: Pinned::new(bytes), ..self }
    }

    /// The memory that tables hold outside the cache.
    pub(crate) fn pinned(&self) -> &Pinned {
        &self.pinned
    }

    /// Looks up a block and counts a hit or a miss.
    pub(crate) fn get(&self, key: BlockKey) -> Option<Bytes> {
        let hash = key.hash();
        self.shard(hash).get(hash, key)
    }

    /// Inserts or replaces a block. The buffer must be exactly the block's size (see the module docs). The block is not cached if it is
    /// larger than a shard or the shard is being shrunk.
    pub(crate) fn insert(&self, key: BlockKey, block: Bytes) {
        let hash = key.hash();
        self.shard(hash).insert(hash, key, block);
    }

    /// Like `insert`, for a block that a scan passes through. A full cache takes only a sample of these, because few are read again
    /// and an eviction costs about as much as a read from the page cache. It stores a copy, because the block may be a slice of a
    /// readahead buffer.
    pub(crate) fn insert_scanned(&self, key: BlockKey, block: &Bytes) {
        let hash = key.hash();
        let mut shard = self.shard(hash);
        if shard.admits_scanned(hash, block) {
            shard.insert(hash, key, Bytes::copy_from_slice(block));
        }
    }

    /// Changes the capacity and evicts the excess before returning, in small batches so that readers can take the lock in between.
    pub(crate) fn set_capacity(&self, capacity_bytes: usize) {
        let count = self.shards.len();
        for shard in &self.shards {
            lock(shard).set_capacity(capacity_bytes / count);
            while lock(shard).evict_excess(SHRINK_STEP_BLOCKS) {}
        }
    }

    /// Sums the shards' statistics. Shards are read in turn, so the result is not an atomic snapshot.
    pub(crate) fn statistics(&self) -> CacheStatistics {
        let mut sum = CacheStatistics::default();
        for shard in &self.shards {
            lock(shard).add_to(&mut sum);
        }
        let filter_bytes = self.pinned.filter_bytes() as u64;
        sum.resident_bytes += filter_bytes;
        sum.capacity_bytes += filter_bytes;
        sum
    }

    fn shard(&self, hash: u64) -> MutexGuard<'_, Shard> {
        // Avoids the low bits and the top seven, which the shard's hash table uses.
        lock(&self.shards[(hash >> 40) as usize & (self.shards.len() - 1)])
    }
}

fn lock(shard: &Mutex<Shard>) -> MutexGuard<'_, Shard> {
    // The panicking thread reports its own failure. Cached blocks are immutable, so lock poisoning can be ignored.
    shard.lock()
}
