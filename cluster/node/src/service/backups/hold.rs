//! Takes this node's checkpoint while the internal keyspaces of all nodes are held (`replica/hold.rs`).
//!
//! ```text
//!   hold ─▶ wait until every node holds ─▶ checkpoint ─▶ wait until every node has its checkpoint ─▶ release
//! ```
//!
//! The nodes ask each other, so a client of any release makes a consistent backup.

use std::time::Duration;

use engine::world::{Clock, Instant, probe};

use super::super::{Call, Handler};
use super::Backups;
use crate::backup::{BackupReply, HoldRequest, HoldStage, HoldState, Manifest, NodeCheckpoint};
use crate::context::Outcome;
use crate::metadata::TRANSACTIONS;
use crate::outcome::Error;
use crate::world::{ClusterWorld, NodeId};

/// Transactions wait during a hold. After this long it is given up, and the backup starts over.
const HOLD_MAX: Duration = Duration::from_secs(10);

/// So it is when a node has not answered, or not begun, for this long.
const SILENCE_MAX: Duration = Duration::from_secs(1);

const POLL: Duration = Duration::from_millis(5);

impl<W: ClusterWorld> Handler<HoldRequest, W> for Backups<W> {
    async fn handle(&self, _: Call, HoldRequest { id }: HoldRequest) -> Result<Outcome<HoldState, W>, Error> {
        let stage = self.with_job(id, |job| job.hold).unwrap_or(HoldStage::NotBegun);
        Ok(Outcome::of(Ok(HoldState { stage: stage.into() })))
    }
}

impl<W: ClusterWorld> Backups<W> {
    pub(super) async fn checkpoint_with_all(&self, manifest: &Manifest) -> Result<NodeCheckpoint<W>, BackupReply> {
        let reach = |stage| _ = self.with_job(manifest.id, |job| job.hold = stage);
        let checkpoint = async || {
            // Only transactions depend on the time between the checkpoints.
            if self.context.keyspaces().get(TRANSACTIONS).is_some() {
                self.context.stall("a backup stalls before its checkpoint").await;
            }
            self.checkpoint().await.map_err(|error| BackupReply::Failed(error.to_string()))
        };
        if self.context.keyspaces().internal_names().next().is_none() {
            reach(HoldStage::Checkpointed);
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
        self.await_all(manifest, HoldStage::Checkpointed, deadline).await.map(|()| taken)
    }

    async fn await_all(&self, manifest: &Manifest, stage: HoldStage, deadline: Instant) -> Result<(), BackupReply> {
        for node in manifest.nodes.keys().filter(|node| **node != self.context.config.node) {
            if !self.await_one(*node, manifest.id, stage, deadline).await {
                probe("backup: a hold lapses");
                return Err(BackupReply::HoldLapsed);
            }
        }
        Ok(())
    }

    async fn await_one(&self, node: NodeId, id: u64, wanted: HoldStage, deadline: Instant) -> bool {
        let clock = self.context.world.clock();
        let mut heard = clock.now();
        while clock.now() < deadline.min(heard + SILENCE_MAX) {
            let reply = self.context.call_node(node, HoldRequest { id }, SILENCE_MAX / 2).await;
            match reply.and_then(|reply| reply.result.ok()).map(|state| state.stage()) {
                Some(HoldStage::Failed) => return false,
                Some(stage) if stage >= wanted => return true,
                Some(HoldStage::NotBegun) | None => {}
                Some(_) => heard = clock.now(),
            }
            self.context.sleep(POLL).await;
        }
        false
    }
}
