//! The coordinator. Any node can coordinate any key: it sends the request to the key's replicas, waits for a quorum, and reports the
//! outcome to the client.
//!
//! ```text
//!   put   highest stamp of W ──▶ stamp above it ──▶ ReplicaPut to all N ──▶ W stored ─────────────▶ ok
//!   get   ReplicaGet to R, then to the rest ──▶ R answered ──▶ newest ──▶ written back, if need be ──▶ value
//! ```
//!
//! The state machines ([`write`], [`read`], [`scan`]) decide; this file and `drive.rs` perform their I/O. A reply leaves out only values
//! that the coordinator has, so a disagreement costs no second read.
//!
//! `modes.rs` chooses a keyspace's protocol, and each protocol has a folder: `lww`, `siblings` and `caspaxos`. `transactions` is built
//! on the last. The other files are the steps that the protocols share.

mod agendas;
mod allowance;
mod availability;
pub(crate) mod caspaxos;
mod clocks;
mod congestion;
mod dead_rows;
mod direct;
mod drive;
mod fail_fast;
mod health;
mod hedging;
mod inquiries;
mod last_replies;
mod lww;
pub(crate) mod modes;
mod outbox;
mod own_replica;
pub(crate) mod quorum;
mod read;
mod scan;
mod scan_quorum;
mod series;
mod siblings;
pub(crate) mod transactions;
mod write;

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_world::{AnyClusterWorld, Clock, Instant, World};

use crate::data_model::DataModel;
use crate::flow::Flow;
use crate::limits;
use crate::message::ReplicaRequest;
use crate::metrics::Metrics;
pub use crate::outcome::{Answer, ConsistencyReport, FailureKind, Level, LevelError, Said, majority};
use crate::outcome::{Error, ErrorCode, Reported};
use crate::replica::{Origin, Replica};
use crate::ring::{Partitioner, Placement, PlacementError};
use crate::rpc::{Exchange, Exchanges, RequestNumbers};
use crate::swim::DownNodes;
use crate::versioning::{ClockWatch, HybridClock, ReadRow, Stamp};
use crate::wire::ReplicaPut;
use crate::world::NodeId;
pub(crate) use agendas::AgendaPage;
pub use availability::{Demand, Shortfall};
use caspaxos::leaderships::Leaderships;
pub(crate) use caspaxos::proposal::Agreement;
use caspaxos::proposal_queue::Queues;
use caspaxos::proposers::Proposers;
use caspaxos::unpublished::Unpublished;
pub(crate) use caspaxos::unpublished::{Backlog, Shard, ShardLimits};
pub(crate) use dead_rows::RUN_ROWS_MIN;
use direct::Direct;
pub(crate) use drive::{Late, LateWrite};
use fail_fast::{Wanted, in_vain};
pub(crate) use health::Obstacles;
pub(crate) use hedging::Hedge;
pub(crate) use inquiries::Inquiries;
use lww::bound_questions::BoundQuestions;
pub(crate) use lww::stamping::NotStamped;
use outbox::Outbox;
use quorum::Counted;
pub(crate) use quorum::wanted;
pub(crate) use read::ReadOperation;
pub(crate) use scan::{Listed, Listing, RegisterRead, Registers, ScanOrder, Versioned};
pub(crate) use scan_quorum::Through;
pub(crate) use series::{forget_series, reserve_series};
pub(crate) use siblings::derivation::NotBegun;
pub(crate) use write::join;

/// Some of a key's replicas. The usual numbers need no allocation.
pub(crate) type Nodes = smallvec::SmallVec<NodeId, 8>;

/// The result of an operation's attempt in one epoch.
pub(crate) struct Tried<T> {
    pub(crate) completed: Reported<T>,
    /// A newer epoch reported by a replica. The operation is retried there, and this attempt's responses are discarded.
    pub(crate) newer_epoch: Option<u64>,
}

impl<T> Tried<T> {
    pub(crate) fn refused(failure: Error) -> Self {
        Self { completed: Reported::new(Err(failure), None), newer_epoch: None }
    }

    /// Marks a failure as unknown if an earlier step may have stored the write.
    pub(crate) fn unknown_if(mut self, may_be_stored: bool) -> Self {
        self.completed.result = self.completed.result.map_err(|error| error.unknown_if(may_be_stored));
        self
    }

    fn given_up(failure: Error, report: ConsistencyReport) -> Self {
        Self { completed: Reported::new(Err(failure), Some(report)), newer_epoch: None }
    }
}

/// A stamped write. The stamp is kept across retries in newer epochs.
pub(crate) struct StampedWrite {
    key: Bytes,
    row: Bytes,
    stamp: Stamp,
    level: Level,
    started: Instant,
    timeout: Duration,
    /// Whether an earlier write can supersede it, because its stamp is only that of a clock.
    is_ordered_by_clock: bool,
}

