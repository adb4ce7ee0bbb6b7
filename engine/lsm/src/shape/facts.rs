//! The table metadata that the compaction picker uses.
//!
//! ```text
//!   number │ bytes, entries, tombstones, expiring │ smallest .. end │ sequence range │ creation time, latest expiry
//! ```

use std::sync::Arc;

use bytes::Bytes;

use crate::format::Sequence;

/// Table metadata, stored in the manifest and available without opening the table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableFacts {
    /// The file number, never reused.
    pub number: u64,
    /// Length of the file.
    pub bytes: u64,
    /// Entries, tombstones included.
    pub entries: u64,
    /// Point and range tombstones.
    pub tombstones: u64,
    /// Entries with a TTL.
    pub expiring: u64,
    /// The smallest key covered.
    pub smallest: Bytes,
    /// Exclusive upper bound of the keys covered.
    pub end: Bytes,
    /// The smallest sequence number.
    pub min_sequence: Sequence,
    /// The largest sequence number.
    pub max_sequence: Sequence,
    /// Wall time in microseconds at which the last entry expires; 0 if any entry never does (a tombstone, for example).
    pub max_expires_micros: u64,
    /// Wall time in microseconds at which the oldest of its data was flushed.
    pub created_micros: u64,
}

impl TableFacts {
    /// The percentage of tombstones at which a table counts as tombstone-dense.
    pub const DENSE_PERCENT: u64 = 50;

    /// Whether at least half of its entries are tombstones.
    pub fn is_dense(&self) -> bool {
        self.tombstones > 0 && self.tombstones.saturating_mul(100) >= self.entries.saturating_mul(Self::DENSE_PERCENT)
    }

    /// Whether everything in it has expired at this time.
    pub fn is_expired(&self, now_micros: u64) -> bool {
        self.max_expires_micros != 0 && self.max_expires_micros <= now_micros
    }
}

/// Anything that carries table metadata: the metadata itself, or the engine's open table in an `Arc`.
pub trait HasFacts {
    /// The metadata. It must not change while the table is part of a shape.
    fn facts(&self) -> &TableFacts;
}

impl HasFacts for TableFacts {
    fn facts(&self) -> &TableFacts {
        self
    }
}

impl<T: HasFacts> HasFacts for Arc<T> {
    fn facts(&self) -> &TableFacts {
        self.as_ref().facts()
    }
}
