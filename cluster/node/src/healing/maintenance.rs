//! Background table maintenance, and maintenance tasks started by operators.
//!
//! ```text
//!   every 5 s      free the space of dropped keyspaces and moved partitions
//!   every 500 ms   scrub tables in which a read met corruption, and heal quarantined blocks (`healing.rs`)
//!   every minute   store how long tombstone GC and retention have waited
//!   continuously   scrub all tables at 1 MiB/s, so that rot in cold data is found while other copies exist
//! ```

use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use engine::QuarantinedBlock;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, Limit, Rng, Tasks, World};

use crate::context::NodeContext;
use crate::flow::refusal;
use crate::healing::Healer;
use crate::hints::Hints;
use crate::interceptor::WorkerKind;
use crate::maintenance::{MaintenanceReply, MaintenanceReport, MaintenanceRequest, MaintenanceTask};
use crate::workers::{Next, Status, Worker, report_failure, spawn, unless_zero};

const RECLAIM_INTERVAL_MILLIS: Limit<u64> = Limit::new("milliseconds between reclaims of space", 5_000, 100);
const FULL_DISK_INTERVAL: Duration = Duration::from_millis(500);
const GC_CLOCK_INTERVAL: Duration = Duration::from_secs(60);
const HEAL_INTERVAL: Duration = Duration::from_millis(500);

/// The pause before each scrub of all tables, and its average rate.
const SCRUB_PAUSE: Duration = Duration::from_secs(15);
const SCRUB_BYTES_PER_SECOND: u64 = 1 << 20;

/// How long an operator's scrub keeps trying: another node may have to heal first.
const HEAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Operator tasks that are running, or whose results are kept for polling.
const TASKS_MAX: usize = 16;

/// Scrubs and heals a node's tables, for the workers below and for operators.
pub(crate) struct Maintenance {
    context: Arc<NodeContext>,
    hints: Arc<Hints>,
    /// Held while a table is scrubbed, too.
    healer: tokio::sync::Mutex<Healer>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    tasks: VecDeque<(u64, MaintenanceReply)>,
    quarantined: BTreeSet<(PathBuf, u64)>,
    blocks_healed: u64,
    obstacle: Option<String>,
}

impl Maintenance {
    pub(crate) fn new(context: Arc<NodeContext>, hints: Arc<Hints>) -> Self {
        Self { context, hints, healer: Default::default(), state: Mutex::default() }
    }

    pub(crate) fn start_workers(self: &Arc<Self>) {
        let context = &self.context;
        let world = &self.context.world;
        spawn(context, SpaceReclaimer { reclaimer: context.db().reclaimer(), db: context.db() });
        spawn(context, Scrubber { maintenance: self.clone(), rng: world.rng("scrubbing") });
        spawn(context, SelfHealing(self.clone()));
        spawn(context, GcClockWriter(context.clone()));
    }

    /// Corrupt blocks that were removed since the node started.
    pub(crate) fn blocks_healed(&self) -> u64 {
        self.state().blocks_healed
    }

    /// Describes the quarantined blocks, if there are any.
    pub(crate) fn corruption(&self) -> Option<String> {
        let state = self.state();
        let count = state.quarantined.len();
        let obstacle = state.obstacle.as_deref().unwrap_or("rebuilding");
        (count > 0).then(|| format!("{count} corrupt block{}: {obstacle}", if count == 1 { "" } else { "s" }))
    }

