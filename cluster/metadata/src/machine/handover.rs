//! Records pending sources when a move or a rebuild ends, and clears them once they are read or abandoned.
//!
//! ```text
//!   PartitionsFilled { n4, unread: n1 } ─▶ n4 serves, n1 is pending ─▶ CaughtUp { n4, read: n1 } ─▶ n1 deletes its rows
//!                                                                   ─▶ RemoveNode n1, AcceptLoss n1 ─▶ its rows are given up
//! ```
//!
//! The record is part of the placement, so every change to it starts an epoch. It does not exist below cluster version 3.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_world::{NodeId, probe};

use super::outcome::{Done, Refused};
use super::records::Plan;
use super::rules::Rule;
use super::state::Metadata;
use crate::ring::{Backlogs, Factor, Handover, KeyspaceGroup, PartitionId, Placement};

/// The record's name. Clients of build 161a69c read all names that start with `placement` and fail on an unknown one.
pub(super) const HANDOVER: &str = "place-handover";

/// The prefix of all documents that make up a placement.
pub const PLACEMENT_PREFIX: &str = "place";

/// One source in several replica sets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetSources {
    pub factor: Factor,
    pub source: NodeId,
    pub partitions: BTreeSet<PartitionId>,
}

fn sources_in(report: &[SetSources], factor: Factor, partition: PartitionId) -> BTreeSet<NodeId> {
    let sets = report.iter().filter(|sets| sets.factor == factor && sets.partitions.contains(&partition));
    sets.map(|sets| sets.source).collect()
}

impl Metadata {
    pub fn handover(&self) -> Option<Handover> {
        self.table.get(HANDOVER)
    }

    /// Updates the record if it exists, and returns whether it changed. If so, the caller must start an epoch.
    pub(super) fn update_handover(&mut self, change: impl FnOnce(&mut Handover)) -> bool {
        let Some(before) = self.handover() else { return false };
        let mut handover = before.clone();
        change(&mut handover);
        self.table.put(HANDOVER.to_string(), &handover);
        handover != before
    }

    /// Begins an epoch with the same plan.
    pub(super) fn next_epoch(&mut self) {
        if let Some(plan) = self.table.get::<Plan>("placement") {
            probe("metadata: an epoch begins for a hand-over");
            self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        }
        self.refresh_caches();
    }

    pub(super) fn check_epoch(&self, epoch: u64) -> Result<(), Refused> {
        let present = self.plan().map_or(0, |plan| plan.epoch);
        if epoch == present { Ok(()) } else { Err(Refused::StalePlan { plan: epoch, epoch: present }) }
    }

    pub(super) fn groups(&self) -> BTreeMap<Factor, KeyspaceGroup> {
        self.placement().map(|placement| placement.groups(self.keyspaces().numbers())).unwrap_or_default()
    }

    /// Records the end of a step: the next sets take over, and their receivers have read every source except `unread`.
    pub(super) fn record_step(&mut self, unread: &BTreeMap<NodeId, Vec<SetSources>>) {
        self.record_backlogs(true, |placement, partition, node| {
            placement.arrives(partition, node).then(|| unread.get(&node).map_or(&[][..], Vec::as_slice))
        });
    }

    /// Records the backlog of a rebuilt disk that starts serving.
    pub(super) fn record_rebuild(&mut self, rebuilt: NodeId, unread: &[SetSources]) {
        self.record_backlogs(false, |_, _, node| (node == rebuilt).then_some(unread));
    }

