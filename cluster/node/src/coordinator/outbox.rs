//! Sends a coordinator's requests to replicas. Concurrent writes to one replica share a frame, a task, a group commit and a reply.
//!
//! ```text
//!   write ─▶ waiting ─▶ a task that runs behind those already runnable ─▶ one frame for each replica ─▶ it then serves the own replica
//! ```
//!
//! No timer is involved: a lone write leaves as soon as its coordinator waits, in a frame of its own.
//! Large values that the receiver has are left out of proposals and of replies (`versioning/digests.rs`).

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_model::versioning::digests::{KnownValues, VALUE_BYTES_MIN, elide};
use stormglass_world::{Clock, Delivery, Instant, Lane, World, linger, probe};

use crate::message::{BATCH_WRITES_MAX, Claim, Digests, Header, Message, ReplicaRequest};
use crate::metrics::Metrics;
use crate::replica::{Replica, is_point_read, serve_batch, serve_replica};
use crate::rpc::Exchanges;
use crate::wire::{ReplicaGet, ReplicaVote};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// With fewer open exchanges than this, no other write is likely to be about to start.
const BUSY_EXCHANGES: usize = 6;

/// How long a read of large rows waits for the own replica before it asks the others for everything.
const OWN_READ_MAX: Duration = Duration::from_millis(20);

/// For one keyspace in one epoch.
pub(super) struct Outbox {
    node: NodeId,
    replica: Replica,
    exchanges: Exchanges,
    waiting: Mutex<Waiting>,
}

/// The writes that are about to be sent. A task has been started for them unless there are none.
#[derive(Default)]
struct Waiting {
    by_replica: BTreeMap<NodeId, Vec<(u64, ReplicaRequest)>>,
    last_deadline: Instant,
}

/// The exchange that takes the replies to a request, until when, and up to which size.
#[derive(Clone, Copy)]
struct Destination {
    number: u64,
    deadline: Instant,
    reply_bytes_max: usize,
}

impl Outbox {
    pub(super) fn new(node: NodeId, replica: Replica, exchanges: Exchanges) -> Arc<Self> {
        Arc::new(Self { node, replica, exchanges, waiting: Mutex::default() })
    }

    /// The replies arrive in the exchange with this number. `reply_bytes_max` is 0 for any size.
    pub(super) fn send(
        self: &Arc<Self>,
        number: u64,
        to: &[NodeId],
        request: &ReplicaRequest,
        deadline: Instant,
        reply_bytes_max: usize,
    ) {
        // The others would accept this node's hints and repairs as soon as they reach the same epoch number.
        if to.is_empty() || self.replica.epochs().lineage().divergence().is_some() {
            return;
        }
        if self.shares_frame(request) {
            return self.enqueue(number, to, request, deadline);
        }
        let destination = Destination { number, deadline, reply_bytes_max };
        match self.own_read(to, request) {
            Some(own_read) => {
                let sending = self.clone().send_after(own_read, destination, to.to_vec(), request.clone());
                self.replica.world().spawn_request("a read of large rows", sending);
            }
            None => self.send_now(destination, to, request, None),
        }
    }

    fn shares_frame(&self, request: &ReplicaRequest) -> bool {
        let placement = self.replica.placement();
        match request {
            // Every first write of a key under a partition promise begins with such a read.
            ReplicaRequest::Claim(Claim { is_first: false, .. }) => {
                !self.replica.flow().row_sizes.repay_digests(placement.keyspace())
            }
            _ => request.is_batchable(),
        }
    }

    /// Sends a proposal without the large values of the row that it builds on. Returns `false`, and sends nothing, if it has none.
    pub(super) fn send_elided(
        self: &Arc<Self>,
        number: u64,
        to: &[NodeId],
        request: &ReplicaRequest,
        base: &Bytes,
        deadline: Instant,
    ) -> bool {
        let ReplicaRequest::Vote(accept @ ReplicaVote { row: Some(_), .. }) = request else { return false };
        let is_worthwhile = base.len() >= VALUE_BYTES_MIN.get() || self.replica.flow().row_sizes.has_full_links();
        if !is_worthwhile || to == [self.node] {
            return false;
        }
        let known = KnownValues::of([base], number).digests();
        if known.is_empty() || self.replica.epochs().lineage().divergence().is_some() {
            return false;
        }
        let mut accept = accept.clone();
        let (elisions, saved) = elide(&mut accept.row, &known, number);
        if elisions.is_empty() {
            return false;
        }
        probe("digests: a proposal leaves out a value");
        let digests = Box::new(Digests { known: Vec::new(), elisions });
        let frame =
            Message::ReplicaWithDigests(ReplicaRequest::Vote(accept), digests).encode(self.header(number, true));
        let world = self.replica.world();
        for node in to {
            if *node == self.node {
                self.start_own_part(number, request.clone(), 0);
                continue;
            }
            let mut delivery = Delivery::expiring(Lane::Request, deadline.saturating_since(world.clock().now()));
            // The values may still be on their way.
            delivery.is_ordered = true;
            world.network().send_with(Peer::Node(*node), frame.clone(), delivery);
            Metrics::add(&self.replica.metrics().elided_bytes, saved as u64);
        }
        true
    }

