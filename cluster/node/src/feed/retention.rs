//! Removes the segments of a shard that have outlived the retention.
//! The head's last changes must have been trimmed from their outboxes first.

use stormglass_world::{Limit, probe};

use super::store::{ShardWriter, segment};
use crate::internal_keys;
use crate::outcome::Error;
use crate::rpc::together;

/// The segments that retention removes between two appends, and that it deletes at a time.
const REMOVED_MAX: Limit<u64> = Limit::new("segments of a feed removed at once", 64, 1);
const AT_ONCE: usize = 16;

/// Moves the horizon past the old segments, and then deletes them. Returns whether there may be more.
pub(super) async fn expire(shard: &mut ShardWriter<'_>, retention_micros: u64) -> Result<bool, Error> {
    // With a wrong clock, changes could be removed early.
    if shard.version.is_none() || !shard.feed.target.coordinator.knows_time().await {
        return Ok(false);
    }
    let old = shard.now_micros().saturating_sub(retention_micros);
    let (mut next, most) = (shard.head.clone(), shard.head.first() + REMOVED_MAX.get());
    while next.first() < most {
        let oldest = match next.first() == next.number {
            true => Some(next.open.clone()),
            false => segment(&shard.feed, shard.number, next.first()).await?,
        };
        let Some(oldest) = oldest.filter(|it| !it.changes.is_empty() && it.appended_micros < old) else { break };
        next = next.without_oldest(oldest.changes.len());
    }
    if next != shard.head && !shard.replace(next).await? {
        return Ok(false);
    }
    let gone = Vec::from_iter(shard.head.deleted + 1..shard.head.first());
    for numbers in gone.chunks(AT_ONCE) {
        probe("feed: segments are deleted after their retention");
        let deletes = numbers.iter().map(|it| shard.feed.write(internal_keys::segment(shard.number, *it), None, None));
        together(deletes.map(Box::pin).collect()).await.into_iter().try_for_each(|deleted| deleted.map(drop))?;
    }
    if let Some(last) = gone.last() {
        let mut next = shard.head.clone();
        next.deleted = *last;
        shard.replace(next).await?;
    }
    Ok(shard.head.first() == most)
}
