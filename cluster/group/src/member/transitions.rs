//! The requests that replace a member's log or identity: bootstrap, recovery, rejoin, restart after a restore, and a reset of the disk.
//! Each waits for the write in flight first. Whether one is allowed is decided in the file of its job.

use stormglass_metadata::{Answer, Founding, Metadata, RejoinMode, Response};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_raft::{Outputs, Stored};
use stormglass_world::probe;
use tokio::sync::oneshot;

use super::rejoin::{self, Successors};
use super::{Clearance, Participant, Stopped, bootstrap, recovery};
use crate::founding::begin;
use crate::store::Identity;

/// The transitions that were asked for, and have not begun.
#[derive(Default)]
pub(super) struct Pending {
    /// No caller waits for an automatic one.
    pub(super) bootstrap: Option<(Founding, Option<oneshot::Sender<Response>>)>,
    pub(super) recovery: Option<oneshot::Sender<Response>>,
    pub(super) rejoin: Option<(u64, RejoinMode, oneshot::Sender<Response>)>,
    /// The disk is a stale copy. The caller gets the new disk id.
    pub(super) reset: Option<oneshot::Sender<u64>>,
    /// Requests that have changed the cluster id. Their callers read it next, so the reply waits until the status is published.
    done: Vec<oneshot::Sender<Response>>,
}

impl Pending {
    pub(super) fn bootstrap_automatically(&mut self, founding: Option<Founding>) {
        if let Some(founding) = founding {
            self.bootstrap = Some((founding, None));
        }
    }

    /// Call after the status is published.
    pub(super) fn answer(&mut self) {
        self.done.drain(..).for_each(|reply| respond(Some(reply), Response::Done(Answer::Founded)));
    }
}

fn respond(reply: Option<oneshot::Sender<Response>>, response: Response) {
    // The caller may have stopped waiting.
    let _ = reply.map(|reply| reply.send(response));
}

impl Participant {
    pub(super) async fn bootstrap(&mut self) -> Result<(), Stopped> {
        let Some((founding, reply)) = self.pending.bootstrap.take() else { return Ok(()) };
        self.finish_write().await?;
        if reply.is_some() && self.bootstrap.learn_address(self.local.node, &founding) {
            self.affiliation.listen_again(self.local.now());
        }
        // A node that follows the founder of its file need not listen: the founder has.
        if reply.is_some() && self.local.identity.cluster == 0 && !self.affiliation.has_listened(self.local.now()) {
            respond(
                reply,
                Response::not_started(ErrorCode::Unavailable, "the node still listens for a cluster; retry"),
            );
            return Ok(());
        }
        if let Some(response) = bootstrap::refusal(&self.local, &self.affiliation, &founding) {
            respond(reply, response);
            return Ok(());
        }
        match begin(self.local.node, &founding) {
            Ok((identity, stored, metadata, applied)) => {
                probe("metadata: a cluster is bootstrapped");
                self.local.restart_machine(stored);
                self.local.identity = identity;
                self.local.is_identity_unsaved = true;
                self.local.metadata = metadata;
                self.local.applied = applied;
                self.reload_members();
                self.persist_identity().await?;
                self.bootstrap.announce(&self.local);
                self.pending.done.extend(reply);
            }
            Err(error) => respond(reply, Response::rejected(ErrorCode::InvalidRequest, error.to_string())),
        }
        Ok(())
    }

    pub(super) fn check_recovery(&self) -> Result<(), Error> {
        match &self.restored {
            Some(restored) => restored.check_recovery(&self.local),
            None => {
                recovery::check(&self.local, &self.contacts, &self.successors, &self.survivors, self.is_held_back())
            }
        }
    }

    pub(super) async fn recover(&mut self) -> Result<(), Stopped> {
        let Some(reply) = self.pending.recovery.take() else { return Ok(()) };
        self.finish_write().await?;
        match self.check_recovery() {
            Ok(()) => {
                self.start_alone().await?;
                self.pending.done.push(reply);
            }
            Err(error) => respond(Some(reply), Response::Rejected(error)),
        }
        Ok(())
    }

