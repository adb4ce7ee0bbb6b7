//! Warns of degraded backups, and finds the last sound one in the folders of nodes.
//! The nodes set the mark in each manifest. Nothing here refuses a degraded backup, which may be the only one.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use engine::world::World;
use engine::world::real::RealWorld;
use stormglass_node::backup::Manifest;

use crate::output::say;

/// `sound` is the newest backup that is not degraded, if the user can choose it instead.
pub(crate) fn warn(number: u32, sound: Option<u32>) {
    let advice = sound.map(|sound| format!("; the newest that is not is `--backup {sound}`")).unwrap_or_default();
    say(&format!(
        "warning: backup {number} is DEGRADED: it lacks most replicas of some partitions, and may lack acknowledged writes{advice}"
    ));
}

/// False for a manifest that cannot be read, which the listing and the restore report.
pub(super) async fn is_marked(folder: &Path, number: u32) -> bool {
    let manifest = Manifest::load(RealWorld::new().disk(), folder, number).await;
    manifest.is_ok_and(|manifest| manifest.is_some_and(|manifest| manifest.is_degraded()))
}

/// Warns if the backup to restore is degraded, and the folders have one that is not. Folders that cannot be listed are left to the restore.
pub(crate) async fn suggest_another(folders: impl Iterator<Item = PathBuf>, number: u32) {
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
        warn(number, sound);
    }
}
