//! Statistics about the requests that this node coordinates: counts, latencies, slow requests, hot keys, and samples of the last hour.
//! The service records every request here once, and the monitor reports them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World};

use crate::access::TraceId;
use crate::api::{Operation, Request};
use crate::context::{Access, NodeContext, Target};
use crate::hot::{COUNTED_ONE_IN, Count, Hot, Hottest};
use crate::outcome::{Error, ErrorCode, Reported};
use crate::ring::PartitionId;
use crate::system::{Ended, OperationCount, OperationCounters, Operations, Requests, Samples};
use crate::wire::{HotCount, HotState};

#[derive(Default)]
pub(crate) struct RequestStatistics {
    hot: Hot,
    operations: Operations,
    pub(crate) requests: Requests,
    pub(super) samples: Samples,
    /// Requests that were refused because their client is older than 0.1.5.
    pub(super) of_outdated_clients: AtomicU64,
}

/// A request in progress.
pub(super) struct Started {
    counters: Arc<OperationCounters>,
    access: Option<Access>,
    key: Option<Bytes>,
    trace_id: TraceId,
    /// Its wait for admission.
    pub(super) queued_micros: u64,
}

impl Started {
    /// Counts a request that was refused before any work. It has no latency.
    pub(super) fn refuse(self, error: &Error) {
        self.counters.note(Some(error), 0);
    }
}

impl RequestStatistics {
    pub(super) fn begin(&self, context: &NodeContext, request: &Request, trace_id: TraceId) -> Started {
        let Operation { name, keyspace, access, key } = request.operation();
        let counters = self.operations.of(name, keyspace, |keyspace| context.keyspaces().get(keyspace).is_some());
        Started { counters, access, key: key.cloned(), trace_id, queued_micros: 0 }
    }

    /// Records a request's outcome and latency, and the request itself if it was slow.
    pub(super) fn end<T>(&self, context: &NodeContext, (started, began): (Started, Instant), completed: &Reported<T>) {
        // Thousands of these would displace the slow requests that explain them.
        if let (Err(error), None) = (&completed.result, &completed.report)
            && error.code == ErrorCode::Overloaded
        {
            return started.refuse(error);
        }
        let Started { counters, access, key, trace_id, queued_micros } = started;
        let clock = context.world.clock();
        let report = completed.report.as_ref();
        let failure = completed.result.as_ref().err();
        let elapsed = || clock.now().saturating_since(began).as_micros() as u64;
        let took_micros = report.map_or_else(elapsed, |report| report.took_micros);
        counters.note(failure, took_micros);
        let Some(is_write) = access.map(|access| access == Access::Write) else { return };
        if self.requests.note(is_write, took_micros) {
            let operation = counters.operation;
            let keyspace = &counters.keyspace;
            let key = key.as_ref();
            let at = clock.wall();
            self.requests.keep(&Ended {
                operation,
                is_write,
                keyspace,
                key,
                trace_id,
                queued_micros,
                took_micros,
                report,
                failure,
                at,
            });
        }
    }

    /// Counts a request of an outdated client, and logs the first.
    pub(crate) fn count_outdated_client(&self) {
        if self.of_outdated_clients.fetch_add(1, Ordering::Relaxed) == 0 {
            tracing::warn!(
                "a client older than 0.1.5 is refused; stormglass_requests_released_encoding_total counts \
                 such requests"
            );
        }
    }

    /// The requests so far, by keyspace and operation.
    pub(crate) fn operations(&self, context: &NodeContext) -> Vec<OperationCount> {
        let keyspaces = context.keyspaces();
        self.operations.counts(|keyspace| keyspaces.get(keyspace).is_some())
    }

    /// Counts a request in the hot key statistics, if it is sampled.
    pub(super) fn record_access(&self, target: &Target, key: &Bytes, access: Access) {
        if self.hot.is_counted() {
            let coordinator = &target.coordinator;
            let placement = target.coordinator.placement();
            let hot_key = coordinator.replica().model().hot_key(key);
            let now = coordinator.world().clock().now();
            self.hot.count(placement.keyspace(), placement.partition_of(key), &hot_key, access == Access::Write, now);
        }
    }

    /// This node's hot keys and partitions. Those of dropped and truncated keyspaces are left out.
    pub(super) fn hot_state(&self, context: &NodeContext) -> HotState {
        let Hottest { keys, partitions, counted, period } = self.hot.hottest(context.world.clock().now());
        let keyspaces = context.keyspaces();
        let entry = |keyspace: u32, key: Option<Bytes>, partition: PartitionId, count: Count| {
            let keyspace = keyspaces.label_of(keyspace)?.to_string();
            Some(HotCount {
                keyspace,
                key,
                partition: u32::from(partition.0),
                reads: count.reads,
                writes: count.writes,
            })
        };
        let keys = keys.into_iter().filter_map(|((keyspace, key), count)| {
            let coordinator = context.coordinator_for(keyspace)?;
            let partition = coordinator.placement().partition_of(&key);
            entry(keyspace, Some(coordinator.replica().model().hot_key_name(key)), partition, count)
        });
        let partitions =
            partitions.into_iter().filter_map(|((keyspace, partition), count)| entry(keyspace, None, partition, count));
        let period_micros = period.as_micros() as u64;
        HotState { period_micros, counted, counted_one_in: COUNTED_ONE_IN, most: keys.chain(partitions).collect() }
    }
}
