//! How long replicas have recently taken to vote, and the timeouts that follow from it.
//!
//! A repeated prepare needs a new ballot, so it discards the votes in flight and costs every replica another sync. A timeout below the
//! usual latency would do that to every request, and overload a disk that is already slow.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The shortest retransmission timeout.
const TIMEOUT_MIN: Duration = Duration::from_millis(100);

/// Forwarding ends at the latest when the proposer has been silent for this long.
const PROPOSER_TIMEOUT_MAX: Duration = Duration::from_secs(1);

/// Each sample lowers the peak by one part in this many.
const DECAY: u64 = 16;

/// A decaying peak of the time to a quorum of votes. An average would be too low for the partitions of one slow replica among fast ones.
#[derive(Debug, Default)]
pub(crate) struct VoteLatency {
    peak_micros: AtomicU64,
    usual_micros: AtomicU64,
}

impl VoteLatency {
    /// Records a sample. It must count from the last transmission, or message loss would raise the timeout.
    pub(crate) fn note(&self, took: Duration) {
        // A sample that is lost to a concurrent one does no harm.
        let peak = self.peak_micros.load(Ordering::Relaxed);
        self.peak_micros.store((peak - peak / DECAY).max(took.as_micros() as u64), Ordering::Relaxed);
        let usual = self.usual();
        let usual = (3 * usual + took.min(2 * usual + TIMEOUT_MIN)) / 4;
        self.usual_micros.store(usual.as_micros() as u64, Ordering::Relaxed);
    }

    /// A mean that a few outliers hardly move.
    pub(crate) fn usual(&self) -> Duration {
        Duration::from_micros(self.usual_micros.load(Ordering::Relaxed))
    }

    /// The slowest of the recent samples.
    pub(crate) fn peak(&self) -> Duration {
        Duration::from_micros(self.peak_micros.load(Ordering::Relaxed))
    }

    pub(crate) fn has_samples(&self) -> bool {
        self.peak_micros.load(Ordering::Relaxed) > 0
    }

    /// How long after its last reply a proposer still counts as live. It must cover a forwarded request.
    pub(crate) fn proposer_timeout(&self) -> Duration {
        (self.retransmission_timeout(Duration::MAX) * 5 / 2).min(PROPOSER_TIMEOUT_MAX)
    }

    /// How long after the last sign of competition a key still counts as contended.
    pub(crate) fn contention_timeout(&self) -> Duration {
        2 * self.proposer_timeout()
    }

    /// The first retransmission timeout of a request. It leaves time for another attempt.
    pub(crate) fn retransmission_timeout(&self, request_timeout: Duration) -> Duration {
        (2 * self.peak()).min(request_timeout / 2).max(TIMEOUT_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_rises_at_once_falls_gradually_and_leaves_time_for_a_retry() {
        let latency = VoteLatency::default();
        let after = |count, millis| {
            (0..count).for_each(|_| latency.note(Duration::from_millis(millis)));
            latency.retransmission_timeout(Duration::from_secs(1)).as_millis()
        };
        assert_eq!([after(0, 0), after(1, 160), after(1, 1), after(1, 900), after(50, 1)], [100, 320, 300, 500, 100]);
    }
}
