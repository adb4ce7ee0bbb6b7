//! The last hour of metrics, kept on the node so that an operator can see recent history.
//!
//! ```text
//!   totals at 12:00:00 ── difference ─▶ sample 12:00:05: 312 reads a second, p99 4 ms, debt 40%
//! ```

use std::collections::VecDeque;

use engine::latencies::Counts;
use parking_lot::Mutex;
use serde::Serialize;

/// An hour, with a sample every five seconds.
const KEPT_MAX: usize = 720;

/// Cumulative counters since the node started.
#[derive(Debug, Clone, Default)]
pub(crate) struct Totals {
    pub(crate) at_micros: u64,
    pub(crate) reads: Counts,
    pub(crate) writes: Counts,
    pub(crate) not_applied: u64,
    pub(crate) unknown: u64,
    pub(crate) delayed_micros: u64,
    pub(crate) cache_hits: u64,
    pub(crate) cache_misses: u64,
    pub(crate) bytes_written: u64,
    pub(crate) user_bytes_written: u64,
}

/// A node's metrics over one sampling interval. Latencies are accurate to within a fifth.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Sample {
    /// The end of the interval, in microseconds since the Unix epoch.
    pub at_micros: u64,
    /// The length of the interval.
    pub seconds: f64,
    /// Client reads coordinated by this node.
    pub reads_per_second: f64,
    /// Writes and deletions.
    pub writes_per_second: f64,
    /// Requests that were certainly not applied.
    pub not_applied_per_second: f64,
    /// Requests whose outcome is unknown.
    pub unknown_per_second: f64,
    /// Read latency, p50; `None` if there were no reads.
    pub read_micros_p50: Option<u64>,
    /// Read latency, p99.
    pub read_micros_p99: Option<u64>,
    /// Write latency, p50.
    pub write_micros_p50: Option<u64>,
    /// Write latency, p99.
    pub write_micros_p99: Option<u64>,
    /// How close the engine is to throttling writes, which starts at 100.
    pub pressure_percent: u64,
    /// Compaction debt: bytes to compact until the LSM tree reaches its target shape.
    pub debt_bytes: u64,
    /// Total write stall time per second.
    pub delayed_micros_per_second: f64,
    /// Block cache hit ratio; `None` if there were no lookups.
    pub cache_hit_ratio: Option<f64>,
    /// Bytes written to the disk.
    pub disk_bytes_per_second: f64,
    /// Bytes of keys and values written by clients.
    pub user_bytes_per_second: f64,
    /// Bytes of all tables.
    pub table_bytes: u64,
    /// Memory of memtables, cached blocks and requests.
    pub memory_bytes: u64,
    /// Size of the hints stored for nodes that are down.
    pub hints_bytes: u64,
}

/// The previous totals and a ring buffer of samples.
#[derive(Debug, Default)]
pub(crate) struct Samples(Mutex<(Totals, VecDeque<Sample>)>);

impl Samples {
    /// Adds a sample. `present` supplies the gauges, and rates come from `totals`. The first call only sets the baseline.
    pub(crate) fn take(&self, totals: Totals, present: Sample) {
        let mut kept = self.0.lock();
        let before = std::mem::replace(&mut kept.0, totals.clone());
        let elapsed = totals.at_micros.saturating_sub(before.at_micros);
        // The clock jumped, or two samples were taken back to back.
        if before.at_micros == 0 || !(100_000..600_000_000).contains(&elapsed) {
            return;
        }
        let sample = difference(&before, &totals, elapsed as f64 / 1e6, present);
        if kept.1.len() == KEPT_MAX {
            kept.1.pop_front();
        }
        kept.1.push_back(sample);
    }

    /// The samples, the oldest first.
    pub(crate) fn all(&self) -> Vec<Sample> {
        self.0.lock().1.iter().cloned().collect()
    }

    pub(crate) fn latest(&self) -> Option<Sample> {
        self.0.lock().1.back().cloned()
    }
}

fn difference(before: &Totals, now: &Totals, seconds: f64, present: Sample) -> Sample {
    let rate = |now: u64, before: u64| round(now.saturating_sub(before) as f64 / seconds);
    let (reads, writes) = (now.reads.since(&before.reads), now.writes.since(&before.writes));
    let (hits, misses) =
        (now.cache_hits.saturating_sub(before.cache_hits), now.cache_misses.saturating_sub(before.cache_misses));
    Sample {
        at_micros: now.at_micros,
        seconds,
        reads_per_second: rate(reads.all(), 0),
        writes_per_second: rate(writes.all(), 0),
        not_applied_per_second: rate(now.not_applied, before.not_applied),
        unknown_per_second: rate(now.unknown, before.unknown),
        read_micros_p50: reads.permille(500),
        read_micros_p99: reads.permille(990),
        write_micros_p50: writes.permille(500),
        write_micros_p99: writes.permille(990),
        delayed_micros_per_second: rate(now.delayed_micros, before.delayed_micros),
        cache_hit_ratio: (hits + misses > 0).then(|| round(hits as f64 / (hits + misses) as f64)),
        disk_bytes_per_second: rate(now.bytes_written, before.bytes_written),
        user_bytes_per_second: rate(now.user_bytes_written, before.user_bytes_written),
        ..present
    }
}

fn round(number: f64) -> f64 {
    (number * 1_000.0).round() / 1_000.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_is_what_has_changed_and_an_hour_of_them_is_kept() {
        let samples = Samples::default();
        for second in 1..=2_000_u64 {
            let totals = Totals { at_micros: second * 5_000_000, not_applied: second * 10, ..Totals::default() };
            samples.take(totals, Sample { hints_bytes: second, ..Sample::default() });
        }
        let all = samples.all();
        assert_eq!((all.len(), samples.latest()), (KEPT_MAX, all.last().cloned()));
        assert_eq!((all[0].not_applied_per_second, all[719].hints_bytes, all[0].seconds), (2.0, 2_000, 5.0));
    }

    #[test]
    fn a_clock_that_was_set_leaves_a_gap_and_no_wrong_figure() {
        let samples = Samples::default();
        for at_micros in [10_000_000, 5_000_000, 9_000_000_000, 9_005_000_000] {
            samples.take(Totals { at_micros, ..Totals::default() }, Sample::default());
        }
        assert_eq!(samples.all().len(), 1);
    }
}
