//! What a coordinator does about congestion. It repeats a write that only some replicas had room for.
//!
//! A proposer with full links refuses a write that it could only begin.
//! Coordinators admit by the mean latency of all keys, which hides one congested proposer among several that have room.

use std::time::Duration;

use stormglass_world::{Clock, World, probe};

use super::{Coordinator, LateWrite, StampedWrite, Tried};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::versioning::Stamp;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// A forwarded write waits for a link on its way here, to read, to propose and to reply.
const CROSSINGS: u32 = 4;

/// On a fast link a queue is normal, and delays no vote by this much.
const LINK_WAIT_MIN: Duration = Duration::from_millis(20);

/// The pause before a repetition is this part of the timeout, and at most `REPEAT_PAUSE_MAX`.
const REPEAT_ONE_IN: u32 = 8;
const REPEAT_PAUSE_MAX: Duration = Duration::from_millis(100);

impl Coordinator {
    /// Like [`Coordinator::store`]. A burst can fill the memory or the disk queues of two replicas, which would leave the outcome unknown.
    /// Such a write is repeated once, if half of its timeout is left. That adds no work for disks, which would get it as a hint anyway.
    pub(crate) async fn store_through_burst(&self, write: &StampedWrite) -> (Tried<Stamp>, Option<LateWrite>) {
        let (first, first_late) = self.store(write).await;
        let is_partly_shed =
            |error: &Error| error.is_unknown() && matches!(error.cause, Some(Cause::Backlog | Cause::Saturation));
        let lacked_room = first.newer_epoch.is_none() && first.completed.result.as_ref().is_err_and(is_partly_shed);
        if !lacked_room || self.world.clock().now() > write.started + write.timeout / 2 {
            return (first, first_late);
        }
        probe("coordinator: a write is repeated after a burst");
        Box::pin(async move {
            self.await_burst(write.timeout).await;
            let (second, late) = self.store(write).await;
            (second.unknown_if(true), late.or(first_late))
        })
        .await
    }

    /// Pauses before something is repeated that replicas have refused for lack of room.
    pub(super) async fn await_burst(&self, time_left: Duration) {
        Metrics::add(&self.metrics.requests_resent, 1);
        tracing::debug!("replicas had no room for a write, so it is repeated");
        let clock = self.world.clock();
        clock.sleep_until(clock.now() + (time_left / REPEAT_ONE_IN).min(REPEAT_PAUSE_MAX)).await;
    }

    /// Whether frames are waiting for several of these nodes. For one alone, the fault is probably that node's.
    pub(crate) fn is_congested(&self, nodes: &[NodeId]) -> bool {
        nodes.iter().filter(|node| self.has_queue(**node)).nth(1).is_some()
    }

    /// Whether requests or replies are waiting to be sent to a node that is up.
    pub(crate) fn has_queue(&self, node: NodeId) -> bool {
        node != self.node && !self.is_avoided(node) && self.world.network().queued_bytes(Peer::Node(node)) > 0
    }

    /// Records how long a quorum of `replicas` has taken to vote.
    pub(super) fn note_vote(&self, replicas: &[NodeId], took: Duration) {
        self.vote_latency.note(took);
        self.flow().row_sizes.note_vote(took >= LINK_WAIT_MIN && self.is_congested(replicas));
    }

    /// Whether queues, and not distance, would take the time that is left.
    pub(super) fn is_too_late(&self, replicas: &[NodeId], left: Duration) -> bool {
        CROSSINGS * self.vote_latency.usual() > left && self.is_congested(replicas)
    }

    pub(super) fn refuse_late(&self) -> Error {
        Metrics::add(&self.metrics.requests_shed, 1);
        let reason = format!("the links of {} are overloaded; try again later", self.node);
        Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Saturation)
    }
}
