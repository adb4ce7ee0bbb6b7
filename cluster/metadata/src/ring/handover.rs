//! The part of a placement from cluster version 3 on: pending sources, abandoned disks, changed replication factors, and the version.
//!
//! ```text
//!   {"pending":[{"replication":3,"member":"n4","backlog":{"sources":["n1"],..},"partitions":[2,7]}],
//!    "factors":{"2":{"now":1,"next":3}}, "abandoned":[]}
//! ```
//!
//! Keyspaces with the same replication factor share their replica sets, and so their backlogs.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::PartitionId;
use crate::replica_set::Backlog;

/// The first cluster version that has this record.
const FIRST_VERSION: u32 = 3;

/// The current and next replication factor; equal unless it is changing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Factor {
    pub now: usize,
    pub next: usize,
}

impl Factor {
    pub fn stable(replication: usize) -> Self {
        Self { now: replication, next: replication }
    }
}

/// Backlogs by replication factor, partition and member.
pub type Backlogs = BTreeMap<(usize, PartitionId, NodeId), Backlog>;

/// Partitions in which a member has the same backlog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Pending {
    replication: usize,
    member: NodeId,
    backlog: Backlog,
    partitions: BTreeSet<PartitionId>,
}

/// Consecutive epochs that have each concerned at most one keyspace, or only the partitions whose replica sets they changed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct ScopedEpochs {
    /// The epoch before them, which concerned all keyspaces and partitions.
    after: u64,
    /// The last of them. In any other epoch the record is void, so a command that begins an ordinary epoch need not clear it.
    until: u64,
    /// By keyspace id, the last of them that concerned it.
    keyspaces: BTreeMap<u32, u64>,
    /// The last of them that changed a replica set of each partition.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    partitions: BTreeMap<PartitionId, u64>,
    /// The highest epoch in `partitions`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_move: Option<u64>,
    /// The last of them that named no keyspace and no partition. It voids no ballot, but restarts the requests of all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_restart: Option<u64>,
}

/// The hand-over record of a placement.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Handover {
    pending: Vec<Pending>,
    /// By keyspace id. Overrides the keyspace's own record, which a node may know from another epoch.
    pub factors: BTreeMap<u32, Factor>,
    /// Nodes whose old disks an operator has declared lost.
    pub abandoned: BTreeSet<NodeId>,
    /// The epoch in which each member was last declared lost, even if it has returned since. From cluster version 5.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub given_up: BTreeMap<NodeId, u64>,
    /// Absent at cluster version 3. Older clients reject a placement with a further document, but ignore a further field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cluster_version: Option<u32>,
    /// The epoch that began with the latest change feed or unique index. A node proposes only once it has applied that change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracking_epoch: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    scoped: Option<ScopedEpochs>,
}

impl Handover {
    pub fn at_version(self, version: u32) -> Self {
        Self { cluster_version: (version > FIRST_VERSION).then_some(version), ..self }
    }

    pub fn cluster_version(&self) -> u32 {
        self.cluster_version.unwrap_or(FIRST_VERSION)
    }

    /// Records that the epoch after `epoch` concerns at most `keyspace`, and forgets the keyspaces that were removed.
    pub fn scope_next_epoch(&mut self, epoch: u64, keyspace: Option<u32>, is_removed: impl Fn(u32) -> bool) {
        let scoped = self.extend_scoped(epoch, epoch + 1);
        scoped.keyspaces.retain(|id, _| !is_removed(*id));
        match keyspace {
            Some(keyspace) => _ = scoped.keyspaces.insert(keyspace, epoch + 1),
            None => scoped.last_restart = Some(epoch + 1),
        }
    }

    /// Records that the epochs after `epoch`, up to `until`, have changed only the replica sets of these partitions.
    pub fn scope_epochs_to(&mut self, epoch: u64, until: u64, partitions: &[PartitionId]) {
        let scoped = self.extend_scoped(epoch, until);
        if partitions.is_empty() {
            // The owners have changed, which matters to a later keyspace with fewer replicas.
            scoped.last_restart = Some(until);
        }
        for partition in partitions {
            scoped.partitions.insert(*partition, until);
            scoped.last_move = Some(until);
        }
    }

    fn extend_scoped(&mut self, epoch: u64, until: u64) -> &mut ScopedEpochs {
        let earlier = self.scoped.take().filter(|scoped| scoped.until == epoch);
        let scoped = earlier.unwrap_or(ScopedEpochs { after: epoch, ..ScopedEpochs::default() });
        self.scoped.insert(ScopedEpochs { until, ..scoped })
    }

    fn scoped_until(&self, epoch: u64) -> Option<&ScopedEpochs> {
        self.scoped.as_ref().filter(|scoped| scoped.until == epoch)
    }

    /// The last epoch up to `epoch` that concerned a partition of a keyspace.
    pub(crate) fn last_fence(&self, epoch: u64, keyspace: u32, partition: PartitionId) -> u64 {
        let Some(scoped) = self.scoped_until(epoch) else { return epoch };
        scoped.keyspaces.get(&keyspace).max(scoped.partitions.get(&partition)).copied().unwrap_or(scoped.after)
    }

