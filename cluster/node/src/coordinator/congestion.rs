//! A proposer with full links refuses a write that it could only begin.
//! Coordinators admit by the mean latency of all keys, which hides one congested proposer among several that have room.

use std::time::Duration;

use super::Coordinator;
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// A forwarded write waits for a link on its way here, to read, to propose and to reply.
const CROSSINGS: u32 = 4;

impl Coordinator {
    /// Whether frames are waiting for several of these nodes. For one alone, the fault is probably that node's.
    pub(crate) fn is_congested(&self, nodes: &[NodeId]) -> bool {
        nodes.iter().filter(|node| self.has_queue(**node)).nth(1).is_some()
    }

    /// Whether requests or replies are waiting to be sent to a node that is up.
    pub(crate) fn has_queue(&self, node: NodeId) -> bool {
        node != self.node && !self.is_avoided(node) && self.world.network().queued_bytes(Peer::Node(node)) > 0
    }

    /// Whether queues, and not distance, would take the time that is left.
    pub(super) fn is_too_late(&self, replicas: &[NodeId], left: Duration) -> bool {
        CROSSINGS * self.vote_latency.usual() > left && self.is_congested(replicas)
    }

    pub(super) fn refuse_late(&self) -> Error {
        Metrics::add(&self.flow().counters.requests_shed, 1);
        let reason = format!("the links of {} are overloaded; try again later", self.node);
        Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Saturation)
    }
}
