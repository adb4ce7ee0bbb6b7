//! Which partitions of which keyspaces can reach their default consistency level with a given set of nodes.
//!
//! ```text
//!   placement, keyspaces ─▶ one Demand per replication factor and level ─▶ able nodes ─▶ Shortfall: keyspaces, partitions
//! ```
//!
//! Pure. The rules are those of real requests (`quorum.rs`), so moves, rebuilds and data centres count as they do for clients.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::{Counted, Level, majority, wanted};
use crate::metadata::{Conflict, Keyspaces};
use crate::ring::{PartitionId, Placement};
use crate::world::NodeId;

/// How many keyspaces a message names.
const NAMES_MAX: usize = 3;

/// What the requests to some keyspaces need of the replicas.
#[derive(Debug, Clone)]
pub struct Demand {
    placement: Placement,
    level: Level,
    is_read: bool,
    /// Empty for the default keyspace, which has a demand of its own.
    keyspaces: Vec<String>,
}

/// Partitions that cannot reach a consistency level. It displays as a sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Shortfall {
    /// The affected named keyspaces; empty for the default keyspace.
    pub keyspaces: Vec<String>,
    /// The affected partitions of each.
    pub partitions: usize,
    /// All partitions of each.
    pub partitions_total: u32,
    /// The level that they cannot reach.
    pub level: Level,
    /// Whether it is the level of reads, rather than of writes.
    pub is_read: bool,
}

impl Demand {
    /// The demands of writes: that of the default keyspace, whose placement is `placement`, and then those of the named keyspaces.
    pub fn of_writes(placement: &Placement, keyspaces: &Keyspaces) -> Vec<Self> {
        let default =
            Self { placement: placement.clone(), level: Level::Quorum, is_read: false, keyspaces: Vec::new() };
        std::iter::once(default).chain(Self::of_named(placement, keyspaces, false)).collect()
    }

    /// The demands of reads, in the keyspaces whose read level differs from their write level.
    pub fn of_reads(placement: &Placement, keyspaces: &Keyspaces) -> Vec<Self> {
        Self::of_named(placement, keyspaces, true)
    }

    fn of_named(placement: &Placement, keyspaces: &Keyspaces, is_read: bool) -> Vec<Self> {
        let mut demands = Vec::new();
        for (factor, group) in placement.groups(keyspaces.numbers()) {
            let mut by_level: BTreeMap<u32, (Level, Vec<String>)> = BTreeMap::new();
            for name in group.keyspaces.iter().filter_map(|id| keyspaces.name_of(*id)) {
                let Some(keyspace) = keyspaces.get(name) else { continue };
                let level_of = |text: &str| effective(text.parse().unwrap_or_default(), keyspace.conflict, factor.now);
                let (read, write) = (level_of(&keyspace.read), level_of(&keyspace.write));
                if !is_read || read != write {
                    let level = if is_read { read } else { write };
                    by_level.entry(level.to_wire()).or_insert((level, Vec::new())).1.push(name.to_string());
                }
            }
            let demand = |(level, keyspaces)| Self { placement: group.placement.clone(), level, is_read, keyspaces };
            demands.extend(by_level.into_values().map(demand));
        }
        demands
    }

    /// What clients in any data centre would lack if only the nodes in `able` responded.
    pub fn shortfall(&self, able: &BTreeSet<NodeId>) -> Option<Shortfall> {
        let is_local = self.level == Level::LocalQuorum;
        let centre = |node: NodeId| if is_local { self.placement.data_centre_of(node) } else { "" };
        let coordinators: BTreeMap<_, _> = self.placement.members().iter().map(|node| (centre(*node), *node)).collect();
        let is_met = |partition: &_| coordinators.values().all(|node| self.is_met(*partition, *node, able));
        self.short_of(self.placement.all().filter(|partition| !is_met(partition)).count())
    }

    /// The named keyspaces that it concerns; none for the default keyspace.
    pub fn keyspaces(&self) -> &[String] {
        &self.keyspaces
    }

    /// The replicas of each of their keys.
    pub fn replication(&self) -> usize {
        self.placement.replication().min(self.placement.members().len())
    }

    pub(super) fn placement(&self) -> &Placement {
        &self.placement
    }

    /// The shortfall of this many partitions, if there are any.
    pub(super) fn short_of(&self, partitions: usize) -> Option<Shortfall> {
        let Self { level, is_read, .. } = *self;
        let (keyspaces, partitions_total) = (self.keyspaces.clone(), self.placement.partitions());
        (partitions > 0).then_some(Shortfall { keyspaces, partitions, partitions_total, level, is_read })
    }

