//! Where a pool sends a request: to the first replica of its key that is up, which in a linearizable keyspace is also its proposer.
//!
//! Only nodes in a data centre of the pool's seeds are used, because the coordinator decides what `local_quorum` means.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_metadata::ring::{Placement, has_partitioner};
use stormglass_metadata::{Conflict, Metadata, partitioner_of};
use stormglass_world::NodeId;

/// A copy of the placement. It may be outdated, because any node can coordinate any request.
#[derive(Debug, Clone, Default)]
pub(super) struct Routes {
    /// By keyspace name, which is empty for the default keyspace.
    placements: BTreeMap<String, Placement>,
    /// The keyspaces whose writes may have request numbers.
    numbered: BTreeSet<String>,
    /// The nodes that may coordinate.
    pub(super) nodes: Vec<NodeId>,
}

/// Where the keys of a named keyspace are. `None` also if this build lacks its partitioner.
pub(crate) fn placement_of(metadata: &Metadata, name: &str) -> Option<Placement> {
    let catalog = metadata.keyspaces();
    let keyspace = catalog.get(name)?;
    let partitioner = partitioner_of(&catalog.kind(name), catalog.model(name));
    if partitioner.is_none() && has_partitioner(keyspace.id) {
        return None;
    }
    let placement = metadata.placement()?.of_keyspace(keyspace.id, keyspace.replication).ok()?;
    Some(placement.partitioned_by(partitioner))
}

impl Routes {
    pub(super) fn of_seeds(seeds: &[NodeId]) -> Self {
        Self { nodes: seeds.to_vec(), ..Self::default() }
    }

    /// `before` are the nodes that were used so far. They stand for the data centre of a seed that has left the cluster.
    pub(super) fn of(metadata: &Metadata, seeds: &[NodeId], before: &[NodeId]) -> Self {
        let Some(placement) = metadata.placement() else { return Self::of_seeds(seeds) };
        let known: Vec<NodeId> =
            seeds.iter().chain(before).copied().filter(|node| placement.members().contains(node)).collect();
        let known = if known.is_empty() { seeds } else { &known };
        let is_near = |node: &&NodeId| known.iter().any(|other| placement.is_near(**node, *other));
        let nodes: Vec<NodeId> = placement.members().iter().filter(is_near).copied().collect();
        let catalog = metadata.keyspaces();
        let named = catalog.names().filter_map(|name| Some((name.to_string(), placement_of(metadata, name)?)));
        let mut placements: BTreeMap<String, Placement> = named.collect();
        let is_linearizable =
            |name: &&str| catalog.get(name).is_some_and(|keyspace| keyspace.conflict == Conflict::Linearizable);
        let names = catalog.names();
        let numbered = names.filter(is_linearizable).map(str::to_string).collect();
        placements.insert(String::new(), placement);
        Self { placements, numbered, nodes: if nodes.is_empty() { seeds.to_vec() } else { nodes } }
    }

    pub(super) fn numbers_writes(&self, keyspace: &str) -> bool {
        self.numbered.contains(keyspace)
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
