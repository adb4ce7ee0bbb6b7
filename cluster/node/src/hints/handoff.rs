//! Hinted handoff: records the writes that other nodes miss while they are down, and replays them when the nodes return.
//!
//! ```text
//!   reply to the client ─▶ wait a second for the other replicas ─▶ no response, or refused: store a hint
//!   every half second ─▶ is a target back up? ─▶ replay its hints page by page, sleeping as long as each page took, or longer on full links
//! ```
//!
//! A row stored on fewer than a majority is under-replicated: if its partition moves, the new replica may stream from nodes that lack it.
//! Such a row is hinted to every node that holds the partition at replay time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, World, probe};

use super::{Hint, Hints, Of, Page};
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::flow::SLOW_MIN;
use crate::interceptor::WorkerKind;
use crate::message::ReplicaRequest;
use crate::metrics::Metrics;
use crate::wire::{ReplicaHints, ReplicaRow};
use crate::workers::{Next, Status, Worker, report_failure};
use crate::world::NodeId;

/// The window in which hints are batched into one write.
const BATCH_WINDOW: Duration = Duration::from_millis(20);

/// The first and the longest wait before unreadable hints are loaded again.
const LOAD_BACKOFF_MIN: Duration = Duration::from_millis(50);
const LOAD_BACKOFF_MAX: Duration = Duration::from_secs(2);

/// The interval between checks for targets that are back up.
const REPLAY_INTERVAL: Duration = Duration::from_millis(500);

/// The timeouts for a liveness probe and for storing a page.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
const PAGE_TIMEOUT: Duration = Duration::from_secs(4);

/// After a slow message, a replay makes way for clients for up to four times as long, but no longer than this.
const YIELD_MAX: Duration = Duration::from_secs(4);

/// The size limit of a replay message, and of a page of hints.
const PAGE_BYTES: usize = 256 << 10;

/// Persists hints in batches.
pub(crate) struct HintWriter {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) hints: Arc<Hints>,
}

impl Worker for HintWriter {
    const KIND: WorkerKind = WorkerKind::HintWriter;

    async fn start(&mut self) -> Next {
        if self.context.world.buggify().fires_one_in(2, "a node remembers little of what others miss") {
            self.hints.keep_within(1 << 10);
        }
        // A corrupt table is healed in the background, and other read errors may pass.
        let mut backoff = LOAD_BACKOFF_MIN;
        while let Err(error) = self.hints.load(&self.context.db()).await {
            probe("hints: stored hints cannot be read");
            report_failure(&self.context, "loading the stored hints", &error);
            self.hints.set_suspended(true);
            self.context.sleep(backoff).await;
            backoff = (2 * backoff).min(LOAD_BACKOFF_MAX);
        }
        self.hints.set_suspended(false);
        Next::Continue
    }

    async fn step(&mut self) -> Next {
        self.hints.rung().await;
        self.context.sleep(BATCH_WINDOW).await;
        // If the write fails, `store` records the affected partitions.
        if let Err(error) = self.hints.store(&self.context.db()).await {
            report_failure(&self.context, "storing hints", &error);
        }
        Next::Continue
    }
}

/// Replays hints to nodes that are back up.
pub(crate) struct HintReplay {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) hints: Arc<Hints>,
}

impl Worker for HintReplay {
    const KIND: WorkerKind = WorkerKind::HintReplay;

    async fn step(&mut self) -> Next {
        let coordinator = self.context.coordinator();
        // Without a placement, every hint would seem to be for a former member. An unconfirmed disk may be an old copy, or have rows
        // of a diverged epoch.
        if coordinator.placement().epoch() == 0 || !coordinator.replica().epochs().is_confirmed() {
            return Next::Sleep(REPLAY_INTERVAL);
        }
        for (node, _) in self.hints.nodes() {
            if self.give_to(node).await.is_err() && !self.context.down.has(node) {
                report_failure(&self.context, "hinted handoff", &format_args!("{node} has not taken its hints"));
            }
        }
        Next::Sleep(REPLAY_INTERVAL)
    }
}

