//! A node's read-only accessors, for metrics, logs and tests.
//! None of them contacts another node.

use std::sync::Arc;

use bytes::Bytes;
use engine::{BacklogPart, Recovery};
use stormglass_group::Group;
use stormglass_world::World;
use stormglass_world::any::BoxFuture;

use super::{Node, Parts};
use crate::cells::Selection;
use crate::kinds::wide;
use crate::metadata::Keyspaces;
use crate::metrics::Metrics;
use crate::system::{LatencyHistogram, OperationCount};
use crate::transfer::Progress;
use crate::versioning::{ReadRow, Row};
use crate::world::{ClusterWorld, Network, NodeId};

impl Node {
    /// The result of the engine's recovery at startup.
    pub fn recovery(&self) -> &Recovery {
        &self.parts.recovery
    }

    /// The node's counters.
    pub fn metrics(&self) -> &Metrics {
        &self.context().metrics
    }

    /// All counters, also those of the network and the metadata group, each with its name and description.
    pub fn counters(&self) -> Vec<(&'static str, &'static str, u64)> {
        let context = self.context();
        let moves_deferred = context.group.moves_deferred();
        let frames_dropped = context.world.network().frames_dropped();
        let mut counters = context.metrics.described();
        counters.push(("frames_dropped", "Frames that expired in a send queue, or did not fit.", frames_dropped));
        let description = "Epochs of a rebalance that this metadata leader deferred during an overload.";
        counters.push(("moves_deferred", description, moves_deferred));
        counters
    }

    /// The nodes that have lost their roles because they are much slower than the others. This node may be one.
    pub fn slow_nodes(&self) -> Vec<NodeId> {
        self.context().flow.slow_nodes.all().iter().copied().collect()
    }

    /// The figure of [`Node::keep_requests_within`].
    pub fn request_memory_bytes(&self) -> usize {
        self.context().flow.budgets.total()
    }

    /// Engine statistics since it was opened.
    pub fn engine_statistics(&self) -> engine::Statistics {
        self.context().coordinator().replica().db().statistics()
    }

    /// The engine that holds its rows, for a simulator's checks.
    pub fn engine(&self) -> engine::Db {
        self.context().db()
    }

    /// Memory in use: memtables, cached blocks, and the rows of requests in progress.
    pub fn memory_bytes(&self) -> u64 {
        let coordinator = self.context().coordinator();
        let engines = [coordinator.replica().db(), self.context().group.db()];
        let in_engines = engines.into_iter().map(|db| {
            let engine::Statistics { memtable_bytes, cache, .. } = db.statistics();
            memtable_bytes + cache.resident_bytes
        });
        in_engines.sum::<u64>() + self.context().flow.budgets.bytes() as u64
    }

    /// Reads a key's row from the local replica only, for tests and tools that inspect individual replicas. `keyspace` is empty for the
    /// default keyspace. The error says why the row cannot be read.
    pub async fn local_row(&self, keyspace: &str, key: &[u8]) -> Result<Option<Row>, String> {
        Ok(self.parts.local(keyspace, key).await?.map(|read| read.row))
    }

    /// Like `local_row`, but returns the encoded row, including all siblings.
    pub async fn local_bytes(&self, keyspace: &str, key: &[u8]) -> Result<Option<Bytes>, String> {
        Ok(self.parts.local(keyspace, key).await?.map(|read| read.stored))
    }

    /// Checks the local indexes of a keyspace. Returns the number of entries checked and the faults found, or `None` while an index is
    /// being built. For tests and tools only: it holds all entries in memory.
    pub async fn check_indexes(&self, keyspace: &str) -> Result<Option<(usize, Vec<String>)>, String> {
        self.parts.check_indexes(keyspace).await
    }

    /// The error that makes the engine reject writes until the node is reopened; `None` if it is healthy.
    pub fn poisoned(&self) -> Option<String> {
        let stopped = self.context().group.view().status.stopped.clone();
        self.engine_statistics().poisoned.or(stopped)
    }

    /// Takes the row read failures since the last call, for logging. Each failure is reported once per process.
    pub fn take_read_failures(&self) -> Vec<String> {
        self.context().coordinator().replica().take_failures()
    }

    /// What this node is waiting for, while the nodes listed in its configuration have not yet bootstrapped the cluster.
    pub fn waits_for(&self) -> Option<Arc<String>> {
        self.context().group.waits_for()
    }

