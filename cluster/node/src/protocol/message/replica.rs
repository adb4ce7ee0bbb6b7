//! Requests to a replica, and its reply.
//! One reply type serves them all, because every reply carries the replica's epoch and time, and a quorum shares one queue.

use bytes::Bytes;

use crate::order::Order;
use crate::outcome::Error;
use crate::wire::{
    CellsCost, ReplicaCells, ReplicaCompare, ReplicaCompared, ReplicaFill, ReplicaGet, ReplicaHeal, ReplicaHints,
    ReplicaMissing, ReplicaPut, ReplicaRow, ReplicaSettle, ReplicaUpdate, ReplicaVote, ReplicaVoted, Version,
};

/// Each variant names the fields of [`ReplicaReply`] that answer it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ReplicaRequest {
    /// `row`.
    Get(ReplicaGet),
    /// `version`.
    Put(ReplicaPut),
    /// `row`.
    Update(ReplicaUpdate),
    /// `voted`, with `row` or `version`.
    Vote(ReplicaVote),
    /// `voted` and `row`.
    Claim(Claim),
    /// `rows`, `complete_until` and `undecided`.
    Scan(ScanRequest),
    /// `rows`, `complete_until` and `cells_cost`.
    Cells(Box<ReplicaCells>),
    /// Asks whether the replica can serve reads and writes. `unguarded_micros`, or a refusal.
    Probe,
    /// `rows`, `complete_until` and `compared`.
    Fill(ReplicaFill),
    /// Lists the ranges that have rows, from this one on. `rows` and `complete_until`.
    Inventory {
        from: Bytes,
    },
    /// `compared`, like all that follow.
    Compare(ReplicaCompare),
    Missing(ReplicaMissing),
    Heal(ReplicaHeal),
    Settle(ReplicaSettle),
    Hints(ReplicaHints),
}

impl ReplicaRequest {
    /// Whether the reply acknowledges something that the replica has stored.
    pub(crate) fn is_write(&self) -> bool {
        match self {
            Self::Put(_) | Self::Update(_) | Self::Heal(_) | Self::Settle(_) | Self::Hints(_) => true,
            Self::Vote(vote) => vote.ballot.is_some() || vote.row.is_some(),
            Self::Claim(_) => true,
            _ => false,
        }
    }
}

/// Asks an acceptor to promise a key's whole partition, and for that key's row.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Claim {
    #[prost(bytes = "bytes", tag = "1")]
    pub(crate) key: Bytes,
    #[prost(message, optional, tag = "2")]
    pub(crate) promise: Option<Version>,
    /// False once a majority has promised. The request then writes nothing, except on a replica that missed the first.
    #[prost(bool, tag = "3")]
    pub(crate) is_first: bool,
}

/// Reads a page of rows from all partitions that the replica holds, including tombstones.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ScanRequest {
    /// The inclusive start key, or index entry.
    pub(crate) from: Bytes,
    /// The exclusive end; empty for none.
    pub(crate) until: Bytes,
    pub(crate) limit: u32,
    /// Whether the reply lists the rows that do not count as votes.
    pub(crate) is_linearizable: bool,
    /// Makes this a scan in index order.
    pub(crate) index: Option<Box<IndexRange>>,
    pub(crate) order: Order,
}

/// A range of a secondary index.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct IndexRange {
    pub(crate) id: u64,
    /// The half-open range of values, in order-preserving encoding (`documents/ordered.rs`).
    pub(crate) bounds: (Vec<u8>, Vec<u8>),
    /// Whether to order by whole values instead of by index entries.
    pub(crate) in_value_order: bool,
}

/// A replica's answer.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ReplicaReply {
    pub(crate) refused: Option<Error>,
    /// The replica's epoch, if it refused the request for having an older one.
    pub(crate) newer_epoch: u64,
    /// The replica's guarded time when it replied, in microseconds since 1970.
    pub(crate) wall_micros: u64,
    /// Its wall clock as it reads. Older builds do not guard their time, and leave this out.
    pub(crate) unguarded_micros: Option<u64>,
    pub(crate) row: Option<Bytes>,
    /// The version that the replica holds now.
    pub(crate) version: Option<Version>,
    /// In key order, or in that of the scan.
    pub(crate) rows: Vec<ReplicaRow>,
    /// The boundary up to which every row is in the page; empty when the page reaches the end.
    pub(crate) complete_until: Bytes,
    /// The positions of rows that do not count as votes.
    pub(crate) undecided: Vec<u32>,
    pub(crate) compared: Option<Box<ReplicaCompared>>,
    pub(crate) voted: Option<Box<ReplicaVoted>>,
    pub(crate) cells_cost: Option<Box<CellsCost>>,
}
