//! A pipelined connection to a whole cluster, which many clients share.
//!
//! ```text
//!   Requester ─┐                         ┌─▶ n1   any number of requests in flight on one connection
//!   Requester ─┼─▶ Pool ─▶ routes.rs ────┼─▶ n2   a node that is down or refuses: the next one
//!   Requester ─┘           links.rs      └─▶ n3
//! ```
//!
//! A request goes to another node only if that is safe: it is a read, the node has said that it was not applied, or it has an
//! idempotency key or a request number (`retries.rs`).

mod links;
mod retries;
mod routes;
mod throttle;
mod window;

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_metadata as metadata;
use stormglass_model::outcome::{Cause, Error, ErrorCode, Reported};
use stormglass_protocol::api::{self, Access};
use stormglass_protocol::message::{Call, Header, Message, Return};
use stormglass_protocol::rpc::RequestNumbers;
use stormglass_world::any::AnyTaskHandle;
use stormglass_world::{
    AnyClusterWorld, Clock, ClusterWorld, Instant, Network, NodeId, Peer, TaskHandle, Tasks, World, probe,
};
use tokio::sync::Notify;

use self::links::Link;
use self::routes::Routes;
use self::throttle::Throttle;
use super::{Requester, Session};

pub(super) use self::routes::placement_of;

/// A node is down after three of these without a frame, and so after 300 to 450 ms.
const CHECK_INTERVAL: Duration = Duration::from_millis(150);

/// The placement is read at most this often, and each page of it within the same time.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// The longest wait of a request that is held back. Callers that retry at once then do not spin.
const HELD_BACK_MAX: Duration = Duration::from_secs(1);

/// The most nodes that a request is sent to.
const ATTEMPTS_MAX: usize = 3;

/// Connections to the nodes of a cluster. Clones share them.
///
/// Each [`Requester`] of a pool is a cheap session with one request in flight. The pool sends it to a replica of its key, and avoids nodes
/// that do not answer.
#[derive(Clone)]
pub struct Pool(Arc<Shared>);

/// A pool that may have been dropped.
pub(crate) struct WeakPool(Weak<Shared>);

impl WeakPool {
    pub(crate) fn upgrade(&self) -> Option<Pool> {
        self.0.upgrade().map(Pool)
    }
}

/// Which node coordinates a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Routing {
    /// A replica of its key, or another node if that fails.
    ByKey,
    /// The first seed. It is sent each request once, and nothing else.
    Pinned,
}

struct Shared {
    world: AnyClusterWorld,
    routing: Routing,
    /// Not empty. Seeds and routes change only while `links` is locked.
    seeds: ArcSwap<Vec<NodeId>>,
    routes: ArcSwap<Routes>,
    links: Mutex<BTreeMap<NodeId, Link>>,
    /// Changed only while `links` is locked. The metadata group tells a client's commands apart by number, whichever node sent them.
    last_number: AtomicU64,
    /// The metadata group takes one change at a time from a client.
    changing_metadata: tokio::sync::Mutex<()>,
    /// Rung when a link may have space again, or may have gone down.
    space: Notify,
    throttle: Throttle,
    /// Spreads the requests that have no key.
    turn: AtomicUsize,
    /// The newest epoch that a reply has named.
    epoch: AtomicU64,
    is_outdated: AtomicBool,
    numbers: Arc<RequestNumbers>,
    /// The cluster's time minus this machine's, once a node has told it.
    clock_offset_micros: AtomicI64,
    task: Mutex<Option<AnyTaskHandle<()>>>,
}

/// Takes a request out of its link, also when the caller gives up.
struct Sent<'a>(&'a Shared, NodeId, u64);

impl Pool {
    /// A pool that starts with `seed` and `other_seeds`, which the world's network must know, and then finds the other nodes of their data
    /// centres. It receives all frames of that network, so no other client may use it.
    pub fn new(world: impl ClusterWorld, seed: NodeId, other_seeds: &[NodeId], routing: Routing) -> Self {
        Self::start(AnyClusterWorld::new(world), seed, other_seeds, routing)
    }