    /// The request that finds, in the own replica, the large values that others would return for this one.
    fn own_read(&self, to: &[NodeId], request: &ReplicaRequest) -> Option<ReplicaRequest> {
        let placement = self.replica.placement();
        let is_worthwhile = self.replica.flow().row_sizes.repay_digests(placement.keyspace()) && to != [self.node];
        if !is_worthwhile {
            return None;
        }
        match request {
            // A page has memory reserved only as the own replica's reply.
            ReplicaRequest::Scan(_) if to.contains(&self.node) => Some(request.clone()),
            ReplicaRequest::Get(ReplicaGet { key })
            | ReplicaRequest::Vote(ReplicaVote { key, row: None, .. })
            | ReplicaRequest::Claim(Claim { key, .. })
                if placement.replicas(placement.partition_of(key)).contains(&self.node) =>
            {
                Some(if request.is_write() {
                    ReplicaRequest::Get(ReplicaGet { key: key.clone() })
                } else {
                    request.clone()
                })
            }
            _ => None,
        }
    }

    /// Reads the own replica, and then tells the others which values they need not return.
    async fn send_after(
        self: Arc<Self>,
        own_read: ReplicaRequest,
        destination: Destination,
        mut to: Vec<NodeId>,
        request: ReplicaRequest,
    ) {
        let Destination { number, reply_bytes_max, .. } = destination;
        let clock = self.replica.world().clock();
        let is_own_part = own_read == request && to.contains(&self.node);
        to.retain(|node| !is_own_part || *node != self.node);
        let mut own = self.exchanges.open();
        self.start_own_part(own.number(), own_read, reply_bytes_max);
        let mut reply = tokio::select! {
            biased;
            (_, reply) = own.reply() => Some(reply),
            () = clock.sleep_until(clock.now() + OWN_READ_MAX) => None,
        };
        let known = KnownValues::of(reply.iter_mut().flat_map(|reply| reply.rows_mut()).map(|row| &*row), number);
        let digests = Digests { known: known.digests(), elisions: Vec::new() };
        self.exchanges.keep_values(number, known);
        self.send_now(destination, &to, &request, Some(&digests).filter(|digests| !digests.known.is_empty()));
        if is_own_part {
            let reply = match reply {
                Some(reply) => reply,
                None => own.reply().await.1,
            };
            self.exchanges.deliver(number, self.node, reply);
        }
    }

    fn send_now(
        self: &Arc<Self>,
        destination: Destination,
        to: &[NodeId],
        request: &ReplicaRequest,
        digests: Option<&Digests>,
    ) {
        let Destination { number, deadline, reply_bytes_max } = destination;
        let lifetime = deadline.saturating_since(self.replica.world().clock().now());
        let header = || Header {
            timeout_millis: u32::try_from(lifetime.as_millis() + 1).unwrap_or(0),
            reply_bytes_max: reply_bytes_max as u32,
            ..self.header(number, request.is_write())
        };
        // The first clone of a frame allocates.
        let is_shared = to.iter().filter(|node| **node != self.node).count() > 1;
        let mut shared = None;
        let is_reordered = self.replica.world().buggify().fires("replicas are asked in another order");
        let first = if is_reordered { to.len() / 2 } else { 0 };
        for node in to[first..].iter().chain(&to[..first]) {
            if *node == self.node {
                self.start_own_part(number, request.clone(), reply_bytes_max);
            } else {
                let encode = || match digests {
                    Some(digests) => {
                        Message::ReplicaWithDigests(request.clone(), Box::new(digests.clone())).encode(header())
                    }
                    None => Message::Replica(request.clone()).encode(header()),
                };
                let frame = if is_shared { shared.get_or_insert_with(encode).clone() } else { encode() };
                self.transmit(*node, frame, request.lane(), lifetime);
            }
        }
    }

