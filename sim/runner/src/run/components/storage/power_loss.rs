//! Holds the second engine to a promise of durability: opens what a power loss would leave of it, without causing one.
//!
//! It opens a copy of the disk without the unsynced bytes and names, so the run goes on undisturbed.

use std::path::Path;

use engine::world::{invariant, observer};
use engine::{Db, Options, Sequence};

use super::{DIRECTORY, Storage};
use crate::world::{DiskSettings, Fate, SoloMachine, Survivor};

impl Storage {
    /// `call` has promised that the writes up to `sequence` are durable.
    pub(super) fn check_survives(&self, sequence: Sequence, call: &str) {
        invariant("what an engine's call promises survives a power loss", || {
            self.survives(sequence).map_err(|why| format!("after {call}: {why}"))
        });
    }

    /// An error if a sound disk that loses everything unsynced would lack the write at `sequence`.
    pub(super) fn survives(&self, sequence: Sequence) -> Result<(), String> {
        if sequence == Sequence(0) || !observer::is_disk_sound() {
            return Ok(());
        }
        let image = self.machine.disk().image();
        let nothing =
            Survivor { names: vec![false; image.unsynced_names()], files: vec![Fate::Lost; image.unsynced_files()] };
        let options = Options { memory_bytes: 1 << 20, memtable_bytes: 1 << 16, ..Options::default() };
        let open = async |world| Db::open_read_only(world, Path::new(DIRECTORY), options).await.map(|(_, found)| found);
        // That engine is no part of the run.
        let of_run = observer::install(None);
        let recovery = SoloMachine::found(&image, &nothing, DiskSettings::default(), 0).run(0, open);
        observer::install(of_run);
        match recovery.map_err(|error| format!("it would not open: {error}"))?.sequence {
            recovered if recovered >= sequence => Ok(()),
            recovered => Err(format!("only {} of {} writes would be recovered", recovered.0, sequence.0)),
        }
    }
}
