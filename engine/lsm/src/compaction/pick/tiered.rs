//! Tiered compaction: a full level is merged into one run of the next. Lazy leveling keeps the last level as a single run.
//!
//! ```text
//!              tiered                     lazy leveled
//!   level 0    ▪ ▪ ▪ ▪ ─┐ one run         ▪ ▪ ▪ ▪ ─┐ one run
//!   level 1    ▬ ▬ ▬ ◀──┘                 ▬ ▬ ▬ ◀──┘
//!   level 2    ▬▬▬▬ ▬▬▬▬                  ▬▬▬▬▬▬▬▬▬▬▬▬▬▬▬▬▬   a full level 1 is merged into it
//! ```
//!
//! All runs of a level are compacted together, which preserves their order. The exception: while a long compaction holds the older
//! runs, the newer ones are merged in place so that they do not pile up. When the last run of a lazily leveled tree exceeds its limit,
//! a trivial move takes it one level down and frees a level above it.

use super::Context;
use super::selection::{Goal, LAST_RUN, gather, hull};
use crate::compaction::job::{Job, Reason};
use crate::compaction::strategy::{LazyLeveled, Tiered};
use crate::shape::{HasFacts, Place, Run, Shape};

pub(super) fn pick<T: HasFacts + Clone>(shape: &Shape<T>, options: &Tiered, context: &Context) -> Option<Job> {
    let last = (options.levels - 1).max(shape.depth().saturating_sub(1));
    let full = (0..shape.depth()).find_map(|level| {
        if context.free_runs(shape, level) < options.runs {
            return None;
        }
        let (output, place) = if level < last { (level + 1, Place::Newest) } else { (level, Place::InPlace) };
        whole(shape, context, level, (output, place), (options.runs - 1, options.table_bytes))
    });
    full.or_else(|| in_front(shape, context, (options.runs - 1, options.table_bytes)))
}

/// Merges the newest level 0 runs while all older runs are busy, once they number twice the level's capacity. Skips runs larger than
/// all newer ones combined, so that each byte is rewritten only a few times however long the wait.
fn in_front<T: HasFacts + Clone>(
    shape: &Shape<T>,
    context: &Context,
    (runs_most, table_bytes): (usize, u64),
) -> Option<Job> {
    let runs = shape.runs(0);
    let mut count = runs.iter().take_while(|run| context.is_free(run)).count();
    let mut older = shape.newest_first().skip(count).map(|(_, run)| run);
    if count == runs.len() || older.any(|run| context.is_free(run)) {
        return None;
    }
    let bytes = |count: usize| runs[..count].iter().map(Run::bytes).sum::<u64>();
    while count > 1 && runs[count - 1].bytes() > bytes(count - 1) {
        count -= 1;
    }
    if count < 2 * (runs_most + 1) {
        return None;
    }
    let selection = gather(shape, (0, 0), (0, count - 1), hull(&runs[..count])?);
    let reason = Reason::LevelRuns { level: 0, runs: runs.len(), runs_most };
    selection.job(shape, context, Goal { level: 0, place: Place::InPlace, reason, table_bytes })
}

/// The last level of a lazily leveled tree.
pub(super) fn lazy_last<T: HasFacts + Clone>(shape: &Shape<T>) -> usize {
    shape.depth().saturating_sub(1).max(1)
}

/// Size limit of the last level, above which the tree gains a level.
pub(super) fn lazy_last_bytes_most(options: &LazyLeveled, memtable_bytes: u64, last: usize) -> u64 {
    let runs = (0..=last).fold(1_u64, |product, _| product.saturating_mul(options.runs as u64));
    memtable_bytes.max(1 << 10).saturating_mul(runs)
}

pub(super) fn pick_lazy<T: HasFacts + Clone>(
    shape: &Shape<T>,
    options: &LazyLeveled,
    context: &Context,
) -> Option<Job> {
    let last = lazy_last(shape);
    let full = (0..last).find_map(|level| {
        if context.free_runs(shape, level) < options.runs {
            return None;
        }
        let place = if level + 1 == last { Place::Oldest } else { Place::Newest };
        whole(shape, context, level, (level + 1, place), (options.runs - 1, options.table_bytes))
    });
    let full = full.or_else(|| in_front(shape, context, (options.runs - 1, options.table_bytes)));
    full.or_else(|| {
        if shape.runs(last).len() > 1 {
            whole(shape, context, last, (last, Place::InPlace), (1, options.table_bytes))
        } else {
            lazy_deeper(shape, options, context, last)
        }
    })
}

/// Moves the last level down by one if it exceeds its limit.
fn lazy_deeper<T: HasFacts + Clone>(
    shape: &Shape<T>,
    options: &LazyLeveled,
    context: &Context,
    last: usize,
) -> Option<Job> {
    let (bytes, most_bytes) = (shape.bytes(last), lazy_last_bytes_most(options, context.memtable_bytes, last));
    if last + 1 >= options.levels || bytes <= most_bytes {
        return None;
    }
    let reason = Reason::LastLevelBytes { level: last, bytes, most_bytes };
    let selection = gather(shape, (last, 0), (last, LAST_RUN), hull(shape.runs(last))?);
    let goal = Goal { level: last + 1, place: Place::Oldest, reason, table_bytes: options.table_bytes };
    selection.job(shape, context, goal)
}

/// Merges all runs of a level into that level or the next.
fn whole<T: HasFacts + Clone>(
    shape: &Shape<T>,
    context: &Context,
    level: usize,
    (output, place): (usize, Place),
    (runs_most, table_bytes): (usize, u64),
) -> Option<Job> {
    let reason = Reason::LevelRuns { level, runs: shape.runs(level).len(), runs_most };
    let to = if place == Place::Oldest { output } else { level };
    let selection = gather(shape, (level, 0), (to, LAST_RUN), hull(shape.runs(level))?);
    selection.job(shape, context, Goal { level: output, place, reason, table_bytes })
}