/// Coordinates operations on behalf of one node.
#[derive(Clone)]
pub(crate) struct Coordinator {
    world: AnyClusterWorld,
    node: NodeId,
    placement: Arc<Placement>,
    replica: Replica,
    exchanges: Exchanges,
    outbox: Arc<Outbox>,
    questions: Arc<BoundQuestions>,
    read_latencies: Arc<hedging::ReadLatencies>,
    clock: Arc<Mutex<HybridClock>>,
    watch: Arc<Mutex<ClockWatch>>,
    /// Held while probing the other nodes' clocks.
    probing: Arc<tokio::sync::Mutex<()>>,
    metrics: Arc<Metrics>,
    /// Nodes considered down. Operations do not wait for them.
    gone: Arc<DownNodes>,
    queues: Arc<Queues>,
    last_replies: Arc<last_replies::LastReplies>,
    vote_latency: Arc<crate::register::VoteLatency>,
    /// Since the last cluster-wide epoch.
    leaderships: Arc<Leaderships>,
    proposers: Arc<Proposers>,
    request_numbers: Arc<RequestNumbers>,
    unpublished: Arc<Unpublished>,
    dead_runs: Arc<dead_rows::DeadRuns>,
    max_clock_offset: Duration,
}

impl Coordinator {
    pub(crate) fn new(
        world: AnyClusterWorld,
        node: NodeId,
        placement: Arc<Placement>,
        replica: Replica,
        max_clock_offset: Duration,
        series: Range<u64>,
        metrics: Arc<Metrics>,
    ) -> Self {
        let exchanges = Exchanges::new(world.rng("exchange numbers").next_u64());
        let clock = Arc::new(Mutex::new(HybridClock::new(node, max_clock_offset, series)));
        let watch = ClockWatch::new(placement.members().len().saturating_sub(1), max_clock_offset);
        let watch = Arc::new(Mutex::new(watch));
        let request_numbers = Arc::new(RequestNumbers::of_coordinator(crate::rpc::new_origin(&world)));
        Self {
            outbox: Outbox::new(node, replica.clone(), exchanges.clone()),
            questions: Arc::default(),
            read_latencies: Arc::default(),
            world,
            node,
            placement,
            replica,
            exchanges,
            clock,
            watch,
            probing: Arc::default(),
            metrics,
            gone: Arc::default(),
            queues: Arc::default(),
            last_replies: Arc::default(),
            vote_latency: Arc::default(),
            leaderships: Arc::default(),
            proposers: Arc::default(),
            request_numbers,
            unpublished: Arc::default(),
            dead_runs: Arc::default(),
            max_clock_offset,
        }
    }

    /// This coordinator in another epoch. Operations in progress finish in the old epoch or are retried.
    pub(crate) fn in_epoch_of(&self, placement: Arc<Placement>) -> Self {
        let mut next = self.clone();
        if placement.members().len() != self.placement.members().len() {
            let watch = self.watch.lock().with_peers(placement.members().len() - 1);
            next.watch = Arc::new(Mutex::new(watch));
        }
        next.replica = self.replica.placed_by(placement.clone());
        next.replica.epochs().hear(&placement);
        if placement.cluster_wide_epoch() != self.placement.cluster_wide_epoch() {
            next.leaderships = Arc::default();
        }
        next.outbox = Outbox::new(self.node, next.replica.clone(), self.exchanges.clone());
        next.questions = Arc::default();
        next.placement = placement;
        next
    }

    /// This coordinator for another keyspace.
    pub(crate) fn of_keyspace(
        &self,
        (keyspace, replication): (u32, usize),
        model: Arc<dyn DataModel>,
        partitioner: Option<Arc<dyn Partitioner>>,
    ) -> Result<Self, PlacementError> {
        let placement = Arc::new(self.placement.of_keyspace(keyspace, replication)?.partitioned_by(partitioner));
        let replica = self.replica.placed_by(placement.clone()).with_model(model);
        let outbox = Outbox::new(self.node, replica.clone(), self.exchanges.clone());
        Ok(Self { replica, placement, outbox, questions: Arc::default(), ..self.clone() })
    }

    pub(crate) fn world(&self) -> &AnyClusterWorld {
        &self.world
    }

    pub(crate) fn node(&self) -> NodeId {
        self.node
    }

    pub(crate) fn metrics(&self) -> &Arc<Metrics> {
        &self.metrics
    }

    pub(crate) fn flow(&self) -> &Arc<Flow> {
        self.replica.flow()
    }

    pub(crate) fn replica(&self) -> &Replica {
        &self.replica
    }

