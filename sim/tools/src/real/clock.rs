//! The shared monotonic clock of a real-process run. It reads zero when the workload starts.
//!
//! ```text
//!   nodes start ── 0 ── workload and faults ── duration ── final reads ─▶
//! ```

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// Measures microseconds since the workload started. Copies share the same origin.
#[derive(Debug, Clone, Copy)]
pub(super) struct WorkloadClock {
    zero: Instant,
}

impl WorkloadClock {
    pub(super) fn start() -> Self {
        Self { zero: Instant::now() }
    }

    pub(super) fn now_micros(self) -> u64 {
        u64::try_from(self.zero.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    /// Converts a workload time to an `Instant`.
    pub(super) fn at(self, micros: u64) -> Instant {
        self.zero + Duration::from_micros(micros)
    }

    pub(super) async fn sleep_until(self, micros: u64) {
        sleep_until(self.at(micros)).await;
    }
}
