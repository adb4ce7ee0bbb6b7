//! A log-scale latency histogram with four buckets per power of two, so percentiles are accurate to within a fifth.
//!
//! ```text
//!   0 1 2 3 4 5 6 7 8-9 10-11 12-13 14-15 16-19 20-23 ... microseconds, up to an hour
//! ```

use std::sync::atomic::{AtomicU64, Ordering};

/// Up to 2^32 microseconds, more than an hour.
const BUCKETS: usize = 4 * 31;

/// A cumulative latency histogram, since the start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LatencyHistogram {
    /// Latencies in microseconds, and how many requests took at most that long.
    pub at_most: Vec<(u64, u64)>,
    /// The number of requests.
    pub count: u64,
    /// The sum of their latencies, in microseconds.
    pub sum_micros: u64,
}

/// A lock-free latency recorder.
#[derive(Debug)]
pub struct Latencies {
    buckets: Box<[AtomicU64]>,
    sum_micros: AtomicU64,
}

impl Default for Latencies {
    fn default() -> Self {
        Self { buckets: (0..BUCKETS).map(|_| AtomicU64::new(0)).collect(), sum_micros: AtomicU64::new(0) }
    }
}

fn bucket_of(micros: u64) -> usize {
    if micros < 4 {
        return micros as usize;
    }
    let power = micros.ilog2() as usize;
    (4 * (power - 1) + (micros >> (power - 2)) as usize % 4).min(BUCKETS - 1)
}

/// The inclusive upper bound of a bucket, in microseconds.
fn end_of(bucket: usize) -> u64 {
    if bucket < 4 {
        return bucket as u64;
    }
    let (power, quarter) = (bucket / 4 + 1, bucket as u64 % 4);
    ((4 + quarter + 1) << (power - 2)) - 1
}

impl Latencies {
    /// Records one latency.
    #[inline]
    pub fn note(&self, micros: u64) {
        self.buckets[bucket_of(micros)].fetch_add(1, Ordering::Relaxed);
        self.sum_micros.fetch_add(micros, Ordering::Relaxed);
    }

    /// Exports one bucket per power of two, from 64 microseconds to about a minute.
    pub fn histogram(&self) -> LatencyHistogram {
        let counts = self.counts().0;
        let until =
            |power: u32| (end_of(bucket_of((1 << power) - 1)), counts[..=bucket_of((1 << power) - 1)].iter().sum());
        let at_most = (6..=26).map(until).collect();
        LatencyHistogram { at_most, count: counts.iter().sum(), sum_micros: self.sum_micros.load(Ordering::Relaxed) }
    }

    /// The counts so far.
    pub fn counts(&self) -> Counts {
        Counts(self.buckets.iter().map(|count| count.load(Ordering::Relaxed)).collect())
    }
}

/// A snapshot of the bucket counts.
#[derive(Debug, Clone, Default)]
pub struct Counts(Vec<u64>);

impl Counts {
    /// The counts added since `earlier`.
    pub fn since(&self, earlier: &Self) -> Self {
        let before = |bucket| earlier.0.get(bucket).copied().unwrap_or(0);
        Self(self.0.iter().enumerate().map(|(bucket, count)| count.saturating_sub(before(bucket))).collect())
    }

    /// The total count.
    pub fn all(&self) -> u64 {
        self.0.iter().sum()
    }

    /// The latency at this quantile (in thousandths), in microseconds; `None` if there were no requests.
    pub fn permille(&self, permille: u64) -> Option<u64> {
        let wanted = (self.all() * permille).div_ceil(1_000).max(1);
        let mut passed = 0;
        let found = self.0.iter().position(|count| {
            passed += count;
            passed >= wanted
        });
        found.map(end_of)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_latency_is_in_a_bucket_that_ends_at_most_a_quarter_behind_it() {
        let mut last = 0;
        for micros in (0..5_000).chain((13..32).map(|power| 1 << power)).chain([3_600_000_000]) {
            let bucket = bucket_of(micros);
            assert!(end_of(bucket) >= micros && end_of(bucket) <= micros + micros / 4, "{micros}: {}", end_of(bucket));
            if micros < 5_000 {
                assert!(bucket == last || bucket == last + 1, "{micros}");
                last = bucket;
            }
        }
        assert_eq!(bucket_of(u64::MAX), BUCKETS - 1);
    }

    #[test]
    fn percentiles_are_those_of_the_requests_in_between() {
        let latencies = Latencies::default();
        (0..1_000).for_each(|_| latencies.note(10));
        let before = latencies.counts();
        assert_eq!(latencies.counts().since(&before).permille(500), None);
        (0..99).for_each(|_| latencies.note(1_000));
        latencies.note(50_000);
        let histogram = latencies.histogram();
        assert_eq!((histogram.count, histogram.sum_micros), (1_100, 10_000 + 99_000 + 50_000));
        assert_eq!((histogram.at_most[0], histogram.at_most[4]), ((63, 1_000), (1_023, 1_099)));
        let since = latencies.counts().since(&before);
        assert_eq!((since.all(), since.permille(500)), (100, Some(1_023)));
        assert!(since.permille(999).is_some_and(|most| (50_000..62_500).contains(&most)));
    }
}
