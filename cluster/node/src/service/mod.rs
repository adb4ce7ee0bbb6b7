//! The node's request service. Every client request passes through [`Service::submit`], whether it came over the network or from an
//! in-process front end such as HTTP.
//!
//! ```text
//!   authenticate ─▶ decode ─▶ authorize ─▶ admit ─▶ route to a Handler ─▶ record ─▶ encode ─▶ reply ─▶ follow-up: read repair, hints
//! ```
//!
//! A handler returns a result and never sends a reply. Each owns its state:
//!
//! | handler | requests |
//! |---|---|
//! | `data.rs` | get, put, delete, conditional writes, scans, cells |
//! | `batch.rs` | many gets or puts in one request |
//! | `transactions.rs` | transactions, change feeds |
//! | `monitor.rs`, `system_tables.rs`, `catalog_tables.rs` | status, health, hot keys, system tables |
//! | `admin.rs` | metadata commands, repair, compaction, scrubbing |
//! | `backups.rs` | online backups |
//!
//! `router.rs` says what each request needs, and which handler gets it. `replicas.rs` is the counterpart for requests from other coordinators.

mod admin;
mod audit;
mod batch;
mod catalog_tables;
mod data;
mod follow_up;
mod monitor;
mod names;
mod peer_requests;
mod replicas;
mod router;
mod rules;
mod statistics;
mod system_tables;
mod transactions;
mod weight;
mod worker_status;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use stormglass_world::send_queue::SMALL_BYTES_MAX;
use stormglass_world::{Clock, Delivery, Lane, World, probe};
use tokio::sync::oneshot;

use self::follow_up::FollowUps;
pub(crate) use self::replicas::ReplicaService;
use self::router::Handlers;
use self::statistics::Started;
pub(crate) use self::worker_status::WorkerStatus;
use crate::access::{Caller, Origin, TraceId};
use crate::api::{Reply, Request};
use crate::context::{Call, NodeContext, Outcome, lane_of};
use crate::flow::{Admission, Ending, InProgress, SLOW_MIN};
use crate::kinds::documents::Migrations;
use crate::message::{self, Header, Message};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode, Reported};
use crate::world::network::Reservation;
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

/// A request as it arrives.
pub(crate) enum Incoming {
    /// From this process, with its timeout in microseconds.
    Decoded(Request, u64),
    Encoded(message::Call),
    /// A client sent another type of message.
    NotARequest,
}

/// Where a reply goes.
pub(crate) enum ReplyTo {
    /// With the request's share of the receive budget, which the reply releases.
    Client(Reservation),
    /// With the epoch in which it has sent the request.
    Node {
        node: NodeId,
        epoch: u64,
        _working: InProgress,
    },
    InProcess(oneshot::Sender<Reported<Reply>>),
}

/// See the module.
pub(crate) struct Service {
    context: Arc<NodeContext>,
    admission: Arc<Admission>,
    pub(crate) handlers: Handlers,
    follow_ups: Arc<FollowUps>,
    auditor: audit::Auditor,
}

impl Service {
    pub(crate) fn new(
        context: Arc<NodeContext>,
        admission: Arc<Admission>,
        workers: &WorkerStatus,
        migrations: Arc<Migrations>,
    ) -> Self {
        let follow_ups = FollowUps::new(context.clone(), workers.hints.clone());
        let handlers = Handlers::new(&context, &admission, workers, migrations, follow_ups.clone());
        Self { context, admission, handlers, follow_ups, auditor: audit::Auditor::default() }
    }

