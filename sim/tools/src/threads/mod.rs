//! Stress-tests the engine with real threads. This finds races that the deterministic simulator cannot, because it runs one task at a
//! time and switches only at await points.
//!
//! ```text
//!   round   random options ─▶ open ─▶ bursts ─▶ quiesce and verify every key ─▶ close
//!   burst   writers    two keys per batch, always with the same number        ╮
//!           readers    gets │ snapshot scans in both directions, some twice   ├─ on all threads at once
//!           counters   read, then increment with a conditional write          ╯
//!           kernel     sometimes evicts parts of a file from the page cache
//! ```
//!
//! Memtables hold only a few writes, so the engine freezes, flushes and compacts thousands of times per second and constantly
//! replaces the readers' view. No operation follows the last one of a burst, so a lost wake-up there shows as a hang.
//!
//! The seed determines the options and operations but not thread scheduling, so reproducing a failure may take many rounds.

mod burst;
mod cold;
mod register;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use engine::compaction::{Leveled, Strategy, Tiered};
use engine::world::Rng;
use engine::world::real::RealWorld;
use engine::{Db, Durability, Error, Options};

use self::burst::Ledger;

/// Bursts per round, split between its two openings of the database.
const BURSTS_A_ROUND: u32 = 8;

/// An operation that takes longer is considered hung.
const PATIENCE: Duration = Duration::from_secs(20);

/// The statistics and result of a stress test.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StressResults {
    /// Rounds run, each with its own options.
    pub rounds: u64,
    /// Batches that were acknowledged.
    pub writes: u64,
    /// Gets and scans checked.
    pub reads: u64,
    /// Memtable flushes.
    pub flushes: u64,
    /// Compactions.
    pub compactions: u64,
    /// The first violation, with its round number and options.
    pub violation: Option<String>,
}

/// Parameters of a stress test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// Determines the options, keys and operations.
    pub seed: u64,
    /// The time after which no new round starts.
    pub time: Duration,
    /// Threads that run the engine and its clients.
    pub threads: usize,
}

/// Runs rounds in `folder` until the time limit or the first violation. Calls `progress` after every round.
///
/// # Errors
///
/// If the runtime's threads cannot be created.
pub fn stress(
    folder: &Path,
    settings: &Settings,
    mut progress: impl FnMut(&StressResults),
) -> std::io::Result<StressResults> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(settings.threads.max(2)).enable_all().build()?;
    let began = Instant::now();
    let mut results = StressResults::default();
    let rng = Rng::from_seed(settings.seed);
    while results.violation.is_none() && (results.rounds == 0 || began.elapsed() < settings.time) {
        let mut drawn = rng.fork(&results.rounds.to_string());
        let options = options(&mut drawn);
        let directory = folder.join(format!("round-{}", results.rounds));
        results.rounds += 1;
        // Spawn the round as a task, so that a panic is reported as a violation.
        let round = runtime.block_on(runtime.spawn(round(directory.clone(), options.clone(), drawn)));
        match round.unwrap_or_else(|panicked| Err(format!("no panic: {panicked}"))) {
            Ok(of_round) => {
                results.writes += of_round.writes;
                results.reads += of_round.reads;
                results.flushes += of_round.flushes;
                results.compactions += of_round.compactions;
                // Ignore errors: the parent folder is removed later.
                let _ = std::fs::remove_dir_all(directory);
            }
            Err(wrong) => results.violation = Some(format!("{wrong} (round {}, {options:?})", results.rounds)),
        }
        progress(&results);
    }
    // Do not wait for hung tasks.
    runtime.shutdown_background();
    Ok(results)
}

fn options(rng: &mut Rng) -> Options {
    let memtable_bytes = 1024 << rng.below(7);
    // Keep tables about as small as memtables, so that there are several LSM levels.
    let table_bytes = 4096 << rng.below(4);
    let leveled = Leveled { base_bytes: 4 * table_bytes, table_bytes, fanout: 4, ..Leveled::default() };
    Options {
        durability: match rng.below(4) {
            0 => Durability::Always,
            1 => Durability::Interval(Duration::from_millis(1)),
            _ => Durability::None,
        },
        segment_bytes: 4096 << rng.below(8),
        memtable_bytes,
        memory_bytes: memtable_bytes * 4 + (64 << 10 << rng.below(4)),
        block_bytes: 256 << rng.below(6),
        strategy: if rng.chance(1, 2) { Strategy::Leveled(leveled) } else { Strategy::Tiered(Tiered::default()) },
        ..Options::default()
    }
}

/// Runs one round on a new database.
async fn round(directory: PathBuf, options: Options, rng: Rng) -> Result<StressResults, String> {
    let ledger = Arc::new(Ledger::default());
    let told = |what: &str, error: Error| format!("{what}: {error}");
    let mut results = StressResults::default();
    // The second opening tests recovery.
    for opening in 0..2 {
        let opened = within(Db::open(RealWorld::new(), &directory, options.clone()), "opening").await?;
        let (db, _) = opened.map_err(|error| told("opening", error))?;
        for burst in 0..BURSTS_A_ROUND / 2 {
            burst::burst((&db, &directory), &ledger, &rng.fork(&format!("{opening} {burst}"))).await?;
            ledger.check_at_rest(&db).await?;
        }
        let statistics = db.statistics();
        results.flushes += statistics.flushes.jobs;
        results.compactions += statistics.compactions.jobs;
        within(db.close(), "closing").await?.map_err(|error| told("closing", error))?;
    }
    (results.writes, results.reads) = ledger.counts();
    Ok(results)
}

/// Awaits an operation, failing if it exceeds `PATIENCE`.
async fn within<T>(operation: impl Future<Output = T>, what: &str) -> Result<T, String> {
    tokio::time::timeout(PATIENCE, operation)
        .await
        .map_err(|_| format!("ends: {what} did not complete within {} s", PATIENCE.as_secs()))
}
