//! Disk replacement: a node returns with a new disk, which is rebuilt before it serves reads.
//!
//! ```text
//!   member/n1          {"disk":12,...}                      the disk that Raft messages are addressed to
//!   placement-disk/n1  {"disk":12,"instead_of":7}           12 is rebuilding and serves no reads: read quorums still count 7
//!                      {"disk":12,"instead_of":0}           12 is rebuilt and serves
//! ```
//!
//! `start/n1` holds the incarnation number of n1's disk. A disk that reports a number already used is a stale copy, and is
//! rebuilt like any new disk.
//!
//! Each transition starts one epoch for all partitions, because a disk holds replicas of most of them. An old disk that returns
//! before the rebuild ends serves again: it still has every write that it acknowledged. A stale copy of it does not, so its
//! incarnation number is kept during the rebuild.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::handover::SetSources;
use super::outcome::{Done, Refused};
use super::records::{Member, Plan};
use super::rules::Rule;
use super::state::Metadata;
use super::table::Table;
use crate::replica_set::NewDisk;

/// The latest incarnation of a node's disk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Started {
    disk: u64,
    starts: u64,
    /// Random id of the process that reported it.
    by: u64,
    /// The latest incarnation of the disk that this one was replacing when it started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    replaced: Option<Box<Started>>,
}

impl Started {
    /// The record of one disk, if there is one.
    fn of_disk(mut self, disk: u64) -> Option<Box<Self>> {
        let replaced = self.replaced.take();
        replaced.into_iter().chain([Box::new(self)]).find(|started| started.disk == disk)
    }

    /// Whether another process has already reported this incarnation of the disk, or a later one.
    pub fn is_later(&self, disk: u64, starts: u64, by: u64) -> bool {
        if self.replaced.as_ref().is_some_and(|replaced| replaced.is_later(disk, starts, by)) {
            return true;
        }
        self.disk == disk && self.starts >= starts && self.by != by
    }
}

/// Name prefix of the replacement disk documents.
const NAME: &str = "placement-disk/";

/// The current disk of each node whose disk was ever replaced.
pub(super) fn new_disks(table: &Table) -> BTreeMap<NodeId, NewDisk> {
    let disks = table.scan(NAME, "").map(|(name, _)| name);
    disks.filter_map(|name| Some((node_of(name)?, table.get(name)?))).collect()
}

/// Parses the node id from the name of a replacement disk document.
pub(super) fn node_of(document: &str) -> Option<NodeId> {
    document.strip_prefix(NAME)?.parse().ok()
}

/// A node's disk, restored from a backup or empty, during a whole-cluster restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestoredDisk {
    pub disk: u64,
    /// The highest protocol version that the node supports.
    pub speaks: u32,
    /// Whether the disk held all its replicas at backup time.
    pub is_filled: bool,
}

impl Metadata {
    /// Replaces the backed-up disks with these. Complete ones serve at once; the rest are rebuilt from other replicas.
    pub fn know_restored(&mut self, disks: &BTreeMap<NodeId, RestoredDisk>) {
        let holders = self.plan().map_or_else(Vec::new, |plan| plan.nodes.clone());
        for (node, RestoredDisk { disk, speaks, is_filled }) in disks {
            let Ok(member) = self.member(*node) else { continue };
            self.forget_disks(*node);
            if !is_filled && holders.contains(node) {
                self.table.put(format!("{NAME}{node}"), &NewDisk { disk: *disk, instead_of: member.disk.max(1) });
            }
            self.table.put(format!("member/{node}"), &Member { disk: *disk, speaks: *speaks, ..member });
        }
    }

    pub(super) fn replace_disk(
        &mut self,
        node: NodeId,
        disk: u64,
        instead_of: u64,
        speaks: u32,
    ) -> Result<Done, Refused> {
        let member = self.member(node)?;
        if member.disk != instead_of || disk == instead_of {
            return Err(Refused::OtherDisk(node));
        }
        self.check_build(node, speaks)?;
        self.table.put(format!("member/{node}"), &Member { disk, speaks, ..member });
        if self.plan().is_none_or(|plan| !plan.nodes.contains(&node)) {
            // The node may be a pending source or receive partitions later, and it only answers with the disk named in the placement.
            if self.has_rule(Rule::Handover) {
                self.begin_epoch(node, NewDisk { disk, instead_of: 0 })?;
            }
            return Ok(Done::NewDisk(node));
        }
        let before = new_disks(&self.table).get(&node).map_or(0, |before| before.instead_of);
        let serving = if before == 0 { instead_of } else { before };
        if disk == serving {
            self.begin_epoch(node, NewDisk { disk, instead_of: 0 })?;
            return Ok(Done::OldDisk(node));
        }
        self.begin_epoch(node, NewDisk { disk, instead_of: serving })?;
        Ok(Done::Filling(node))
    }

