//! Which writes a backup covers when it leaves nodes out.
//!
//! A write that W replicas acknowledged is in the backup if fewer than W replicas of its partition are absent. A replica that is being
//! rebuilt, or that a partition is moving to, may lack any earlier write and does not count. An absent pending source may
//! hold writes below a majority.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use crate::machine::Keyspaces;
use crate::replica_set::majority;
use crate::ring::{PartitionId, Placement, PlacementError};

/// The coverage of the keyspaces that share a replication factor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Coverage {
    /// Their names; empty for the default keyspace.
    pub keyspaces: Vec<String>,
    /// Their replication factor.
    pub replication: usize,
    /// The backup has every surviving write that at least this many replicas acknowledged.
    pub write_replicas_min: usize,
    /// Partitions that have no complete replica in the backup.
    pub missing_partitions: Vec<PartitionId>,
    /// Whether most replicas of some partition were left out or being rebuilt. An older backup may then have acknowledged writes that this
    /// one lacks.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_degraded: bool,
}

impl Coverage {
    /// The coverage of all keyspaces.
    pub fn of_cluster(
        placement: &Placement,
        keyspaces: &Keyspaces,
        excluded: &BTreeSet<NodeId>,
    ) -> Result<Vec<Self>, PlacementError> {
        let mut names = BTreeMap::from([(placement.replication(), vec![String::new()])]);
        for (name, keyspace) in keyspaces.names().filter_map(|name| Some((name, keyspaces.get(name)?))) {
            names.entry(keyspace.replication).or_default().push(name.to_string());
        }
        let of = |(replication, names)| Ok(Self::of(&placement.of_keyspace(0, replication)?, names, excluded));
        names.into_iter().map(of).collect()
    }

    fn of(placement: &Placement, keyspaces: Vec<String>, excluded: &BTreeSet<NodeId>) -> Self {
        let replication = placement.replication();
        let mut coverage =
            Self { keyspaces, replication, write_replicas_min: 1, missing_partitions: Vec::new(), is_degraded: false };
        let is_absent =
            |node: NodeId| excluded.contains(&node) || placement.is_filling(node, placement.disk(node).number);
        for partition in placement.all() {
            let replicas = placement.replicas(partition);
            let absent = replicas.iter().filter(|node| is_absent(**node)).count();
            coverage.missing_partitions.extend((absent == replication).then_some(partition));
            coverage.is_degraded |= absent >= majority(replication);
            let set = placement.configuration(partition);
            // With every replica and pending source included, the backup has whatever survives.
            if replicas.iter().chain(&set.pending_sources()).any(|node| excluded.contains(node)) {
                let missed: BTreeSet<&NodeId> = set.backlogs().values().flat_map(|backlog| &backlog.missed).collect();
                // Majority writes never depend on a pending source.
                let with_missed = (absent + missed.len() + 1).min(majority(replication));
                coverage.write_replicas_min = coverage.write_replicas_min.max(absent + 1).max(with_missed);
            }
        }
        coverage
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { keyspaces, replication, write_replicas_min: min, missing_partitions, is_degraded } = self;
        match keyspaces.first().map_or("", String::as_str) {
            "" => write!(formatter, "the default keyspace")?,
            name => write!(formatter, "keyspace `{}`", name.escape_debug())?,
        }
        if keyspaces.len() > 1 {
            write!(formatter, " and {} more", keyspaces.len() - 1)?;
        }
        match missing_partitions.len() {
            0 if *min == 1 && *is_degraded => {
                write!(formatter, ": most replicas of some partitions were being rebuilt; NOT quorum")
            }
            0 if *min == 1 => write!(formatter, ": covers writes at every level"),
            0 => {
                let levels = if *min <= majority(*replication) { "quorum, all" } else { "all; NOT quorum" };
                write!(formatter, ": covers only writes acknowledged by {min} of {replication} replicas ({levels})")
            }
            count => write!(formatter, ": no replica of {count} partition(s) is in the backup"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica_set::NewDisk;

    fn of(replication: usize, excluded: &[u16], rebuilding: &[u16]) -> Coverage {
        let disks = rebuilding.iter().map(|node| (NodeId(*node), NewDisk { disk: 2, instead_of: 1 })).collect();
        let placement = Placement::new(1, &[1, 2, 3, 4].map(NodeId), replication, 8).unwrap().with_new_disks(disks);
        Coverage::of(&placement, Vec::new(), &excluded.iter().copied().map(NodeId).collect())
    }

    fn coverage(replication: usize, excluded: &[u16], rebuilding: &[u16]) -> (usize, usize) {
        let coverage = of(replication, excluded, rebuilding);
        (coverage.write_replicas_min, coverage.missing_partitions.len())
    }

    #[test]
    fn each_absent_replica_raises_the_covered_write_level() {
        assert_eq!(coverage(4, &[], &[]), (1, 0));
        assert_eq!(coverage(4, &[], &[1]), (1, 0));
        assert_eq!(coverage(4, &[2], &[]), (2, 0));
        assert_eq!(coverage(4, &[2], &[1]), (3, 0));
    }

    #[test]
    fn a_backup_is_degraded_if_most_replicas_of_a_partition_are_left_out_or_rebuilding() {
        assert!(!of(3, &[1], &[]).is_degraded && !of(3, &[], &[1]).is_degraded && !of(2, &[1], &[]).is_degraded);
        assert!(of(3, &[1, 2], &[]).is_degraded && of(3, &[1], &[2]).is_degraded && of(3, &[], &[1, 2]).is_degraded);
        assert!(of(3, &[], &[1, 2]).to_string().ends_with("NOT quorum"));
    }

    #[test]
    fn a_partition_without_a_complete_replica_is_missing() {
        assert_eq!(coverage(1, &[2], &[]), (2, 2));
        assert_eq!(coverage(1, &[], &[2]), (1, 2));
        assert_eq!(coverage(4, &[2, 3, 4], &[1]), (5, 8));
    }
}
