//! The three calls through which a node does its work, as a trait object.
//!
//! Generic code is compiled in each crate that calls it, and these calls reach nearly all of the node. Behind a trait object they are
//! compiled only in the crate that starts the node, and not in those that serve it, inspect it or use a `Client`.

use bytes::Bytes;

use super::Parts;
use super::bootstrap::AddressReporter;
use crate::access::Origin;
use crate::kinds::documents::{Backfill, IndexBuilder};
use crate::kinds::wide::CellReclaimer;
use crate::service::{Incoming, ReplyTo};
use crate::workers::{
    Agenda, AntiEntropy, Builder, ClockComparison, DiskCheck, DroppedKeyspaces, EpochKeeper, FailureDetector,
    HintReplay, HintWriter, MarkExchange, MarkWriter, PrincipalCheck, Publisher, Streaming, TimeWriter, WorkerStatus,
    spawn,
};
use crate::world::network::Reservation;
use crate::world::{ClientId, ClusterWorld, Peer};

pub(super) trait Dispatch: Send + Sync {
    /// Handles a frame from the network.
    fn receive(&self, from: Peer, frame: Bytes, held: Reservation);
    /// Handles a request from this process.
    fn submit(&self, number: (ClientId, u64), origin: &Origin, incoming: Incoming, reply_to: ReplyTo);
    /// Spawns the background jobs.
    fn start_workers(&self);
}

impl<W: ClusterWorld> Dispatch for Parts<W> {
    fn receive(&self, from: Peer, frame: Bytes, held: Reservation) {
        self.inbox.receive(from, frame, held);
    }

    fn submit(&self, number: (ClientId, u64), origin: &Origin, incoming: Incoming, reply_to: ReplyTo) {
        self.service.submit(number, origin, incoming, reply_to);
    }

    fn start_workers(&self) {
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
