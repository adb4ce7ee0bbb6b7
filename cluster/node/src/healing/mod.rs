//! The decisions of self-healing, as pure functions. `healer.rs` carries them out, and
//! `maintenance.rs` is the worker that scrubs tables and reclaims space; `docs/corruption.md` is the operator's view.
//!
//! ```text
//!   region     what a range of engine keys holds, and so where its contents come from
//!   sources    which replicas must be read
//! ```

mod healer;
mod maintenance;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use bytes::Bytes;

pub(crate) use self::healer::Healer;
pub(crate) use self::maintenance::Maintenance;
use crate::replica_set::{Configuration, Disk};
use crate::ring::PartitionId;
use crate::world::NodeId;

/// What the engine keys with one four-byte prefix hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content {
    /// The node's own records.
    System,
    /// The rows of a keyspace.
    Rows(u32),
    /// The index entries of a keyspace.
    IndexEntries(u32),
}

/// The region that contains `key`, and the first key after it. Keys in no region need no rebuild: they belong to dropped keyspaces,
/// or are CASPaxos promises that the new epoch has invalidated.
pub(crate) fn region(
    key: &[u8],
    layout: &BTreeMap<u32, Content>,
    partitions: u32,
) -> (Option<(Content, PartitionId)>, Option<Bytes>) {
    // An index separator can be shorter than any real key.
    let byte = |index: usize| key.get(index).copied().unwrap_or(0);
    let (prefix, partition) = (u32::from_be_bytes([0, 1, 2, 3].map(byte)), u16::from_be_bytes([4, 5].map(byte)));
    let first_key = |prefix: u32, partition: u64| {
        Bytes::copy_from_slice(&((u64::from(prefix) << 16) + partition).to_be_bytes()[2..])
    };
    let count = |content: &Content| if *content == Content::System { 1 } else { partitions };
    match layout.get(&prefix).filter(|content| u32::from(partition) < count(content)) {
        Some(content) => (Some((*content, PartitionId(partition))), Some(first_key(prefix, u64::from(partition) + 1))),
        None => (None, layout.keys().find(|next| **next > prefix).map(|next| first_key(*next, 0))),
    }
}

/// The other serving replicas that still have their disks, and whether together they hold every write that a majority acknowledged.
pub(crate) fn sources(configuration: &Configuration, own: NodeId) -> (Vec<NodeId>, bool) {
    let is_source =
        |disk: Disk| disk.node != own && configuration.serves(disk) && configuration.disk_of(disk.node) == Some(disk);
    let nodes = configuration.members().filter(|disk| is_source(*disk)).map(|disk| disk.node).collect();
    (nodes, configuration.is_filled(is_source))
}
