//! Removes the segments of a shard that have outlived the retention, or that exceed its share of the size limit.
//! On a full disk it writes only what the reserve admits (`replica/reserve.rs`).

use prost::Message;
use stormglass_world::{Limit, probe};

use super::store::{ShardWriter, segment};
use super::{Head, SPAN, Segment, bytes_of};
use crate::coordinator::ShardLimits;
use crate::internal_keys;
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::rpc::together;

/// The segments that retention counts or removes between two appends, and that it deletes at a time.
const REMOVED_MAX: Limit<u64> = Limit::new("segments of a feed removed at once", 64, 1);
const AT_ONCE: usize = 16;

/// What retention needs to know about a segment.
struct Summary {
    changes: usize,
    bytes: u64,
    appended_micros: u64,
}

impl Summary {
    fn of(segment: &Segment) -> Self {
        Self { changes: segment.changes.len(), bytes: bytes_of(segment), appended_micros: segment.appended_micros }
    }

    /// For a segment whose end is not known. A cursor that stands there expires with it.
    fn without_end(segment: &Segment) -> Self {
        Self { changes: SPAN as usize - 1, ..Self::of(segment) }
    }
}

/// Moves the horizon past the oldest segments, and then deletes them. Returns whether there may be more. `is_trimmed` says whether the
/// last append has left its outboxes.
pub(super) async fn expire(shard: &mut ShardWriter<'_>, limits: ShardLimits, is_trimmed: bool) -> Result<bool, Error> {
    if shard.version.is_none() {
        return Ok(false);
    }
    // With a wrong clock, changes could be removed early.
    let knows_time = shard.feed.target.coordinator.knows_time().await;
    let old = if knows_time { shard.now_micros().saturating_sub(limits.retention_micros) } else { 0 };
    let mut next = shard.head.clone();
    if limits.max_bytes.is_some() {
        count(shard, &mut next).await?;
    }
    let most = next.first() + REMOVED_MAX.get();
    let mut evicted = 0;
    while next.first() < most && (is_trimmed || next.first() < next.last_append()) {
        let oldest = summarize(shard, &next, next.first()).await?;
        let is_surplus = limits.max_bytes.is_some_and(|max| next.bytes() > max) && next.first() < next.last_append();
        if oldest.changes == 0 || (oldest.appended_micros >= old && !is_surplus) {
            break;
        }
        evicted += u64::from(oldest.appended_micros >= old);
        next = next.without_oldest(oldest.changes, oldest.bytes);
    }
    if next != shard.head && !shard.replace(next).await? {
        return Ok(false);
    }
    if evicted > 0 {
        probe("feed: the size limit removes segments");
        Metrics::add(&shard.feed.target.coordinator.metrics().feed_segments_evicted, evicted);
    }
    delete_removed(shard).await?;
    Ok(shard.head.first() == most || (limits.max_bytes.is_some() && !shard.head.is_counted()))
}

/// Adds the sizes of some segments from before the size limit to a head.
async fn count(shard: &ShardWriter<'_>, head: &mut Head) -> Result<(), Error> {
    if head.counted_from == 0 {
        head.counted_from = head.number;
    }
    for number in (head.first()..head.counted_from).rev().take(REMOVED_MAX.get() as usize) {
        head.stored_bytes += summarize(shard, head, number).await?.bytes;
        head.counted_from = number;
    }
    Ok(())
}

async fn summarize(shard: &ShardWriter<'_>, head: &Head, number: u64) -> Result<Summary, Error> {
    if number == head.number {
        return Ok(Summary::of(&head.open));
    }
    // A linearizable read may have to store the segment again.
    let replica = shard.feed.target.coordinator.replica();
    if replica.db().is_short_of_space()
        && let Ok(Some(own)) = replica.get(&internal_keys::segment(shard.number, number)).await
        && let Some(Ok(own)) = own.row.value.map(Segment::decode)
    {
        return Ok(Summary::without_end(&own));
    }
    // One that is missing was lost, or another node has removed it, and has changed the head.
    let stored = segment(&shard.feed, shard.number, number).await?;
    Ok(stored.as_ref().map_or(Summary::without_end(&Segment::default()), Summary::of))
}

async fn delete_removed(shard: &mut ShardWriter<'_>) -> Result<(), Error> {
    let gone: Vec<u64> = (shard.head.deleted + 1..shard.head.first()).collect();
    for numbers in gone.chunks(AT_ONCE) {
        probe("feed: segments are deleted after their retention");
        let deletes =
            numbers.iter().map(|number| shard.feed.write(internal_keys::segment(shard.number, *number), None, None));
        together(deletes.map(Box::pin).collect()).await.into_iter().try_for_each(|deleted| deleted.map(drop))?;
    }
    if let Some(last) = gone.last() {
        shard.replace(Head { deleted: *last, ..shard.head.clone() }).await?;
    }
    Ok(())
}
