//! The hashes of the metadata at recent log indexes, which tell a lagging peer from one of a forked log. No I/O.
//! They are stored with the applied documents and sent with snapshots, so that neither a restart nor log compaction hides a fork.

use std::collections::{BTreeMap, BTreeSet};

use crate::wire::StateHash;

/// A peer that lags by this many entries is not checked.
pub const HISTORY_LENGTH: u64 = 16_384;

/// See the module docs.
#[derive(Debug, Default)]
pub struct History {
    /// The cluster id and disk id. A node replaces its log only when one of them changes.
    owner: (u64, u64),
    hashes: BTreeMap<u64, u64>,
    unsaved: BTreeSet<u64>,
}

impl History {
    /// Adds states. A new `owner` starts a new history.
    pub fn record(&mut self, owner: (u64, u64), states: impl IntoIterator<Item = StateHash>) {
        if owner != self.owner {
            *self = Self { owner, ..Self::default() };
        }
        for StateHash { index, hash } in states {
            if self.hashes.insert(index, hash) != Some(hash) {
                self.unsaved.insert(index);
            }
        }
        let last = self.hashes.last_key_value().map_or(0, |(index, _)| *index);
        while let Some(oldest) = self.hashes.first_entry().filter(|oldest| last - oldest.key() >= HISTORY_LENGTH) {
            self.unsaved.remove(&oldest.remove_entry().0);
        }
    }

    /// Whether the metadata of `cluster` is known to have had another hash at that index.
    pub fn contradicts(&self, cluster: u64, state: StateHash) -> bool {
        cluster == self.owner.0 && self.hashes.get(&state.index).is_some_and(|hash| *hash != state.hash)
    }

    /// The states up to and including index `last`.
    pub fn through(&self, last: u64) -> Vec<StateHash> {
        self.hashes.range(..=last).map(|(&index, &hash)| StateHash { index, hash }).collect()
    }

    /// The states that were added since the last call, each with the owner.
    pub fn take_unsaved(&mut self) -> Vec<((u64, u64), StateHash)> {
        let unsaved = std::mem::take(&mut self.unsaved).into_iter();
        unsaved.map(|index| (self.owner, StateHash { index, hash: self.hashes[&index] })).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(index: u64) -> StateHash {
        StateHash { index, hash: index * 10 }
    }

    #[test]
    fn the_latest_states_are_kept_and_saved_once() {
        let mut history = History::default();
        history.record((51, 7), (1..=HISTORY_LENGTH + 2).map(state));
        assert_eq!(history.through(4), [state(3), state(4)]);
        assert_eq!(history.take_unsaved().len() as u64, HISTORY_LENGTH);
        history.record((51, 7), [state(1), state(5)]);
        assert_eq!(history.take_unsaved(), []);
    }

    #[test]
    fn another_cluster_or_disk_starts_a_new_history() {
        for owner in [(87, 7), (51, 8)] {
            let mut history = History::default();
            history.record((51, 7), [state(1)]);
            history.record(owner, [state(2)]);
            assert_eq!((history.through(9), history.take_unsaved()), (vec![state(2)], vec![(owner, state(2))]));
        }
    }
}
