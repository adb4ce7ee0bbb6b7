//! The work that remains after replying to a client: read repair of replicas that responded late, and hints for those that missed a write.
//! `hints/handoff.rs` stores and replays the hints.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use stormglass_world::World;

use crate::context::{FollowUp, FollowUpRunner, NodeContext};
use crate::coordinator::{Coordinator, Late, LateWrite, majority};
use crate::hints::{Hint, Hints};
use crate::metrics::Metrics;
use crate::world::NodeId;

/// How often an under-replicated row is forwarded. The partition may move again during a replay.
const PASSES: u32 = 2;

pub(super) struct FollowUps {
    context: Arc<NodeContext>,
    hints: Arc<Hints>,
}

impl FollowUpRunner for FollowUps {
    fn spawn(self: Arc<Self>, follow_up: FollowUp) {
        let world = self.context.world.clone();
        world.spawn_request("follow-up", async move { self.run(follow_up).await });
    }
}

impl FollowUps {
    pub(super) fn new(context: Arc<NodeContext>, hints: Arc<Hints>) -> Arc<Self> {
        let follow_ups = Arc::new(Self { context, hints });
        follow_ups.context.follow_ups.get_or_init(|| Arc::downgrade(&follow_ups) as _);
        follow_ups
    }

    pub(super) async fn run(&self, FollowUp { coordinator, late }: FollowUp) {
        let slot = self.context.flow.budgets.follow_ups.take_with(late.bytes());
        match late {
            Late::Read(late) => {
                if slot.is_some() && !self.context.world.buggify().fires("a read leaves late repairs to the next") {
                    coordinator.repair_late(late).await;
                }
            }
            Late::Write(mut late) => {
                // Without a slot, store the hints immediately. A redundant hint is harmless.
                if slot.is_some() {
                    coordinator.await_late(&mut late).await;
                }
                self.remember(&coordinator, late);
            }
        }
    }

    fn remember(&self, coordinator: &Coordinator, LateWrite { missed, key, row, is_acknowledged, .. }: LateWrite) {
        if missed.is_empty() {
            return;
        }
        let (placement, own) = (coordinator.placement(), self.context.config.node);
        let partition = placement.partition_of(&key);
        let replicas = placement.replicas(partition);
        let has_row = replicas.contains(&own) && !missed.contains(&own);
        let holders = replicas.iter().filter(|node| !missed.contains(node)).count();
        let passes = if is_acknowledged && holders < majority(replicas.len()) { PASSES } else { 0 };
        // The partition may have other replicas in a newer epoch.
        let present = (passes > 0).then(|| self.context.coordinator_for(placement.keyspace())).flatten();
        let holders_now = present.map(|coordinator| coordinator.placement().concerned(partition).into_owned());
        let nodes: BTreeSet<NodeId> = missed.into_iter().chain(holders_now.into_iter().flatten()).collect();
        // This node's own replica may have refused the write like any other.
        for node in nodes.into_iter().filter(|node| *node != own || !has_row) {
            // A slice would hold the whole request until the hint is on disk.
            let (key, row) = (Bytes::copy_from_slice(&key), (passes > 0 || !has_row).then(|| row.clone()));
            let hint = Hint { keyspace: placement.keyspace(), key, row, passes };
            let is_kept = self.hints.note(node, partition, hint);
            Metrics::add(
                if is_kept { &self.context.metrics.hints_kept } else { &self.context.metrics.hints_beyond_room },
                1,
            );
        }
    }
}
