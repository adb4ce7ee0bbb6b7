//! The write, space and read amplification of a workload under a compaction strategy.
//!
//! ```text
//!   AmplificationFacts ─┬─▶ text       80 columns: the three factors, bytes written by level and why, alternative settings
//!                       ├─▶ page       the same with charts, for a reader who is new to LSM trees
//!                       └─▶ markdown, csv
//! ```
//!
//! The caller supplies the results; this module renders them.

mod charts;
mod csv;
mod page;
mod sentences;
mod text;

use serde::{Deserialize, Serialize};

pub use charts::{debt_svg, sweep_svg, ways_svg};
pub use csv::amplification_csv;
pub use page::amplification_page;
pub use text::{amplification_markdown, amplification_text};

/// The results of one compaction simulation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AmplificationFacts {
    /// The name given in the input file.
    pub name: String,
    /// The workload, as a sentence.
    pub workload: String,
    /// The strategy and its sizes, as a sentence.
    pub strategy: String,
    /// Bytes that callers wrote.
    pub user_bytes: u64,
    /// Size of the live data at the end, one version per key.
    pub live_bytes: u64,
    /// Bytes written by source and target level, from the top of the tree down.
    pub ways: Vec<WayFact>,
    /// The levels at the end.
    pub levels: Vec<LevelFact>,
    /// What reads cost at the end.
    pub reads: ReadFact,
    /// Disk bandwidth use; `None` if no disk was specified.
    pub budget: Option<BudgetFact>,
    /// Alternative settings, the most helpful first.
    pub changes: Vec<ChangeFact>,
    /// The settings of a parameter sweep; empty if none was requested.
    pub sweep: Vec<ChangeFact>,
    /// The command that reproduces the report.
    pub command: String,
}

/// Flush or compaction traffic from one level to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayFact {
    /// The source level; `None` for the memtable.
    pub from: Option<u64>,
    /// The level that they were written to.
    pub to: u64,
    /// Number of compactions or flushes.
    pub jobs: u64,
    /// Bytes that moved down.
    pub bytes_moved: u64,
    /// Bytes read.
    pub bytes_read: u64,
    /// Bytes written.
    pub bytes_written: u64,
}

/// A level.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LevelFact {
    /// Its number, from 0.
    pub level: u64,
    /// Sorted runs in it.
    pub runs: u64,
    /// Tables in it.
    pub tables: u64,
    /// Their total size.
    pub bytes: u64,
}

/// Read cost, in uncached blocks.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ReadFact {
    /// A point lookup of an existing key.
    pub hit_blocks: f64,
    /// A point lookup of a missing key.
    pub miss_blocks: f64,
    /// The seek that starts a range scan.
    pub seek_blocks: f64,
    /// Bytes read for each byte of a long range.
    pub scan_bytes: f64,
}

/// Disk bandwidth and write stalls.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BudgetFact {
    /// The disk's combined read and write bandwidth.
    pub given_bytes_per_second: u64,
    /// The bandwidth that the workload needs at its normal write rate.
    pub needed_bytes_per_second: u64,
    /// How long the workload took, in seconds.
    pub seconds: f64,
    /// Total time that writes were throttled, in seconds.
    pub held_back_seconds: f64,
    /// When writes were first throttled, in seconds.
    pub first_held_back_seconds: Option<f64>,
    /// The state over time.
    pub samples: Vec<SampleFact>,
}

/// One sample of the simulation's state.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SampleFact {
    /// Seconds from the beginning.
    pub seconds: f64,
    /// Writes offered per second.
    pub offered: f64,
    /// Writes admitted per second.
    pub admitted: f64,
    /// Compaction debt in bytes.
    pub debt_bytes: u64,
}

/// An alternative setting and its results.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChangeFact {
    /// What to change.
    pub change: String,
    /// Write amplification.
    pub write: f64,
    /// Space amplification.
    pub space: f64,
    /// Blocks read per point lookup of an existing key.
    pub hit_blocks: f64,
    /// Sorted runs searched per seek.
    pub seek_blocks: f64,
    /// The disk bandwidth needed at the normal write rate.
    pub needed_bytes_per_second: u64,
}

impl BudgetFact {
    /// The fraction of the disk's bandwidth needed. Above 1, compaction never catches up.
    fn part(&self, needed_bytes_per_second: u64) -> f64 {
        needed_bytes_per_second as f64 / self.given_bytes_per_second.max(1) as f64
    }
}

impl AmplificationFacts {
    /// Write amplification: bytes written to tables per byte that callers wrote.
    pub fn write(&self) -> f64 {
        self.written() as f64 / self.user_bytes.max(1) as f64
    }

    /// Space amplification: table bytes per live byte.
    pub fn space(&self) -> f64 {
        self.levels.iter().map(|level| level.bytes).sum::<u64>() as f64 / self.live_bytes.max(1) as f64
    }

    /// The settings of the sweep, each with whether it is Pareto-optimal in write, space and seek cost.
    fn compared(&self) -> Vec<(&ChangeFact, bool)> {
        let figures = |fact: &ChangeFact| [fact.write, fact.space, fact.seek_blocks];
        let is_better = |one: &ChangeFact, other: &ChangeFact| {
            let pairs = || figures(one).into_iter().zip(figures(other));
            pairs().all(|(one, other)| one <= other) && pairs().any(|(one, other)| one < other)
        };
        let is_best = |fact: &ChangeFact| !self.sweep.iter().any(|other| is_better(other, fact));
        self.sweep.iter().map(|fact| (fact, is_best(fact))).collect()
    }

    /// The level pairs that account for at least 1% of the bytes written.
    fn large_ways(&self) -> impl Iterator<Item = &WayFact> {
        let least = self.written() / 100;
        self.ways.iter().filter(move |way| way.bytes_written >= least)
    }

    fn written(&self) -> u64 {
        self.ways.iter().map(|way| way.bytes_written).sum()
    }
}
