//! Handles epoch changes during requests, whether the coordinator or a replica learns of the new epoch first.
//!
//! ```text
//!   a replica that is ahead     rejects with its epoch ──▶ the coordinator fetches that placement and retries:
//!                                                          a write with the same row and stamp, a read from scratch
//!   a replica that is behind    fetches the placement from the coordinator, then serves the request
//! ```
//!
//! A quorum therefore counts responses from a single epoch, and an epoch change costs a request one extra round trip.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, Tasks, linger};

use super::Shared;
use super::keyspaces::Addressed;
use crate::coordinator::{
    Completed, Coordinator, Failure, FailureKind, Late, Level, Listed, Listing, NewWrite, NotBegun, outdated,
    serve_replica,
};
use crate::metrics::Metrics;
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{self, Body, Message};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// How long a replica waits for the placement of an unknown epoch.
const PATIENCE: Duration = Duration::from_millis(500);

/// The background work that remains after replying to a client, and its coordinator.
pub(super) type LeftOver<W> = (Arc<Coordinator<W>>, Late);

impl<W: ClusterWorld> Shared<W> {
    /// The coordinator for the current epoch. The epoch never decreases, even across threads.
    pub(super) fn coordinator(&self) -> Arc<Coordinator<W>> {
        let coordinator = self.coordinator.load_full();
        let Some(group) = &self.group else { return coordinator };
        let placement = group.placement();
        if placement.epoch() <= coordinator.placement().epoch() {
            return coordinator;
        }
        let next = Arc::new(coordinator.in_epoch_of(placement));
        let is_newer = |present: &Coordinator<W>| next.placement().epoch() > present.placement().epoch();
        self.coordinator.rcu(|present| if is_newer(present) { next.clone() } else { present.clone() });
        self.coordinator.load_full()
    }

    /// Observes a peer's epoch, and fetches its placement if it is a newer epoch of this cluster. Returns whether the peer is in this
    /// cluster.
    pub(super) fn hear_epoch(&self, node: NodeId, cluster: u64, epoch: u64) -> bool {
        let Some(group) = &self.group else { return cluster == 0 };
        let known = group.placement();
        // A node without a cluster does not join this way: its disk may be new and must be admitted first.
        let is_ours = cluster != 0 && cluster == known.cluster();
        if is_ours
            && epoch > known.epoch()
            && let Some(learning) = group.learn_placement(node)
        {
            drop(self.world.tasks().spawn("a newer placement", learning));
        }
        is_ours
    }

    /// Reads a key for a client. Also returns any remaining read repair, with its coordinator.
    pub(super) async fn read(
        &self,
        addressed: Addressed<W>,
        key: Bytes,
        token: Option<Stamp>,
    ) -> (Completed<Option<ReadRow>>, Option<LeftOver<W>>) {
        if addressed.is_linearizable {
            // Boxed to keep the future of every other read small.
            return Box::pin(self.read_agreed(addressed, key)).await;
        }
        let Addressed { mut coordinator, level, timeout, waited, .. } = addressed;
        let clock = self.world.clock();
        let started = clock.now();
        loop {
            let before = clock.now().saturating_since(started);
            let (tried, late) = coordinator.get(key.clone(), level, timeout.saturating_sub(before), token).await;
            let answered = clock.now();
            match self.follow(&coordinator, tried.newer_epoch, started + timeout).await {
                Some(next) => coordinator = next,
                None => {
                    let in_vain = clock.now().saturating_since(answered);
                    let completed = tried.completed.after(waited + before + in_vain);
                    return (completed, late.map(|late| (coordinator, Late::Read(Box::new(late)))));
                }
            }
        }
    }

    /// Reads a page for a client.
    pub(super) async fn scan(&self, addressed: Addressed<W>, listing: &Listing) -> Completed<Listed> {
        let Addressed { mut coordinator, level, timeout, .. } = addressed;
        let clock = self.world.clock();
        let started = clock.now();
        loop {
            let left = timeout.saturating_sub(clock.now().saturating_since(started));
            let tried = coordinator.scan(listing, level, left).await;
            match self.follow(&coordinator, tried.newer_epoch, started + timeout).await {
                Some(next) => coordinator = next,
                None => return tried.completed,
            }
        }
    }

