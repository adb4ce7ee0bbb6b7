//! Detects a leader that was elected with the vote of a rolled-back disk, and lacks entries that this member has applied.
//! Also maintains the hashes with which the rest of the node checks its peers (`rpc::Lineage`).

use std::sync::Arc;

use stormglass_protocol::message::SenderState;
use stormglass_protocol::rpc::{Contact, Lineage};
use stormglass_protocol::wire::{Acknowledgements, StateHash};
use stormglass_raft::{Message, MessageBody};

use super::local::Local;
use crate::comparison::Comparison;
use crate::store::StoredHashes;

/// Where a method takes `is_provisional`, it says that the member's metadata is about to be replaced, and so must not be compared.
#[derive(Default)]
pub(super) struct Forks {
    pub(super) lineage: Arc<Lineage>,
    comparison: Comparison,
}

fn history_owner(local: &Local) -> (u64, u64) {
    (local.identity.cluster, local.identity.disk)
}

impl Forks {
    pub(super) fn new(local: &Local, stored: StoredHashes) -> Self {
        let forks = Self::default();
        let own =
            stored.into_iter().filter(|(owner, state)| *owner == history_owner(local) && state.index <= local.applied);
        let mut history = forks.lineage.history();
        history.record(history_owner(local), own.map(|(_, state)| state));
        history.take_unsaved();
        drop(history);
        forks
    }

    /// Forgets the comparison with the leader, because the log was replaced.
    pub(super) fn reset(&mut self) {
        self.comparison = Comparison::default();
    }

    /// The index at which this member's metadata differs from the leader's, if it does.
    pub(super) fn differs_at(&self) -> Option<u64> {
        self.comparison.differs_at
    }

    pub(super) fn has_matched_leader(&self) -> bool {
        self.comparison.has_matched
    }

    pub(super) fn contradicts(&self, local: &Local, state: StateHash) -> bool {
        self.lineage.history().contradicts(local.identity.cluster, state)
    }

    /// Notes the state after an entry.
    pub(super) fn applied(&mut self, local: &Local, is_provisional: bool) {
        self.comparison.applied(local.state_hash());
        self.record_state(local, is_provisional);
    }

    fn record_state(&self, local: &Local, is_provisional: bool) {
        if local.applied > 0 && !is_provisional {
            self.lineage.history().record(history_owner(local), [local.state_hash()]);
        }
    }

    /// The hashes for the next write, including that of the current state.
    pub(super) fn take_unsaved(&self, local: &Local, is_provisional: bool) -> StoredHashes {
        self.record_state(local, is_provisional);
        if local.may_extend_store() { self.lineage.history().take_unsaved() } else { Vec::new() }
    }

    /// Adds what the receiver of `message` compares its metadata with.
    pub(super) fn add_hashes(&self, local: &Local, message: &Message, disks: Acknowledgements) -> Acknowledgements {
        match &message.body {
            MessageBody::Heartbeat { .. } => Acknowledgements { leader: Some(local.state_hash()), ..disks },
            MessageBody::Piece { index, offset, data, total_bytes, .. }
                if offset + data.len() as u64 == *total_bytes =>
            {
                Acknowledgements { history: self.lineage.history().through(*index), ..disks }
            }
            _ => disks,
        }
    }

    /// Lets a node of another history drop an election message. A returning node with a longer log or a higher term would otherwise
    /// take the majority from the nodes that have served meanwhile.
    pub(super) fn sender_state(&self, message: &Message) -> Option<SenderState> {
        use MessageBody::{PreVote, PreVoted, Vote, Voted};
        match message.body {
            PreVote { .. } | PreVoted { .. } | Vote { .. } | Voted { .. } => self.lineage.sender_state(),
            _ => None,
        }
    }

    pub(super) fn compare_with_leader(
        &mut self,
        local: &Local,
        message: &Message,
        heard: &Acknowledgements,
        is_provisional: bool,
    ) {
        match message.body {
            MessageBody::Heartbeat { .. } if !is_provisional => {
                self.compare_heartbeat(local, message.term, heard.leader)
            }
            MessageBody::Piece { .. } if message.term >= local.machine.status().term => {
                self.adopt_history(local, &heard.history, is_provisional);
            }
            _ => {}
        }
        if let Some(index) = local.machine.first_contradiction(message, local.applied) {
            self.comparison.differs_at = Some(index);
        }
    }

    fn compare_heartbeat(&mut self, local: &Local, term: u64, leader: Option<StateHash>) {
        // A deposed leader must not stop a member that follows a later one.
        let counts = term >= local.machine.status().term || self.comparison.contact() == Contact::Detached;
        match leader.filter(|state| counts && self.contradicts(local, *state)) {
            Some(state) => self.comparison.differs_at = Some(state.index),
            None => self.comparison.hear(leader, local.state_hash()),
        }
    }

    /// Takes the hashes of the entries that a snapshot skips, unless they show that it would replace another history.
    fn adopt_history(&mut self, local: &Local, states: &[StateHash], is_provisional: bool) {
        self.record_state(local, is_provisional);
        let mut history = self.lineage.history();
        match states.iter().find(|state| history.contradicts(local.identity.cluster, **state)) {
            Some(state) if !is_provisional => self.comparison.differs_at = Some(state.index),
            _ => history.record(history_owner(local), states.iter().copied()),
        }
    }

    /// Lets the rest of the node see the current state.
    pub(super) fn publish(&self, local: &Local, is_provisional: bool) {
        self.record_state(local, is_provisional);
        let is_comparable = local.metadata.plan().is_some() && !is_provisional;
        self.lineage.set_current(is_comparable.then(|| (local.identity.cluster, local.state_hash())));
        self.lineage.set_contact(self.comparison.contact());
    }

    pub(super) fn tick(&mut self, local: &Local) {
        self.comparison.tick();
        if local.machine.is_leader() && local.applied == local.machine.log().last_index() {
            self.comparison.note_current();
        }
    }
}
