//! What every job of a member works on: its identity, its Raft machine, and the metadata that it has applied.
//! The other files of this folder each own the state of one job, and borrow this.

use std::collections::BTreeMap;

use stormglass_metadata::Proposal;
use stormglass_metadata::{Member, Metadata};
use stormglass_protocol::message::{Header, Message};
use stormglass_protocol::wire::{Acknowledgements, GroupMessage, LogPosition, StateHash};
use stormglass_raft::{Body, Machine, Outputs, Settings, Stored};
use stormglass_world::{
    AnyClusterWorld, Clock, ClusterWorld, Delivery, Instant, Lane, Network, NodeId, Peer, Rng, World,
};

use crate::store::Identity;

pub(super) struct Local {
    pub(super) world: AnyClusterWorld,
    pub(super) node: NodeId,
    pub(super) identity: Identity,
    /// Whether the identity is still to be written.
    pub(super) is_identity_unsaved: bool,
    pub(super) machine: Machine,
    /// What the machine has asked for, and the member has not done yet.
    pub(super) outputs: Outputs,
    pub(super) settings: Settings,
    pub(super) metadata: Metadata,
    /// The members in `metadata`, parsed.
    pub(super) members: BTreeMap<NodeId, Member>,
    pub(super) applied: u64,
    pub(super) rng: Rng,
}

impl Local {
    pub(super) fn now(&self) -> Instant {
        self.world.clock().now()
    }

    /// Whether the store may get records that an older build cannot open. Until the upgrade, a node can go back to its build.
    pub(super) fn may_extend_store(&self) -> bool {
        !crate::upgrade::is_pending(&self.metadata)
    }

    pub(super) fn state_hash(&self) -> StateHash {
        StateHash { index: self.applied, hash: self.metadata.hash() }
    }

    pub(super) fn log_position(&self) -> LogPosition {
        let log = self.machine.log();
        LogPosition { term: log.last_term(), index: log.last_index() }
    }

    /// The metadata after every entry of the log, committed or not. A lost quorum may have committed any of them.
    pub(super) fn metadata_at_end_of_log(&self) -> Metadata {
        let mut metadata = self.metadata.clone();
        let log = self.machine.log();
        for entry in (self.applied + 1..=log.last_index()).map_while(|index| log.entry(index)) {
            if let Body::Command(command) = &entry.body {
                let Ok(proposal) = Proposal::decode(command, metadata.version()) else { break };
                // A rejected command has no effect, as on every other member.
                let _ = metadata.apply_entry(entry.index, &proposal);
            }
        }
        metadata
    }

    /// Replaces the Raft state.
    pub(super) fn restart_machine(&mut self, stored: Stored) {
        self.machine = Machine::new(self.node, self.settings, stored);
    }

    /// A random cluster id or disk id.
    pub(super) fn new_id(&mut self) -> u64 {
        self.rng.next_u64().max(1)
    }

    pub(super) fn other_members(&self) -> impl Iterator<Item = NodeId> {
        self.members.keys().copied().filter(|node| *node != self.node)
    }

    pub(super) fn send(&self, to: NodeId, message: Message) {
        self.world.network().send_with(Peer::Node(to), message.encode(Header::default()), Delivery::new(Lane::Control));
    }

    /// Keeps an empty node of a member's name from bootstrapping, at an address that this node's other frames do not reach. Unlike a
    /// probe it gets no response, for which a leader would replace the member's disk.
    pub(super) fn notify_membership(&self, node: NodeId, address: &str) {
        let header = Header { cluster: self.identity.cluster, ..Header::default() };
        self.world.network().send_at(node, address, Message::MembershipNotice.encode(header));
    }

    /// Asks a member for its identity. `address` is this node's, or empty.
    pub(super) fn probe(&self, node: NodeId, address: String, follows: u64) {
        let to_disk = self.members.get(&node).map_or(0, |member| member.disk);
        self.probe_disk((node, to_disk), address, follows);
    }

    /// Like [`Local::probe`], addressed to this disk, or to any for 0.
    pub(super) fn probe_disk(&self, (node, to_disk): (NodeId, u64), address: String, follows: u64) {
        let Identity { cluster, disk: from_disk } = self.identity;
        let probe = GroupMessage { cluster, from_disk, to_disk, term: 0, address, follows, said: None };
        let recovered_from = if follows == 0 { None } else { self.metadata.recovered_from() };
        self.send(node, Message::Raft(Box::new(probe), Acknowledgements { recovered_from, ..Default::default() }));
    }
}
