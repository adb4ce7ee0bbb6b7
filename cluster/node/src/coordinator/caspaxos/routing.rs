//! Takes a linearizable request to the proposer of its partition, and to the next one if that fails.
//!
//! ```text
//!   attempt 0 ─▶ n1 ─▶ no reply, and n1 is not working ──▶ attempt 1 ─▶ n1
//!                      no reply, nor to a probe ─────────▶ attempt 1 ─▶ n2, which claims the partition ─▶ ... ─▶ this node
//! ```
//!
//! Receipts make a write apply once, however many attempts are under way (`versioning/receipts.rs`). Any attempt may report that it was
//! applied. Only the latest may report that it was not, because only that one has voided all others.
//!
//! A read first asks the replicas itself, and goes to the proposer only if they disagree.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, Lane, World, probe};

use super::liveness::until_dead;
use super::{Role, execute_as, look};
use crate::api::{RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest};
use crate::context::{NodeContext, Outcome, Sent, Target};
use crate::coordinator::{Coordinator, Inquiries};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::rpc::Numbered;
use crate::versioning::RequestId;
use crate::world::NodeId;

/// The longest interval between checks for a sign of life. A dead proposer is given up after two or three.
const CHECK_INTERVAL_MAX: Duration = Duration::from_millis(300);

/// How long after the deadline to wait for the proposer's own timeout, which names the replicas and may know that nothing was applied.
const GRACE_MAX: Duration = Duration::from_millis(50);

/// A request with its attempts on other nodes.
struct Routed<'a> {
    context: &'a NodeContext,
    target: &'a Target,
    command: &'a RegisterCommand,
    started: Instant,
    /// Of the first attempt through this node. `None` for a read, and for upkeep.
    id: Option<RequestId>,
    /// The attempts that may have been applied, with the time at which each was sent. The last is the latest.
    attempts: Vec<(Option<Sent<Box<RegisterRequest>>>, Instant)>,
}

/// What the caller knows of a key's past.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::coordinator) enum KeyAge {
    Any,
    /// It is unique, and this is the first request that names it.
    New,
}

/// What interrupts the wait for a proposer.
#[derive(PartialEq, Eq)]
enum Event {
    Dead,
    Lost,
    Check,
}

/// What to do after trying one proposer.
enum Next {
    Reply(Reported<RegisterReply>),
    OtherProposer,
    /// The proposer works, but cannot take this request.
    Here,
}

/// Runs a command that a client sent to this node.
pub(in crate::coordinator) async fn route(
    context: &NodeContext,
    target: &Target,
    command: &RegisterCommand,
    age: KeyAge,
) -> Outcome<RegisterReply> {
    let coordinator = &target.coordinator;
    let started = context.world.clock().now();
    let is_read = matches!(command.operation, RegisterOperation::Read) && command.staging.is_none();
    let mut proposer = coordinator.remote_proposer(&command.key, &[]);
    // A scan has just seen the replicas disagree.
    if is_read && proposer.is_some() && !command.is_for_scan && may_look(coordinator, &command.key) {
        if let Some(outcome) = look(context, target, command).await {
            return outcome;
        }
        coordinator.set_contended(&command.key, true);
    }
    let needs_number = command.id.is_none() && (command.is_write() || command.staging.is_some());
    let numbered: Option<Numbered> = needs_number.then(|| coordinator.number_write(&command.key, target.timeout, 0));
    let id = command.id.or(numbered.as_ref().map(|numbered| numbered.id));
    let mut routed = Routed { context, target, command, started, id, attempts: Vec::new() };
    let is_new_key = age == KeyAge::New && proposer.is_none();
    let mut failed = Vec::new();
    if let Some(node) = proposer.filter(|_| context.world.buggify().fires("a request goes to another proposer")) {
        failed.push(node);
        proposer = coordinator.remote_proposer(&routed.command.key, &failed);
    }
    while let Some(node) = proposer {
        match routed.try_proposer(node).await {
            Next::Reply(completed) => return routed.outcome(completed),
            Next::Here => break,
            Next::OtherProposer => {
                probe("forwarding: a request goes to the next proposer");
                failed.push(node);
                proposer = coordinator.remote_proposer(&routed.command.key, &failed);
            }
        }
    }
    let command = routed.next_attempt();
    let mut target = target.clone();
    target.spend(context.world.clock().now().saturating_since(started));
    let role = Role { may_lead: proposer.is_none(), is_coordinator: needs_number, is_new_key };
    let outcome = execute_as(context, &target, command, role).await;
    routed.check(&outcome.completed.result);
    outcome
}

