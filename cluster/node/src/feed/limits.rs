//! Decides when the shards that this node proposes for must apply their feed's retention or size limit.
//!
//! The size limit is for the whole feed. Small shards keep everything, and the large ones share the rest equally.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use stormglass_group::Group;
use stormglass_world::{Clock, Instant, World};

use super::store::head;
use crate::context::NodeContext;
use crate::coordinator::caspaxos::Store;
use crate::coordinator::{Coordinator, ShardLimits};
use crate::interceptor::WorkerKind;
use crate::internal_keys;
use crate::metadata::Feed;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::workers::{Next, Worker};

const PAUSE: Duration = Duration::from_millis(250);
const RETENTION_INTERVAL_MAX: Duration = Duration::from_secs(300);

/// Measuring a feed costs as much as a reader's poll.
const SIZE_INTERVAL: Duration = Duration::from_secs(1);

/// The heads that are read at a time.
const AT_ONCE: usize = 16;

pub(crate) struct FeedLimits {
    context: Arc<NodeContext>,
    group: Group,
    /// When each keyspace's feed was last checked for its retention, and for its size.
    retained: BTreeMap<u32, Instant>,
    measured: BTreeMap<u32, Instant>,
}

/// The size of a shard, as far as it is known.
#[derive(Debug, Clone, Copy)]
struct Size {
    bytes: u64,
    needs_counting: bool,
}

/// The most bytes that one shard may keep, so that all together stay within `max_bytes`.
fn share(mut sizes: Vec<u64>, max_bytes: u64) -> u64 {
    sizes.sort_unstable();
    let mut left = max_bytes;
    for (smaller, bytes) in sizes.iter().enumerate() {
        let equal_share = left / (sizes.len() - smaller) as u64;
        if *bytes > equal_share {
            return equal_share;
        }
        left -= bytes;
    }
    max_bytes
}

/// Whether a keyspace's interval has passed. If so, the next one begins. `wake` is lowered to its end.
fn is_due(
    last: &mut BTreeMap<u32, Instant>,
    keyspace: u32,
    interval: Duration,
    now: Instant,
    wake: &mut Instant,
) -> bool {
    let is_due = last.get(&keyspace).is_none_or(|last| now >= *last + interval);
    if is_due {
        last.insert(keyspace, now);
    }
    *wake = (*wake).min(last[&keyspace] + interval);
    is_due
}

impl FeedLimits {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, retained: BTreeMap::new(), measured: BTreeMap::new() }
    }

    /// A shard that was never written has nothing to remove. If only this replica lacks its head, repair brings it.
    async fn apply_retention(&self, coordinator: &Coordinator, store: u32, limits: ShardLimits) {
        let feed = self.context.coordinator_for(store);
        for partition in coordinator.placement().all().filter(|partition| coordinator.proposes_for(*partition)) {
            if let Some(feed) = &feed
                && matches!(feed.replica().get(&internal_keys::head(partition.0)).await, Ok(None))
            {
                continue;
            }
            coordinator.note_retention_check(partition, limits);
        }
    }

    async fn apply_size_limit(&self, coordinator: &Coordinator, store: u32, limits: ShardLimits, max_bytes: u64) {
        let sizes = self.measure(store, coordinator.placement().all().collect()).await;
        let share = share(sizes.values().map(|size| size.bytes).collect(), max_bytes);
        for (partition, size) in sizes {
            if (size.needs_counting || size.bytes > share) && coordinator.proposes_for(partition) {
                coordinator.note_retention_check(partition, ShardLimits { max_bytes: Some(share), ..limits });
            }
        }
    }

    /// Applies the limits of one feed that are due, and lowers `wake` to when the next one is.
    async fn check(&mut self, keyspace: u32, feed: Feed, now: Instant, wake: &mut Instant) {
        let Some((store, retention)) = feed.store.zip(feed.retention()) else { return };
        let limits = ShardLimits { retention_micros: feed.retention_micros, max_bytes: None };
        let Some(coordinator) = self.context.coordinator_for(keyspace) else {
            *wake = now;
            return;
        };
        if is_due(&mut self.retained, keyspace, (retention / 4).min(RETENTION_INTERVAL_MAX), now, wake) {
            Box::pin(self.apply_retention(&coordinator, store, limits)).await;
        }
        if let Some(max_bytes) = feed.max_bytes
            && is_due(&mut self.measured, keyspace, SIZE_INTERVAL, now, wake)
        {
            Box::pin(self.apply_size_limit(&coordinator, store, limits, max_bytes)).await;
        }
    }

    /// Leaves out the shards that cannot be read. They do not grow meanwhile.
    async fn measure(&self, store: u32, partitions: Vec<PartitionId>) -> BTreeMap<PartitionId, Size> {
        let mut sizes = BTreeMap::new();
        for some in partitions.chunks(AT_ONCE) {
            let deadline = self.context.world.clock().now() + self.context.timeout(0);
            let Ok(Some(feed)) = Store::numbered(&self.context, store, Some(deadline)).await else { break };
            let reads = some.iter().map(|partition| Box::pin(head(&feed, partition.0))).collect();
            for (partition, read) in some.iter().zip(together(reads).await) {
                if let Ok((head, Some(_))) = read {
                    sizes.insert(*partition, Size { bytes: head.bytes(), needs_counting: !head.is_counted() });
                }
            }
        }
        sizes
    }
}

impl Worker for FeedLimits {
    const KIND: WorkerKind = WorkerKind::FeedLimits;

    async fn step(&mut self) -> Next {
        let catalog = self.group.keyspaces();
        let feeds: BTreeMap<u32, Feed> =
            catalog.tracked().filter_map(|(id, tracking)| Some((id, tracking.feed?))).collect();
        self.retained.retain(|id, _| feeds.contains_key(id));
        self.measured.retain(|id, _| feeds.contains_key(id));
        let now = self.context.world.clock().now();
        let mut wake = now + RETENTION_INTERVAL_MAX;
        for (keyspace, feed) in feeds {
            self.check(keyspace, feed, now, &mut wake).await;
        }
        self.context.sleep(PAUSE).await;
        tokio::select! {
            biased;
            _ = self.group.keyspaces_changed(&catalog) => {}
            () = self.context.world.clock().sleep_until(wake) => {}
        }
        Next::Continue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_shards_share_what_the_small_ones_leave() {
        assert_eq!(share(vec![90, 0, 5], 100), 100);
        assert_eq!(share(vec![900, 0, 5], 100), 95);
        assert_eq!(share(vec![900, 60, 10], 100), 45);
    }
}
