//! Chooses the replication factor of the transaction records.
//!
//! A transaction must survive any node or zone that its keys survive. A factor cannot change while a node is down, so the records do
//! not wait for a keyspace with three replicas. Nor do they follow one whose factor puts half of the replicas into one zone.

use std::collections::BTreeSet;

use super::records::Conflict;
use super::rules::Rule;
use super::state::Metadata;
use crate::ring::{DATA_KEYSPACE, Placement, preference_lists};

/// The lowest factor that has a majority without one node.
const TOLERANT: usize = 3;

impl Metadata {
    /// `factor` gives the factor that counts for a keyspace, from its id and its present one.
    pub(super) fn record_factor(&self, factor: impl Fn(u32, usize) -> usize) -> usize {
        let Some(plan) = self.plan() else { return 1 };
        let catalog = self.keyspaces();
        let keyspaces = catalog.names().filter_map(|name| catalog.get(name));
        let linearizable = keyspaces.filter(|keyspace| keyspace.conflict == Conflict::Linearizable);
        let highest = linearizable.map(|keyspace| factor(keyspace.id, keyspace.replication)).max();
        let highest = highest.unwrap_or_else(|| factor(DATA_KEYSPACE, plan.replication));
        if !self.has_rule(Rule::TolerantRecords) {
            return highest;
        }
        let mut staying = plan.nodes.clone();
        staying.retain(|node| self.member(*node).is_ok_and(|member| !member.is_draining));
        let wanted = highest.max(TOLERANT);
        if wanted > staying.len() {
            return highest;
        }
        if wanted == TOLERANT || self.arrangement.zones.is_empty() {
            return wanted;
        }
        self.placement().and_then(|placement| highest_tolerant(wanted, &placement)).unwrap_or(wanted)
    }
}

/// The highest factor up to `wanted` at which every partition has a majority without any one zone.
fn highest_tolerant(wanted: usize, placement: &Placement) -> Option<usize> {
    let zones = placement.arrangement().zones;
    // A node that is receiving its first partitions owns none yet.
    let owners = placement.owners().iter().collect::<BTreeSet<_>>().len();
    (TOLERANT..=wanted.min(owners)).rev().find(|factor| {
        preference_lists(placement.owners(), placement.zones(), *factor).chunks(*factor).all(|replicas| {
            let in_zone = |zone| replicas.iter().filter(|node| zones.get(node) == Some(zone)).count();
            replicas.iter().filter_map(|node| zones.get(node)).all(|zone| 2 * in_zone(zone) < *factor)
        })
    })
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;

    #[test]
    fn records_survive_a_zone_whatever_the_highest_factor() {
        // One letter for the zone of each node.
        for (letters, wanted, chosen) in
            [("aabb", 4, None), ("abcabc", 4, Some(3)), ("abcabc", 5, Some(5)), ("aaabc", 5, Some(3))]
        {
            let nodes: Vec<NodeId> = (1..).map(NodeId).take(letters.len()).collect();
            let zones = nodes.iter().copied().zip(letters.chars().map(String::from)).collect();
            let placement = Placement::new(1, &nodes, 3, 16).unwrap().in_zones(zones).unwrap();
            assert_eq!(highest_tolerant(wanted, &placement), chosen, "{wanted} replicas in {letters}");
        }
    }
}
