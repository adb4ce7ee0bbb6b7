//! A keyspace's change feed: one shard for each partition, in registers of an internal keyspace.
//!
//! ```text
//!   write ─▶ the row's outbox ─▶ a segment of the shard ─▶ deleted after the retention
//!
//!   publish   read the head ─▶ trim its last changes from their outboxes ─▶ read outboxes ─▶ append by compare-and-set ─▶ trim
//! ```
//!
//! Any node may publish. An outbox that is read after the trim holds nothing that this head has, and the append fails on any other head.
//!
//! An append bypasses the head, so that its values are written once and no poll reads them. Only a head of cluster version 4 has changes.
//!
//! ```text
//!   reserve the next segment in the head ─▶ create it, or take the one that another publisher has created ─▶ move the head past it
//! ```
//!
//! A change's sequence number is its segment times 10,000, plus its place there. The numbers of a shard rise, with gaps.
//!
//! This file does no I/O, and `explore.rs` checks its rules. `publisher.rs` runs `publish.rs` and `retention.rs`, the latter when
//! `limits.rs` asks for it. `read.rs`, `run.rs` and `barrier.rs` serve readers.

mod barrier;
#[cfg(test)]
mod explore;
#[cfg(test)]
mod explore_barrier;
mod limits;
mod publish;
mod publisher;
mod read;
mod retention;
mod run;
mod store;

use std::collections::BTreeMap;

use bytes::Bytes;
use engine::world::Limit;
use prost::Message;

pub(crate) use self::limits::FeedLimits;
pub(crate) use self::publisher::Publisher;
pub(crate) use self::read::read;
pub(crate) use crate::api::Cursor;
pub(crate) use crate::api::Segment;
use crate::versioning::{Stamp, StoredChange};

/// The sequence numbers of one segment.
const SPAN: u64 = 10_000;

/// The most changes of one append. Together with those of a head that is not full, they fit a segment.
pub(crate) const APPEND_MAX: Limit<usize> = Limit::new("changes in an append to a feed", 4_096, 1);

/// What a reader takes from one shard before it turns to the next.
const HEAD_BYTES: Limit<usize> = Limit::new("bytes in the head of a feed shard", 8 << 10, 1);

/// The end of a shard.
#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct Head {
    /// The number of the open segment.
    #[prost(uint64, tag = "1")]
    pub(crate) number: u64,
    #[prost(message, required, tag = "2")]
    pub(crate) open: Segment,
    /// Whether it takes no more. Every publisher then stores the same segment before it begins the next.
    #[prost(bool, tag = "3")]
    pub(crate) is_full: bool,
    /// How many changes the last append added. They may still be in their outboxes.
    #[prost(uint32, tag = "4")]
    untrimmed: u32,
    /// The position after the last change that retention has removed.
    #[prost(uint64, tag = "5")]
    pub(crate) horizon: u64,
    /// The segments up to this one have been deleted.
    #[prost(uint64, tag = "6")]
    pub(crate) deleted: u64,
    /// Whether the next append must be a whole segment, which may exist already.
    #[prost(bool, tag = "7")]
    is_reserved: bool,
    /// Whether the last append was the segment before the open one.
    #[prost(bool, tag = "8")]
    follows_segment: bool,
    /// The size of the stored segments from the number `counted_from` on. That is 0 until the feed gets a size limit.
    #[prost(uint64, tag = "9")]
    stored_bytes: u64,
    #[prost(uint64, tag = "10")]
    counted_from: u64,
}

/// The keys of some changes, each with its last version there.
fn last_versions(changes: &[StoredChange]) -> BTreeMap<Bytes, Stamp> {
    changes.iter().map(|change| (change.key.clone(), change.version())).collect()
}

fn bytes_of(segment: &Segment) -> u64 {
    segment.encoded_len() as u64
}

/// Where the change at a position is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Location {
    /// The shard has lost it, or has never come that far.
    Gone,
    /// With its place in that segment, which may be the end.
    Segment(u64, usize),
}

