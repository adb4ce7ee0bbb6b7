//! `stormglass experiment`: tests claims about the database on this machine and its disk.
//!
//! ```text
//!   filters         the same queries with and without filters           block reads avoided
//!   cache           a full scan competes with a hot set                 hit rate before, during and after
//!   snapshots       a long-lived snapshot under heavy writes            its hash, and the space that it retains
//!   memory          much more data than memory                          resident bytes, reads per second
//!   changes         many metadata changes from many clients             memory, disk, startup time
//!   growth          ten times as many tombstones, versions, tables ...  time and memory of each operation
//!   failover        metadata leaders are killed                         acknowledged changes, downtime
//!   movement        nodes join, leave and die under load                acknowledged writes, data copied, client latency
//!   hints           a node is down during many writes                   rows delivered by hints and by repair
//!   indexes         an index is built while clients write               query results, index overhead
//!   cells           reads and retention in a wide keyspace              blocks read, disk, the busiest partition
//!   repair          a node misses a few writes among many keys          rows repaired, bytes sent
//!   rebuild         a lost disk: many keyspaces, ten times the data     time and memory
//!   amplification   strategies, sizes, distributions                    the engine's counters against the kernel's
//! ```
//!
//! Each experiment states a claim, prints its measurements row by row, and ends with a one-sentence conclusion. It exits with 1 if the
//! claim is false. `measure` takes measurements, `data` generates keys and values, and `table` prints the results.

mod amplification;
mod cache;
mod cells;
mod changes;
mod data;
mod failover;
mod fill;
mod filters;
mod growth;
mod hints;
mod indexes;
mod measure;
mod memory;
mod movement;
mod nodes;
mod rebuild;
mod repair;
mod snapshots;
mod table;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use data::parse_bytes;
use engine::Options;
use engine::blocking::BlockingDb;
use engine::world::real::{RealWorld, wait};

use crate::error::Failed;

/// The engine under test.
type Database = BlockingDb;

/// Which experiment.
#[derive(Debug, Subcommand)]
pub(crate) enum Experiment {
    /// Measure the reads that filters save, and the best allocation of filter memory.
    Filters(filters::Filters),
    /// Measure how a long scan pollutes the block cache, and what prevents it.
    Cache(cache::Cache),
    /// Show that a snapshot is stable under concurrent writes, and measure its space cost.
    Snapshots(snapshots::Snapshots),
    /// Show that memory stays within its budget for any data size.
    Memory(memory::Memory),
    /// Show that time and memory scale with accumulated tombstones, versions, tables and keyspaces.
    Growth(growth::Growth),
    /// Show that a cluster survives the loss of its metadata leader without losing changes.
    Failover(failover::Failover),
    /// Show that data moves as nodes join, leave and die, while clients keep running.
    Movement(movement::Movement),
    /// Show that a returning node catches up by hinted handoff, and by repair when hints overflow.
    Hints(hints::Hints),
    /// Show that queries stay correct while an index is built under concurrent writes.
    Indexes(indexes::Indexes),
    /// Show that repair sends replicas the rows that they missed, and little else.
    Repair(repair::Repair),
    /// Show that rebuild time depends on data size and not on keyspace count, with bounded memory.
    Rebuild(rebuild::Rebuild),
    /// Measure cell read costs, the space freed by retention, and how row keys spread over partitions.
    Cells(cells::Cells),
    /// Show that memory, disk and startup time stay bounded over many metadata changes.
    Changes(changes::Changes),
    /// Measure write, space and read amplification per strategy, checked against the kernel's counters.
    Amplification(amplification::Amplification),
}

/// Options shared by all experiments.
#[derive(Debug, Clone, Args)]
pub(crate) struct Common {
    /// Work in this directory, which must be empty or missing, and keep the data. Use it if the system's temporary directory is in memory
    /// [default: a temporary directory, removed afterwards].
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Random seed for keys, values and queries.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
}

/// Runs an experiment, on a thread that may block.
pub(crate) async fn run(experiment: Experiment, json: bool) -> Result<ExitCode, Failed> {
    match &experiment {
        Experiment::Failover(failover) => return failover::run(failover, json).await,
        Experiment::Changes(changes) => return changes::run(changes, json).await,
        Experiment::Movement(movement) => return movement::run(movement, json).await,
        Experiment::Repair(repair) => return repair::run(repair, json).await,
        Experiment::Rebuild(rebuild) => return rebuild::run(rebuild, json).await,
        Experiment::Cells(cells) => return cells::run(cells, json).await,
        Experiment::Hints(hints) => return hints::run(hints, json).await,
        Experiment::Indexes(indexes) => return indexes::run(indexes, json).await,
        _ => {}
    }
    let made = tokio::task::spawn_blocking(move || match experiment {
        Experiment::Failover(_)
        | Experiment::Changes(_)
        | Experiment::Movement(_)
        | Experiment::Repair(_)
        | Experiment::Rebuild(_)
        | Experiment::Hints(_)
        | Experiment::Cells(_)
        | Experiment::Indexes(_) => {
            unreachable!("these experiments are async and are handled above")
        }
        Experiment::Filters(filters) => filters::run(&filters, json),
        Experiment::Cache(cache) => cache::run(&cache, json),
        Experiment::Snapshots(snapshots) => snapshots::run(&snapshots, json),
        Experiment::Memory(memory) => memory::run(&memory, json),
        Experiment::Growth(growth) => growth::run(&growth, json),
        Experiment::Amplification(amplification) => amplification::run(&amplification, json),
    });
    made.await.map_err(|error| Failed::environment(format!("the experiment failed: {error}")))?
}

/// The working directory of one run. A temporary one is removed on drop.
struct Workplace {
    path: PathBuf,
    is_ours: bool,
}

impl Workplace {
    fn new(common: &Common) -> Result<Self, Failed> {
        let (path, is_ours) = match &common.dir {
            Some(path) => (path.clone(), false),
            None => {
                let name = format!("stormglass-experiment-{}", std::process::id());
                (std::env::temp_dir().join(name), true)
            }
        };
        let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", path.display()));
        std::fs::create_dir_all(&path).map_err(failed)?;
        if std::fs::read_dir(&path).map_err(failed)?.next().is_some() {
            return Err(Failed::usage(format!("{}: the folder is not empty; choose an empty one", path.display())));
        }
        Ok(Self { path, is_ours })
    }

    /// A data directory in it.
    fn data(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
}

impl Drop for Workplace {
    fn drop(&mut self) {
        if self.is_ours {
            // Errors are ignored: the system cleans up its temporary directory.
            let _ = std::fs::remove_dir_all(&self.path);
        }
    }
}

fn open(directory: &Path, options: Options) -> Result<Database, Failed> {
    Ok(BlockingDb::open(RealWorld::standalone(), wait, directory, options)?.0)
}

/// Removes the data directory of a run that is over, so that runs do not add up on the disk.
fn remove(directory: &Path) -> Result<(), Failed> {
    std::fs::remove_dir_all(directory).map_err(|error| Failed::environment(format!("{}: {error}", directory.display())))
}
