//! Checks read-only openers: they must see the same data as the engine and must not modify the directory.
//!
//! ```text
//!   power lost   open read-only ─▶ the data that recovery will find
//!   running      open read-only alongside the engine ─▶ all acknowledged writes
//!   corrupted    verify ─▶ names the corrupt files; a directory that passes is readable
//! ```

use std::path::Path;

use engine::verify::{Report, verify};
use engine::world::{Clock, World};
use engine::{Db, Error, Options};

use super::ledger::{Held, Log};
use super::live::{DIRECTORY, Handles, Process, compare};
use crate::world::{SoloMachine, SoloWorld};

/// Opens an unrecovered directory read-only. Returns the number of writes present.
pub(super) fn look_first(machine: &SoloMachine, seed: u64, options: &Options, log: &Log) -> Result<usize, String> {
    let before = machine.hash();
    let look = async |world: SoloWorld| {
        let Some((sequence, found)) = look(world, options).await? else { return Ok(0) };
        let count = log
            .count_to(sequence)
            .ok_or_else(|| format!("the data ends at sequence {sequence}, in the middle of a write"))?;
        compare(&found, &log.held_after(count)).map(|()| count)
    };
    let seen: Result<usize, String> = machine.run(seed, look);
    if machine.hash() != before {
        return Err("a read-only open modified the disk".to_string());
    }
    seen.map_err(|message| format!("in a read-only open, {message}"))
}

/// The last sequence and all keys as seen by a read-only opener; `None` if the directory is not a database.
async fn look<W: World>(world: W, options: &Options) -> Result<Option<(u64, Held)>, String> {
    let (db, recovery) = match Db::open_read_only(world, Path::new(DIRECTORY), options.clone()).await {
        Ok(opened) => opened,
        Err(Error::Missing { .. } | Error::NotOurs { .. }) => return Ok(None),
        Err(error) => return Err(format!("the open was refused: {error}")),
    };
    let found = async {
        let handles = Handles::existing(db).await?;
        handles.scan(&handles.db().snapshot()).await
    };
    Ok(Some((recovery.sequence.0, found.await.map_err(|error| error.to_string())?)))
}

impl<W: World> Process<W> {
    /// Checks a read-only open alongside the engine while no writes are in flight.
    pub(super) async fn read_beside(&self, options: &Options) -> Result<(), String> {
        let (log, acknowledged) = (self.ledger.log(), self.ledger.acknowledged().len());
        let before = self.world.clock().wall();
        // With a limit on open files, compaction could delete an SSTable before the reader reopens it.
        let options = &Options { open_files_most: None, ..options.clone() };
        let (sequence, found) = look(self.world.clone(), options)
            .await?
            .ok_or("a read-only open found no database while the engine was running")?;
        let last = log.sequence_after(acknowledged);
        if sequence != last {
            return Err(format!(
                "a concurrent read-only open ends at sequence {sequence}, but {last} was acknowledged"
            ));
        }
        // Any value may have expired during the read.
        let after = log.held_at(acknowledged, self.world.clock().wall());
        let mut expected = log.held_at(acknowledged, before);
        expected.retain(|key, _| after.contains_key(key) || found.contains_key(key));
        compare(&found, &expected).map_err(|message| format!("in a concurrent read-only open, {message}"))
    }
}

/// Runs `verify` and checks that it does not modify the disk.
pub(super) fn verified(machine: &SoloMachine, seed: u64) -> Result<Result<Report, Error>, String> {
    let before = machine.hash();
    let report =
        machine.run(seed, async |world: SoloWorld| verify(world.disk(), Path::new(DIRECTORY), |_, _| ()).await);
    if machine.hash() == before { Ok(report) } else { Err("verification modified the disk".to_string()) }
}
