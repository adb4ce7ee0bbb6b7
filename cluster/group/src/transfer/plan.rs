//! Everything that one disk must stream in one epoch, and its progress.
//!
//! ```text
//!   placement, keyspaces ─▶ a transfer for each replica set ─▶ all ready ─▶ DiskFilled or PartitionsFilled, with the unread sources
//!                                                           ─▶ a pending source is read ─▶ CaughtUp
//! ```
//!
//! A set keeps its cursors in the next epoch if it is unchanged there. After a gap in the epochs it starts again: the receiver may have
//! left the set and missed writes in between.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_metadata::replica_set::Disk;
use stormglass_metadata::ring::{Factor, Handover, KeyspaceGroup, PartitionId, Placement};
use stormglass_metadata::{Command, SetSources};
use stormglass_world::NodeId;

use super::Progress;
use super::set::{Cursor, Readiness, SetTransfer, Setback};

/// A replica set.
pub type SetId = (Factor, PartitionId);

/// The state of a plan, as it passes to the next epoch or is stored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saved {
    disk: u64,
    epoch: u64,
    /// A keyspace whose factor changes joins other sets, whose cursors have passed it.
    factors: BTreeMap<u32, Factor>,
    sets: Vec<SavedSet>,
    rows: usize,
    bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct SavedSet {
    id: SetId,
    fingerprint: u64,
    cursors: BTreeMap<NodeId, Option<Cursor>>,
    failures: BTreeMap<NodeId, u32>,
}

/// One disk's transfers in one epoch.
#[derive(Debug)]
pub struct Plan {
    own: Disk,
    placement: Arc<Placement>,
    groups: BTreeMap<Factor, KeyspaceGroup>,
    sets: BTreeMap<SetId, SetTransfer>,
    /// The last failure of each source that has sent nothing since.
    setbacks: BTreeMap<NodeId, Setback>,
    rows: usize,
    bytes: u64,
}

impl Plan {
    /// `keyspaces` are the ids and replication factors of the named keyspaces.
    pub fn new(
        placement: Arc<Placement>,
        keyspaces: impl Iterator<Item = (u32, usize)>,
        own: Disk,
        saved: Saved,
    ) -> Self {
        let groups = placement.groups(keyspaces);
        let mut sets = BTreeMap::new();
        // While a keyspace is resized, two groups may share a backlog, and neither may clear it alone.
        let may_catch_up = !placement.handover().is_some_and(Handover::is_resizing);
        for (factor, KeyspaceGroup { placement, .. }) in &groups {
            for partition in placement.all().filter(|partition| may_catch_up && placement.has_backlog(*partition)) {
                let transfer = SetTransfer::catch_up(placement.configuration(partition), own.node);
                sets.extend(transfer.map(|transfer| ((*factor, partition), transfer)));
            }
            for partition in placement.filled_by(own.node, own.number) {
                let transfer =
                    SetTransfer::fill(placement.configuration(partition), own.node, |node| placement.disk(node));
                sets.insert((*factor, partition), transfer);
            }
        }
        let mut plan = Self { own, placement, groups, sets, setbacks: BTreeMap::new(), rows: 0, bytes: 0 };
        plan.resume(saved);
        plan
    }

    fn resume(&mut self, mut saved: Saved) {
        saved.factors.retain(|keyspace, _| self.groups.values().any(|group| group.keyspaces.contains(keyspace)));
        let follows = (saved.epoch..=saved.epoch + 1).contains(&self.placement.epoch());
        if !follows || saved.disk != self.own.number || saved.factors != self.factors() {
            return;
        }
        for SavedSet { id, fingerprint, cursors, failures } in saved.sets {
            if let Some(set) = self.sets.get_mut(&id)
                && set.configuration.fingerprint() == fingerprint
                && set.cursors.keys().eq(cursors.keys())
            {
                (set.cursors, set.failures) = (cursors, failures);
                (self.rows, self.bytes) = (saved.rows, saved.bytes);
            }
        }
    }

