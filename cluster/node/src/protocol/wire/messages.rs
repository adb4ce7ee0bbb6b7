//! The envelope and the client messages. Protobuf tags are never reused; a removed field leaves its number reserved.
//!
//! Consistency levels are encoded as `0` (quorum), `u32::MAX` (all), `u32::MAX - 1` (keyspace default), `u32::MAX - 2` (local quorum)
//! or a replica count. Times are in microseconds. A version is
//! `time` (hybrid) and `node`; `time` 0 means none.

use bytes::Bytes;

use super::cells::{CellsPage, ClientCells, KeyValue, ReplicaCells};
use super::documents::{DocumentReply, IndexQuery};
use super::group::{GroupMessage, Stranger};
use super::operators::{BackupState, ClientBackup, ClientHot, ClientRepair, HotState, RepairState};
use super::replicas::{
    ReplicaCompare, ReplicaFill, ReplicaGet, ReplicaHeal, ReplicaHints, ReplicaMissing, ReplicaPut, ReplicaReply,
    ReplicaScan, ReplicaSettle, ReplicaUpdate, ReplicaVote,
};

/// What every frame carries.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Envelope {
    /// [`super::SPEAK_VERSION`] of the sender.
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
    Stranger(Stranger),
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

/// Reads one key.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientGet {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The consistency level.
    #[prost(uint32, tag = "2")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "3")]
    pub timeout_micros: u64,
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "4")]
    pub keyspace: String,
    /// The session token: the newest version of the key that the client has seen. No older one is returned while a replica may have it.
    #[prost(message, optional, tag = "5")]
    pub token: Option<Version>,
}

/// Writes one key.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientPut {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The value.
    #[prost(bytes = "bytes", tag = "2")]
    pub value: Bytes,
    /// The consistency level.
    #[prost(uint32, tag = "3")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "4")]
    pub timeout_micros: u64,
    /// The session token: the newest version that the client has seen, which this write must exceed.
    #[prost(message, optional, tag = "5")]
    pub token: Option<Version>,
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "6")]
    pub keyspace: String,
    /// The causal context from an earlier read, in keyspaces that keep siblings.
    #[prost(bytes = "bytes", tag = "7")]
    pub context: Bytes,
}

/// Deletes one key.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientDelete {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The consistency level.
    #[prost(uint32, tag = "2")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "3")]
    pub timeout_micros: u64,
    /// The session token: the newest version that the client has seen, which the tombstone must exceed.
    #[prost(message, optional, tag = "4")]
    pub token: Option<Version>,
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "5")]
    pub keyspace: String,
    /// The causal context. Only the siblings that it covers are deleted.
    #[prost(bytes = "bytes", tag = "6")]
    pub context: Bytes,
}

/// Conditionally writes or deletes one key in a linearizable keyspace.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientChange {
    /// The user key.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The value; without one the key is deleted.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub value: Option<Bytes>,
    /// The consistency level.
    #[prost(uint32, tag = "3")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "4")]
    pub timeout_micros: u64,
    /// The name of the keyspace.
    #[prost(string, tag = "5")]
    pub keyspace: String,
    /// The precondition; absent for an unconditional change.
    #[prost(message, optional, tag = "6")]
    pub condition: Option<ChangeCondition>,
    /// For a patched document, the schema version in which it was read. If that version has changed, nothing is written.
    #[prost(uint64, optional, tag = "7")]
    pub shape: Option<u64>,
}

/// A precondition: the key has this version or this value. If neither is set, the key must have no value.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ChangeCondition {
    /// The expected version.
    #[prost(message, optional, tag = "1")]
    pub version: Option<Version>,
    /// The expected value.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub value: Option<Bytes>,
}

