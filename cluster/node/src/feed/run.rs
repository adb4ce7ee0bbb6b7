//! Reads a run of consecutive changes from one shard.
//!
//! A segment may be a single small change, so a run goes on into later segments until it has some kilobytes.
//! It goes further while the page has room and time, so that the reader of one hot shard needs few pages.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use prost::Message;
use stormglass_world::{Clock, Instant, World, probe};

use super::store::{head, segment};
use super::{HEAD_BYTES, Head, Location, position};
use crate::context::{End, NodeContext};
use crate::coordinator::caspaxos::Store;
use crate::internal_keys;
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::rpc::together;
use crate::versioning::StoredChange;

/// The segments that are read at a time. A run begins with one, and doubles that.
const AT_ONCE_MAX: u64 = 8;

/// The shards whose segments are read at a time.
pub(super) const SHARDS_AT_ONCE: usize = 16;

/// Runs grow beyond the size of a head until their page has this many times that size.
const HEADS_IN_PAGE: usize = 128;

/// Shards that are read together. It limits how many of them read segments, which may be large. The others are left for a later page.
pub(super) struct Round {
    admitted: Mutex<BTreeSet<u16>>,
    /// What the page had before, and what the segments of this round have added.
    changes: AtomicUsize,
    bytes: AtomicUsize,
}

impl Round {
    pub(super) fn after(changes: usize, bytes: usize) -> Self {
        Self { admitted: Mutex::default(), changes: changes.into(), bytes: bytes.into() }
    }

    fn count(&self, changes: &[StoredChange]) {
        self.changes.fetch_add(changes.len(), Ordering::Relaxed);
        self.bytes.fetch_add(changes.iter().map(Message::encoded_len).sum(), Ordering::Relaxed);
    }

    /// Half of the page is left for the other shards.
    fn has_room(&self, limit: usize) -> bool {
        self.changes.load(Ordering::Relaxed) < limit / 2
            && self.bytes.load(Ordering::Relaxed) < HEADS_IN_PAGE * HEAD_BYTES.get()
    }

    fn admit(&self, shard: u16) -> bool {
        let mut admitted = self.admitted.lock();
        if admitted.len() < SHARDS_AT_ONCE {
            admitted.insert(shard);
        }
        admitted.contains(&shard)
    }
}

pub(super) struct Run {
    /// Each with its sequence number.
    pub(super) changes: Vec<(u64, StoredChange)>,
    /// The position after them.
    pub(super) next: u64,
    pub(super) is_at_end: bool,
}

pub(super) struct RunReader<'a> {
    pub(super) context: &'a NodeContext,
    pub(super) feed: Store<'a>,
    /// Whether a shard may end where this node has seen it end a moment ago.
    pub(super) may_lag: bool,
    /// A run reads no further segment once it has this many changes.
    pub(super) limit: usize,
    /// From then on, no run grows beyond the size of a head.
    pub(super) hurries_from: Instant,
}

impl Run {
    fn extend(&mut self, segment: u64, changes: Vec<StoredChange>) {
        let from = self.next;
        self.changes.extend((position(segment, 0)..).zip(changes).filter(|(sequence, _)| *sequence >= from));
    }

    fn bytes(&self) -> usize {
        self.changes.iter().map(|(_, change)| change.encoded_len()).sum()
    }
}

impl RunReader<'_> {
    /// `None` if the shard no longer has the change at `from`.
    pub(super) async fn read(&self, round: &Round, shard: u16, from: u64) -> Result<Option<Run>, Error> {
        let began = self.context.world.clock().now();
        if self.may_lag
            && let Some(end) = self.context.feed_ends.recent((self.feed.id(), shard), began)
            && (from == end.position || (from == 0 && end.version.is_none()))
            && self.has_own_head(shard, end).await
        {
            probe("feed: a reader relies on another's read of a head");
            Metrics::add(&self.context.metrics.feed_polls_shared, 1);
            return Ok(Some(Run { changes: Vec::new(), next: from, is_at_end: true }));
        }
        let (head, version) = head(&self.feed, shard).await?;
        self.context.feed_ends.note((self.feed.id(), shard), End { position: head.end(), version }, began);
        self.read_from(round, shard, head, from).await
    }

    async fn has_own_head(&self, shard: u16, end: End) -> bool {
        let own = self.feed.target.coordinator.replica().get(&internal_keys::head(shard)).await;
        own.is_ok_and(|row| row.map(|row| row.version()) == end.version)
    }

    async fn read_from(&self, round: &Round, shard: u16, head: Head, from: u64) -> Result<Option<Run>, Error> {
        let Location::Segment(first, place) = head.locate(from) else { return Ok(None) };
        if first < head.number && !round.admit(shard) {
            probe("feed: a wide round leaves a shard for later");
            return Ok(Some(Run { changes: Vec::new(), next: from, is_at_end: false }));
        }
        let mut run = Run { changes: Vec::new(), next: position(first, place), is_at_end: false };
        let mut number = first;
        while number < head.number {
            let may_grow = || round.has_room(self.limit) && self.context.world.clock().now() < self.hurries_from;
            if run.changes.len() >= self.limit || (run.bytes() >= HEAD_BYTES.get() && !may_grow()) {
                return Ok(Some(run));
            }
            let numbers = number..head.number.min(number + (number - first).clamp(1, AT_ONCE_MAX));
            for read in together(numbers.map(|number| Box::pin(segment(&self.feed, shard, number))).collect()).await {
                match read {
                    Ok(Some(stored)) => {
                        round.count(&stored.changes);
                        run.extend(number, stored.changes);
                    }
                    // The next run meets the same failure, if it lasts.
                    _ if number > first => return Ok(Some(run)),
                    failed => return failed.map(|_| None),
                }
                number += 1;
                run.next = position(number, 0);
            }
        }
        let end = head.end();
        run.extend(number, head.open.changes);
        Ok(Some(Run {
            next: if run.changes.is_empty() && number == first { from } else { end },
            is_at_end: true,
            ..run
        }))
    }
}