impl Status for Hints {
    fn entries(&self) -> Vec<(&'static str, Option<String>)> {
        let targets: Vec<_> = self.nodes().into_iter().map(|(node, bytes)| format!("{node} ({bytes} bytes)")).collect();
        vec![("hints_for", (!targets.is_empty()).then(|| targets.join(" ")))]
    }
}

/// The target is down again or its hints cannot be read. The replay is retried later.
struct Later;

impl HintReplay {
    async fn give_to(&self, node: NodeId) -> Result<(), Later> {
        let coordinator = self.context.coordinator();
        let db = self.context.coordinator().replica().db().clone();
        let placement = coordinator.placement();
        let is_member = placement.members().contains(&node) || placement.arriving().contains(&node);
        if is_member {
            let ask = ReplicaRequest::Probe;
            coordinator.ask_one(node, &ask, PROBE_TIMEOUT).await.ok_or(Later)?;
        }
        loop {
            let is_small = self.context.world.buggify().fires_one_in(2, "a node is given a few of its hints at a time");
            let bytes = if is_small { 1 } else { PAGE_BYTES };
            let page = self.hints.page(&db, node, bytes).await.map_err(|_| Later)?;
            if page.is_empty() {
                break;
            }
            let began = self.context.world.clock().now();
            self.give_page(node, &page).await?;
            self.pass_on(node, &page);
            probe("hints: delivered hints are removed");
            self.hints.forget(&db, node, &page).await.map_err(|_| Later)?;
            Metrics::add(&self.context.metrics.hints_given, page.hints.len() as u64);
            self.context.sleep(self.context.world.clock().now().saturating_since(began)).await;
        }
        let beyond = self.hints.beyond(node);
        if is_member && !beyond.is_empty() {
            probe("hints: a node is told of writes without hints");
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
            let Some(coordinator) = self.context.coordinator_for(keyspace) else { continue };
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
            let Some(coordinator) = self.context.coordinator_for(hint.keyspace) else { continue };
            let placement = coordinator.placement();
            let partition = placement.partition_of(&hint.key);
            for other in placement.concerned(partition).iter().filter(|other| **other != node) {
                probe("hints: a hint is passed on to another replica");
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
            if let Some(coordinator) = self.context.coordinator_for(keyspace) {
                self.tell(&coordinator, node, Vec::new(), partitions).await?;
            }
        }
        Ok(())
    }

    async fn tell(
        &self,
        coordinator: &Coordinator,
        node: NodeId,
        rows: Vec<ReplicaRow>,
        beyond: Vec<u32>,
    ) -> Result<(), Later> {
        let clock = self.context.world.clock();
        let began = clock.now();
        let reply =
            coordinator.ask_one(node, &ReplicaRequest::Hints(ReplicaHints { rows, beyond }), PAGE_TIMEOUT).await;
        reply.filter(|reply| reply.refused.is_none()).ok_or(Later)?;
        let took = clock.now().saturating_since(began);
        if took >= SLOW_MIN {
            self.make_way(coordinator, (4 * took).min(YIELD_MAX)).await;
        }
        Ok(())
    }

    /// Waits while requests or replies are queued for a link. On full links, each write that hints delay would leave another hint.
    async fn make_way(&self, coordinator: &Coordinator, time_max: Duration) {
        let clock = self.context.world.clock();
        let until = clock.now() + time_max;
        let has_queue = |node: &NodeId| coordinator.has_queue(*node);
        while clock.now() < until && coordinator.placement().members().iter().any(has_queue) {
            probe("hints: a replay waits for clients' frames");
            Metrics::add(&self.context.metrics.hint_replays_paused, 1);
            clock.sleep_until(until.min(clock.now() + REPLAY_INTERVAL)).await;
        }
    }
}
