//! The replica sets of a placement: the disks that serve a partition, those that will, and those that must still hand it over.
//!
//! There is one set for each partition and replication factor.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_world::NodeId;

use super::{DATA_KEYSPACE, Placement};
use crate::Feature;
use crate::replica_set::{Configuration, Disk, NewDisk};
use crate::ring::{Factor, Handover, PartitionId};

/// Keyspaces that share their replica sets.
#[derive(Debug)]
pub struct KeyspaceGroup {
    /// The placement of one of the keyspaces.
    pub placement: Placement,
    pub keyspaces: BTreeSet<u32>,
}

impl Placement {
    /// A partition's replica set: its serving and next disks.
    pub fn configuration(&self, partition: PartitionId) -> Configuration {
        let replicas = self.replicas(partition);
        let next = self.next_replicas(partition).iter().map(|node| self.disk(*node));
        let configuration = if self.is_moving() || self.new_disks.values().any(|new| new.instead_of != 0) {
            let serving = replicas.iter().map(|node| match self.new_disks.get(node) {
                Some(NewDisk { instead_of, .. }) if *instead_of != 0 => Disk { node: *node, number: *instead_of },
                _ => self.disk(*node),
            });
            Configuration::joint(self.epoch, serving.collect(), next.collect())
        } else {
            Configuration::stable(self.epoch, next.collect())
        };
        let backlogs = self.handover().map(|handover| handover.of_set(self.replication, partition));
        configuration.expect("replicas are distinct nodes").with_backlogs(backlogs.unwrap_or_default())
    }

    /// `None` before cluster version 3.
    pub fn handover(&self) -> Option<&Handover> {
        self.handover.as_deref()
    }

    /// The epoch of a partition's CASPaxos ballots in this keyspace: the last that concerned it. Promises and votes of earlier ones are void.
    pub fn ballot_epoch(&self, partition: PartitionId) -> u64 {
        self.handover().map_or(self.epoch, |handover| handover.last_fence(self.epoch, self.keyspace, partition))
    }

    /// The ballot epoch of a key's partition.
    pub fn ballot_epoch_of(&self, key: &[u8]) -> u64 {
        self.ballot_epoch(self.partition_of(key))
    }

    /// The last epoch that concerned all keyspaces and partitions.
    pub fn cluster_wide_epoch(&self) -> u64 {
        self.handover().map_or(self.epoch, |handover| handover.last_full_fence(self.epoch))
    }

    /// An epoch since which no replica set has changed.
    pub fn replica_set_epoch(&self) -> u64 {
        self.handover().map_or(self.epoch, |handover| handover.last_set_change(self.epoch))
    }

    /// An epoch after which all have been limited to other keyspaces than this one.
    pub fn unchanged_since(&self, keyspace: u32) -> u64 {
        self.handover().map_or(self.epoch, |handover| handover.last_change_of(self.epoch, keyspace))
    }

    /// Whether the cluster had a feature in this placement's epoch.
    pub fn supports(&self, feature: Feature) -> bool {
        self.handover().is_some_and(|handover| feature.is_in(handover.cluster_version()))
    }

    /// Nodes that may hold the only copy of a write, with the partitions that they must still hand over, in any keyspace.
    pub fn pending_sources(&self) -> BTreeMap<NodeId, BTreeSet<PartitionId>> {
        self.handover().map(Handover::sources).unwrap_or_default()
    }

    /// Whether a replica of the partition has a pending source.
    pub fn has_backlog(&self, partition: PartitionId) -> bool {
        self.handover().is_some_and(|handover| !handover.of_set(self.replication, partition).is_empty())
    }

    /// Whether a node must keep its rows of a partition.
    pub fn is_retained_by(&self, partition: PartitionId, node: NodeId) -> bool {
        self.concerned(partition).contains(&node) || self.configuration(partition).pending_sources().contains(&node)
    }

    /// The factor in this epoch of a keyspace whose record says `replication`.
    pub(super) fn factor_of(&self, keyspace: u32, replication: usize) -> Factor {
        let changed = self.handover().and_then(|handover| handover.factors.get(&keyspace));
        changed.copied().unwrap_or(Factor::stable(replication))
    }

    /// Groups the default and named keyspaces, given as (id, replication factor), by replica sets. A keyspace that needs more nodes
    /// than this placement has belongs to a later epoch, and is omitted.
    pub fn groups(&self, named: impl Iterator<Item = (u32, usize)>) -> BTreeMap<Factor, KeyspaceGroup> {
        let mut ids: BTreeMap<Factor, BTreeSet<u32>> = BTreeMap::new();
        for (keyspace, replication) in named.chain([(DATA_KEYSPACE, self.replication)]) {
            ids.entry(self.factor_of(keyspace, replication)).or_default().insert(keyspace);
        }
        let group = |(factor, keyspaces): (Factor, BTreeSet<u32>)| {
            let placement = self.of_keyspace(*keyspaces.first()?, factor.now).ok()?;
            Some((factor, KeyspaceGroup { placement, keyspaces }))
        };
        ids.into_iter().filter_map(group).collect()
    }
}