    /// Records a new incarnation. Rejects a stale copy of the disk, whose incarnation number is already used.
    pub(super) fn disk_started(
        &mut self,
        node: NodeId,
        disk: u64,
        (starts, by): (u64, u64),
        speaks: u32,
    ) -> Result<Done, Refused> {
        let member = self.member(node)?;
        if member.disk != disk {
            return Err(Refused::OtherDisk(node));
        }
        // The node may run a different build now.
        if speaks != 0 && speaks != member.speaks {
            self.table.put(format!("member/{node}"), &Member { speaks, ..member });
        }
        let name = format!("start/{node}");
        let before: Option<Started> = self.table.get(&name);
        if before.as_ref().is_some_and(|before| before.is_later(disk, starts, by)) {
            return Err(Refused::OldCopy(node));
        }
        // Below cluster version 3, the document must be the one that older builds write.
        let new = new_disks(&self.table).remove(&node).filter(|_| self.has_rule(Rule::Handover));
        let replaced = before.zip(new).and_then(|(before, new)| before.of_disk(new.instead_of));
        self.table.put(name, &Started { disk, starts, by, replaced });
        if self.filling(node).is_err() {
            self.reinstate(node);
        }
        Ok(Done::Started(node, starts))
    }

    /// Treats a disk as the replacement of the one that it was. It keeps its id and its vote: if every node lost its latest writes, new
    /// ids would leave none with the metadata.
    pub(super) fn disk_rolled_back(&mut self, node: NodeId, disk: u64, former: u64) -> Result<Done, Refused> {
        if self.member(node)?.disk != disk || [0, disk].contains(&former) {
            return Err(Refused::OtherDisk(node));
        }
        if self.plan().is_none_or(|plan| !plan.nodes.contains(&node)) {
            return Ok(Done::NewDisk(node));
        }
        self.begin_epoch(node, NewDisk { disk, instead_of: former })?;
        Ok(Done::Filling(node))
    }

    /// Ends the rebuild of a new disk, which holds all its replicas as of `epoch`.
    pub(super) fn disk_filled(
        &mut self,
        node: NodeId,
        disk: u64,
        epoch: u64,
        unread: &[SetSources],
    ) -> Result<Done, Refused> {
        self.check_epoch(epoch)?;
        if self.filling(node)? != disk {
            return Err(Refused::OtherDisk(node));
        }
        self.record_rebuild(node, unread);
        self.begin_epoch(node, NewDisk { disk, instead_of: 0 })?;
        Ok(Done::Filled(node))
    }

    /// Abandons a node's old disk. Below cluster version 3, the new disk serves at once with the data it has.
    pub(super) fn accept_loss(&mut self, node: NodeId) -> Result<Done, Refused> {
        if self.has_rule(Rule::Handover) {
            self.member(node)?;
            self.abandon(node);
            return Ok(Done::LossAccepted(node));
        }
        let disk = self.filling(node)?;
        self.begin_epoch(node, NewDisk { disk, instead_of: 0 })?;
        Ok(Done::LossAccepted(node))
    }

    /// Whether a start of the node has been recorded since it joined or was restored.
    pub fn has_started(&self, node: NodeId) -> bool {
        self.table.has(&format!("start/{node}"))
    }

    /// Deletes the disk records of a removed node.
    pub(super) fn forget_disks(&mut self, node: NodeId) {
        self.table.remove(&format!("{NAME}{node}"));
        self.table.remove(&format!("start/{node}"));
    }

    pub fn filling(&self, node: NodeId) -> Result<u64, Refused> {
        let new = new_disks(&self.table).get(&node).copied().filter(|new| new.instead_of != 0);
        new.map(|new| new.disk).ok_or(Refused::NotFilling(node))
    }

    fn begin_epoch(&mut self, node: NodeId, new: NewDisk) -> Result<(), Refused> {
        let plan = self.plan().cloned().ok_or(Refused::NoCluster)?;
        self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        self.table.put(format!("{NAME}{node}"), &new);
        if new.instead_of == 0 {
            self.update_handover(|handover| _ = handover.abandoned.remove(&node));
        }
        Ok(())
    }
}
