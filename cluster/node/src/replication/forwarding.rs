//! At cluster version 3, forwards the requests for a contended linearizable key to its first live replica, which batches them.
//!
//! ```text
//!   n2 is preempted on a key ─▶ its next requests go to n1 ─▶ each reply prolongs that ─▶ no recent reply: n2 proposes again
//! ```
//!
//! A key without contention is never forwarded, so it costs no extra hop and does not depend on one replica. A forwarded request is not
//! forwarded again. A write that gets no reply has an unknown outcome and is not retried here.

use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, World, probe};

use crate::Feature;
use crate::api::{RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest};
use crate::context::{NodeContext, Target};
use crate::outcome::{Error, ErrorCode, Reported};
use crate::world::NodeId;

/// The node to forward to, if any. Older builds do not take forwarded requests.
pub(super) fn proposer(target: &Target, key: &Bytes) -> Option<NodeId> {
    if !target.coordinator.placement().supports(Feature::Forwarding) {
        return None;
    }
    target.coordinator.preferred_proposer(key)
}

/// Runs a command on `proposer`. `None` if it was certainly not applied there, and this node should run it.
pub(super) async fn forward(
    context: &NodeContext,
    target: &Target,
    proposer: NodeId,
    command: &RegisterCommand,
) -> Option<Reported<RegisterReply>> {
    let clock = context.world.clock();
    let is_read = matches!(command.operation, RegisterOperation::Read);
    // A read allows the proposer both phases of a ballot, and then runs here if as much time is left. A ballot without the time to
    // finish would only preempt the proposer.
    let ballot = 2 * target.coordinator.retransmission_timeout(target.timeout);
    let timeout = if is_read && target.timeout >= 2 * ballot { ballot } else { target.timeout };
    let request = RegisterRequest {
        keyspace: target.keyspace.to_string(),
        level: target.level.to_wire(),
        command: command.clone(),
    };
    let started = clock.now();
    let mut completed = context.call_node(proposer, Box::new(request), timeout).await.unwrap_or_else(|| {
        probe("forwarding: the proposer does not answer");
        let reason = format!("timed out waiting for {proposer}, which proposes for this contended key");
        Reported::new(Err(Error::unknown(ErrorCode::Timeout, reason)), None)
    });
    let failure = completed.result.as_ref().err().filter(|failure| !failure.code.is_caller_error());
    // A timeout neither prolongs the forwarding nor ends it: the proposer may only be slow, and competing with it would keep it slow.
    if failure.is_none_or(|it| it.code != ErrorCode::Timeout) {
        target.coordinator.set_contended(&command.key, failure.is_none_or(|it| it.code == ErrorCode::Overloaded));
    }
    if failure.is_some_and(|it| is_read || (!it.is_unknown() && it.code != ErrorCode::Timeout)) {
        probe("forwarding: a failed request is proposed locally");
        return None;
    }
    if let Some(report) = &mut completed.report {
        // This node's clock does not count the time for which its machine was suspended.
        let took = clock.now().saturating_since(started).max(Duration::from_micros(report.took_micros));
        report.took_micros = (target.waited + took).as_micros() as u64;
    }
    Some(completed)
}
