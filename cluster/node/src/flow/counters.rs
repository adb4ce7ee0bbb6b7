//! Counts what flow control refuses, drops and repeats.
//! The released `Metrics` cannot gain a field.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

#[derive(Default)]
pub(crate) struct Counters {
    pub(crate) requests_queued: AtomicU64,
    pub(crate) requests_shed: AtomicU64,
    pub(crate) reads_enlarged: AtomicU64,
    pub(crate) inquiries: AtomicU64,
    pub(crate) requests_resent: AtomicU64,
    pub(crate) slow_nodes_found: AtomicU64,
    pub(crate) elided_bytes: AtomicU64,
    pub(crate) feed_segments_evicted: AtomicU64,
    pub(crate) feed_retention_failures: AtomicU64,
    pub(crate) tombstones_skipped: AtomicU64,
    pub(crate) feed_polls_shared: AtomicU64,
    logged_evicted: AtomicU64,
    logged_retention_failures: AtomicU64,
    logged_shed: AtomicU64,
    logged_dropped: AtomicU64,
}

impl Counters {
    /// Every counter with its name and description.
    pub(crate) fn described(&self, frames_dropped: u64) -> Vec<(&'static str, &'static str, u64)> {
        vec![
            ("requests_queued", "Requests that waited for admission.", self.requests_queued.load(Relaxed)),
            (
                "requests_shed",
                "Requests refused after waiting for admission or memory.",
                self.requests_shed.load(Relaxed),
            ),
            (
                "reads_enlarged",
                "Replica reads repeated with a larger memory reservation.",
                self.reads_enlarged.load(Relaxed),
            ),
            ("inquiries", "Questions to another node about an unanswered request.", self.inquiries.load(Relaxed)),
            (
                "requests_resent",
                "Lost requests that were sent to another node again.",
                self.requests_resent.load(Relaxed),
            ),
            (
                "slow_nodes_found",
                "Times that this node found a node much slower than the rest.",
                self.slow_nodes_found.load(Relaxed),
            ),
            (
                "elided_bytes",
                "Bytes of values that were not sent to a node that had them.",
                self.elided_bytes.load(Relaxed),
            ),
            (
                "feed_segments_evicted",
                "Segments that a feed's size limit removed before their retention.",
                self.feed_segments_evicted.load(Relaxed),
            ),
            (
                "feed_retention_failures",
                "Failed attempts to remove the old segments of a feed shard.",
                self.feed_retention_failures.load(Relaxed),
            ),
            (
                "tombstones_skipped",
                "Tombstones that scans passed by their digest, without comparing them.",
                self.tombstones_skipped.load(Relaxed),
            ),
            (
                "feed_polls_shared",
                "Polls of an idle feed shard that another reader's poll answered.",
                self.feed_polls_shared.load(Relaxed),
            ),
            ("frames_dropped", "Frames that expired in a send queue, or did not fit.", frames_dropped),
        ]
    }

    /// Logs the losses since the last call.
    pub(crate) fn log(&self, frames_dropped: u64) {
        let since = |logged: &AtomicU64, total: u64| total.saturating_sub(logged.swap(total, Relaxed));
        let shed = since(&self.logged_shed, self.requests_shed.load(Relaxed));
        if shed > 0 {
            tracing::warn!("overloaded: {shed} requests were refused, because they could not have finished in time");
        }
        let evicted = since(&self.logged_evicted, self.feed_segments_evicted.load(Relaxed));
        if evicted > 0 {
            tracing::info!("change feeds at their size limits removed {evicted} segments before their retention");
        }
        let failures = since(&self.logged_retention_failures, self.feed_retention_failures.load(Relaxed));
        if failures > 0 {
            tracing::warn!(
                "{failures} attempts to remove old changes from a feed failed; check that its replicas are up and have space"
            );
        }
        let dropped = since(&self.logged_dropped, frames_dropped);
        if dropped > 0 {
            tracing::warn!(
                "{dropped} frames were dropped from send queues, because a peer is down or its link is too slow"
            );
        }
    }
}