/// A node without the row would get it from several replicas, with its outbox. The proposer returns only the value.
fn may_look(coordinator: &Coordinator, key: &Bytes) -> bool {
    let placement = coordinator.placement();
    let is_costly = coordinator.flow().row_sizes.are_large(placement.keyspace())
        && !placement.replicas(placement.partition_of(key)).contains(&coordinator.node());
    !is_costly && !coordinator.is_contended(key)
}

impl Routed<'_> {
    fn next_attempt(&self) -> RegisterCommand {
        let attempt = self.attempts.len() as u32;
        let id = self.id.map(|id| RequestId { attempt: id.attempt.saturating_add(attempt), ..id });
        // A proposer that has yet to learn of a truncation would take the name for the old keyspace.
        let keyspace_id = Some(self.target.coordinator.placement().keyspace());
        RegisterCommand { id, keyspace_id, ..self.command.clone() }
    }

    fn send(&mut self, node: NodeId, now: Instant) {
        let Target { keyspace, level, timeout, .. } = self.target;
        let request =
            RegisterRequest { keyspace: keyspace.to_string(), level: level.to_wire(), command: self.next_attempt() };
        let left = (self.started + *timeout).saturating_since(now);
        self.attempts.push((Some(self.context.send_to_node(node, Box::new(request), left)), now));
    }

    async fn try_proposer(&mut self, node: NodeId) -> Next {
        let clock = self.context.world.clock();
        let coordinator = &self.target.coordinator;
        let began = clock.now();
        let timeout = self.target.timeout;
        let deadline = self.started + timeout;
        let patience = coordinator.forwarding_timeout(timeout);
        let interval = if coordinator.knows_latency() { patience.min(CHECK_INTERVAL_MAX) } else { CHECK_INTERVAL_MAX };
        let mut check = began + coordinator.inquiry_interval(patience, began);
        let mut inquiries = Inquiries::default();
        let mut dead = pin!(until_dead(coordinator, node, &self.command.key, interval));
        coordinator.note_forwarding(node);
        self.send(node, began);
        if self.context.world.buggify().fires_one_in(2, "a write is forwarded twice at once") {
            self.send(node, began);
        }
        loop {
            let event = tokio::select! {
                biased;
                (attempt, completed) = first_reply(&mut self.attempts) => match self.on_reply(node, attempt, completed) {
                    Some(next) => return next,
                    None => continue,
                },
                () = &mut dead => Event::Dead,
                _ = inquiries.lost() => Event::Lost,
                () = clock.sleep_until(check.min(deadline)) => Event::Check,
            };
            let now = clock.now();
            // An error, in contrast, may concern only this request, and is no reason to displace the proposer.
            let is_overdue = now.saturating_since(began) >= timeout / 2;
            let has_failed = event == Event::Dead || (is_overdue && coordinator.is_stuck(node));
            if has_failed {
                coordinator.suspect(node);
            }
            if now >= deadline {
                // The proposer's timeout began a trip later, and its reply needs another.
                let grace = (timeout / 32).max(coordinator.usual_round_trip()).min(GRACE_MAX);
                return Box::pin(self.await_last_reply(node, deadline + grace)).await;
            }
            // The first request that finds a proposer stuck resets that evidence, so the others follow its suspicion.
            if has_failed || coordinator.gone().has(node) || (is_overdue && coordinator.is_avoided(node)) {
                return Next::OtherProposer;
            }
            if event == Event::Lost {
                probe("forwarding: a request is sent again");
                Metrics::add(&self.context.metrics.requests_resent, 1);
                self.send(node, now);
            } else if let Some((Some(sent), _)) = self.attempts.last() {
                inquiries.ask(coordinator, node, sent.number(), Lane::Request);
            }
            check = now + coordinator.inquiry_interval(patience, began);
        }
    }

    async fn await_last_reply(&mut self, node: NodeId, until: Instant) -> Next {
        loop {
            let (attempt, completed) = tokio::select! {
                biased;
                reply = first_reply(&mut self.attempts) => reply,
                () = self.context.world.clock().sleep_until(until) => break,
            };
            if let Some(next) = self.on_reply(node, attempt, completed) {
                return next;
            }
        }
        let reason = format!("timed out waiting for {node}, which proposes for this key");
        Next::Reply(Reported::new(Err(Error::unknown(ErrorCode::Timeout, reason)), None))
    }

    /// `None` to keep waiting.
    fn on_reply(&mut self, node: NodeId, attempt: usize, mut completed: Reported<RegisterReply>) -> Option<Next> {
        if let Some(report) = &mut completed.report {
            // The proposer has counted only its own attempt.
            report.took_micros += self.attempts[attempt].1.saturating_since(self.started).as_micros() as u64;
        }
        let is_latest = attempt + 1 == self.attempts.len();
        let is_read = self.id.is_none();
        let failure = match &completed.result {
            Ok(reply) if is_latest || is_read || reply.is_applied() => {
                let took = self.context.world.clock().now().saturating_since(self.attempts[attempt].1);
                self.target.coordinator.note_forwarded(took);
                if is_latest {
                    self.target.coordinator.note_answered(node);
                }
                return Some(Next::Reply(completed));
            }
            Err(failure) if is_latest => failure.clone(),
            _ => return None,
        };
        // An error may have been raised before the proposal, and then voids no other attempt.
        let is_repeated = self.attempts.len() > 1 || self.id.is_some_and(|id| id.attempt > 0);
        let may_have_applied = !is_read && (failure.is_unknown() || is_repeated);
        if !failure.is_unknown() && self.attempts.len() == 1 {
            self.attempts.clear();
        }
        Some(match failure.code {
            ErrorCode::Timeout => {
                Next::Reply(Reported::new(Err(failure.unknown_if(may_have_applied)), completed.report))
            }
            code if code.is_caller_error() || matches!(code, ErrorCode::Overloaded | ErrorCode::Conflict) => {
                self.target.coordinator.note_answered(node);
                if may_have_applied { Next::Here } else { Next::Reply(completed) }
            }
            ErrorCode::ClockSkew => Next::Here,
            _ => Next::OtherProposer,
        })
    }

    fn outcome(&self, mut completed: Reported<RegisterReply>) -> Outcome<RegisterReply> {
        if let Some(report) = &mut completed.report {
            // This node's clock does not count the time for which its machine was suspended.
            let took = self.context.world.clock().now().saturating_since(self.started);
            let took = took.max(Duration::from_micros(report.took_micros));
            report.took_micros = (self.target.waited + took).as_micros() as u64;
            report.coordinator = self.target.coordinator.node();
        }
        self.check(&completed.result);
        Outcome { completed, follow_up: None }
    }

    /// In a simulation, holds the cluster to a result that says "not applied".
    fn check(&self, result: &Result<RegisterReply, Error>) {
        let is_declined = match result {
            Ok(reply) => !reply.is_applied(),
            Err(failure) => !failure.is_unknown(),
        };
        if let Some(id) = self.id.filter(|_| is_declined) {
            self.target.coordinator.replica().check_declined(&self.command.key, &id);
        }
    }
}

/// The next reply to any attempt. Each has at most one.
async fn first_reply(
    attempts: &mut [(Option<Sent<Box<RegisterRequest>>>, Instant)],
) -> (usize, Reported<RegisterReply>) {
    poll_fn(|context| {
        for (attempt, (sent, _)) in attempts.iter_mut().enumerate() {
            if let Some(Poll::Ready(completed)) = sent.as_mut().map(|sent| sent.poll_reply(context)) {
                *sent = None;
                return Poll::Ready((attempt, completed));
            }
        }
        Poll::Pending
    })
    .await
}
