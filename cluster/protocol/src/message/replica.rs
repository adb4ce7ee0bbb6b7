//! Requests to a replica, and its reply.
//! One reply type serves them all, because every reply carries the replica's epoch and time, and a quorum shares one queue.

use bytes::Bytes;
use stormglass_model::order::Order;
use stormglass_model::outcome::{Cause, Error};
use stormglass_model::versioning::digests::{Digest, Elision};
use stormglass_world::Lane;

use crate::wire::{
    CellsCost, ReplicaCells, ReplicaCompare, ReplicaCompared, ReplicaFill, ReplicaGet, ReplicaHeal, ReplicaHints,
    ReplicaMissing, ReplicaPut, ReplicaRow, ReplicaSettle, ReplicaUpdate, ReplicaVote, ReplicaVoted, Version,
};

/// Each variant names the fields of [`ReplicaReply`] that answer it.
#[derive(Debug, Clone, PartialEq)]
pub enum ReplicaRequest {
    /// `row`.
    Get(ReplicaGet),
    /// `version`.
    Put(ReplicaPut),
    /// `stamp_bound`, unless the replica does not know it.
    StampBound,
    /// `row`.
    Update(ReplicaUpdate),
    /// `voted`, with `row` or `version`.
    Vote(ReplicaVote),
    /// `voted` and `row`.
    Claim(Claim),
    /// `rows`, `complete_until` and `undecided`.
    Scan(ScanRequest),
    /// `rows`, `complete_until` and `cells_cost`.
    Cells(Box<CellsRequest>),
    /// Asks whether the replica can serve reads and writes. `unguarded_micros`, or a refusal.
    Probe,
    /// `is_working`, `disk_micros` and `sync_micros`.
    Inquiry(Inquiry),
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

/// Asks a node about an earlier request, or only for a sign of life. It waits behind all earlier frames of its connection, and so does
/// its answer. A request that is not being worked on, and whose reply has not arrived before that answer, is therefore probably lost.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Inquiry {
    /// The number of that request.
    #[prost(fixed64, optional, tag = "1")]
    pub about: Option<u64>,
    #[prost(bool, tag = "2")]
    pub is_background: bool,
    /// The nodes that the sender finds slow.
    #[prost(uint32, repeated, tag = "3")]
    pub slow: Vec<u32>,
}

impl ReplicaRequest {
    pub fn lane(&self) -> Lane {
        match self {
            Self::Probe => Lane::Control,
            Self::Inquiry(inquiry) if !inquiry.is_background => Lane::Request,
            Self::Get(_)
            | Self::Put(_)
            | Self::Update(_)
            | Self::Vote(_)
            | Self::Claim(_)
            | Self::Scan(_)
            | Self::StampBound
            | Self::Cells(_) => Lane::Request,
            _ => Lane::Background,
        }
    }

    /// Whether the reply acknowledges something that the replica has stored.
    pub fn is_write(&self) -> bool {
        match self {
            Self::Put(_) | Self::Update(_) | Self::Heal(_) | Self::Settle(_) | Self::Hints(_) => true,
            Self::Vote(vote) => vote.ballot.is_some() || vote.row.is_some(),
            Self::Claim(_) => true,
            _ => false,
        }
    }
}

/// Accompanies a replica request whose rows are large.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Digests {
    /// The values that the reply may leave out, in order.
    #[prost(message, repeated, tag = "1")]
    pub known: Vec<Digest>,
    /// The values of a proposed row that the acceptor must take from its own.
    #[prost(message, repeated, tag = "2")]
    pub elisions: Vec<Elision>,
}

/// Asks an acceptor to promise a key's whole partition, and for that key's row.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Claim {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(message, optional, tag = "2")]
    pub promise: Option<Version>,
    /// False once a majority has promised. The request then writes nothing, except on a replica that missed the first.
    #[prost(bool, tag = "3")]
    pub is_first: bool,
    /// The digest of the proposer's own row. A replica that has the same row does not return it.
    #[prost(message, optional, tag = "4")]
    pub known_row: Option<Digest>,
}

impl Claim {
    /// The digest of an encoded row, as in `known_row`.
    pub fn digest(&self, row: &[u8]) -> Digest {
        Digest::of(row, self.promise.map_or(0, |promise| promise.time))
    }
}

