//! Hand-over: a change may end before every old member has been read. The unread members are tracked as pending sources.
//!
//! ```text
//!   epoch 2   {A B C} ─▶ {B C D}    A is down; D reads B and C, which have every majority write
//!   epoch 3   {B C D}, D lacks A    A is a pending source: it keeps its rows, and D counts in no read that needs them
//!   epoch 4   {B C D}               A returned and D read it; A deletes its rows
//! ```

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;
use xxhash_rust::xxh3::xxh3_64;

use super::{Configuration, count, majority};
use crate::replica_set::Disk;

/// The earlier members that a serving member has not read.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Backlog {
    /// The pending sources: nodes that it must still read.
    pub sources: BTreeSet<NodeId>,
    /// Every node that it missed, including lost disks. It holds every write acknowledged by more replicas than this set has.
    pub missed: BTreeSet<NodeId>,
    /// Sources whose data centre has since come to need a larger quorum. Counting `missed` says nothing about them: each may have been
    /// part of a smaller local quorum.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub outgrown: BTreeSet<NodeId>,
}

impl Backlog {
    pub(super) fn among(&self, nodes: impl Fn(NodeId) -> bool) -> Self {
        let part = |all: &BTreeSet<NodeId>| all.iter().copied().filter(|node| nodes(*node)).collect();
        Self { sources: part(&self.sources), missed: part(&self.missed), outgrown: part(&self.outgrown) }
    }
}

impl Configuration {
    /// Sets the backlogs of the serving members.
    #[must_use]
    pub fn with_backlogs(self, mut backlogs: BTreeMap<NodeId, Backlog>) -> Self {
        backlogs.retain(|member, backlog| !backlog.sources.is_empty() && self.is_served_by(*member));
        Self { backlogs, ..self }
    }

    /// The backlog of each member that has one.
    pub fn backlogs(&self) -> &BTreeMap<NodeId, Backlog> {
        &self.backlogs
    }

    /// Nodes that some member must still read. They keep their rows, and tombstone GC waits for them.
    pub fn pending_sources(&self) -> BTreeSet<NodeId> {
        self.backlogs.values().flat_map(|backlog| &backlog.sources).copied().collect()
    }

    /// Whether a receiver that has read these members may serve. A set shrinks only with nothing left to hand over: a write that was
    /// below a majority before may count as a majority write afterwards.
    pub fn is_received(&self, read: impl Fn(Disk) -> bool) -> bool {
        let is_complete = self.backlogs.is_empty() && self.is_read(&read, self.size());
        if self.next().len() < self.size() { is_complete } else { self.is_filled(read) }
    }

    /// The backlog of `receiver` once it serves, if it has read all serving members but `unread`. It inherits the pending sources that
    /// left the set earlier.
    pub fn backlog_after(&self, receiver: Disk, unread: &BTreeSet<NodeId>) -> Backlog {
        let inherited = self.pending_sources().into_iter().filter(|source| !self.is_served_by(*source));
        let sources = inherited.chain(unread.iter().copied()).filter(|source| *source != receiver.node).collect();
        let replaced = (self.is_served_by(receiver.node) && !self.serves(receiver)).then_some(receiver.node);
        let missed = self.backlogs.values().flat_map(|backlog| &backlog.missed).chain(unread).copied();
        Backlog { sources, missed: missed.chain(replaced).collect(), outgrown: self.outgrown_sources().collect() }
    }

    /// The sources of a backlog whose data centre needs a larger quorum after this change than before it. Sets within one data centre
    /// have none, because their receivers read a member of every majority.
    pub fn outgrown_by_change(&self, backlog: &Backlog, is_near: impl Fn(NodeId, NodeId) -> bool) -> BTreeSet<NodeId> {
        let is_outgrown = |source: &NodeId| {
            let near = |disk: Disk| is_near(disk.node, *source);
            majority(count(self.next(), &near)) > majority(count(&self.serving, &near)) && !self.members().all(near)
        };
        backlog.sources.iter().copied().filter(is_outgrown).collect()
    }

    /// Whether `local_quorum` is simply `quorum` for a coordinator that is near these nodes.
    pub fn is_all_local(&self, is_near: impl Fn(NodeId) -> bool) -> bool {
        self.members().all(|disk| is_near(disk.node)) && self.outgrown_sources().next().is_none()
    }

    fn outgrown_sources(&self) -> impl Iterator<Item = NodeId> {
        self.backlogs.values().flat_map(|backlog| backlog.outgrown.intersection(&backlog.sources)).copied()
    }

    /// Whether `wanted` answers come from members that lack no write whose level intersects the read's.
    pub fn is_covered(&self, answered: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        let Some(write_quorum) = self.weak_counterpart(wanted) else { return self.is_read(answered, wanted) };
        let is_harmless = |backlog: &Backlog| {
            backlog.missed.len() < write_quorum || backlog.sources.iter().all(|node| self.has_said(*node, &answered))
        };
        self.is_read(|disk| answered(disk) && self.backlogs.get(&disk.node).is_none_or(is_harmless), wanted)
    }

