//! One driver for every kind of campaign: it runs many seeds on all cores, and records, groups and shrinks the failures.
//!
//! ```text
//!   Campaign   what is tested: seed ─▶ case ─▶ result, and the smaller forms of a case
//!   work       scenarios x seeds, or one shard ─▶ driver, pool  all cores, ordered results ─▶ outcome  one line per run
//!   folder     results.jsonl, resumable after any interruption ─▶ summary  causes by signature ─▶ junit
//!   shrink     a failing case ─▶ a minimal case that fails the same way
//! ```
//!
//! A campaign runs on one machine. Use shards to distribute it.

mod driver;
#[cfg(test)]
mod fixtures;
mod folder;
mod junit;
mod outcome;
mod pool;
mod shrink;
mod signature;
mod summary;
mod work;

pub use driver::{Driver, Stop, build_id};
pub use folder::{Folder, FolderError, Identity};
pub use outcome::{CaseResult, Judgement, Outcome, Record, unmet};
pub use pool::map_in_parallel;
pub use shrink::{Bounds, shrink};
pub use shrink::{Search, Trials};
pub use signature::INVARIANT;
pub use signature::Signature;
pub use summary::{Cause, NAMED_MAX, ScenarioSummary, Summary};
pub use work::{InvalidShard, Item, Shard, Work};

/// Something that is tested with many seeds. A [`Driver`] runs it, and [`shrink()`] minimizes a failure.
///
/// ```
/// use stormglass_harness::campaign::{Bounds, Campaign, CaseResult, Driver, Item, shrink};
///
/// /// Claims that no sum of three bytes overflows a byte.
/// struct Sums;
///
/// impl Campaign for Sums {
///     type Case = Vec<u8>;
///
///     fn name(&self) -> String {
///         "sums".to_string()
///     }
///
///     fn generate(&self, item: Item) -> Vec<u8> {
///         vec![0, 250, item.seed as u8]
///     }
///
///     fn run(&self, case: &Vec<u8>) -> CaseResult {
///         match case.iter().try_fold(0_u8, |sum, byte| sum.checked_add(*byte)) {
///             Some(_) => CaseResult::holds(),
///             None => CaseResult::fails("overflow", format!("{case:?} overflows")),
///         }
///     }
///
///     fn smaller(&self, case: &Vec<u8>) -> Vec<Vec<u8>> {
///         (0..case.len()).map(|gone| [&case[..gone], &case[gone + 1..]].concat()).collect()
///     }
/// }
///
/// let summary = Driver::new(1..=10).run(&Sums, None, &mut |_| ())?;
/// assert_eq!((summary.runs, summary.failures()), (10, 5));
///
/// let (_, cause) = summary.causes_by_count()[0];
/// let bounds = Bounds { runs: 100, deadline: None, jobs: 2 };
/// assert_eq!(shrink(&Sums, Sums.generate(cause.first[0]), &bounds), [250, 6]);
/// # Ok::<(), stormglass_harness::campaign::FolderError>(())
/// ```
pub trait Campaign: Sync {
    /// Everything that determines one run.
    type Case: Send;

    /// Its name in `junit.xml`.
    fn name(&self) -> String;

    /// The case of a seed. `item.place` is an index into [`Self::scenarios`].
    fn generate(&self, item: Item) -> Self::Case;

    /// Runs a case. A panic ends the campaign.
    fn run(&self, case: &Self::Case) -> CaseResult;

    /// Cases that are smaller than a failing one, the most promising first. By default there are none.
    fn smaller(&self, _case: &Self::Case) -> Vec<Self::Case> {
        Vec::new()
    }

    /// The names of its scenarios, each of which is run with every seed. By default there is one.
    fn scenarios(&self) -> Vec<String> {
        vec![self.name()]
    }

    /// Whatever else determines its results, such as the text of its scenarios. A directory resumes only if this is unchanged.
    fn settings(&self) -> String {
        String::new()
    }

    /// The command that repeats a run.
    fn replay(&self, scenario: &str, seed: u64) -> String {
        format!("{scenario}, seed {seed}")
    }

    /// Whether an item is run or skipped. The answer must depend only on the item and [`Self::settings`]. By default all are run.
    fn selects(&self, _item: Item) -> bool {
        true
    }

    /// Whether a run is repeated, to check that it is deterministic. By default none is.
    fn repeats(&self, _item: Item, _result: &CaseResult) -> bool {
        false
    }

    /// Receives every result in order, those of a resumed directory first. An error rejects a stored result.
    fn learn(&self, _item: Item, _record: &Record) -> Result<(), String> {
        Ok(())
    }

    /// How many cases may be generated before [`Self::learn`] must have seen their results. By default there is no limit.
    fn lookahead(&self) -> u64 {
        u64::MAX
    }
}
