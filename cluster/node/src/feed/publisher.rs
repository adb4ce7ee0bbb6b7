//! Publishes the changes that this node's proposals have left in outboxes, with one task for each shard.
//! It pauses between rounds, so that an append carries many changes.

use std::sync::Arc;
use std::time::Duration;

use stormglass_world::{Limit, probe};
use tokio::sync::Semaphore;

use super::publish::publish;
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::workers::{Next, Worker, report_failure};

const PAUSE_MILLIS: Limit<u64> = Limit::new("milliseconds between appends to a feed", 100, 2);

/// The shards that are published at a time.
const SHARDS_MAX: usize = 32;

pub(crate) struct Publisher {
    context: Arc<NodeContext>,
    tasks: Arc<Semaphore>,
}

impl Publisher {
    pub(crate) fn new(context: Arc<NodeContext>) -> Self {
        Self { context, tasks: Arc::new(Semaphore::new(SHARDS_MAX)) }
    }
}

impl Worker for Publisher {
    const KIND: WorkerKind = WorkerKind::Publisher;

    async fn step(&mut self) -> Next {
        let coordinator = self.context.coordinator();
        coordinator.has_unpublished().await;
        for shard in coordinator.waiting_shards() {
            let Ok(permit) = self.tasks.clone().acquire_owned().await else { return Next::Stop };
            let (context, mut backlog) = (self.context.clone(), coordinator.begin_publishing(shard));
            self.context.world.spawn_request("a feed shard", async move {
                if let Err(error) = publish(&context, shard, &mut backlog).await {
                    report_failure(&context, "publishing a change feed", &error.code);
                    probe("feed: publishing fails");
                }
                context.coordinator().end_publishing(shard, backlog.trimmed);
                drop(permit);
            });
        }
        Next::Sleep(Duration::from_millis(PAUSE_MILLIS.get()))
    }
}
