//! Checks FIFO compaction, which never merges: it must drop the oldest SSTables and nothing else.
//!
//! ```text
//!   writes    1 2 3 4 5 6 7 8 9 ...
//!             ╰ dropped ╯╰─ present, as if the others had never been written
//!   by size   only enough is dropped to meet the limit         by age   writes below the age limit are present
//! ```
//!
//! Each write is flushed to its own SSTable, or to several if it is large. Any prefix of the writes may therefore be dropped, plus
//! part of the next write.

use std::path::Path;

use engine::compaction::{Fifo, Strategy};
use engine::world::{Clock, Rng, WallTime, World};
use engine::{Db, Durability, Error, Options, Recovery};

use super::disk_states::survivors;
use super::ledger::{Bounds, Held, Ledger, Log};
use super::live::{DIRECTORY, Handles, write};
use super::plan::{Change, Plan, Step};
use super::recover::judge_sequence;
use crate::world::{DiskSettings, SoloMachine, SoloWorld};

/// Power losses tested per plan.
const CRASHES: usize = 4;

/// Number of post-crash disk states to choose one from.
const SURVIVORS_DRAWN_FROM: usize = 8;

/// A database with FIFO compaction.
struct Aging {
    handles: Handles,
    world: SoloWorld,
    ledger: Ledger,
    bounds: Fifo,
    /// A lower bound on the dropped writes, from the last check.
    gone: usize,
    /// An upper bound. It is higher if later writes have replaced the oldest ones that may be left.
    gone_most: usize,
    /// Bytes of the largest table so far.
    largest_bytes: u64,
}

/// Runs a seed's plan with FIFO compaction, then tests power losses.
pub(super) fn age(seed: u64) -> Result<(), String> {
    let mut rng = Rng::from_seed(seed).fork("aging");
    let bounds = if rng.chance(1, 2) {
        Fifo { max_bytes: rng.within(2_000..20_000), max_age_micros: 0 }
    } else {
        Fifo { max_bytes: 0, max_age_micros: 10_u64.pow(rng.within(3..7) as u32) }
    };
    let plan = Plan::of(seed);
    let strategy = Strategy::Fifo(bounds.clone());
    let options = Options { strategy, durability: Durability::Always, ..plan.options.clone() };
    let machine = SoloMachine::new(DiskSettings::default(), seed);
    let ledger = Ledger::new(machine.record());
    let (mut gone, mut gone_most, mut largest_bytes) = (0, 0, 0);
    for life in &plan.lives {
        let live = async |world: SoloWorld| {
            let (handles, _) = open(&world, &options).await.map_err(|error| error.to_string())?;
            let (ledger, bounds) = (ledger.clone(), bounds.clone());
            let mut aging = Aging { handles, world, ledger, bounds, gone, gone_most, largest_bytes };
            aging.live(&life.steps).await.map(|()| (aging.gone, aging.gone_most, aging.largest_bytes))
        };
        (gone, gone_most, largest_bytes) = machine.run(rng.next_u64(), live)?;
    }
    let (log, boundaries) = (ledger.log(), machine.take_recording());
    log.check_sequences()?;
    for _ in 0..CRASHES {
        let last = rng.below(boundaries.len() as u64) as usize;
        let survivors = survivors(&boundaries[last].image, SURVIVORS_DRAWN_FROM, &mut rng);
        let survivor = &survivors[rng.below(survivors.len() as u64) as usize];
        let machine = SoloMachine::found(&boundaries[last].image, survivor, DiskSettings::default(), seed);
        let recovered =
            machine.run(rng.next_u64(), |world| recover(world, &options, &log, log.bounds(last), gone_most));
        recovered.map_err(|message| {
            format!("after a power loss at crash point {last} with disk state {survivor:?}, {message}")
        })?;
    }
    Ok(())
}

async fn open(world: &SoloWorld, options: &Options) -> Result<(Handles, Recovery), Error> {
    let (db, recovery) = Db::open(world.clone(), Path::new(DIRECTORY), options.clone()).await?;
    Ok((Handles::of(db).await?, recovery))
}

