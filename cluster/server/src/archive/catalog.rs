//! The names of objects, and the backups that one listing shows.
//!
//! ```text
//!   parts/CLUSTER/NUMBER-ID-NODE-NODES-CHECKSUM.json    the index of a node's part; written first
//!   chunks/CLUSTER/NODE/ORIGIN-CHECKSUM                 a piece of a file; ORIGIN is the backup that first needed it
//!   parts/CLUSTER/NUMBER-ID-NODE-NODES-CHECKSUM.done    empty; written once every chunk is verified
//! ```
//!
//! A backup is complete when NODES parts are done. The marker of a degraded backup ends in `.degraded` instead.
//! A restored cluster has a new id, so it never touches the backups that it came from.
//! Objects with other names are ignored.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_world::NodeId;

use super::error::Error;
use super::store::Store;

/// One node's part of a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    pub(crate) cluster: u64,
    pub(crate) number: u32,
    /// Tells backups with the same number apart.
    pub(crate) id: u64,
    /// Whose part it is.
    pub node: NodeId,
    /// How many nodes took part in the backup.
    pub(crate) nodes: usize,
    /// Of its index.
    pub(crate) checksum: String,
    pub(crate) is_done: bool,
    pub(crate) is_degraded: bool,
}

impl Part {
    fn stem(&self) -> String {
        let Self { cluster, number, id, node, nodes, checksum, .. } = self;
        format!("parts/{cluster:016x}/{number:010}-{id:016x}-{node}-{nodes}-{checksum}")
    }

    pub(crate) fn index_name(&self) -> String {
        format!("{}.json", self.stem())
    }

    pub(crate) fn marker_name(&self) -> String {
        format!("{}.{}", self.stem(), if self.is_degraded { "degraded" } else { "done" })
    }

    pub(crate) fn chunk_prefix(&self) -> String {
        format!("chunks/{:016x}/{}/", self.cluster, self.node)
    }

    pub(crate) fn chunk_name(&self, origin: u32, checksum: &str) -> String {
        format!("{}{origin:010}-{checksum}", self.chunk_prefix())
    }

    /// The origin in the name of a chunk of this node.
    pub(crate) fn chunk_origin(&self, name: &str) -> Option<u32> {
        name.strip_prefix(&self.chunk_prefix())?.split_once('-')?.0.parse().ok()
    }

    fn parse(name: &str, names: &BTreeSet<String>) -> Option<Self> {
        let stem = name.strip_suffix(".json")?;
        let fields: Vec<&str> = stem.split(['/', '-']).collect();
        let [_, cluster, number, id, node, nodes, checksum] = fields[..] else { return None };
        let is_degraded = names.contains(&format!("{stem}.degraded"));
        let part = Self {
            cluster: u64::from_str_radix(cluster, 16).ok()?,
            number: number.parse().ok()?,
            id: u64::from_str_radix(id, 16).ok()?,
            node: node.parse().ok()?,
            nodes: nodes.parse().ok()?,
            checksum: checksum.to_string(),
            is_done: is_degraded || names.contains(&format!("{stem}.done")),
            is_degraded,
        };
        (part.nodes > 0 && part.stem() == stem).then_some(part)
    }
}

/// A cluster backup of which the store has something.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct StoredBackup {
    /// The id of its cluster.
    pub cluster: u64,
    /// Its number.
    pub number: u32,
    /// The id of its manifest.
    pub id: u64,
    /// How many nodes took part.
    pub nodes: usize,
    /// The parts that are done.
    pub parts: BTreeMap<NodeId, Part>,
}

impl StoredBackup {
    /// Whether every node has uploaded its part.
    pub fn is_complete(&self) -> bool {
        self.parts.len() == self.nodes
    }

    /// Whether most replicas of some partition were left out, or had lost their disks.
    pub fn is_degraded(&self) -> bool {
        self.parts.values().any(|part| part.is_degraded)
    }
}

/// The parts in a store, ordered by cluster and number.
#[derive(Debug)]
pub struct Catalog {
    pub(crate) parts: Vec<Part>,
}

impl Catalog {
    /// Lists the parts of one cluster, or of all.
    pub async fn read(store: &dyn Store, cluster: Option<u64>) -> Result<Self, Error> {
        let prefix = cluster.map_or("parts/".to_string(), |cluster| format!("parts/{cluster:016x}/"));
        Ok(Self::of_names(&store.list(&prefix).await?.into_iter().map(|object| object.name).collect()))
    }

    fn of_names(names: &BTreeSet<String>) -> Self {
        Self { parts: names.iter().filter_map(|name| Part::parse(name, names)).collect() }
    }

    /// The backups, in the same order.
    pub fn backups(&self) -> Vec<StoredBackup> {
        let key = |part: &Part| (part.cluster, part.number, part.id);
        let backup = |parts: &[Part]| {
            let Part { cluster, number, id, nodes, .. } = parts[0];
            let parts = parts.iter().filter(|part| part.is_done).map(|part| (part.node, part.clone())).collect();
            StoredBackup { cluster, number, id, nodes, parts }
        };
        self.parts.chunk_by(|one, other| key(one) == key(other)).map(backup).collect()
    }

    /// The complete backups, in the same order.
    pub fn complete(&self) -> Vec<StoredBackup> {
        self.backups().into_iter().filter(StoredBackup::is_complete).collect()
    }

    pub(crate) fn parts_of(&self, node: NodeId) -> impl DoubleEndedIterator<Item = &Part> {
        self.parts.iter().filter(move |part| part.node == node)
    }

    pub(crate) fn last_done(&self, node: NodeId) -> Option<&Part> {
        self.parts_of(node).rfind(|part| part.is_done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_complete_only_with_an_index_and_a_marker_of_each_node_under_one_id() {
        let is_complete = |last: [&str; 2]| {
            let names = ["1-n1-2-aa.json", "1-n1-2-aa.done"].into_iter().chain(last);
            let names = names.map(|name| format!("parts/00000000000000ff/0000000007-000000000000000{name}"));
            !Catalog::of_names(&names.collect()).complete().is_empty()
        };
        assert!(is_complete(["1-n2-2-bb.json", "1-n2-2-bb.done"]));
        assert!(!is_complete(["1-n2-2-bb.json", "1-n2-2-cc.done"]));
        assert!(!is_complete(["2-n2-2-bb.json", "2-n2-2-bb.done"]));
        assert!(!is_complete(["1-n1-2-bb.json", "1-n1-2-bb.done"]));
        assert!(!is_complete(["2-n2-0-bb.json", "notes.json"]));
    }
}
