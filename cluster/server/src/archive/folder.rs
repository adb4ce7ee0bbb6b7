//! The cluster backups in a node's folder, and their retention.
//!
//! Backups of the node alone, and those of another cluster such as the one before a restore, are the operator's and are left alone.

use stormglass_node::backup::Manifest;
use stormglass_node::node::Node;
use stormglass_world::World;

use super::error::Error;

#[derive(Debug)]
pub(crate) struct LocalBackup {
    pub(crate) manifest: Manifest,
    pub(crate) state: State,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    Complete {
        created_micros: u64,
    },
    /// It has failed, or is waiting for its commit.
    Incomplete,
    /// It is committed, but could not be read this time.
    Unreadable,
}

impl State {
    pub(crate) fn created_micros(self) -> Option<u64> {
        match self {
            Self::Complete { created_micros } => Some(created_micros),
            _ => None,
        }
    }
}

/// Oldest first.
pub(crate) async fn list(node: &Node, cluster: u64) -> Result<Vec<LocalBackup>, Error> {
    let folder = node.backups().own_backups();
    let mut backups = Vec::new();
    for listed in node.backups().list().await? {
        let manifest = match Manifest::load(node.world().disk(), &folder, listed.number).await {
            Ok(Some(manifest)) if manifest.cluster == cluster => manifest,
            Ok(_) | Err(engine::Error::NotThis { .. }) => continue,
            Err(error) => return Err(error.into()),
        };
        let state = match listed.backup {
            _ if manifest.defect().is_some() => State::Incomplete,
            Ok(backup) => State::Complete { created_micros: backup.rows.created_micros },
            Err(_) => State::Unreadable,
        };
        backups.push(LocalBackup { manifest, state });
    }
    Ok(backups)
}

/// Removes the expired backups, except those that are spared for an upload, and the last that is not degraded.
pub(crate) async fn prune(node: &Node, backups: &[LocalBackup], keep: usize, spared: &[u32]) -> Result<(), Error> {
    let states: Vec<_> = backups.iter().map(|backup| (backup.manifest.number, backup.state)).collect();
    let sound =
        last_sound(backups.iter().map(|backup| (backup.manifest.number, backup.state, backup.manifest.is_degraded())));
    for number in expired(&states, keep) {
        if !spared.contains(&number) && !sound.contains(&number) && node.backups().remove_if_idle(number).await? {
            tracing::info!("backup {number} is removed from the backup folder");
        }
    }
    Ok(())
}

/// The backups with `keep` complete ones after them, and those that have failed. The last one may still be running.
fn expired(backups: &[(u32, State)], keep: usize) -> Vec<u32> {
    let mut newer_complete = 0;
    let mut expired = Vec::new();
    for (newer, (number, state)) in backups.iter().rev().enumerate() {
        if newer_complete >= keep || (newer > 0 && *state == State::Incomplete) {
            // No other backup can be removed while an unreadable one may need its tables.
            expired.insert(if *state == State::Unreadable { 0 } else { expired.len() }, *number);
        }
        newer_complete += usize::from(state.created_micros().is_some());
    }
    expired
}

/// The newest complete backup that is not degraded, and later such backups that could not be read this time.
/// Each item has the number, the state, and whether the backup is degraded.
fn last_sound(backups: impl DoubleEndedIterator<Item = (u32, State, bool)>) -> Vec<u32> {
    let mut sound = Vec::new();
    for (number, state, _) in
        backups.rev().filter(|(_, state, is_degraded)| !is_degraded && *state != State::Incomplete)
    {
        sound.push(number);
        if state != State::Unreadable {
            break;
        }
    }
    sound
}

#[cfg(test)]
mod tests {
    use super::State::{Incomplete, Unreadable};
    use super::*;

    #[test]
    fn only_complete_backups_displace_others_and_a_running_one_stays() {
        let complete = State::Complete { created_micros: 0 };
        let states = [Unreadable, complete, complete, Unreadable, complete, Incomplete, Incomplete];
        let backups: Vec<_> = (1..).zip(states).collect();
        assert_eq!(expired(&backups, 2), [1, 6, 2]);
        assert_eq!(expired(&backups, 4), [6]);
    }

    #[test]
    fn the_last_backup_that_is_not_degraded_stays_even_if_one_listing_cannot_read_it() {
        let complete = State::Complete { created_micros: 0 };
        let sound = |second| last_sound([(1, complete, false), (2, second, false), (3, complete, true)].into_iter());
        assert_eq!([sound(complete), sound(Unreadable), sound(Incomplete)], [vec![2], vec![2, 1], vec![1]]);
    }
}
