//! Results of an embedded benchmark: throughput, latency, amplification, and a check of the engine's counters against the kernel's.
//!
//! ```text
//!   write amplification   bytes written (log, manifest, flushes, compactions) over bytes of keys and values written
//!   space amplification   bytes of tables over bytes of live keys and values
//!   read amplification    blocks and bytes accessed per read
//!   difference            bytes written according to the engine, against wchar of /proc/self/io (bytes in write calls)
//! ```
//!
//! `write_bytes` counts whole pages that the process dirtied or sent to the disk, so it differs from both.

use std::time::Duration;

use engine::Statistics;
use engine::quantity::format_bytes;
use serde_json::{Value, json};
use stormglass_server::workload::{Tally, Workload};

use crate::output::{print, ratio};

/// Smaller byte counts are too noisy to compare.
const COMPARED_BYTES_MIN: u64 = 64 * 1024;

/// Bytes that the operating system counted for this process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ProcessBytes {
    /// In read and write calls.
    read_calls: u64,
    write_calls: u64,
    /// From and to the disk.
    disk_read: u64,
    disk_written: u64,
}

/// What was measured.
pub(super) struct Measured {
    pub(super) workload: Workload,
    pub(super) threads: u64,
    pub(super) loaded: Option<(u64, Duration)>,
    pub(super) tally: Tally,
    pub(super) took: Duration,
    /// How long the remaining flushes, compactions and closing took afterwards.
    pub(super) settled: Duration,
    pub(super) statistics: Statistics,
    /// Bytes written since the load began, according to the engine.
    pub(super) bytes_written: u64,
    pub(super) process: Option<ProcessBytes>,
    pub(super) live_bytes: u64,
}

impl ProcessBytes {
    /// The current counters; `None` if `/proc/self/io` is unavailable.
    pub(super) fn now() -> Option<Self> {
        Self::parse(&std::fs::read_to_string("/proc/self/io").ok()?)
    }

    fn parse(text: &str) -> Option<Self> {
        let number = |name: &str| {
            let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))?;
            line.trim().parse().ok()
        };
        Some(Self {
            read_calls: number("rchar")?,
            write_calls: number("wchar")?,
            disk_read: number("read_bytes")?,
            disk_written: number("write_bytes")?,
        })
    }

    /// What was added since `before`.
    pub(super) fn since(&self, before: &Self) -> Self {
        Self {
            read_calls: self.read_calls.saturating_sub(before.read_calls),
            write_calls: self.write_calls.saturating_sub(before.write_calls),
            disk_read: self.disk_read.saturating_sub(before.disk_read),
            disk_written: self.disk_written.saturating_sub(before.disk_written),
        }
    }
}

impl Measured {
    pub(super) fn show(&self, json: bool) {
        if json {
            return print(&self.json().to_string());
        }
        if let Some((keys, took)) = self.loaded {
            print(&format!("loaded {keys} keys first, in {:.2} s", took.as_secs_f64()));
        }
        let Tally { operations, reads, found, rows, latency_nanos } = &self.tally;
        let seconds = self.took.as_secs_f64();
        print(&format!(
            "{}, concurrency {}: {operations} operations in {seconds:.2} s: {:.0} per second",
            self.workload.name(),
            self.threads,
            self.rate()
        ));
        let micros = |quantile: f64| latency_nanos.value_at_quantile(quantile) as f64 / 1_000.0;
        print(&format!(
            "latency p50 {:.1} us  p90 {:.1}  p99 {:.1}  p99.9 {:.1}  max {:.1}",
            micros(0.5),
            micros(0.9),
            micros(0.99),
            micros(0.999),
            latency_nanos.max() as f64 / 1_000.0
        ));
        if *reads > 0 {
            let scanned = if *rows > 0 { format!(", {rows} keys in all") } else { String::new() };
            print(&format!("reads: {reads}, {found} found{scanned}"));
            self.show_reads();
        }
        self.show_writes();
        self.show_space();
    }

    fn show_reads(&self) {
        let cost = &self.statistics.reads;
        let statistics = &self.statistics;
        let reads = statistics.gets + statistics.scans;
        let each = |total| ratio(total, reads).unwrap_or_default();
        print(&format!(
            "per read: {} tables, {} blocks ({} cached), {} disk reads of {} bytes",
            each(cost.tables),
            each(cost.blocks),
            each(cost.blocks_cached),
            each(cost.disk_reads),
            cost.bytes_read / reads.max(1)
        ));
        let asked = cost.filters_asked;
        let no = cost.filters_negative;
        let wrong = cost.filters_false_positive;
        print(&format!("filters: {asked} lookups, {no} negative, {wrong} false positives"));
    }

