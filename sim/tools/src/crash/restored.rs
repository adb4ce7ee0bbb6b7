//! Checks restored databases: each is restored from a shared backup directory, written to, crashed, and backed up into that same
//! directory.
//!
//! ```text
//!   backups 1, 2 ─▶ restore 1 ─▶ write, flush, compact, back up ─▶ power lost ─▶ write, back up      backups 3, 4
//!                ─▶ restore 1 ─▶ the same plan again, or another backup and plan                     backups 5, 6
//!   after each   restore every backup and check its contents
//! ```
//!
//! The branches reuse each other's SSTable, manifest and segment numbers. A branch that repeats the previous plan even has the same
//! entries in SSTables with the same number.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use engine::world::{Disk, Rng, World};
use engine::{Error, Options, backup};

use super::disk_states::survivors;
use super::ledger::{Copy, Ledger, Log};
use super::live::{BACKUPS, DIRECTORY, live};
use super::plan::Plan;
use super::recover::{judge_copy, recover_recording};
use super::removal::remove_oldest;
use crate::world::{Boundary, DiskImage, DiskSettings, OUTAGE, SoloMachine, SoloWorld, Survivor};

/// Databases that are restored, one after the other.
const BRANCHES: u64 = 2;

/// Number of post-crash disk states to choose one from.
const SURVIVORS_DRAWN_FROM: usize = 8;

/// A backup's expected contents: the first `count` writes of `log`.
struct Content {
    log: Arc<Log>,
    count: usize,
}

/// A machine with a folder of backups.
struct Branches {
    machine: SoloMachine,
    rng: Rng,
    backups: BTreeMap<u32, Content>,
    /// Number of power losses so far. Each advances the clock.
    outages: u32,
}

/// Restores backups from `image`, if it has any, and runs plans on them. `log` holds the earlier writes.
pub(super) fn live_on(image: &DiskImage, seed: u64, options: &Options, log: &Log) -> Result<(), String> {
    let rng = Rng::from_seed(seed).fork("restored");
    let machine = SoloMachine::found(image, &image.everything(), DiskSettings::default(), seed);
    let mut branches = Branches { machine, rng, backups: BTreeMap::new(), outages: 1 };
    branches.learn(&Arc::new(log.clone()))?;
    let mut drawn = None;
    for branch in 0..BRANCHES {
        let rng = &mut branches.rng;
        let numbers: Vec<u32> = branches.backups.keys().copied().collect();
        let Some(number) = rng.pick(&numbers).copied() else { return Ok(()) };
        let (number, seed) = match drawn {
            Some(same) if rng.chance(1, 2) => same,
            _ => (number, rng.next_u64()),
        };
        drawn = Some((number, seed));
        let told = |message| format!("restored from backup {number} (branch {branch}), {message}");
        branches.live(number, seed, branch).map_err(told)?;
        branches.check_all(branch, options).map_err(told)?;
    }
    remove_oldest(&branches.machine, seed)
}

impl Branches {
    /// Replaces the database with a backup and runs a plan on it.
    fn live(&mut self, from: u32, seed: u64, branch: u64) -> Result<(), String> {
        let Content { log, count } = &self.backups[&from];
        let mut log = log.recovered(*count, 0);
        self.machine.run(seed, |world| replace(world, from)).map_err(|error| error.to_string())?;
        let plan = Arc::new(Plan::after_restore(seed));
        for life in 0..plan.lives.len() {
            let ledger = Ledger::after(&log, self.machine.record(), &format!("branch-{branch}-{life}"));
            let lived = self.machine.run(seed, |world| live(world, Arc::clone(&plan), life, ledger.clone()));
            lived.map_err(|unfit| unfit.in_life(life))?;
            let whole = Arc::new(ledger.log());
            whole.check_sequences()?;
            let boundaries = self.machine.take_recording();
            let (last, survivor) = self.crash(&boundaries);
            let told = |message| {
                format!(
                    "after a power loss at crash point {last} of process lifetime {life} with disk state \
                     {survivor:?}, {message}"
                )
            };
            self.learn(&whole).map_err(told)?;
            self.are_there(&whole, last).map_err(told)?;
            let recovered =
                recover_recording(&self.machine, self.rng.next_u64(), &plan.options, &whole, whole.bounds(last));
            log = recovered.map_err(|unfit| told(unfit.to_string()))?.1.log;
        }
        Ok(())
    }

