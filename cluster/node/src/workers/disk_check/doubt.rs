//! Holds back a node that runs on a copy of its files (`startup/file_copy.rs`), until it knows whether the copy lacks writes.
//!
//! An original serves once a majority of the voters has answered, and counts itself. A copy does not, because it may have forgotten
//! what it and the silent voters had. Nor does it vote meanwhile: with a voter that missed the same changes, it would fork the metadata.
//! For that reason a disk that a witness has contradicted waits for its vote in the same way.

use std::time::Duration;

use stormglass_world::{Clock, Instant, World, probe};

use super::DiskCheck;
use crate::metadata::GroupStatus;
use crate::startup::file_copy;
use crate::witness::{can_clear_copy, keepers};

/// How long the other voters get to elect a leader, which then tells the copy whether it lacks log entries.
const ELECTION: Duration = Duration::from_secs(3);

/// A disk that may be old, and has not been cleared or rebuilt.
#[derive(Debug, Clone, Copy)]
pub(super) struct Doubt {
    /// Otherwise a witness has contradicted it.
    is_file_copy: bool,
    /// The cluster when the doubt arose. An operator who recovers or rejoins another one has accepted the copy.
    cluster: u64,
    /// When it may vote although there is no leader.
    votes_from: Option<Instant>,
}

impl Doubt {
    pub(super) fn of_file_copy(cluster: u64) -> Self {
        Self { is_file_copy: true, cluster, votes_from: None }
    }
}

impl DiskCheck {
    /// Whether enough other nodes have answered for this disk to serve, if it is a copy.
    pub(super) fn has_witnesses_of_copy(&self, status: &GroupStatus) -> bool {
        let Some(copy) = self.doubt else { return true };
        let keepers = keepers(status.node, &status.voters, status.disks.keys().copied());
        let own = self.context.witness.own();
        let answered = keepers.iter().filter(|node| own.has_answered(**node)).count();
        copy.cluster != status.cluster
            || own.runs.is_first()
            || can_clear_copy(status.voters.len(), keepers.len(), answered)
    }

    /// Whether the original may have gone on in the same run. A witness that crashes can forget the last writes, so none rules that out.
    /// After a shutdown, the original would have had to start again, which the metadata records.
    pub(super) fn is_copy_in_doubt(&self, status: &GroupStatus) -> bool {
        let own = self.context.witness.own();
        let is_unaccepted = self.doubt.is_some_and(|copy| copy.is_file_copy && copy.cluster == status.cluster);
        is_unaccepted && !own.was_closed && !own.runs.is_first() && status.disks.len() > 1
    }

    /// Whether the member may take part in Raft, and lets it do so.
    pub(super) fn may_vote(&mut self) -> bool {
        let status = self.group.view().status.clone();
        if self.context.witness.is_contradicted() {
            self.doubt.get_or_insert(Doubt { is_file_copy: false, cluster: status.cluster, votes_from: None });
        }
        let has_witnesses = self.has_witnesses_of_copy(&status);
        let Some(copy) = &mut self.doubt else { return true };
        let now = self.context.world.clock().now();
        let has_leader = status.leader.is_some();
        let awaits_election = status.voters.len() > 2 && copy.cluster == status.cluster;
        let has_waited = has_witnesses && (!awaits_election || now >= *copy.votes_from.get_or_insert(now + ELECTION));
        if has_leader || has_waited {
            self.group.hold_back_as_stale(false);
        }
        has_leader || has_waited
    }

    /// Call once the disk is known to be current, or is rebuilt.
    pub(super) async fn accept_files(&mut self) {
        if self.doubt.take().is_some_and(|doubt| doubt.is_file_copy) {
            probe("disk check: a copy of the files is accepted");
            self.group.hold_back_as_stale(false);
            file_copy::accept(self.context.world.disk(), &self.context.db(), &self.context.config.data).await;
        }
    }
}