    /// The last epoch up to `epoch` that concerned all keyspaces and partitions.
    pub(crate) fn last_full_fence(&self, epoch: u64) -> u64 {
        self.scoped_until(epoch).map_or(epoch, |scoped| scoped.after)
    }

    /// The last epoch up to `epoch` that may have changed a replica set.
    pub(crate) fn last_set_change(&self, epoch: u64) -> u64 {
        self.scoped_until(epoch).map_or(epoch, |scoped| scoped.last_move.unwrap_or(scoped.after))
    }

    /// The last epoch up to `epoch` that was not limited to another keyspace.
    pub(crate) fn last_change_of(&self, epoch: u64, keyspace: u32) -> u64 {
        let Some(scoped) = self.scoped_until(epoch) else { return epoch };
        let own = scoped.keyspaces.get(&keyspace).copied();
        own.max(scoped.last_move).max(scoped.last_restart).unwrap_or(scoped.after)
    }

    pub fn is_resizing(&self) -> bool {
        self.factors.values().any(|factor| factor.now != factor.next)
    }

    /// The backlogs in one replica set.
    pub(crate) fn of_set(&self, replication: usize, partition: PartitionId) -> BTreeMap<NodeId, Backlog> {
        let is_it = |pending: &&Pending| pending.replication == replication && pending.partitions.contains(&partition);
        self.pending.iter().filter(is_it).map(|pending| (pending.member, pending.backlog.clone())).collect()
    }

    /// The partitions that each pending source must still hand over.
    pub fn sources(&self) -> BTreeMap<NodeId, BTreeSet<PartitionId>> {
        let mut sources: BTreeMap<NodeId, BTreeSet<PartitionId>> = BTreeMap::new();
        for Pending { backlog, partitions, .. } in &self.pending {
            backlog.sources.iter().for_each(|source| sources.entry(*source).or_default().extend(partitions));
        }
        sources
    }

    pub fn backlogs(&self) -> Backlogs {
        let mut all = Backlogs::new();
        for Pending { replication, member, backlog, partitions } in &self.pending {
            all.extend(partitions.iter().map(|partition| ((*replication, *partition, *member), backlog.clone())));
        }
        all
    }

    /// Replaces all backlogs, dropping abandoned sources and backlogs with no source left.
    pub fn set_backlogs(&mut self, backlogs: Backlogs) {
        let mut groups: BTreeMap<_, BTreeSet<PartitionId>> = BTreeMap::new();
        for ((replication, partition, member), mut backlog) in backlogs {
            backlog.sources.retain(|source| !self.abandoned.contains(source));
            if !backlog.sources.is_empty() {
                groups.entry((replication, member, backlog)).or_default().insert(partition);
            }
        }
        let pending =
            |((replication, member, backlog), partitions)| Pending { replication, member, backlog, partitions };
        self.pending = groups.into_iter().map(pending).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scoped_epoch_fences_one_keyspace_and_an_ordinary_one_all() {
        let fences = |handover: &Handover, epoch| [1, 2, 3].map(|id| handover.last_fence(epoch, id, PartitionId(0)));
        let mut handover = Handover::default();
        handover.scope_next_epoch(7, Some(2), |_| false);
        handover.scope_next_epoch(8, None, |_| false);
        assert_eq!(fences(&handover, 9), [7, 8, 7]);
        assert_eq!(fences(&handover, 10), [10, 10, 10]);
        handover.scope_next_epoch(10, Some(3), |_| false);
        assert_eq!(fences(&handover, 11), [10, 10, 11]);
    }

    #[test]
    fn only_an_epoch_of_another_keyspace_changes_nothing_for_a_keyspace() {
        let changes = |handover: &Handover, epoch| [1, 2].map(|id| handover.last_change_of(epoch, id));
        let mut handover = Handover::default();
        handover.scope_next_epoch(7, Some(2), |_| false);
        assert_eq!(changes(&handover, 8), [7, 8]);
        handover.scope_next_epoch(8, None, |_| false);
        assert_eq!(changes(&handover, 9), [9, 9]);
        handover.scope_epochs_to(9, 10, &[PartitionId(0)]);
        handover.scope_next_epoch(10, Some(1), |_| false);
        assert_eq!(changes(&handover, 11), [11, 10]);
        assert_eq!(changes(&handover, 12), [12, 12]);
        handover.scope_epochs_to(11, 12, &[]);
        assert_eq!(changes(&handover, 12), [12, 12]);
    }

    #[test]
    fn a_move_fences_its_partitions_in_every_keyspace_and_is_no_full_fence() {
        let fences = |handover: &Handover, id| [0, 1, 2].map(|number| handover.last_fence(11, id, PartitionId(number)));
        let mut handover = Handover::default();
        handover.scope_epochs_to(7, 9, &[PartitionId(0)]);
        handover.scope_next_epoch(9, Some(2), |_| false);
        assert_eq!(handover.last_set_change(10), 9);
        handover.scope_epochs_to(10, 11, &[PartitionId(1)]);
        assert_eq!(fences(&handover, 1), [9, 11, 7]);
        assert_eq!(fences(&handover, 2), [10, 11, 10]);
        assert_eq!([handover.last_full_fence(11), handover.last_set_change(11)], [7, 11]);
        assert_eq!([handover.last_full_fence(12), handover.last_set_change(12)], [12, 12]);
    }
}
