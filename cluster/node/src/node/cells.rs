//! Wide keyspaces on a node: client cell reads, requests for keyspaces not yet known, and reclaiming expired cells.
//!
//! ```text
//!   ClientCells ─▶ resolve the keyspace (keyspaces.rs) ─▶ run in the current epoch (epochs.rs) ─▶ ClientReply
//!   a request for an unknown wide keyspace ─▶ waits: its number shows that key placement depends on its layout
//!   every minute  each local partition ─▶ a page ─▶ sleep 10 times as long as it took ─▶ the next page
//! ```

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Tasks};

use super::clients::failed;
use super::keyspaces::{Addressed, Asked};
use super::{Node, Shared};
use crate::cells::{Deleted, Layout, Picked, Picker, Resume, Selection, row_of};
use crate::coordinator::{CellsFound, Completed, Failure, FailureKind};
use crate::metrics::Metrics;
use crate::ring::is_wide;
use crate::versioning::Row;
use crate::wire::{CellsPage, ClientCells, ClientReply, KeyValue, Message, ReplicaCells, ReplicaRow};
use crate::world::{ClientId, ClusterWorld, NodeId};

/// How long a request waits for this node to learn of its keyspace.
const PATIENCE: Duration = Duration::from_millis(500);

/// The pause between reclaim passes.
const REST: Duration = Duration::from_secs(60);

/// The pause after each page as a multiple of its duration: normally, and while a client waits for a repair.
const RESTS: [u32; 2] = [10, 1];

impl<W: ClusterWorld> Shared<W> {
    /// The cell layout of a keyspace; `None` if it is not wide.
    pub(super) fn layout_of(&self, keyspace: u32) -> Result<Option<Arc<Layout>>, Failure> {
        if !is_wide(keyspace) {
            return Ok(None);
        }
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let unheard = || {
            let reason = format!("{} has not heard of the keyspace yet: try again", self.config.node);
            Failure::not_applied(FailureKind::Refused, reason)
        };
        keyspaces.layout(keyspace).cloned().map(Some).ok_or_else(unheard)
    }

    /// Whether a request is for a keyspace whose keys this node cannot place yet.
    pub(super) fn is_unheard(&self, message: &Message) -> bool {
        let group = self.group.as_ref();
        message.keyspace.zip(group).is_some_and(|((keyspace, _), group)| !group.can_place(keyspace))
    }

    /// Waits to learn the request's keyspace, then serves or rejects the request.
    pub(super) fn serve_when_heard(self: Arc<Self>, node: NodeId, message: Message) {
        let Some(slot) = self.replica_requests.take() else {
            Metrics::add(&self.metrics.replica_overloaded, 1);
            let reason = format!("{} requests are in progress on this replica", self.replica_requests.most());
            return self.refuse(node, message.request, FailureKind::Overloaded, reason);
        };
        let shared = Arc::clone(&self);
        let part = async move {
            if let (Some((keyspace, _)), Some(group)) = (message.keyspace, &shared.group) {
                group.until_it_can_place(keyspace, shared.world.clock(), PATIENCE).await;
            }
            drop(slot);
            shared.serve_member(node, message);
        };
        drop(self.world.tasks().spawn("a keyspace not heard of yet", part));
    }

    /// The key used in hot key statistics. Cells count toward their row.
    pub(super) fn counted_key(addressed: &Addressed<W>, key: &Bytes) -> Bytes {
        match addressed.coordinator.placement().layout() {
            Some(_) => Deleted::Row(row_of(key)).key(),
            None => key.clone(),
        }
    }

    /// Reads cells for a client, and replies.
    pub(super) async fn read_cells(&self, (client, request): (ClientId, u64), ask: ClientCells) {
        let ClientCells { selection, level, timeout_micros, keyspace } = ask;
        let (selection, timeout) = (selection.unwrap_or_default(), self.timeout(timeout_micros));
        let asked = Asked { client, request, keyspace, level, timeout, is_write: false };
        let Some(addressed) = self.address_or_reply(asked).await else { return };
        let members = addressed.coordinator.placement().members().len();
        let Some((_room, took)) = self.pages.hold(members, addressed.timeout, self.world.clock()).await else {
            let reason = "other reads of large values are in progress: wait and try again";
            let failure = Failure::not_applied(FailureKind::Overloaded, reason);
            return self.reply(client, request, failed(&failure));
        };
        let addressed = Addressed { timeout: addressed.timeout.saturating_sub(took), ..addressed };
        if !selection.from.is_empty() {
            self.note_hot(&addressed, &selection.from, false);
        }
        let reply = match self.find_cells(addressed, &selection).await.result {
            Err(failure) => failed(&failure),
            Ok(CellsFound { cells, next, costs }) => {
                self.pages.note(cells.iter().map(|(key, value)| key.len() + value.len()).sum());
                let cells = cells.into_iter().map(|(key, value)| KeyValue { key, value }).collect();
                let page = CellsPage { cells, next, costs: costs.into_values().collect() };
                ClientReply { cells: Some(Box::new(page)), ..Default::default() }
            }
        };
        self.reply(client, request, reply);
    }

