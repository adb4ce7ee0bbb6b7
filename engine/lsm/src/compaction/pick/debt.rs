//! Compaction debt: an estimate of pending compaction work, used to throttle writes.
//!
//! ```text
//!   leveled   each level's excess plus its overlap in the next level, cascading down
//!   tiered    the runs of full levels        lazy   also the last level they merge into        fifo   bytes over the limit
//! ```
//!
//! Debt grows with writes, falls with each finished job, and is 0 when the tree has its target shape. Tombstones and expired tables
//! do not count, because writes need not wait for their removal.

use super::leveled::Targets;
use super::tiered::lazy_last;
use crate::compaction::strategy::{LazyLeveled, Leveled, Strategy};
use crate::shape::{HasFacts, Shape};

/// The compaction backlog of a tree.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize)]
pub struct Debt {
    /// Estimated bytes to rewrite to reach the target shape.
    pub bytes: u64,
    /// Level 0 runs at or above the compaction trigger: 1 when the trigger is just reached.
    pub level0_runs_over: u64,
    /// Sorted runs in all levels, each of which a read may have to search.
    pub runs: u64,
}

/// Estimates the compaction debt of `shape` under `strategy`.
pub fn debt<T: HasFacts + Clone>(shape: &Shape<T>, strategy: &Strategy) -> Debt {
    let over = |trigger: usize| (shape.runs(0).len() + 1).saturating_sub(trigger) as u64;
    let (bytes, level0_runs_over) = match strategy {
        Strategy::Leveled(options) => (leveled(shape, options, over(options.level0_runs)), over(options.level0_runs)),
        Strategy::Tiered(options) => (full(shape, options.runs, shape.depth()), over(options.runs)),
        Strategy::LazyLeveled(options) => (lazy(shape, options), over(options.runs)),
        Strategy::Fifo(options) if options.max_bytes == 0 => (0, 0),
        Strategy::Fifo(options) => (shape.bytes_total().saturating_sub(options.max_bytes), 0),
    };
    Debt { bytes, level0_runs_over, runs: shape.newest_first().count() as u64 }
}

fn leveled<T: HasFacts + Clone>(shape: &Shape<T>, options: &Leveled, level0_runs_over: u64) -> u64 {
    let targets = Targets::of(shape, options);
    let runs = shape.runs(0).len() as u64;
    // The excess runs move down and rewrite a proportional share of the base level.
    let mut arriving = share(shape.bytes(0), level0_runs_over, runs);
    let mut debt = arriving.saturating_add(share(shape.bytes(targets.base), level0_runs_over, runs));
    for level in 1..=targets.last {
        let bytes = shape.bytes(level);
        if shape.runs(level).len() > 1 {
            debt = debt.saturating_add(bytes);
        }
        if level < targets.base {
            debt = debt.saturating_add(bytes);
            continue;
        }
        let held = bytes.saturating_add(arriving);
        arriving = held.saturating_sub(targets.bytes(level));
        let below = if level < targets.last { shape.bytes(level + 1) } else { 0 };
        debt = debt.saturating_add(arriving).saturating_add(share(below, arriving, held));
    }
    debt
}

/// Total bytes of the full levels among the first `levels`.
fn full<T: HasFacts + Clone>(shape: &Shape<T>, runs: usize, levels: usize) -> u64 {
    (0..levels).filter(|level| shape.runs(*level).len() >= runs).map(|level| shape.bytes(level)).sum()
}

fn lazy<T: HasFacts + Clone>(shape: &Shape<T>, options: &LazyLeveled) -> u64 {
    let last = lazy_last(shape);
    let merged = shape.runs(last).len() > 1 || shape.runs(last - 1).len() >= options.runs;
    full(shape, options.runs, last).saturating_add(if merged { shape.bytes(last) } else { 0 })
}

/// `bytes * part / whole`, or 0 if `whole` is 0.
fn share(bytes: u64, part: u64, whole: u64) -> u64 {
    if whole == 0 {
        return 0;
    }
    u64::try_from(u128::from(bytes) * u128::from(part.min(whole)) / u128::from(whole)).unwrap_or(u64::MAX)
}