    fn start(world: AnyClusterWorld, seed: NodeId, other_seeds: &[NodeId], routing: Routing) -> Self {
        let seeds = if routing == Routing::Pinned { vec![seed] } else { [&[seed], other_seeds].concat() };
        let shared = Arc::new(Shared {
            world: world.clone(),
            routes: ArcSwap::from_pointee(Routes::of_seeds(&seeds)),
            links: Mutex::new(seeds.iter().map(|seed| (*seed, Link::of_seed())).collect()),
            routing,
            seeds: ArcSwap::from_pointee(seeds),
            last_number: AtomicU64::new(0),
            changing_metadata: tokio::sync::Mutex::default(),
            space: Notify::new(),
            throttle: Throttle::default(),
            turn: AtomicUsize::new(0),
            epoch: AtomicU64::new(0),
            is_outdated: AtomicBool::new(true),
            numbers: Arc::new(RequestNumbers::of_client(stormglass_protocol::rpc::new_origin(&world))),
            clock_offset_micros: AtomicI64::new(0),
            task: Mutex::default(),
        });
        let task = world.tasks().spawn("pool", maintain(world.clone(), Arc::downgrade(&shared), routing));
        *shared.task.lock() = Some(task);
        Self(shared)
    }

    /// A new session. [`Requester::ask_node`] has no effect on it, and requests about one node, such as its status, go to any.
    pub fn requester(&self) -> Requester {
        self.requester_in(Some(Session::default()))
    }

    pub(crate) fn requester_in(&self, session: Option<Session>) -> Requester {
        Requester {
            pool: Some(self.clone()),
            ..Requester::in_session(self.0.world.clone(), self.0.seeds.load()[0], session)
        }
    }

    pub(crate) fn downgrade(&self) -> WeakPool {
        WeakPool(Arc::downgrade(&self.0))
    }

    /// Adds a seed, which is used once it answers a probe. A node that is in use already keeps its connection.
    pub(crate) fn add_seed(&self, node: NodeId, address: &str) {
        let shared = &*self.0;
        let mut links = shared.links();
        let mut seeds = shared.seeds.load().to_vec();
        if seeds.contains(&node) {
            return;
        }
        seeds.push(node);
        if !links.entry(node).or_default().is_up {
            shared.world.network().know(node, address);
        }
        let mut routes = Routes::clone(&shared.routes.load());
        if !routes.nodes.contains(&node) {
            routes.nodes.push(node);
        }
        shared.routes.store(Arc::new(routes));
        shared.seeds.store(Arc::new(seeds));
        self.forget_routes();
    }

    /// Avoids a node whose connection has ended, until it answers a probe.
    pub(crate) fn mark_down(&self, node: NodeId) {
        if let Some(link) = self.0.links().get_mut(&node) {
            link.mark_down();
        }
    }

    /// Waits for the reply without a timeout. `asked` is kept at the node that has the request.
    pub(super) async fn execute(
        &self,
        kind: api::Kind,
        request: api::Request,
        timeout_micros: u64,
        asked: &mut NodeId,
    ) -> Reported<api::Reply> {
        let clock = self.0.world.clock();
        let mut timeout_micros = timeout_micros;
        let operation = request.operation();
        let group = throttle::group_of(operation.keyspace, operation.key.map_or(&[], |key| key));
        let mut permit = self.0.throttle.try_enter(group, clock.now());
        // Status and administration are needed most during an overload.
        if permit.is_none() && operation.access.is_some() {
            let wait = (bounded(timeout_micros) / 3).min(HELD_BACK_MAX);
            clock.sleep_until(clock.now() + wait).await;
            timeout_micros -= wait.as_micros() as u64;
            permit = self.0.throttle.try_enter(group, clock.now());
            if permit.is_none() {
                return not_sent();
            }
        }
        let completed = match request {
            api::Request::Register(request)
                if request.command.is_write()
                    && request.command.idempotency_key.is_none()
                    && self.numbers_writes(&request.keyspace) =>
            {
                Box::pin(self.execute_numbered(*request, bounded(timeout_micros), asked)).await
            }
            request => self.execute_as_given(kind, request, timeout_micros, asked).await,
        };
        if let Some(permit) = &mut permit {
            permit.has_succeeded = completed.result.is_ok();
            let is_refused = completed.result.as_ref().is_err_and(|error| error.code == ErrorCode::Overloaded);
            permit.refused_at = is_refused.then(|| clock.now());
        }
        completed
    }

