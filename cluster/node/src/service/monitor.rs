//! Handles status requests: a node's status entries, its hot keys, index progress and, on request, whether it can write.
//!
//! ```text
//!   NodeStatus { probe 0 }    entries, immediately, even under overload
//!   NodeStatus { probe 1s }   entries, then can_write: yes | no, and why not: engine, disk, clock, replicas, cluster
//! ```

use std::sync::Arc;
use std::time::Duration;

use engine::world::Disk;

use super::backups::Backups;
use super::statistics::RequestStatistics;
use super::{Admission, Call, Handler};
use crate::api::{IndexStatus, MigrationReport, MigrationReportRequest, NodeStatus, Rpc};
use crate::context::{NodeContext, Outcome};
use crate::kinds::documents::{Migrations, index_status};
use crate::limits::{MAX_TIMEOUT_MICROS, MAX_VALUE_BYTES};
use crate::outcome::Failure;
use crate::status;
use crate::wire::{ClientHot, Fact, HotState};
use crate::workers::WorkerStatus;
use crate::world::ClusterWorld;

/// A read-only view of the node's components.
pub(crate) struct Monitor<W: ClusterWorld> {
    pub(super) context: Arc<NodeContext<W>>,
    pub(super) admission: Arc<Admission>,
    pub(super) workers: WorkerStatus<W>,
    pub(super) backups: Arc<Backups<W>>,
    pub(super) migrations: Arc<Migrations>,
    pub(crate) statistics: Arc<RequestStatistics>,
}

impl<W: ClusterWorld> Handler<NodeStatus, W> for Monitor<W> {
    async fn handle(&self, _: Call, NodeStatus { probe_micros }: NodeStatus) -> Result<Outcome<Vec<Fact>, W>, Failure> {
        if probe_micros == 0 {
            return Ok(Outcome::of(Ok(self.facts())));
        }
        let obstacles = self.obstacles(Duration::from_micros(probe_micros.min(MAX_TIMEOUT_MICROS))).await;
        let mut facts = self.facts();
        let mut add = |name: &str, value: &str| facts.push(Fact { name: name.to_string(), value: value.to_string() });
        add("can_write", if obstacles.is_empty() { "yes" } else { "no" });
        if !obstacles.is_empty() {
            add("cannot_write_reason", &obstacles.join("; "));
        }
        Ok(Outcome::of(Ok(facts)))
    }
}

impl<W: ClusterWorld> Handler<IndexStatus, W> for Monitor<W> {
    async fn handle(
        &self,
        _: Call,
        IndexStatus { keyspace }: IndexStatus,
    ) -> Result<Outcome<<IndexStatus as Rpc>::Reply, W>, Failure> {
        let migration = self.migrations.status(&self.context.keyspaces(), &keyspace);
        Ok(Outcome::of(Ok((index_status(&self.context, &keyspace), migration))))
    }
}

impl<W: ClusterWorld> Handler<MigrationReportRequest, W> for Monitor<W> {
    async fn handle(&self, _: Call, request: MigrationReportRequest) -> Result<Outcome<MigrationReport, W>, Failure> {
        Ok(Outcome::of(Ok(self.migrations.report(&self.context.keyspaces(), &request.migration_report))))
    }
}

impl<W: ClusterWorld> Handler<ClientHot, W> for Monitor<W> {
    async fn handle(&self, _: Call, _: ClientHot) -> Result<Outcome<HotState, W>, Failure> {
        Ok(Outcome::of(Ok(self.statistics.hot_state(&self.context))))
    }
}

impl<W: ClusterWorld> Monitor<W> {
    fn facts(&self) -> Vec<Fact> {
        let (context, coordinator) = (&self.context, self.context.coordinator());
        let mut facts =
            status::facts(&context.config, coordinator.placement(), coordinator.replica().db(), &context.metrics);
        facts.extend(self.workers.facts());
        facts
    }

    /// The reasons why this node cannot write, each with a remedy; empty if it can.
    pub(super) async fn obstacles(&self, timeout: Duration) -> Vec<String> {
        // Take a request slot as a write would: without one, writes are rejected.
        let _slot = match self.admission.check_running().and_then(|()| self.admission.client_slot()) {
            Ok(slot) => slot,
            Err(failure) => return vec![failure.message().to_string()],
        };
        let coordinator = self.context.coordinator();
        if coordinator.placement().epoch() == 0 {
            return vec![self.context.no_cluster().message().to_string()];
        }
        let stopped = self.context.group.as_ref().and_then(|group| group.view().status.stopped.clone());
        let mut obstacles: Vec<String> = stopped.into_iter().collect();
        obstacles.extend(self.full_disk().await);
        obstacles.extend(coordinator.obstacles(timeout).await);
        obstacles
    }

    /// Reports a disk without space for a maximum-size value. A disk that cannot report its free space is assumed to have enough.
    async fn full_disk(&self) -> Option<String> {
        let available = self.context.world.disk().space(&self.context.config.data).await.ok()?.available_bytes;
        is_full(available).then(|| {
            let data = self.context.config.data.display();
            format!(
                "the disk is full: {available} bytes are left for {data}, less than the maximum value size; free some space"
            )
        })
    }
}

fn is_full(available_bytes: u64) -> bool {
    available_bytes < MAX_VALUE_BYTES as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_full_when_the_largest_value_does_not_fit() {
        assert!(is_full(0) && is_full(MAX_VALUE_BYTES as u64 - 1));
        assert!(!is_full(MAX_VALUE_BYTES as u64));
    }
}
