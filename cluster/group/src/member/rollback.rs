//! Detects a disk that has lost log entries which it acknowledged, such as a restored VM snapshot. It has probably lost rows too.
//! The members tell each other what each disk has acknowledged (`acknowledged.rs`).

use stormglass_protocol::wire::Acknowledgements;
use stormglass_raft::{Message, MessageBody};

use super::local::Local;
use crate::acknowledged::Acknowledged;

pub(super) struct Rollbacks {
    pub(super) acknowledged: Acknowledged,
    /// Whether this disk has lost log entries that it acknowledged.
    pub(super) is_rolled_back: bool,
}

impl Rollbacks {
    pub(super) fn new(stored: &Acknowledgements) -> Self {
        Self { acknowledged: Acknowledged::from_stored(stored), is_rolled_back: false }
    }

    /// On the leader, records the match indexes. Only committed entries count, because a later leader may truncate the others.
    pub(super) fn tick(&mut self, local: &Local) {
        self.acknowledged.tick(|node| local.members.contains_key(&node));
        if !local.machine.is_leader() || !local.may_extend_store() {
            return;
        }
        let committed = local.machine.applicable();
        self.acknowledged.raise(local.identity.cluster, (local.node, local.identity.disk), committed);
        for (node, held) in local.machine.status().held {
            if let Some(member) = local.members.get(&node) {
                self.acknowledged.raise(local.identity.cluster, (node, member.disk), held.min(committed));
            }
        }
    }

    /// The acknowledgements to send with a message.
    pub(super) fn to_send(&self, local: &Local, message: &Message, to_disk: u64) -> Acknowledgements {
        let is_to_voter = local.machine.log().membership().0.is_voter(message.to);
        match message.body {
            MessageBody::PreVoted { .. } | MessageBody::Voted { .. } => self.acknowledged.of_all(),
            MessageBody::Heartbeat { .. } if is_to_voter && self.acknowledged.is_due() => self.acknowledged.of_all(),
            MessageBody::Heartbeat { .. }
            | MessageBody::Append { .. }
            | MessageBody::Piece { .. }
            | MessageBody::PreVote { .. }
            | MessageBody::Vote { .. } => self.acknowledged.of_disk(message.to, to_disk),
            _ => Acknowledgements::default(),
        }
    }

    /// Must precede the message that carried them, whose entries would hide the rollback.
    pub(super) fn hear_acknowledgements(&mut self, local: &Local, heard: &Acknowledgements) {
        if heard.cluster != local.identity.cluster {
            return;
        }
        for (node, disk, index) in heard.entries() {
            if (node, disk) == (local.node, local.identity.disk) {
                self.is_rolled_back |= index > local.machine.log().last_index();
            } else if local.members.contains_key(&node) {
                self.acknowledged.raise(heard.cluster, (node, disk), index);
            }
        }
    }

    /// Notices a message that shows a rollback of this disk.
    pub(super) fn hear(&mut self, local: &Local, message: &Message) {
        self.is_rolled_back |= local.machine.is_rolled_back(message);
    }

    /// What the Raft machine may see of a message. A member that was rolled back, or is held back, neither votes nor commits. It only tracks the
    /// leader, through which the node reports its address before it takes a new disk id.
    pub(super) fn filter(&self, message: Message, is_held_back: bool) -> Option<Message> {
        match message.body {
            _ if !self.is_rolled_back && !is_held_back => Some(message),
            MessageBody::Heartbeat { round, .. } => {
                Some(Message { body: MessageBody::Heartbeat { committed: 0, round }, ..message })
            }
            _ => None,
        }
    }
}
