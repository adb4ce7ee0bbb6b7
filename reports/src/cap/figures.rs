//! Statistics of a cell: proportions and medians with confidence intervals, computed from its runs.
//!
//! ```text
//!   runs x nodes (answered, sent)  ──▶ mean of the per-node proportions  nodes have equal weight, because clients that wait
//!                                                                        send fewer operations
//!   runs (p50, p99, age)           ──▶ median across runs, bounded by two order statistics
//! ```

use super::{AGE_CLASSES, CapCell, CapRun};
use crate::statistics::{Median, Share, median, share, stratified_share};

/// The statistics of one cell.
#[derive(Debug, Clone, PartialEq)]
pub struct CellFigures {
    /// Read availability.
    pub reads: BySide,
    /// Write availability.
    pub writes: BySide,
    /// Stale reads, as a proportion of the reads that could have been stale.
    pub stale: Option<Share>,
    /// Runs in which any read was stale.
    pub runs_with_stale: u64,
    /// Median age of stale reads: the median across the runs that had any.
    pub stale_age: Option<Median>,
    /// The greatest age in any run.
    pub stale_age_max_micros: Option<u64>,
    /// Lost writes, as a proportion of the acknowledged writes.
    pub lost: Option<Share>,
    /// Read latency, p50: the median across runs.
    pub read_p50: Option<Median>,
    /// Read latency, p99: the median across runs.
    pub read_p99: Option<Median>,
    /// Write latency, p50: the median across runs.
    pub write_p50: Option<Median>,
    /// Write latency, p99: the median across runs.
    pub write_p99: Option<Median>,
    /// Runs after which the cluster did not converge.
    pub unsettled: u64,
}

/// A proportion, split by whether the fault affects the coordinator.
#[derive(Debug, Clone, PartialEq)]
pub struct BySide {
    /// All coordinators.
    pub all: Option<Share>,
    /// Coordinators that the fault affects.
    pub struck: Option<Share>,
    /// The other coordinators.
    pub others: Option<Share>,
}

/// Computes the statistics of one cell.
pub fn figures(cell: &CapCell) -> CellFigures {
    let runs: Vec<&CapRun> = cell.runs.iter().collect();
    figures_of(cell, &runs)
}

/// Pools the runs of cells with the same node count and fault, for statistics that do not depend on how the cells differ.
pub(super) fn figures_together(cells: &[&CapCell]) -> Option<CellFigures> {
    let runs: Vec<&CapRun> = cells.iter().flat_map(|cell| &cell.runs).collect();
    Some(figures_of(cells.first()?, &runs))
}

fn figures_of(cell: &CapCell, runs: &[&CapRun]) -> CellFigures {
    let pairs = |of: fn(&CapRun) -> (u64, u64)| runs.iter().map(|run| of(run)).collect::<Vec<_>>();
    let middle = |of: fn(&CapRun) -> Option<u64>| median(runs.iter().filter_map(|run| of(run)).collect());
    CellFigures {
        reads: by_side(cell, runs, |run| &run.reads),
        writes: by_side(cell, runs, |run| &run.writes),
        stale: share(&pairs(|run| (run.stale, run.examined))),
        runs_with_stale: runs.iter().filter(|run| run.stale > 0).count() as u64,
        stale_age: middle(|run| run.stale_age_p50_micros),
        stale_age_max_micros: runs.iter().filter_map(|run| run.stale_age_max_micros).max(),
        lost: share(&pairs(|run| (run.lost, run.kept))),
        read_p50: middle(|run| Some(run.read_micros?.0)),
        read_p99: middle(|run| Some(run.read_micros?.1)),
        write_p50: middle(|run| Some(run.write_micros?.0)),
        write_p99: middle(|run| Some(run.write_micros?.1)),
        unsettled: runs.iter().filter(|run| run.unsettled.is_some()).count() as u64,
    }
}

fn by_side(cell: &CapCell, runs: &[&CapRun], of: fn(&CapRun) -> &Vec<(u64, u64)>) -> BySide {
    let stratum = |node: usize| runs.iter().map(|run| of(run).get(node).copied().unwrap_or((0, 0))).collect();
    let side = |is_in: &dyn Fn(usize) -> bool| {
        let strata: Vec<Vec<(u64, u64)>> = (0..cell.nodes as usize).filter(|node| is_in(*node)).map(stratum).collect();
        stratified_share(&strata)
    };
    BySide {
        all: side(&|_| true),
        struck: side(&|node| cell.struck.contains(&node)),
        others: side(&|node| !cell.struck.is_empty() && !cell.struck.contains(&node)),
    }
}

/// The proportion of stale reads in each age bucket.
pub(super) fn stale_by_age(cell: &CapCell) -> Vec<Option<Share>> {
    let class = |place: usize| {
        let at = |counts: &Vec<u64>| counts.get(place).copied().unwrap_or(0);
        share(&cell.runs.iter().map(|run| (at(&run.stale_by_age), at(&run.reads_by_age))).collect::<Vec<_>>())
    };
    (0..AGE_CLASSES).map(class).collect()
}
