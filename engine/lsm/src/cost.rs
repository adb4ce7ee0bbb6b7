//! Read cost counters: collected per read, summed in the statistics and shown by `explain`.
//!
//! ```text
//!   memtables ─▶ candidate tables ─▶ filter probes ─▶ blocks, from the cache or the disk
//! ```

use serde::Serialize;

/// The work done by one read, or by all reads so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct ReadCost {
    /// Memtables searched.
    pub memtables: u64,
    /// Tables whose key range holds the key, or overlaps the scan.
    pub tables: u64,
    /// Filter probes.
    pub filters_asked: u64,
    /// Negative filter probes, each of which saved a block read.
    pub filters_negative: u64,
    /// Positive filter probes for tables that did not contain the key.
    pub filters_false_positive: u64,
    /// Blocks accessed: data blocks and partitions (filter and index).
    pub blocks: u64,
    /// Block accesses served from the cache.
    pub blocks_cached: u64,
    /// Bytes of blocks that came from the cache, uncompressed.
    pub bytes_cached: u64,
    /// Bytes that were read from files.
    pub bytes_read: u64,
    /// Read calls to the disk.
    pub disk_reads: u64,
}

impl ReadCost {
    /// Adds `other` to these counters.
    pub fn add(&mut self, other: &ReadCost) {
        self.memtables += other.memtables;
        self.tables += other.tables;
        self.filters_asked += other.filters_asked;
        self.filters_negative += other.filters_negative;
        self.filters_false_positive += other.filters_false_positive;
        self.blocks += other.blocks;
        self.blocks_cached += other.blocks_cached;
        self.bytes_cached += other.bytes_cached;
        self.bytes_read += other.bytes_read;
        self.disk_reads += other.disk_reads;
    }
}