    /// Whether enough of the next set answered a read to rule out that it has taken over and acknowledged a write meanwhile.
    pub fn is_current(&self, answered: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        let Some(next) = &self.next else { return true };
        let of_next = self.next_quorum(wanted);
        // For such a read, `is_held` already requires confirmation from a majority of the next set.
        let is_confirmed_later = wanted >= majority(self.size()) && of_next <= majority(next.len());
        is_confirmed_later || count(next, &answered) >= of_next
    }

    /// Whether a write is safe from pending sources, which may not know that their epoch is over: those that lack it must be too few to
    /// answer a read whose level intersects the write's.
    pub fn is_fenced(&self, acknowledged: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        self.weak_counterpart(wanted).is_none_or(|read_quorum| {
            self.pending_sources().iter().filter(|node| !self.has_said(**node, &acknowledged)).count() < read_quorum
        })
    }

    /// A hash of everything but the epoch. What a member has read stays valid across consecutive epochs with the same fingerprint.
    pub fn fingerprint(&self) -> u64 {
        xxh3_64(format!("{:?}", (&self.serving, &self.next, &self.backlogs)).as_bytes())
    }

    /// The smallest quorum that intersects one of `wanted`, unless backlogs cannot affect it. Every receiver has read, and thereby
    /// fenced, a member of each majority of the whole set.
    fn weak_counterpart(&self, wanted: usize) -> Option<usize> {
        let majority = majority(self.size());
        match () {
            () if self.backlogs.is_empty() => None,
            () if self.is_local && self.outgrown_sources().next().is_some() => Some(1),
            () if self.is_local => Some(majority),
            () => Some((self.size() + 1).saturating_sub(wanted)).filter(|quorum| *quorum < majority),
        }
    }

    fn is_served_by(&self, node: NodeId) -> bool {
        self.serving.iter().any(|disk| disk.node == node)
    }

    fn has_said(&self, node: NodeId, said: &impl Fn(Disk) -> bool) -> bool {
        self.serving.iter().any(|disk| disk.node == node && said(*disk))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk(node: u16) -> Disk {
        Disk { node: NodeId(node), number: 0 }
    }

    fn among(nodes: &[u16]) -> impl Fn(Disk) -> bool {
        move |disk| nodes.contains(&disk.node.0)
    }

    /// The set after `receiver` took the place of node 1 among `size` without reading `unread`.
    fn after(size: u16, receiver: Disk, unread: &[u16]) -> Configuration {
        let next = (2..=size).map(disk).chain([receiver]).collect();
        let changing = Configuration::between(2, (1..=size).map(disk).collect(), next).unwrap();
        let backlog = changing.backlog_after(receiver, &unread.iter().copied().map(NodeId).collect());
        changing.completed(|_| true).unwrap().with_backlogs(BTreeMap::from([(receiver.node, backlog)]))
    }

    #[test]
    fn a_pending_source_blocks_all_and_neither_one_nor_quorum() {
        let set = after(3, disk(4), &[1]);
        assert!(set.is_covered(among(&[4]), 1) && set.is_covered(among(&[3, 4]), 2));
        assert!(set.is_fenced(among(&[4]), 1) && set.is_fenced(among(&[3, 4]), 2));
        assert!(!set.is_covered(|_| true, 3) && !set.is_fenced(|_| true, 3));
    }

    #[test]
    fn a_source_that_was_a_local_quorum_alone_must_answer_once_its_data_centre_has_grown() {
        let is_near = |one: NodeId, other: NodeId| (one.0 <= 3) == (other.0 <= 3);
        let changing = Configuration::between(2, [3, 4, 5].map(disk).into(), [1, 2, 3].map(disk).into()).unwrap();
        let mut backlog = changing.backlog_after(disk(1), &BTreeSet::from([NodeId(3)]));
        backlog.outgrown = changing.outgrown_by_change(&backlog, is_near);
        let backlogs = BTreeMap::from([(NodeId(1), backlog.clone()), (NodeId(2), backlog)]);
        let set = changing.completed(|_| true).unwrap().with_backlogs(backlogs);
        assert!(set.is_covered(among(&[1, 2]), 2) && !set.is_all_local(|_| true));
        let local = set.among(|_| true).unwrap();
        assert!(!local.is_covered(among(&[1, 2]), 2) && !local.is_fenced(among(&[1, 2]), 2));
        assert!(local.is_covered(among(&[1, 3]), 2) && local.is_fenced(among(&[1, 3]), 2));
    }

    #[test]
    fn a_lost_disk_counts_as_missed_and_is_not_waited_for() {
        let set = after(6, Disk { number: 7, ..disk(1) }, &[2]).among(|node| node.0 <= 3).unwrap();
        assert_eq!(set.pending_sources(), BTreeSet::from([NodeId(2)]));
        assert!(!set.is_covered(among(&[1, 3]), 2), "the write may have been on node 2 and the lost disk");
        assert!(set.is_covered(among(&[1, 2]), 2) && set.is_covered(among(&[2, 3]), 2));
    }
}