    async fn execute_as_given(
        &self,
        kind: api::Kind,
        request: api::Request,
        timeout_micros: u64,
        asked: &mut NodeId,
    ) -> Reported<api::Reply> {
        let shared = &*self.0;
        let operation = request.operation();
        let has_key = request.has_idempotency_key();
        let is_read = operation.access == Some(Access::Read) || matches!(request, api::Request::GetBatch(_)) || has_key;
        let mut is_in_doubt = false;
        let keyspace = operation.keyspace.to_string();
        let key = operation.key.cloned();
        let _changing = match &request {
            api::Request::Metadata(request) if matches!(**request, metadata::Request::Change(_)) => {
                Some(shared.changing_metadata.lock().await)
            }
            _ => None,
        };
        let request = request.encode(timeout_micros);
        let send_by = shared.send_by(bounded(timeout_micros));
        let mut tried = Vec::new();
        let mut completed = Reported::new(Err(unreachable()), None);
        // The last node that was left without a reply. If there is no other, the request waits for it after all.
        let mut silent = None;
        loop {
            let chosen = shared.choose(&keyspace, key.as_deref(), &tried);
            let Some(node) = chosen.or_else(|| silent.take()) else { break };
            *asked = node;
            let may_leave = shared.routing == Routing::ByKey && chosen.is_some() && tried.len() + 1 < ATTEMPTS_MAX;
            let reply = shared.call(node, kind, &request, send_by, may_leave, is_read).await;
            silent = reply.is_none().then_some(node);
            is_in_doubt |= has_key && reply.is_none();
            if let Some(reply) = reply {
                completed = reply;
                is_in_doubt |= has_key && completed.result.as_ref().is_err_and(Error::is_unknown);
                if !completed.result.as_ref().is_err_and(|error| may_fail_over(error, is_read)) {
                    break;
                }
            }
            probe("pool: a request fails over");
            tried.push(node);
        }
        completed.result = completed.result.map_err(|error| error.unknown_if(is_in_doubt));
        completed
    }
}

/// Whether the same request is safe on another node, and may fare better there.
fn may_fail_over(error: &Error, is_read: bool) -> bool {
    matches!(error.code, ErrorCode::Unavailable | ErrorCode::NoCluster | ErrorCode::ClockSkew)
        && (is_read || !error.is_unknown())
}

fn bounded(timeout_micros: u64) -> Duration {
    Duration::from_micros(timeout_micros.min(stormglass_model::limits::MAX_TIMEOUT_MICROS))
}

fn not_sent() -> Reported<api::Reply> {
    let reason = "not sent, because the cluster does not keep up with earlier requests; try again later";
    Reported::new(Err(Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Saturation)), None)
}

fn unreachable() -> Error {
    Error::not_applied(ErrorCode::Unavailable, "no node of the cluster answers; check the nodes and the network")
}

