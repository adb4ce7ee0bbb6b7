//! The coordinator. Any node can coordinate any key: it sends the request to the key's replicas, waits for a quorum, and reports the
//! outcome to the client.
//!
//! ```text
//!   put   stamp ──▶ ReplicaPut to all N ──▶ W stored ─────────────────────────────▶ ok
//!   get   ReplicaGet to all N ──▶ R answered ──▶ newest ──▶ written back, if need be ──▶ value
//! ```
//!
//! The state machines ([`write`], [`read`], [`scan`]) decide; this file and `drive.rs` perform their I/O. Reads request full rows from
//! all replicas instead of digests from some, so a slow replica adds no latency, at the cost of R - 1 extra rows of traffic.

mod absence;
mod agree;
mod cells;
mod clocks;
mod counted;
mod drive;
mod health;
mod read;
mod repair;
mod scan;
mod through;
mod turns;
mod update;
mod write;

use std::borrow::Cow;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, Tasks, World, linger};

use crate::cells::Layout;
use crate::limits;
use crate::metrics::Metrics;
use crate::presence::Gone;
use crate::replica::{INVENTORY, Origin, Refusal, Replica, ReplicaPage};
use crate::ring::{Placement, PlacementError};
use crate::rpc::{Exchange, Exchanges};
use crate::versioning::{ClockWatch, HybridClock, Row, Stamp};
use crate::wire::{self, Body};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

use absence::{Wanted, in_vain};
pub(crate) use agree::Agreement;
pub(crate) use cells::CellsFound;
use counted::Counted;
pub(crate) use drive::{Late, LateWrite};
pub(crate) use repair::{Comparison, Stopped};
pub(crate) use scan::{Listed, Listing};
pub(crate) use update::NotBegun;

pub use crate::outcome::{
    Answer, Completed, ConsistencyReport, Failure, FailureKind, Level, LevelError, Said, majority,
};

/// How long a write waits for the local read of its key's version.
const PATIENCE: Duration = Duration::from_millis(100);

/// The result of an operation's attempt in one epoch.
pub(crate) struct Tried<T> {
    pub(crate) completed: Completed<T>,
    /// A newer epoch reported by a replica. The operation is retried there, and this attempt's responses are discarded.
    pub(crate) newer_epoch: Option<u64>,
}

impl<T> Tried<T> {
    fn refused(failure: Failure) -> Self {
        Self { completed: Completed { result: Err(failure), report: None }, newer_epoch: None }
    }

    fn given_up(failure: Failure, report: ConsistencyReport) -> Self {
        Self { completed: Completed { result: Err(failure), report: Some(report) }, newer_epoch: None }
    }
}

/// A stamped write. The stamp is kept across retries in newer epochs.
pub(crate) struct NewWrite {
    key: Bytes,
    row: Bytes,
    stamp: Stamp,
    level: Level,
    started: Instant,
    timeout: Duration,
    /// Whether replicas merge it with their row, so that it cannot be superseded.
    merges: bool,
}

/// A page of a cluster scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// Keys and values in key order, without deleted keys.
    pub rows: Vec<(Bytes, Bytes)>,
    /// Where the next page begins; `None` when this was the last.
    pub next: Option<Bytes>,
}

/// Coordinates operations on behalf of one node.
#[derive(Clone)]
pub(crate) struct Coordinator<W: ClusterWorld> {
    world: W,
    node: NodeId,
    placement: Arc<Placement>,
    replica: Replica<W>,
    exchanges: Exchanges,
    clock: Arc<Mutex<HybridClock>>,
    watch: Arc<Mutex<ClockWatch>>,
    /// Held while probing the other nodes' clocks.
    probing: Arc<tokio::sync::Mutex<()>>,
    metrics: Arc<Metrics>,
    /// Nodes considered down. Operations do not wait for them.
    gone: Arc<Gone>,
    turns: Arc<turns::Turns>,
}

impl<W: ClusterWorld> Coordinator<W> {
    pub(crate) fn new(
        world: W,
        node: NodeId,
        placement: Arc<Placement>,
        replica: Replica<W>,
        max_clock_offset: Duration,
        metrics: Arc<Metrics>,
    ) -> Self {
        let exchanges = Exchanges::new(world.rng("exchange numbers").next_u64());
        let clock = Arc::new(Mutex::new(HybridClock::new(node, max_clock_offset)));
        let watch = ClockWatch::new(placement.members().len().saturating_sub(1), max_clock_offset);
        let watch = Arc::new(Mutex::new(watch));
        Self {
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
            turns: Arc::default(),
        }
    }

