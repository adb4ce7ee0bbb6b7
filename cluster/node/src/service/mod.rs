//! The node's request service. Every client request passes through [`Service::submit`], whether it came over the network or from an
//! in-process front end such as HTTP.
//!
//! ```text
//!   authenticate ─▶ decode ─▶ authorize ─▶ admit ─▶ route to a Handler ─▶ encode ─▶ reply ─▶ follow-up: read repair, hints
//! ```
//!
//! A handler returns a result and never sends a reply. Each owns its state:
//!
//! | handler | requests |
//! |---|---|
//! | `data.rs` | get, put, delete, conditional writes, scans, cells |
//! | `batch.rs` | many gets or puts in one request |
//! | `monitor.rs`, `system_tables.rs` | status, health, hot keys, system tables |
//! | `admin.rs` | metadata commands, repair, compaction, scrubbing |
//! | `backups.rs` | online backups |
//!
//! `rules.rs` says what each request needs. `replicas.rs` is the counterpart for requests from other coordinators.

mod admin;
mod admission;
mod audit;
mod backups;
mod batch;
mod data;
mod follow_up;
mod monitor;
mod replicas;
mod router;
mod rules;
mod statistics;
mod system_tables;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use engine::world::{Clock, Tasks};
use tokio::sync::oneshot;

pub(crate) use self::admission::Admission;
pub use self::backups::usual_folder;
use self::follow_up::FollowUps;
pub(crate) use self::replicas::ReplicaService;
use self::router::{Handlers, Request};
use crate::access::{Caller, Credential};
use crate::api::Rpc;
use crate::context::{FollowUp, NodeContext, Outcome};
use crate::kinds::documents::Migrations;
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::wire::{self, Body, ClientReply};
use crate::workers::WorkerStatus;
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

/// Who is calling, and how long the call may take.
#[derive(Debug, Clone)]
struct Call {
    caller: Caller,
    client: ClientId,
    request: u64,
    timeout: Duration,
    /// Whether another node received it first.
    is_forwarded: bool,
}

/// Executes one type of request. `Err` means that the request was rejected before any replica was contacted.
trait Handler<R: Rpc, W: ClusterWorld> {
    fn handle(&self, call: Call, request: R) -> impl Future<Output = Result<Outcome<R::Reply, W>, Error>> + Send;
}

/// An encoded reply, and the work that remains after sending it.
struct Response<W: ClusterWorld> {
    reply: ClientReply,
    follow_up: Option<FollowUp<W>>,
}

/// Where a reply goes.
pub(crate) enum ReplyTo {
    Network,
    /// The node that forwarded the request.
    Node(NodeId),
    InProcess(oneshot::Sender<ClientReply>),
}

/// See the module.
pub(crate) struct Service<W: ClusterWorld> {
    context: Arc<NodeContext<W>>,
    admission: Arc<Admission>,
    pub(crate) handlers: Handlers<W>,
    follow_ups: Arc<FollowUps<W>>,
    auditor: audit::Auditor,
}

impl<W: ClusterWorld> Service<W> {
    pub(crate) fn new(
        context: Arc<NodeContext<W>>,
        admission: Arc<Admission>,
        workers: &WorkerStatus<W>,
        migrations: Arc<Migrations>,
    ) -> Self {
        let follow_ups = Arc::new(FollowUps::new(context.clone(), workers.hints.clone()));
        let handlers = Handlers::new(&context, &admission, workers, migrations, follow_ups.clone());
        Self { context, admission, handlers, follow_ups, auditor: audit::Auditor::default() }
    }

    /// Starts a request in its own task, or rejects it at once. Either way the client gets exactly one reply.
    pub(crate) fn submit(
        self: &Arc<Self>,
        (client, request): (ClientId, u64),
        credential: &Credential,
        body: Body,
        reply_to: ReplyTo,
    ) {
        let admitted = self.authorize(credential, body).and_then(|(caller, decoded, timeout_micros)| {
            let slot = self.admission.admit(decoded.class(), &self.context.metrics)?;
            let (timeout, is_forwarded) = (self.context.timeout(timeout_micros), matches!(reply_to, ReplyTo::Node(_)));
            Ok((decoded, Call { caller, client, request, timeout, is_forwarded }, slot))
        });
        let (decoded, call, slot) = match admitted {
            Ok(admitted) => admitted,
            Err(failure) => return self.reply((client, request), failed(&failure), reply_to),
        };
        let action = self.context.access.security.get().and_then(|_| decoded.action());
        let (service, audited) = (self.clone(), action.map(|action| Box::new((call.caller.clone(), action))));
        // A read that the local replica can answer never waits.
        let is_brief = matches!(decoded, Request::Get(_));
        let serving = async move {
            let Response { reply, follow_up } = service.handlers.call(call, decoded).await;
            if let Some(event) = audited.and_then(|audited| service.auditor.event(&audited.0, audited.1, &reply)) {
                service.context.access.audit(|| event);
            }
            service.reply((client, request), reply, reply_to);
            drop(slot);
            if let Some(follow_up) = follow_up {
                service.follow_ups.run(follow_up).await;
            }
        };
        match is_brief {
            true => self.context.world.tasks().spawn_eager("coordinator", serving),
            false => drop(self.context.world.tasks().spawn("coordinator", serving)),
        }
    }

    /// Returns the caller, the request and its timeout in microseconds, if the credential allows the request.
    fn authorize(&self, credential: &Credential, body: Body) -> Result<(Caller, Request, u64), Error> {
        let (access, caller) = (&self.context.access, self.context.authenticate(credential, "request")?);
        let (request, timeout_micros) = Request::decode(body)?;
        request.with_rule(|name, need| access.authorize(&caller, need, name))?;
        if caller.is_anonymous() {
            access.anonymous.fetch_add(1, Ordering::Relaxed);
        }
        Ok((caller, request, timeout_micros))
    }

    /// The memory held by requests in progress and their follow-ups.
    pub(crate) fn memory_bytes(&self) -> usize {
        self.follow_ups.bytes() + self.handlers.data.bytes()
    }

    fn reply(&self, (client, request): (ClientId, u64), reply: ClientReply, reply_to: ReplyTo) {
        // The node that the client called counts a forwarded request.
        if !matches!(reply_to, ReplyTo::Node(_)) {
            self.count(&reply);
        }
        let peer = match reply_to {
            // The receiver is gone if the caller timed out.
            ReplyTo::InProcess(sender) => return drop(sender.send(reply)),
            ReplyTo::Network => Peer::Client(client),
            ReplyTo::Node(node) => Peer::Node(node),
        };
        let (cluster, epoch) = self.context.cluster_and_epoch();
        self.context.world.network().send(peer, wire::encode_in(cluster, request, epoch, Body::ClientReply(reply)));
    }

    fn count(&self, reply: &ClientReply) {
        let context = &self.context;
        let counter = match &reply.failure {
            None => &context.metrics.operations_ok,
            Some(failure) if !failure.certainly_not_applied => &context.metrics.operations_unknown,
            Some(_) => &context.metrics.operations_not_applied,
        };
        Metrics::add(counter, 1);
        if let Some(failure) = &reply.failure {
            // The summary is for monitoring, and a reason may quote a key or a value.
            let code = context.access.security.get().map(|_| Error::from_wire(failure.clone()).code.as_str());
            let requests = &self.handlers.monitor.statistics.requests;
            requests.note_failure(code.unwrap_or(&failure.reason), context.world.clock().wall());
        }
    }
}

fn failed(failure: &Error) -> ClientReply {
    ClientReply { failure: Some(failure.to_wire()), ..Default::default() }
}
