//! What every campaign command shares: the options for shards and directories, and the call of the driver.
//!
//! The commands differ only in their `Campaign` and in how they print its totals.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use stormglass_harness::campaign::{Campaign, Driver, Folder, FolderError, Shard, Stop, Summary, build_id};

use crate::Failed;

/// The options of a campaign whose results can be stored.
#[derive(Debug, Args)]
pub(crate) struct Storage {
    /// Run only shard I of N.
    #[arg(long, value_name = "I/N", default_value_t = Shard::WHOLE)]
    pub(crate) shard: Shard,
    /// Store results.jsonl and junit.xml in this directory, and resume from the results that are there.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
}

/// The number of parallel runs.
pub fn jobs(asked: Option<usize>) -> usize {
    asked.unwrap_or_else(Driver::default_jobs).max(1)
}

/// A driver whose `time` starts now.
pub(crate) fn driver(seeds: RangeInclusive<u64>, shard: Shard, jobs: Option<usize>, time: Option<Duration>) -> Driver {
    let mut driver = Driver::new(seeds);
    driver.shard = shard;
    driver.jobs = self::jobs(jobs);
    driver.stop = Stop::after(time);
    driver
}

/// Runs a campaign, in the directory `out` if there is one.
pub(crate) fn run(
    driver: &Driver,
    campaign: &impl Campaign,
    out: Option<&Path>,
    watch: &mut dyn FnMut(&Summary),
) -> Result<(Summary, Option<Folder>), Failed> {
    let program = || format!("storm {} {}", env!("CARGO_PKG_VERSION"), build_id());
    let folder = out.map(|path| Folder::open(path, &driver.identity(campaign, program())));
    let mut folder = folder.transpose().map_err(failed)?;
    let summary = driver.run(campaign, folder.as_mut(), watch).map_err(failed)?;
    Ok((summary, folder))
}

/// The words that follow the count of new runs, if `resumed` more were stored already.
pub(crate) fn earlier(resumed: u64) -> String {
    if resumed == 0 { String::new() } else { format!(", plus {resumed} earlier") }
}

pub(crate) fn failed(error: FolderError) -> Failed {
    if error.is_usage() { Failed::usage(error) } else { Failed::environment(error) }
}
