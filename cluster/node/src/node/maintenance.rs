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
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use engine::world::{Clock, Tasks};
use engine::{Db, QuarantinedBlock};

use super::Shared;
use super::healing::Healer;
use crate::maintenance::{MaintenanceReply, MaintenanceReport, MaintenanceRequest, MaintenanceTask};
use crate::replica::Refusal;
use crate::ring::is_wide;
use crate::wire::ClientReply;
use crate::world::ClusterWorld;

const RECLAIM_INTERVAL: Duration = Duration::from_secs(5);
const GC_CLOCK_INTERVAL: Duration = Duration::from_secs(60);
const HEAL_INTERVAL: Duration = Duration::from_millis(500);

/// The pause before each scrub of all tables, and its average rate.
const SCRUB_PAUSE: Duration = Duration::from_secs(15);
const SCRUB_BYTES_PER_SECOND: u64 = 1 << 20;

/// How long an operator's scrub keeps trying: another node may have to heal first.
const HEAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Operator tasks that are running, or whose results are kept for polling.
const TASKS_MAX: usize = 16;

/// The maintenance state of a node.
#[derive(Debug, Default)]
pub(super) struct Maintenance {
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
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Corrupt blocks that were removed since the node started.
    pub(super) fn blocks_healed(&self) -> u64 {
        self.state().blocks_healed
    }
}

/// Starts the background tasks.
pub(super) fn start<W: ClusterWorld>(shared: &Arc<Shared<W>>) {
    let tasks = shared.world.tasks();
    drop(tasks.spawn("reclaiming space", keep_reclaiming(shared.clone())));
    drop(tasks.spawn("scrubbing", keep_scrubbing(shared.clone())));
    drop(tasks.spawn("healing", keep_healing(shared.clone())));
    drop(tasks.spawn("GC clock", keep_gc_clock(shared.clone())));
}

async fn keep_gc_clock<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let replica = shared.coordinator().replica().clone();
    loop {
        let has_cells = shared.group.iter().any(|group| group.keyspaces().numbers().any(|(id, _)| is_wide(id)));
        // Without the record, the next process waits longer.
        let _ = replica.floors().store_waits(replica.db(), shared.world.clock(), has_cells).await;
        shared.sleep(GC_CLOCK_INTERVAL.min(replica.floors().kept() / 4)).await;
    }
}

async fn keep_reclaiming<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let (clock, mut reclaimer) = (shared.world.clock(), db(&shared).reclaimer());
    loop {
        clock.sleep_until(clock.now() + RECLAIM_INTERVAL).await;
        // Retried next time. A full, failed or corrupt disk is reported elsewhere.
        let _ = reclaimer.run().await;
    }
}

async fn keep_scrubbing<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let (clock, mut rng) = (shared.world.clock(), shared.world.rng("scrubbing"));
    loop {
        clock.sleep_until(clock.now() + SCRUB_PAUSE).await;
        let mut tables = db(&shared).live_tables();
        // A node that restarts often must not always scrub the same tables.
        let first = rng.next_u64() % (tables.len() as u64 + 1);
        tables.rotate_left(first as usize);
        for table in tables {
            let _ = scrub(&shared, table.number).await;
            clock.sleep_until(clock.now() + Duration::from_millis(table.bytes * 1_000 / SCRUB_BYTES_PER_SECOND)).await;
        }
    }
}

async fn keep_healing<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let clock = shared.world.clock();
    loop {
        clock.sleep_until(clock.now() + HEAL_INTERVAL).await;
        for table in db(&shared).live_tables().into_iter().filter(|table| table.is_suspect) {
            let _ = scrub(&shared, table.number).await;
        }
        heal(&shared, false).await;
    }
}

fn db<W: ClusterWorld>(shared: &Shared<W>) -> Db<W> {
    shared.coordinator().replica().db().clone()
}

fn log<W: ClusterWorld>(shared: &Shared<W>, reason: String) {
    shared.coordinator().replica().note(&Refusal { is_damage: true, ..Refusal::definite(reason) });
}

async fn scrub<W: ClusterWorld>(shared: &Shared<W>, table: u64) -> Result<(), engine::Error> {
    let _healer = shared.maintenance.healer.lock().await;
    let scrubbed = db(shared).scrub(table).await;
    if let Err(error @ engine::Error::Disk(_)) = &scrubbed {
        log(shared, error.to_string());
    }
    observe(shared);
    scrubbed
}

