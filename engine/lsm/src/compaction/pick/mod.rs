//! The compaction picker: a pure function of the tree's shape, the strategy and a [`Context`].
//!
//! ```text
//!   leveled.rs       level scores, highest first                   fifo.rs        the oldest tables
//!   tiered.rs        full levels, tiered and lazy leveled          cleanup.rs     tombstones and expired tables
//!   selection.rs     expands the inputs, builds the job            debt.rs        pending compaction work
//! ```
//!
//! A pick costs O(levels x runs) plus O(log tables) per table of the job; it never scans a level. Ages and expiry times are compared
//! with the caller's clock, so a forward jump expires data early, as it does for reads.

mod cleanup;
mod debt;
mod fifo;
mod leveled;
mod selection;
#[cfg(test)]
mod tests;
mod tiered;

use bytes::Bytes;

use super::job::{Claim, Job};
use super::strategy::Strategy;
use crate::format::Sequence;
use crate::shape::{HasFacts, Run, Shape};

pub use debt::{Debt, debt};

/// The picker's inputs other than the shape and the strategy.
#[derive(Debug, Clone, Default)]
pub struct Context {
    /// Wall time in microseconds.
    pub now_micros: u64,
    /// Sequence number of the oldest snapshot, or of the last published write if there is none.
    pub oldest_snapshot: Sequence,
    /// Bytes at which a memtable is flushed.
    pub memtable_bytes: u64,
    /// The claims of the running jobs.
    pub running: Vec<Claim>,
    /// The round-robin position of each level.
    pub cursors: Cursors,
}

/// The round-robin position of each level, which is compacted table by table in key order. Not persisted.
#[derive(Debug, Clone, Default)]
pub struct Cursors {
    by_level: Vec<Bytes>,
}

impl Cursors {
    /// Advances past the table that `job` is about to compact.
    pub fn advance(&mut self, job: &Job) {
        if let Some((level, key)) = &job.cursor {
            if self.by_level.len() <= *level {
                self.by_level.resize_with(level + 1, Bytes::new);
            }
            self.by_level[*level] = key.clone();
        }
    }

    fn of(&self, level: usize) -> &[u8] {
        self.by_level.get(level).map_or(&[], |key| &key[..])
    }
}

impl Context {
    fn is_busy(&self, number: u64) -> bool {
        self.running.iter().any(|claim| claim.uses(number))
    }

    /// Bytes of a level that no running job has claimed.
    fn free_bytes<T: HasFacts + Clone>(&self, shape: &Shape<T>, level: usize) -> u64 {
        let claims = self.running.iter().flat_map(|claim| &claim.bytes_by_level);
        let claimed: u64 = claims.filter(|(of, _)| *of == level).map(|(_, bytes)| bytes).sum();
        shape.bytes(level).saturating_sub(claimed)
    }

    /// Number of runs in a level whose first table no running job has claimed.
    fn free_runs<T: HasFacts + Clone>(&self, shape: &Shape<T>, level: usize) -> usize {
        shape.runs(level).iter().filter(|run| self.is_free(run)).count()
    }

    fn is_free<T: HasFacts + Clone>(&self, run: &Run<T>) -> bool {
        run.iter().next().is_none_or(|table| !self.is_busy(table.facts().number))
    }
}

/// Picks the next compaction. Returns `None` if the tree has its target shape or running jobs block every candidate.
/// Before running the job, the caller must add its claim to the context and advance the cursors.
pub fn pick<T: HasFacts + Clone>(shape: &Shape<T>, strategy: &Strategy, context: &Context) -> Option<Job> {
    match strategy {
        Strategy::Leveled(options) => {
            leveled::pick(shape, options, context).or_else(|| cleanup::pick(shape, options.table_bytes, context))
        }
        Strategy::Tiered(options) => {
            tiered::pick(shape, options, context).or_else(|| cleanup::pick(shape, options.table_bytes, context))
        }
        Strategy::LazyLeveled(options) => {
            tiered::pick_lazy(shape, options, context).or_else(|| cleanup::pick(shape, options.table_bytes, context))
        }
        Strategy::Fifo(options) => fifo::pick(shape, options, context),
    }
}
