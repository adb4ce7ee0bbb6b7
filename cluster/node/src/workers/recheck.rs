//! Reads quarantined blocks again during a healing pass. Their reads may only have failed for a while, and neither a pass over many
//! ranges nor a wait for another node must keep them refused.
//!
//! A recheck never overlaps the replacement of a range, and the pass ends once a block is released.

use std::time::Duration;

use stormglass_world::{Clock, Instant, World};

use crate::context::NodeContext;

const INTERVAL: Duration = Duration::from_secs(1);

/// The rechecks of one pass.
pub(crate) struct Recheck {
    /// How many blocks were quarantined when the pass began.
    blocks: usize,
    due: Instant,
    has_released: bool,
}

impl Recheck {
    pub(crate) fn new(blocks: usize, now: Instant) -> Self {
        Self { blocks, due: now + INTERVAL, has_released: false }
    }

    pub(crate) fn has_released(&self) -> bool {
        self.has_released
    }

    pub(crate) async fn run_if_due(&mut self, context: &NodeContext) {
        if context.world.clock().now() >= self.due {
            context.db().recheck_quarantined().await;
            self.has_released |= context.db().quarantined().len() < self.blocks;
            self.due = context.world.clock().now() + INTERVAL;
        }
    }

    /// Rechecks until `wait` ends. If a block is released first, cancels `wait` and returns `None`.
    pub(crate) async fn during<T>(&mut self, context: &NodeContext, wait: impl Future<Output = T>) -> Option<T> {
        tokio::pin!(wait);
        while !self.has_released {
            tokio::select! {
                biased;
                result = &mut wait => return Some(result),
                () = context.world.clock().sleep_until(self.due) => self.run_if_due(context).await,
            }
        }
        None
    }
}