/// Returns the quarantined blocks, logs the new ones and counts those that are gone.
fn observe<W: ClusterWorld>(shared: &Shared<W>) -> Vec<QuarantinedBlock> {
    let blocks = db(shared).quarantined();
    let now: BTreeSet<_> = blocks.iter().map(|block| (block.file.clone(), block.offset)).collect();
    let mut state = shared.maintenance.state();
    for (file, offset) in now.difference(&state.quarantined) {
        log(shared, format!("quarantined the corrupt block at offset {offset} of {}", file.display()));
    }
    state.blocks_healed += state.quarantined.difference(&now).count() as u64;
    state.obstacle.take_if(|_| now.is_empty());
    state.quarantined = now;
    blocks
}

/// Makes one attempt, and returns whether no quarantined block is left.
async fn heal<W: ClusterWorld>(shared: &Arc<Shared<W>>, accepts_loss: bool) -> bool {
    let mut healer = shared.maintenance.healer.lock().await;
    db(shared).recheck_quarantined().await;
    let blocks = observe(shared);
    if blocks.is_empty() {
        return true;
    }
    let mut result = Box::pin(healer.heal(shared, &blocks, accepts_loss)).await;
    if result.is_ok() {
        result = db(shared).reclaimer().run().await.map_err(|error| error.to_string());
    }
    shared.maintenance.state().obstacle = result.err();
    observe(shared).is_empty()
}

async fn run<W: ClusterWorld>(
    shared: &Arc<Shared<W>>,
    task: MaintenanceTask,
) -> Result<MaintenanceReport, engine::Error> {
    let (db, clock) = (db(shared), shared.world.clock());
    let bytes = |statistics: engine::Statistics| statistics.table_bytes() + statistics.wal_bytes;
    let (bytes_before, healed_before) = (bytes(db.statistics()), shared.maintenance.blocks_healed());
    if task == MaintenanceTask::Compact {
        db.compact().await?;
    } else {
        for table in db.live_tables() {
            scrub(shared, table.number).await?;
        }
        let deadline = clock.now() + HEAL_TIMEOUT;
        while !heal(shared, false).await && clock.now() < deadline {
            clock.sleep_until(clock.now() + HEAL_INTERVAL).await;
        }
        if task == MaintenanceTask::ScrubAcceptingLoss {
            heal(shared, true).await;
        }
    }
    let blocks_healed = shared.maintenance.blocks_healed() - healed_before;
    Ok(MaintenanceReport {
        bytes_before,
        bytes_after: bytes(db.statistics()),
        blocks_healed,
        corruption: shared.corruption(),
    })
}

impl<W: ClusterWorld> Shared<W> {
    /// Describes the quarantined blocks, if there are any.
    pub(super) fn corruption(&self) -> Option<String> {
        let state = self.maintenance.state();
        let (count, obstacle) = (state.quarantined.len(), state.obstacle.as_deref().unwrap_or("rebuilding"));
        (count > 0).then(|| format!("{count} corrupt block{}: {obstacle}", if count == 1 { "" } else { "s" }))
    }

    /// Starts an operator's task, or reports on it.
    pub(super) fn serve_maintenance(self: &Arc<Self>, request: MaintenanceRequest) -> ClientReply {
        let metadata = serde_json::to_vec(&self.poll_maintenance(request)).expect("a reply is plain values").into();
        ClientReply { metadata, ..Default::default() }
    }

    fn poll_maintenance(
        self: &Arc<Self>,
        MaintenanceRequest { maintenance, id }: MaintenanceRequest,
    ) -> MaintenanceReply {
        let mut state = self.maintenance.state();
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
        let shared = self.clone();
        drop(self.world.tasks().spawn("maintenance", async move {
            let ended = run(&shared, maintenance).await;
            if let Some((_, reply)) = shared.maintenance.state().tasks.iter_mut().find(|(known, _)| *known == id) {
                *reply = ended.map_or_else(|error| MaintenanceReply::Failed(error.to_string()), MaintenanceReply::Done);
            }
        }));
        MaintenanceReply::Working
    }
}
