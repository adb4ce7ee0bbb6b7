//! Logs what flow control has refused, dropped or slowed down.
//! The caller chooses the interval, so an overload adds few lines to the log.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::metrics::Metrics;

/// The values that the log has reported.
#[derive(Default)]
pub(crate) struct LossLog {
    evicted: AtomicU64,
    retention_failures: AtomicU64,
    shed: AtomicU64,
    dropped: AtomicU64,
    recovered: AtomicU64,
    paused: AtomicU64,
}

impl LossLog {
    /// Logs the losses since the last call.
    pub(crate) fn log(&self, metrics: &Metrics, frames_dropped: u64) {
        let since = |logged: &AtomicU64, total: u64| total.saturating_sub(logged.swap(total, Relaxed));
        let shed = since(&self.shed, metrics.requests_shed.load(Relaxed));
        if shed > 0 {
            tracing::warn!("overloaded: {shed} requests were refused, because they could not have finished in time");
        }
        let evicted = since(&self.evicted, metrics.feed_segments_evicted.load(Relaxed));
        if evicted > 0 {
            tracing::info!("change feeds at their size limits removed {evicted} segments before their retention");
        }
        let failures = since(&self.retention_failures, metrics.feed_retention_failures.load(Relaxed));
        if failures > 0 {
            tracing::warn!(
                "{failures} attempts to remove old changes from a feed failed; check that its replicas are up and have space"
            );
        }
        let recovered = since(&self.recovered, metrics.transactions_recovered.load(Relaxed));
        if recovered > 0 {
            tracing::info!("finished {recovered} transactions of coordinators that were dead or slow");
        }
        if since(&self.paused, metrics.hint_replays_paused.load(Relaxed)) > 0 {
            tracing::info!("the replay of hints is slowed down, because client requests are queued for a link");
        }
        let dropped = since(&self.dropped, frames_dropped);
        if dropped > 0 {
            tracing::warn!(
                "{dropped} frames were dropped from send queues, because a peer is down or its link is too slow"
            );
        }
    }
}
