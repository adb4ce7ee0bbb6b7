//! The CAP report: availability, staleness, lost writes and latency for each choice of R and W under each kind of fault.
//!
//! ```text
//!   N in {3, 5} x R in {one, quorum, all} x W in {one, quorum, all} x the kinds of fault  =  cells, each a list of runs
//!     └─ figures    proportions and percentiles of a cell with confidence intervals; runs are the independent samples
//!          ├─▶ heat        heat maps; darker is worse
//!          ├─▶ sentences   "reads at quorum were never stale in 98,212 reads, ..."
//!          └─▶ page, markdown, csv
//! ```
//!
//! The caller supplies the theoretical predictions for each cell and whether they held. This module does not depend on the database.

mod csv;
mod figures;
mod heat;
mod markdown;
mod page;
mod sentences;

use serde::{Deserialize, Serialize};

pub use csv::cap_csv;
pub use figures::{CellFigures, figures};
pub use heat::{Picture, cap_svg};
pub use markdown::cap_markdown;
pub use page::cap_page;
pub use sentences::sentence;

/// Boundaries of the age buckets. A read's age is the time from the acknowledgement of its key's newest write to the start of the read.
/// The last bucket is unbounded.
pub const AGE_EDGES_MICROS: [u64; 9] = [1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000, 500_000, 1_000_000];

/// Number of age buckets.
pub const AGE_CLASSES: usize = AGE_EDGES_MICROS.len() + 1;

/// The bucket index of an age.
pub fn age_class(age_micros: u64) -> usize {
    AGE_EDGES_MICROS.partition_point(|edge| *edge <= age_micros)
}

/// The whole report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CapFacts {
    /// The seed from which the seeds of all runs are derived.
    pub seed: u64,
    /// Virtual time of a run's workload.
    pub duration_micros: u64,
    /// When the faults begin.
    pub fault_from_micros: u64,
    /// When they end.
    pub fault_until_micros: u64,
    /// Cluster and workload of every cell, as a sentence.
    pub setting: String,
    /// The command that reproduces the report.
    pub command: String,
    /// The kinds of fault, in the order in which they are shown.
    pub faults: Vec<CapFault>,
    /// The cells.
    pub cells: Vec<CapCell>,
}

/// A kind of fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CapFault {
    /// The identifier that cells refer to.
    pub key: String,
    /// Two or three words: `minority cut off`.
    pub title: String,
    /// The beginning of a sentence: `With the minority cut off`.
    pub under: String,
    /// Describes the affected nodes: `on the minority side`. Empty if all nodes are affected equally.
    pub struck: String,
    /// Describes the other nodes: `on the majority side`. Empty if all nodes are affected equally.
    pub others: String,
    /// A one-sentence description of the fault.
    pub about: String,
}

/// One choice of N, R, W and fault, with its runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CapCell {
    /// Its name, and that of its scenario file: `n3-quorum-one-flapping`.
    pub key: String,
    /// N: the number of nodes, which is also the replication factor.
    pub nodes: u64,
    /// The read consistency level: `one`, `quorum`, `all`.
    pub read: String,
    /// The write consistency level.
    pub write: String,
    /// R: the replicas that a read waits for.
    pub read_replicas: u64,
    /// W: the replicas that a write waits for.
    pub write_replicas: u64,
    /// The fault, by its key.
    pub fault: String,
    /// Zero-based indexes of the nodes that the fault affects.
    pub struck: Vec<usize>,
    /// The command that replays one of its runs.
    pub replay: String,
    /// The theoretical predictions, and whether each held.
    pub theory: Vec<TheoryFact>,
    /// Its runs.
    pub runs: Vec<CapRun>,
}

impl CapCell {
    /// Whether read and write quorums intersect: R + W > N.
    pub fn quorums_meet(&self) -> bool {
        self.read_replicas + self.write_replicas > self.nodes
    }

    /// Whether it contradicts theory.
    pub fn contradicts(&self) -> bool {
        self.theory.iter().any(|fact| !fact.holds)
    }
}

/// One theoretical prediction for a cell.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TheoryFact {
    /// The prediction: `no stale read, since 2 + 2 > 3 and clocks are in step`.
    pub claim: String,
    /// The observation: `0 of 98,212`.
    pub seen: String,
    /// Whether the observation matches the prediction.
    pub holds: bool,
}

/// The measurements of one run. Unless noted otherwise, only operations invoked while the fault was active are counted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CapRun {
    /// Its seed.
    pub seed: u64,
    /// Its trace hash.
    pub trace: String,
    /// Per coordinator: reads answered, reads sent.
    pub reads: Vec<(u64, u64)>,
    /// Per coordinator: writes acknowledged, writes sent.
    pub writes: Vec<(u64, u64)>,
    /// Reads that could have been stale, because a write was acknowledged before them.
    pub examined: u64,
    /// Of those, stale.
    pub stale: u64,
    /// Like `examined`, over the whole run.
    pub examined_whole: u64,
    /// Of those, stale.
    pub stale_whole: u64,
    /// The median age of the stale ones: how long before the read the newer write had been acknowledged.
    pub stale_age_p50_micros: Option<u64>,
    /// The greatest age.
    pub stale_age_max_micros: Option<u64>,
    /// Acknowledged writes, over the whole run.
    pub kept: u64,
    /// Of those, lost at any time.
    pub lost: u64,
    /// Latency of answered reads: p50 and p99.
    pub read_micros: Option<(u64, u64)>,
    /// Latency of acknowledged writes: p50 and p99.
    pub write_micros: Option<(u64, u64)>,
    /// Examined reads by age bucket.
    pub reads_by_age: Vec<u64>,
    /// Stale reads by age bucket.
    pub stale_by_age: Vec<u64>,
    /// Why the cluster did not converge; `None` if it did.
    pub unsettled: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_age_belongs_to_the_class_that_begins_with_it() {
        assert_eq!([0, 999, 1_000, 1_999, 999_999, 1_000_000, u64::MAX].map(age_class), [0, 0, 1, 1, 8, 9, 9]);
    }
}