    pub fn save(&self) -> Saved {
        let set = |(id, set): (&SetId, &SetTransfer)| SavedSet {
            id: *id,
            fingerprint: set.configuration.fingerprint(),
            cursors: set.cursors.clone(),
            failures: set.failures.clone(),
        };
        let disk = self.own.number;
        let epoch = self.placement.epoch();
        let sets = self.sets.iter().map(set).collect();
        Saved { disk, epoch, factors: self.factors(), sets, rows: self.rows, bytes: self.bytes }
    }

    fn factors(&self) -> BTreeMap<u32, Factor> {
        self.placement.handover().map(|handover| handover.factors.clone()).unwrap_or_default()
    }

    fn is_rebuild(&self) -> bool {
        self.placement.is_filling(self.own.node, self.own.number)
    }

    pub fn is_empty(&self) -> bool {
        self.sets.is_empty() && !self.is_rebuild()
    }

    pub fn set_count(&self) -> usize {
        self.sets.len()
    }

    pub fn sources(&self) -> BTreeSet<NodeId> {
        self.sets.values().flat_map(|set| set.cursors.keys()).copied().collect()
    }

    /// The sets that a source has rows left in, each with its cursor.
    pub fn left_of(&self, source: NodeId) -> Vec<(SetId, Cursor)> {
        self.sets.iter().filter_map(|(id, set)| Some((*id, set.cursors.get(&source)?.clone()?))).collect()
    }

    /// The keyspaces of a set, starting at id `first`.
    pub fn keyspaces_from(&self, (factor, _): SetId, first: u32) -> Vec<u32> {
        self.groups[&factor].keyspaces.range(first..).copied().collect()
    }

    /// Whether the receiver already serves in a set, and so has its GC watermarks.
    pub fn serves(&self, id: SetId) -> bool {
        self.sets[&id].configuration.serves(self.placement.disk(self.own.node))
    }

    /// A source was read up to `cursor`, or to its end.
    pub fn advance(&mut self, id: SetId, source: NodeId, cursor: Option<Cursor>) {
        self.sets.get_mut(&id).expect("sets come from this plan").advance(source, cursor);
        self.setbacks.remove(&source);
    }

    pub fn count_page(&mut self, missing_rows: usize, bytes: u64) {
        (self.rows, self.bytes) = (self.rows + missing_rows, self.bytes + bytes);
    }

    pub fn fail(&mut self, id: SetId, source: NodeId, setback: Setback) {
        self.sets.get_mut(&id).expect("sets come from this plan").fail(source, &setback);
        self.setbacks.insert(source, setback);
    }

    fn fills(&self) -> impl Iterator<Item = (&SetId, &SetTransfer)> {
        self.sets.iter().filter(|(_, set)| !set.is_catch_up)
    }

    fn readiness(&self, set: &SetTransfer) -> Readiness {
        let none = BTreeSet::new();
        set.readiness(self.own.node, self.placement.handover().map_or(&none, |handover| &handover.abandoned))
    }

    /// The report that ends this node's part of a rebuild or a step, once it is due.
    pub fn filled(&self) -> Option<Command> {
        let is_awaited = self.is_rebuild() || self.fills().next().is_some();
        if !is_awaited || self.fills().any(|(_, set)| self.readiness(set) != Readiness::Ready) {
            return None;
        }
        let node = self.own.node;
        let disk = self.own.number;
        let epoch = self.placement.epoch();
        let unread = grouped(self.fills().flat_map(|(id, set)| set.unread().map(|source| (*id, source))));
        Some(match self.is_rebuild() {
            true => Command::DiskFilled { node, disk, epoch, unread },
            false => Command::PartitionsFilled { node, disk, epoch, unread },
        })
    }

    /// The report of the pending sources that were read. Each report costs an epoch, so it waits while a source is still being copied.
    pub fn caught_up(&self) -> Option<Command> {
        let sets = || self.sets.iter().filter(|(_, set)| set.is_catch_up);
        let idle = self.sources().into_iter().filter(|source| !sets().any(|(_, set)| set.is_copying(*source)));
        let read_of = |source| sets().filter(move |(_, set)| set.has_read(source)).map(move |(id, _)| (*id, source));
        let read = grouped(idle.flat_map(read_of));
        (!read.is_empty()).then(|| Command::CaughtUp { node: self.own.node, epoch: self.placement.epoch(), read })
    }

