//! Member addresses. The metadata records them, and a member that has moved announces its new address itself.
//!
//! ```text
//!   n3, once at h:7103, listens at h:7113 ─▶ n1, n2: I am n3, disk 9, at h:7113 ─▶ h:7103 is silent (`routes.rs`)
//!   the leader's heartbeats reach it ─▶ n3 to the leader: move n3 to h:7113, instead of h:7103 ─▶ all members
//! ```
//!
//! A node announces the address under `advertise`. Without one, it announces its listen address, and only if the recorded address
//! equals its previous one: the two differ behind a mapped port or an alias. If all nodes have moved, no recorded address works, so
//! a member without a leader also tries those in its configuration file. Two members that have moved cannot reach each other, so
//! the response to an announcement lists the addresses that the responder uses. It also introduces members that joined in the
//! announcer's absence, one of which may be the leader.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_metadata::Command;
use stormglass_metadata::Member;
use stormglass_protocol::wire::{GroupMessage, Responder};
use stormglass_world::{ClusterWorld, Network, NodeId};

use super::contacts::Contacts;
use super::local::Local;
use super::routes::{Routes, Source};
use crate::listened::{Listened, is_wildcard};

/// Addresses known from sources other than the metadata.
#[derive(Debug, Default)]
pub(super) struct Addresses {
    /// From the configuration file. This node's entry is its advertised address, or else its listen address.
    of_file: BTreeMap<NodeId, String>,
    routes: Routes,
    /// Members that a peer lists and this node's metadata does not.
    introduced: BTreeSet<NodeId>,
    listened: Listened,
    /// Whether this node's entry is from `advertise` or was confirmed by its backup, and the cluster has not recorded it since the start.
    is_advertised: bool,
    /// Whether to announce the address while no leader is heard. The group may have recorded another one that this node never learned of.
    announces_when_lost: bool,
}

impl Addresses {
    pub(super) fn new(listened: Listened) -> Self {
        Self { listened, ..Self::default() }
    }

    pub(super) fn advertise(&mut self) {
        self.is_advertised = true;
        self.announces_when_lost = true;
    }

    pub(super) fn configure(&mut self, local: &Local, addresses: BTreeMap<NodeId, String>) {
        self.of_file = addresses;
        self.reach_members(local);
    }

    /// Tells the network where to reach each member.
    pub(super) fn reach_members(&mut self, local: &Local) {
        let members = &local.members;
        let Self { of_file, routes, .. } = self;
        routes.keep_current(|node| members.get(&node).map(|member| member.address.as_str()));
        for (node, member) in members {
            let recorded = Some(&member.address).filter(|address| !address.is_empty()).or(of_file.get(node));
            if let Some(address) = routes.detour(*node).or(recorded.map(String::as_str)) {
                local.world.network().know(*node, address);
            }
        }
    }

    /// Handles the sender's address in a message. Returns false if the message may come from a copy of a member, and must be dropped.
    pub(super) fn hear_sender(
        &mut self,
        local: &Local,
        from: NodeId,
        message: &GroupMessage,
        is_restored: bool,
    ) -> bool {
        let address = message.address.as_str();
        let cluster = local.identity.cluster;
        if address.is_empty() {
            return true;
        }
        let Some(member) = local.members.get(&from) else {
            // Before the bootstrap, a node knows only what it calls itself, which may be `localhost`.
            let is_local = message.cluster == 0 || is_wildcard(address);
            if !(is_local && self.of_file.contains_key(&from)) {
                local.world.network().know(from, address);
            }
            return true;
        };
        // After a restore, every node has a new disk.
        let is_member = member.disk == message.from_disk
            || (is_restored && ([0, cluster].contains(&message.cluster) || message.follows == cluster));
        // A member that lags may know neither the sender's current disk nor its address, and cannot catch up without replying.
        let is_successor = message.cluster == cluster && message.said.is_some();
        // A member that has lost its disk must get a response, or it may bootstrap a second cluster.
        let is_empty = message.cluster == 0 && member.address == address;
        if !(is_member || is_successor || is_empty) {
            if message.cluster == 0 && !is_wildcard(address) {
                local.notify_membership(from, address);
            }
            return true;
        }
        if member.address == address {
            if self.routes.forget_guesses(|node| node == from)
                || (is_member && self.routes.return_to_recorded(from, local.now()))
            {
                self.reach_members(local);
            }
            return true;
        }
        let routes = &mut self.routes;
        routes.offer(from, (address, Source::Member), &member.address, local.now());
        if !is_member {
            return true;
        }
        // A copy of a sole voter elects itself.
        message.said.is_none() || routes.reaches(from, address)
    }

    /// What this node adds to its identity in response to `message`.
    pub(super) fn responder(&self, local: &Local, from: NodeId, message: &GroupMessage) -> Responder {
        let has_moved =
            |member: &Member| member.disk == message.from_disk && !["", &member.address].contains(&&*message.address);
        let peer = |(node, member): (&NodeId, &Member)| {
            (u32::from(node.0), self.routes.detour(*node).unwrap_or(&member.address).to_string())
        };
        let peers = match local.members.get(&from).is_some_and(has_moved) {
            true => local.members.iter().map(peer).collect(),
            false => BTreeMap::new(),
        };
        Responder { to_disk: message.from_disk, address: self.announced(local), peers, ..Responder::default() }
    }