    /// Sends a request that changes nothing to another node, with instructions of its own.
    pub(super) fn send_as(&self, number: u64, to: NodeId, request: &ReplicaRequest, delivery: Delivery) {
        let frame = Message::Replica(request.clone()).encode(self.header(number, false));
        self.replica.world().network().send_with(Peer::Node(to), frame, delivery);
    }

    fn header(&self, number: u64, is_write: bool) -> Header {
        let header = Header::to_replica(number, self.replica.placement());
        let mark = if is_write { self.replica.mark() } else { None };
        Header { mark, ..header.with_sender(self.replica.epochs().lineage().sender_state()) }
    }

    fn transmit(&self, node: NodeId, frame: Bytes, lane: Lane, lifetime: Duration) {
        let world = self.replica.world();
        if world.buggify().fires("a replica is asked twice") {
            world.network().send_with(Peer::Node(node), frame.clone(), Delivery::expiring(lane, lifetime));
        }
        world.network().send_with(Peer::Node(node), frame, Delivery::expiring(lane, lifetime));
    }

    fn start_own_part(self: &Arc<Self>, number: u64, request: ReplicaRequest, reply_bytes_max: usize) {
        let is_brief = is_point_read(&request);
        let outbox = self.clone();
        let own_part = async move {
            linger(outbox.replica.world(), "a node does its own part late").await;
            let reply = serve_replica(&outbox.replica, request, reply_bytes_max).await;
            outbox.exchanges.deliver(number, outbox.node, reply);
        };
        let world = self.replica.world();
        if is_brief {
            world.spawn_brief_request("own replica", own_part)
        } else {
            world.spawn_request("own replica", own_part)
        }
    }

    fn enqueue(self: &Arc<Self>, number: u64, to: &[NodeId], request: &ReplicaRequest, deadline: Instant) {
        let mut waiting = self.waiting.lock();
        let is_first = waiting.by_replica.is_empty();
        waiting.last_deadline = waiting.last_deadline.max(deadline);
        to.iter().for_each(|node| waiting.by_replica.entry(*node).or_default().push((number, request.clone())));
        drop(waiting);
        if is_first {
            self.replica.world().spawn_request("replica writes", self.clone().flush());
        }
    }

    /// Lets the writes that are about to start share the next frame.
    pub(super) async fn gather(&self) {
        if self.exchanges.open_count() >= BUSY_EXCHANGES {
            yield_now().await;
        }
        let world = self.replica.world();
        linger(world, "writes wait to share a frame").await;
    }

    async fn flush(self: Arc<Self>) {
        let world = self.replica.world();
        self.gather().await;
        let mut waiting = std::mem::take(&mut *self.waiting.lock());
        let own = waiting.by_replica.remove(&self.node);
        let lifetime = waiting.last_deadline.saturating_since(world.clock().now());
        for (node, mut writes) in waiting.by_replica {
            while !writes.is_empty() {
                let rest = writes.split_off(writes.len().min(BATCH_WRITES_MAX));
                self.transmit(node, self.frame(std::mem::replace(&mut writes, rest)), Lane::Request, lifetime);
            }
        }
        let Some(mut own) = own else { return };
        linger(world, "a node does its own part late").await;
        while own.len() > BATCH_WRITES_MAX {
            let rest = own.split_off(BATCH_WRITES_MAX);
            world.spawn_request("own replica", self.clone().serve_own(std::mem::replace(&mut own, rest)));
        }
        self.clone().serve_own(own).await;
    }

    async fn serve_own(self: Arc<Self>, writes: Vec<(u64, ReplicaRequest)>) {
        let deliver = |(number, reply)| _ = self.exchanges.deliver(number, self.node, reply);
        serve_batch(&self.replica, writes, |replies| replies.into_iter().for_each(deliver)).await;
    }

    fn frame(&self, mut writes: Vec<(u64, ReplicaRequest)>) -> Bytes {
        let header = self.header(writes[0].0, true);
        if writes.len() == 1 {
            return Message::Replica(writes.remove(0).1).encode(header);
        }
        probe("coordinator: writes share a frame");
        Message::ReplicaBatch(writes).encode(header)
    }
}

/// Lets the tasks that are runnable go first.
async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
