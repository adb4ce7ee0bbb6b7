//! Warns of degraded backups, and makes the operator choose between one and an older sound one.
//! The nodes set the mark in each manifest. A degraded backup that is the only kind, or that was asked for, is restored.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use engine::world::World;
use engine::world::real::RealWorld;
use stormglass_node::backup::Manifest;

use crate::error::Failed;
use crate::output::say;

pub(crate) fn warn(number: u32) {
    say(&format!("warning: {}", describe(number)));
}

fn describe(number: u32) -> String {
    format!("backup {number} is DEGRADED: it lacks most replicas of some partitions, and may lack acknowledged writes")
}

/// Admits the restore of a degraded backup. `asked` is `--backup`, and `sound` the newest backup that is not degraded.
pub(crate) fn admit(number: u32, asked: Option<u32>, sound: Option<u32>) -> Result<(), Failed> {
    if let (None, Some(sound)) = (asked, sound) {
        let choice = format!("choose it with `--backup {number}`, or the newest that is not with `--backup {sound}`");
        return Err(Failed::usage(format!("{}; {choice}", describe(number))));
    }
    warn(number);
    Ok(())
}

/// False for a manifest that cannot be read, which the listing and the restore report.
pub(super) async fn is_marked(folder: &Path, number: u32) -> bool {
    let manifest = Manifest::load(RealWorld::new().disk(), folder, number).await;
    manifest.is_ok_and(|manifest| manifest.is_some_and(|manifest| manifest.is_degraded()))
}

/// Calls [`admit`] if the backup to restore is degraded, and the folders have one that is not. Folders that cannot be listed are left to the restore.
pub(crate) async fn check_choice(
    folders: impl Iterator<Item = PathBuf>,
    number: u32,
    asked: Option<u32>,
) -> Result<(), Failed> {
    let mut marks = BTreeMap::<u32, bool>::new();
    for folder in folders {
        let Ok(listed) = stormglass_node::backup::list(&RealWorld::new(), &folder, false).await else { continue };
        for listed in listed.iter().filter(|listed| listed.backup.is_ok()) {
            // A node of 0.1.4 stores no mark.
            *marks.entry(listed.number).or_default() |= is_marked(&folder, listed.number).await;
        }
    }
    let sound = marks.iter().rfind(|(_, is_degraded)| !**is_degraded).map(|(sound, _)| *sound);
    if marks.get(&number) == Some(&true) && sound.is_some() {
        admit(number, asked, sound)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_degraded_backup_needs_its_number_if_there_is_a_sound_one() {
        let refusal = admit(9, None, Some(4)).expect_err("a choice");
        assert!(refusal.message().contains("--backup 9") && refusal.message().contains("--backup 4"));
        assert!(admit(9, Some(9), Some(4)).is_ok() && admit(9, None, None).is_ok());
    }
}
