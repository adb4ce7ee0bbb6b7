//! The released envelope, its bodies, and the payloads that carry several features in one field.
//! `frames.rs`, `requests.rs` and `replies.rs` convert them to the working types.

use bytes::Bytes;
use prost::Message as _;

use crate::wire::{
    BackupState, CellsCost, CellsPage, ClientBackup, ClientCells, ClientChange, ClientDelete, ClientGet, ClientHot,
    ClientPut, ClientRepair, ClientScan, DocumentReply, Fact, GroupMessage, HotState, IdentityReply, KeyValue,
    MalformedMessage, MetadataAsk, MetadataReply, Presence, RepairState, ReplicaCells, ReplicaCompare, ReplicaCompared,
    ReplicaFill, ReplicaGet, ReplicaHeal, ReplicaHints, ReplicaMissing, ReplicaPut, ReplicaRow, ReplicaSettle,
    ReplicaUpdate, ReplicaVote, ReplicaVoted, Report, SPEAK_VERSION, SiblingValues, Version,
};

/// The former name of [`IdentityReply`].
pub use crate::wire::IdentityReply as Stranger;

/// What every frame carries.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Envelope {
    /// [`SPEAK_VERSION`] of the sender.
    #[prost(uint32, tag = "1")]
    pub version: u32,
    /// The request id, chosen by the sender and echoed in the reply.
    #[prost(fixed64, tag = "2")]
    pub request: u64,
    /// The sender's placement epoch.
    #[prost(uint64, tag = "3")]
    pub epoch: u64,
    /// The sender's cluster id, if it has a metadata group. Epochs are comparable only within one cluster.
    #[prost(fixed64, tag = "4")]
    pub cluster: u64,
    /// The keyspace number of a replica request; 0 for the default keyspace.
    #[prost(uint32, tag = "5")]
    pub keyspace: u32,
    /// The keyspace's replication factor; 0 for the default keyspace.
    #[prost(uint32, tag = "6")]
    pub replication: u32,
    /// The minimum protocol version needed to understand the message; 0 for any. Older versions ignore unknown fields.
    #[prost(uint32, tag = "7")]
    pub needs: u32,
    /// The message itself.
    #[prost(
        oneof = "Body",
        tags = "10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 39, 45, 46"
    )]
    pub body: Option<Body>,
}

