//! Remembers what other nodes miss while they are away, and gives it to them when they are there again.
//!
//! ```text
//!   a client has its answer ─▶ a second for the other replicas ─▶ who is still silent, or refused: a hint
//!   every half second ─▶ is one there again? ─▶ its hints, a page at a time, with rests as long as the work
//! ```
//!
//! What fewer than a majority have is scarce: when the partition moves, whoever takes it over may be filled by those who lack it. Such a
//! row is kept for all who hold the partition when it is given.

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

/// Hints of so long a time are written down together.
const GATHERED: Duration = Duration::from_millis(20);

/// Between two looks whether somebody is there again.
const LOOK: Duration = Duration::from_millis(500);

/// How long a node may take to say that it is there, and how long to store a page.
const PATIENCE: Duration = Duration::from_secs(1);
const STORED: Duration = Duration::from_secs(4);

/// How often a scarce row is passed on: while one who holds the partition gets it, another may take that over.
const PASSES: u32 = 2;

/// Rows of one message, and the hints that are read for them.
const PAGE_BYTES: usize = 256 << 10;

/// Writes hints down for as long as the node runs.
pub(super) async fn keep<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let db = shared.coordinator().replica().db().clone();
    if shared.world.buggify().fires_one_in(2, "a node remembers little of what others miss") {
        shared.hints.keep_within(1 << 10);
    }
    if shared.hints.load(&db).await.is_err() {
        // Nothing can be added to what cannot be read: from now on only partitions are remembered.
        return shared.hints.keep_within(0);
    }
    loop {
        shared.hints.rung().await;
        shared.world.clock().sleep_until(shared.world.clock().now() + GATHERED).await;
        // Of what cannot be written down the partitions are remembered.
        let _ = shared.hints.store(&db).await;
    }
}

/// Gives them for as long as the node runs.
pub(super) async fn give<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    loop {
        shared.sleep(LOOK).await;
        for (node, _) in shared.hints.nodes() {
            let _ = shared.give_to(node).await;
        }
    }
}

/// The node is away again, or what it has missed cannot be read now: there will be another time.
struct Later;

impl<W: ClusterWorld> Shared<W> {
    /// Does what is left of an operation whose client has its answer.
    pub(super) async fn see_to_the_rest(&self, (coordinator, late): LeftOver<W>) {
        let slot = self.late_repairs.take_with(late.bytes());
        match late {
            Late::Read(late) => {
                if slot.is_some() && !self.world.buggify().fires("a read leaves late repairs to the next") {
                    coordinator.repair_late(late).await;
                }
            }
            Late::Write(mut late) => {
                // Without room to wait the hints are kept at once: nobody suffers when the node has the row.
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
        // Another epoch may have begun, with others who hold it.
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
            // Its keys may all be gone.
            let Some(coordinator) = self.coordinator_for(keyspace) else { continue };
            let is_concerned = |key: &[u8]| {
                let placement = coordinator.placement();
                placement.concerned(placement.partition_of(key)).contains(&node)
            };
            rows.retain(|row| is_concerned(&row.key));
            let mut bytes: usize = rows.iter().map(|row| row.row.len()).sum();
            for key in keys.into_iter().filter(|key| is_concerned(key)) {
                // Whoever has the partition now, if this node has not, got the row from the majority that had it.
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

    /// Keeps scarce rows for everybody else who holds their partitions now: whoever has taken one over was filled by those who lacked them.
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

    /// Has a node compare these partitions with others first: it has missed more of them than was kept.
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
