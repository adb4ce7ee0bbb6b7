//! Detects a leader that was elected with the vote of a rolled-back disk, and lacks entries that this member has applied.
//! Also maintains the hashes with which the rest of the node checks its peers (`protocol/rpc/lineage.rs`).

use super::Participant;
use crate::Feature;
use crate::message::SenderState;
use crate::metadata::store::StoredHashes;
use crate::raft::{Message, MessageBody};
use crate::rpc::Contact;
use crate::wire::{Acknowledgements, StateHash};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Participant<W> {
    fn history_owner(&self) -> (u64, u64) {
        (self.identity.cluster, self.identity.disk)
    }

    pub(in crate::metadata) fn remember_history(&self, stored: StoredHashes) {
        let own =
            stored.into_iter().filter(|(owner, state)| *owner == self.history_owner() && state.index <= self.applied);
        let mut history = self.lineage.history();
        history.record(self.history_owner(), own.map(|(_, state)| state));
        history.take_unsaved();
    }

    pub(super) fn record_state(&self) {
        if self.applied > 0 && !self.awaits_other_metadata() {
            self.lineage.history().record(self.history_owner(), [self.state_hash()]);
        }
    }

    /// The hashes for the next write, including that of the current state.
    pub(super) fn unsaved_history(&self) -> StoredHashes {
        self.record_state();
        // Older builds cannot open a store that has these records.
        if self.metadata.supports(Feature::ForkDetection) { self.lineage.history().take_unsaved() } else { Vec::new() }
    }

    /// Adds what the receiver of `message` compares its metadata with.
    pub(super) fn add_hashes(&self, message: &Message, disks: Acknowledgements) -> Acknowledgements {
        match &message.body {
            _ if !self.metadata.supports(Feature::ForkDetection) => disks,
            MessageBody::Heartbeat { .. } => Acknowledgements { leader: Some(self.state_hash()), ..disks },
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

    pub(super) fn compare_with_leader(&mut self, message: &Message, heard: &Acknowledgements) {
        match message.body {
            MessageBody::Heartbeat { .. } if !self.awaits_other_metadata() => {
                self.compare_heartbeat(message.term, heard.leader);
            }
            MessageBody::Piece { .. } if message.term >= self.machine.status().term => {
                self.adopt_history(&heard.history);
            }
            _ => {}
        }
        if let Some(index) = self.machine.first_contradiction(message, self.applied) {
            self.comparison.differs_at = Some(index);
        }
    }

    fn compare_heartbeat(&mut self, term: u64, leader: Option<StateHash>) {
        // A deposed leader must not stop a member that follows a later one.
        let counts = term >= self.machine.status().term || self.comparison.contact() == Contact::Detached;
        match leader.filter(|state| counts && self.lineage.history().contradicts(self.identity.cluster, *state)) {
            Some(state) => self.comparison.differs_at = Some(state.index),
            None => self.comparison.hear(leader, self.state_hash()),
        }
    }

    /// Takes the hashes of the entries that a snapshot skips, unless they show that it would replace another history.
    fn adopt_history(&mut self, states: &[StateHash]) {
        self.record_state();
        let mut history = self.lineage.history();
        match states.iter().find(|state| history.contradicts(self.identity.cluster, **state)) {
            Some(state) if !self.awaits_other_metadata() => self.comparison.differs_at = Some(state.index),
            _ => history.record(self.history_owner(), states.iter().copied()),
        }
    }

    pub(super) fn state_hash(&self) -> StateHash {
        StateHash { index: self.applied, hash: self.metadata.hash() }
    }

    fn awaits_other_metadata(&self) -> bool {
        self.is_rolled_back || self.restored.is_some() || self.successors.is_joining
    }

    pub(in crate::metadata) fn publish(&self) {
        self.record_state();
        let is_comparable = self.metadata.supports(Feature::ForkDetection) && !self.awaits_other_metadata();
        self.lineage.set_current(is_comparable.then(|| (self.identity.cluster, self.state_hash())));
        self.lineage.set_contact(self.comparison.contact());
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
}
