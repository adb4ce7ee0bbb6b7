//! Disks that take the place of others of the same node: the replica sets' only changes so far.
//!
//! ```text
//!   member/n1          {"disk":12,...}                      who is meant by messages of the group
//!   placement-disk/n1  {"disk":12,"instead_of":7}           12 is being filled, and answers no reads: reads count on 7 still
//!                      {"disk":12,"instead_of":0}           12 was filled, and serves
//! ```
//!
//! `start/n1` says how often the disk of n1 was started: one that comes back with a count that was there before is a copy of what it was
//! then, and takes the place of itself like any new disk.
//!
//! Each step begins an epoch, for the replica sets of all partitions at once: a node's disk holds a part of most of them. A disk
//! that comes back while its place is not taken yet serves again: it has all that it ever acknowledged.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::handover::SetSources;
use super::outcome::{Done, Refused};
use super::records::{Member, Plan};
use super::state::Metadata;
use super::table::Table;
use crate::replica_set::NewDisk;
use crate::world::NodeId;

/// How often a node's disk was started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Started {
    disk: u64,
    starts: u64,
    /// A number that the process drew which told of it.
    by: u64,
}

impl Started {
    /// Whether the disk was started as often before, by another process.
    pub(crate) fn is_later(&self, disk: u64, starts: u64, by: u64) -> bool {
        self.disk == disk && self.starts >= starts && self.by != by
    }
}

/// The name of the document of a node's new disk begins like this.
const NAME: &str = "placement-disk/";

/// The disks of nodes that have had others before.
pub(super) fn new_disks(table: &Table) -> BTreeMap<NodeId, NewDisk> {
    let disks = table.scan(NAME, "").map(|(name, _)| name);
    disks.filter_map(|name| Some((node_of(name)?, table.get(name)?))).collect()
}

/// The node that a document is about, when it is about a new disk.
pub(super) fn node_of(document: &str) -> Option<NodeId> {
    document.strip_prefix(NAME)?.parse().ok()
}

/// The disk of a node that was restored from a backup, or is empty, in a cluster that was restored as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RestoredDisk {
    pub(super) disk: u64,
    /// The newest version of the messages that its node speaks.
    pub(super) speaks: u32,
    /// Whether it had all that its place demands when it was backed up.
    pub(super) is_filled: bool,
}

impl Metadata {
    /// These disks take the places of those that were backed up: they serve as they are, or are filled from the others.
    pub(super) fn know_restored(&mut self, disks: &BTreeMap<NodeId, RestoredDisk>) {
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

    /// A node has another disk than the one that was known.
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
            // It may be a pending source, or get partitions later, and answers only with the disk that the placement names.
            if self.handover().is_some() {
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

    /// A disk was started. A copy of what it was before its last start has been counted already.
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
        // Its program may have been replaced.
        if speaks != 0 && speaks != member.speaks {
            self.table.put(format!("member/{node}"), &Member { speaks, ..member });
        }
        let name = format!("start/{node}");
        let before: Option<Started> = self.table.get(&name);
        if before.is_some_and(|before| before.is_later(disk, starts, by)) {
            return Err(Refused::OldCopy(node));
        }
        self.table.put(name, &Started { disk, starts, by });
        if self.filling(node).is_err() {
            self.reinstate(node);
        }
        Ok(Done::Started(node, starts))
    }

    /// A new disk holds all that its place demands, as of this epoch.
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

    /// Gives up the old disk of a node. Below cluster version 3 its new disk serves at once, with what it has.
    pub(super) fn accept_loss(&mut self, node: NodeId) -> Result<Done, Refused> {
        if self.handover().is_some() {
            self.member(node)?;
            self.abandon(node);
            return Ok(Done::LossAccepted(node));
        }
        let disk = self.filling(node)?;
        self.begin_epoch(node, NewDisk { disk, instead_of: 0 })?;
        Ok(Done::LossAccepted(node))
    }

    /// The node has left, and its disks with it.
    pub(super) fn forget_disks(&mut self, node: NodeId) {
        self.table.remove(&format!("{NAME}{node}"));
        self.table.remove(&format!("start/{node}"));
    }

    pub(super) fn filling(&self, node: NodeId) -> Result<u64, Refused> {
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