    /// Progress of this node's replica rebuild; `None` if none is needed.
    pub fn filling(&self) -> Option<Progress> {
        self.parts.workers.streaming.progress()
    }

    /// This node's copy of the keyspace catalog, which may lag behind the metadata leader's.
    pub fn keyspaces(&self) -> Arc<Keyspaces> {
        self.context().keyspaces()
    }

    /// The time by which values expire: one that the clocks of most nodes have reached.
    pub async fn expiry_time(&self, timeout: std::time::Duration) -> engine::world::WallTime {
        self.parts.expiry_time(timeout).await
    }

    /// This node's member of the metadata group.
    pub fn group(&self) -> &Group {
        &self.context().group
    }

    /// Reads a selection from the local replica only, as keys and stored rows, for tests and tools that inspect individual replicas. The
    /// error says why it cannot be read.
    pub async fn local_cells(&self, keyspace: &str, selection: &Selection) -> Result<Vec<(Bytes, Row)>, String> {
        self.parts.local_cells(keyspace, selection).await
    }

    /// Adds a sample to the last hour's metrics, and logs what was refused or dropped. Call it every five seconds.
    pub fn take_sample(&self) {
        self.parts.service.handlers.monitor.take_sample(self.memory_bytes());
        self.parts.service.handlers.monitor.statistics.requests.end_interval();
        self.context().flow.loss_log.log(self.metrics(), self.context().world.network().frames_dropped());
    }

    /// How close the engine is to throttling writes, by cause.
    pub fn pressure(&self) -> [BacklogPart; 3] {
        self.context().coordinator().replica().db().pressure()
    }

    /// The latencies of clients' reads and writes through this node.
    pub fn latencies(&self) -> (LatencyHistogram, LatencyHistogram) {
        self.parts.service.handlers.monitor.statistics.requests.histograms()
    }

    /// The requests through this node, by keyspace and operation.
    pub fn operations(&self) -> Vec<OperationCount> {
        self.parts.service.handlers.monitor.statistics.operations(self.context())
    }

    /// Bytes of hints held for each node.
    pub fn hints(&self) -> Vec<(NodeId, u64)> {
        self.parts.workers.hints.nodes()
    }

    /// Partitions for which hints to this node were dropped, and that have not been repaired yet.
    pub fn partitions_behind(&self) -> usize {
        self.parts.workers.repairs.hasty()
    }

    /// Whether this node leads the metadata group.
    pub fn is_leader(&self) -> bool {
        self.context().group.view().status.role == "leader"
    }

    /// Whether the metadata group has confirmed that this node's disk is not an old copy.
    pub fn is_disk_confirmed(&self) -> bool {
        self.context().coordinator().replica().epochs().is_confirmed()
    }
}

/// The number of entries that were checked, and the faults among them.
type IndexCheck = (usize, Vec<String>);

impl Parts {
    fn local<'a>(&'a self, keyspace: &'a str, key: &'a [u8]) -> BoxFuture<'a, Result<Option<ReadRow>, String>> {
        Box::pin(async move {
            let coordinator = self.context.coordinator_of_name(keyspace).map_err(|failure| failure.message)?;
            coordinator.replica().get(key).await.map_err(|refusal| refusal.message)
        })
    }

    fn check_indexes<'a>(&'a self, keyspace: &'a str) -> BoxFuture<'a, Result<Option<IndexCheck>, String>> {
        Box::pin(async move {
            let coordinator = self.context.coordinator_of_name(keyspace).map_err(|failure| failure.message)?;
            coordinator.replica().check_indexes().await.map_err(|refusal| refusal.message)
        })
    }

    fn expiry_time(&self, timeout: std::time::Duration) -> BoxFuture<'_, engine::world::WallTime> {
        Box::pin(async move {
            let coordinator = self.context.coordinator();
            coordinator.refresh_clocks(engine::world::Clock::now(self.context.world.clock()) + timeout).await;
            coordinator.time_of_most()
        })
    }

    fn local_cells<'a>(
        &'a self,
        keyspace: &'a str,
        selection: &'a Selection,
    ) -> BoxFuture<'a, Result<Vec<(Bytes, Row)>, String>> {
        Box::pin(async move {
            let coordinator = self.context.coordinator_of_name(keyspace).map_err(|failure| failure.message)?;
            wide::read_local(&coordinator, selection).await
        })
    }
}