/// Reads a page of keys in order, from `from` (inclusive) to `until` (exclusive; empty for no end).
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientScan {
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "1")]
    pub from: Bytes,
    /// The exclusive end key; empty for no end.
    #[prost(bytes = "bytes", tag = "2")]
    pub until: Bytes,
    /// The maximum number of rows in the page.
    #[prost(uint32, tag = "3")]
    pub limit: u32,
    /// The consistency level, applied to each key.
    #[prost(uint32, tag = "4")]
    pub level: u32,
    /// The coordinator's timeout, in microseconds.
    #[prost(uint64, tag = "5")]
    pub timeout_micros: u64,
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "6")]
    pub keyspace: String,
    /// Makes this an index query, with results in index order. `from` is then the cursor from the previous page.
    #[prost(message, optional, boxed, tag = "7")]
    pub query: Option<Box<IndexQuery>>,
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
    /// A [`crate::metadata::Request`] as JSON.
    #[prost(bytes = "bytes", tag = "1")]
    pub request: Bytes,
    /// The node's timeout, in microseconds.
    #[prost(uint64, tag = "2")]
    pub timeout_micros: u64,
}

/// A client request forwarded to the metadata leader.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MetadataAsk {
    /// A [`crate::metadata::Request`] as JSON.
    #[prost(bytes = "bytes", tag = "1")]
    pub request: Bytes,
    /// The client id, used with `sequence` to apply a repeated change only once.
    #[prost(fixed64, tag = "2")]
    pub client: u64,
    /// The client's request number.
    #[prost(fixed64, tag = "3")]
    pub sequence: u64,
    /// The applied Raft log index of the forwarding node when the request arrived.
    #[prost(uint64, tag = "4")]
    pub since: u64,
}

/// A failure detector message.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Presence {
    /// A SWIM message encoded by `foca`.
    #[prost(bytes = "bytes", tag = "1")]
    pub said: Bytes,
}

/// The reply to a forwarded metadata request.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MetadataReply {
    /// A [`crate::metadata::Reply`] as JSON.
    #[prost(bytes = "bytes", tag = "1")]
    pub reply: Bytes,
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
    /// Metadata: a [`crate::metadata::Answer`] as JSON.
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

/// The concurrent values of a key.
#[derive(Clone, PartialEq, prost::Message)]
pub struct SiblingValues {
    /// The newest first.
    #[prost(bytes = "bytes", repeated, tag = "1")]
    pub values: Vec<Bytes>,
    /// The causal context for the client's next write.
    #[prost(bytes = "bytes", tag = "2")]
    pub context: Bytes,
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

/// A version stamp.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Version {
    /// Hybrid time.
    #[prost(fixed64, tag = "1")]
    pub time: u64,
    /// Number of the node that made it.
    #[prost(uint32, tag = "2")]
    pub node: u32,
}

/// One name-value pair of a status reply.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Fact {
    /// The name, with any unit as a suffix.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The current value.
    #[prost(string, tag = "2")]
    pub value: String,
}

/// The consistency report of one operation.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Report {
    /// The consistency level.
    #[prost(uint32, tag = "1")]
    pub level: u32,
    /// How many replicas that level needs.
    #[prost(uint32, tag = "2")]
    pub required: u32,
    /// The node that coordinated.
    #[prost(uint32, tag = "3")]
    pub coordinator: u32,
    /// Every replica asked, in preference order.
    #[prost(message, repeated, tag = "4")]
    pub asked: Vec<Asked>,
    /// Time from the request's arrival at the coordinator to its decision, in microseconds.
    #[prost(uint64, tag = "5")]
    pub took_micros: u64,
}

/// One replica in a report.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Asked {
    /// The replica.
    #[prost(uint32, tag = "1")]
    pub node: u32,
    /// Microseconds from the request's arrival at the coordinator to the response; absent if there was none.
    #[prost(uint64, optional, tag = "2")]
    pub after_micros: Option<u64>,
    /// [`crate::coordinator::Said`] as a number.
    #[prost(uint32, tag = "3")]
    pub said: u32,
    /// The version that the replica reported, if any.
    #[prost(message, optional, tag = "4")]
    pub version: Option<Version>,
    /// Whether the replica was repaired before the reply.
    #[prost(bool, tag = "5")]
    pub repaired: bool,
    /// Why it refused.
    #[prost(string, tag = "6")]
    pub reason: String,
}
