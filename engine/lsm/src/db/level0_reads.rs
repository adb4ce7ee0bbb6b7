//! Compacts level 0 early when reads dominate. Every read consults each of its runs, and without writes they would stay for ever.
//!
//! Reads are counted since the last flush. Once their probes of level 0 have cost as much as its compaction would, it is compacted. That
//! at most doubles the work of the best choice, whatever comes next (the ski rental rule; LevelDB counts seeks likewise).

use std::sync::atomic::{AtomicU64, Ordering};

use super::core::Core;
use crate::compaction::Strategy;
use crate::cost::ReadCost;
use crate::version::TableShape;
use crate::world::Limit;

/// A thread reports its point reads in steps of this many, so that threads seldom write to the same memory.
const STEP_READS: Limit<u64> = Limit::new("reads between checks of level 0", 4_096, 1);
/// Fewer probes than this never cause a compaction.
const PROBES_MIN: Limit<u64> = Limit::new("probes of level 0 before it is compacted", 1 << 20, 16);
/// A compaction rewrites about this much in the time of one filter probe.
const BYTES_PER_PROBE: u64 = 128;
/// A seek reads a block in each run, which no filter spares it.
const PROBES_PER_SEEK: u64 = 16;

/// The reads since the last flush, with each seek counted as several.
#[derive(Debug, Default)]
pub(super) struct Level0Reads(AtomicU64);

impl Level0Reads {
    pub(super) fn reset(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    /// The strategy that compacts level 0 now, if reads have paid for that.
    pub(super) fn eager(&self, shape: &TableShape, strategy: &Strategy) -> Option<Strategy> {
        let Strategy::Leveled(leveled) = strategy else { return None };
        let runs = shape.runs(0).len() as u64;
        let below = (1..shape.depth()).map(|level| shape.bytes(level)).find(|bytes| *bytes > 0).unwrap_or(0);
        let probes = self.0.load(Ordering::Relaxed).saturating_mul(runs);
        let is_due = probes >= ((shape.bytes(0) + below) / BYTES_PER_PROBE).max(PROBES_MIN.get());
        // A lone run would only be moved.
        let saves_probes = runs + u64::from(below > 0) > 1;
        (is_due && saves_probes).then(|| {
            let mut eager = leveled.clone();
            eager.level0_runs = 1;
            Strategy::Leveled(eager)
        })
    }
}

impl Core {
    /// Counts a point read.
    #[inline]
    pub(super) fn count_get(&self, found: bool, cost: &ReadCost) {
        let step = STEP_READS.get();
        if self.counters.get(found, cost).is_multiple_of(step) && cost.tables > 1 {
            self.note_reads(step);
        }
    }

    /// Counts a scan.
    pub(super) fn count_scan(&self, entries: u64, cost: &ReadCost) {
        self.counters.scan(entries, cost);
        if cost.tables > 1 {
            self.note_reads(PROBES_PER_SEEK);
        }
    }

    #[cold]
    fn note_reads(&self, count: u64) {
        let step = STEP_READS.get();
        let before = self.level0_reads.0.fetch_add(count, Ordering::Relaxed);
        let is_checked = before / step != (before + count) / step;
        if is_checked && self.level0_reads.eager(&self.view.load().shape, &self.options.strategy).is_some() {
            self.compaction_bell.notify_one();
        }
    }
}
