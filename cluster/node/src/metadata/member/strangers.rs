//! Nodes that answer at a member's address with another disk or from another cluster.
//! The leader readmits a member with a new disk, and leaves the nodes of other clusters alone.

use super::Participant;
use crate::metadata::command::Command;
use crate::metadata::records::Stranger;
use crate::world::{ClusterWorld, NodeId};

impl<W: ClusterWorld> Participant<W> {
    pub(super) fn meet(&mut self, from: NodeId, stranger: Stranger) {
        let Some(member) = self.members.get(&from) else { return };
        if !self.machine.is_leader() {
            return;
        }
        if member.disk == stranger.disk && stranger.cluster == self.identity.cluster {
            // The member is back at its address.
            self.strangers.remove(&from);
            return;
        }
        if member.disk == 0 && self.is_free(&stranger) {
            let Stranger { disk, speaks, .. } = stranger;
            self.propose_own(Command::KnowDisk { node: from, disk, instead_of: 0, speaks });
        } else {
            self.strangers.insert(from, stranger);
        }
    }

    /// Whether a node belongs to no other cluster. The cluster that this one was recovered from counts as its own: the node may have
    /// been restored from an earlier backup.
    pub(super) fn is_related(&self, stranger: &Stranger) -> bool {
        [0, self.identity.cluster, self.metadata.follows()].contains(&stranger.cluster)
    }

    /// Whether a node may join.
    pub(super) fn is_free(&self, stranger: &Stranger) -> bool {
        self.is_related(stranger) && self.metadata.admits_build(stranger.speaks)
    }

    /// The members that returned with another disk. A node of another cluster at a member's address says nothing about that member.
    pub(super) fn new_disks(&self) -> impl Iterator<Item = (NodeId, Stranger)> {
        self.strangers.iter().map(|(node, stranger)| (*node, *stranger)).filter(|(node, stranger)| {
            self.is_related(stranger) && self.members.get(node).is_some_and(|member| member.disk != stranger.disk)
        })
    }

    /// Readmits a member with a new disk, once its old disk has left the Raft membership.
    pub(super) fn take_back(&mut self) {
        let (last, membership) = (self.machine.status().last_index, self.machine.status().membership);
        let is_out = |node| !membership.nodes().contains(&node);
        let free = self.new_disks().find(|(node, new)| self.is_free(new) && is_out(*node));
        if self.has_heard_its_own()
            && let Some((node, Stranger { disk, speaks, .. })) = free
        {
            self.asked = last + 1;
            let instead_of = self.members.get(&node).map_or(0, |member| member.disk);
            self.propose_own(Command::ReplaceDisk { node, disk, instead_of, speaks });
        }
    }
}
