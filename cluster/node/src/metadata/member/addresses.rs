//! Member addresses. The metadata records them, and a member that has moved announces its new address itself.
//!
//! ```text
//!   n3, once at h:7103, listens at h:7113 ─▶ n1, n2: I am n3, disk 9, at h:7113 ─▶ the leader's heartbeats reach it there
//!   n3 ─▶ the leader: move n3 to h:7113, instead of h:7103 ─▶ all members
//! ```
//!
//! A node announces a move only if the recorded address equals its previous listen address. The two differ behind a mapped port or
//! an alias, and then the operator runs `stormglass cluster move`. If all nodes have moved, no recorded address works, so a member
//! without a leader alternates between the recorded addresses and those in its configuration file.

use std::collections::BTreeMap;
use std::time::Duration;

use engine::world::{Clock, Instant};

use super::Participant;
use crate::raft::Status;
use crate::wire::{self, GroupMessage};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// How long a member goes without hearing from a leader before each switch between recorded and configured addresses.
const LOST: Duration = Duration::from_secs(3);

/// Addresses known from sources other than the metadata.
#[derive(Debug, Default)]
pub(super) struct Addresses {
    /// From the configuration file. This node's entry is its listen address.
    of_file: BTreeMap<NodeId, String>,
    /// The address that each member announced, and its recorded address at that time.
    told: BTreeMap<NodeId, (String, String)>,
    /// This node's previous listen address.
    listened: String,
    tries_file: bool,
    turned: Option<Instant>,
}

impl Addresses {
    /// The address to use for a member whose recorded address is `known`.
    fn of<'a>(&'a self, node: NodeId, known: &'a str) -> Option<&'a str> {
        if let Some((told, _)) = self.told.get(&node).filter(|(_, instead_of)| instead_of == known) {
            return Some(told);
        }
        match self.of_file.get(&node) {
            Some(of_file) if self.tries_file || known.is_empty() => Some(of_file),
            _ => Some(known).filter(|known| !known.is_empty()),
        }
    }
}

/// A node with no recorded address is found through its peers' files: its own listen address may be unreachable for them.
fn has_moved(known: &str, listened: &str, listens: &str) -> bool {
    !known.is_empty() && known == listened && known != listens
}

impl<W: ClusterWorld> Participant<W> {
    /// Sets the previous listen address.
    pub(in crate::metadata) fn remember_address(&mut self, listened: String) {
        self.addresses.listened = listened;
    }

    pub(super) fn read_file(&mut self, addresses: BTreeMap<NodeId, String>) {
        self.addresses.of_file = addresses;
        self.reach_members();
    }

    /// Tells the network where to reach each member.
    pub(super) fn reach_members(&self) {
        for (node, member) in &self.members {
            if let Some(address) = self.addresses.of(*node, &member.address) {
                self.world.network().know(*node, address);
            }
        }
    }

    /// Handles the address that a member announces, which may differ from the recorded one.
    pub(super) fn hear_address(&mut self, from: NodeId, disk: u64, address: &str) {
        let Some(member) = self.members.get(&from) else { return self.world.network().know(from, address) };
        // After a restore, every node may have a new address and a new disk.
        if (member.disk == disk || self.restored.is_some()) && member.address != address {
            self.addresses.told.insert(from, (address.to_string(), member.address.clone()));
            self.world.network().know(from, address);
        }
    }

    /// This node's listen address, from its configuration file or else from the metadata.
    pub(super) fn listens(&self) -> String {
        self.addresses.of_file.get(&self.node).cloned().unwrap_or_else(|| self.address())
    }

    /// The current listen address and the recorded one, if the node has moved away from the recorded one.
    pub(in crate::metadata) fn moved(&self) -> Option<(String, String)> {
        let (own, listens) = (self.members.get(&self.node)?, self.addresses.of_file.get(&self.node)?);
        has_moved(&own.address, &self.addresses.listened, listens).then(|| (listens.clone(), own.address.clone()))
    }

    /// Persists the listen address once there is no move left to announce.
    pub(super) async fn keep_address(&mut self) -> Result<(), engine::Error> {
        match self.addresses.of_file.get(&self.node) {
            Some(listens) if self.addresses.listened != *listens && self.moved().is_none() => {
                self.addresses.listened = listens.clone();
                self.store.keep_address(&self.addresses.listened).await
            }
            _ => Ok(()),
        }
    }

    /// Announces a move of this node, and switches peer addresses if no leader has been heard from.
    pub(super) fn look_for_members(&mut self) {
        let (now, Status { role, .. }) = (self.world.clock().now(), self.machine.status());
        let heard = self.led_by.map_or(self.began, |(_, at)| at).max(self.addresses.turned.unwrap_or(self.began));
        if role != "leader" && !self.addresses.of_file.is_empty() && now.saturating_since(heard) > LOST {
            self.addresses.turned = Some(now);
            self.addresses.tries_file = !self.addresses.tries_file;
            self.reach_members();
        }
        let Some((address, _)) = self.moved() else { return };
        for (node, member) in self.members.iter().filter(|(node, _)| **node != self.node) {
            let ask = GroupMessage {
                cluster: self.identity.cluster,
                from_disk: self.identity.disk,
                to_disk: member.disk,
                term: 0,
                address: address.clone(),
                follows: 0,
                said: None,
            };
            self.world.network().send(Peer::Node(*node), wire::encode(0, 0, wire::Body::Group(Box::new(ask))));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reported_address_overrides_the_metadata_which_overrides_the_file() {
        let mut addresses = Addresses { of_file: [(NodeId(2), "file:2".to_string())].into(), ..Addresses::default() };
        assert_eq!(addresses.of(NodeId(2), "group:2"), Some("group:2"));
        assert_eq!(addresses.of(NodeId(2), ""), Some("file:2"));
        assert_eq!(addresses.of(NodeId(3), ""), None);
        addresses.tries_file = true;
        assert_eq!(addresses.of(NodeId(2), "group:2"), Some("file:2"));
        assert_eq!(addresses.of(NodeId(3), "group:3"), Some("group:3"));
        addresses.told.insert(NodeId(2), ("told:2".to_string(), "group:2".to_string()));
        assert_eq!(addresses.of(NodeId(2), "group:2"), Some("told:2"));
        assert_eq!(addresses.of(NodeId(2), "newer:2"), Some("file:2"), "the metadata has a newer address");
    }
    #[test]
    fn a_node_has_moved_only_if_the_metadata_had_its_previous_address() {
        assert!(has_moved("h:1", "h:1", "h:2"));
        assert!(!has_moved("h:1", "h:1", "h:1"));
        assert!(!has_moved("mapped:9", "h:1", "h:2"));
        assert!(!has_moved("", "", "localhost:1"));
    }
}