    /// Stores a client's new value, or deletes it.
    pub(super) async fn store(
        &self,
        addressed: Addressed<W>,
        key: Bytes,
        value: Option<Bytes>,
        (token, context): (Option<Stamp>, Bytes),
    ) -> (Completed<Stamp>, Option<LeftOver<W>>) {
        if addressed.is_linearizable {
            return Box::pin(self.store_agreed(addressed, key, value)).await;
        }
        let Addressed { mut coordinator, level, keeps_siblings, timeout, waited, .. } = addressed;
        let deadline = self.world.clock().now() + timeout;
        let begun = if keeps_siblings {
            // Boxed to keep the future of every other write small.
            Box::pin(self.begin_update(&mut coordinator, (key, value, context), level, deadline)).await
        } else {
            coordinator.begin_write(key, value, level, timeout, token).await
        };
        let write = match begun {
            Ok(write) => write,
            Err(failure) => return (Completed { result: Err(failure), report: None }, None),
        };
        // With siblings, one replica has already stored the value.
        let mut tries_before = u32::from(keeps_siblings);
        loop {
            let (tried, late) = coordinator.store(&write).await;
            let answered = self.world.clock().now();
            match self.follow(&coordinator, tried.newer_epoch, deadline).await {
                Some(next) => (coordinator, tries_before) = (next, tries_before + 1),
                None => {
                    let in_vain = self.world.clock().now().saturating_since(answered);
                    let Completed { result, report } = tried.completed.after(waited + in_vain);
                    let completed =
                        Completed { result: result.map_err(|failure| after_tries(failure, tries_before)), report };
                    return (completed, late.map(|late| (coordinator, Late::Write(late))));
                }
            }
        }
    }

    async fn begin_update(
        &self,
        coordinator: &mut Arc<Coordinator<W>>,
        (key, value, context): (Bytes, Option<Bytes>, Bytes),
        level: Level,
        deadline: Instant,
    ) -> Result<NewWrite, Failure> {
        let (time, mut only) = (coordinator.time_of_update()?, None);
        loop {
            let left = deadline.saturating_since(self.world.clock().now());
            let known = (context.clone(), time, only);
            let begun = coordinator.begin_update(key.clone(), value.clone(), known, level, left).await;
            let NotBegun { failure, newer_epoch, pinned } = match begun {
                Ok(write) => return Ok(write),
                Err(not_begun) => not_begun,
            };
            match self.follow(coordinator, newer_epoch, deadline).await {
                Some(next) => (*coordinator, only) = (next, pinned),
                None => return Err(after_tries(failure, u32::from(only.is_some()))),
            }
        }
    }

    /// Waits until this node knows `newer_epoch`, and returns the keyspace's coordinator in it. `None` if there is no newer epoch, or on
    /// timeout.
    pub(super) async fn follow(
        &self,
        coordinator: &Coordinator<W>,
        newer_epoch: Option<u64>,
        deadline: Instant,
    ) -> Option<Arc<Coordinator<W>>> {
        let (group, epoch) = (self.group.as_ref()?, newer_epoch?);
        tokio::select! {
            biased;
            () = group.knows_epoch(epoch) => {}
            () = self.world.clock().sleep_until(deadline) => return None,
        }
        Metrics::add(&self.metrics.operations_begun_again, 1);
        let placement = coordinator.placement();
        match placement.keyspace() {
            DATA_KEYSPACE => Some(self.coordinator()),
            keyspace => self.coordinator_of(keyspace, placement.replication()).ok(),
        }
    }

