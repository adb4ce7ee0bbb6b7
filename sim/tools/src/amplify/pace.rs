//! The timed simulation: writes arrive at a given rate, flushes and compactions share the disk bandwidth, and the engine's own
//! throttling rule stalls writes when they fall behind.
//!
//! ```text
//!   arrivals ─▶ memtable ─full─▶ frozen ─ flush ─▶ level 0 ─ compactions ─▶ ...      jobs share equally the bandwidth
//!      ▲                                                                │            that the WAL leaves
//!      └──── engine::Backlog: the admitted write rate ◀───── debt ──────┘
//! ```
//!
//! Time advances by discrete events: a memtable fills, a job finishes, or the arrival rate changes.

use engine::compaction::debt;
use engine::{Backlog, Options};

use super::arrivals::Arrivals;
use super::real::Measures;
use super::simulate::{Loading, Outcome, outcome};
use super::tree::{Memtable, Running, Tree};
use super::workload::Workload;

/// The disk bandwidth and the write arrival pattern.
#[derive(Debug, Clone, PartialEq)]
pub struct Pace {
    /// Combined read and write bandwidth, in bytes per second.
    pub disk_bytes_per_second: u64,
    /// Variation in the write rate.
    pub arrivals: Arrivals,
}

/// The result of a timed simulation.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Paced {
    /// What was written and kept.
    pub outcome: Outcome,
    /// Total duration, in seconds.
    pub seconds: f64,
    /// Total write stall time, in seconds.
    pub held_back_seconds: f64,
    /// The time of the first stall, in seconds from the start.
    pub first_held_back_seconds: Option<f64>,
    /// Periodic samples for charts; at most a few hundred.
    pub samples: Vec<Sample>,
}

/// The state at a time.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Sample {
    /// Seconds from the beginning.
    pub seconds: f64,
    /// Admitted writes per second.
    pub writes_per_second: f64,
    /// Offered writes per second.
    pub offered_per_second: f64,
    /// Compaction debt, in bytes.
    pub debt_bytes: u64,
}

/// Writes stop while this many immutable memtables await a flush.
const FROZEN_MOST: usize = 8;

/// Samples that are taken.
const SAMPLES: f64 = 400.0;

/// The engine's assumed flush rate, in bytes per second, before the first flush.
const DRAIN_BYTES_FIRST: f64 = 64.0 * 1024.0 * 1024.0;

/// A job and the bytes that it has still to read or write.
struct Work<T> {
    job: T,
    bytes_left: f64,
}

struct Machine<'a> {
    workload: &'a Workload,
    options: &'a Options,
    pace: &'a Pace,
    tree: Tree,
    /// Wall time at the beginning.
    begins_micros: u64,
    seconds: f64,
    frozen: Vec<Memtable>,
    flush: Option<Work<f64>>,
    compactions: Vec<Work<Running>>,
    drain_bytes: f64,
    /// WAL bytes per write.
    log_bytes: f64,
    entry_bytes: f64,
    paced: Paced,
}

/// Runs a timed simulation until every write has been admitted.
pub fn simulate_paced(workload: &Workload, options: &Options, measures: &Measures, pace: &Pace) -> Paced {
    let mut loading = Loading::new(workload, measures);
    let log_bytes = (workload.key_bytes + workload.value_bytes) as f64 + LOG_BYTES_A_WRITE;
    let tree = loading.tree(options);
    let mut machine = Machine {
        workload,
        options,
        pace,
        begins_micros: tree.now_micros,
        tree,
        seconds: 0.0,
        frozen: Vec::new(),
        flush: None,
        compactions: Vec::new(),
        drain_bytes: DRAIN_BYTES_FIRST,
        log_bytes,
        entry_bytes: measures.sizes.value_bytes,
        paced: Paced::default(),
    };
    while let Some(memtable) = loading.next_memtable(&machine.tree) {
        machine.fill(memtable.writes as f64);
        machine.frozen.push(memtable);
    }
    machine.come_to_rest();
    Paced { outcome: outcome(workload, machine.tree), seconds: machine.seconds, ..machine.paced }
}

/// Approximate WAL record overhead beyond the key and value.
const LOG_BYTES_A_WRITE: f64 = 40.0;

