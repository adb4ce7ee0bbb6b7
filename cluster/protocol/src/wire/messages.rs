//! The payloads of client messages. Protobuf tags are never reused; a removed field leaves its number reserved.
//!
//! Consistency levels are encoded as `0` (quorum), `u32::MAX` (all), `u32::MAX - 1` (keyspace default), `u32::MAX - 2` (local quorum)
//! or a replica count. Times are in microseconds. A version is
//! `time` (hybrid) and `node`; `time` 0 means none.

use bytes::Bytes;

use super::documents::IndexQuery;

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
    /// Set by a client that has patched the document itself. Such a request is refused.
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

/// A client request forwarded to the metadata leader.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MetadataAsk {
    /// A [`stormglass_metadata::Request`] as JSON.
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
    /// The response, as JSON.
    #[prost(bytes = "bytes", tag = "1")]
    pub reply: Bytes,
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