    /// This coordinator in another epoch. Operations in progress finish in the old epoch or are retried.
    pub(crate) fn in_epoch_of(&self, placement: Arc<Placement>) -> Self {
        let mut next = self.clone();
        if placement.members().len() != self.placement.members().len() {
            let watch =
                self.watch.lock().unwrap_or_else(PoisonError::into_inner).with_peers(placement.members().len() - 1);
            next.watch = Arc::new(Mutex::new(watch));
        }
        next.replica = self.replica.placed_by(placement.clone());
        next.replica.epochs().hear(placement.epoch());
        next.placement = placement;
        next
    }

    /// This coordinator for another keyspace.
    pub(crate) fn of_keyspace(
        &self,
        (keyspace, replication): (u32, usize),
        layout: Option<Arc<Layout>>,
    ) -> Result<Self, PlacementError> {
        let placement = Arc::new(self.placement.of_keyspace(keyspace, replication)?.laid_out(layout));
        Ok(Self { replica: self.replica.placed_by(placement.clone()), placement, ..self.clone() })
    }

    /// Enables secondary index maintenance.
    pub(crate) fn with_indexes(self) -> Self {
        Self { replica: self.replica.with_indexes(), ..self }
    }

    pub(crate) fn replica(&self) -> &Replica<W> {
        &self.replica
    }

    pub(crate) fn placement(&self) -> &Arc<Placement> {
        &self.placement
    }

    pub(crate) fn gone(&self) -> &Arc<Gone> {
        &self.gone
    }

    pub(crate) fn exchanges(&self) -> &Exchanges {
        &self.exchanges
    }

    /// Validates and stamps a write (`None` deletes). Nothing is stored yet.
    pub(crate) async fn begin_write(
        &self,
        key: Bytes,
        value: Option<Bytes>,
        level: Level,
        timeout: Duration,
        token: Option<Stamp>,
    ) -> Result<NewWrite, Failure> {
        if let Some(value) = &value {
            limits::check_value(value).map_err(Failure::bad_request)?;
        }
        self.placement.check_key(&key, value.is_some()).map_err(Failure::bad_request)?;
        let started = self.world.clock().now();
        let (replicas, required) = self.replicas(&key, level)?;
        // Only cluster-wide quorum writes wait for a clock check. A single replica knows its newest versions, and both a minority at `one`
        // and a partitioned data centre must stay available.
        let is_of_all = replicas.len() == self.placement.replication();
        if is_of_all && required > 1 && required >= majority(replicas.len()) {
            self.know_clock(started + timeout).await?;
        } else {
            self.check_clock()?;
        }
        let mut known = self.known_version(&key, &replicas).await;
        if self.placement.layout().is_some() {
            known = known.max(Box::pin(self.known_deletion(&key, &replicas)).await);
        }
        let stamp = self.stamp(known.max(token))?;
        let row = Row { stamp, value }.encode();
        Ok(NewWrite { key, row, stamp, level, started, timeout, merges: false })
    }

    /// Stores a write at its consistency level and returns its version. Pass the second result, if any, to
    /// [`Coordinator::await_late`].
    pub(crate) async fn store(&self, write: &NewWrite) -> (Tried<Stamp>, Option<LateWrite>) {
        let (replicas, required, counted) = match self.plan(&write.key, write.level) {
            Ok(plan) => plan,
            Err(failure) => return (Tried::refused(failure), None),
        };
        let mut report = ConsistencyReport::new(self.node, write.level, required, &replicas);
        if let Some(failure) = in_vain(&mut report, &counted, Wanted::Write, &self.gone.load()) {
            return (Tried::given_up(failure, report), None);
        }
        if !counted.quorum().is_fenced(|_| true, required) {
            let failure = Failure::not_applied(FailureKind::Refused, counted.transfer_obstacle());
            return (Tried::given_up(failure, report), None);
        }
        let (mut operation, mut exchange) = (write::WriteOperation::new(report, counted), self.exchanges.open());
        let result = self.drive_write(&mut operation, &mut exchange, write).await;
        let late = LateWrite::of((&operation, result.is_ok()), exchange, write);
        let newer_epoch = operation.newer_epoch;
        let mut report = operation.report;
        report.took_micros = self.micros_since(write.started);
        let completed = Completed { result: result.map(|()| write.stamp), report: Some(report) };
        (Tried { completed, newer_epoch }, late)
    }

    /// The replicas of a key that count, and how many of them must answer.
    fn replicas(&self, key: &[u8], level: Level) -> Result<(Cow<'_, [NodeId]>, usize), Failure> {
        limits::check_key(key).map_err(Failure::bad_request)?;
        self.placement.check_key(key, false).map_err(Failure::bad_request)?;
        let replicas = self.placement.replicas(self.placement.partition_of(key));
        counted::wanted(&self.placement, replicas, level, self.node)
    }

