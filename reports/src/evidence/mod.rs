//! The validation report of the compaction simulator, with the costs and benefits of the engine's auxiliary structures.
//!
//! ```text
//!   EvidenceFacts ─┬─ cases            simulator against engine: bytes written, final size
//!                  ├─ growths          simulator against closed forms for insert-only trees
//!                  ├─ filters, cache   results of `stormglass experiment`: disk reads saved, hit rates during a scan
//!                  ╰─ structures       overhead of table metadata, log, manifest and memory
//!                          └─▶ tables ─▶ page, markdown, csv        charts: the deviation of each case
//! ```
//!
//! The caller supplies the measurements; this module renders them.

mod charts;
mod page;
mod tables;

use serde::{Deserialize, Serialize};

pub use charts::deviations_svg;
pub use page::evidence_page;
pub use tables::{evidence_csv, evidence_markdown, evidence_summary};

/// A deviation of the simulator from the engine is flagged above 5%.
pub const OFF_MOST: f64 = 0.05;

/// A deviation from a closed form is flagged above 0.1%, because only rounding should separate them.
pub const GROWTH_OFF_MOST: f64 = 0.001;

/// The measurements of the validation report.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EvidenceFacts {
    /// Workloads run on both the simulator and the engine.
    pub cases: Vec<CaseFact>,
    /// Insert-only trees whose write amplification has a closed form.
    pub growths: Vec<GrowthFact>,
    /// The same queries with and without filters.
    pub filters: Experiment<FilterFact>,
    /// The effect of a scan on cached hot data.
    pub cache: Experiment<CacheFact>,
    /// The overhead of the engine's auxiliary structures.
    pub structures: StructureFacts,
    /// The command that reproduces the report.
    pub command: String,
}

/// The simulator's and the engine's results for one workload and strategy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CaseFact {
    /// The strategy in a few words.
    pub strategy: String,
    /// The workload in a few words.
    pub workload: String,
    /// Write amplification in the simulator.
    pub simulated_write: f64,
    /// Write amplification in the engine.
    pub engine_write: f64,
    /// Final table size in the simulator.
    pub simulated_bytes: u64,
    /// Final table size in the engine.
    pub engine_bytes: u64,
}

impl CaseFact {
    /// The simulator's relative error in bytes written and in final size; 0.05 is 5% too high.
    pub fn off(&self) -> [f64; 2] {
        let kept = self.simulated_bytes as f64 / self.engine_bytes.max(1) as f64;
        [self.simulated_write / self.engine_write - 1.0, kept - 1.0]
    }

    /// The larger absolute value of the two errors.
    pub fn off_most(&self) -> f64 {
        self.off().into_iter().map(f64::abs).fold(0.0, f64::max)
    }
}

/// Simulated and theoretical write amplification of an insert-only tree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GrowthFact {
    /// How many times larger each level is than the one above.
    pub fanout: u64,
    /// Which levels are a single sorted run.
    pub tree: String,
    /// When a level is compacted into the next.
    pub spills: String,
    /// Simulated write amplification.
    pub simulated: f64,
    /// Write amplification according to the closed form.
    pub expected: f64,
}

/// What `stormglass experiment` found.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Experiment<Row> {
    /// The command that ran it.
    pub command: String,
    /// Its measurements, in order.
    pub rows: Vec<Row>,
    /// Whether its claim holds.
    pub holds: bool,
    /// Its conclusion.
    pub conclusion: String,
}

/// The average cost of one point lookup with a given filter configuration.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilterFact {
    /// The filter configuration.
    pub filters: String,
    /// Filter bits per key.
    pub bits_per_key: f64,
    /// Filter false positives.
    pub false_positives: f64,
    /// Blocks searched.
    pub blocks: f64,
    /// Disk reads.
    pub disk_reads: f64,
}

/// Reads of a hot set in one phase.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CacheFact {
    /// The cache, and how the scan uses it.
    pub mitigation: String,
    /// Before, during or after the scan.
    pub phase: String,
    /// Block cache hit rate, in percent.
    pub hit_rate_percent: f64,
    /// Disk reads.
    pub disk_reads: u64,
}

/// The sizes of the engine's structures after a workload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StructureFacts {
    /// The workload, as a sentence.
    pub workload: String,
    /// Live keys at the end.
    pub keys: u64,
    /// The data first, then everything else.
    pub structures: Vec<StructureFact>,
}

/// One kind of structure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StructureFact {
    /// Its name.
    pub name: String,
    /// What it is for.
    pub purpose: String,
    /// Bytes on the disk at the end.
    pub disk_bytes: u64,
    /// Total bytes written; `None` for a component of tables, which is written with them.
    pub written_bytes: Option<u64>,
    /// Bytes in memory during reads; `None` if it is held in the block cache.
    pub memory_bytes: Option<u64>,
}
