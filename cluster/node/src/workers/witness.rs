//! Exchanges marks with the other nodes, and stores theirs and this disk's runs (`witness`).
//!
//! ```text
//!   after a start      every member is asked until it has answered once
//!   after own writes   the voters are told until they have stored the mark, so that it outlasts the coordinators that saw it
//!   at a shutdown      marks are exchanged with every member, and stored
//! ```
//!
//! After a quiet spell a mark is told and stored at once. Under load, each of the two steps happens five times a second.

use std::sync::Arc;
use std::time::Duration;

use engine::{Db, Recovery};
use futures_util::future::join_all;
use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_group::Group;
use stormglass_world::{Clock, Tasks, World, probe};

use super::{Next, Worker};
use crate::api::ExchangeMarks;
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::replica::{store_system_record, system_key};
use crate::witness::{Runs, keepers};
use crate::world::NodeId;

const RUNS: &[u8] = b"runs";
const MARKS: &[u8] = b"marks";

const EXCHANGE_INTERVAL: Duration = Duration::from_millis(200);
const QUICK_ROUNDS: u64 = 20;
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(3);

/// A node that the failure detector counts as down is asked in one round of this many.
const ROUNDS_IF_DOWN: u64 = 10;

const STORE_INTERVAL: Duration = Duration::from_millis(200);
const STORE_RETRY: Duration = Duration::from_secs(1);

/// How long a shutdown waits for the other members. One that is farther away has sent its own mark by then.
const LAST_EXCHANGE_TIMEOUT: Duration = Duration::from_millis(250);

/// How long a shutdown waits for the store, which a write stall can hold up.
const LAST_STORE_TIMEOUT: Duration = Duration::from_secs(2);

/// Also `None` if the record is unreadable: that only loses evidence.
async fn load<T: DeserializeOwned>(db: &Db, name: &[u8]) -> Option<T> {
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
    /// Whether a write has cut the last pause short.
    is_early: bool,
}

impl MarkExchange {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, round: 0, is_early: false }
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
        let is_due = |other: &NodeId| {
            if own.has_answered(*other) {
                keepers.contains(other) && !own.has_stored(*other, mark)
            } else {
                !own.runs.is_first() || (keepers.contains(other) && mark.is_some())
            }
        };
        let may_ask =
            |other: &NodeId| *other != node && (self.round.is_multiple_of(ROUNDS_IF_DOWN) || !context.down.has(*other));
        members.copied().filter(may_ask).filter(is_due).collect()
    }
}

/// Whether to deliver an election message from `node`.
pub(crate) fn may_elect_with(context: &NodeContext, group: &Group, node: NodeId) -> bool {
    let is_asked = group.placement().epoch() > 0 && group.view().status.disks.contains_key(&node);
    !is_asked || context.witness.own().may_elect_with(node, context.world.clock().now())
}

async fn exchange(context: Arc<NodeContext>, group: Group, node: NodeId, timeout: Duration) {
    let mark = context.coordinator().replica().mark();
    let reply = context.call_node(node, ExchangeMarks { mark }, timeout).await;
    let Some(Ok(seen)) = reply.map(|reply| reply.result) else { return };
    let coordinator = context.coordinator();
    let is_first = !context.witness.own().has_answered(node);
    if let Some(theirs) = seen.own {
        context.witness.note(node, theirs);
    }
    let stored = if seen.is_unsaved { None } else { mark };
    if context.witness.hear(node, stored, &seen.marks, coordinator.replica().acknowledged().sequence()) {
        // Its log was rolled back too. `disk_check/doubt.rs` lets it vote again.
        group.hold_back_as_stale(true);
    }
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
        self.group.knows_epoch(1).await;
        let due = self.due();
        let may_be_early = due.is_empty() && !self.is_early;
        for node in due {
            let exchanging = exchange(self.context.clone(), self.group.clone(), node, EXCHANGE_TIMEOUT);
            drop(self.context.world.tasks().spawn("marks", exchanging));
        }
        self.round += 1;
        // At first, requests are waiting.
        let pause = if self.round < QUICK_ROUNDS { EXCHANGE_INTERVAL / 4 } else { EXCHANGE_INTERVAL };
        let coordinator = self.context.coordinator();
        self.is_early = tokio::select! {
            biased;
            () = self.context.sleep(pause) => false,
            () = coordinator.replica().acknowledged().risen(), if may_be_early => true,
        };
        Next::Continue
    }
}

/// Stores the other nodes' marks, if any is unsaved. After an error, such as a full disk, they stay in memory.
async fn store_marks(context: &NodeContext) -> Result<(), engine::Error> {
    let _storing = context.witness.storing.lock().await;
    let marks = context.witness.marks().clone();
    if !marks.unsaved().is_empty() {
        context.db().put(system_key(MARKS), encode(&marks)).await?;
        if !context.coordinator().replica().syncs_every_write() {
            context.db().sync().await?;
        }
        context.witness.marks().note_saved(&marks);
    }
    Ok(())
}

/// Stores the other nodes' marks when they change.
pub(crate) struct MarkWriter {
    pub(crate) context: Arc<NodeContext>,
}

impl Worker for MarkWriter {
    const KIND: WorkerKind = WorkerKind::MarkWriter;

    async fn step(&mut self) -> Next {
        self.context.witness.has_unsaved_marks().await;
        Next::Sleep(if store_marks(&self.context).await.is_ok() { STORE_INTERVAL } else { STORE_RETRY })
    }
}

/// Leaves this node's last writes witnessed, and stores what it has witnessed. Call at a shutdown, after the last request.
pub(crate) async fn hand_over_marks(context: &Arc<NodeContext>, group: &Group) {
    // A node that has stored no write has no mark, and the replies to its requests have brought it those of the others.
    if context.coordinator().replica().mark().is_some() {
        let members: Vec<NodeId> = group.view().status.disks.keys().copied().collect();
        let others = members.into_iter().filter(|node| *node != context.config.node && !context.down.has(*node));
        join_all(others.map(|node| exchange(context.clone(), group.clone(), node, LAST_EXCHANGE_TIMEOUT))).await;
    }
    let is_stored = tokio::select! {
        biased;
        stored = store_marks(context) => stored.is_ok(),
        () = context.sleep(LAST_STORE_TIMEOUT) => false,
    };
    if !is_stored {
        tracing::warn!("the other nodes' latest acknowledgements were not stored, so their rollback may go undetected");
    }
}
