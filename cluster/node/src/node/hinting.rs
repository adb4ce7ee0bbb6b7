//! Hinted handoff: records the writes that other nodes miss while they are down, and replays them when the nodes return.
//!
//! ```text
//!   reply to the client ─▶ wait a second for the other replicas ─▶ no response, or refused: store a hint
//!   every half second ─▶ is a target back up? ─▶ replay its hints page by page, sleeping as long as each page took
//! ```
//!
//! A row stored on fewer than a majority is under-replicated: if its partition moves, the new replica may stream from nodes that lack it.
//! Such a row is hinted to every node that holds the partition at replay time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use super::Shared;
use super::epochs::LeftOver;
use crate::coordinator::{Coordinator, Late, LateWrite, majority};
use crate::hints::{Hint, Of, Page};
use crate::metrics::Metrics;
use crate::wire::{Body, ReplicaHints, ReplicaRow, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

/// The window in which hints are batched into one write.
const GATHERED: Duration = Duration::from_millis(20);

/// The interval between checks for targets that are back up.
const LOOK: Duration = Duration::from_millis(500);

/// The timeouts for a liveness probe and for storing a page.
const PATIENCE: Duration = Duration::from_secs(1);
const STORED: Duration = Duration::from_secs(4);

/// How often an under-replicated row is forwarded. The partition may move again during a replay.
const PASSES: u32 = 2;

/// The size limit of a replay message, and of a page of hints.
const PAGE_BYTES: usize = 256 << 10;

/// The background task that persists hints.
pub(super) async fn keep<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let db = shared.coordinator().replica().db().clone();
    if shared.world.buggify().fires_one_in(2, "a node remembers little of what others miss") {
        shared.hints.keep_within(1 << 10);
    }
    if shared.hints.load(&db).await.is_err() {
        // The stored hints are unreadable, so record only the affected partitions from now on.
        return shared.hints.keep_within(0);
    }
    loop {
        shared.hints.rung().await;
        shared.world.clock().sleep_until(shared.world.clock().now() + GATHERED).await;
        // If the write fails, `store` records the affected partitions.
        let _ = shared.hints.store(&db).await;
    }
}

/// The background task that replays hints.
pub(super) async fn give<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    loop {
        shared.sleep(LOOK).await;
        for (node, _) in shared.hints.nodes() {
            let _ = shared.give_to(node).await;
        }
    }
}

/// The target is down again or its hints cannot be read. The replay is retried later.
struct Later;

impl<W: ClusterWorld> Shared<W> {
    /// Runs the read repair or hinting that remains after replying to a client.
    pub(super) async fn see_to_the_rest(&self, (coordinator, late): LeftOver<W>) {
        let slot = self.late_repairs.take_with(late.bytes());
        match late {
            Late::Read(late) => {
                if slot.is_some() && !self.world.buggify().fires("a read leaves late repairs to the next") {
                    coordinator.repair_late(late).await;
                }
            }
            Late::Write(mut late) => {
                // Without a slot, store the hints immediately. A redundant hint is harmless.
                if slot.is_some() {
                    coordinator.await_late(&mut late).await;
                }
                self.remember(&coordinator, late);
            }
        }
    }

    fn remember(&self, coordinator: &Coordinator<W>, LateWrite { missed, key, row, is_acknowledged, .. }: LateWrite) {
        if missed.is_empty() {
            return;
        }
        let (placement, own) = (coordinator.placement(), self.config.node);
        let partition = placement.partition_of(&key);
        let replicas = placement.replicas(partition);
        let has_row = replicas.contains(&own) && !missed.contains(&own);
        let holders = replicas.iter().filter(|node| !missed.contains(node)).count();
        let passes = if is_acknowledged && holders < majority(replicas.len()) { PASSES } else { 0 };
        // The partition may have other replicas in a newer epoch.
        let present = (passes > 0).then(|| self.coordinator_for(placement.keyspace())).flatten();
        let holders_now = present.map(|coordinator| coordinator.placement().concerned(partition).into_owned());
        let nodes: BTreeSet<NodeId> = missed.into_iter().chain(holders_now.into_iter().flatten()).collect();
        for node in nodes.into_iter().filter(|node| *node != own || (passes > 0 && !has_row)) {
            let (key, row) = (key.clone(), (passes > 0 || !has_row).then(|| row.clone()));
            let hint = Hint { keyspace: placement.keyspace(), key, row, passes };
            let is_kept = self.hints.note(node, partition, hint);
            Metrics::add(if is_kept { &self.metrics.hints_kept } else { &self.metrics.hints_beyond_room }, 1);
        }
    }