    /// `None` while the node serves everything that it holds.
    pub fn progress(&self) -> Option<Progress> {
        let mut progress = Progress { rows: self.rows, bytes: self.bytes, ..Progress::default() };
        let mut waiting = None;
        let mut lost = None;
        for (id, set) in self.fills() {
            let keyspaces = self.groups[&id.0].keyspaces.len();
            progress.partitions += keyspaces;
            match self.readiness(set) {
                Readiness::Ready => progress.filled += keyspaces,
                Readiness::Copying => {}
                Readiness::Waiting(sources) => waiting = sources.first().copied(),
                Readiness::Lost(nodes) => lost = nodes.get(&self.own.node).or(nodes.first()).map(|node| (*id, *node)),
            }
        }
        let local = self.setbacks.iter().find(|(_, setback)| matches!(setback, Setback::Local(_)));
        progress.is_hopeless = lost.is_some();
        progress.obstacle = match lost {
            Some(((factor, partition), node)) => Some(format!(
                "too many replicas of partition {partition} (replication factor {}) are lost; bring them back, \
                     or discard the writes that only they held with `stormglass cluster accept-loss {node}`",
                factor.now
            )),
            None => local.map(|(source, _)| *source).or(waiting).map(|source| self.obstacle(source)),
        };
        (progress.partitions > 0 || self.is_rebuild()).then_some(progress)
    }

    fn obstacle(&self, source: NodeId) -> String {
        match self.setbacks.get(&source) {
            Some(Setback::Local(reason)) => reason.clone(),
            Some(Setback::Refused(reason)) => format!("{source}: {reason}"),
            Some(Setback::Silent) if self.placement.handover().is_some_and(Handover::is_resizing) => {
                format!(
                    "{source} is not responding; start it, cancel the change by setting the old replication factor, or \
                         follow the runbook \"Dead node\""
                )
            }
            Some(Setback::Silent) => {
                format!(
                    "{source} is not responding; if its disk is permanently lost, run `stormglass cluster \
                         accept-loss {source}`"
                )
            }
            _ => format!("{source} is not sending rows"),
        }
    }
}

fn grouped(sources: impl Iterator<Item = (SetId, NodeId)>) -> Vec<SetSources> {
    let mut groups: BTreeMap<(Factor, NodeId), BTreeSet<PartitionId>> = BTreeMap::new();
    for ((factor, partition), source) in sources {
        groups.entry((factor, source)).or_default().insert(partition);
    }
    groups.into_iter().map(|((factor, source), partitions)| SetSources { factor, source, partitions }).collect()
}

#[cfg(test)]
mod tests {
    use stormglass_metadata::replica_set::NewDisk;

    use super::*;

    /// The plan of n1 among three replicas, of which `wiped` are being rebuilt.
    fn plan(epoch: u64, wiped: &[u16], saved: Saved) -> Plan {
        let disks = wiped.iter().map(|node| (NodeId(*node), NewDisk { disk: 2, instead_of: 1 })).collect();
        let placement = Placement::new(epoch, &[1, 2, 3].map(NodeId), 3, 4).unwrap().with_new_disks(disks);
        Plan::new(Arc::new(placement), [].into_iter(), Disk { node: NodeId(1), number: 2 }, saved)
    }

    #[test]
    fn progress_survives_a_restart_and_an_unrelated_epoch_but_no_gap_or_change() {
        let mut first = plan(5, &[1], Saved::default());
        let source = NodeId(2);
        first.left_of(source).into_iter().for_each(|(id, _)| first.advance(id, source, None));
        let stored = serde_json::to_vec(&first.save()).unwrap();
        let left =
            |epoch, wiped: &[u16]| plan(epoch, wiped, serde_json::from_slice(&stored).unwrap()).left_of(source).len();
        assert_eq!([left(5, &[1]), left(6, &[1]), left(7, &[1]), left(6, &[1, 3])], [0, 0, 4, 4]);
    }
}
