//! Detects a disk that has lost log entries which it acknowledged, such as a restored VM snapshot. It has probably lost rows too.
//! The members tell each other what each disk has acknowledged (`metadata/acknowledged.rs`).

use super::Participant;
use crate::Feature;
use crate::metadata::acknowledged::Acknowledged;
use crate::raft::{Message, MessageBody};
use crate::wire::Acknowledgements;
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Participant<W> {
    pub(in crate::metadata) fn remember_acknowledgements(&mut self, stored: &Acknowledgements) {
        self.acknowledged = Acknowledged::from_stored(stored);
    }

    /// On the leader, records the match indexes. Only committed entries count, because a later leader may truncate the others.
    pub(super) fn record_acknowledgements(&mut self) {
        self.acknowledged.tick(|node| self.members.contains_key(&node));
        // Older builds cannot open a store that has this record.
        if !self.machine.is_leader() || !self.metadata.supports(Feature::RollbackDetection) {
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
        self.add_hashes(message, disks)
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
    pub(super) fn screen(&mut self, message: Message, heard: &Acknowledgements) -> Option<Message> {
        self.is_rolled_back |= self.machine.is_rolled_back(&message);
        self.compare_with_leader(&message, heard);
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
