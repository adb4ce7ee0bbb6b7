//! Removes expired and deleted cells from this node's disk.
//!
//! ```text
//!   every minute  each local partition ─▶ a page ─▶ sleep 10 times as long as it took ─▶ the next page
//! ```

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, World, probe};

use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::repair::Repairs;
use crate::workers::{Next, Worker, report_failure};

/// The pause between passes.
const INTERVAL: Duration = Duration::from_secs(60);

/// The pause after each page as a multiple of its duration: normally, and while a client waits for a repair.
const THROTTLE: [u32; 2] = [10, 1];

/// The longest such pause, because a page may have met a stalled disk.
const THROTTLE_MAX: Duration = Duration::from_secs(5);

/// See the module. A repair that an operator starts also starts a pass.
pub(crate) struct CellReclaimer {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) repairs: Arc<Repairs>,
}

impl Worker for CellReclaimer {
    const KIND: WorkerKind = WorkerKind::CellReclaimer;

    async fn step(&mut self) -> Next {
        let begun = self.repairs.begun();
        let is_restless = self.context.world.buggify().fires_one_in(2, "cells are reclaimed again at once");
        tokio::select! {
            biased;
            () = self.repairs.is_begun_after(begun) => {}
            () = self.context.sleep(if is_restless { INTERVAL / 60 } else { INTERVAL }) => {}
        }
        self.reclaim_all().await;
        Next::Continue
    }
}

impl CellReclaimer {
    /// One pass over all cells of this node.
    async fn reclaim_all(&self) {
        let (context, keyspaces) = (&self.context, self.context.keyspaces());
        for keyspace in keyspaces.wide_ids() {
            let Some(coordinator) = context.coordinator_for(keyspace) else { continue };
            for partition in coordinator.placement().held_by(context.config.node) {
                // With a wrong clock, cells could be removed before they expire.
                if !coordinator.knows_time().await {
                    return;
                }
                let replica = coordinator.replica();
                let Some(mut reclaimer) = replica.reclaimer(partition) else { continue };
                let mut from = Some(Bytes::new());
                while let Some(next) = from.take() {
                    // The retention rules may have changed during the pause.
                    let is_present = |now: &Arc<_>| Arc::ptr_eq(now, &coordinator);
                    if !context.coordinator_for(keyspace).as_ref().is_some_and(is_present) || !context.knows_epoch() {
                        break;
                    }
                    let (clock, began) = (context.world.clock(), context.world.clock().now());
                    // If the disk is full or unreadable, a later pass retries.
                    from = match replica.reclaim_page(partition, &mut reclaimer, &next).await {
                        Ok(next) => next,
                        Err(refusal) => {
                            report_failure(context, "removing expired cells", &refusal.message);
                            break;
                        }
                    };
                    let throttle = THROTTLE[usize::from(self.repairs.is_awaited())];
                    context.sleep((clock.now().saturating_since(began) * throttle).min(THROTTLE_MAX)).await;
                    if replica.newer_epoch().is_some() {
                        probe("cells: a new epoch interrupts reclaiming");
                        break;
                    }
                }
            }
        }
    }
}