    /// Serves a replica request if its sender is in this cluster.
    pub(super) fn serve_member(self: Arc<Self>, node: NodeId, message: Message) {
        if self.hear_epoch(node, message.cluster, message.epoch) {
            if let Body::ReplicaHints(hints) = &message.body
                && !hints.beyond.is_empty()
            {
                let keyspace = message.keyspace.map_or(DATA_KEYSPACE, |(keyspace, _)| keyspace);
                self.repairs.hasten(hints.beyond.iter().map(|partition| (keyspace, PartitionId(*partition as u16))));
            }
            return self.serve_replica_request(node, message, true);
        }
        let own_cluster = self.coordinator().placement().cluster();
        Metrics::add(&self.metrics.replica_epoch_refused, 1);
        let own = if own_cluster == 0 { "none".to_string() } else { format!("{own_cluster:016x}") };
        let reason = format!("the request is of cluster {:016x}, this node belongs to {own}", message.cluster);
        self.refuse(node, message.request, FailureKind::Refused, reason);
    }

    /// Serves a replica request once this node and the coordinator are in the same epoch.
    pub(super) fn serve_replica_request(self: Arc<Self>, node: NodeId, message: Message, may_wait: bool) {
        let coordinator = self.coordinator();
        let (own_cluster, own_epoch) = (coordinator.placement().cluster(), coordinator.placement().epoch());
        if message.epoch < own_epoch || (message.epoch > own_epoch && !may_wait) {
            Metrics::add(&self.metrics.replica_epoch_refused, 1);
            let wall_micros = self.world.clock().wall().micros;
            let reply = wire::ReplicaReply { wall_micros, ..outdated(message.epoch, own_epoch) };
            let frame = Body::ReplicaReply(reply);
            let frame = wire::encode_in(own_cluster, message.request, own_epoch, frame);
            return self.world.network().send(Peer::Node(node), frame);
        }
        let refuses = self.world.buggify().fires_one_in(50, "a replica refuses although it has room");
        let Some(slot) = self.replica_requests.take().filter(|_| !refuses) else {
            Metrics::add(&self.metrics.replica_overloaded, 1);
            let reason = format!("{} requests are in progress on this replica", self.replica_requests.most());
            return self.refuse(node, message.request, FailureKind::Overloaded, reason);
        };
        if message.epoch > own_epoch {
            let shared = self.clone();
            let part = async move {
                // `hear_epoch` has already requested the placement from the sender.
                if let Some(group) = &shared.group {
                    tokio::select! {
                        biased;
                        () = group.knows_epoch(message.epoch) => {}
                        () = shared.world.clock().sleep_until(shared.world.clock().now() + PATIENCE) => {}
                    }
                }
                drop(slot);
                shared.serve_replica_request(node, message, false);
            };
            return drop(self.world.tasks().spawn("a replica that is behind", part));
        }
        let coordinator = match message.keyspace.map(|(keyspace, count)| self.coordinator_of(keyspace, count)) {
            None => coordinator,
            Some(Ok(coordinator)) => coordinator,
            Some(Err(failure)) => return self.refuse(node, message.request, failure.kind, failure.reason),
        };
        let shared = self.clone();
        let part = async move {
            let reply = serve_replica(coordinator.replica(), message.body).await;
            linger(&shared.world, "a replica answers late").await;
            // Advertise the newer epoch, so that the coordinator fetches its placement and retries.
            let epoch = own_epoch.max(reply.newer_epoch);
            let frame = wire::encode_in(own_cluster, message.request, epoch, Body::ReplicaReply(reply));
            shared.world.network().send(Peer::Node(node), frame);
            drop(slot);
        };
        drop(self.world.tasks().spawn("replica", part));
    }
}

/// Marks a failure as unknown if an earlier attempt may have stored the write.
fn after_tries(failure: Failure, before: u32) -> Failure {
    Failure { unknown: failure.unknown || before > 0, ..failure }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_that_was_sent_in_an_older_epoch_is_never_called_not_applied() {
        let refused = Failure::not_applied(FailureKind::Overloaded, "no room");
        assert!(!after_tries(refused.clone(), 0).unknown);
        assert!(after_tries(refused, 1).unknown);
    }
}
