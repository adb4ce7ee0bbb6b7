//! Messages for reading wide-column cells. As in `messages.rs`, tags are never reused.
//!
//! ```text
//!   client ──ClientCells──▶ node ──ReplicaCells──▶ the replicas of the rows       cell writes use ClientPut and ClientDelete
//! ```

use bytes::Bytes;
use stormglass_model::cells::{Resume, Selection};

/// Reads cells of a wide keyspace.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientCells {
    /// The cells to read.
    #[prost(message, optional, tag = "1")]
    pub selection: Option<Selection>,
    /// The consistency level, applied to each cell.
    #[prost(uint32, tag = "2")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "3")]
    pub timeout_micros: u64,
    /// The name of the keyspace.
    #[prost(string, tag = "4")]
    pub keyspace: String,
}

/// A page of cells.
#[derive(Clone, PartialEq, prost::Message)]
pub struct CellsPage {
    /// Keys and values, in the order that was asked for.
    #[prost(message, repeated, tag = "1")]
    pub cells: Vec<KeyValue>,
    /// Where the next page begins, if there is one.
    #[prost(message, optional, tag = "2")]
    pub next: Option<Resume>,
    /// The read cost on each replica that responded.
    #[prost(message, repeated, tag = "3")]
    pub costs: Vec<CellsCost>,
}

/// Reads cells from one replica, with the tombstones that affect them.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaCells {
    /// The cells to read. A reverse read returns only the start of each row.
    #[prost(message, optional, tag = "1")]
    pub selection: Option<Selection>,
    /// The partition to read; absent for all that the replica holds.
    #[prost(uint32, optional, tag = "2")]
    pub partition: Option<u32>,
    /// The time against which retention is evaluated, in microseconds since 1970.
    #[prost(uint64, tag = "3")]
    pub now_micros: u64,
    /// Returns all versions of each column, ignoring the version limit, because the newest were deleted on another replica.
    #[prost(bool, tag = "4")]
    pub whole: bool,
}

/// A row of a scan, or a cell.
#[derive(Clone, PartialEq, prost::Message)]
pub struct KeyValue {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// Its value.
    #[prost(bytes = "bytes", tag = "2")]
    pub value: Bytes,
}

/// The cost of a cell read on one replica.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct CellsCost {
    /// Which replica.
    #[prost(uint32, tag = "1")]
    pub node: u32,
    /// Cells and tombstones examined.
    #[prost(uint64, tag = "2")]
    pub looked_at: u64,
    /// Cells and tombstones returned.
    #[prost(uint64, tag = "3")]
    pub sent: u64,
    /// Seeks that skipped ahead to a later key.
    #[prost(uint64, tag = "4")]
    pub skips: u64,
    /// Blocks accessed.
    #[prost(uint64, tag = "5")]
    pub blocks: u64,
    /// Block cache hits.
    #[prost(uint64, tag = "6")]
    pub blocks_cached: u64,
    /// Bytes that it read from files.
    #[prost(uint64, tag = "7")]
    pub bytes_read: u64,
    /// Tables with keys in the range.
    #[prost(uint64, tag = "8")]
    pub tables: u64,
}

impl CellsCost {
    /// Combines the costs of two responses from the same replica.
    pub fn and(self, other: Self) -> Self {
        Self {
            node: self.node,
            looked_at: self.looked_at + other.looked_at,
            sent: self.sent + other.sent,
            skips: self.skips + other.skips,
            blocks: self.blocks + other.blocks,
            blocks_cached: self.blocks_cached + other.blocks_cached,
            bytes_read: self.bytes_read + other.bytes_read,
            tables: self.tables.max(other.tables),
        }
    }
}
