//! Limits an epoch to what it has changed, so that other linearizable keys keep their votes and their proposers.
//!
//! ```text
//!   a feed, a unique index, a migration    ─▶ all partitions of its keyspace
//!   a step of a move, a hand-over          ─▶ the partitions whose replica sets differ, in all keyspaces
//!   any other epoch                        ─▶ everything
//! ```

use std::collections::BTreeMap;

use stormglass_world::probe;

use super::outcome::{Done, Refused};
use super::rules::Rule;
use super::state::Metadata;
use crate::ring::{Factor, KeyspaceGroup, PartitionId};

type Groups = BTreeMap<Factor, KeyspaceGroup>;

impl Metadata {
    /// Limits the next epoch to one keyspace. With `None` it voids no ballot, but restarts all requests. The caller must begin it, and
    /// change no replica set.
    pub(super) fn scope_next_epoch(&mut self, keyspace: Option<u32>) {
        let Some(epoch) = self.plan().map(|plan| plan.epoch).filter(|_| self.has_rule(Rule::ScopedEpochs)) else {
            return;
        };
        let catalog = self.keyspaces().clone();
        self.update_handover(|handover| handover.scope_next_epoch(epoch, keyspace, |id| catalog.is_removed(id)));
    }

    /// Runs a command that changes nothing but replica sets, and limits the epochs that it begins to the partitions of those.
    pub(super) fn change_replica_sets(
        &mut self,
        change: impl FnOnce(&mut Self) -> Result<Done, Refused>,
    ) -> Result<Done, Refused> {
        let Some(epoch) = self.plan().map(|plan| plan.epoch).filter(|_| self.has_rule(Rule::ScopedEpochs)) else {
            return change(self);
        };
        let before = self.groups();
        let done = change(self)?;
        if let Some(until) = self.plan().map(|plan| plan.epoch).filter(|until| *until > epoch)
            && let Some(partitions) = changed_partitions(&before, &self.groups())
        {
            probe("metadata: an epoch fences only some partitions");
            self.update_handover(|handover| handover.scope_epochs_to(epoch, until, &partitions));
            self.refresh_caches();
        }
        Ok(done)
    }
}

/// The partitions with another replica set in any keyspace; `None` if that is all of them, or a replication factor has changed.
fn changed_partitions(before: &Groups, after: &Groups) -> Option<Vec<PartitionId>> {
    let pairs = || before.values().zip(after.values());
    if !before.keys().eq(after.keys()) || pairs().any(|(before, after)| before.keyspaces != after.keyspaces) {
        return None;
    }
    let is_changed = |partition: &PartitionId| {
        pairs().any(|(before, after)| {
            !before.placement.configuration(*partition).has_same_members(&after.placement.configuration(*partition))
        })
    };
    let ring = &after.values().next()?.placement;
    let changed: Vec<PartitionId> = ring.all().filter(is_changed).collect();
    (changed.len() < ring.partitions() as usize).then_some(changed)
}