    fn show_writes(&self) {
        let statistics = &self.statistics;
        print(&format!(
            "written: {} by callers; log {}, flushes {}, compactions {}, manifest {}, reserve {}",
            format_bytes(statistics.user_bytes_written),
            format_bytes(statistics.wal_bytes_written),
            format_bytes(statistics.flushes.bytes_out),
            format_bytes(statistics.compactions.bytes_out),
            format_bytes(statistics.manifest_bytes_written),
            format_bytes(statistics.reserve_bytes_written)
        ));
        if let Some(amplification) = self.write_amplification() {
            let syncs = statistics.wal_syncs;
            let waited = statistics.delayed_writes;
            print(&format!(
                "write amplification {amplification:.2}; {syncs} WAL syncs; {waited} writes stalled, {:.1} ms in total",
                statistics.delayed_micros as f64 / 1_000.0
            ));
        }
        if let Some(process) = &self.process {
            let said = self.bytes_written;
            let wrote = process.write_calls;
            let difference = match self.difference_percent() {
                Some(percent) => format!("difference {percent:+.2}%"),
                None => "too little to compare".to_string(),
            };
            print(&format!("statistics say {said} bytes, the process wrote {wrote} (wchar), {difference}"));
            print(&format!(
                "the disk: {} written (write_bytes), {} read (read_bytes)",
                format_bytes(process.disk_written),
                format_bytes(process.disk_read)
            ));
        }
    }

    fn show_space(&self) {
        let tables = self.statistics.table_bytes();
        let space = self.space_amplification().map(|space| format!("{space:.2}")).unwrap_or("none".to_string());
        print(&format!(
            "space: {} in tables, {} live: amplification {space}; settled in {:.2} s",
            format_bytes(tables),
            format_bytes(self.live_bytes),
            self.settled.as_secs_f64()
        ));
    }

    fn json(&self) -> Value {
        let at = |quantile: f64| self.tally.latency_nanos.value_at_quantile(quantile);
        json!({
            "workload": self.workload.name(), "threads": self.threads, "operations": self.tally.operations,
            "seconds": self.took.as_secs_f64(), "operations_per_second": self.rate(),
            "loaded_keys": self.loaded.map(|(keys, _)| keys), "settled_seconds": self.settled.as_secs_f64(),
            "latency_nanos": { "p50": at(0.5), "p90": at(0.9), "p99": at(0.99), "p999": at(0.999), "max": self.tally.latency_nanos.max() },
            "reads": self.tally.reads, "found": self.tally.found, "rows": self.tally.rows,
            "bytes_written": self.bytes_written, "live_bytes": self.live_bytes,
            "write_amplification": self.write_amplification(), "space_amplification": self.space_amplification(),
            "process": self.process.map(|process| json!({
                "wchar": process.write_calls, "rchar": process.read_calls,
                "write_bytes": process.disk_written, "read_bytes": process.disk_read,
                "difference_percent": self.difference_percent(),
            })),
            "statistics": self.statistics,
        })
    }

    fn rate(&self) -> f64 {
        self.tally.operations as f64 / self.took.as_secs_f64().max(f64::EPSILON)
    }

    fn write_amplification(&self) -> Option<f64> {
        ratio(self.statistics.bytes_written(), self.statistics.user_bytes_written)
    }

    fn space_amplification(&self) -> Option<f64> {
        ratio(self.statistics.table_bytes(), self.live_bytes)
    }

    /// How much more the process wrote than the engine counted, in percent of the engine's count. `None` if that count is so small that the
    /// eight-byte writes which wake tasks would dominate.
    fn difference_percent(&self) -> Option<f64> {
        let said = self.bytes_written;
        let wrote = self.process?.write_calls;
        (said >= COMPARED_BYTES_MIN).then(|| (wrote as f64 - said as f64) / said as f64 * 100.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counters_of_the_system_are_found_by_name_or_not_at_all() {
        let text =
            "rchar: 10\nwchar: 20\nsyscr: 1\nsyscw: 2\nread_bytes: 30\nwrite_bytes: 40\ncancelled_write_bytes: 5\n";
        let found = ProcessBytes::parse(text).expect("all are there");
        assert_eq!((found.read_calls, found.write_calls, found.disk_read, found.disk_written), (10, 20, 30, 40));
        assert_eq!(ProcessBytes::parse("rchar: 10\nwchar: many\n"), None);
        assert_eq!(ProcessBytes::parse(""), None);
    }
}
