//! The results of the survey of slow nodes, and the signs of slowness that start one.
//!
//! A slow node sees only slow peers, and learns from their reports that it is the slow one. The result moves roles, and never affects a
//! quorum. `workers/slow_nodes.rs` does the asking.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use stormglass_world::Instant;
use tokio::sync::Notify;

use crate::world::NodeId;

/// Added to the latency of a metadata leader whose requests are slow. Each of them crosses its links and its disk several times.
pub(crate) const LEADER_HANDICAP: Duration = Duration::from_millis(75);

/// How long a peer's report counts.
const REPORT_LIFETIME: Duration = Duration::from_secs(5);

const SLOW_REQUEST_LIFETIME: Duration = Duration::from_millis(1_500);

/// What the survey shares with the rest of the node.
#[derive(Default)]
pub(crate) struct SlowNodes {
    /// It may include this node.
    slow: ArcSwap<BTreeSet<NodeId>>,
    /// When each peer last reported, and which nodes it found slow.
    reports: Mutex<BTreeMap<NodeId, (Instant, Vec<u32>)>>,
    /// Until when a slow client request counts.
    clients_affected_until: Mutex<Instant>,
    /// The same for a metadata request.
    metadata_affected_until: Mutex<Instant>,
    /// Rung by any sign of slowness. A cluster without one sends no survey.
    pub(crate) bell: Notify,
}

impl SlowNodes {
    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.slow.load().contains(&node)
    }

    pub(crate) fn all(&self) -> Arc<BTreeSet<NodeId>> {
        self.slow.load_full()
    }

    pub(crate) fn set(&self, slow: BTreeSet<NodeId>) {
        self.slow.store(Arc::new(slow));
    }

    pub(crate) fn note_slow_request(&self, now: Instant) {
        *self.clients_affected_until.lock() = now + SLOW_REQUEST_LIFETIME;
        self.bell.notify_one();
    }

    pub(crate) fn note_slow_metadata_request(&self, now: Instant) {
        *self.metadata_affected_until.lock() = now + SLOW_REQUEST_LIFETIME;
        self.note_slow_request(now);
    }

    /// Whether metadata requests are slow on this node, or a peer finds their leader slow.
    pub(crate) fn suspects_leader(&self, leader: NodeId, now: Instant) -> bool {
        let until = *self.metadata_affected_until.lock();
        now < until || !self.reporters(leader, now).is_empty()
    }

    pub(crate) fn are_clients_affected(&self, now: Instant) -> bool {
        now < *self.clients_affected_until.lock()
    }

    /// Records the nodes that a peer finds slow.
    pub(crate) fn hear(&self, from: NodeId, slow: &[u32], now: Instant) {
        self.reports.lock().insert(from, (now, slow.to_vec()));
        if !slow.is_empty() {
            self.bell.notify_one();
        }
    }

    /// The peers that currently find a node slow.
    pub(crate) fn reporters(&self, node: NodeId, now: Instant) -> Vec<NodeId> {
        let mut reports = self.reports.lock();
        reports.retain(|_, (at, _)| now.saturating_since(*at) < REPORT_LIFETIME);
        reports.iter().filter(|(_, (_, slow))| slow.contains(&node.0.into())).map(|(peer, _)| *peer).collect()
    }
}
