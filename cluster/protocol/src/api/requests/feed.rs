//! One page of a keyspace's change feed.
//! Without a cursor, the reply has no changes, and only says where the feed begins or ends.

use bytes::Bytes;
use stormglass_model::versioning::{Stamp, StoredChange, TransactionId};
use stormglass_world::WallTime;

use super::Cursor;
use super::payload::protobuf_payloads;

protobuf_payloads!(ReadFeed, FeedPage);

#[derive(Clone, PartialEq, prost::Message)]
pub struct ReadFeed {
    #[prost(string, tag = "1")]
    pub keyspace: String,
    #[prost(message, optional, tag = "2")]
    pub after: Option<Cursor>,
    /// Without a cursor: whether to begin at the oldest change, instead of the next.
    #[prost(bool, tag = "3")]
    pub is_from_oldest: bool,
    #[prost(uint32, tag = "4")]
    pub limit: u32,
    /// Reads only this shard.
    #[prost(uint32, optional, tag = "5")]
    pub shard: Option<u32>,
    /// Whether the end of what is published counts as the end.
    #[prost(bool, tag = "6")]
    pub skips_barrier: bool,
    /// Without a cursor: whether to begin after every change that was committed before. Only a node's own endpoint sets it.
    #[prost(bool, tag = "7")]
    pub starts_with_barrier: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct FeedPage {
    #[prost(message, repeated, tag = "1")]
    pub changes: Vec<Sequenced>,
    #[prost(message, required, tag = "2")]
    pub next: Cursor,
    /// Whether every shard was read to its end.
    #[prost(bool, tag = "3")]
    pub is_at_end: bool,
    /// See [`stormglass_metadata::Feed::is_built`].
    #[prost(bool, tag = "4")]
    pub is_built: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct Sequenced {
    #[prost(uint32, tag = "1")]
    pub shard: u32,
    #[prost(uint64, tag = "2")]
    pub sequence: u64,
    #[prost(message, required, tag = "3")]
    pub change: StoredChange,
}

/// Consecutive changes of a shard.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Segment {
    #[prost(message, repeated, tag = "1")]
    pub changes: Vec<StoredChange>,
    /// When the last was appended, in microseconds since 1970.
    #[prost(uint64, tag = "2")]
    pub appended_micros: u64,
}

/// One committed change of a key. Values are as they are stored, so a migration's conversions appear as changes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Change {
    /// The key's partition.
    pub shard: u16,
    /// It rises within the shard, with gaps.
    pub sequence: u64,
    /// The key.
    pub key: Bytes,
    /// The version that the write returned.
    pub version: Stamp,
    /// `None` if the key had no value.
    pub old_value: Option<Bytes>,
    /// `None` for a deletion.
    pub value: Option<Bytes>,
    /// When the new value expires.
    pub expires: Option<WallTime>,
    /// The transaction that made it.
    pub transaction: Option<TransactionId>,
    /// How many changes that transaction has made in this keyspace. `None` if it committed below cluster version 5.
    pub transaction_changes: Option<u32>,
    /// Whether it deletes a value whose TTL has passed.
    pub is_expiry: bool,
}

impl From<Sequenced> for Change {
    fn from(Sequenced { shard, sequence, change }: Sequenced) -> Self {
        Self {
            shard: shard as u16,
            sequence,
            version: change.version(),
            key: change.key,
            old_value: change.old,
            value: change.new,
            expires: (change.expires_micros != 0).then_some(WallTime { micros: change.expires_micros }),
            transaction: change.transaction,
            transaction_changes: Some(change.transaction_changes).filter(|count| *count > 0),
            is_expiry: change.is_expiry,
        }
    }
}
