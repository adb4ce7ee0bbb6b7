//! Sends a linearizable write to another node when the first has died, without applying it twice.
//!
//! ```text
//!   a request number of the pool's own ─▶ the key's row keeps a receipt (`versioning/receipts.rs`)
//!   the node cannot use that number ────▶ an idempotency key of the pool's own
//! ```
//!
//! The second way is needed for a write that takes a claim, and when this machine's clock is wrong.

use std::sync::atomic::Ordering;
use std::time::Duration;

use stormglass_model::outcome::{Error, ErrorCode, Reported};
use stormglass_model::versioning::{RequestId, Stamp};
use stormglass_protocol::api::{self, RegisterReply, RegisterRequest};
use stormglass_world::{Clock, NodeId, World, probe};

use super::{ATTEMPTS_MAX, Pool, unreachable};

/// Added to a deadline for the difference between this clock and the cluster's.
const CLOCK_SLACK: Duration = Duration::from_secs(1);

impl Pool {
    /// Whether the keyspace is known to be linearizable, in a cluster that takes request numbers from clients.
    pub(crate) fn numbers_writes(&self, keyspace: &str) -> bool {
        self.0.routes.load().numbers_writes(keyspace)
    }

    pub(crate) fn forget_routes(&self) {
        self.0.is_outdated.store(true, Ordering::Relaxed);
    }

    /// Like `execute`, for a write without an idempotency key.
    pub(super) async fn execute_numbered(
        &self,
        mut request: RegisterRequest,
        timeout: Duration,
        asked: &mut NodeId,
    ) -> Reported<api::Reply> {
        let shared = &*self.0;
        let clock = shared.world.clock();
        let end = clock.now() + timeout;
        let wall = clock.wall().micros.saturating_add_signed(shared.clock_offset_micros.load(Ordering::Relaxed));
        let deadline = Stamp::time_of_wall(wall.saturating_add((timeout + CLOCK_SLACK).as_micros() as u64));
        let key = request.command.key.clone();
        let mut numbered = shared.numbers.next(&key, deadline);
        let mut tried = Vec::new();
        let mut attempt = 0;
        let mut completed = Reported::new(Err(unreachable()), None);
        let mut silent = None;
        loop {
            let chosen = shared.choose(&request.keyspace, Some(&key), &tried);
            let left = end.saturating_since(clock.now());
            let Some(node) = chosen.or_else(|| silent.take()).filter(|_| !left.is_zero()) else { break };
            *asked = node;
            request.command.id = Some(RequestId { attempt, ..numbered.id });
            let encoded = api::Request::from(Box::new(request.clone())).encode(left.as_micros() as u64);
            let may_leave = chosen.is_some() && tried.len() + 1 < ATTEMPTS_MAX;
            let reply = shared.call(node, api::Kind::Register, &encoded, shared.send_by(left), may_leave, true).await;
            silent = reply.is_none().then_some(node);
            // The next attempt replaces this result, unless the time is up.
            let no_reply = Error::unknown(ErrorCode::Timeout, format!("timed out: {node} has stopped responding"));
            completed = reply.unwrap_or(Reported::new(Err(no_reply), None));
            // Only a ballot can void an earlier attempt, and an error may come before it.
            completed.result = completed.result.map_err(|error| error.unknown_if(attempt > 0));
            match &completed.result {
                Ok(api::Reply::Register(RegisterReply::NeedsTransaction(time))) => {
                    probe("pool: a write is sent again with an idempotency key");
                    let cluster = Stamp { time: *time, node }.wall_micros() as i64;
                    shared
                        .clock_offset_micros
                        .store(cluster.saturating_sub(clock.wall().micros as i64), Ordering::Relaxed);
                    let key = format!("pool {:016x} {}", numbered.id.origin, numbered.id.number);
                    (request.command.id, request.command.idempotency_key) = (None, Some(key.into()));
                    let left = (end.saturating_since(clock.now()).as_micros() as u64).max(1);
                    return self.execute_as_given(api::Kind::Register, Box::new(request).into(), left, asked).await;
                }
                Err(error) if silent.is_some() || (super::may_fail_over(error, true) && error.is_unknown()) => {
                    probe("pool: a write in doubt is sent again");
                    attempt += RequestId::ATTEMPTS_OF_NODE;
                }
                // A number that was declined is never used again.
                Err(error) if super::may_fail_over(error, true) => numbered = shared.numbers.next(&key, deadline),
                _ => break,
            }
            tried.push(node);
        }
        completed
    }
}
