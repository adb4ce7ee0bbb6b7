//! Membership changes (joint consensus) and leadership transfer.
//!
//! ```text
//!   voters {1 2 3} ─▶ voters {3 4 5}, outgoing {1 2 3} ── committed by both ─▶ voters {3 4 5} ── committed ─▶ done
//!                     appended automatically by the current leader ────────────╯
//! ```
//!
//! A membership takes effect as soon as its entry is in the log, committed or not (thesis, section 4.1). Only one change runs at a
//! time, and none before the leader has committed an entry of its own term (Ongaro's correction of 2015).

use stormglass_world::{NodeId, probe};

use super::outputs::Outputs;
use super::{Leadership, Machine, Refusal, Role, Successor};
use crate::log::Body;
use crate::membership::Membership;
use crate::message::MessageBody;

impl Machine {
    /// Starts a change to these voters and learners. It is complete once the final, non-joint membership is committed.
    ///
    /// # Errors
    ///
    /// `NotLeader`, `Transferring`, `ChangeUnderWay`, `NotSettled`, `NoVoters`.
    pub fn change(&mut self, target: Membership) -> Result<Outputs, Refusal> {
        self.check_leading()?;
        let (membership, since) = self.log.membership();
        if membership.is_joint() || since > self.committed {
            return Err(Refusal::ChangeUnderWay);
        }
        if !self.is_settled() {
            return Err(Refusal::NotSettled);
        }
        if target.voters.is_empty() {
            return Err(Refusal::NoVoters);
        }
        let target = target.without_outgoing();
        // Changing only learners affects no quorum, so it needs no joint phase.
        let next = if target.voters == membership.voters { target } else { membership.joined_with(&target) };
        probe("raft: a membership change begins");
        self.change_to(next);
        Ok(self.finish())
    }

    /// Whether an entry of this term is committed, which means that the commit index is up to date.
    pub(super) fn is_settled(&self) -> bool {
        self.log.term_at(self.committed) == Some(self.hard_state.term)
    }

    fn change_to(&mut self, membership: Membership) {
        self.append(Body::Membership(membership));
        self.meet_members();
        self.send_to_all();
    }

    /// Continues a membership change once its entry is committed.
    pub(super) fn settle_members(&mut self) {
        let (membership, since) = self.log.membership();
        if since > self.committed {
            return;
        }
        if membership.is_joint() {
            probe("raft: a joint membership is left");
            let settled = membership.without_outgoing();
            self.change_to(settled);
        } else if !membership.is_voter(self.id) {
            probe("raft: a leader is no longer a voter");
            // This leader is no longer a voter. Hand over at once to the most up-to-date voter.
            let membership = membership.clone();
            let Role::Leader(Leadership { progress, .. }) = &self.role else { return };
            let voters = progress.iter().filter(|(node, _)| membership.is_voter(**node));
            let next = voters.max_by_key(|(_, progress)| progress.held).map(|(node, _)| *node);
            self.send_heartbeats();
            if let Some(next) = next {
                self.send(next, MessageBody::Campaign);
            }
            self.follow(self.hard_state.term, None);
        }
    }

    /// Transfers leadership to another voter. New requests are refused until it takes over or an election timeout passes.
    ///
    /// # Errors
    ///
    /// `NotLeader`, `Transferring`, `NoSuccessor`.
    pub fn transfer(&mut self, to: NodeId) -> Result<Outputs, Refusal> {
        self.check_leading()?;
        if to == self.id || !self.log.membership().0.is_voter(to) {
            return Err(Refusal::NoSuccessor { node: to });
        }
        if let Role::Leader(leadership) = &mut self.role {
            leadership.successor = Some(Successor { node: to, ticks: 0, is_called: false });
        }
        self.hand_over_if_ready();
        self.send_entries(to, false);
        Ok(self.finish())
    }

    /// Tells the successor to campaign once it has the whole log.
    pub(super) fn hand_over_if_ready(&mut self) {
        let last = self.log.last_index();
        let Role::Leader(Leadership { successor: Some(successor), progress, .. }) = &mut self.role else { return };
        let has_all = progress.get(&successor.node).is_some_and(|progress| progress.held == last);
        if has_all && !std::mem::replace(&mut successor.is_called, true) {
            probe("raft: leadership is handed over");
            let to = successor.node;
            self.send(to, MessageBody::Campaign);
        }
    }
}
