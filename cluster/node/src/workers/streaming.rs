//! Streams the rows that this node lacks: for a new disk, for partitions that move to it, and from pending sources.
//!
//! ```text
//!   each epoch ─▶ transfer::Plan ─▶ one concurrent stream per source (stream.rs) ─▶ sync ─▶ report to the metadata group
//! ```
//!
//! Cursors are stored (`system/0/filled/progress`) after the rows that they cover, so a transfer resumes after a restart.

mod stream;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use engine::Batch;
use parking_lot::{Mutex, MutexGuard};
use stormglass_group::Group;
use stormglass_world::{Clock, Rng, World, probe};
use tokio::sync::Notify;

use self::stream::{Stream, Timeouts};
use super::{Next, Status, Worker, unless_zero};
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::interceptor::WorkerKind;
use crate::metadata::{Command, Keyspaces, Request};
use crate::replica::system_key;
use crate::replica_set::Disk;
use crate::rpc::together;
use crate::transfer::{Plan, Progress, Saved};

/// How long the metadata group may take to answer a report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// The retry delay.
const PAUSE: Duration = Duration::from_millis(100);

/// The pause between plan evaluations, per replica set, which bounds their share of the time.
const EVALUATION_PAUSE: Duration = Duration::from_micros(50);

/// The interval between cursor saves: a base value plus an increment per replica set.
const SAVE_INTERVAL: Duration = Duration::from_millis(250);
const SAVE_INTERVAL_PER_SET: Duration = Duration::from_millis(2);

/// The minimum transfer size for a meaningful throughput estimate.
const ENOUGH_BYTES: u64 = 64 << 10;

const PROGRESS: &[u8] = b"filled/progress";

/// See the module. One step runs the transfers of one epoch.
pub(crate) struct Streaming {
    context: Arc<NodeContext>,
    group: Group,
    status: Arc<StreamingStatus>,
    /// The cursors from the previous epoch or process.
    saved: Option<Saved>,
    timeouts: Timeouts,
    /// Generates the client ids for reports to the metadata group.
    clients: Rng,
}

impl Streaming {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group, status: Arc<StreamingStatus>) -> Self {
        let clients = context.world.rng("transfer reports");
        Self { context, group, status, saved: None, timeouts: Timeouts::default(), clients }
    }
}

impl Worker for Streaming {
    const KIND: WorkerKind = WorkerKind::Streaming;

    async fn start(&mut self) -> Next {
        // Without a readable record the transfers start again.
        let stored = self.context.db().get(&system_key(PROGRESS)).await.ok().flatten();
        self.saved = stored.and_then(|stored| serde_json::from_slice(&stored.value).ok());
        self.group.knows_epoch(1).await;
        Next::Continue
    }

    async fn step(&mut self) -> Next {
        let Self { context, group, status, saved, timeouts, clients } = self;
        let coordinator = context.coordinator();
        let epoch = coordinator.placement().epoch();
        // The keyspace list must be from this epoch or later. If the epoch has ended, the plan only carries the cursors forward.
        while group.view().status.epoch < epoch && group.placement().epoch() == epoch {
            tokio::select! {
                biased;
                () = group.knows_epoch(epoch + 1) => {}
                () = context.sleep(PAUSE / 5) => {}
            }
        }
        let own = Disk { node: context.config.node, number: group.view().status.disk };
        let had_work = saved.is_some();
        let keyspaces = group.keyspaces();
        let plan =
            Plan::new(coordinator.placement().clone(), keyspaces.numbers(), own, saved.take().unwrap_or_default());
        status.set_progress(plan.progress());
        let is_idle_in_move = plan.progress().is_none() && coordinator.placement().is_moving();
        if plan.is_empty() {
            if had_work {
                probe("streaming: finished progress is deleted");
                // If the delete fails, later epochs ignore the record.
                let _ = context.db().write(Batch::new().delete(system_key(PROGRESS))).await;
            }
            tokio::select! {
                biased;
                () = group.knows_epoch(epoch + 1) => {}
                () = keyspaces_outdated(group, keyspaces, true), if is_idle_in_move => {}
            }
            return Next::Continue;
        }
        let round = Round { context, status, group, coordinator, plan: Mutex::new(plan), changed: Notify::new() };
        tokio::select! {
            biased;
            () = group.knows_epoch(epoch + 1) => {
                probe("streaming: a new epoch interrupts a transfer");
            }
            () = keyspaces_outdated(group, keyspaces, is_idle_in_move) => {}
            () = round.run(timeouts, clients.next_u64()) => {}
        }
        *saved = Some(round.plan().save());
        Next::Continue
    }
}

/// Waits for a change of the keyspaces that outdates a plan, but starts no new epoch.
///
/// A drop may remove the sets that block the plan. A creation matters to a node with nothing to receive in a move: the step may await
/// it for a dropped keyspace, and is not aborted once a new keyspace gives it the same sets.
async fn keyspaces_outdated(group: &Group, planned: Arc<Keyspaces>, is_idle_in_move: bool) {
    let mut keyspaces = planned.clone();
    loop {
        let is_dropped = keyspaces.removed().count() != planned.removed().count();
        if is_dropped || (is_idle_in_move && !keyspaces.numbers().eq(planned.numbers())) {
            return;
        }
        group.keyspaces_changed(&keyspaces).await;
        keyspaces = group.keyspaces();
    }
}

