//! One page of a keyspace's change feed.
//! Without a cursor, the reply has no changes, and only says where the feed begins or ends.

use crate::feed::Cursor;
use crate::versioning::StoredChange;

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ReadFeed {
    #[prost(string, tag = "1")]
    pub(crate) keyspace: String,
    #[prost(message, optional, tag = "2")]
    pub(crate) after: Option<Cursor>,
    /// Without a cursor: whether to begin at the oldest change, instead of the next.
    #[prost(bool, tag = "3")]
    pub(crate) is_from_oldest: bool,
    #[prost(uint32, tag = "4")]
    pub(crate) limit: u32,
    /// Reads only this shard.
    #[prost(uint32, optional, tag = "5")]
    pub(crate) shard: Option<u32>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct FeedPage {
    #[prost(message, repeated, tag = "1")]
    pub(crate) changes: Vec<Sequenced>,
    #[prost(message, required, tag = "2")]
    pub(crate) next: Cursor,
    /// Whether every shard was read to its end.
    #[prost(bool, tag = "3")]
    pub(crate) is_at_end: bool,
    /// See [`crate::metadata::Feed::is_built`].
    #[prost(bool, tag = "4")]
    pub(crate) is_built: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Sequenced {
    #[prost(uint32, tag = "1")]
    pub(crate) shard: u32,
    #[prost(uint64, tag = "2")]
    pub(crate) sequence: u64,
    #[prost(message, required, tag = "3")]
    pub(crate) change: StoredChange,
}
