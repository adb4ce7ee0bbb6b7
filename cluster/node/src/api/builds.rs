//! Asks how far the build of a change feed or a unique index has come.
//! The metadata leader runs it, so any other node forwards the request.

use bytes::Bytes;

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct BuildStatus {
    #[prost(string, tag = "1")]
    pub(crate) keyspace: String,
    /// `None` for the feed.
    #[prost(string, optional, tag = "2")]
    pub(crate) index: Option<String>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct BuildReport {
    /// In the current pass.
    #[prost(uint64, tag = "1")]
    pub(crate) rows_seen: u64,
    /// What the last complete pass has found, and the first of them.
    #[prost(uint64, tag = "2")]
    pub(crate) duplicates: u64,
    #[prost(message, repeated, tag = "3")]
    pub(crate) examples: Vec<DuplicateKeys>,
    /// Why the last page failed.
    #[prost(string, optional, tag = "4")]
    pub(crate) obstacle: Option<String>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct DuplicateKeys {
    #[prost(bytes = "bytes", tag = "1")]
    pub(crate) first: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) second: Bytes,
}