/// Deletes all progress records, including those of older builds.
pub(super) fn forget(batch: Batch) -> Batch {
    batch.delete_range(system_key(b"filled/"), Some(&system_key(b"filled0")))
}

/// The transfers of one epoch.
struct Round<'n> {
    context: &'n NodeContext,
    status: &'n StreamingStatus,
    group: &'n Group,
    /// The coordinator of the default keyspace.
    coordinator: Arc<Coordinator>,
    plan: Mutex<Plan>,
    changed: Notify,
}

impl Round<'_> {
    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.plan.lock()
    }

    fn update(&self, change: impl FnOnce(&mut Plan)) {
        change(&mut self.plan());
        self.changed.notify_one();
    }

    /// `client` identifies this round's requests to the metadata group.
    async fn run(&self, timeouts: &Timeouts, client: u64) {
        // Rows that this node held only in an older epoch are not deleted until the current epoch is persisted.
        let replica = self.coordinator.replica();
        while replica.enter().await.is_err() || !replica.epochs().is_confirmed() {
            self.context.sleep(PAUSE).await;
        }
        let sources = self.plan().sources();
        let streams = sources.into_iter().map(|source| Box::pin(Stream { round: self, source, timeouts }.run()));
        tokio::join!(biased; together(streams.collect()), self.report_when_due(client), self.save_regularly());
    }

    async fn report_when_due(&self, client: u64) {
        let began = self.context.world.clock().now();
        let bytes_before = self.status.progress().map_or(0, |progress| progress.bytes);
        let mut number = 0;
        let mut has_reported_fill = false;
        let mut has_noted_speed = false;
        loop {
            let (filled, caught_up, sets) = {
                let plan = self.plan();
                self.status.set_progress(plan.progress());
                (plan.filled().filter(|_| !has_reported_fill), plan.caught_up(), plan.set_count() as u32)
            };
            let is_fill = filled.is_some();
            let Some(command) = filled.or(caught_up) else {
                self.changed.notified().await;
                self.context.sleep(EVALUATION_PAUSE * sets).await;
                continue;
            };
            if is_fill && !std::mem::replace(&mut has_noted_speed, true) {
                let took = self.context.world.clock().now().saturating_since(began);
                self.status.note_speed(bytes_before, took, self.coordinator.placement().replication());
            }
            number += 1;
            match self.report(command, (client, number)).await {
                Ok(()) if is_fill => {
                    probe("streaming: a completed fill is reported");
                    has_reported_fill = true;
                }
                // The report has started the next epoch.
                Ok(()) => {
                    probe("streaming: a completed catch-up is reported");
                    return;
                }
                Err(reason) => {
                    probe("streaming: a report is retried");
                    let obstacle = Some(reason);
                    self.status.set_progress(self.status.progress().map(|progress| Progress { obstacle, ..progress }));
                    self.context.sleep(PAUSE).await;
                }
            }
        }
    }

    async fn report(&self, command: Command, number: (u64, u64)) -> Result<(), String> {
        // Sync regardless of the durability setting: sources delete their rows after this report.
        self.coordinator.replica().db().sync().await.map_err(|error| error.to_string())?;
        let answer = self.group.execute(Request::Change(command), number, REPORT_TIMEOUT).await;
        answer.map(drop).map_err(|failure| failure.message)
    }

    async fn save_regularly(&self) {
        let interval = SAVE_INTERVAL + SAVE_INTERVAL_PER_SET * self.plan().set_count() as u32;
        let mut stored = Saved::default();
        loop {
            self.context.sleep(interval).await;
            let saved = self.plan().save();
            if saved != stored {
                let record = serde_json::to_vec(&saved).expect("cursors serialize to JSON");
                // If the write fails, a restart resumes from the previous record.
                let _ = self.coordinator.replica().db().put(system_key(PROGRESS), record).await;
                stored = saved;
            }
        }
    }
}

/// The progress of this node's transfers.
#[derive(Debug, Default)]
pub(crate) struct StreamingStatus {
    progress: Mutex<Option<Progress>>,
    /// The throughput of the last rebuild; 0 if there was none.
    bytes_per_second: AtomicU64,
}

impl StreamingStatus {
    /// `None` if the node is serving or in no cluster.
    pub(crate) fn progress(&self) -> Option<Progress> {
        self.progress.lock().clone()
    }

    fn set_progress(&self, progress: Option<Progress>) {
        *self.progress.lock() = progress;
    }

    /// Records the transfer rate, for the estimate of `rebalance --plan`. Each row was read from `sources` replicas.
    fn note_speed(&self, bytes_before: u64, took: Duration, sources: usize) {
        let read = self.progress().map_or(0, |progress| progress.bytes.saturating_sub(bytes_before));
        if read >= ENOUGH_BYTES {
            let speed = u128::from(read) * 1_000_000 / took.as_micros().max(1) / sources as u128;
            self.bytes_per_second.store(speed as u64, Ordering::Relaxed);
        }
    }
}

impl Status for StreamingStatus {
    fn entries(&self) -> Vec<(&'static str, Option<String>)> {
        vec![
            ("filling", self.progress().map(|progress| progress.to_string())),
            ("filled_bytes_per_second", unless_zero(self.bytes_per_second.load(Ordering::Relaxed))),
        ]
    }
}