    /// The nodes to contact, the number of responses required, and the replicas that count.
    fn plan(&self, key: &[u8], level: Level) -> Result<(Cow<'_, [NodeId]>, usize, Counted), Failure> {
        let (_, required) = self.replicas(key, level)?;
        let partition = self.placement.partition_of(key);
        let counted = Counted::of(&self.placement, partition, level, self.node)?;
        Ok((self.placement.concerned(partition), required, counted))
    }

    /// The local version of the key, which a new stamp must exceed. Also `None` if the local read fails or stalls, since the other
    /// replicas may still accept the write.
    async fn known_version(&self, key: &[u8], replicas: &[NodeId]) -> Option<Stamp> {
        if !replicas.contains(&self.node) {
            return None;
        }
        let mut read = pin!(self.replica.get(key));
        let mut known = poll_fn(|context| Poll::Ready(read.as_mut().poll(context))).await;
        if known.is_pending() {
            // The local disk may be stalled while the others could accept the write. A synchronized clock is sufficient.
            let clock = self.world.clock();
            known = tokio::select! {
                biased;
                known = read => Poll::Ready(known),
                () = clock.sleep_until(clock.now() + PATIENCE) => Poll::Pending,
            };
        }
        let Poll::Ready(Ok(row)) = known else { return None };
        row.map(|read| read.row.stamp)
    }

    /// Issues a stamp for a new write. The caller must have checked that the clock can be trusted.
    fn stamp(&self, floor: Option<Stamp>) -> Result<Stamp, Failure> {
        let wall = self.world.clock().wall();
        let stamp = self.clock.lock().unwrap_or_else(PoisonError::into_inner).next(wall, floor);
        stamp.map_err(|error| Failure::not_applied(FailureKind::Refused, error.to_string()))
    }

    /// Sends `body` to every node in `to`; the replies arrive in `exchange`. The local replica is served in a separate task.
    fn ask(&self, exchange: &Exchange, to: &[NodeId], body: &Body) {
        let frame = wire::encode_to_replica(&self.placement, exchange.number(), body.clone());
        let buggify = self.world.buggify();
        let first = if buggify.fires("replicas are asked in another order") { to.len() / 2 } else { 0 };
        for node in to[first..].iter().chain(&to[..first]) {
            if *node == self.node {
                let (coordinator, number, body) = (self.clone(), exchange.number(), body.clone());
                let own_part = async move {
                    linger(&coordinator.world, "a node does its own part late").await;
                    let reply = serve_replica(&coordinator.replica, body).await;
                    coordinator.exchanges.deliver(number, coordinator.node, reply);
                };
                drop(self.world.tasks().spawn("own replica", own_part));
            } else {
                self.world.network().send(Peer::Node(*node), frame.clone());
                if buggify.fires("a replica is asked twice") {
                    self.world.network().send(Peer::Node(*node), frame.clone());
                }
            }
        }
    }

    /// Sends a request to one node and waits for the reply; `None` on timeout.
    pub(crate) async fn ask_one(&self, node: NodeId, body: &Body, patience: Duration) -> Option<wire::ReplicaReply> {
        let mut exchange = self.exchanges.open();
        self.ask(&exchange, &[node], body);
        let deadline = self.world.clock().sleep_until(self.world.clock().now() + patience);
        tokio::pin!(deadline);
        tokio::select! {
            biased;
            (_, reply) = exchange.reply() => Some(reply),
            () = &mut deadline => None,
        }
    }

    fn micros_since(&self, started: Instant) -> u64 {
        self.world.clock().now().saturating_since(started).as_micros() as u64
    }
}

/// A replica's reply to a request from an older epoch.
pub(crate) fn outdated(asked: u64, own: u64) -> wire::ReplicaReply {
    let reason = format!("the request is of epoch {asked}, this replica is in {own}");
    let refused = Failure::not_applied(FailureKind::Refused, reason).to_wire();
    wire::ReplicaReply { refused: Some(refused), newer_epoch: own, ..Default::default() }
}

