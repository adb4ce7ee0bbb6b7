//! Operation latency percentiles (HDR histograms), sampled to keep the overhead low.
//!
//! ```text
//!   get     one key in sixteen, chosen by its hash        write   one batch in sixteen
//!   scan    every one
//! ```

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde::Serialize;

/// The sampling interval, in operations.
const SAMPLE: u64 = 16;

/// Latencies are capped at one minute.
const NANOS_MAX: u64 = 60_000_000_000;

/// Latency percentiles for one kind of operation, in nanoseconds. All zero if there are no samples.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct LatencyStatistics {
    /// Operations that were timed: one in sixteen of point reads and writes, every scan.
    pub samples: u64,
    /// Median latency.
    pub p50_nanos: u64,
    /// 90th percentile.
    pub p90_nanos: u64,
    /// 99th percentile.
    pub p99_nanos: u64,
    /// 99.9th percentile.
    pub p999_nanos: u64,
    /// Maximum latency.
    pub max_nanos: u64,
}

/// The latencies of one kind of operation.
#[derive(Debug, Default)]
pub(super) struct Latency {
    samples: Mutex<Samples>,
    asked: AtomicU64,
}

#[derive(Debug, Default)]
struct Samples {
    /// Allocated on the first sample, because the buckets take tens of kilobytes.
    histogram: Option<Histogram<u64>>,
    /// Kept until the next sample, because each percentile takes a pass over the buckets.
    summary: Option<LatencyStatistics>,
}

impl Latency {
    /// Whether the operation with this number is timed.
    pub(super) fn is_sampled(number: u64) -> bool {
        number.is_multiple_of(SAMPLE)
    }

    /// Counts an operation and returns true for every sixteenth.
    pub(super) fn is_next_sampled(&self) -> bool {
        Self::is_sampled(self.asked.fetch_add(1, Ordering::Relaxed))
    }

    pub(super) fn record(&self, took: Duration) {
        let nanos = u64::try_from(took.as_nanos()).unwrap_or(NANOS_MAX).clamp(1, NANOS_MAX);
        let make = || Histogram::new_with_bounds(1, NANOS_MAX, 2).expect("the histogram bounds are valid");
        let mut samples = self.samples.lock();
        samples.summary = None;
        samples.histogram.get_or_insert_with(make).saturating_record(nanos);
    }

    pub(super) fn statistics(&self) -> LatencyStatistics {
        let Samples { histogram, summary } = &mut *self.samples.lock();
        let Some(histogram) = histogram else { return LatencyStatistics::default() };
        let at = |quantile| histogram.value_at_quantile(quantile);
        *summary.get_or_insert_with(|| LatencyStatistics {
            samples: histogram.len(),
            p50_nanos: at(0.5),
            p90_nanos: at(0.9),
            p99_nanos: at(0.99),
            p999_nanos: at(0.999),
            max_nanos: histogram.max(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_come_from_what_was_recorded() {
        let latency = Latency::default();
        assert_eq!(latency.statistics(), LatencyStatistics::default());
        (1..=1_000).for_each(|micros| latency.record(Duration::from_micros(micros)));
        let found = latency.statistics();
        assert_eq!(found.samples, 1_000);
        let close = |found: u64, expected: u64| found.abs_diff(expected) * 50 <= expected;
        assert!(close(found.p50_nanos, 500_000) && close(found.p99_nanos, 990_000), "{found:?}");
        assert!(close(found.max_nanos, 1_000_000), "{found:?}");
        latency.record(Duration::from_secs(1));
        assert_eq!(latency.statistics().samples, 1_001);
        assert_eq!((0..160).filter(|_| latency.is_next_sampled()).count(), 10);
    }
}