    pub(crate) fn placement(&self) -> &Arc<Placement> {
        &self.placement
    }

    pub(crate) fn gone(&self) -> &Arc<DownNodes> {
        &self.gone
    }

    pub(crate) fn exchanges(&self) -> &Exchanges {
        &self.exchanges
    }

    /// Stores a write at its consistency level and returns its version. Pass the second result, if any, to
    /// [`Coordinator::await_late`].
    pub(crate) async fn store(&self, write: &StampedWrite) -> (Tried<Stamp>, Option<LateWrite>) {
        let direct = match self.store_directly(write).await {
            Direct::Done(tried) => return (tried, None),
            direct => direct,
        };
        let (replicas, required, counted) = match self.plan(&write.key, write.level) {
            Ok(plan) => plan,
            Err(failure) => return (Tried::refused(failure), None),
        };
        let mut report = ConsistencyReport::new(self.node, write.level, required, &replicas);
        if let Some(failure) = in_vain(&mut report, &counted, Wanted::Write, &self.gone.load()) {
            return (Tried::given_up(failure, report), None);
        }
        if !counted.quorum().is_fenced(|_| true, required) {
            let failure = Error::not_applied(ErrorCode::Unavailable, counted.transfer_obstacle());
            return (Tried::given_up(failure, report), None);
        }
        let (mut operation, mut exchange) = (write::WriteOperation::new(report, counted), self.exchanges.open());
        let put = ReplicaPut { key: write.key.clone(), row: write.row.clone(), origin: Origin::New.to_wire() };
        self.ask_unless_asked(direct, &exchange, || {
            self.ask(&exchange, &replicas, &ReplicaRequest::Put(put), write.started + write.timeout)
        });
        let result = self.drive_write(&mut operation, &mut exchange, write).await;
        if result.is_ok() {
            self.replica.check_written(&write.key, || ReadRow::decode(write.row.clone()).ok(), write.level);
        }
        let late = LateWrite::of((&operation, result.is_ok()), exchange, write);
        let newer_epoch = operation.newer_epoch;
        let mut report = operation.report;
        report.took_micros = self.micros_since(write.started);
        let completed = Reported::new(result.map(|()| write.stamp), Some(report));
        (Tried { completed, newer_epoch }, late)
    }

    /// The replicas of a key that count, and how many of them must answer.
    fn replicas(&self, key: &[u8], level: Level) -> Result<(Cow<'_, [NodeId]>, usize), Error> {
        limits::check_key(key)?;
        self.replica.model().check_key(key, false)?;
        let replicas = self.placement.replicas(self.placement.partition_of(key));
        wanted(&self.placement, replicas, level, self.node)
    }

    /// The nodes to contact, the number of responses required, and the replicas that count.
    fn plan(&self, key: &[u8], level: Level) -> Result<(Cow<'_, [NodeId]>, usize, Counted), Error> {
        let (_, required) = self.replicas(key, level)?;
        let partition = self.placement.partition_of(key);
        let counted = Counted::of(&self.placement, partition, level, self.node)?;
        Ok((self.placement.concerned(partition), required, counted))
    }

    /// Sends `request` to every node in `to`; the replies arrive in `exchange`. The local replica is served concurrently.
    pub(crate) fn ask(&self, exchange: &Exchange, to: &[NodeId], request: &ReplicaRequest, deadline: Instant) {
        self.outbox.send(exchange.number(), to, request, deadline, 0);
    }

    /// Calls `ask`, unless the direct path has asked the own replica.
    fn ask_unless_asked<T>(&self, direct: Direct<T>, exchange: &Exchange, ask: impl FnOnce()) {
        match direct {
            Direct::Asked(Some(reply)) => _ = self.exchanges.deliver(exchange.number(), self.node, reply),
            Direct::Asked(None) | Direct::Done(_) => {}
            Direct::NotAsked => ask(),
        }
    }

    /// A sleep that is allocated only when it is polled, for a wait that often ends at once.
    async fn timer(&self, deadline: Instant) {
        self.world.clock().sleep_until(deadline).await;
    }

    fn micros_since(&self, started: Instant) -> u64 {
        self.world.clock().now().saturating_since(started).as_micros() as u64
    }
}

/// A replica's refusal as part of a longer message.
pub(crate) fn refusal_by(node: NodeId, message: &str) -> String {
    format!("{node}: {message}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_that_was_sent_in_an_older_epoch_is_never_called_not_applied() {
        let refused = || Tried::<()>::refused(Error::not_applied(ErrorCode::Overloaded, "overloaded"));
        assert!(!refused().unknown_if(false).completed.result.unwrap_err().is_unknown());
        assert!(refused().unknown_if(true).completed.result.unwrap_err().is_unknown());
    }
}