impl Machine<'_> {
    /// Advances time until `writes` writes have been admitted.
    fn fill(&mut self, mut writes: f64) {
        while writes > 0.5 {
            self.begin_jobs();
            let (times, changes_at) = self.pace.arrivals.at(self.seconds);
            let offered = self.workload.rate as f64 * times;
            let admitted = self.admitted(offered);
            self.sample(offered, admitted);
            let share = self.share(admitted);
            let flush_left = self.flush.as_ref().map_or(f64::INFINITY, |work| work.bytes_left);
            let next_job = self.compactions.iter().map(|work| work.bytes_left).fold(flush_left, f64::min) / share;
            let full = if admitted > 0.0 { writes / admitted } else { f64::INFINITY };
            let step = full.min(next_job).min(changes_at - self.seconds).max(1e-6);
            assert!(step.is_finite(), "the simulation has no next event");
            self.seconds += step;
            self.tree.now_micros = self.begins_micros + (self.seconds * 1e6) as u64;
            writes -= admitted * step;
            if admitted < offered * 0.999 {
                self.paced.held_back_seconds += step;
                self.paced.first_held_back_seconds.get_or_insert(self.seconds - step);
            }
            self.work(share * step);
        }
    }

    /// Finishes the remaining flushes and compactions without advancing time.
    fn come_to_rest(&mut self) {
        for work in std::mem::take(&mut self.compactions) {
            self.tree.finish(work.job);
        }
        for memtable in std::mem::take(&mut self.frozen) {
            self.tree.flush(memtable);
        }
        self.tree.settle(self.options.compaction_jobs);
    }

    /// The admitted write rate for an offered rate.
    fn admitted(&self, offered: f64) -> f64 {
        if self.frozen.len() >= FROZEN_MOST {
            return 0.0;
        }
        let shape = &self.tree.shape;
        let backlog = Backlog {
            memtable_bytes: self.options.memtable_bytes as u64,
            frozen_bytes: (self.frozen.len() * self.options.memtable_bytes) as u64,
            debt: debt(shape, &self.options.strategy),
            table_bytes: shape.bytes_total(),
        };
        let most = match backlog.admitted_bytes_per_second(self.drain_bytes as u64) {
            0 => f64::INFINITY,
            bytes => bytes as f64 / self.log_bytes,
        };
        // The WAL has priority, up to 90% of the disk bandwidth.
        offered.min(most).min(self.pace.disk_bytes_per_second as f64 * 0.9 / self.log_bytes)
    }

    /// The bandwidth of each running job, in bytes per second.
    fn share(&self, admitted: f64) -> f64 {
        let left = self.pace.disk_bytes_per_second as f64 - admitted * self.log_bytes;
        left.max(1.0) / (self.compactions.len() + usize::from(self.flush.is_some())).max(1) as f64
    }

    fn begin_jobs(&mut self) {
        if self.flush.is_none() && !self.frozen.is_empty() {
            let bytes = self.frozen[0].writes as f64 * self.entry_bytes;
            self.flush = Some(Work { job: self.seconds, bytes_left: bytes });
        }
        while self.compactions.len() < self.options.compaction_jobs.max(1) {
            let Some(job) = self.tree.begin() else { return };
            let bytes_left = job.work_bytes() as f64;
            if bytes_left == 0.0 {
                self.tree.finish(job);
            } else {
                self.compactions.push(Work { job, bytes_left });
            }
        }
    }

    /// Advances every job by `bytes` of I/O.
    fn work(&mut self, bytes: f64) {
        if let Some(work) = &mut self.flush {
            work.bytes_left -= bytes;
            if work.bytes_left < 1.0 {
                let took = self.seconds - work.job;
                let memtable = self.frozen.remove(0);
                let drained = memtable.writes as f64 * self.entry_bytes / took.max(1e-6);
                self.drain_bytes = (self.drain_bytes * 3.0 + drained) / 4.0;
                self.tree.flush(memtable);
                self.flush = None;
            }
        }
        self.compactions.iter_mut().for_each(|work| work.bytes_left -= bytes);
        for work in self.compactions.extract_if(.., |work| work.bytes_left < 1.0) {
            self.tree.finish(work.job);
        }
    }

    fn sample(&mut self, offered: f64, admitted: f64) {
        let whole = self.workload.writes() as f64 / self.workload.rate as f64;
        if self.paced.samples.last().is_some_and(|last| self.seconds < last.seconds + whole / SAMPLES) {
            return;
        }
        self.paced.samples.push(Sample {
            seconds: self.seconds,
            writes_per_second: admitted,
            offered_per_second: offered,
            debt_bytes: debt(&self.tree.shape, &self.options.strategy).bytes,
        });
    }
}
