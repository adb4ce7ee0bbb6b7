//! Detects a disk that has lost log entries which it acknowledged, such as a restored VM snapshot. It has probably lost rows too.
//! The members tell each other what each disk has acknowledged (`metadata/acknowledged.rs`).

use super::Participant;
use crate::metadata::CLUSTER_VERSION;
use crate::metadata::acknowledged::Acknowledged;
use crate::raft::{Message, MessageBody};
use crate::rpc::Lineage;
use crate::wire::{Acknowledgements, StateHash};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Participant<W> {
    pub(in crate::metadata) fn remember_acknowledgements(&mut self, stored: &Acknowledgements) {
        self.acknowledged = Acknowledged::from_stored(stored);
    }

    /// On the leader, records the match indexes. Only committed entries count, because a later leader may truncate the others.
    pub(super) fn record_acknowledgements(&mut self) {
        self.acknowledged.tick(|node| self.members.contains_key(&node));
        // Older builds cannot open a store that has this record.
        if !self.machine.is_leader() || self.metadata.version() < CLUSTER_VERSION {
            return;
        }
        let committed = self.machine.applicable();
        self.acknowledged.raise(self.identity.cluster, (self.node, self.identity.disk), committed);
        for (node, held) in self.machine.status().held {
            if let Some(member) = self.members.get(&node) {
                self.acknowledged.raise(self.identity.cluster, (node, member.disk), held.min(committed));
            }
        }
    }

    /// The acknowledgements to send with a message.
    pub(super) fn acknowledgements_for(&self, message: &Message, to_disk: u64) -> Acknowledgements {
        let is_to_voter = self.machine.log().membership().0.is_voter(message.to);
        let disks = match message.body {
            MessageBody::PreVoted { .. } | MessageBody::Voted { .. } => self.acknowledged.of_all(),
            MessageBody::Heartbeat { .. } if is_to_voter && self.acknowledged.is_due() => self.acknowledged.of_all(),
            MessageBody::Heartbeat { .. }
            | MessageBody::Append { .. }
            | MessageBody::Piece { .. }
            | MessageBody::PreVote { .. }
            | MessageBody::Vote { .. } => self.acknowledged.of_disk(message.to, to_disk),
            _ => Acknowledgements::default(),
        };
        let has_hash =
            matches!(message.body, MessageBody::Heartbeat { .. }) && self.metadata.version() >= CLUSTER_VERSION;
        Acknowledgements { leader: has_hash.then(|| self.state_hash()), ..disks }
    }

    pub(super) fn state_hash(&self) -> StateHash {
        StateHash { index: self.applied, hash: self.metadata.hash() }
    }

    fn awaits_other_metadata(&self) -> bool {
        self.is_rolled_back || self.restored.is_some() || self.successors.is_joining
    }

    pub(in crate::metadata) fn publish(&self, lineage: &Lineage) {
        let is_comparable = self.metadata.version() >= CLUSTER_VERSION && !self.awaits_other_metadata();
        lineage.record(is_comparable.then(|| (self.identity.cluster, self.state_hash())), &self.hashes);
        lineage.set_contact(self.comparison.contact());
    }

    pub(super) fn tick_comparison(&mut self) {
        self.comparison.tick();
        if self.machine.is_leader() && self.applied == self.machine.log().last_index() {
            self.comparison.note_current();
        }
    }

    /// Whether this member's metadata is known to be of the same history as the leader's.
    pub(in crate::metadata) fn matches_leader(&self) -> bool {
        self.comparison.has_matched || self.machine.is_leader()
    }

    /// Must precede the message that carried them, whose entries would hide the rollback.
    pub(super) fn hear_acknowledgements(&mut self, heard: &Acknowledgements) {
        if heard.cluster != self.identity.cluster {
            return;
        }
        for (node, disk, index) in heard.entries() {
            if (node, disk) == (self.node, self.identity.disk) {
                self.is_rolled_back |= index > self.machine.log().last_index();
            } else if self.members.contains_key(&node) {
                self.acknowledged.raise(heard.cluster, (node, disk), index);
            }
        }
    }

    /// Notices a rollback of this disk. From then on the member neither votes nor commits. It only tracks the leader, through which
    /// the node reports its address before it takes a new disk id.
    ///
    /// Also notices a leader that was elected with the vote of a rolled-back disk, and lacks entries that this member has applied.
    pub(super) fn screen(&mut self, message: Message, leader: Option<StateHash>) -> Option<Message> {
        self.is_rolled_back |= self.machine.is_rolled_back(&message);
        if matches!(message.body, MessageBody::Heartbeat { .. }) && !self.awaits_other_metadata() {
            self.comparison.hear(leader, self.state_hash());
        }
        if let Some(index) = self.machine.first_contradiction(&message, self.applied) {
            self.comparison.differs_at = Some(index);
        }
        match message.body {
            _ if self.comparison.differs_at.is_some() => None,
            _ if !self.is_rolled_back => Some(message),
            MessageBody::Heartbeat { round, .. } => {
                Some(Message { body: MessageBody::Heartbeat { committed: 0, round }, ..message })
            }
            _ => None,
        }
    }
}
