//! Status reporting: a node's status entries, its hot keys and, on request, whether it can write.
//!
//! ```text
//!   ClientStatus { patience 0 }   facts, immediately, even under overload
//!   ClientStatus { patience 1s }  facts, then can_write: yes | no, and why not: engine, disk, clock, replicas, cluster
//! ```

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Disk, Tasks};
use serde_json::Value;

use super::Shared;
use super::clients::failed;
use super::keyspaces::Addressed;
use crate::cells::row_of;
use crate::hot::{COUNTED_ONE_IN, Count, Hottest};
use crate::limits::{MAX_TIMEOUT_MICROS, MAX_VALUE_BYTES};
use crate::ring::{PartitionId, is_wide};
use crate::status;
use crate::wire::{Body, ClientReply, DocumentReply, Fact, HotCount, HotState, Message};
use crate::world::{ClientId, ClusterWorld};

/// The error for a request that arrives during shutdown.
pub(super) const STOPPING: &str = "this node is stopping: ask another one";

impl<W: ClusterWorld> Shared<W> {
    /// Handles a status request.
    pub(super) fn tell_status(self: &Arc<Self>, client: ClientId, message: Message) {
        let request = message.request;
        let patience_micros = match message.body {
            Body::ClientStatus(ask) if !ask.indexes_of.is_empty() => {
                let indexes = self.tell_indexes(&ask.indexes_of);
                let migration = self.tell_migration(&ask.indexes_of);
                let documents = DocumentReply { indexes, migration, ..Default::default() }.boxed();
                return self.reply(client, request, ClientReply { documents, ..Default::default() });
            }
            Body::ClientStatus(ask) if !ask.table.is_empty() => {
                let shared = Arc::clone(self);
                let part = async move {
                    let reply = match shared.rows_of(&ask).await {
                        Ok(rows) => {
                            let value = Value::Array(rows).to_string();
                            ClientReply { facts: vec![Fact { name: ask.table, value }], ..Default::default() }
                        }
                        Err(failure) => failed(&failure),
                    };
                    shared.reply(client, request, reply);
                };
                return drop(self.world.tasks().spawn("system table", part));
            }
            Body::ClientStatus(ask) => ask.patience_micros.min(MAX_TIMEOUT_MICROS),
            _ => 0,
        };
        if patience_micros == 0 {
            return self.reply(client, request, ClientReply { facts: self.facts(), ..Default::default() });
        }
        let shared = Arc::clone(self);
        let part = async move {
            let obstacles = shared.obstacles(Duration::from_micros(patience_micros)).await;
            let mut facts = shared.facts();
            let mut say =
                |name: &str, value: &str| facts.push(Fact { name: name.to_string(), value: value.to_string() });
            say("can_write", if obstacles.is_empty() { "yes" } else { "no" });
            if !obstacles.is_empty() {
                say("cannot_write_reason", &obstacles.join("; "));
            }
            shared.reply(client, request, ClientReply { facts, ..Default::default() });
        };
        drop(self.world.tasks().spawn("health", part));
    }

    /// Counts a client request in the hot key statistics, if it is sampled.
    pub(super) fn note_hot(&self, addressed: &Addressed<W>, key: &Bytes, is_write: bool) {
        if self.hot.is_counted() {
            let placement = addressed.coordinator.placement();
            let partition = placement.partition_of(key);
            let key = Self::counted_key(addressed, key);
            self.hot.count(placement.keyspace(), partition, &key, is_write, self.world.clock().now());
        }
    }

    /// This node's hot keys and partitions.
    pub(super) fn tell_hot(&self) -> HotState {
        let Hottest { keys, partitions, counted, period } = self.hot.hottest(self.world.clock().now());
        let (keyspaces, coordinator) =
            (self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default(), self.coordinator());
        let told = |keyspace: u32, key: Option<Bytes>, partition: PartitionId, count: Count| HotCount {
            keyspace: keyspaces.name_of(keyspace).unwrap_or_default().to_string(),
            key,
            partition: u32::from(partition.0),
            reads: count.reads,
            writes: count.writes,
        };
        let keys = keys.into_iter().map(|((keyspace, key), count)| {
            let coordinator = self.coordinator_for(keyspace).unwrap_or_else(|| coordinator.clone());
            let partition = coordinator.placement().partition_of(&key);
            let key = if is_wide(keyspace) { row_of(&key) } else { key };
            told(keyspace, Some(key), partition, count)
        });
        let partitions =
            partitions.into_iter().map(|((keyspace, partition), count)| told(keyspace, None, partition, count));
        let period_micros = period.as_micros() as u64;
        HotState { period_micros, counted, counted_one_in: COUNTED_ONE_IN, most: keys.chain(partitions).collect() }
    }

    fn facts(&self) -> Vec<Fact> {
        let coordinator = self.coordinator();
        let mut facts = status::facts(&self.config, coordinator.placement(), coordinator.replica().db(), &self.metrics);
        let filling = self.filling().map(|progress| Fact { name: "filling".to_string(), value: progress.to_string() });
        facts.extend(filling);
        let speed = Some(self.filled_bytes_per_second.load(Ordering::Relaxed)).filter(|speed| *speed > 0);
        facts.extend(speed.map(|speed| Fact { name: "filled_bytes_per_second".to_string(), value: speed.to_string() }));
        let missed = self.hints.nodes().into_iter().map(|(node, bytes)| format!("{node} ({bytes} bytes)"));
        let missed = missed.collect::<Vec<_>>().join(" ");
        facts.extend((!missed.is_empty()).then(|| Fact { name: "hints_for".to_string(), value: missed }));
        let behind = Some(self.repairs.hasty()).filter(|behind| *behind > 0);
        facts.extend(behind.map(|behind| Fact { name: "partitions_behind".to_string(), value: behind.to_string() }));
        facts.extend(self.corruption().map(|value| Fact { name: "corruption".to_string(), value }));
        let healed = Some(self.maintenance.blocks_healed()).filter(|healed| *healed > 0);
        facts.extend(healed.map(|healed| Fact { name: "blocks_healed".to_string(), value: healed.to_string() }));
        facts
    }

    /// The reasons why this node cannot write, each with a remedy; empty if it can.
    pub(super) async fn obstacles(&self, patience: Duration) -> Vec<String> {
        if self.is_stopping.load(Ordering::Acquire) {
            return vec![STOPPING.to_string()];
        }
        // Take a request slot as a write would: without one, writes are rejected.
        let Some(_slot) = self.client_requests.take() else {
            return vec![format!(
                "{} requests are in progress, and more are refused: wait",
                self.client_requests.most()
            )];
        };
        let coordinator = self.coordinator();
        if coordinator.placement().epoch() == 0 {
            let reason = self.group.as_ref().and_then(|group| group.waits_for());
            return vec![reason.map_or(super::NO_CLUSTER.to_string(), |reason| reason.to_string())];
        }
        let stopped = self.group.as_ref().and_then(|group| group.view().status.stopped.clone());
        let mut obstacles: Vec<String> = stopped.into_iter().collect();
        obstacles.extend(self.full_disk().await);
        obstacles.extend(coordinator.obstacles(patience).await);
        obstacles
    }

    /// Reports a disk without space for a maximum-size value. A disk that cannot report its free space is assumed to have enough.
    async fn full_disk(&self) -> Option<String> {
        let available = self.world.disk().space(&self.config.data).await.ok()?.available_bytes;
        is_full(available).then(|| {
            let data = self.config.data.display();
            format!(
                "the disk has no room for a value of the largest size, {available} bytes are left for {data}: make room"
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