/// Serves a coordinator's request on a replica. If the epoch changes meanwhile, the reply reports the newer epoch instead.
///
/// An applied sibling update is always reported. It counts in no quorum, and a retry on another replica would give the value a second dot.
pub(crate) async fn serve_replica<W: World>(replica: &Replica<W>, body: Body) -> wire::ReplicaReply {
    let (own, mut answer) = (replica.placement().epoch(), Ok(wire::ReplicaReply::default()));
    let mut has_made_dot = false;
    if replica.newer_epoch().is_none() {
        let is_update = matches!(body, Body::ReplicaUpdate(_));
        let held = match &body {
            Body::ReplicaPut(put) => put.key.len() + put.row.len(),
            Body::ReplicaVote(vote) => vote.key.len() + vote.row.as_ref().map_or(0, Bytes::len),
            _ => 0,
        };
        answer = match (replica.load().hold(held), replica.enter().await) {
            (Ok(_held), Ok(())) => answer_replica(replica, body).await,
            (Err(refusal), _) | (_, Err(refusal)) => Err(refusal),
        };
        has_made_dot = is_update && answer.as_ref().err().is_none_or(|refusal| refusal.may_have_applied);
    }
    if let Some(newer) = replica.newer_epoch().filter(|_| !has_made_dot) {
        answer = Ok(outdated(own, newer));
    }
    let reply = answer.unwrap_or_else(|refusal| {
        replica.note(&refusal);
        let failure = Failure { unknown: refusal.may_have_applied, kind: FailureKind::Refused, reason: refusal.reason };
        wire::ReplicaReply { refused: Some(failure.to_wire()), ..Default::default() }
    });
    wire::ReplicaReply { wall_micros: replica.wall().micros, ..reply }
}

async fn answer_replica<W: World>(replica: &Replica<W>, body: Body) -> Result<wire::ReplicaReply, Refusal> {
    match body {
        Body::ReplicaGet(get) => replica
            .get(&get.key)
            .await
            .map(|row| wire::ReplicaReply { row: row.map(|row| row.stored), ..Default::default() }),
        Body::ReplicaPut(put) => {
            let stored = match Origin::from_wire(put.origin) {
                Ok(origin) => replica.put(&put.key, put.row, origin).await,
                Err(refusal) => Err(refusal),
            };
            let stored = match stored {
                Ok(stamp) if replica.placement().layout().is_some() => {
                    Box::pin(cells::beaten(replica, &put.key, stamp)).await
                }
                stored => stored,
            };
            stored.map(|stamp| wire::ReplicaReply { version: Some(stamp.into()), ..Default::default() })
        }
        Body::ReplicaUpdate(update) => {
            let wire::ReplicaUpdate { key, knowing, value, time } = update;
            let row = Box::pin(replica.update(&key, knowing, value, time)).await?;
            Ok(wire::ReplicaReply { row: Some(row), ..Default::default() })
        }
        Body::ReplicaVote(vote) => Box::pin(agree::answer(replica, vote)).await,
        Body::ReplicaScan(scan) if scan.is_probe => {
            replica.takes_writes().and_then(|()| replica.answers_reads()).map(|()| wire::ReplicaReply::default())
        }
        // Boxed to keep the future of every read and write small.
        Body::ReplicaScan(scan) => {
            let wire::ReplicaScan { from, until, limit, is_agreed, found_by, .. } = scan;
            let page = match found_by {
                Some(by) => Box::pin(replica.scan_index(by.index, (by.first, by.behind), &from, limit as usize)).await,
                None => Box::pin(replica.scan(&from, &until, limit as usize, is_agreed)).await,
            };
            page.map(page_reply)
        }
        Body::ReplicaFill(fill) if fill.partition == INVENTORY => {
            Box::pin(replica.inventory(fill.from)).await.map(page_reply)
        }
        Body::ReplicaFill(fill) => {
            let (page, closed) = Box::pin(replica.page_of(fill.partition, &fill.from)).await?;
            let compared = (closed > 0).then(|| Box::new(wire::ReplicaCompared { closed, ..Default::default() }));
            Ok(wire::ReplicaReply { compared, ..page_reply(page) })
        }
        Body::ReplicaCells(ask) => Box::pin(replica.cells(*ask)).await,
        Body::ReplicaCompare(_)
        | Body::ReplicaMissing(_)
        | Body::ReplicaHeal(_)
        | Body::ReplicaSettle(_)
        | Body::ReplicaHints(_) => Box::pin(repair::answer(replica, body)).await,
        _ => Err(Refusal::definite("not a request to a replica")),
    }
}

fn page_reply(page: ReplicaPage) -> wire::ReplicaReply {
    let rows = page.rows.into_iter().map(|(key, row)| wire::ReplicaRow { key, row }).collect();
    let (complete_until, undecided) = (page.complete_until.unwrap_or_default(), page.undecided);
    wire::ReplicaReply { rows, complete_until, undecided, ..Default::default() }
}

impl From<Stamp> for wire::Version {
    fn from(stamp: Stamp) -> Self {
        Self { time: stamp.time, node: u32::from(stamp.node.0) }
    }
}

impl TryFrom<wire::Version> for Stamp {
    type Error = std::num::TryFromIntError;

    fn try_from(version: wire::Version) -> Result<Self, Self::Error> {
        Ok(Self { time: version.time, node: NodeId(u16::try_from(version.node)?) })
    }
}
