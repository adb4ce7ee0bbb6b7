//! Removes a backup under intermittent read errors. Whatever the outcome, the other backups must remain restorable.
//!
//! ```text
//!   backups 1, 2, 3 ─▶ remove 1, reads fail ─▶ done, or refused ─▶ restore 2, restore 3: both must work
//! ```

use std::path::{Path, PathBuf};

use engine::backup;
use engine::world::{Rng, World};

use super::live::BACKUPS;
use crate::world::{DiskSettings, SoloMachine};

/// Read error rate, in parts per million.
const READS_FAIL_PPM: u32 = 300_000;

/// Removes the oldest backup. `Err` names another backup that can no longer be restored.
pub(super) fn remove_oldest(machine: &SoloMachine, seed: u64) -> Result<(), String> {
    let mut rng = Rng::from_seed(seed).fork("removal");
    let list = async |world| backup::list(World::disk(&world), Path::new(BACKUPS)).await;
    let Ok(listed) = machine.run(rng.next_u64(), list) else { return Ok(()) };
    let mut made = listed.iter().filter(|listed| listed.backup.is_ok()).map(|listed| listed.number);
    let Some(oldest) = made.next() else { return Ok(()) };
    machine.set(DiskSettings { read_error_ppm: READS_FAIL_PPM, ..DiskSettings::default() });
    let remove = async |world| backup::remove(World::disk(&world), Path::new(BACKUPS), oldest).await;
    let removed = machine.run(rng.next_u64(), remove);
    machine.set(DiskSettings::default());
    for number in made {
        let path = PathBuf::from(format!("/restored-{number}"));
        let restore = async |world| backup::restore(World::disk(&world), Path::new(BACKUPS), Some(number), &path).await;
        if let Err(error) = machine.run(rng.next_u64(), restore) {
            let said = removed.map_or_else(|error| error.to_string(), |_| "success".to_string());
            return Err(format!(
                "removing backup {oldest} returned `{said}`, and backup {number} was lost with it: {error}"
            ));
        }
    }
    Ok(())
}
