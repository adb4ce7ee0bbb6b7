//! Detects at startup whether this node's disk is the one that the cluster knows or a stale copy of it.
//!
//! ```text
//!   n1, disk 7, incarnation 5 ─▶ the group has seen 4 ─▶ the disk is current
//!                                          already 5 ─▶ a copy from before incarnation 5: it gets a new disk id and is rebuilt,
//!                                                       with most of its rows already in place
//! ```
//!
//! Requests wait briefly for the confirmation and are then rejected until it arrives, because a stale copy must not count in any quorum.
//! Nor must a node whose metadata has diverged, so the confirmation also waits for a comparison with the leader's.
//!
//! A snapshot taken since the last start has the current incarnation. It is replaced likewise, at any time, if another member shows
//! that it lacks log entries that the disk acknowledged. If it lacks only rows, `disk_check/rows.rs` has it rebuilt in place.

mod doubt;
mod rows;

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use stormglass_group::Group;
use stormglass_world::{Clock, Instant, Rng, World, probe};

use self::doubt::Doubt;
use super::incarnation::Incarnation;
use super::{Next, Worker};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::metadata::{Answer, Clearance, Command, Member, Request, Started};
use crate::outcome::{Error, ErrorCode};
use crate::wire::SPEAK_VERSION;

/// How long requests wait for the metadata group to confirm the disk after startup. An election takes up to two seconds.
pub(crate) const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(3);

/// The timeout of each request to the metadata group.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// The retry delay, which grows after each refusal: a removed node keeps retrying for as long as it runs.
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// The placeholder id of a disk that has none yet.
const NO_DISK: u64 = u64::MAX;

/// Gives address changes a different client id from the startup announcement that follows them.
const MOVE: u64 = 1;

/// Whether the metadata group gave no answer in time.
fn is_unanswered(error: &Error) -> bool {
    matches!(error.code, ErrorCode::Timeout | ErrorCode::NoCluster)
}

/// Chooses the incarnation to announce, and persists it first.
async fn begin(context: &NodeContext, group: &Group, token: u64) -> Incarnation {
    let db = context.coordinator().replica().db().clone();
    let opening = Incarnation { disk: group.view().status.disk, number: group.starts(), token, is_recorded: false };
    persist(context, opening.after(Incarnation::load(&db).await, group.counts_every_opening())).await
}

async fn persist(context: &NodeContext, start: Incarnation) -> Incarnation {
    while start.store(&context.db()).await.is_err() {
        probe("disk check: storing an incarnation is retried");
        context.sleep(PAUSE).await;
    }
    start
}

/// Announces this incarnation to the metadata group, and retries until it is recorded.
pub(crate) struct DiskCheck {
    context: Arc<NodeContext>,
    group: Group,
    /// The client id for requests to the group, and the request numbers of announcements and of address changes.
    client: u64,
    number: u64,
    moves: u64,
    pause: Duration,
    start: Option<Incarnation>,
    /// Whether the group has recorded this incarnation and address.
    is_done: bool,
    clearance: Clearance,
    doubt: Option<Doubt>,
    grace_ends: Instant,
    /// Generates ids for runs and former disks.
    ids: Rng,
}

