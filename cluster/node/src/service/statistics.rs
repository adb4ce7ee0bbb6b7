//! Statistics about the requests that this node coordinates: hot keys, latencies, slow requests, and samples of the last hour.
//! The data service records them, and the monitor reports them.

use bytes::Bytes;
use engine::world::Clock;

use crate::context::{Access, NodeContext, Target};
use crate::hot::{COUNTED_ONE_IN, Count, Hot, Hottest};
use crate::outcome::Reported;
use crate::ring::PartitionId;
use crate::system::{Ended, Requests, Samples};
use crate::wire::{HotCount, HotState};
use crate::world::ClusterWorld;

#[derive(Default)]
pub(crate) struct RequestStatistics {
    hot: Hot,
    pub(crate) requests: Requests,
    pub(super) samples: Samples,
}

impl RequestStatistics {
    /// Counts a request in the hot key statistics, if it is sampled.
    pub(super) fn record_access<W: ClusterWorld>(&self, target: &Target<W>, key: &Bytes, access: Access) {
        if self.hot.is_counted() {
            let coordinator = &target.coordinator;
            let placement = target.coordinator.placement();
            let hot_key = coordinator.replica().model().hot_key(key);
            let now = coordinator.world().clock().now();
            self.hot.count(placement.keyspace(), placement.partition_of(key), &hot_key, access == Access::Write, now);
        }
    }

    /// Records how long a request took, and the request itself if it was slow.
    pub(super) fn record_latency<T, W: ClusterWorld>(
        &self,
        target: &Target<W>,
        key: &Bytes,
        access: Access,
        completed: &Reported<T>,
    ) {
        let (Some(report), is_write) = (&completed.report, access == Access::Write) else { return };
        if self.requests.note(is_write, report.took_micros) {
            let failure = completed.result.as_ref().err();
            let at = target.coordinator.world().clock().wall();
            self.requests.keep(&Ended { is_write, keyspace: &target.keyspace, key, report, failure, at });
        }
    }

    /// This node's hot keys and partitions.
    pub(super) fn hot_state<W: ClusterWorld>(&self, context: &NodeContext<W>) -> HotState {
        let Hottest { keys, partitions, counted, period } = self.hot.hottest(context.world.clock().now());
        let keyspaces = context.keyspaces();
        let entry = |keyspace: u32, key: Option<Bytes>, partition: PartitionId, count: Count| HotCount {
            keyspace: keyspaces.name_of(keyspace).unwrap_or_default().to_string(),
            key,
            partition: u32::from(partition.0),
            reads: count.reads,
            writes: count.writes,
        };
        let keys = keys.into_iter().map(|((keyspace, key), count)| {
            let coordinator = context.coordinator_for(keyspace).unwrap_or_else(|| context.coordinator());
            let partition = coordinator.placement().partition_of(&key);
            entry(keyspace, Some(coordinator.replica().model().hot_key_name(key)), partition, count)
        });
        let partitions =
            partitions.into_iter().map(|((keyspace, partition), count)| entry(keyspace, None, partition, count));
        let period_micros = period.as_micros() as u64;
        HotState { period_micros, counted, counted_one_in: COUNTED_ONE_IN, most: keys.chain(partitions).collect() }
    }
}
