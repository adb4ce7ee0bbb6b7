//! Where a pool sends a request: to the first replica of its key that is up, which in a linearizable keyspace is also its proposer.
//!
//! Only nodes in a data centre of the pool's seeds are used, because the coordinator decides what `local_quorum` means.

use std::collections::BTreeMap;

use crate::kinds;
use crate::metadata::Metadata;
use crate::ring::Placement;
use crate::world::NodeId;

/// A copy of the placement. It may be outdated, because any node can coordinate any request.
#[derive(Debug, Default)]
pub(super) struct Routes {
    /// By keyspace name, which is empty for the default keyspace.
    placements: BTreeMap<String, Placement>,
    /// The nodes that may coordinate.
    pub(super) nodes: Vec<NodeId>,
}

impl Routes {
    pub(super) fn of_seeds(seeds: &[NodeId]) -> Self {
        Self { placements: BTreeMap::new(), nodes: seeds.to_vec() }
    }

    pub(super) fn of(metadata: &Metadata, seeds: &[NodeId]) -> Self {
        let Some(placement) = metadata.placement() else { return Self::of_seeds(seeds) };
        let is_near = |node: &&NodeId| seeds.iter().any(|seed| placement.is_near(**node, *seed));
        let nodes: Vec<NodeId> = placement.members().iter().filter(is_near).copied().collect();
        let catalog = metadata.keyspaces();
        let named = catalog.names().filter_map(|name| {
            let keyspace = catalog.get(name)?;
            let model = kinds::model_of(&catalog.kind(name), catalog.model(name), &[])?;
            let placement = placement.of_keyspace(keyspace.id, keyspace.replication).ok()?;
            Some((name.to_string(), placement.partitioned_by(model.partitioner())))
        });
        let mut placements: BTreeMap<String, Placement> = named.collect();
        placements.insert(String::new(), placement);
        Self { placements, nodes: if nodes.is_empty() { seeds.to_vec() } else { nodes } }
    }

    pub(super) fn knows(&self, keyspace: &str) -> bool {
        self.placements.contains_key(keyspace)
    }

    /// The nodes in the order in which to try them: the key's replicas, then all from a place that `turn` selects.
    pub(super) fn candidates(&self, keyspace: &str, key: Option<&[u8]>, turn: usize) -> impl Iterator<Item = NodeId> {
        let placement = self.placements.get(keyspace);
        let replicas =
            placement.zip(key).map_or(&[][..], |(placement, key)| placement.replicas(placement.partition_of(key)));
        let (before, after) = self.nodes.split_at(turn % self.nodes.len().max(1));
        replicas.iter().filter(|node| self.nodes.contains(node)).chain(after).chain(before).copied()
    }
}
