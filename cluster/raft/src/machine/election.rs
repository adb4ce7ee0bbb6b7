//! Leader election: pre-vote, voting, and the leader's quorum check.
//!
//! ```text
//!   n1 ─ pre-vote, term 5? ─▶ n2, n3   no term changes; nodes with a live leader do not respond
//!   n1 ◀─ yes ─ n2
//!   n1   term 5, votes for itself, durable
//!   n1 ─ vote, term 5 ─▶ n2, n3        one vote per term, durable before it is sent
//!   n1 ◀─ yes ─ n3                     two of three: leader of term 5
//! ```
//!
//! A failed election would cost another whole timeout. So requests are repeated until they are answered, a split vote is retried soon,
//! and a node that rejects a shorter log campaigns itself.

use std::collections::BTreeMap;

use stormglass_world::{NodeId, Rng, probe};

use super::outputs::HardState;
use super::{Leadership, Machine, Role, Successor};
use crate::log::Body;
use crate::message::MessageBody;

/// How long a successor with a shorter log has to win anyway.
const SUCCESSOR_TICKS: u32 = 2;

/// The interval between two requests to a voter that has not responded.
const REPEAT_TICKS: u32 = 2;

/// The mean of a rejected candidate's random wait.
const SPLIT_TICKS: u64 = 4;

impl Machine {
    /// The tick of any node but the leader.
    pub(super) fn tick_election(&mut self, rng: &mut Rng) {
        if self.patience_ticks == 0 {
            let least = self.settings.election_ticks;
            self.patience_ticks = least + rng.below(u64::from(least)) as u32;
        }
        self.idle_ticks += 1;
        let may_retry = self.retry_ticks.is_some_and(|ticks| self.idle_ticks > ticks);
        if self.idle_ticks >= self.patience_ticks || (may_retry && rng.chance(1, SPLIT_TICKS)) {
            self.pre_campaign();
        } else if self.idle_ticks.is_multiple_of(REPEAT_TICKS) {
            self.request_votes(false);
        }
    }

    /// Starts a pre-vote, so that a node that cannot win does not raise the others' terms.
    pub(super) fn pre_campaign(&mut self) {
        self.rest();
        if !self.may_lead() {
            return;
        }
        probe("raft: a node starts a pre-vote");
        self.leader = None;
        self.role = Role::PreCandidate(BTreeMap::new());
        self.request_votes(false);
        self.on_pre_voted(self.id, self.hard_state.term + 1, true);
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
        self.request_votes(is_asked_for);
    }

    /// Asks the voters that have not responded to the current pre-vote or vote, if there is one.
    fn request_votes(&mut self, is_asked_for: bool) {
        let (Role::PreCandidate(votes) | Role::Candidate(votes)) = &self.role else { return };
        let mut voters = self.other_voters();
        voters.retain(|voter| !votes.contains_key(voter));
        let last_index = self.log.last_index();
        let last_term = self.log.last_term();
        for voter in voters {
            if matches!(self.role, Role::PreCandidate(_)) {
                let body = MessageBody::PreVote { last_index, last_term };
                let term = self.hard_state.term + 1;
                self.outputs.messages.push(super::Message { from: self.id, to: voter, term, body });
            } else {
                // Persist the term before sending. A node that forgot it could lead the same term twice.
                self.reply(voter, MessageBody::Vote { last_index, last_term, is_asked_for });
            }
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
        let is_up_to_date = self.log.is_covered_by(last_index, last_term);
        if !is_up_to_date && self.role == Role::Follower && self.idle_ticks >= self.settings.election_ticks {
            // Neither node hears a leader, and only this one can win.
            self.patience_ticks = self.idle_ticks;
        }
        let is_granted = term > self.hard_state.term && is_up_to_date;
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
            // The repeats of a candidate that hears no reply must not delay the next election.
            if vote.is_none() {
                self.rest();
            }
        }
        self.reply(from, MessageBody::Voted { is_granted });
    }

    pub(super) fn count_vote(&mut self, from: NodeId, is_granted: bool) {
        let Role::Candidate(votes) = &mut self.role else { return };
        if !is_granted {
            // A grant needs a sync, and so may take twice as long as a rejection.
            self.retry_ticks.get_or_insert(2 * self.idle_ticks + 1);
        }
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
        self.retry_ticks = None;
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
