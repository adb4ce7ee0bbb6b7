//! The payloads that `message/frame.rs` converts, because the node's types differ from them.
//! Nodes of 0.1.5 read and write the same bytes.

use bytes::Bytes;

use crate::wire::{CellsCost, ReplicaCompared, ReplicaRow, ReplicaVoted, Version};

/// Why an operation failed, and whether it may still have been applied.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct EncodedRefusal {
    /// True if the operation was not applied and never will be. False or absent if the outcome is unknown.
    #[prost(bool, tag = "1")]
    pub(crate) certainly_not_applied: bool,
    /// A `FailureKind` as a number.
    #[prost(uint32, tag = "2")]
    pub(crate) kind: u32,
    /// A human-readable description and remedy.
    #[prost(string, tag = "3")]
    pub(crate) reason: String,
}

/// Reads a page of rows from all partitions that the replica holds, in key order, including tombstones.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ReplicaScan {
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "1")]
    pub(crate) from: Bytes,
    /// The exclusive end key; empty for no end.
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) until: Bytes,
    /// The maximum number of rows.
    #[prost(uint32, tag = "3")]
    pub(crate) limit: u32,
    /// Makes this a health probe: the replica reads nothing and refuses, with a reason, if it cannot accept writes.
    #[prost(bool, tag = "4")]
    pub(crate) is_probe: bool,
    /// The keyspace is linearizable: the reply lists the rows that do not count as votes.
    #[prost(bool, tag = "5")]
    pub(crate) is_agreed: bool,
    /// Makes this an index scan, in index order. `from` and the keys in the reply are then index entries.
    #[prost(message, optional, boxed, tag = "6")]
    pub(crate) found_by: Option<Box<FoundBy>>,
}

/// A range of a secondary index.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct FoundBy {
    /// The index number. The highest bit is a flag.
    #[prost(fixed64, tag = "1")]
    pub(crate) index: u64,
    /// The inclusive start value, in order-preserving encoding (`documents/ordered.rs`).
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) first: Vec<u8>,
    /// The exclusive end value.
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) behind: Vec<u8>,
}

/// A replica's answer.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ReplicaReply {
    /// Set when the replica refused; then nothing else is.
    #[prost(message, optional, tag = "1")]
    pub(crate) refused: Option<EncodedRefusal>,
    /// Get: the row, when there is one.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub(crate) row: Option<Bytes>,
    /// Put: the version that the replica holds now. Probe: `time` is its unguarded wall clock, in microseconds since 1970.
    #[prost(message, optional, tag = "3")]
    pub(crate) version: Option<Version>,
    /// Scan: rows in key order.
    #[prost(message, repeated, tag = "4")]
    pub(crate) rows: Vec<ReplicaRow>,
    /// Scan: every row before this key is in the page; empty when the page reaches the end.
    #[prost(bytes = "bytes", tag = "5")]
    pub(crate) complete_until: Bytes,
    /// The replica's guarded time when it replied, in microseconds since 1970.
    #[prost(fixed64, tag = "6")]
    pub(crate) wall_micros: u64,
    /// The replica's epoch, if it rejected the request for having an older one.
    #[prost(uint64, tag = "7")]
    pub(crate) newer_epoch: u64,
    /// Compare, missing, heal and hints: the result.
    #[prost(message, optional, boxed, tag = "8")]
    pub(crate) compared: Option<Box<ReplicaCompared>>,
    /// Vote: the result.
    #[prost(message, optional, boxed, tag = "9")]
    pub(crate) voted: Option<Box<ReplicaVoted>>,
    /// Scan: the positions of rows that do not count as votes.
    #[prost(uint32, repeated, tag = "10")]
    pub(crate) undecided: Vec<u32>,
    /// Cells: the read cost.
    #[prost(message, optional, boxed, tag = "15")]
    pub(crate) cells_cost: Option<Box<CellsCost>>,
}
