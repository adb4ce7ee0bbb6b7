//! Reads the heads and segments of a feed from its internal keyspace.
//! Publishers and readers both do.

use super::{Head, Segment};
use crate::internal_keys;
use crate::outcome::{Error, ErrorCode};
use crate::replication::Store;
use crate::versioning::Stamp;

fn corrupt(shard: u16) -> Error {
    Error::not_applied(ErrorCode::CorruptData, format!("shard {shard} of the change feed is corrupt"))
}

/// With its version; `None` before the first append.
pub(super) async fn head(feed: &Store<'_>, shard: u16) -> Result<(Head, Option<Stamp>), Error> {
    let read = feed.get(internal_keys::head(shard)).await?;
    let version = read.version.filter(|_| read.value.is_some());
    Ok((Head::read(read.value).ok_or_else(|| corrupt(shard))?, version))
}

/// `None` if retention has deleted it.
pub(super) async fn segment(feed: &Store<'_>, shard: u16, number: u64) -> Result<Option<Segment>, Error> {
    let read = feed.get(internal_keys::segment(shard, number)).await?;
    read.value.map(|value| prost::Message::decode(value).map_err(|_| corrupt(shard))).transpose()
}