/// The kinds of messages.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum Body {
    /// Client to node.
    #[prost(message, tag = "10")]
    ClientGet(ClientGet),
    /// Client to node.
    #[prost(message, tag = "11")]
    ClientPut(ClientPut),
    /// Client to node.
    #[prost(message, tag = "12")]
    ClientDelete(ClientDelete),
    /// Client to node.
    #[prost(message, tag = "13")]
    ClientScan(ClientScan),
    /// Client to node.
    #[prost(message, tag = "14")]
    ClientStatus(ClientStatus),
    /// Client to node.
    #[prost(message, tag = "15")]
    ClientMetadata(ClientMetadata),
    /// Client to node.
    #[prost(message, tag = "16")]
    ClientBackup(ClientBackup),
    /// Client to node.
    #[prost(message, tag = "17")]
    ClientRepair(ClientRepair),
    /// Client to node.
    #[prost(message, tag = "18")]
    ClientHot(ClientHot),
    /// Node to client.
    #[prost(message, tag = "19")]
    ClientReply(ClientReply),
    /// Coordinator to replica.
    #[prost(message, tag = "20")]
    ReplicaGet(ReplicaGet),
    /// Coordinator to replica.
    #[prost(message, tag = "21")]
    ReplicaPut(ReplicaPut),
    /// Coordinator to replica.
    #[prost(message, tag = "22")]
    ReplicaScan(ReplicaScan),
    /// Rebuilding replica to streaming source.
    #[prost(message, tag = "23")]
    ReplicaFill(ReplicaFill),
    /// Between replicas of a partition.
    #[prost(message, tag = "24")]
    ReplicaCompare(ReplicaCompare),
    /// Between replicas of a partition.
    #[prost(message, tag = "25")]
    ReplicaMissing(ReplicaMissing),
    /// Between replicas of a partition.
    #[prost(message, tag = "26")]
    ReplicaHeal(ReplicaHeal),
    /// Between replicas of a partition.
    #[prost(message, tag = "27")]
    ReplicaSettle(ReplicaSettle),
    /// Coordinator to a replica that is back up.
    #[prost(message, tag = "28")]
    ReplicaHints(ReplicaHints),
    /// Replica to coordinator.
    #[prost(message, tag = "29")]
    ReplicaReply(ReplicaReply),
    /// Between members of the metadata group.
    #[prost(message, boxed, tag = "30")]
    Group(Box<GroupMessage>),
    /// The reply of a node that received a metadata group message meant for another cluster or disk.
    #[prost(message, tag = "31")]
    Stranger(IdentityReply),
    /// Any node to the leader of the metadata group.
    #[prost(message, tag = "32")]
    MetadataAsk(MetadataAsk),
    /// Between nodes of a cluster.
    #[prost(message, tag = "33")]
    Presence(Presence),
    /// Coordinator to replica.
    #[prost(message, tag = "34")]
    ReplicaUpdate(ReplicaUpdate),
    /// Proposer to acceptor.
    #[prost(message, tag = "35")]
    ReplicaVote(ReplicaVote),
    /// Client to node.
    #[prost(message, boxed, tag = "36")]
    ClientChange(Box<ClientChange>),
    /// The reply to `MetadataAsk`.
    #[prost(message, tag = "39")]
    MetadataReply(MetadataReply),
    /// Client to node.
    #[prost(message, boxed, tag = "45")]
    ClientCells(Box<ClientCells>),
    /// Coordinator to replica.
    #[prost(message, boxed, tag = "46")]
    ReplicaCells(Box<ReplicaCells>),
}

/// Requests a node's status.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientStatus {
    /// The timeout for probing whether the other replicas accept writes, in microseconds; 0 to skip the write health check.
    #[prost(uint64, tag = "1")]
    pub patience_micros: u64,
    /// If set, the reply has the index status of this keyspace instead.
    #[prost(string, tag = "2")]
    pub indexes_of: String,
    /// If set, the reply has this system table instead: one fact of that name, with the rows as JSON.
    #[prost(string, tag = "3")]
    pub table: String,
    /// The key argument, for system tables that take one.
    #[prost(bytes = "bytes", tag = "4")]
    pub key: Bytes,
    /// The keyspace of that key; empty for the default keyspace.
    #[prost(string, tag = "5")]
    pub keyspace: String,
}

/// A read or change request for the metadata group.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientMetadata {
    /// A [`stormglass_metadata::Request`] as JSON.
    #[prost(bytes = "bytes", tag = "1")]
    pub request: Bytes,
    /// The node's timeout, in microseconds.
    #[prost(uint64, tag = "2")]
    pub timeout_micros: u64,
}

/// The answer to any client message.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientReply {
    /// `None` when the operation succeeded.
    #[prost(message, optional, tag = "1")]
    pub failure: Option<Failure>,
    /// Get: the value, when there is one.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub value: Option<Bytes>,
    /// Get: the version read; put and delete: the version written.
    #[prost(message, optional, tag = "3")]
    pub version: Option<Version>,
    /// The consistency report.
    #[prost(message, optional, tag = "4")]
    pub report: Option<Report>,
    /// Scan: the rows.
    #[prost(message, repeated, tag = "5")]
    pub rows: Vec<KeyValue>,
    /// Scan: where the next page begins; empty when this was the last.
    #[prost(bytes = "bytes", tag = "6")]
    pub next: Bytes,
    /// Status: facts about the node.
    #[prost(message, repeated, tag = "7")]
    pub facts: Vec<Fact>,
    /// Metadata: a [`stormglass_metadata::Answer`] as JSON.
    #[prost(bytes = "bytes", tag = "8")]
    pub metadata: Bytes,
    /// Backup: the status.
    #[prost(message, optional, tag = "9")]
    pub backup: Option<BackupState>,
    /// Repair: the status.
    #[prost(message, optional, boxed, tag = "10")]
    pub repair: Option<Box<RepairState>>,
    /// Hot: the hot keys and partitions.
    #[prost(message, optional, boxed, tag = "11")]
    pub hot: Option<Box<HotState>>,
    /// Get: all values, in keyspaces that keep siblings.
    #[prost(message, optional, boxed, tag = "12")]
    pub siblings: Option<Box<SiblingValues>>,
    /// Change: the condition failed and nothing was written. `value` and `version` are the key's current ones.
    #[prost(bool, tag = "13")]
    pub differs: bool,
    /// Fields specific to document keyspaces.
    #[prost(message, optional, boxed, tag = "14")]
    pub documents: Option<Box<DocumentReply>>,
    /// Cells: the page.
    #[prost(message, optional, boxed, tag = "20")]
    pub cells: Option<Box<CellsPage>>,
}

