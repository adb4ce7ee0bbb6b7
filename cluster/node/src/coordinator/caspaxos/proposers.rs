//! Which node proposes for a partition: its first serving replica that is not down, suspected or slow.
//!
//! The ring spreads first replicas evenly. A coordinator suspects a proposer that leaves a request and a probe unanswered, long before
//! the failure detector reports it. Nodes need not agree on the proposer; if they do not, writes take more round trips.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, World};

use crate::coordinator::{Coordinator, Instant};
use crate::register::VoteLatency;
use crate::ring::PartitionId;
use crate::rpc::Numbered;
use crate::versioning::Stamp;
use crate::world::NodeId;

/// A suspicion lasts at least this long, and then until the node replies to anything, but no longer than the second limit.
const SUSPICION_MIN: Duration = Duration::from_secs(1);
const SUSPICION_MAX: Duration = Duration::from_secs(6);

/// A proposer is stuck once it has completed nothing for four times the slowest recent forwarded request, within these bounds.
const STUCK_AFTER_MIN: Duration = Duration::from_secs(1);
const STUCK_AFTER_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(in crate::coordinator) struct Proposers {
    /// Since when, and the node's last reply at that time.
    suspected: Mutex<BTreeMap<NodeId, (Instant, u64)>>,
    /// Since when each node has been sent requests and completed none.
    awaited: Mutex<BTreeMap<NodeId, Instant>>,
    /// Of forwarded requests.
    latency: VoteLatency,
}

impl Proposers {
    fn awaited(&self) -> MutexGuard<'_, BTreeMap<NodeId, Instant>> {
        self.awaited.lock()
    }
}

impl Coordinator {
    /// The node that should propose for a key, apart from those in `failed`. `None` if that is this node, or if no replica is left.
    pub(crate) fn remote_proposer(&self, key: &[u8], failed: &[NodeId]) -> Option<NodeId> {
        self.proposer_of(self.placement.partition_of(key), failed).filter(|node| *node != self.node)
    }

    /// Whether this node proposes for a partition.
    pub(crate) fn proposes_for(&self, partition: PartitionId) -> bool {
        self.proposer_of(partition, &[]) == Some(self.node)
    }

    /// Whether a node is down, or has recently left requests unanswered.
    pub(crate) fn is_avoided(&self, node: NodeId) -> bool {
        self.gone.has(node) || self.is_suspected(node)
    }

    fn proposer_of(&self, partition: PartitionId, failed: &[NodeId]) -> Option<NodeId> {
        let is_candidate = |node: &NodeId| {
            let is_rebuilt = self.placement.is_filling(*node, self.placement.disk(*node).number);
            let is_avoided = || failed.contains(node) || self.is_avoided(*node);
            !is_rebuilt && (*node == self.node || !is_avoided())
        };
        let mut candidates = self.placement.replicas(partition).iter().copied().filter(is_candidate);
        candidates.clone().find(|node| !self.flow().slow_nodes.has(*node)).or_else(|| candidates.next())
    }

    pub(crate) fn suspect(&self, node: NodeId) {
        self.proposers.awaited().remove(&node);
        let suspicion = (self.world.clock().now(), self.last_reply_of(node));
        self.proposers.suspected.lock().insert(node, suspicion);
    }

    fn is_suspected(&self, node: NodeId) -> bool {
        let mut suspected = self.proposers.suspected.lock();
        let Some((since, last_reply)) = suspected.get(&node).copied() else { return false };
        let age = self.world.clock().now().saturating_since(since);
        let lasts = age < if self.last_reply_of(node) == last_reply { SUSPICION_MAX } else { SUSPICION_MIN };
        if !lasts {
            suspected.remove(&node);
        }
        lasts
    }

    /// A number that changes whenever the node replies to this one.
    pub(crate) fn last_reply_of(&self, node: NodeId) -> u64 {
        self.last_replies.mark(node)
    }

    /// How long a forwarded request with this timeout usually takes at most.
    pub(crate) fn forwarding_timeout(&self, request_timeout: Duration) -> Duration {
        self.proposers.latency.retransmission_timeout(request_timeout).max(self.retransmission_timeout(request_timeout))
    }

    /// An estimate of a round trip to another node, with one sync.
    pub(crate) fn usual_round_trip(&self) -> Duration {
        self.vote_latency.usual()
    }

    /// Whether this node has any idea of how long another takes to reply.
    pub(crate) fn knows_latency(&self) -> bool {
        self.proposers.latency.has_samples() || self.vote_latency.has_samples()
    }

    /// Records that a request was sent to a proposer.
    pub(crate) fn note_forwarding(&self, node: NodeId) {
        self.proposers.awaited().entry(node).or_insert(self.world.clock().now());
    }

    /// Records how long a forwarded request took.
    pub(crate) fn note_forwarded(&self, took: Duration) {
        self.proposers.latency.note(took);
    }

    /// Records that a proposer has completed a request, or refused it for a reason of its own.
    pub(crate) fn note_answered(&self, node: NodeId) {
        self.proposers.awaited().remove(&node);
    }

    /// Whether a proposer has completed nothing for so long that it is probably cut off from the other replicas. One that is only slow
    /// must be left alone, because a competitor would make it slower.
    pub(crate) fn is_stuck(&self, node: NodeId) -> bool {
        let since = self.proposers.awaited().get(&node).copied();
        let patience = (4 * self.proposers.latency.peak()).clamp(STUCK_AFTER_MIN, STUCK_AFTER_MAX);
        since.is_some_and(|since| self.world.clock().now().saturating_since(since) >= patience)
    }

    /// The hybrid time of a ballot that begins now.
    pub(crate) fn hybrid_time(&self) -> u64 {
        self.ballot_above(None).time
    }

    /// Numbers a write that may take `timeout`. `ballot_time` is the hybrid time of the key's ballots, if they are known to be ahead.
    pub(crate) fn number_write(&self, key: &[u8], timeout: Duration, ballot_time: u64) -> Numbered {
        // The proposer's clock may be ahead of this one.
        let lifetime = Stamp::time_of_wall((timeout + self.max_clock_offset).as_micros() as u64);
        self.request_numbers.next(key, self.hybrid_time().max(ballot_time).saturating_add(lifetime))
    }
}
