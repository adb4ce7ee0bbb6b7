//! Requests to replicas and their replies. As in `messages.rs`, tags are never reused.
//!
//! ```text
//!   Get, Put, Update, Scan    from a coordinator, for a client     Fill      from a node that is streaming a partition in
//!   Compare, Missing, Heal    from a repair leader                 Settle    from a repair leader, for tombstone GC
//!   Vote                      from a CASPaxos proposer             Hints     from a coordinator that replays hints
//! ```

use bytes::Bytes;

use super::messages::Version;

/// Reads one row of a replica.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaGet {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
}

/// Stores a row unless a newer one is there.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaPut {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The row, encoded.
    #[prost(bytes = "bytes", tag = "2")]
    pub row: Bytes,
    /// 1: a new write, whose stamp is checked against the replica's clock. 2: a write-back or repair, which is not checked. Other values
    /// are rejected.
    #[prost(uint32, tag = "3")]
    pub origin: u32,
}

impl ReplicaPut {
    pub const ORIGIN_NEW: u32 = 1;
    pub const ORIGIN_REPAIR: u32 = 2;
}

/// Replaces the siblings covered by the client's causal context. The reply has the new row, which the coordinator then sends to all
/// replicas.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaUpdate {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The client's causal context.
    #[prost(bytes = "bytes", tag = "2")]
    pub knowing: Bytes,
    /// The new value; absent to delete the covered siblings.
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub value: Option<Bytes>,
    /// The hybrid time of the coordinator.
    #[prost(fixed64, tag = "4")]
    pub time: u64,
}

/// A CASPaxos prepare or accept request. With neither ballot nor row, it only reads the replica's row.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaVote {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// Prepare: promise to accept nothing below this ballot.
    #[prost(message, optional, tag = "2")]
    pub ballot: Option<Version>,
    /// Accept: the row, whose stamp is its ballot. If `ballot` is also set, it is promised for the next proposal.
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub row: Option<Bytes>,
}

/// An acceptor's response, sent along with its row.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct ReplicaVoted {
    /// Whether the request was rejected because a higher ballot was promised or accepted.
    #[prost(bool, tag = "1")]
    pub is_refused: bool,
    /// That ballot.
    #[prost(message, optional, tag = "2")]
    pub ahead: Option<Version>,
    /// Whether its row counts as its vote in this epoch.
    #[prost(bool, tag = "3")]
    pub is_vote: bool,
}

/// Reads a page of one partition for streaming, including tombstones.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaFill {
    /// The partition number.
    #[prost(uint32, tag = "1")]
    pub partition: u32,
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "2")]
    pub from: Bytes,
}

/// Rows of one partition that two replicas compare.
#[derive(Clone, PartialEq, prost::Message)]
pub struct RepairRange {
    /// The partition number.
    #[prost(uint32, tag = "1")]
    pub partition: u32,
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "2")]
    pub from: Bytes,
    /// The exclusive end key; empty for the end of the partition.
    #[prost(bytes = "bytes", tag = "3")]
    pub until: Bytes,
    /// Rows with this hybrid time, or a later one, are left out.
    #[prost(fixed64, tag = "4")]
    pub before: u64,
    /// The number of Merkle tree leaves, a power of two.
    #[prost(uint32, tag = "5")]
    pub leaves: u32,
    /// Tombstones below this hybrid time are left out: every replica has received them, and some may have purged them.
    #[prost(fixed64, tag = "6")]
    pub closed: u64,
}

/// Compares Merkle tree roots with a replica.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaCompare {
    /// The rows to compare.
    #[prost(message, optional, tag = "1")]
    pub range: Option<RepairRange>,
    /// The root of the sender's tree.
    #[prost(fixed64, tag = "2")]
    pub root: u64,
}

/// Requests the row differences within some Merkle tree leaves.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaMissing {
    /// The rows that were compared.
    #[prost(message, optional, tag = "1")]
    pub range: Option<RepairRange>,
    /// The leaf numbers.
    #[prost(uint32, repeated, tag = "2")]
    pub leaves: Vec<u32>,
    /// The digests of all the sender's rows in those leaves.
    #[prost(fixed64, repeated, tag = "3")]
    pub digests: Vec<u64>,
}

/// Stores rows that a replica lacks, unless newer ones are there.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaHeal {
    /// The rows.
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<ReplicaRow>,
}

/// Replays hinted rows. The replica stores each unless it has a newer one.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaHints {
    /// The rows.
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<ReplicaRow>,
    /// Partitions whose hints overflowed the quota. The replica repairs them first.
    #[prost(uint32, repeated, tag = "2")]
    pub beyond: Vec<u32>,
}

/// A replica's reply to a repair, hint or streaming request.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaCompared {
    /// Compare: the leaves of its own tree; none when the roots are equal.
    #[prost(fixed64, repeated, tag = "1")]
    pub leaves: Vec<u64>,
    /// Compare and missing: the page was truncated before this key; empty if it is complete.
    #[prost(bytes = "bytes", tag = "2")]
    pub complete_until: Bytes,
    /// Missing: the positions of the sender's digests that the replica lacks.
    #[prost(uint32, repeated, tag = "3")]
    pub lacks: Vec<u32>,
    /// Heal and hints: how many rows were stored, because it lacked them.
    #[prost(uint32, tag = "4")]
    pub stored: u32,
    /// Fill: the replica has every row below this hybrid time; 0 if unknown.
    #[prost(fixed64, tag = "5")]
    pub closed: u64,
}

/// Advances the tombstone GC watermarks of a partition (see `replica/watermarks.rs`).
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct ReplicaSettle {
    /// The partition number.
    #[prost(uint32, tag = "1")]
    pub partition: u32,
    /// The replica must reject client writes below this hybrid time from now on.
    #[prost(fixed64, tag = "2")]
    pub promised: u64,
    /// All replicas have durably received every row below this hybrid time.
    #[prost(fixed64, tag = "3")]
    pub closed: u64,
}

/// A row of a replica's page.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaRow {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The row, encoded.
    #[prost(bytes = "bytes", tag = "2")]
    pub row: Bytes,
}
