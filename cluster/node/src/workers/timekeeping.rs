//! Maintains the node's guarded time (`versioning/guarded_clock.rs`).
//!
//! ```text
//!   unless recent replies confirm the time   compare with all other nodes, so that an idle node notices skew and recovers too
//!   every 5 s, unless the node is idle       store the time reached, and reserve further series of stamps if one was used
//!   when the wall clock has jumped back      store it at once: a new or idle node has no recent record to restart from
//! ```

use std::sync::Arc;
use std::time::Duration;

use engine::Sequence;
use stormglass_world::{Clock, WallTime, World};

use super::{Next, Worker};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;

const COMPARISON_INTERVAL: Duration = Duration::from_millis(500);

/// After a restart with an earlier wall clock, the newest rows cannot be overwritten for at most this long.
const STORE_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) struct ClockComparison {
    context: Arc<NodeContext>,
    was_held: bool,
    was_out_of_step: bool,
}

impl ClockComparison {
    pub(crate) fn new(context: Arc<NodeContext>) -> Self {
        Self { context, was_held: false, was_out_of_step: false }
    }

    /// A failed or hung disk is reported elsewhere, and must not stop the comparisons.
    async fn store_time(&self) {
        let (coordinator, clock) = (self.context.coordinator(), self.context.world.clock());
        tokio::select! {
            biased;
            _ = coordinator.replica().time().store(coordinator.replica().db(), clock) => {}
            () = clock.sleep_until(clock.now() + COMPARISON_INTERVAL) => {}
        }
    }
}

impl Worker for ClockComparison {
    const KIND: WorkerKind = WorkerKind::ClockComparison;

    async fn step(&mut self) -> Next {
        let coordinator = self.context.coordinator();
        coordinator.compare_clocks_if_needed().await;
        let ignored = coordinator.replica().time().ignored_micros(self.context.world.clock()) as f64 / 1e6;
        match (std::mem::replace(&mut self.was_held, ignored != 0.0), self.was_held) {
            (false, true) => {
                tracing::warn!("the wall clock has jumped by {ignored:+.1} s; the node keeps its earlier time");
                if ignored < 0.0 {
                    self.store_time().await;
                }
            }
            (true, false) => tracing::info!("the node follows the wall clock again"),
            _ => {}
        }
        if !std::mem::replace(&mut self.was_out_of_step, coordinator.is_out_of_step()) && self.was_out_of_step {
            tracing::warn!(
                "this node's clock differs from most others, so it refuses to coordinate writes; correct the clock"
            );
        }
        Next::Sleep(COMPARISON_INTERVAL)
    }
}

pub(crate) struct TimeWriter {
    context: Arc<NodeContext>,
    /// The engine's sequence number after the last record.
    stored_at: Sequence,
    /// The guarded time at the last step. The record must follow when that goes back.
    before: WallTime,
}

impl TimeWriter {
    pub(crate) fn new(context: Arc<NodeContext>) -> Self {
        Self {
            stored_at: context.db().snapshot().sequence(),
            before: context.coordinator().replica().guarded_time(),
            context,
        }
    }
}

impl Worker for TimeWriter {
    const KIND: WorkerKind = WorkerKind::TimeWriter;

    async fn step(&mut self) -> Next {
        let coordinator = self.context.coordinator();
        coordinator.replenish_series().await;
        let (time, db) = (coordinator.replica().time(), coordinator.replica().db());
        let has_gone_back = std::mem::replace(&mut self.before, coordinator.replica().guarded_time()) > self.before;
        // A full or failed disk is reported elsewhere.
        if (has_gone_back || db.snapshot().sequence() != self.stored_at)
            && time.store(db, self.context.world.clock()).await.is_ok()
        {
            self.stored_at = db.snapshot().sequence();
        }
        Next::Sleep(STORE_INTERVAL)
    }
}