    /// Whether a request through `coordinator` reaches its level. A level that the placement can never provide, such as a local quorum
    /// in a data centre without replicas, is a matter of configuration and counts as met.
    pub(super) fn is_met(&self, partition: PartitionId, coordinator: NodeId, able: &BTreeSet<NodeId>) -> bool {
        let (placement, level) = (&self.placement, self.level);
        let Ok((_, required)) = wanted(placement, placement.replicas(partition), level, coordinator) else {
            return true;
        };
        let Ok(counted) = Counted::of(placement, partition, level, coordinator) else { return true };
        let is_able = |node| able.contains(&node);
        if self.is_read {
            return counted.is_read(is_able, required);
        }
        counted.quorum().is_written(counted.quorum().by_nodes(is_able), required)
    }
}

/// CASPaxos needs at least a majority of all replicas, whatever the keyspace's level.
fn effective(level: Level, conflict: Conflict, replication: usize) -> Level {
    let is_weak =
        level == Level::LocalQuorum || level.required(replication).is_ok_and(|asked| asked < majority(replication));
    if conflict == Conflict::Linearizable && is_weak { Level::Quorum } else { level }
}

impl fmt::Display for Shortfall {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { keyspaces, partitions, partitions_total, level, is_read } = self;
        write!(formatter, "{partitions} of {partitions_total} partitions ")?;
        if keyspaces.is_empty() {
            return formatter.write_str("have too few replicas for a quorum");
        }
        let names: Vec<String> =
            keyspaces.iter().take(NAMES_MAX).map(|name| format!("`{}`", name.escape_debug())).collect();
        write!(formatter, "of keyspace{} {}", if keyspaces.len() == 1 { "" } else { "s" }, names.join(", "))?;
        if keyspaces.len() > NAMES_MAX {
            write!(formatter, " and {} more", keyspaces.len() - NAMES_MAX)?;
        }
        write!(formatter, " have too few replicas for {} at {level}", if *is_read { "reads" } else { "writes" })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::metadata::Metadata;
    use crate::replica_set::NewDisk;

    fn placement(nodes: u16, replication: usize) -> Placement {
        Placement::new(1, &(1..=nodes).map(NodeId).collect::<Vec<_>>(), replication, 16).unwrap()
    }

    /// The shortfalls of a cluster that has one named keyspace with this record.
    fn shortfalls(placement: &Placement, record: serde_json::Value, able: &[u16]) -> Vec<String> {
        let metadata = Metadata::told([("keyspace/k".to_string(), record)].into()).unwrap();
        let demands = [Demand::of_writes, Demand::of_reads].map(|of| of(placement, metadata.keyspaces()));
        let able = able.iter().copied().map(NodeId).collect();
        demands.iter().flatten().filter_map(|demand| Some(demand.shortfall(&able)?.to_string())).collect()
    }

    #[test]
    fn each_keyspace_needs_its_own_levels_among_its_own_replicas() {
        let three = placement(3, 3);
        let said = |record, able: &[u16]| shortfalls(&three, record, able);
        assert!(said(json!({ "id": 2, "replication": 3 }), &[1, 3]).is_empty());
        let single = said(json!({ "id": 2, "replication": 1 }), &[1, 3]);
        let lost = three.owned_by(NodeId(2)).count();
        assert_eq!(
            single,
            [format!("{lost} of 16 partitions of keyspace `k` have too few replicas for writes at quorum")]
        );
        let reads_all = said(json!({ "id": 2, "replication": 3, "write": "one", "read": "all" }), &[1, 3]);
        assert_eq!(reads_all, ["16 of 16 partitions of keyspace `k` have too few replicas for reads at all"]);
        let weak = |conflict| json!({ "id": 2, "replication": 3, "write": "one", "read": "one", "conflict": conflict });
        assert_eq!(said(weak("lww"), &[1]), ["16 of 16 partitions have too few replicas for a quorum"]);
        assert_eq!(said(weak("linearizable"), &[1]).len(), 2);
    }

    #[test]
    fn a_disk_that_is_being_rebuilt_completes_no_quorum() {
        let rebuilding = placement(3, 3).with_new_disks([(NodeId(3), NewDisk { disk: 9, instead_of: 8 })].into());
        let count = |able: &[u16]| shortfalls(&rebuilding, json!({ "id": 2, "replication": 3 }), able).len();
        assert_eq!((count(&[1, 2]), count(&[1, 3])), (0, 2));
    }

    #[test]
    fn a_local_quorum_must_be_left_in_every_data_centre() {
        let zones = (1..=6).map(|node| (NodeId(node), format!("{}/{node}", if node <= 3 { "eu" } else { "us" })));
        let placement = placement(6, 6).in_zones(zones.collect()).unwrap();
        let record = json!({ "id": 2, "replication": 6, "write": "local_quorum", "read": "local_quorum" });
        let count = |able: &[u16]| shortfalls(&placement, record.clone(), able).len();
        assert_eq!((count(&[1, 2, 4, 5]), count(&[1, 2, 3, 4])), (0, 1));
    }
}
