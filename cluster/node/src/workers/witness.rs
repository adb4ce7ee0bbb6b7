//! Exchanges marks with the other nodes, and stores theirs and this disk's runs (`witness`).
//!
//! ```text
//!   after a start      every member is asked until it has answered once
//!   after own writes   the voters are told, so that the mark outlasts the coordinators that saw it
//! ```

use std::sync::Arc;
use std::time::Duration;

use engine::{Db, Recovery};
use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_group::Group;
use stormglass_world::{AnyWorld, Tasks, World, probe};

use crate::Feature;
use crate::api::ExchangeMarks;
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::replica::{store_system_record, system_key};
use crate::witness::{Runs, keepers};
use crate::worker::{Next, Worker};
use crate::world::NodeId;

const RUNS: &[u8] = b"runs";
const MARKS: &[u8] = b"marks";

const EXCHANGE_INTERVAL: Duration = Duration::from_millis(200);
const QUICK_ROUNDS: u64 = 20;
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(3);

/// A node that the failure detector counts as down is asked in one round of this many.
const ROUNDS_IF_DOWN: u64 = 10;

const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// Also `None` if the record is unreadable: that only loses evidence.
async fn load<T: DeserializeOwned>(db: &Db<AnyWorld>, name: &[u8]) -> Option<T> {
    serde_json::from_slice(&db.get(&system_key(name)).await.ok()??.value).ok()
}

fn encode(record: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(record).expect("marks serialize to JSON")
}

/// Records the start of this process, whose engine has made this `recovery`. Call before it serves.
pub(crate) async fn begin_run(context: &NodeContext, disk: u64, recovery: &Recovery) {
    let db = context.db();
    let marks = load(&db, MARKS).await.unwrap_or_default();
    let runs = Runs::started(load(&db, RUNS).await, disk, recovery.sequence.0, context.world.rng("run").next_u64());
    *context.witness.marks() = marks;
    context.witness.own().runs = runs;
    context.witness.own().was_closed = recovery.closed_cleanly;
    publish_run(context).await;
}

/// Stores this disk's runs, and lets the replica write as the current one.
pub(super) async fn publish_run(context: &NodeContext) {
    let runs = context.witness.own().runs.clone();
    // A failure only loses evidence, and the node must still serve reads.
    let _ = store_system_record(&context.db(), RUNS, &encode(&runs)).await;
    let coordinator = context.coordinator();
    coordinator.replica().acknowledged().set_run(runs.current);
    coordinator.replica().acknowledged().set_actor(runs.actor(true));
}

pub(crate) struct MarkExchange {
    context: Arc<NodeContext>,
    group: Group,
    round: u64,
}

impl MarkExchange {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, round: 0 }
    }

    fn due(&self) -> Vec<NodeId> {
        let context = &self.context;
        let node = context.config.node;
        let mark = context.coordinator().replica().mark();
        let status = &self.group.view().status;
        let keepers = keepers(node, &status.voters, status.disks.keys().copied());
        // The leader may have joined while this node was away.
        let members =
            status.disks.keys().chain(status.leader.iter().filter(|leader| !status.disks.contains_key(leader)));
        let own = context.witness.own();
        let is_due = |other: &NodeId| match own.has_answered(*other) {
            true => keepers.contains(other) && !own.has_seen(*other, mark),
            false => !own.runs.is_first() || (keepers.contains(other) && mark.is_some()),
        };
        let may_ask =
            |other: &NodeId| *other != node && (self.round.is_multiple_of(ROUNDS_IF_DOWN) || !context.down.has(*other));
        members.copied().filter(may_ask).filter(is_due).collect()
    }
}

async fn exchange(context: Arc<NodeContext>, group: Group, node: NodeId) {
    let mark = context.coordinator().replica().mark();
    let reply = context.call_node(node, ExchangeMarks { mark }, EXCHANGE_TIMEOUT).await;
    let Some(Ok(seen)) = reply.map(|reply| reply.result) else { return };
    let coordinator = context.coordinator();
    let is_first = !context.witness.own().has_answered(node);
    context.witness.hear(node, mark, &seen.marks, coordinator.replica().acknowledged().sequence());
    let status = &group.view().status;
    let others = status.disks.keys().copied().filter(|member| *member != status.node);
    // A process at a new address may be a copy, which only `disk_check.rs` can rule out.
    if is_first && !group.is_rolled_back() && group.moved().is_none() && context.witness.own().is_vouched_for(others) {
        probe("witness: peers vouch for a restarted disk");
        coordinator.replica().epochs().vouch();
    }
}

impl Worker for MarkExchange {
    const KIND: WorkerKind = WorkerKind::MarkExchange;

    async fn step(&mut self) -> Next {
        let placement = self.group.placement();
        if !placement.supports(Feature::Witnesses) {
            self.group.knows_epoch(placement.epoch() + 1).await;
            return Next::Continue;
        }
        for node in self.due() {
            drop(self.context.world.tasks().spawn("marks", exchange(self.context.clone(), self.group.clone(), node)));
        }
        self.round += 1;
        // At first, requests are waiting.
        Next::Sleep(if self.round < QUICK_ROUNDS { EXCHANGE_INTERVAL / 4 } else { EXCHANGE_INTERVAL })
    }
}

/// Stores the other nodes' marks while they change.
pub(crate) struct MarkWriter {
    pub(crate) context: Arc<NodeContext>,
}

impl Worker for MarkWriter {
    const KIND: WorkerKind = WorkerKind::MarkWriter;

    async fn step(&mut self) -> Next {
        let unsaved = self.context.witness.marks().take_unsaved();
        if let Some(marks) = unsaved {
            // The marks stay in memory if the disk is full.
            let _ = self.context.db().put(system_key(MARKS), encode(&marks)).await;
        }
        Next::Sleep(STORE_INTERVAL)
    }
}