    /// Handles a response to a probe, from the process with this disk.
    pub(super) fn hear_response(
        &mut self,
        local: &Local,
        from: NodeId,
        disk: u64,
        responder: Responder,
        is_restored: bool,
    ) {
        if !is_restored && local.members.get(&from).is_none_or(|member| member.disk != disk) {
            self.routes.hear_new_disk(from, disk);
            return;
        }
        let routes = &mut self.routes;
        let now = local.now();
        if let Some(copy) = routes.hear(from, responder.address, now) {
            tracing::warn!(
                "ignoring a second {from} at {copy}, because the registered one responds; see the runbook \"Two processes for one node\""
            );
        }
        for (node, member) in local.members.iter().filter(|(node, _)| ![local.node, from].contains(node)) {
            if let Some(address) = responder.peers.get(&u32::from(node.0))
                && !["", &member.address].contains(&address.as_str())
            {
                routes.offer(*node, (address, Source::Peer), &member.address, now);
            }
        }
        for (node, address) in &responder.peers {
            if let Ok(node) = u16::try_from(*node).map(NodeId)
                && !(address.is_empty() || node == local.node || local.members.contains_key(&node))
            {
                local.world.network().know(node, address);
                self.introduced.insert(node);
            }
        }
    }

    /// Whether a member is known to have left its recorded address.
    pub(super) fn has_moved(&self, local: &Local, node: NodeId) -> bool {
        if node == local.node { self.moved(local).is_some() } else { self.routes.detour(node).is_some() }
    }

    /// Records where an empty member of a restored cluster was found. It has no previous address, so it would announce no move.
    pub(super) fn record_detour(&self, local: &mut Local, node: NodeId) {
        if let Some(address) = self.routes.detour(node).filter(|address| !is_wildcard(address))
            && let Some(member) = local.members.get(&node)
            && local.metadata.move_node(node, address, &member.address).is_err()
        {
            tracing::warn!("{node} is not at its recorded address; run `stormglass cluster move {node} {address}`");
        }
    }

    /// Records the move of a member that lost its disk after announcing it. Nodes that missed the announcement would never reach it.
    pub(super) fn forgotten_move(&self, local: &Local) -> Option<Command> {
        self.routes.in_doubt().find_map(|node| {
            let member = local.members.get(&node)?;
            let address =
                self.routes.forgotten_move(node, member.disk).filter(|address| !is_wildcard(address))?.to_string();
            let instead_of = member.address.clone();
            (!instead_of.is_empty() && address != instead_of).then_some(Command::MoveNode { node, address, instead_of })
        })
    }

    /// The address that this node announces.
    pub(super) fn announced(&self, local: &Local) -> String {
        let recorded = || Some(local.members.get(&local.node)?.address.clone());
        self.moved(local).map(|(address, _)| address).or_else(recorded).unwrap_or_default()
    }

    /// The current address and the recorded one, if the node has moved away from the recorded one.
    pub(super) fn moved(&self, local: &Local) -> Option<(String, String)> {
        let own = local.members.get(&local.node)?;
        let listens = self.of_file.get(&local.node)?;
        let is_advertised = self.is_advertised && own.address != *listens;
        (is_advertised || self.listened.is_move(&own.address, listens)).then(|| (listens.clone(), own.address.clone()))
    }

    /// The listen addresses to persist, if they have changed.
    pub(super) fn take_unsaved(&mut self, local: &Local, is_restored: bool) -> Option<&Listened> {
        let listens = self.of_file.get(&local.node)?;
        if local.members.get(&local.node).is_some_and(|own| own.address == *listens) {
            // From now on, `cluster move` decides. But a restored node may yet get the metadata of a later backup, with a later address.
            self.is_advertised = is_restored && !is_wildcard(listens);
        }
        let has_changed = match self.moved(local) {
            Some(_) => local.may_extend_store() && self.listened.announce(listens),
            // A joining node may yet learn that it was added at its previous address.
            None if !local.members.contains_key(&local.node) && !self.listened.settled.is_empty() => false,
            None => self.listened.settle(listens),
        };
        has_changed.then_some(&self.listened)
    }

    /// Tries other addresses for the members: those in the configuration file, and this node's former one for the member whose
    /// address it has taken.
    fn guess(&mut self, local: &Local) {
        let moved = self.moved(local);
        for (node, member) in local.members.iter().filter(|(node, _)| **node != local.node) {
            let listed = self.of_file.get(node).filter(|address| **address != member.address);
            let swapped = moved.as_ref().filter(|(current, _)| *current == member.address).map(|(_, former)| former);
            if let Some(address) = listed.or(swapped).filter(|_| !member.address.is_empty()) {
                self.routes.offer(*node, (address, Source::File), &member.address, local.now());
            }
        }
    }

    /// Announces a move of this node, and probes the members that may have moved.
    pub(super) fn tick(&mut self, local: &Local, contacts: &Contacts) {
        let now = local.now();
        let is_lost = contacts.is_lost(local);
        if is_lost {
            self.guess(local);
        }
        let routes = &mut self.routes;
        if routes.forget_guesses(|_| !is_lost) || routes.in_doubt().next().is_some() {
            routes.tick(now);
            self.reach_members(local);
        }
        self.routes.unused().for_each(|(node, address)| local.notify_membership(node, address));
        let announces = self.moved(local).is_some() || (is_lost && self.announces_when_lost);
        match announces.then(|| self.announced(local)) {
            Some(address) => {
                self.introduced.retain(|node| !local.members.contains_key(node));
                let others = local.members.keys().chain(&self.introduced).filter(|node| **node != local.node);
                others.for_each(|node| local.probe(*node, address.clone(), 0));
            }
            None => self.routes.in_doubt().for_each(|node| local.probe(node, String::new(), 0)),
        }
    }
}
