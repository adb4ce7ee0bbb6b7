//! Spawns the background workers of a node.
//! Their order is part of every simulated trace.

use std::sync::Arc;

use stormglass_group::upgrade::fixed_ring;
use stormglass_world::{Tasks, World};

use super::Parts;
use crate::context::NodeContext;
use crate::feed::{FeedLimits, Publisher};
use crate::hints::{HintReplay, HintWriter};
use crate::kinds::documents::{Backfill, IndexBuilder};
use crate::kinds::wide::CellReclaimer;
use crate::repair::AntiEntropy;
use crate::service::WorkerStatus;
use crate::workers::{
    Agenda, Builder, ClockComparison, DiskCheck, DroppedKeyspaces, EpochKeeper, FailureDetector, MarkExchange,
    MarkWriter, PrincipalCheck, SlowNodeDetector, StampBoundScan, Streaming, TimeWriter, spawn,
};

impl Parts {
    pub(super) fn start_workers(&self) {
        let Self {
            workers: WorkerStatus { streaming, hints, repairs, maintenance, builds }, migrations, inbox, ..
        } = self;
        let node = &self.context;
        let context = || self.context.clone();
        let group = &self.context.group;
        spawn(node, IndexBuilder { context: context(), group: group.clone() });
        spawn(node, Backfill { context: context(), group: group.clone(), migrations: migrations.clone() });
        spawn(node, Agenda::new(context(), group.clone()));
        spawn(node, Publisher::new(context()));
        spawn(node, FeedLimits::new(context(), group.clone()));
        spawn(node, Builder { context: context(), group: group.clone(), builds: builds.clone() });
        spawn(node, DroppedKeyspaces::new(context(), group.clone()));
        spawn(node, EpochKeeper::new(context(), group.clone()));
        spawn(node, StampBoundScan::new(context(), group.clone()));
        spawn(node, DiskCheck::new(context(), group.clone(), self.is_file_copy));
        spawn(node, MarkExchange::new(context(), group.clone()));
        spawn(node, MarkWriter { context: context() });
        drop(node.world.tasks().spawn("addresses", report_addresses(context())));
        spawn(node, Streaming::new(context(), group.clone(), streaming.clone()));
        spawn(node, CellReclaimer { context: context(), repairs: repairs.clone() });
        if self.context.access.security.get().is_some() {
            spawn(node, PrincipalCheck { context: context(), group: group.clone() });
        }
        maintenance.start_workers();
        spawn(node, AntiEntropy { context: context(), repairs: repairs.clone() });
        spawn(node, FailureDetector::new(context(), inbox.gossip.clone()));
        spawn(node, SlowNodeDetector::new(context()));
        spawn(node, ClockComparison::new(context()));
        spawn(node, TimeWriter::new(context()));
        spawn(node, HintWriter { context: context(), hints: hints.clone() });
        spawn(node, HintReplay { context: context(), hints: hints.clone() });
    }
}

async fn report_addresses(context: Arc<NodeContext>) {
    let NodeContext { world, config, group, .. } = &*context;
    group.knows_epoch(1).await;
    let execute = |request, number, timeout| group.execute(request, number, timeout);
    fixed_ring::report_addresses(world.clone(), config.node, config.nodes.clone(), execute).await;
}