/// Checks that recovery finds a suffix of the writes, with no more dropped than before the crash.
async fn recover(
    world: SoloWorld,
    options: &Options,
    log: &Log,
    bounds: Bounds,
    gone_most: usize,
) -> Result<(), String> {
    let options = Options { compaction_jobs: 0, ..options.clone() };
    let (handles, recovery) = open(&world, &options).await.map_err(|error| format!("refused to open: {error}"))?;
    let count = judge_sequence(log, bounds, &recovery)?;
    let found = handles.scan(&handles.db().snapshot()).await.map_err(|error| error.to_string())?;
    let wall = world.clock().wall();
    if (0..=count.min(gone_most)).any(|gone| is_without(&found, log, gone, (count, wall))) {
        return Ok(());
    }
    Err(format!("data other than the oldest is missing from {count} writes: {found:?}"))
}

/// Whether `found` matches `count` writes without the first `gone`, and possibly without some SSTables of the next write.
fn is_without(found: &Held, log: &Log, gone: usize, (count, wall): (usize, WallTime)) -> bool {
    let whole = log.held_without(gone, count, wall);
    let halved = log.held_without((gone + 1).min(count), count, wall);
    found == &whole
        || whole.keys().chain(found.keys()).all(|key| [whole.get(key), halved.get(key)].contains(&found.get(key)))
}

impl Aging {
    async fn live(&mut self, steps: &[Step]) -> Result<(), String> {
        for step in steps {
            match step {
                Step::Write(batches) | Step::WriteFollowed(batches) | Step::Claim(batches) => {
                    for changes in batches {
                        self.write(changes).await.map_err(|error| error.to_string())?;
                    }
                }
                Step::Wait(duration) => self.world.clock().sleep_until(self.world.clock().now() + *duration).await,
                Step::Compact => {
                    self.handles.db().settle().await.map_err(|error| error.to_string())?;
                    self.judge(true).await?;
                }
                _ => self.judge(false).await?,
            }
        }
        self.judge(false).await
    }

    async fn write(&mut self, changes: &[Change]) -> Result<(), Error> {
        let flushed_bytes = |db: &Db| db.statistics().flushes.bytes_out;
        let (db, asked) = (self.handles.db(), self.world.clock().wall());
        write(&self.handles, &self.ledger, changes.to_vec(), asked, true).await?;
        let before = flushed_bytes(db);
        db.flush().await?;
        self.largest_bytes = self.largest_bytes.max(flushed_bytes(db) - before);
        Ok(())
    }

    /// Checks that only the oldest writes were dropped and no more than necessary; if `settled`, also that the size limit holds.
    async fn judge(&mut self, settled: bool) -> Result<(), String> {
        let db = self.handles.db();
        let (log, wall) = (self.ledger.log(), self.world.clock().wall());
        let bytes: u64 = db.statistics().levels.iter().map(|level| level.bytes).sum();
        let found = self.handles.scan(&db.snapshot()).await.map_err(|error| error.to_string())?;
        let count = log.len();
        let gone = (self.gone..=count).find(|gone| is_without(&found, &log, *gone, (count, wall)));
        let gone =
            gone.ok_or_else(|| format!("data other than the oldest is missing from {count} writes: {found:?}"))?;
        self.gone = gone;
        self.gone_most = (gone..=count).rfind(|gone| is_without(&found, &log, *gone, (count, wall))).unwrap_or(gone);
        let Fifo { max_bytes, max_age_micros } = self.bounds;
        if max_bytes > 0 && settled && bytes > max_bytes {
            return Err(format!("{bytes} bytes remain after compaction finished; the limit is {max_bytes}"));
        }
        if max_bytes > 0 && gone > 0 && bytes + self.largest_bytes < max_bytes {
            return Err(format!(
                "{gone} writes were dropped although only {bytes} bytes remain; the limit is {max_bytes}"
            ));
        }
        let is_old = |index: &usize| log.write(*index).asked.micros + max_age_micros <= wall.micros;
        let old = (0..count).take_while(is_old).count();
        if max_age_micros > 0 && gone > old {
            return Err(format!("{gone} writes were dropped, but only {old} are older than {max_age_micros} µs"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_dropped_write_may_be_missing_after_a_crash_although_a_later_one_hid_that_at_the_end() {
        assert_eq!(super::age(90_216), Ok(()));
    }

    #[test]
    fn two_compaction_jobs_drop_expired_tables_in_order() {
        for seed in [30, 32, 55, 57, 15_232_409_776_007_573_312] {
            assert_eq!(super::age(seed), Ok(()), "seed {seed}");
        }
    }
}