    /// Computes the backlog of every member of the next sets, or of the serving ones. `report_of` is `None` for a member that received
    /// nothing, and keeps its backlog.
    fn record_backlogs<'r>(
        &mut self,
        of_next: bool,
        report_of: impl Fn(&Placement, PartitionId, NodeId) -> Option<&'r [SetSources]>,
    ) {
        let mut backlogs = Backlogs::new();
        let known = self.members();
        for (factor, KeyspaceGroup { placement, .. }) in self.groups() {
            for partition in placement.all() {
                let set = placement.configuration(partition);
                let members = if of_next { placement.next_replicas(partition) } else { placement.replicas(partition) };
                for member in members {
                    let backlog = match report_of(&placement, partition, *member) {
                        Some(report) => {
                            set.backlog_after(placement.disk(*member), &sources_in(report, factor, partition))
                        }
                        None => set.backlogs().get(member).cloned().unwrap_or_default(),
                    };
                    // A resized keyspace joins the replica sets of the keyspaces that already have its new factor.
                    let merged = backlogs.entry((members.len(), partition, *member)).or_default();
                    if of_next {
                        merged
                            .outgrown
                            .extend(set.outgrown_by_change(&backlog, |one, other| placement.is_near(one, other)));
                    }
                    merged.outgrown.extend(backlog.outgrown);
                    merged.sources.extend(backlog.sources.into_iter().filter(|source| known.contains_key(source)));
                    merged.missed.extend(backlog.missed);
                }
            }
        }
        self.update_handover(|handover| handover.set_backlogs(backlogs));
    }

    pub(super) fn caught_up(&mut self, node: NodeId, epoch: u64, read: &[SetSources]) -> Result<Done, Refused> {
        self.check_epoch(epoch)?;
        self.update_handover(|handover| {
            let mut backlogs = handover.backlogs();
            for ((replication, partition, _), backlog) in backlogs.iter_mut().filter(|(set, _)| set.2 == node) {
                backlog.sources = &backlog.sources - &sources_in(read, Factor::stable(*replication), *partition);
            }
            handover.set_backlogs(backlogs);
        });
        probe("metadata: a replica has caught up with its backlog");
        self.next_epoch();
        Ok(Done::PartitionsFilled(node))
    }

    /// Accepts the loss of data held only by a node's old disk, so that hand-overs and transfers stop waiting for it.
    pub(super) fn abandon(&mut self, node: NodeId) {
        let is_needed = self.may_block_transfers(node);
        let epoch = self.plan().map(|plan| plan.epoch).filter(|_| self.has_rule(Rule::LossTracking));
        let has_changed = self.update_handover(|handover| {
            if handover.abandoned.insert(node) {
                handover.given_up.extend(epoch.map(|epoch| (node, epoch)));
            }
            handover.given_up.retain(|other, _| *other != node || is_needed);
            handover.set_backlogs(handover.backlogs());
            handover.abandoned.retain(|other| *other != node || is_needed);
        });
        if has_changed {
            probe("metadata: a source is abandoned");
            self.next_epoch();
        }
    }

    /// Expires accepted losses once the transfers that needed them have ended; from cluster version 4, only with the membership.
    /// Call after every command.
    pub(super) fn expire_abandoned(&mut self) {
        let abandoned = self.arrangement.handover.iter().flat_map(|handover| &handover.abandoned);
        let expired: Vec<NodeId> = abandoned.copied().filter(|node| !self.may_block_transfers(*node)).collect();
        expired.into_iter().for_each(|node| self.reinstate(node));
    }

    /// Clears a node's abandoned mark.
    pub(super) fn reinstate(&mut self, node: NodeId) {
        if self.update_handover(|handover| _ = handover.abandoned.remove(&node)) {
            probe("metadata: an abandoned source is reinstated");
            self.next_epoch();
        }
    }

    fn may_block_transfers(&self, node: NodeId) -> bool {
        let is_rebuilding = self.arrangement.new_disks.values().any(|new| new.instead_of != 0);
        let lasts = self.has_rule(Rule::RemovingDeadNodes);
        self.member(node).is_ok_and(|member| lasts || member.is_draining || is_rebuilding || self.has_step())
    }

    /// Removes the hand-over state that only a dropped keyspace needed.
    pub(super) fn forget_handover_of(&mut self, keyspace: u32) {
        self.refresh_caches();
        self.set_target(keyspace, None);
        let in_use: BTreeSet<usize> = self.replications();
        let has_changed = self.update_handover(|handover| {
            handover.factors.remove(&keyspace);
            handover.set_backlogs(handover.backlogs().into_iter().filter(|(set, _)| in_use.contains(&set.0)).collect());
        });
        if has_changed {
            self.next_epoch();
        }
    }
}

#[cfg(test)]
#[path = "handover_tests.rs"]
mod tests;