/// Why an operation failed, and whether it may still have been applied.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Failure {
    /// True if the operation was not applied and never will be. False or absent if the outcome is unknown.
    #[prost(bool, tag = "1")]
    pub certainly_not_applied: bool,
    /// [`crate::coordinator::FailureKind`] as a number.
    #[prost(uint32, tag = "2")]
    pub kind: u32,
    /// A human-readable description and remedy.
    #[prost(string, tag = "3")]
    pub reason: String,
}

/// Reads a page of rows from all partitions that the replica holds, in key order, including tombstones.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaScan {
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "1")]
    pub from: Bytes,
    /// The exclusive end key; empty for no end.
    #[prost(bytes = "bytes", tag = "2")]
    pub until: Bytes,
    /// The maximum number of rows.
    #[prost(uint32, tag = "3")]
    pub limit: u32,
    /// Makes this a health probe: the replica reads nothing and refuses, with a reason, if it cannot accept writes.
    #[prost(bool, tag = "4")]
    pub is_probe: bool,
    /// The keyspace is linearizable: the reply lists the rows that do not count as votes.
    #[prost(bool, tag = "5")]
    pub is_agreed: bool,
    /// Makes this an index scan, in index order. `from` and the keys in the reply are then index entries.
    #[prost(message, optional, boxed, tag = "6")]
    pub found_by: Option<Box<FoundBy>>,
}

/// A range of a secondary index.
#[derive(Clone, PartialEq, prost::Message)]
pub struct FoundBy {
    /// The index number. From cluster version 3 on, the highest bit is a flag.
    #[prost(fixed64, tag = "1")]
    pub index: u64,
    /// The inclusive start value, in order-preserving encoding (`documents/ordered.rs`).
    #[prost(bytes = "vec", tag = "2")]
    pub first: Vec<u8>,
    /// The exclusive end value.
    #[prost(bytes = "vec", tag = "3")]
    pub behind: Vec<u8>,
}

/// A replica's answer.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReplicaReply {
    /// Set when the replica refused; then nothing else is.
    #[prost(message, optional, tag = "1")]
    pub refused: Option<Failure>,
    /// Get: the row, when there is one.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub row: Option<Bytes>,
    /// Put: the version that the replica holds now. Probe: `time` is its unguarded wall clock, in microseconds since 1970.
    #[prost(message, optional, tag = "3")]
    pub version: Option<Version>,
    /// Scan: rows in key order.
    #[prost(message, repeated, tag = "4")]
    pub rows: Vec<ReplicaRow>,
    /// Scan: every row before this key is in the page; empty when the page reaches the end.
    #[prost(bytes = "bytes", tag = "5")]
    pub complete_until: Bytes,
    /// The replica's guarded time when it replied, in microseconds since 1970.
    #[prost(fixed64, tag = "6")]
    pub wall_micros: u64,
    /// The replica's epoch, if it rejected the request for having an older one.
    #[prost(uint64, tag = "7")]
    pub newer_epoch: u64,
    /// Compare, missing, heal and hints: the result.
    #[prost(message, optional, boxed, tag = "8")]
    pub compared: Option<Box<ReplicaCompared>>,
    /// Vote: the result.
    #[prost(message, optional, boxed, tag = "9")]
    pub voted: Option<Box<ReplicaVoted>>,
    /// Scan: the positions of rows that do not count as votes.
    #[prost(uint32, repeated, tag = "10")]
    pub undecided: Vec<u32>,
    /// Cells: the read cost.
    #[prost(message, optional, boxed, tag = "15")]
    pub cells_cost: Option<Box<CellsCost>>,
}

