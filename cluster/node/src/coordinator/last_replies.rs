//! When each node last replied to this one. It notices a silent node long before the failure detector does.
//! It only chooses where to forward a request, and never affects a quorum.

use std::sync::atomic::{AtomicU64, Ordering};

use engine::world::Instant;

use crate::world::NodeId;

/// Nodes whose ids are equal modulo this share a slot, so that a reply takes no lock. One of them may then look alive for the other.
const SLOTS: usize = 256;

/// A node counts as silent once another has replied this much later.
const LAG_MICROS: u64 = 250_000;

/// For each slot, the time until which its last reply counts as recent.
#[derive(Debug)]
pub(super) struct LastReplies([AtomicU64; SLOTS]);

impl Default for LastReplies {
    fn default() -> Self {
        Self(std::array::from_fn(|_| AtomicU64::new(0)))
    }
}

impl LastReplies {
    pub(super) fn note(&self, node: NodeId, recent_until: Instant) {
        self.slot(node).store(recent_until.as_micros(), Ordering::Relaxed);
    }

    /// A number that changes with each reply.
    pub(super) fn mark(&self, node: NodeId) -> u64 {
        self.slot(node).load(Ordering::Relaxed)
    }

    /// Makes a node count as silent until its next reply.
    pub(super) fn forget(&self, node: NodeId) {
        self.slot(node).store(0, Ordering::Relaxed);
    }

    /// Whether one of `peers` has replied well after `node`. This also tells them apart after an idle period.
    pub(super) fn is_silent_among(&self, node: NodeId, peers: &[NodeId]) -> bool {
        let last = |node| self.slot(node).load(Ordering::Relaxed);
        peers.iter().any(|peer| last(*peer).saturating_sub(last(node)) > LAG_MICROS)
    }

    fn slot(&self, node: NodeId) -> &AtomicU64 {
        &self.0[usize::from(node.0) % SLOTS]
    }
}
