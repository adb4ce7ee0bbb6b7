//! Takes this node's checkpoint while the internal keyspaces of all nodes are held (`replica/hold.rs`).
//!
//! ```text
//!   hold ─▶ wait until every node holds ─▶ checkpoint ─▶ wait until every node has its checkpoint ─▶ release
//! ```
//!
//! The nodes ask each other, so a client of any release makes a consistent backup. A node that restarts is asked for its checkpoint
//! again, perhaps after the others have released. They know its first hold, so the second lapses and all start over.

use std::time::Duration;

use futures_util::future::try_join_all;
use stormglass_world::{Clock, Instant, World, probe};

use crate::backup::{BackupReply, Backups, HoldRequest, HoldStage, HoldState, Manifest, NodeCheckpoint};
use crate::context::{Call, Handler, Outcome};
use crate::metadata::{Conflict, TRANSACTIONS};
use crate::outcome::Error;
use crate::rpc::new_origin;
use crate::world::NodeId;

/// Transactions wait during a hold. After this long it is given up, and the backup starts over.
const HOLD_MAX: Duration = Duration::from_secs(10);

/// So it is when a node has not answered, or not begun, for this long.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The pause before a node is asked again.
const POLL_PER_NODE: Duration = Duration::from_millis(3);
const POLL_MAX: Duration = Duration::from_millis(50);

/// A simulated stall in which a cluster can create its keyspace of records, and commit a transaction.
const FIRST_TRANSACTION: Duration = Duration::from_millis(300);

impl Handler<HoldRequest> for Backups {
    async fn handle(&self, _: Call, HoldRequest { id }: HoldRequest) -> Result<Outcome<HoldState>, Error> {
        Ok(Outcome::of(Ok(self.with_job(id, |job| job.hold.clone()).unwrap_or_default())))
    }
}

impl Backups {
    pub(super) async fn checkpoint_with_all(&self, manifest: &Manifest) -> Result<NodeCheckpoint, BackupReply> {
        let reach = |stage| _ = self.with_job(manifest.id, |job| job.hold.set_stage(stage));
        let checkpoint = async || {
            // Only transactions depend on the time between the checkpoints.
            if self.context.keyspaces().get(TRANSACTIONS).is_some() {
                self.context.stall("a backup stalls before its checkpoint").await;
            }
            self.checkpoint().await.map_err(|error| BackupReply::Failed(error.to_string()))
        };
        if !self.needs_hold() {
            reach(HoldStage::Unheld);
            if self.may_get_transactions()
                && self.context.world.buggify().fires_one_in(3, "a backup without a hold stalls")
            {
                self.context.sleep(FIRST_TRANSACTION).await;
            }
            return checkpoint().await;
        }
        let (clock, coordinator) = (self.context.world.clock(), self.context.coordinator());
        let deadline = clock.now() + HOLD_MAX;
        let hold = tokio::select! {
            biased;
            hold = coordinator.replica().hold_internal_keyspaces() => hold,
            () = clock.sleep_until(deadline) => return Err(BackupReply::HoldLapsed),
        };
        probe("backup: the internal keyspaces are held");
        let node = u32::from(self.context.config.node.0);
        self.with_job(manifest.id, |job| job.hold.holds.insert(node, new_origin(&self.context.world)));
        reach(HoldStage::Holding);
        self.await_all(manifest, HoldStage::Holding, deadline).await?;
        let mut taking = std::pin::pin!(checkpoint());
        let taken = tokio::select! {
            biased;
            taken = &mut taking => taken?,
            () = clock.sleep_until(deadline) => {
                drop(hold);
                // A checkpoint is not abandoned halfway.
                return taking.await.and(Err(BackupReply::HoldLapsed));
            }
        };
        reach(HoldStage::Checkpointed);
        self.await_all(manifest, HoldStage::Checkpointed, deadline).await?;
        probe("backup: a hold is released");
        Ok(taken)
    }

    fn may_get_transactions(&self) -> bool {
        let keyspaces = self.context.keyspaces();
        keyspaces
            .names()
            .filter_map(|name| keyspaces.get(name))
            .any(|keyspace| keyspace.conflict == Conflict::Linearizable)
    }

    /// The first transaction or feed begins an epoch, so a backup that took no hold then starts over.
    fn needs_hold(&self) -> bool {
        self.context.keyspaces().internal_names().next().is_some()
    }

    /// Asks all nodes at once, so that the hold does not grow with the cluster.
    async fn await_all(&self, manifest: &Manifest, stage: HoldStage, deadline: Instant) -> Result<(), BackupReply> {
        let pause = (POLL_PER_NODE * manifest.nodes.len() as u32).min(POLL_MAX);
        let peers = manifest.nodes.keys().filter(|node| **node != self.context.config.node);
        let waits = peers.map(|node| async move {
            if self.await_one(*node, manifest.id, stage, pause, deadline).await {
                return Ok(());
            }
            probe("backup: a hold lapses");
            Err(BackupReply::HoldLapsed)
        });
        try_join_all(waits).await.map(drop)
    }

    async fn await_one(&self, node: NodeId, id: u64, wanted: HoldStage, pause: Duration, deadline: Instant) -> bool {
        let clock = self.context.world.clock();
        let mut heard = clock.now();
        while clock.now() < deadline.min(heard + SILENCE_MAX) {
            let reply = self.context.call_node(node, HoldRequest { id }, SILENCE_MAX / 2).await;
            let state = reply.and_then(|reply| reply.result.ok()).unwrap_or_default();
            if self.with_job(id, |job| job.hold.merge(&state)) != Some(true) {
                return false;
            }
            match state.stage() {
                HoldStage::Failed | HoldStage::Unheld => return false,
                stage if stage >= wanted => return true,
                HoldStage::NotBegun => {}
                _ => heard = clock.now(),
            }
            self.context.sleep(pause).await;
        }
        false
    }
}