/// Encodes a message without a cluster id, for a sender that is in no cluster or has static membership.
pub fn encode(request: u64, epoch: u64, body: Body) -> Bytes {
    encode_in(0, request, epoch, body)
}

/// Encodes a message from a member of `cluster`.
pub fn encode_in(cluster: u64, request: u64, epoch: u64, body: Body) -> Bytes {
    let (version, body) = (SPEAK_VERSION, Some(body));
    Bytes::from(Envelope { version, request, epoch, cluster, body, ..Default::default() }.encode_to_vec())
}

/// A message as received.
#[derive(Debug, Clone, PartialEq)]
pub struct Message {
    /// The request id, chosen by the sender and echoed in the reply.
    pub request: u64,
    /// The sender's placement epoch.
    pub epoch: u64,
    /// The sender's cluster id; 0 for none or for static membership.
    pub cluster: u64,
    /// The keyspace number and replication factor of a replica request; `None` for the default keyspace.
    pub keyspace: Option<(u32, usize)>,
    /// The payload.
    pub body: Body,
}

/// Decodes a frame. Byte fields share the frame's memory.
pub fn decode(frame: Bytes) -> Result<Message, MalformedMessage> {
    let envelope = Envelope::decode(frame).map_err(|error| MalformedMessage::NotAMessage(error.to_string()))?;
    if envelope.needs > SPEAK_VERSION {
        return Err(MalformedMessage::OtherVersion(envelope.needs));
    }
    let body = envelope.body.ok_or(MalformedMessage::UnknownBody)?;
    let Envelope { request, epoch, cluster, keyspace, replication, .. } = envelope;
    let keyspace = (keyspace != 0).then_some((keyspace, replication as usize));
    Ok(Message { request, epoch, cluster, keyspace, body })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn messages_survive_the_wire() {
        let body = Body::ReplicaGet(ReplicaGet { key: Bytes::from_static(b"key") });
        let message = decode(encode_in(9, 7, 3, body.clone())).unwrap();
        assert_eq!(message, Message { request: 7, epoch: 3, cluster: 9, keyspace: None, body });
    }

    #[test]
    fn a_newer_version_is_understood_unless_it_says_that_it_is_not() {
        let body = Some(Body::ReplicaGet(ReplicaGet { key: Bytes::from_static(b"key") }));
        let newer = Envelope { version: 9, request: 7, body, ..Default::default() };
        // A field that this build does not know.
        let bytes = [newer.encode_to_vec(), vec![0xf8, 0x06, 1]].concat();
        assert_eq!(decode(Bytes::from(bytes)).unwrap().request, 7);
        let other = Envelope { needs: 9, ..newer }.encode_to_vec();
        assert_eq!(decode(Bytes::from(other)), Err(MalformedMessage::OtherVersion(9)));
    }

    #[test]
    fn garbage_and_an_empty_envelope_are_refused() {
        let empty = Envelope { version: SPEAK_VERSION, request: 1, ..Default::default() }.encode_to_vec();
        assert_eq!(decode(Bytes::from(empty)), Err(MalformedMessage::UnknownBody));
        assert_matches!(decode(Bytes::from_static(b"\xff\x01garbage")), Err(MalformedMessage::NotAMessage(_)));
    }

    #[test]
    fn a_truncated_message_never_panics() {
        let row = Bytes::from(vec![1; 40]);
        let whole = encode(u64::MAX, 1, Body::ReplicaPut(ReplicaPut { key: row.clone(), row, origin: 1 }));
        for length in 0..whole.len() {
            let _ = decode(whole.slice(..length));
        }
    }
}