impl Shared {
    fn links(&self) -> MutexGuard<'_, BTreeMap<NodeId, Link>> {
        self.links.lock()
    }

    /// The first attempt goes to some node even if all seem down, because one may have just returned.
    fn choose(&self, keyspace: &str, key: Option<&[u8]>, tried: &[NodeId]) -> Option<NodeId> {
        let routes = self.routes.load();
        if !routes.knows(keyspace) {
            self.is_outdated.store(true, Ordering::Relaxed);
        }
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let links = self.links();
        let is_usable = |node: &NodeId| !tried.contains(node) && links.get(node).is_some_and(|link| link.is_up);
        let usable = routes.candidates(keyspace, key, turn).find(is_usable).filter(|_| tried.len() < ATTEMPTS_MAX);
        usable.or_else(|| {
            let seeds = self.seeds.load();
            tried.is_empty().then(|| seeds[turn % seeds.len()])
        })
    }

    /// A request that is sent later would probably time out, with an unknown outcome.
    fn send_by(&self, timeout: Duration) -> Instant {
        self.world.clock().now() + timeout * 2 / 3
    }

    /// With `may_leave`, returns `None` if the node goes down, and the request is a read or has not been sent.
    async fn call(
        &self,
        node: NodeId,
        kind: api::Kind,
        request: &Call,
        send_by: Instant,
        may_leave: bool,
        is_read: bool,
    ) -> Option<Reported<api::Reply>> {
        let window = self.links().entry(node).or_default().window.clone();
        let _reserved = tokio::select! {
            biased;
            reserved = window.reserve(request.encoded_len()) => reserved,
            () = self.until_down(node), if may_leave => return None,
            () = async { self.world.clock().sleep_until(send_by).await } => return Some(not_sent()),
        };
        let reply = self.exchange(node, request.clone(), may_leave, is_read).await?;
        Some(api::Reply::decode(kind, reply))
    }

    /// Sends a call, and waits for its reply.
    async fn exchange(&self, node: NodeId, request: Call, may_leave: bool, is_read: bool) -> Option<Return> {
        let bytes = request.encoded_len();
        let (_sent, reply) = loop {
            let space = pin!(self.space.notified());
            // Frames must leave in the order of their numbers, so the lock is held.
            if let Some(link) = self.links().get_mut(&node) {
                if let Some(number) = self.next_number(link) {
                    let reply = link.begin(number, may_leave && is_read, bytes);
                    self.send(node, number, request);
                    break (Sent(self, node, number), reply);
                }
                if may_leave && !link.is_up {
                    return None;
                }
            }
            space.await;
        };
        reply.await.ok()
    }

    /// Returns at the first check that finds the node down.
    async fn until_down(&self, node: NodeId) {
        let clock = self.world.clock();
        loop {
            clock.sleep_until(clock.now() + CHECK_INTERVAL).await;
            if self.links().get(&node).is_none_or(|link| !link.is_up) {
                return;
            }
        }
    }

    fn next_number(&self, link: &Link) -> Option<u64> {
        let number = self.last_number.load(Ordering::Relaxed) + 1;
        link.has_space(number).then(|| self.last_number.store(number, Ordering::Relaxed)).map(|()| number)
    }

    fn send(&self, node: NodeId, number: u64, request: Call) {
        self.world.network().send(Peer::Node(node), Message::Request(request).encode(Header::new(number, (0, 0))));
    }

    fn receive(&self, from: Peer, frame: Bytes) {
        let (Peer::Node(node), Ok((header, Message::Reply(reply)))) = (from, Message::decode(frame)) else { return };
        if header.epoch > self.epoch.load(Ordering::Relaxed) {
            self.epoch.store(header.epoch, Ordering::Relaxed);
            self.is_outdated.store(true, Ordering::Relaxed);
        }
        let waiting = self.links().get_mut(&node).and_then(|link| link.hear(header.request));
        // The receiver is gone if the caller has just timed out.
        if let Some(waiting) = waiting {
            drop(waiting.send(reply));
        }
    }

    /// Any reply to a probe will do. This request needs no grant and no other node.
    fn check_links(&self) {
        let routes = self.routes.load();
        for (node, link) in self.links().iter_mut() {
            link.note_partial_reads(self.world.network().partial_reads(*node));
            if (link.is_up || routes.nodes.contains(node))
                && link.check()
                && let Some(number) = self.next_number(link)
            {
                let status = api::Request::from(Box::new(metadata::Request::Status));
                self.send(*node, number, status.encode(0));
            }
        }
        self.space.notify_waiters();
    }

    /// Reads the placement. Without the grant for it, requests keep going to the seeds in turn.
    async fn refresh(self: Arc<Self>) -> bool {
        let metadata = match Pool(self.clone()).requester().topology(REFRESH_INTERVAL, true).await {
            Ok(metadata) => metadata,
            Err(error) => {
                self.is_outdated.fetch_or(!error.code.is_caller_error(), Ordering::Relaxed);
                return error.code != ErrorCode::PermissionDenied;
            }
        };
        let mut links = self.links();
        let seeds = self.seeds.load();
        let routes = Routes::of(&metadata, &seeds, &self.routes.load().nodes);
        for (node, member) in metadata.members().into_iter().filter(|(node, _)| routes.nodes.contains(node)) {
            if !seeds.contains(&node) {
                self.world.network().know(node, &member.address);
            }
            links.entry(node).or_default();
        }
        self.routes.store(Arc::new(routes));
        drop(links);
        self.check_links();
        true
    }
}

/// Receives replies, watches the nodes and keeps the routes current, until the pool is dropped.
async fn maintain(world: AnyClusterWorld, pool: Weak<Shared>, routing: Routing) {
    let clock = world.clock();
    let receiver = pool.clone();
    let receiving = world.network().deliver_to(move |from, frame| {
        if let Some(pool) = receiver.upgrade() {
            pool.receive(from, frame);
        }
    });
    if routing == Routing::Pinned {
        return receiving.await;
    }
    let checking = async {
        loop {
            clock.sleep_until(clock.now() + CHECK_INTERVAL).await;
            pool.upgrade().into_iter().for_each(|pool| pool.check_links());
        }
    };
    let refreshing = async {
        loop {
            let outdated = pool.upgrade().filter(|pool| pool.is_outdated.swap(false, Ordering::Relaxed));
            if let Some(pool) = outdated
                && !pool.refresh().await
            {
                return std::future::pending().await;
            }
            clock.sleep_until(clock.now() + REFRESH_INTERVAL).await;
        }
    };
    tokio::select! {
        biased;
        () = receiving => {}
        () = checking => {}
        () = refreshing => {}
    }
}

impl Drop for Sent<'_> {
    fn drop(&mut self) {
        let Self(pool, node, number) = self;
        let has_made_space = pool.links().get_mut(node).is_some_and(|link| link.end(*number));
        if has_made_space {
            pool.space.notify_waiters();
        }
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.task.get_mut().iter().for_each(TaskHandle::cancel);
    }
}
