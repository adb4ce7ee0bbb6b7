//! Finds the ranges that are empty on all their replicas, with one request for each node instead of one for each range and replica.
//!
//! The inventories are fetched once in a pass, when they are first needed. They say nothing about a later time or another epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;

use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::message::ReplicaRequest;
use crate::replica::range_of;
use crate::ring::PartitionId;
use crate::world::NodeId;

const TIMEOUT: Duration = Duration::from_secs(2);

/// The ranges in which a node has anything.
type Inventory = BTreeSet<(u32, PartitionId)>;

pub(super) struct Inventories<'c> {
    context: &'c NodeContext,
    epoch: u64,
    /// `None` for a node that has not told its own.
    of_nodes: BTreeMap<NodeId, Option<Inventory>>,
}

impl<'c> Inventories<'c> {
    pub(super) fn new(context: &'c NodeContext) -> Self {
        Self { context, epoch: context.coordinator().placement().replica_set_epoch(), of_nodes: BTreeMap::new() }
    }

    /// Whether no replica had anything in a range, at some time since [`Self::new`].
    pub(super) async fn is_empty(&mut self, coordinator: &Coordinator, partition: PartitionId) -> bool {
        let placement = coordinator.placement();
        if placement.replica_set_epoch() != self.epoch {
            return false;
        }
        let replicas = placement.replicas(partition).iter().copied();
        // The own inventory comes first, because it mostly makes the others needless.
        for node in [coordinator.node()].into_iter().chain(replicas) {
            if !self.of_nodes.contains_key(&node) {
                let inventory = self.fetch(node).await;
                self.of_nodes.insert(node, inventory);
            }
            if self.of_nodes[&node].as_ref().is_none_or(|ranges| ranges.contains(&(placement.keyspace(), partition))) {
                return false;
            }
        }
        true
    }

    async fn fetch(&self, node: NodeId) -> Option<Inventory> {
        if self.context.down.has(node) {
            return None;
        }
        let coordinator = self.context.coordinator();
        let mut ranges = Inventory::new();
        let mut from = Bytes::new();
        loop {
            let reply = coordinator.ask_one(node, &ReplicaRequest::Inventory { from }, TIMEOUT).await?;
            if reply.refused.is_some() || reply.newer_epoch > coordinator.placement().epoch() {
                return None;
            }
            ranges.extend(reply.rows.iter().filter_map(|row| range_of(&row.key)));
            if reply.complete_until.is_empty() {
                return Some(ranges);
            }
            from = reply.complete_until;
        }
    }
}
