//! The heads and segments of a feed in its internal keyspace.
//! Publishers, retention and readers all use it.

use prost::Message;

use super::{Head, Segment};
use crate::coordinator::caspaxos::Store;
use crate::internal_keys;
use crate::outcome::{Error, ErrorCode};
use crate::register::Condition;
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
    read.value.map(|value| Segment::decode(value).map_err(|_| corrupt(shard))).transpose()
}

/// One shard, with its head as it was last read or written.
pub(super) struct ShardWriter<'a> {
    pub(super) feed: Store<'a>,
    pub(super) number: u16,
    pub(super) head: Head,
    pub(super) version: Option<Stamp>,
}

impl<'a> ShardWriter<'a> {
    pub(super) async fn open(feed: Store<'a>, number: u16) -> Result<Self, Error> {
        let (head, version) = head(&feed, number).await?;
        Ok(Self { feed, number, head, version })
    }

    /// Returns `false` if the head has changed since it was read.
    pub(super) async fn replace(&mut self, next: Head) -> Result<bool, Error> {
        let condition = self.version.map_or(Condition::Absent, Condition::Version);
        let value = Some(next.encode_to_vec().into());
        let version = self.feed.write(internal_keys::head(self.number), value, Some(condition)).await?;
        if version.is_some() {
            self.head = next;
            self.version = version;
        }
        Ok(version.is_some())
    }

    /// Returns `false` if the condition fails.
    pub(super) async fn store(
        &self,
        number: u64,
        segment: &Segment,
        condition: Option<Condition>,
    ) -> Result<bool, Error> {
        let key = internal_keys::segment(self.number, number);
        Ok(self.feed.write(key, Some(segment.encode_to_vec().into()), condition).await?.is_some())
    }

    pub(super) fn now_micros(&self) -> u64 {
        self.feed.target.coordinator.time_of_most().micros
    }
}