    /// Starts a request in its own task, or rejects it at once. Either way the client gets exactly one reply.
    pub(crate) fn submit(
        self: &Arc<Self>,
        (client, request): (ClientId, u64),
        origin: &Origin,
        incoming: Incoming,
        reply_to: ReplyTo,
    ) {
        let is_forwarded = matches!(reply_to, ReplyTo::Node { .. });
        let sender_epoch = if let ReplyTo::Node { epoch, .. } = reply_to { epoch } else { 0 };
        let trace_id = origin.trace_id.unwrap_or(TraceId::new(client.0, request));
        let mut started = None;
        let mut intercepted = None;
        let admitted = self.decode(origin, incoming).and_then(|(caller, decoded, timeout_micros)| {
            // The node that the client called counts a forwarded request.
            started =
                (!is_forwarded).then(|| self.handlers.monitor.statistics.begin(&self.context, &decoded, trace_id));
            let timeout = self.context.timeout(timeout_micros);
            if let Some(interceptor) = self.context.interceptor.get() {
                intercepted = Some(interceptor.begin(&decoded, (!is_forwarded).then_some(client), timeout));
            }
            self.authorize(&caller, &decoded)?;
            if !is_forwarded {
                rules::check_no_internal_keyspace(&decoded)?;
            }
            let slot = self.admission.admit(rules::class(&decoded), weight::bytes(&decoded), &self.context.metrics)?;
            Ok((decoded, Call { caller, client, request, trace_id, timeout, is_forwarded, sender_epoch }, slot))
        });
        let (decoded, call, slot) = match admitted {
            Ok(admitted) => admitted,
            Err(error) => {
                started.into_iter().for_each(|started| started.refuse(&error));
                if let Some(intercepted) = intercepted {
                    intercepted.end(Err(&error));
                }
                return self.reply((client, request), Reported::new(Err(error), None), reply_to, Lane::Reply);
            }
        };
        let action = audit::action(&decoded);
        let lane = lane_of(decoded.kind(), Lane::Reply);
        let service = self.clone();
        let audited = action.map(|action| Box::new((call.caller.clone(), action)));
        // A read that the local replica can answer never waits.
        let is_brief = matches!(decoded, Request::Get(_));
        let serving = async move {
            let began = service.context.world.clock().now();
            let Outcome { completed: reply, follow_up } = 'handled: {
                if let Some(substitute) = intercepted.as_mut().and_then(|request| request.substitute()) {
                    break 'handled Outcome::of(substitute);
                }
                service.execute(call, decoded, started.as_mut()).await
            };
            if let Some(intercepted) = intercepted {
                intercepted.end(reply.result.as_ref());
            }
            if let Some(event) =
                audited.and_then(|audited| service.auditor.event(&audited.0, audited.1, reply.result.as_ref().err()))
            {
                audit::record(&service.context, event, trace_id);
            }
            if let Some(started) = started {
                service.handlers.monitor.statistics.end(&service.context, (started, began), &reply);
            }
            service.reply((client, request), reply, reply_to, lane);
            drop(slot);
            if let Some(follow_up) = follow_up {
                service.follow_ups.run(follow_up).await;
            }
        };
        let world = &self.context.world;
        if is_brief {
            world.spawn_brief_request("coordinator", serving)
        } else {
            world.spawn_request("coordinator", serving)
        }
    }

    /// Runs a request once its class has room.
    async fn execute(&self, mut call: Call, request: Request, started: Option<&mut Started>) -> Outcome<Reply> {
        let NodeContext { flow, metrics, world, .. } = &*self.context;
        let arrived = world.clock().now();
        // The wait for the confirmation of a restarted node's disk is no sign of load.
        let is_starting = self.context.coordinator().replica().epochs().awaits_group(arrived);
        let mut pass = None;
        if let Some(work) = weight::work(&self.context, &request, &call) {
            pass = flow.gate.try_enter(work, arrived);
            if pass.is_none() {
                Metrics::add(&metrics.requests_queued, 1);
                if is_starting {
                    Box::pin(self.await_confirmation(work.timeout / 2)).await;
                }
                pass = Box::pin(flow.gate.enter(work, world.clock())).await;
            }
            let Some(pass) = &pass else {
                self.context.group.note_refusal(work.timeout, self.context.db().stalled_for());
                return Outcome::of(Err(self.shed()));
            };
            let queued = pass.began.saturating_since(arrived);
            call.timeout = call.timeout.saturating_sub(queued);
            if let Some(started) = started {
                started.queued_micros = queued.as_micros() as u64;
            }
        }
        let is_metadata = matches!(request, Request::Metadata(_));
        let late_replies = metrics.replies_late.load(Ordering::Relaxed);
        let mut outcome = self.handlers.call(call, request).await;
        // Whatever makes a report has just read the clock for it.
        let now = if outcome.completed.report.is_some() { world.clock().now() } else { world.clock().read_again() };
        let is_slow = now.saturating_since(arrived) >= SLOW_MIN;
        if is_slow && is_metadata {
            flow.slow_nodes.note_slow_metadata_request(now);
        } else if is_slow && pass.is_some() {
            flow.slow_nodes.note_slow_request(now);
        }
        if let Some(pass) = pass {
            let ending = match &outcome.completed.result {
                _ if is_starting => Ending::Failed,
                Ok(_) if now.saturating_since(pass.began) >= SLOW_MIN && self.is_congested() => Ending::Delayed,
                Ok(_) => Ending::Succeeded,
                Err(error) if error.code != ErrorCode::Timeout || error.cause == Some(Cause::Contention) => {
                    Ending::Failed
                }
                Err(_) if metrics.replies_late.load(Ordering::Relaxed) > late_replies => Ending::TooSlow,
                Err(_) => Ending::Unanswered,
            };
            if ending == Ending::Delayed {
                self.context.group.note_full_links();
            }
            if let Some(report) = &mut outcome.completed.report {
                report.took_micros += pass.began.saturating_since(arrived).as_micros() as u64;
            }
            pass.end(ending, now);
        }
        outcome
    }

    async fn await_confirmation(&self, patience: Duration) {
        probe("admission: a request waits for the confirmation of the disk");
        let coordinator = self.context.coordinator();
        tokio::select! {
            biased;
            // The other replicas may serve a request that this one refuses.
            _ = coordinator.replica().enter() => {}
            () = self.context.sleep(patience) => {}
        }
    }

    fn is_congested(&self) -> bool {
        let coordinator = self.context.coordinator();
        coordinator.is_congested(coordinator.placement().members())
    }

    fn shed(&self) -> Error {
        probe("admission: a request is refused");
        Metrics::add(&self.context.metrics.requests_shed, 1);
        Metrics::add(&self.context.metrics.client_overloaded, 1);
        let reason = "the cluster is overloaded; try again later";
        Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Saturation)
    }

    /// Returns the caller, the request and its timeout in microseconds, if the credential is valid.
    fn decode(&self, origin: &Origin, incoming: Incoming) -> Result<(Caller, Request, u64), Error> {
        let caller = self.context.authenticate(origin, "request")?;
        let (request, timeout_micros) = match incoming {
            Incoming::Decoded(request, timeout_micros) => (request, timeout_micros),
            Incoming::Encoded(encoded) => Request::decode(encoded)?,
            Incoming::NotARequest => return Err(Error::invalid_request("this message type is not a client request")),
        };
        Ok((caller, request, timeout_micros))
    }

    fn authorize(&self, caller: &Caller, request: &Request) -> Result<(), Error> {
        let access = &self.context.access;
        rules::with_rule(request, |name, need| access.authorize(caller, need, name))?;
        rules::item_needs(request).try_for_each(|need| access.authorize(caller, need, "transact"))?;
        if caller.is_anonymous() {
            access.anonymous.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }

    fn reply(&self, (client, request): (ClientId, u64), reply: Reported<Reply>, reply_to: ReplyTo, lane: Lane) {
        // The node that the client called counts a forwarded request.
        if !matches!(reply_to, ReplyTo::Node { .. }) {
            self.count(reply.result.as_ref().err());
        }
        let peer = match reply_to {
            // The receiver is gone if the caller timed out.
            ReplyTo::InProcess(sender) => return drop(sender.send(reply)),
            ReplyTo::Client(_held) => Peer::Client(client),
            ReplyTo::Node { node, .. } => Peer::Node(node),
        };
        let sender = if matches!(peer, Peer::Node(_)) { self.context.sender_state() } else { None };
        let header = Header::new(request, self.context.cluster_and_epoch()).with_sender(sender);
        let frame = Message::Reply(Reply::encode(reply)).encode(header);
        let mut delivery = Delivery::new(lane);
        if frame.len() > SMALL_BYTES_MAX && matches!(peer, Peer::Client(_)) {
            delivery.reservation = Some(Reservation::new(self.context.flow.budgets.replies.overdraw(frame.len())));
        }
        self.context.world.network().send_with(peer, frame, delivery);
    }

    fn count(&self, error: Option<&Error>) {
        let context = &self.context;
        let counter = match error {
            None => &context.metrics.operations_ok,
            Some(error) if error.is_unknown() => &context.metrics.operations_unknown,
            Some(_) => &context.metrics.operations_not_applied,
        };
        Metrics::add(counter, 1);
        if let Some(error) = error {
            // The summary is for monitoring, and a message may quote a key or a value.
            let summary =
                if context.access.security.get().is_some() { error.code.to_string() } else { error.to_reason() };
            self.handlers.monitor.statistics.requests.note_failure(&summary, context.world.clock().wall());
        }
    }
}
