//! What a member does while its cluster is below version 5: it asks the others for their builds, and as the leader logs the upgrade.
//! `upgrade/census.rs` decides when.

use std::sync::atomic::Ordering;

use stormglass_metadata::{Command, LogPosition};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_raft::MessageBody;

use super::Participant;
use crate::upgrade::{self, Census, Step};

impl Participant {
    /// `None` unless the cluster has yet to be upgraded.
    fn upgrade_step(&self) -> Option<Step> {
        let local = &self.local;
        if !upgrade::is_pending(&local.metadata) {
            return None;
        }
        let is_active = |member| !self.contacts.is_silent(local, member);
        let decide = |census: &Census| census.decide(local.other_members(), is_active, local.now());
        Some(self.census.as_ref().map_or(Step::AwaitAnswers, decide))
    }

    /// Why the node does not serve, if its cluster has yet to be upgraded.
    pub(super) fn awaited_upgrade(&self) -> Option<String> {
        let reason = self.upgrade_step()?.reason(self.local.metadata.version());
        if self.may_be_stale.load(Ordering::Acquire) {
            return Some(format!(
                "{reason}. The data directory is a copy of files, so it votes only once all voters are up"
            ));
        }
        Some(reason)
    }

    /// Whether this member must ignore a message of an election, because it runs on a copy of its files from before the upgrade.
    pub(super) fn withholds_vote(&self, message: &MessageBody) -> bool {
        let local = &self.local;
        let candidate = match *message {
            MessageBody::PreVote { last_index, last_term } | MessageBody::Vote { last_index, last_term, .. } => {
                LogPosition { term: last_term, index: last_index }
            }
            // As a candidate it counts its own vote.
            MessageBody::PreVoted { .. } | MessageBody::Voted { .. } => local.log_position(),
            _ => return false,
        };
        if !self.may_be_stale.load(Ordering::Acquire) || !upgrade::is_pending(&local.metadata) {
            return false;
        }
        let (membership, _) = local.machine.log().membership();
        let other_voters =
            membership.nodes().into_iter().filter(|node| *node != local.node && membership.is_voter(*node));
        !self.census.as_ref().is_some_and(|census| census.lacks_nothing(candidate, other_voters))
    }

    /// Fails for any change before the upgrade, and for the upgrade before it is due.
    pub(super) fn check_upgraded(&self, command: &Command) -> Result<(), Error> {
        match self.upgrade_step() {
            None => Ok(()),
            Some(Step::Commit) if *command == Command::UpgradeOffline => Ok(()),
            Some(step) => Err(Error::not_applied(ErrorCode::Unavailable, step.reason(self.local.metadata.version()))),
        }
    }

    /// Call at each tick until the cluster is upgraded.
    pub(super) fn advance_upgrade(&mut self) {
        self.census.get_or_insert_with(|| Census::new(self.local.now()));
        for member in self.local.other_members() {
            self.local.probe(member, self.addresses.announced(&self.local), self.local.metadata.follows());
        }
        if !self.local.machine.is_leader() {
            return;
        }
        match self.upgrade_step() {
            Some(Step::Commit) if self.local.applied == self.local.machine.log().last_index() => {
                self.propose_own(Command::UpgradeOffline);
            }
            // The older builds still serve, and need a leader that logs their changes.
            Some(Step::StopOlderBuilds(older)) => {
                if let Some(outputs) = older.into_iter().find_map(|to| self.local.machine.transfer(to).ok()) {
                    self.local.outputs.and_then(outputs);
                }
            }
            _ => {}
        }
    }
}