    async fn give_to(&self, node: NodeId) -> Result<(), Later> {
        let (coordinator, db) = (self.coordinator(), self.coordinator().replica().db().clone());
        let placement = coordinator.placement();
        let is_member = placement.members().contains(&node) || placement.arriving().contains(&node);
        if is_member {
            let ask = Body::ReplicaScan(ReplicaScan { is_probe: true, ..Default::default() });
            coordinator.ask_one(node, &ask, PATIENCE).await.ok_or(Later)?;
        }
        loop {
            let is_small = self.world.buggify().fires_one_in(2, "a node is given a few of its hints at a time");
            let bytes = if is_small { 1 } else { PAGE_BYTES };
            let page = self.hints.page(&db, node, bytes).await.map_err(|_| Later)?;
            if page.is_empty() {
                break;
            }
            let began = self.world.clock().now();
            self.give_page(node, &page).await?;
            self.pass_on(node, &page);
            self.hints.forget(&db, node, &page).await.map_err(|_| Later)?;
            Metrics::add(&self.metrics.hints_given, page.hints.len() as u64);
            self.sleep(self.world.clock().now().saturating_since(began)).await;
        }
        let beyond = self.hints.beyond(node);
        if is_member && !beyond.is_empty() {
            self.tell_beyond(node, &beyond).await?;
        }
        self.hints.forget_beyond(node, &beyond);
        Ok(())
    }

    async fn give_page(&self, node: NodeId, page: &Page) -> Result<(), Later> {
        let mut of_keyspaces: BTreeMap<u32, (BTreeSet<&Bytes>, Vec<ReplicaRow>)> = BTreeMap::new();
        for hint in &page.hints {
            let (keys, rows) = of_keyspaces.entry(hint.keyspace).or_default();
            match &hint.row {
                Some(row) => rows.push(ReplicaRow { key: hint.key.clone(), row: row.clone() }),
                None => drop(keys.insert(&hint.key)),
            }
        }
        for (keyspace, (keys, mut rows)) in of_keyspaces {
            // The keyspace may have been removed.
            let Some(coordinator) = self.coordinator_for(keyspace) else { continue };
            let is_concerned = |key: &[u8]| {
                let placement = coordinator.placement();
                placement.concerned(placement.partition_of(key)).contains(&node)
            };
            rows.retain(|row| is_concerned(&row.key));
            let mut bytes: usize = rows.iter().map(|row| row.row.len()).sum();
            for key in keys.into_iter().filter(|key| is_concerned(key)) {
                // If this node no longer holds the partition, its new replicas got the row from the majority that had it.
                let Ok(Some(read)) = coordinator.replica().get(key).await else { continue };
                bytes += read.stored.len();
                rows.push(ReplicaRow { key: key.clone(), row: read.stored });
                if bytes >= PAGE_BYTES {
                    bytes = 0;
                    self.tell(&coordinator, node, std::mem::take(&mut rows), Vec::new()).await?;
                }
            }
            if !rows.is_empty() {
                self.tell(&coordinator, node, rows, Vec::new()).await?;
            }
        }
        Ok(())
    }

    /// Hints under-replicated rows to all other current replicas, which may have streamed from nodes that lacked them.
    fn pass_on(&self, node: NodeId, page: &Page) {
        for hint in page.hints.iter().filter(|hint| hint.passes > 0) {
            let Some(coordinator) = self.coordinator_for(hint.keyspace) else { continue };
            let placement = coordinator.placement();
            let partition = placement.partition_of(&hint.key);
            for other in placement.concerned(partition).iter().filter(|other| **other != node) {
                self.hints.note(*other, partition, Hint { passes: hint.passes - 1, ..hint.clone() });
            }
        }
    }

    /// Asks a node to repair first the partitions for which its hints were dropped.
    async fn tell_beyond(&self, node: NodeId, beyond: &BTreeSet<Of>) -> Result<(), Later> {
        let mut of_keyspaces: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
        for (keyspace, partition) in beyond {
            of_keyspaces.entry(*keyspace).or_default().push(u32::from(partition.0));
        }
        for (keyspace, partitions) in of_keyspaces {
            if let Some(coordinator) = self.coordinator_for(keyspace) {
                self.tell(&coordinator, node, Vec::new(), partitions).await?;
            }
        }
        Ok(())
    }

    async fn tell(
        &self,
        coordinator: &Coordinator<W>,
        node: NodeId,
        rows: Vec<ReplicaRow>,
        beyond: Vec<u32>,
    ) -> Result<(), Later> {
        let reply = coordinator.ask_one(node, &Body::ReplicaHints(ReplicaHints { rows, beyond }), STORED).await;
        reply.filter(|reply| reply.refused.is_none()).map(drop).ok_or(Later)
    }
}
