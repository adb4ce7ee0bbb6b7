//! Compares this disk with what the other nodes have seen it acknowledge (`witness`), before it serves or changes its address.
//!
//! A witness that does not respond in time is asked again for as long as the node runs, so a rollback can also be found later.

use std::time::Duration;

use stormglass_world::{Clock, World};

use super::{DiskCheck, REQUEST_TIMEOUT};
use crate::coordinator::majority;
use crate::metadata::{Answer, Clearance, GroupStatus, Member, Started};
use crate::metadata::{Command, Request};
use crate::workers::witness::publish_run;
use crate::world::NodeId;

/// How long after the start to wait for all witnesses. It outlasts their reconnect backoff.
pub(super) const GRACE: Duration = Duration::from_millis(400);

/// The least wait, for a start that has spent that time reaching the others.
const GRACE_MIN: Duration = Duration::from_millis(60);
pub(super) const POLL: Duration = Duration::from_millis(5);

impl DiskCheck {
    /// Waits until all other members have answered, one has contradicted this disk, or time is up. Returns those that are silent.
    async fn silent_witnesses(&self, status: &GroupStatus) -> Vec<NodeId> {
        let witness = &self.context.witness;
        let clock = self.context.world.clock();
        let deadline = self.grace_ends.max(clock.now() + GRACE_MIN);
        loop {
            let is_silent = |node: &NodeId| *node != status.node && witness.own().awaits(*node);
            let silent: Vec<NodeId> = status.disks.keys().copied().filter(is_silent).collect();
            if silent.is_empty() || witness.is_contradicted() || clock.now() >= deadline {
                return silent;
            }
            self.context.sleep(POLL).await;
        }
    }

    /// Whether the disk may serve as the placement says. One that has lost rows is first marked for a rebuild.
    pub(super) async fn check_rows(&mut self, disk: u64) -> bool {
        let status = self.group.view().status.clone();
        let silent = self.silent_witnesses(&status).await;
        if self.context.witness.is_contradicted() {
            return self.may_vote() && self.rebuild_in_place(disk, "was rolled back; it lacks").await;
        }
        if status.voters.iter().filter(|voter| !silent.contains(voter)).count() < majority(status.voters.len())
            || !self.has_witnesses_of_copy(&status)
        {
            return false;
        }
        if self.is_copy_in_doubt(&status) {
            return self.rebuild_in_place(disk, "was copied from a node that had not shut down; it may lack").await;
        }
        if self.context.witness.own().runs.trim() {
            publish_run(&self.context).await;
        }
        let actor = self.context.witness.own().runs.actor(silent.is_empty());
        self.context.coordinator().replica().acknowledged().set_actor(actor);
        true
    }

    /// Returns false if it must be retried.
    async fn rebuild_in_place(&mut self, disk: u64, finding: &str) -> bool {
        let former = self.ids.next_u64();
        let command = Command::DiskRolledBack { node: self.context.config.node, disk, former };
        let answer = self.group.execute(Request::Change(command), (former, 1), REQUEST_TIMEOUT).await;
        let Ok(Answer::Changed { index }) = answer else { return false };
        // Until then the node would serve in the epoch in which it counts as complete.
        while self.group.view().status.applied < index {
            // A member that is held back applies nothing.
            if self.group.is_rolled_back() || !self.may_vote() {
                return false;
            }
            self.context.sleep(POLL).await;
        }
        tracing::warn!(
            "the data directory {finding} writes that it acknowledged, and is rebuilt from the other replicas"
        );
        self.renew(disk).await;
        true
    }

    /// Forgets the runs before a rebuild.
    pub(super) async fn renew(&mut self, disk: u64) {
        self.context.witness.own().renew(disk, self.ids.next_u64());
        self.group.hold_back_as_stale(false);
        publish_run(&self.context).await;
        self.accept_files().await;
    }

    /// Whether this process may act as the member. An outdated copy at another address than the recorded one may not.
    pub(super) async fn may_take_address(&mut self) -> bool {
        let Some(moved) = self.group.moved() else {
            return true;
        };
        if self.clearance == Clearance::Pending && self.group.is_held_back() {
            let status = self.group.view().status.clone();
            let silent = self.silent_witnesses(&status).await;
            let has_leader_answered =
                status.leader.is_some_and(|leader| self.context.witness.own().has_answered(leader));
            if !silent.is_empty() && silent.len() + 1 >= status.disks.len() && !has_leader_answered {
                return false;
            }
            if !self.context.witness.is_contradicted() {
                // The group may need its vote to elect the leader that is asked below.
                self.set_clearance(Clearance::Cleared).await;
            }
        }
        let Some(recorded) = self.read_own::<Member>("member").await else { return false };
        let start = self.incarnation().await;
        let Some(known) = self.look_up_own::<Started>("start").await else { return false };
        let is_outdated = self.context.witness.is_contradicted()
            || self.group.is_rolled_back()
            || recorded.disk != start.disk
            || known.as_ref().is_some_and(|known| known.is_later(start.disk, start.number, start.token));
        let clearance = match () {
            () if recorded.address == moved.0 => Clearance::Cleared,
            () if is_outdated => Clearance::Withdrawn,
            // A restored node has no start on record, and no original.
            () if known.is_some() && self.may_have_original() => Clearance::Ambiguous,
            () => Clearance::Cleared,
        };
        if clearance != self.clearance {
            clearance.advice(self.context.config.node, &moved.0).iter().for_each(|advice| tracing::error!("{advice}"));
        }
        self.set_clearance(clearance).await;
        clearance == Clearance::Cleared
    }

    /// Whether this may be the snapshot of a process that is only paused or cut off. That process would go on acknowledging writes to
    /// its sole replicas, and the cluster would never see them.
    fn may_have_original(&self) -> bool {
        let placement = self.group.placement();
        let groups = placement.groups(self.group.keyspaces().numbers());
        let has_sole_replicas =
            groups.keys().any(|factor| factor.now == 1) && placement.members().contains(&self.context.config.node);
        has_sole_replicas && placement.members().len() > 1 && !self.context.witness.own().was_closed
    }

    pub(super) async fn set_clearance(&mut self, clearance: Clearance) {
        if std::mem::replace(&mut self.clearance, clearance) != clearance {
            self.group.set_clearance(clearance).await;
        }
    }
}