    pub(super) async fn restart_restored(&mut self) -> Result<(), Stopped> {
        if self.restored.as_ref().is_some_and(|restored| restored.may_restart(&self.local, self.contacts.started)) {
            probe("metadata: a restored node restarts the cluster");
            self.start_alone().await?;
        }
        Ok(())
    }

    /// Forms a new single-voter cluster from this node's metadata. A restored node brings the reachable members' disks into it.
    async fn start_alone(&mut self) -> Result<(), Stopped> {
        let empty = self.restored.as_ref().map_or_else(Vec::new, |restored| restored.empty_members(self.local.now()));
        let restored_disks = self.restored.take().map(|restored| restored.disks(&self.local));
        self.finish_write().await?;
        if let Some(disks) = restored_disks {
            self.local.metadata.know_restored(&disks);
        }
        for node in empty {
            self.addresses.record_detour(&mut self.local, node);
        }
        probe("metadata: a survivor starts a new group");
        recovery::start_alone(&mut self.local);
        self.clear_by_operator();
        self.leadership.reset();
        self.forks.reset();
        self.reload_members();
        Ok(self.persist_identity().await?)
    }

    pub(super) async fn rejoin(&mut self) -> Result<(), Stopped> {
        let Some((cluster, mode, reply)) = self.pending.rejoin.take() else { return Ok(()) };
        if cluster == 0 || cluster != self.local.identity.cluster {
            if let Some(response) = self.instead_of_rejoining(cluster, mode) {
                respond(Some(reply), response);
                return Ok(());
            }
            self.finish_write().await?;
            probe("metadata: a member rejoins a recovered cluster");
            // The old log may be of a later term than the new one, and must win no election there.
            self.discard_log(Stored { hard_state: self.local.machine.stored().0, ..Stored::default() });
            self.local.identity.cluster = cluster;
            self.successors = Successors::joining();
            self.clear_by_operator();
        }
        self.pending.done.push(reply);
        Ok(())
    }

    /// An operator has chosen this process, whatever it may be a copy of.
    fn clear_by_operator(&mut self) {
        self.clearance = Clearance::Cleared;
        self.may_be_stale.store(false, std::sync::atomic::Ordering::Release);
    }

    /// The response to a request that must not rejoin, or does not ask to.
    fn instead_of_rejoining(&self, cluster: u64, mode: RejoinMode) -> Option<Response> {
        let local = &self.local;
        if let Err(error) = self.successors.check(local.node, cluster, local.now()) {
            return Some(Response::NotStarted(error));
        }
        match (mode, self.successors.changes_lost(local, cluster)) {
            (RejoinMode::Discard, _) => None,
            (_, Err(error)) => Some(Response::NotStarted(error)),
            (RejoinMode::List, Ok(documents)) => {
                Some(Response::Done(Answer::Documents { applied: local.applied, documents }))
            }
            (RejoinMode::Refuse, Ok(lost)) => rejoin::refusal(local.node, cluster, lost.len()).map(Response::Rejected),
        }
    }

    /// Discards the Raft state and rejoins as a new disk. The original may have voted or acknowledged entries since it was copied.
    pub(super) async fn reset_disk(&mut self) -> Result<(), Stopped> {
        let Some(done) = self.pending.reset.take() else { return Ok(()) };
        self.finish_write().await?;
        let documents = self.local.metadata.documents("", "").map(|(name, _)| name.to_string()).collect();
        let disk = self.local.new_id();
        probe("metadata: the log is discarded for a new disk id");
        self.writer.store.reset_disk(disk, documents).await?;
        self.discard_log(Stored::default());
        self.affiliation.ties.rows = self.local.identity.cluster;
        self.local.identity = Identity { cluster: 0, disk };
        self.local.metadata = Metadata::default();
        self.local.applied = 0;
        self.rollbacks.is_rolled_back = false;
        self.restored = None;
        self.leadership.reset();
        self.contacts.forget_members();
        self.reload_members();
        let _ = done.send(disk);
        Ok(())
    }

    /// What the old log was about to store, send or confirm must not reach the new one.
    fn discard_log(&mut self, stored: Stored) {
        self.local.restart_machine(stored);
        self.local.outputs = Outputs::default();
        self.local.is_identity_unsaved = false;
        self.requests.abandon_reads();
        self.requests.abandon_changes();
        self.forks.reset();
    }
}