    async fn find_cells(&self, addressed: Addressed<W>, selection: &Selection) -> Completed<CellsFound> {
        let Addressed { mut coordinator, level, timeout, .. } = addressed;
        let deadline = self.world.clock().now() + timeout;
        loop {
            let tried = coordinator.cells(selection, level, deadline).await;
            match self.follow(&coordinator, tried.newer_epoch, deadline).await {
                Some(next) => coordinator = next,
                None => return tried.completed,
            }
        }
    }

    /// Whether this node has applied the metadata of the epoch in which it serves.
    pub(super) fn knows_epoch(&self) -> bool {
        let epoch = self.coordinator().placement().epoch();
        self.group.as_ref().is_none_or(|group| group.view().status.epoch >= epoch)
    }

    /// One pass over all cells of this node.
    async fn reclaim_all(&self) {
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let wide: Vec<u32> = keyspaces.numbers().map(|(number, _)| number).filter(|number| is_wide(*number)).collect();
        for keyspace in wide {
            let Some(coordinator) = self.coordinator_for(keyspace) else { continue };
            for partition in coordinator.placement().held_by(self.config.node) {
                // With a wrong clock, cells could be removed before they expire.
                if !coordinator.knows_time().await {
                    return;
                }
                let replica = coordinator.replica();
                let Some(mut reclaimer) = replica.reclaimer(partition) else { continue };
                let mut from = Some(Bytes::new());
                while let Some(next) = from.take() {
                    // The retention rules may have changed during the pause.
                    let is_present = |now: &Arc<_>| Arc::ptr_eq(now, &coordinator);
                    if !self.coordinator_for(keyspace).as_ref().is_some_and(is_present) || !self.knows_epoch() {
                        break;
                    }
                    let (clock, began) = (self.world.clock(), self.world.clock().now());
                    // If the disk is full or unreadable, a later pass retries.
                    let Ok(page) = replica.reclaim_page(partition, &mut reclaimer, &next).await else { break };
                    from = page;
                    let rests = RESTS[usize::from(self.repairs.is_awaited())];
                    clock.sleep_until(clock.now() + clock.now().saturating_since(began) * rests).await;
                    if replica.newer_epoch().is_some() {
                        break;
                    }
                }
            }
        }
    }
}

impl<W: ClusterWorld> Node<W> {
    /// Reads a selection from the local replica only, as keys and stored rows, for tests and tools that inspect individual replicas. The
    /// error says why it cannot be read.
    pub async fn local_cells(&self, keyspace: &str, selection: &Selection) -> Result<Vec<(Bytes, Row)>, String> {
        let coordinator = self.shared.coordinator_of_name(keyspace).map_err(|failure| failure.reason)?;
        let layout = coordinator.placement().layout().cloned().ok_or("the keyspace has no cells")?;
        let now_micros = coordinator.time_of_most().micros;
        let mut picker = Picker::new(selection, &layout, now_micros, false);
        let (mut cells, mut page) = (Vec::new(), selection.clone());
        loop {
            let ask = ReplicaCells { selection: Some(page.clone()), partition: None, now_micros, whole: false };
            let held = coordinator.replica().cells(ask).await.map_err(|refusal| refusal.reason)?;
            for ReplicaRow { key, row } in held.rows {
                let row = Row::decode(row).map_err(|error| error.to_string())?;
                if picker.pick(&key, row.stamp, row.value.is_none()) == Picked::Taken {
                    cells.push((key, row));
                }
            }
            let key = held.complete_until;
            if key.is_empty() || cells.len() >= selection.limit as usize {
                return Ok(cells);
            }
            let (newer, taken) = picker.counted_before(&key);
            page = page.after(Resume { key, newer, taken });
        }
    }
}

/// The background task that removes expired and deleted cells from the disk.
pub(super) async fn reclaim<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let clock = shared.world.clock();
    loop {
        let begun = shared.repairs.begun();
        let is_restless = shared.world.buggify().fires_one_in(2, "cells are reclaimed again at once");
        let rest = if is_restless { REST / 60 } else { REST };
        tokio::select! {
            biased;
            () = shared.repairs.is_begun_after(begun) => {}
            () = clock.sleep_until(clock.now() + rest) => {}
        }
        shared.reclaim_all().await;
    }
}