    /// Cuts power during or after a lifetime. Returns the last boundary before the crash and the data that survived.
    fn crash(&mut self, boundaries: &[Boundary]) -> (usize, Survivor) {
        let rng = &mut self.rng;
        let last = boundaries.len() - 1;
        let last = if rng.chance(1, 2) { last } else { rng.below(last as u64 + 1) as usize };
        let image = &boundaries[last].image;
        let mut survivors = survivors(image, SURVIVORS_DRAWN_FROM, rng);
        let survivor = survivors.swap_remove(rng.below(survivors.len() as u64) as usize);
        self.machine = SoloMachine::found(image, &survivor, DiskSettings::default(), rng.next_u64());
        // The new machine's clock restarts, so advance it past the timestamps on the disk.
        self.machine.rest(self.outages * OUTAGE);
        self.outages += 1;
        (last, survivor)
    }

    /// Registers new backups as prefixes of `log`, and checks that the known ones still exist.
    fn learn(&mut self, log: &Arc<Log>) -> Result<(), String> {
        let list = async |world: SoloWorld| backup::list(world.disk(), Path::new(BACKUPS)).await;
        let listed = match self.machine.run(self.rng.next_u64(), list) {
            Ok(listed) => listed,
            Err(_) if self.backups.is_empty() => return Ok(()),
            Err(error) => return Err(format!("cannot list the backups: {error}")),
        };
        if let Some(gone) = self.backups.keys().find(|known| listed.iter().all(|listed| listed.number != **known)) {
            return Err(format!("backup {gone} is missing"));
        }
        for listed in listed {
            let number = listed.number;
            let made = listed.backup.map_err(|error| format!("backup {number} is damaged: {error}"))?;
            let sequence = made.sequence.0;
            let count = log.count_to(sequence);
            if let Entry::Vacant(place) = self.backups.entry(number) {
                let count =
                    count.ok_or_else(|| format!("backup {number} ends at {sequence}, in the middle of a write"))?;
                place.insert(Content { log: Arc::clone(log), count });
            }
        }
        Ok(())
    }

    /// Checks that every backup reported as complete exists.
    fn are_there(&self, log: &Arc<Log>, boundary: usize) -> Result<(), String> {
        let made = log.copies_at(log.bounds(boundary).end).filter(|(_, is_made)| *is_made);
        for (_, sequence) in made.filter_map(|(copy, _)| copy.made) {
            let is_it = |known: &Content| Arc::ptr_eq(&known.log, log) && log.sequence_after(known.count) == sequence;
            if !self.backups.values().any(is_it) {
                return Err(format!("the backup taken at sequence {sequence} is missing"));
            }
        }
        Ok(())
    }

    /// Restores every backup and checks its contents.
    fn check_all(&mut self, branch: u64, options: &Options) -> Result<(), String> {
        for (number, Content { log, count }) in &self.backups {
            let path = PathBuf::from(format!("/checked-{branch}-{number}"));
            let copy = Copy { path, at_least: 0, issued_at: 0, made: None };
            let check = async |world: SoloWorld| {
                let restored = backup::restore(world.disk(), Path::new(BACKUPS), Some(*number), &copy.path).await;
                restored.map_err(|error| error.to_string())?;
                judge_copy(world, options, log, &copy).await
            };
            let wrong = match self.machine.run(self.rng.next_u64(), check) {
                Ok(found) if found == Some(*count) => continue,
                Ok(found) => format!("contains {found:?} writes, expected {count}"),
                Err(error) => error,
            };
            return Err(format!("backup {number}: {wrong}"));
        }
        Ok(())
    }
}

/// Removes the database, and restores a backup to where it was.
async fn replace(world: SoloWorld, number: u32) -> Result<(), Error> {
    let (disk, directory) = (world.disk(), Path::new(DIRECTORY));
    for entry in disk.list(directory).await? {
        disk.remove(&directory.join(&entry.name)).await?;
    }
    backup::restore(disk, Path::new(BACKUPS), Some(number), directory).await.map(drop)
}
