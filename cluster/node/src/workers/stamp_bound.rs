//! Reads all rows once if the disk has no bound of their stamps, as after an upgrade (`replica/bound.rs`).
//! It waits for the cluster version that keeps older builds away from the data. Until it is done, writes ask by key.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_group::Group;
use stormglass_world::{Clock, World};

use super::{Next, Worker, report_failure};
use crate::Feature;
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;

/// A corrupt block must be healed first.
const RETRY: Duration = Duration::from_secs(2);

pub(crate) struct StampBoundScan {
    context: Arc<NodeContext>,
    group: Group,
    /// The engine key of the next page.
    next: Option<Bytes>,
}

impl StampBoundScan {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, next: None }
    }
}

impl Worker for StampBoundScan {
    const KIND: WorkerKind = WorkerKind::StampBoundScan;

    async fn step(&mut self) -> Next {
        let replica = self.context.coordinator().replica().clone();
        if replica.knows_stamp_bound() {
            return Next::Stop;
        }
        let placement = self.group.placement();
        if !placement.supports(Feature::StampBounds) {
            self.group.knows_epoch(placement.epoch() + 1).await;
            return Next::Continue;
        }
        let clock = self.context.world.clock();
        let began = clock.now();
        match replica.learn_stamp_bound(self.next.clone()).await {
            Ok(Some(next)) => {
                if self.next.replace(next).is_none() {
                    tracing::info!(
                        "reading all rows once for their highest timestamp; until then, each write reads its key"
                    );
                }
                // Clients keep half of the disk.
                Next::Sleep(clock.read_again().saturating_since(began))
            }
            Ok(None) => {
                if self.next.is_some() {
                    tracing::info!("all rows were read for their highest timestamp");
                }
                Next::Stop
            }
            Err(error) => {
                report_failure(&self.context, "reading the highest timestamp", &error);
                Next::Sleep(RETRY)
            }
        }
    }
}
