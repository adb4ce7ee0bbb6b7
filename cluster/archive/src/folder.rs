//! The cluster backups in a node's folder, and their retention.
//!
//! Backups of the node alone, and those of another cluster such as the one before a restore, are the operator's and are left alone.

use stormglass_node::backup::Manifest;
use stormglass_node::node::Node;
use stormglass_world::World;
use stormglass_world::any::AnyClusterWorld;

use crate::coverage::is_degraded;
use crate::error::Error;

#[derive(Debug)]
pub(crate) struct LocalBackup {
    pub(crate) manifest: Manifest,
    pub(crate) state: State,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    Complete {
        created_micros: u64,
        is_degraded: bool,
    },
    /// It has failed, or is waiting for its commit.
    Incomplete,
    /// It is committed, but could not be read this time.
    Unreadable,
}

impl State {
    pub(crate) fn created_micros(self) -> Option<u64> {
        match self {
            Self::Complete { created_micros, .. } => Some(created_micros),
            _ => None,
        }
    }

    pub(crate) fn is_degraded(self) -> bool {
        matches!(self, Self::Complete { is_degraded: true, .. })
    }
}

/// Oldest first.
pub(crate) async fn list(node: &Node<AnyClusterWorld>, cluster: u64) -> Result<Vec<LocalBackup>, Error> {
    let folder = node.backups().own_backups();
    let Some(group) = node.group() else { return Ok(Vec::new()) };
    let all = node.backups().list().await?;
    // After the listing, so that it is at least as new as any of the backups.
    let placement = group.placement();
    let mut backups = Vec::new();
    for listed in all {
        let manifest = match Manifest::load(node.world().disk(), &folder, listed.number).await {
            Ok(Some(manifest)) if manifest.cluster == cluster => manifest,
            Ok(_) | Err(engine::Error::NotThis { .. }) => continue,
            Err(error) => return Err(error.into()),
        };
        let state = match listed.backup {
            _ if manifest.defect().is_some() => State::Incomplete,
            Ok(backup) => State::Complete {
                created_micros: backup.rows.created_micros,
                is_degraded: is_degraded(&manifest, &placement),
            },
            Err(_) => State::Unreadable,
        };
        backups.push(LocalBackup { manifest, state });
    }
    Ok(backups)
}

/// Removes the expired backups, except those that are spared for an upload.
pub(crate) async fn prune(
    node: &Node<AnyClusterWorld>,
    backups: &[LocalBackup],
    keep: usize,
    spared: &[u32],
) -> Result<(), Error> {
    let states: Vec<_> = backups.iter().map(|backup| (backup.manifest.number, backup.state)).collect();
    for number in expired(&states, keep) {
        if !spared.contains(&number) && node.backups().remove_if_idle(number).await? {
            tracing::info!("backup {number} is removed from the backup folder");
        }
    }
    Ok(())
}

/// The backups with `keep` complete ones after them, and those that have failed. The last one may still be running.
/// The newest that is not degraded always stays.
fn expired(backups: &[(u32, State)], keep: usize) -> Vec<u32> {
    let spared = backups.iter().rfind(|(_, state)| matches!(state, State::Complete { is_degraded: false, .. }));
    let mut newer_complete = 0;
    let mut expired = Vec::new();
    for (newer, (number, state)) in backups.iter().rev().enumerate() {
        let is_displaced = newer_complete >= keep && spared.is_none_or(|(spared, _)| spared != number);
        if is_displaced || (newer > 0 && *state == State::Incomplete) {
            // No other backup can be removed while an unreadable one may need its tables.
            expired.insert(if *state == State::Unreadable { 0 } else { expired.len() }, *number);
        }
        newer_complete += usize::from(state.created_micros().is_some());
    }
    expired
}

#[cfg(test)]
mod tests {
    use super::State::{Incomplete, Unreadable};
    use super::*;

    #[test]
    fn only_complete_backups_displace_others_and_a_running_one_stays() {
        let complete = State::Complete { created_micros: 0, is_degraded: false };
        let states = [Unreadable, complete, complete, Unreadable, complete, Incomplete, Incomplete];
        let backups: Vec<_> = (1..).zip(states).collect();
        assert_eq!(expired(&backups, 2), [1, 6, 2]);
        assert_eq!(expired(&backups, 4), [6]);
    }

    #[test]
    fn degraded_backups_displace_all_but_the_newest_other_one() {
        let states =
            [false, false, true, true, true].map(|is_degraded| State::Complete { created_micros: 0, is_degraded });
        let backups: Vec<_> = (1..).zip(states).collect();
        assert_eq!(expired(&backups, 2), [3, 1]);
    }
}