/// The position of a place in a segment.
pub(crate) fn position(segment: u64, place: usize) -> u64 {
    segment * SPAN + place as u64
}

impl Head {
    /// `None` if it is malformed.
    pub(crate) fn read(value: Option<Bytes>) -> Option<Self> {
        value.map_or(Some(Self { number: 1, ..Self::default() }), |value| Self::decode(value).ok())
    }

    /// The position of the next change, unless that begins a segment.
    pub(crate) fn end(&self) -> u64 {
        position(self.number, self.open.changes.len())
    }

    /// The oldest segment that readers may use.
    pub(crate) fn first(&self) -> u64 {
        self.horizon / SPAN + 1
    }

    pub(crate) fn locate(&self, position: u64) -> Location {
        match position {
            _ if position == self.horizon => Location::Segment(self.first(), 0),
            _ if position / SPAN < self.first() || position > self.end() => Location::Gone,
            _ => Location::Segment(position / SPAN, (position % SPAN) as usize),
        }
    }

    /// The changes of the last append, unless that was a whole segment.
    fn untrimmed(&self) -> &[StoredChange] {
        &self.open.changes[self.open.changes.len().saturating_sub(self.untrimmed as usize)..]
    }

    /// The number of the last append, if that was a whole segment.
    fn untrimmed_segment(&self) -> Option<u64> {
        self.follows_segment.then(|| self.number - 1)
    }

    /// The head that takes only a whole segment.
    fn reserve(&self) -> Self {
        Self { is_reserved: true, is_full: !self.open.changes.is_empty(), ..self.clone() }
    }

    /// The number of that segment.
    fn reserved(&self) -> u64 {
        self.number + u64::from(self.is_full)
    }

    /// The head after the reserved segment, which must have been stored. The next one is reserved too.
    fn append_segment(&self, segment: &Segment) -> Self {
        Self {
            number: self.reserved() + 1,
            is_reserved: true,
            follows_segment: true,
            ..self.without_segment(bytes_of(&self.open) + bytes_of(segment))
        }
    }

    /// The head after retention has removed its oldest segment, which has this many changes and bytes.
    pub(crate) fn without_oldest(&self, changes: usize, bytes: u64) -> Self {
        let mut next = if self.first() == self.number { self.without_segment(bytes) } else { self.clone() };
        next.horizon = position(self.first(), changes);
        if self.is_counted() {
            next.stored_bytes = if next.first() == next.number { 0 } else { next.stored_bytes.saturating_sub(bytes) };
        }
        next
    }

    /// The segment of the last append, which retention must keep until its changes are trimmed.
    fn last_append(&self) -> u64 {
        self.untrimmed_segment().unwrap_or(self.number)
    }

    /// Whether `bytes` covers all segments.
    fn is_counted(&self) -> bool {
        (1..=self.first()).contains(&self.counted_from)
    }

    fn bytes(&self) -> u64 {
        self.stored_bytes + bytes_of(&self.open)
    }

    /// The head with an empty open segment, after `added_bytes` were stored.
    fn without_segment(&self, added_bytes: u64) -> Self {
        Self {
            stored_bytes: if self.counted_from == 0 { 0 } else { self.stored_bytes + added_bytes },
            counted_from: self.counted_from,
            number: self.number + 1,
            horizon: self.horizon,
            deleted: self.deleted,
            is_reserved: self.is_reserved,
            ..Self::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_that_has_everything_outlasts_the_retention_and_no_other_does() {
        let head = Head::read(None).unwrap().append(vec![StoredChange::default(); 3], 0);
        assert_eq!(
            [0, 10_003, 10_004].map(|position| head.locate(position)),
            [Location::Segment(1, 0), Location::Segment(1, 3), Location::Gone]
        );
        let head = head.without_oldest(3, 0).append(vec![StoredChange::default()], 0);
        assert_eq!(
            [0, 10_002, 10_003, 20_001].map(|position| head.locate(position)),
            [Location::Gone, Location::Gone, Location::Segment(2, 0), Location::Segment(2, 1)]
        );
    }
}