    /// Starts an operator's task, or reports on it.
    pub(crate) fn poll(
        self: &Arc<Self>,
        MaintenanceRequest { maintenance, id }: MaintenanceRequest,
    ) -> MaintenanceReply {
        let mut state = self.state();
        if let Some((_, reply)) = state.tasks.iter().find(|(known, _)| *known == id) {
            return reply.clone();
        }
        if state.tasks.len() >= TASKS_MAX {
            let Some(ended) = state.tasks.iter().position(|(_, reply)| *reply != MaintenanceReply::Working) else {
                return MaintenanceReply::Failed(format!("{TASKS_MAX} maintenance tasks are running; try again later"));
            };
            state.tasks.remove(ended);
        }
        state.tasks.push_back((id, MaintenanceReply::Working));
        drop(state);
        let own = self.clone();
        drop(self.context.world.tasks().spawn("maintenance", async move {
            let ended = own.run(maintenance).await;
            if let Err(error) = &ended {
                tracing::error!("maintenance task {id:016x} failed: {error}");
            }
            if let Some((_, reply)) = own.state().tasks.iter_mut().find(|(known, _)| *known == id) {
                *reply = ended.map_or_else(|error| MaintenanceReply::Failed(error.to_string()), MaintenanceReply::Done);
            }
        }));
        MaintenanceReply::Working
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn log(&self, reason: String) {
        self.context.coordinator().replica().note(&refusal::corrupt(reason));
    }

    async fn scrub(&self, table: u64) -> Result<(), engine::Error> {
        let _healer = self.healer.lock().await;
        let scrubbed = self.context.db().scrub(table).await;
        if let Err(error @ engine::Error::Disk(_)) = &scrubbed {
            self.log(error.to_string());
        }
        self.observe();
        scrubbed
    }

    /// Returns the quarantined blocks, logs the new ones and counts those that are gone.
    fn observe(&self) -> Vec<QuarantinedBlock> {
        let blocks = self.context.db().quarantined();
        let now: BTreeSet<_> = blocks.iter().map(|block| (block.file.clone(), block.offset)).collect();
        let mut state = self.state();
        for (file, offset) in now.difference(&state.quarantined) {
            self.log(format!("quarantined the corrupt block at offset {offset} of {}", file.display()));
        }
        state.blocks_healed += state.quarantined.difference(&now).count() as u64;
        state.obstacle.take_if(|_| now.is_empty());
        state.quarantined = now;
        blocks
    }

    /// Makes one attempt, and returns whether no quarantined block is left.
    async fn heal(&self, accepts_loss: bool) -> bool {
        let mut healer = self.healer.lock().await;
        let db = self.context.db();
        db.recheck_quarantined().await;
        let blocks = self.observe();
        Box::pin(healer.sweep_indexes(&self.context)).await;
        if blocks.is_empty() {
            return true;
        }
        let mut result = Box::pin(healer.heal(&self.context, &self.hints, &blocks, accepts_loss)).await;
        if result.is_ok() {
            result = db.reclaimer().run().await.map_err(|error| error.to_string());
        }
        self.state().obstacle = result.err();
        self.observe().is_empty()
    }

    async fn run(&self, task: MaintenanceTask) -> Result<MaintenanceReport, engine::Error> {
        let db = self.context.db();
        let clock = self.context.world.clock();
        let bytes = |statistics: engine::Statistics| statistics.table_bytes() + statistics.wal_bytes;
        let bytes_before = bytes(db.statistics());
        let healed_before = self.blocks_healed();
        if task == MaintenanceTask::Compact {
            db.compact().await?;
        } else {
            for table in db.live_tables() {
                self.scrub(table.number).await?;
            }
            let deadline = clock.now() + HEAL_TIMEOUT;
            while !self.heal(false).await && clock.now() < deadline {
                self.context.sleep(HEAL_INTERVAL).await;
            }
            // A loss restarts a feed, and the first pass cannot rebuild the keyspace that it has thereby removed.
            if task == MaintenanceTask::ScrubAcceptingLoss && !self.heal(true).await {
                self.heal(true).await;
            }
        }
        let bytes_after = bytes(db.statistics());
        let blocks_healed = self.blocks_healed() - healed_before;
        Ok(MaintenanceReport::new(bytes_before, bytes_after, blocks_healed, self.corruption()))
    }
}

impl Status for Maintenance {
    fn entries(&self) -> Vec<(&'static str, Option<String>)> {
        vec![("corruption", self.corruption()), ("blocks_healed", unless_zero(self.blocks_healed()))]
    }
}

struct SpaceReclaimer {
    reclaimer: engine::Reclaimer,
    db: engine::Db,
}

impl Worker for SpaceReclaimer {
    const KIND: WorkerKind = WorkerKind::SpaceReclaimer;

    async fn start(&mut self) -> Next {
        Next::Sleep(Duration::from_millis(RECLAIM_INTERVAL_MILLIS.get()))
    }

    async fn step(&mut self) -> Next {
        // Retried next time. A full, failed or corrupt disk is reported elsewhere.
        let _ = self.reclaimer.run().await;
        let interval = Duration::from_millis(RECLAIM_INTERVAL_MILLIS.get());
        Next::Sleep(if self.db.is_short_of_space() { interval.min(FULL_DISK_INTERVAL) } else { interval })
    }
}

struct Scrubber {
    maintenance: Arc<Maintenance>,
    rng: Rng,
}

impl Worker for Scrubber {
    const KIND: WorkerKind = WorkerKind::Scrubber;

    async fn start(&mut self) -> Next {
        Next::Sleep(SCRUB_PAUSE)
    }

    async fn step(&mut self) -> Next {
        let context = &self.maintenance.context;
        let mut tables = context.db().live_tables();
        // A node that restarts often must not always scrub the same tables.
        let first = self.rng.next_u64() % (tables.len() as u64 + 1);
        tables.rotate_left(first as usize);
        for table in tables {
            if let Err(error) = self.maintenance.scrub(table.number).await {
                report_failure(context, "scrubbing a table", &error);
            }
            context.sleep(Duration::from_millis(table.bytes * 1_000 / SCRUB_BYTES_PER_SECOND)).await;
        }
        Next::Sleep(SCRUB_PAUSE)
    }
}

struct SelfHealing(Arc<Maintenance>);

impl Worker for SelfHealing {
    const KIND: WorkerKind = WorkerKind::SelfHealing;

    async fn start(&mut self) -> Next {
        Next::Sleep(HEAL_INTERVAL)
    }

    async fn step(&mut self) -> Next {
        for table in self.0.context.db().live_tables().into_iter().filter(|table| table.is_suspect) {
            let _ = self.0.scrub(table.number).await;
        }
        self.0.heal(false).await;
        Next::Sleep(HEAL_INTERVAL)
    }
}

struct GcClockWriter(Arc<NodeContext>);

impl Worker for GcClockWriter {
    const KIND: WorkerKind = WorkerKind::GcClockWriter;

    async fn step(&mut self) -> Next {
        let context = &self.0;
        let coordinator = self.0.coordinator();
        let replica = coordinator.replica();
        let has_cells = context.keyspaces().wide_ids().next().is_some();
        // Reading the GC clock advances it.
        replica.gc_micros();
        // Without the record, the next process waits longer.
        let _ = replica.watermarks().store_waits(replica.db(), context.world.clock().now(), has_cells).await;
        Next::Sleep(GC_CLOCK_INTERVAL.min(replica.watermarks().kept() / 4))
    }
}
