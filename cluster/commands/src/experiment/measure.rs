//! Measurement helpers: the kernel's process counters, latencies and the engine's read costs.
//!
//! ```text
//!   /proc/self/io       wchar         bytes handed to write calls
//!                       write_bytes   bytes of pages that this process made dirty: a page that is written twice before
//!                                     the kernel stores it counts once, a page of which one byte changes counts whole
//!   /proc/self/status   VmRSS, VmHWM  current and peak resident memory
//! ```

use std::io::IsTerminal;
use std::path::Path;
use std::time::{Duration, Instant};

use engine::ReadCost;
use hdrhistogram::Histogram;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;

use super::table::Cell;
use crate::error::Failed;

/// What the kernel counts of this process's writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Written {
    /// Bytes handed to write calls.
    pub(super) handed: u64,
    /// Bytes of pages made dirty.
    pub(super) dirtied: u64,
}

impl Written {
    pub(super) fn now() -> Result<Self, Failed> {
        let text = proc("self", "io")?;
        Ok(Self { handed: field(&text, "wchar:")?, dirtied: field(&text, "write_bytes:")? })
    }

    pub(super) fn since(self, before: Self) -> Self {
        Self { handed: self.handed - before.handed, dirtied: self.dirtied.saturating_sub(before.dirtied) }
    }
}

/// Resident memory.
#[derive(Debug, Clone, Copy)]
pub(super) struct Resident {
    /// Current bytes.
    pub(super) now: u64,
    /// Peak bytes.
    pub(super) most: u64,
}

impl Resident {
    pub(super) fn now() -> Result<Self, Failed> {
        Self::of(std::process::id())
    }

    /// Of another process.
    pub(super) fn of(process: u32) -> Result<Self, Failed> {
        let text = proc(&process.to_string(), "status")?;
        Ok(Self { now: field(&text, "VmRSS:")? * 1024, most: field(&text, "VmHWM:")? * 1024 })
    }
}

fn proc(process: &str, name: &str) -> Result<String, Failed> {
    std::fs::read_to_string(format!("/proc/{process}/{name}"))
        .map_err(|error| Failed::environment(format!("this experiment needs Linux's /proc/{process}/{name}: {error}")))
}

fn field(text: &str, name: &str) -> Result<u64, Failed> {
    let line = text.lines().find_map(|line| line.strip_prefix(name));
    line.and_then(|rest| rest.split_whitespace().next()?.parse().ok())
        .ok_or_else(|| Failed::environment(format!("the kernel does not report `{name}` for this process")))
}

/// A latency histogram.
pub(super) struct Latencies(Histogram<u64>);

impl Latencies {
    pub(super) fn new() -> Self {
        Self(Histogram::new_with_max(60_000_000_000, 3).expect("three significant digits is a valid precision"))
    }

    /// Runs `act` and records its latency.
    pub(super) fn time<T>(&mut self, act: impl FnOnce() -> T) -> T {
        let begun = Instant::now();
        let done = act();
        self.0.saturating_record(u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX).max(1));
        done
    }

    pub(super) fn nanos(&self, quantile: f64) -> u64 {
        self.0.value_at_quantile(quantile)
    }
}

/// Another process's CPU time so far, at a resolution of 10 ms (proc_pid_stat(5), fields 14 and 15).
pub(super) fn processor_time(process: u32) -> Result<Duration, Failed> {
    let text = proc(&process.to_string(), "stat")?;
    // The name is in parentheses and may contain any character.
    let fields = text.rsplit_once(") ").map_or("", |(_, fields)| fields).split(' ').skip(11).take(2);
    let ticks: u64 = fields.filter_map(|field| field.parse::<u64>().ok()).sum();
    Ok(Duration::from_millis(ticks * 10))
}

/// The difference between two readings of the engine's counters.
pub(super) fn between(before: &ReadCost, after: &ReadCost) -> ReadCost {
    ReadCost {
        memtables: after.memtables - before.memtables,
        tables: after.tables - before.tables,
        filters_asked: after.filters_asked - before.filters_asked,
        filters_negative: after.filters_negative - before.filters_negative,
        filters_false_positive: after.filters_false_positive - before.filters_false_positive,
        blocks: after.blocks - before.blocks,
        blocks_cached: after.blocks_cached - before.blocks_cached,
        bytes_cached: after.bytes_cached - before.bytes_cached,
        bytes_read: after.bytes_read - before.bytes_read,
        disk_reads: after.disk_reads - before.disk_reads,
    }
}

/// `part / whole`, or 0 if `whole` is 0.
pub(super) fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 }
}

/// Minimum, mean and maximum.
#[derive(Default)]
pub(super) struct Spread {
    pub(super) least: Option<u64>,
    pub(super) most: u64,
    sum: u64,
    count: u64,
}

impl Spread {
    /// Minimum, mean and maximum; empty without samples.
    pub(super) fn cell(&self) -> Cell {
        let Some(least) = self.least else { return Cell::none() };
        let mean = self.mean();
        let most = self.most;
        Cell::new(format!("{least} {mean:.2} {most:3}"), json!({ "min": least, "mean": mean, "max": most }))
    }

    pub(super) fn add(&mut self, value: u64) {
        self.least = Some(self.least.map_or(value, |least| least.min(value)));
        self.most = self.most.max(value);
        self.sum += value;
        self.count += 1;
    }

    pub(super) fn mean(&self) -> f64 {
        ratio(self.sum, self.count)
    }
}

/// Evicts a directory's files from the page cache, so that reads go to the disk again. This works only on Linux.
pub(super) fn forget_pages(folder: &Path) -> Result<(), Failed> {
    let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", folder.display()));
    for entry in std::fs::read_dir(folder).map_err(failed)? {
        let file = std::fs::File::open(entry.map_err(failed)?.path()).map_err(failed)?;
        if file.metadata().map_err(failed)?.is_file() {
            // Dirty pages cannot be evicted.
            file.sync_data().map_err(failed)?;
            #[cfg(target_os = "linux")]
            rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed).map_err(|error| failed(error.into()))?;
        }
    }
    Ok(())
}

/// A progress bar, shown only on a terminal.
pub(super) fn progress(what: &'static str, length: u64, json: bool) -> ProgressBar {
    if json || !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{msg} {wide_bar} {percent}% {eta}").expect("the template is fixed");
    let bar = ProgressBar::new(length).with_style(style).with_message(what);
    bar.enable_steady_tick(Duration::from_millis(250));
    bar
}
