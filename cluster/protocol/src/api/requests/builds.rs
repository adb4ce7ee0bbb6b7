//! Asks how far the build of a change feed or a unique index has come.
//! The metadata leader runs it, so any other node forwards the request.

use bytes::Bytes;

use super::payload::protobuf_payloads;

protobuf_payloads!(BuildStatus, BuildReport);

#[derive(Clone, PartialEq, prost::Message)]
pub struct BuildStatus {
    #[prost(string, tag = "1")]
    pub keyspace: String,
    /// `None` for the feed.
    #[prost(string, optional, tag = "2")]
    pub index: Option<String>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct BuildReport {
    /// In the current pass.
    #[prost(uint64, tag = "1")]
    pub rows_seen: u64,
    /// What the last complete pass has found, and the first of them.
    #[prost(uint64, tag = "2")]
    pub duplicates: u64,
    #[prost(message, repeated, tag = "3")]
    pub examples: Vec<DuplicateKeys>,
    /// Why the last page failed.
    #[prost(string, optional, tag = "4")]
    pub obstacle: Option<String>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct DuplicateKeys {
    #[prost(bytes = "bytes", tag = "1")]
    pub first: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    pub second: Bytes,
}
