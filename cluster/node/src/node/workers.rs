//! Spawns the background workers of a node.
//! Their order is part of every simulated trace.

use super::Parts;
use super::bootstrap::AddressReporter;
use crate::feed::Publisher;
use crate::hints::{HintReplay, HintWriter};
use crate::kinds::documents::{Backfill, IndexBuilder};
use crate::kinds::wide::CellReclaimer;
use crate::repair::AntiEntropy;
use crate::worker::spawn;
use crate::workers::{
    Agenda, Builder, ClockComparison, DiskCheck, DroppedKeyspaces, EpochKeeper, FailureDetector, MarkExchange,
    MarkWriter, PrincipalCheck, Streaming, TimeWriter, WorkerStatus,
};

impl Parts {
    pub(super) fn start_workers(&self) {
        let Self {
            workers: WorkerStatus { streaming, hints, repairs, maintenance, builds }, migrations, inbox, ..
        } = self;
        let world = &self.context.world;
        let context = || self.context.clone();
        if let Some(group) = &self.context.group {
            spawn(world, IndexBuilder { context: context(), group: group.clone() });
            spawn(world, Backfill { context: context(), group: group.clone(), migrations: migrations.clone() });
            spawn(world, Agenda::new(context(), group.clone()));
            spawn(world, Publisher::new(context()));
            spawn(world, Builder { context: context(), group: group.clone(), builds: builds.clone() });
            spawn(
                world,
                DroppedKeyspaces::new(context().db(), group.clone(), context().coordinator().replica().dropped.clone()),
            );
            spawn(world, EpochKeeper::new(context(), group.clone()));
            spawn(world, DiskCheck::new(context(), group.clone()));
            spawn(world, MarkExchange::new(context(), group.clone()));
            spawn(world, MarkWriter { context: context() });
            if !self.context.config.nodes.is_empty() {
                spawn(world, AddressReporter::new(context(), group.clone()));
            }
            spawn(world, Streaming::new(context(), group.clone(), streaming.clone()));
            spawn(world, CellReclaimer { context: context(), repairs: repairs.clone() });
            if self.context.access.security.get().is_some() {
                spawn(world, PrincipalCheck { context: context(), group: group.clone() });
            }
            maintenance.start_workers();
        }
        spawn(world, AntiEntropy { context: context(), repairs: repairs.clone() });
        spawn(world, FailureDetector::new(context(), inbox.gossip.clone()));
        spawn(world, ClockComparison::new(context()));
        spawn(world, TimeWriter::new(context()));
        spawn(world, HintWriter { context: context(), hints: hints.clone() });
        spawn(world, HintReplay { context: context(), hints: hints.clone() });
    }
}
