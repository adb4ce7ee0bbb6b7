//! The highest committed log index that each disk has acknowledged. A disk whose log ends before it was rolled back. No I/O.
//!
//! ```text
//!   leader ── heartbeat: all disks ──▶ voters, which store them ── vote: all disks ──▶ the next leader
//!          ── every request: the receiver's disk ──▶ a member, which checks its log before it accepts entries
//! ```
//!
//! Raft forgets a match index when the leader changes or the disk leaves the membership. These indexes outlast both. They are kept
//! outside the log, because an entry that recorded acknowledgements would itself be acknowledged.

use std::collections::BTreeMap;

use stormglass_protocol::wire::{Acknowledgement, Acknowledgements};
use stormglass_world::NodeId;

/// Disks remembered per node. A replaced disk can return until a replacement is rebuilt.
const DISKS_MAX: usize = 8;

/// Heartbeats carry all indexes for this many ticks after a change, and afterwards at this interval.
const REPEAT_TICKS: u32 = 10;
const REFRESH_TICKS: u32 = 50;

/// See the module docs.
#[derive(Debug, Default)]
pub(super) struct Acknowledged {
    cluster: u64,
    /// By node and disk.
    indexes: BTreeMap<NodeId, BTreeMap<u64, u64>>,
    is_unsaved: bool,
    quiet_ticks: u32,
}

impl Acknowledged {
    pub(super) fn from_stored(stored: &Acknowledgements) -> Self {
        let mut loaded = Self { cluster: stored.cluster, ..Self::default() };
        stored.entries().for_each(|(node, disk, index)| loaded.raise(stored.cluster, (node, disk), index));
        Self { is_unsaved: false, ..loaded }
    }

    /// Records an acknowledgement. A recovered cluster has a new log, so another cluster id discards all earlier ones.
    pub(super) fn raise(&mut self, cluster: u64, (node, disk): (NodeId, u64), index: u64) {
        if cluster != self.cluster {
            *self = Self { cluster, ..Self::default() };
        }
        let disks = self.indexes.entry(node).or_default();
        if index <= disks.get(&disk).copied().unwrap_or(0) {
            return;
        }
        disks.insert(disk, index);
        if disks.len() > DISKS_MAX {
            let oldest = disks.iter().min_by_key(|(_, index)| **index).map(|(disk, _)| *disk);
            disks.retain(|disk, _| Some(*disk) != oldest);
        }
        if disks.contains_key(&disk) {
            (self.is_unsaved, self.quiet_ticks) = (true, 0);
        }
    }

    /// Advances time, and forgets removed nodes.
    pub(super) fn tick(&mut self, is_member: impl Fn(NodeId) -> bool) {
        self.quiet_ticks = self.quiet_ticks.wrapping_add(1);
        self.indexes.retain(|node, _| is_member(*node));
    }

    /// Whether this tick's heartbeats to voters carry all indexes.
    pub(super) fn is_due(&self) -> bool {
        self.quiet_ticks < REPEAT_TICKS || self.quiet_ticks.is_multiple_of(REFRESH_TICKS)
    }

    pub(super) fn of_all(&self) -> Acknowledgements {
        let of_node = |(&node, disks): (&NodeId, &BTreeMap<u64, u64>)| {
            disks.iter().map(|(disk, index)| Acknowledgement::new(node, *disk, *index)).collect::<Vec<_>>()
        };
        Acknowledgements {
            cluster: self.cluster,
            disks: self.indexes.iter().flat_map(of_node).collect(),
            ..Default::default()
        }
    }

    pub(super) fn of_disk(&self, node: NodeId, disk: u64) -> Acknowledgements {
        let index = self.indexes.get(&node).and_then(|disks| disks.get(&disk));
        let disks = index.map(|index| Acknowledgement::new(node, disk, *index)).into_iter().collect();
        Acknowledgements { cluster: self.cluster, disks, ..Default::default() }
    }

    /// All indexes, if any has risen since the last call.
    pub(super) fn take_unsaved(&mut self) -> Option<Acknowledgements> {
        std::mem::take(&mut self.is_unsaved).then(|| self.of_all())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: NodeId = NodeId(1);

    fn entries(acknowledgements: &Acknowledgements) -> Vec<(NodeId, u64, u64)> {
        acknowledgements.entries().collect()
    }

    #[test]
    fn an_index_only_rises_and_survives_a_restart_and_a_replacement() {
        let mut known = Acknowledged::default();
        known.raise(51, (N1, 7), 40);
        known.raise(51, (N1, 12), 45);
        let mut known = Acknowledged::from_stored(&known.take_unsaved().unwrap());
        known.raise(51, (N1, 7), 30);
        assert_eq!(entries(&known.of_disk(N1, 7)), [(N1, 7, 40)]);
        assert_eq!(known.take_unsaved(), None);
    }

    #[test]
    fn other_clusters_removed_nodes_and_the_oldest_disks_are_forgotten() {
        let mut known = Acknowledged::default();
        (1..=20).for_each(|disk| known.raise(51, (N1, disk), disk));
        let kept: Vec<_> = (13..=20).map(|disk| (N1, disk, disk)).collect();
        assert_eq!(entries(&known.take_unsaved().unwrap()), kept);
        known.raise(51, (N1, 1), 1);
        assert_eq!(known.take_unsaved(), None);
        known.raise(87, (N1, 20), 3);
        assert_eq!(entries(&known.of_all()), [(N1, 20, 3)]);
        known.tick(|_| false);
        assert_eq!(entries(&known.of_all()), []);
    }

    #[test]
    fn unchanged_indexes_are_rarely_sent() {
        let mut known = Acknowledged::default();
        let due = (0..501).filter(|_| {
            known.tick(|_| true);
            known.raise(51, (N1, 7), 40);
            known.is_due()
        });
        assert_eq!(due.count(), 20);
    }
}