impl DiskCheck {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group, is_file_copy: bool) -> Self {
        let client = context.world.rng("started").next_u64();
        let ids = context.world.rng("rollbacks");
        Self {
            doubt: is_file_copy.then(|| Doubt::of_file_copy(group.view().status.cluster)),
            grace_ends: context.world.clock().now() + rows::GRACE,
            context,
            group,
            client,
            ids,
            clearance: Clearance::Pending,
            number: 1,
            moves: 0,
            pause: PAUSE,
            start: None,
            is_done: false,
        }
    }

    async fn incarnation(&mut self) -> Incarnation {
        match self.start.filter(|start| start.disk == self.group.view().status.disk) {
            Some(start) => start,
            None => *self.start.insert(begin(&self.context, &self.group, self.client).await),
        }
    }

    /// Reports a changed listen address, if there is one.
    async fn report_address(&mut self) -> Result<(), Error> {
        self.report_move(self.group.moved().as_deref().cloned()).await
    }

    /// Compares the advertised address, if there is one, with the leader's record, and corrects that. Returns false if it must be retried.
    /// The local metadata will not do: a node that advertised an unreachable address never received the entry that recorded it.
    async fn confirm_advertised(&mut self) -> bool {
        let config = &self.context.config;
        let Some(address) = config.nodes.get(&config.node).filter(|_| self.group.is_advertised()).cloned() else {
            return true;
        };
        let Some(recorded) = self.read_own::<Member>("member").await else { return false };
        recorded.address == address || self.report_move(Some((address, recorded.address))).await.is_ok()
    }

    /// Reads this node's document of a kind through the leader.
    async fn read_own<T: DeserializeOwned>(&self, kind: &str) -> Option<T> {
        self.look_up_own(kind).await?
    }

    /// Like [`Self::read_own`], but `Some(None)` if the leader has no such document.
    async fn look_up_own<T: DeserializeOwned>(&self, kind: &str) -> Option<Option<T>> {
        let name = format!("{kind}/{}", self.context.config.node);
        let read = Request::Read { prefix: name.clone(), after: String::new(), stale: false };
        match self.group.execute(read, (self.client, 0), REQUEST_TIMEOUT).await {
            Ok(Answer::Documents { mut documents, .. }) => {
                documents.remove(&name).map(serde_json::from_value).transpose().ok()
            }
            _ => None,
        }
    }

    /// `moved` is the new address and the recorded one.
    async fn report_move(&mut self, moved: Option<(String, String)>) -> Result<(), Error> {
        // Each address change is a new request: it may be refused while another node is still registered at that address.
        self.moves += 1;
        let Some((address, instead_of)) = moved else { return Ok(()) };
        probe("disk check: a new address is reported");
        let command = Command::MoveNode { node: self.context.config.node, address, instead_of };
        self.group.execute(Request::Change(command), (self.client ^ MOVE, self.moves), REQUEST_TIMEOUT).await.map(drop)
    }

    /// Takes a new disk id if the group has recorded a later incarnation of this disk.
    async fn replace_if_stale(&mut self, Incarnation { disk, number: starts, token: by, .. }: Incarnation) {
        if let Some(known) = self.read_own::<Started>("start").await
            && known.is_later(disk, starts, by)
        {
            probe("disk check: an old copy of the data is detected");
            tracing::warn!(
                "the data directory is an old copy; it gets a new disk id and is rebuilt from the other replicas"
            );
            self.take_new_disk().await;
        }
    }

    /// Completes when the member learns that it has moved. It then matches no leader until it is cleared.
    async fn held_back(&self) {
        loop {
            self.context.sleep(PAUSE).await;
            if self.group.is_held_back() {
                return;
            }
        }
    }

    async fn take_new_disk(&mut self) {
        // Stop serving as the old disk before the new id is known.
        self.context.coordinator().replica().becomes(NO_DISK);
        if let Some(disk) = self.group.reset_disk().await {
            self.renew(disk).await;
            self.context.coordinator().replica().becomes(disk);
            self.number += 1;
        }
    }

    async fn replace_rolled_back(&mut self) -> Next {
        let coordinator = self.context.coordinator();
        coordinator.replica().epochs().wait_for_group(self.context.world.clock().now());
        if self.group.view().status.stopped.is_some() {
            return Next::Stop;
        }
        // The group looks for the new disk at the recorded address. A refusal means that an earlier attempt has changed it.
        if !self.report_address().await.is_err_and(|error| is_unanswered(&error)) {
            probe("disk check: a rolled-back disk is replaced");
            tracing::warn!(
                "the data directory was rolled back; it gets a new disk id and is rebuilt from the other replicas"
            );
            self.take_new_disk().await;
            (self.is_done, self.pause) = (false, PAUSE);
        }
        Next::Sleep(PAUSE)
    }
}

impl Worker for DiskCheck {
    const KIND: WorkerKind = WorkerKind::DiskCheck;

    async fn step(&mut self) -> Next {
        tokio::select! {
            biased;
            () = self.group.rolled_back() => {}
            () = self.context.witness.contradicted() => {}
            () = self.group.knows_epoch(1), if !self.is_done => {}
        }
        if self.context.witness.is_contradicted() {
            probe("disk check: a witness contradicts the disk");
            self.context.coordinator().replica().epochs().wait_for_group(self.context.world.clock().now());
            self.is_done = false;
        }
        if !self.group.knows_address() {
            return if self.group.view().status.stopped.is_some() { Next::Stop } else { Next::Sleep(rows::POLL) };
        }
        if !self.group.is_rolled_back() && !self.may_vote() {
            return Next::Sleep(PAUSE / 4);
        }
        if !self.may_take_address().await {
            return Next::Sleep(PAUSE);
        }
        if self.group.is_rolled_back() {
            return self.replace_rolled_back().await;
        }
        let start = self.incarnation().await;
        let is_known_here = self.report_address().await.is_ok();
        let node = self.context.config.node;
        let Incarnation { disk, number: starts, token: by, .. } = start;
        // Reuse the request number on retry, so that a lost reply does not count as another start.
        let command = Command::DiskStarted { node, disk, starts, by, speaks: SPEAK_VERSION };
        let answer = self.group.execute(Request::Change(command), (self.client, self.number), REQUEST_TIMEOUT).await;
        let is_answered = !answer.as_ref().is_err_and(is_unanswered);
        // The group caches refusals, which may predate its knowledge of this disk, so use a new number after any reply.
        self.number += u64::from(is_answered);
        if self.group.is_rolled_back() {
            return Next::Continue;
        }
        if answer.is_ok() {
            if let Some(own) = start.successor(self.client) {
                probe("disk check: an unrecorded start is succeeded");
                self.start = Some(persist(&self.context, own).await);
                return Next::Continue;
            }
            tokio::select! {
                biased;
                () = self.group.rolled_back() => return Next::Continue,
                () = self.group.matches_leader() => {}
                () = self.held_back() => return Next::Continue,
            }
            if !self.check_rows(disk).await {
                return Next::Sleep(PAUSE);
            }
            probe("disk check: the group confirms the disk");
            self.accept_files().await;
            self.context.coordinator().replica().epochs().is_known();
            // If the write fails, the next start announces this incarnation again.
            let _ = Incarnation { is_recorded: true, ..start }.store(&self.context.db()).await;
            // The node may have learned its listen address only just now.
            if is_known_here && self.group.moved().is_none() && self.confirm_advertised().await {
                self.set_clearance(Clearance::Cleared).await;
                self.is_done = true;
                return Next::Continue;
            }
        }
        self.replace_if_stale(start).await;
        let next = if is_answered { (self.pause * 3 / 2).min(PAUSE_MAX) } else { PAUSE };
        Next::Sleep(std::mem::replace(&mut self.pause, next))
    }
}