/// Reads a page of cells.
#[derive(Debug, Clone, PartialEq)]
pub struct CellsRequest {
    pub read: ReplicaCells,
    /// Whether the reply has an empty value in place of each cell's. Such rows must never be stored.
    pub omits_values: bool,
}

/// Reads a page of rows from all partitions that the replica holds, including tombstones.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ScanRequest {
    /// The inclusive start key, or index entry.
    pub from: Bytes,
    /// The exclusive end; empty for none.
    pub until: Bytes,
    pub limit: u32,
    /// Whether the reply lists the rows that do not count as votes.
    pub is_linearizable: bool,
    /// Makes this a scan in index order.
    pub index: Option<Box<IndexRange>>,
    pub order: Order,
    /// Where the scan really starts, if the coordinator has seen only tombstones from there to the start of the range above. The reply
    /// then has `skipped_digest`.
    pub skipped_from: Option<Bytes>,
}

/// The keys from `from` to `until`, which is exclusive, and empty for no end.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct KeyRange {
    #[prost(bytes = "bytes", tag = "1")]
    pub from: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    pub until: Bytes,
}

impl KeyRange {
    pub fn contains(&self, key: &[u8]) -> bool {
        self.from <= key && (self.until.is_empty() || self.until > key)
    }
}

/// A range of a secondary index.
#[derive(Debug, Clone, PartialEq)]
pub struct IndexRange {
    pub id: u64,
    /// The half-open range of values, in order-preserving encoding (`documents/ordered.rs`).
    pub bounds: (Vec<u8>, Vec<u8>),
    /// Whether to order by whole values instead of by index entries.
    pub in_value_order: bool,
    /// Restricts it to the rows with these keys, and so to their partitions.
    pub keys: Option<KeyRange>,
}

/// A replica's answer.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ReplicaReply {
    pub refused: Option<Error>,
    /// The replica's epoch, if it refused the request for having an older one.
    pub newer_epoch: u64,
    /// The replica's guarded time when it replied, in microseconds since 1970.
    pub wall_micros: u64,
    /// Its wall clock as it reads. Older builds do not guard their time, and leave this out.
    pub unguarded_micros: Option<u64>,
    pub row: Option<Bytes>,
    /// The version that the replica holds now.
    pub version: Option<Version>,
    /// In key order, or in that of the scan.
    pub rows: Vec<ReplicaRow>,
    /// The boundary up to which every row is in the page; empty when the page reaches the end.
    pub complete_until: Bytes,
    /// The positions of rows that do not count as votes.
    pub undecided: Vec<u32>,
    pub compared: Option<Box<ReplicaCompared>>,
    pub voted: Option<Box<ReplicaVoted>>,
    pub cells_cost: Option<Box<CellsCost>>,
    /// With the refusal of a read: its rows have at least this size, which exceeds `Header::reply_bytes_max`.
    pub needed_bytes: u32,
    /// Whether the request that an inquiry is about is in progress.
    pub is_working: bool,
    /// How long the node's disk has recently taken for a write.
    pub disk_micros: u32,
    /// How long its syncs take without a queue.
    pub sync_micros: u32,
    /// The values that its rows leave out.
    pub elisions: Vec<Elision>,
    /// With the refusal of a proposal: the acceptor needs the whole row.
    pub lacks_value: bool,
    /// In place of `row`: the replica has the `known_row` of the claim.
    pub has_known_row: bool,
    /// Of all rows that a scan has skipped.
    pub skipped_digest: Option<u64>,
    /// A hybrid time that no last-write-wins row and no GC watermark of the replica exceeds.
    pub stamp_bound: Option<u64>,
}

impl ReplicaReply {
    /// Its encoded rows.
    pub fn rows_mut(&mut self) -> impl Iterator<Item = &mut Bytes> {
        self.row.iter_mut().chain(self.rows.iter_mut().map(|row| &mut row.row))
    }

    /// The size of its rows.
    pub fn row_bytes(&self) -> usize {
        self.row.as_ref().map_or(0, Bytes::len)
            + self.rows.iter().map(|row| row.key.len() + row.row.len()).sum::<usize>()
    }

    /// The cause of its refusal. The released reply has no field for it, so it travels beside that.
    pub fn cause(&self) -> Option<Cause> {
        self.refused.as_ref()?.cause
    }

    pub(super) fn set_cause(&mut self, cause: Option<Cause>) {
        if let Some(refused) = &mut self.refused {
            refused.cause = cause;
        }
    }
}
