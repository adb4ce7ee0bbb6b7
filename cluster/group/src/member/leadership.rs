//! What a leader does on its own behalf: it admits disks, chooses voters, advances a rebalance and compares the members' states.
//! A member that answers with another disk is readmitted. Nodes of other clusters are left alone.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_metadata::Command;
use stormglass_metadata::PeerIdentity;
use stormglass_world::{Instant, NodeId};

use super::addresses::Addresses;
use super::contacts::Contacts;
use super::local::Local;
use crate::voters::next_membership;

/// Voters are chosen among the members that have responded this recently. One that has just died does not count as down yet.
const RESPONSIVE: Duration = Duration::from_millis(500);

pub(super) struct Leadership {
    /// The index that must be applied before this leader proposes another change of its own.
    awaited_index: u64,
    /// The last index at which this node, as leader, proposed a state comparison.
    compared_index: u64,
    /// Number of entries between those comparisons.
    compared_every: u64,
    /// A voter that is silent for this long gives its vote to a learner.
    dead_after: Duration,
    /// Only a leader hears from every member.
    leads_since: Option<Instant>,
    /// The reported identity of members whose disk or cluster differs from the recorded one.
    pub(super) mismatches: BTreeMap<NodeId, PeerIdentity>,
}

impl Leadership {
    pub(super) fn new(compared_every: u64, dead_after: Duration) -> Self {
        Self {
            awaited_index: 0,
            compared_index: 0,
            compared_every,
            dead_after,
            leads_since: None,
            mismatches: BTreeMap::new(),
        }
    }

    /// Forgets everything, because the log was replaced.
    pub(super) fn reset(&mut self) {
        *self = Self::new(self.compared_every, self.dead_after);
    }

    /// Handles the identity that a member reported. Returns the command that records its first disk.
    pub(super) fn hear_identity(&mut self, local: &Local, from: NodeId, peer: PeerIdentity) -> Option<Command> {
        let member = local.members.get(&from).filter(|_| local.machine.is_leader())?;
        if member.disk == peer.disk && peer.cluster == local.identity.cluster {
            // The member is back at its address.
            self.mismatches.remove(&from);
        } else if member.disk == 0 && may_join(local, &peer) {
            return Some(Command::KnowDisk { node: from, disk: peer.disk, instead_of: 0, speaks: peer.speaks });
        } else {
            self.mismatches.insert(from, peer);
        }
        None
    }

    /// Returns the commands to propose.
    pub(super) fn tick(&mut self, local: &mut Local, contacts: &Contacts, addresses: &Addresses) -> Vec<Command> {
        if !local.machine.is_leader() {
            self.mismatches.clear();
            self.leads_since = None;
            return Vec::new();
        }
        self.leads_since.get_or_insert(local.now());
        for (node, member) in &local.members {
            if *node != local.node && (member.disk == 0 || self.mismatches.contains_key(node)) {
                local.probe(*node, addresses.announced(local), local.metadata.follows());
            }
        }
        self.mismatches.retain(|node, peer| {
            local
                .members
                .get(node)
                .is_some_and(|member| (member.disk, local.identity.cluster) != (peer.disk, peer.cluster))
        });
        self.choose_voters(local, contacts);
        let mut commands = Vec::new();
        commands.extend(self.once_applied(local, |this| this.readmission(local)));
        commands.extend(
            self.once_applied(local, |_| local.metadata.next_reinstatement(|node| !contacts.is_silent(local, node))),
        );
        commands.extend(self.once_applied(local, |_| local.metadata.next_step()));
        commands.extend(self.once_applied(local, |_| addresses.forgotten_move(local)));
        if local.applied >= self.compared_index + self.compared_every {
            self.compared_index = local.applied;
            commands.push(Command::Compare { index: local.applied, hash: local.metadata.hash() });
        }
        commands
    }

    /// Decides on a command only if this leader's last one was applied, or never entered the log.
    fn once_applied(&mut self, local: &Local, decide: impl FnOnce(&Self) -> Option<Command>) -> Option<Command> {
        let last_index = local.machine.status().last_index;
        let command = if local.applied >= self.awaited_index.min(last_index) { decide(self)? } else { return None };
        self.awaited_index = last_index + 1;
        Some(command)
    }

    fn choose_voters(&self, local: &mut Local, contacts: &Contacts) {
        let replaced = self.new_disks(local).map(|(node, _)| node).collect();
        let is_silent = |node| node != local.node && !contacts.has_heard(node, RESPONSIVE, local.now());
        let has_led_long = self.leads_since.is_some_and(|since| local.now().saturating_since(since) >= self.dead_after);
        let is_dead =
            |node| has_led_long && node != local.node && !contacts.has_heard(node, self.dead_after, local.now());
        // If a change is in progress or the leader is new, the next tick retries.
        if let Some(next) = next_membership(&local.members, &replaced, is_silent, is_dead, &local.machine.status())
            && let Ok(outputs) = local.machine.change(next)
        {
            local.outputs.and_then(outputs);
        }
    }

    /// The members that returned with another disk. A node of another cluster at a member's address says nothing about that member.
    fn new_disks(&self, local: &Local) -> impl Iterator<Item = (NodeId, PeerIdentity)> {
        self.mismatches.iter().map(|(node, peer)| (*node, *peer)).filter(|(node, peer)| {
            is_related(local, peer) && local.members.get(node).is_some_and(|member| member.disk != peer.disk)
        })
    }

    /// Readmits a member with a new disk, once its old disk has left the Raft membership.
    fn readmission(&self, local: &Local) -> Option<Command> {
        let in_group = local.machine.status().membership.nodes();
        let (node, peer) =
            self.new_disks(local).find(|(node, peer)| may_join(local, peer) && !in_group.contains(node))?;
        let instead_of = local.members.get(&node).map_or(0, |member| member.disk);
        Some(Command::ReplaceDisk { node, disk: peer.disk, instead_of, speaks: peer.speaks })
    }
}

/// Whether a node belongs to no other cluster. The cluster that this one was recovered from counts as its own: the node may have
/// been restored from an earlier backup.
fn is_related(local: &Local, peer: &PeerIdentity) -> bool {
    [0, local.identity.cluster, local.metadata.follows()].contains(&peer.cluster)
}

fn may_join(local: &Local, peer: &PeerIdentity) -> bool {
    is_related(local, peer) && local.metadata.admits_build(peer.speaks)
}
