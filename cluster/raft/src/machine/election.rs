//! Leader election: pre-vote, voting, and the leader's quorum check.
//!
//! ```text
//!   n1 ─ pre-vote, term 5? ─▶ n2, n3   no term changes; nodes with a live leader do not respond
//!   n1 ◀─ yes ─ n2
//!   n1   term 5, votes for itself, durable
//!   n1 ─ vote, term 5 ─▶ n2, n3        one vote per term, durable before it is sent
//!   n1 ◀─ yes ─ n3                     two of three: leader of term 5
//! ```

use std::collections::BTreeMap;

use stormglass_world::{NodeId, probe};

use super::outputs::HardState;
use super::{Leadership, Machine, Role, Successor};
use crate::log::Body;
use crate::message::MessageBody;

/// How long a successor with a shorter log has to win anyway.
const SUCCESSOR_TICKS: u32 = 2;

impl Machine {
    /// Starts a pre-vote, so that a node that cannot win does not raise the others' terms.
    pub(super) fn pre_campaign(&mut self) {
        self.rest();
        if !self.may_lead() {
            return;
        }
        probe("raft: a node starts a pre-vote");
        self.leader = None;
        self.role = Role::PreCandidate(BTreeMap::new());
        let (last_index, last_term) = (self.log.last_index(), self.log.last_term());
        let term = self.hard_state.term + 1;
        for voter in self.other_voters() {
            let body = MessageBody::PreVote { last_index, last_term };
            self.outputs.messages.push(super::Message { from: self.id, to: voter, term, body });
        }
        self.on_pre_voted(self.id, term, true);
    }

    /// Starts a new term and requests votes. `is_asked_for` marks a leadership transfer.
    pub(super) fn campaign(&mut self, is_asked_for: bool) {
        if !self.may_lead() {
            return;
        }
        probe("raft: a candidate starts a term");
        self.rest();
        self.leader = None;
        self.set_hard_state(HardState { term: self.hard_state.term + 1, vote: Some(self.id) });
        self.role = Role::Candidate(BTreeMap::new());
        let (last_index, last_term) = (self.log.last_index(), self.log.last_term());
        for voter in self.other_voters() {
            // Persist the term before sending. A node that forgot it could lead the same term twice.
            self.reply(voter, MessageBody::Vote { last_index, last_term, is_asked_for });
        }
    }

    /// Whether this is a follower's first vote request from a successor whose log is shorter than its own. A deposed leader has not
    /// brought that node up to date.
    pub(super) fn is_better_successor(&self, message: &super::Message) -> bool {
        let MessageBody::Vote { last_index, last_term, is_asked_for: true } = message.body else { return false };
        !self.is_leader() && message.term > self.hard_state.term && !self.log.is_covered_by(last_index, last_term)
    }

    /// Shortens the election timeout, because the old leader has stepped down, and its successor may lose.
    pub(super) fn campaign_soon(&mut self) {
        probe("raft: a successor has a shorter log");
        self.patience_ticks = SUCCESSOR_TICKS;
    }

    /// Learners and removed nodes cannot lead. The exception is a voter whose removal is uncommitted: it may hold the only copy
    /// of that entry, and then no other node could be elected (thesis, section 4.2.2).
    fn may_lead(&self) -> bool {
        let (membership, since) = self.log.membership();
        let was_voter = || since > self.committed && self.log.membership_at(since - 1).is_voter(self.id);
        membership.is_voter(self.id) || was_voter()
    }

    fn other_voters(&self) -> Vec<NodeId> {
        let (membership, _) = self.log.membership();
        membership.nodes().into_iter().filter(|node| *node != self.id && membership.is_voter(*node)).collect()
    }

    pub(super) fn on_pre_vote(&mut self, from: NodeId, term: u64, last_index: u64, last_term: u64) {
        if self.hears_leader() {
            return;
        }
        let is_granted = term > self.hard_state.term && self.log.is_covered_by(last_index, last_term);
        // A grant carries the proposed term; a rejection carries the current one.
        let of_term = if is_granted { term } else { self.hard_state.term };
        self.reply_of_term(from, of_term, MessageBody::PreVoted { is_granted });
    }

    pub(super) fn on_pre_voted(&mut self, from: NodeId, term: u64, is_granted: bool) {
        let of_this_campaign = !is_granted || term == self.hard_state.term + 1;
        let Role::PreCandidate(votes) = &mut self.role else { return };
        if !of_this_campaign {
            return;
        }
        votes.insert(from, is_granted);
        let votes = votes.clone();
        let membership = self.log.membership().0;
        if membership.is_quorum(|node| votes.get(&node) == Some(&true)) {
            self.campaign(false);
        } else if !membership.is_quorum(|node| votes.get(&node) != Some(&false)) {
            self.follow(self.hard_state.term, None);
        }
    }

    pub(super) fn on_vote(&mut self, from: NodeId, last_index: u64, last_term: u64) {
        let HardState { term, vote } = self.hard_state;
        let is_free = vote.is_none() || vote == Some(from);
        let is_granted = is_free && self.leader.is_none() && self.log.is_covered_by(last_index, last_term);
        if is_granted {
            probe("raft: a vote is granted");
            self.set_hard_state(HardState { term, vote: Some(from) });
            self.rest();
        }
        self.reply(from, MessageBody::Voted { is_granted });
    }

    pub(super) fn count_vote(&mut self, from: NodeId, is_granted: bool) {
        let Role::Candidate(votes) = &mut self.role else { return };
        votes.insert(from, is_granted);
        let votes = votes.clone();
        let membership = self.log.membership().0;
        if membership.is_quorum(|node| votes.get(&node) == Some(&true)) {
            self.lead();
        } else if !membership.is_quorum(|node| votes.get(&node) != Some(&false)) {
            probe("raft: a candidate loses an election");
            self.follow(self.hard_state.term, None);
        }
    }

    /// Becomes the leader of this term.
    fn lead(&mut self) {
        probe("raft: a candidate becomes the leader");
        self.role = Role::Leader(Leadership::default());
        self.leader = Some(self.id);
        self.incoming = None;
        self.meet_members();
        // Earlier entries can only be committed through an entry of this term (thesis, section 3.6.2).
        self.append(Body::Empty);
        self.send_to_all();
    }

    /// A leader's tick: sends heartbeats, times out a leadership transfer, and checks the quorum.
    pub(super) fn tick_leader(&mut self) {
        let Self { id, settings, .. } = *self;
        let (membership, _) = self.log.membership();
        let membership = membership.clone();
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.quorum_ticks += 1;
        let waited = |successor: Successor| Successor { ticks: successor.ticks + 1, is_called: false, ..successor };
        // Abort a transfer after one election timeout.
        leadership.successor = leadership.successor.map(waited).filter(|next| next.ticks < settings.election_ticks);
        let is_time = leadership.quorum_ticks.is_multiple_of(settings.heartbeat_ticks);
        if leadership.quorum_ticks >= settings.election_ticks {
            leadership.quorum_ticks = 0;
            let progress = &leadership.progress;
            let hears = |node| node == id || progress.get(&node).is_some_and(|progress| progress.is_active);
            if !membership.is_quorum(hears) {
                probe("raft: a leader loses its quorum");
                // Step down: the others may have a new leader, and clients should not wait for this one.
                return self.follow(self.hard_state.term, None);
            }
            leadership.progress.values_mut().for_each(|progress| progress.is_active = false);
        }
        if is_time {
            self.send_heartbeats();
        }
    }
}
