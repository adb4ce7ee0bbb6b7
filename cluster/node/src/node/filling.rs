//! Streams the rows that this node lacks: for a new disk, for partitions that move to it, and from pending sources.
//!
//! ```text
//!   each epoch ─▶ transfer::Plan ─▶ one concurrent stream per source (stream.rs) ─▶ sync ─▶ report to the metadata group
//! ```
//!
//! Cursors are stored (`system/0/filled/progress`) after the rows that they cover, so a transfer resumes after a restart.

mod stream;

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use engine::Batch;
use engine::world::Clock;
use tokio::sync::Notify;

use self::stream::{Stream, Timeouts};
use super::Shared;
use crate::coordinator::Coordinator;
use crate::metadata::{Command, Group, Keyspaces, Request};
use crate::replica::system_key;
use crate::replica_set::Disk;
use crate::rpc::together;
use crate::transfer::{Plan, Progress, Saved};
use crate::world::ClusterWorld;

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

/// Runs the transfers of each epoch, for as long as the node runs.
pub(super) async fn keep_filled<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let db = shared.coordinator().replica().db().clone();
    // Without a readable record the transfers start again.
    let stored = db.get(&system_key(PROGRESS)).await.ok().flatten();
    let mut saved: Option<Saved> = stored.and_then(|stored| serde_json::from_slice(&stored.value).ok());
    let (timeouts, mut clients) = (Timeouts::default(), shared.world.rng("transfer reports"));
    group.knows_epoch(1).await;
    loop {
        let coordinator = shared.coordinator();
        let epoch = coordinator.placement().epoch();
        // The keyspace list must be from this epoch or later. If the epoch has ended, the plan only carries the cursors forward.
        while group.view().status.epoch < epoch && group.placement().epoch() == epoch {
            tokio::select! {
                biased;
                () = group.knows_epoch(epoch + 1) => {}
                () = shared.sleep(PAUSE / 5) => {}
            }
        }
        let own = Disk { node: shared.config.node, number: group.view().status.disk };
        let (had_work, keyspaces) = (saved.is_some(), group.keyspaces());
        let plan =
            Plan::new(coordinator.placement().clone(), keyspaces.numbers(), own, saved.take().unwrap_or_default());
        shared.set_filling(plan.progress());
        if plan.is_empty() {
            if had_work {
                // If the delete fails, later epochs ignore the record.
                let _ = db.write(Batch::new().delete(system_key(PROGRESS))).await;
            }
            group.knows_epoch(epoch + 1).await;
            continue;
        }
        let round =
            Round { shared: &shared, group: &group, coordinator, plan: Mutex::new(plan), changed: Notify::new() };
        tokio::select! {
            biased;
            () = group.knows_epoch(epoch + 1) => {}
            () = keyspace_dropped(&group, keyspaces) => {}
            () = round.run(&timeouts, clients.next_u64()) => {}
        }
        saved = Some(round.plan().save());
    }
}

/// Waits for a keyspace drop, which starts no new epoch but may remove the sets that block a plan.
async fn keyspace_dropped<W: ClusterWorld>(group: &Group<W>, mut keyspaces: Arc<Keyspaces>) {
    let dropped = keyspaces.removed().count();
    while keyspaces.removed().count() == dropped {
        group.keyspaces_changed(&keyspaces).await;
        keyspaces = group.keyspaces();
    }
}

/// Deletes all progress records, including those of older builds.
pub(super) fn forget(batch: Batch) -> Batch {
    batch.delete_range(system_key(b"filled/"), Some(&system_key(b"filled0")))
}

/// The transfers of one epoch.
struct Round<'n, W: ClusterWorld> {
    shared: &'n Shared<W>,
    group: &'n Group<W>,
    /// The coordinator of the default keyspace.
    coordinator: Arc<Coordinator<W>>,
    plan: Mutex<Plan>,
    changed: Notify,
}

impl<W: ClusterWorld> Round<'_, W> {
    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.plan.lock().unwrap_or_else(PoisonError::into_inner)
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
            self.shared.sleep(PAUSE).await;
        }
        let sources = self.plan().sources();
        let streams = sources.into_iter().map(|source| Box::pin(Stream { round: self, source, timeouts }.run()));
        tokio::join!(biased; together(streams.collect()), self.report_when_due(client), self.save_regularly());
    }

    async fn report_when_due(&self, client: u64) {
        let began = self.shared.world.clock().now();
        let bytes_before = self.shared.filling().map_or(0, |progress| progress.bytes);
        let (mut number, mut has_reported_fill) = (0, false);
        loop {
            let (filled, caught_up, sets) = {
                let plan = self.plan();
                self.shared.set_filling(plan.progress());
                (plan.filled().filter(|_| !has_reported_fill), plan.caught_up(), plan.set_count() as u32)
            };
            let is_fill = filled.is_some();
            let Some(command) = filled.or(caught_up) else {
                self.changed.notified().await;
                self.shared.sleep(EVALUATION_PAUSE * sets).await;
                continue;
            };
            if is_fill {
                self.shared.note_speed(bytes_before, self.shared.world.clock().now().saturating_since(began));
            }
            number += 1;
            match self.report(command, (client, number)).await {
                Ok(()) if is_fill => has_reported_fill = true,
                // The report has started the next epoch.
                Ok(()) => return,
                Err(reason) => {
                    let obstacle = Some(reason);
                    self.shared.set_filling(self.shared.filling().map(|progress| Progress { obstacle, ..progress }));
                    self.shared.sleep(PAUSE).await;
                }
            }
        }
    }

    async fn report(&self, command: Command, number: (u64, u64)) -> Result<(), String> {
        // Sync regardless of the durability setting: sources delete their rows after this report.
        self.coordinator.replica().db().sync().await.map_err(|error| error.to_string())?;
        let answer = self.group.request(Request::Change(command), number, REPORT_TIMEOUT).await;
        answer.map(drop).map_err(|failure| failure.reason)
    }

    async fn save_regularly(&self) {
        let interval = SAVE_INTERVAL + SAVE_INTERVAL_PER_SET * self.plan().set_count() as u32;
        let mut stored = Saved::default();
        loop {
            self.shared.sleep(interval).await;
            let saved = self.plan().save();
            if saved != stored {
                let record = serde_json::to_vec(&saved).expect("cursors are plain values");
                // If the write fails, a restart resumes from the previous record.
                let _ = self.coordinator.replica().db().put(system_key(PROGRESS), record).await;
                stored = saved;
            }
        }
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// Progress of this node's replica rebuild; `None` if it is serving or in no cluster.
    pub(super) fn filling(&self) -> Option<Progress> {
        self.filling.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set_filling(&self, progress: Option<Progress>) {
        *self.filling.lock().unwrap_or_else(PoisonError::into_inner) = progress;
    }

    /// Records the transfer rate, for the estimate of `rebalance --plan`.
    fn note_speed(&self, bytes_before: u64, took: Duration) {
        let read = self.filling().map_or(0, |progress| progress.bytes.saturating_sub(bytes_before));
        // Each row was read from every replica.
        let sources = self.coordinator().placement().replication();
        if read >= ENOUGH_BYTES {
            let speed = u128::from(read) * 1_000_000 / took.as_micros().max(1) / sources as u128;
            self.filled_bytes_per_second.store(speed as u64, Ordering::Relaxed);
        }
    }

    pub(super) async fn sleep(&self, time: Duration) {
        self.world.clock().sleep_until(self.world.clock().now() + time).await;
    }
}
