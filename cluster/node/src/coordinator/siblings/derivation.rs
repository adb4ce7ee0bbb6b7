//! Writes in keyspaces that keep siblings: one replica builds the new row, and the coordinator replicates it.
//!
//! ```text
//!   put, context n1:5 ─▶ the first replica that accepts it, preferably the local one ─▶ its row with the new value
//!                                                                        ─▶ ReplicaPut to all, like any other write
//! ```
//!
//! After a timeout no other replica is tried: the first may have applied the write, and the value would appear twice. A client that
//! later read and replaced one copy would see the other come back. For the same reason, an update is retried in a newer epoch only if it
//! was certainly not applied, or on the same replica, which recognizes the retry.
//!
//! If an inquiry shows that the update or its reply was lost, the replica's row decides: it either has the update, or the update is sent
//! again under its old number, which a replica executes only once.

use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, Lane, World, probe};

use crate::coordinator::{Coordinator, Inquiries, Level, StampedWrite};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};
use crate::versioning::{ReadRow, Row, VersionVector};
use crate::wire::{ReplicaGet, ReplicaUpdate};
use crate::world::NodeId;

/// An update waits for this fraction of its timeout before the first inquiry.
const SILENCES_IN_TIMEOUT: u32 = 8;

/// Why a write was not begun.
pub(crate) struct NotBegun {
    pub(crate) failure: Error,
    /// A newer epoch reported by a replica, in which the write is retried.
    pub(crate) newer_epoch: Option<u64>,
    /// A replica that may have applied the update. No other may be asked.
    pub(crate) pinned: Option<NodeId>,
}

impl From<Error> for NotBegun {
    fn from(failure: Error) -> Self {
        Self { failure, newer_epoch: None, pinned: None }
    }
}

impl Coordinator {
    /// The hybrid time of a new write. It is kept across epochs, so that a replica recognizes a retry. A fast clock is corrected:
    /// the other replicas would refuse the key's row until its time had come.
    pub(crate) async fn time_of_update(&self, key: &[u8], level: Level, deadline: Instant) -> Result<u64, Error> {
        if self.replicas(key, level).is_ok_and(|(replicas, required)| self.needs_known_clock(&replicas, required)) {
            self.estimate_clock(deadline).await?;
        }
        Ok(self.stamp_at(|| self.time_not_ahead(), None)?.time)
    }

    /// Replaces the siblings covered by the client's context on one replica (`None` deletes). The result is not yet replicated.
    pub(crate) async fn begin_update(
        &self,
        key: Bytes,
        value: Option<Bytes>,
        (knowing, time, pinned): (Bytes, u64, Option<NodeId>),
        level: Level,
        timeout: Duration,
    ) -> Result<StampedWrite, NotBegun> {
        let started = self.world.clock().now();
        let (replicas, _) = self.replicas(&key, level)?;
        let is_candidate = |node: &NodeId| pinned.map_or(!self.gone.has(*node), |pinned| *node == pinned);
        let mut candidates: Vec<NodeId> = replicas.iter().copied().filter(is_candidate).collect();
        // The failure detector takes seconds, during which every write would time out on a dead replica. The keys are cached
        // because replies arrive during the sort.
        candidates.sort_by_cached_key(|node| {
            (self.flow().slow_nodes.has(*node), *node != self.node, self.last_replies.is_silent_among(*node, &replicas))
        });
        let mut refused = Vec::new();
        let mut invalid = None;
        let mut cause = None;
        for node in candidates {
            let update = ReplicaUpdate { key: key.clone(), knowing: knowing.clone(), value: value.clone(), time };
            let left = (started + timeout).saturating_since(self.world.clock().now());
            let Some(reply) = self.update_on(node, update, left).await else {
                self.last_replies.forget(node);
                let reason =
                    format!("timed out waiting for {node}; read the key to find out whether the write was applied");
                return Err(Error::unknown(ErrorCode::Timeout, reason).into());
            };
            if reply.newer_epoch > self.placement.epoch() {
                let reason = format!("the coordinator has not received epoch {} yet", reply.newer_epoch);
                let failure = Error::not_applied(ErrorCode::Unavailable, reason).unknown_if(pinned.is_some());
                return Err(NotBegun { failure, newer_epoch: Some(reply.newer_epoch), pinned });
            }
            if let Some(failure) = reply.refused {
                if failure.is_unknown() && failure.code == ErrorCode::CorruptData {
                    // As for any other write, one replica's damage does not mean that the key needs repair.
                    let reason =
                        format!("{node}: {}; an earlier copy of the write may have been applied", failure.message);
                    return Err(Error::unknown(ErrorCode::Unavailable, reason).into());
                }
                if failure.is_unknown() {
                    return Err(failure.into());
                }
                refused.push(format!("{node}: {}", failure.message));
                cause = cause.max(failure.cause);
                // Another replica may hold fewer siblings, so the others are still asked.
                invalid = invalid.or(Some(failure).filter(|failure| failure.code.is_caller_error()));
                continue;
            }
            let row = reply.row.unwrap_or_default();
            let stamp =
                Row::decode(row.clone()).map_err(|error| Error::unknown(ErrorCode::Internal, error.to_string()))?.stamp;
            return Ok(StampedWrite { key, row, stamp, level, started, timeout, is_ordered_by_clock: false });
        }
        let reason = if refused.is_empty() { "no replica can be reached".to_string() } else { refused.join("; ") };
        Err(invalid.unwrap_or_else(|| Error::not_applied(ErrorCode::Unavailable, reason).with_cause(cause)).into())
    }

    /// Sends an update to one replica, and waits for the reply; `None` on timeout.
    async fn update_on(&self, node: NodeId, update: ReplicaUpdate, timeout: Duration) -> Option<ReplicaReply> {
        let request = ReplicaRequest::Update(update.clone());
        if node == self.node {
            return self.ask_one(node, &request, timeout).await;
        }
        let clock = self.world.clock();
        let began = clock.now();
        let deadline = began + timeout;
        let silence = timeout / SILENCES_IN_TIMEOUT;
        let mut exchange = self.exchanges.open();
        let mut inquiries = Inquiries::default();
        let mut is_resent = false;
        self.ask(&exchange, &[node], &request, deadline);
        loop {
            let check = clock.now() + self.inquiry_interval(silence, began);
            tokio::select! {
                biased;
                (_, reply) = exchange.reply() => return Some(if is_resent { in_doubt_if_refused(reply) } else { reply }),
                () = clock.sleep_until(deadline.min(check)) => {
                    if check >= deadline {
                        return None;
                    }
                    inquiries.ask(self, node, exchange.number(), Lane::Request);
                    continue;
                }
                _ = inquiries.lost() => {}
            }
            let patience = silence.min(deadline.saturating_since(clock.now()));
            match Box::pin(self.look_for_update(node, &update, patience)).await {
                Some(Sought::Applied(row)) => {
                    probe("siblings: a row replaces a lost reply");
                    return Some(ReplicaReply { row: Some(row), ..ReplicaReply::default() });
                }
                Some(Sought::Missing) => {
                    probe("siblings: a lost update is sent again");
                    Metrics::add(&self.metrics.requests_resent, 1);
                    is_resent = true;
                    self.ask(&exchange, &[node], &request, deadline);
                }
                None => {}
            }
        }
    }

    /// Reads a replica's row to learn the outcome of an update; `None` if that leaves it open.
    async fn look_for_update(&self, node: NodeId, update: &ReplicaUpdate, patience: Duration) -> Option<Sought> {
        let get = ReplicaRequest::Get(ReplicaGet { key: update.key.clone() });
        let reply = self.ask_one(node, &get, patience).await?;
        if reply.refused.is_some() || reply.needed_bytes > 0 || reply.newer_epoch > self.placement.epoch() {
            return None;
        }
        let Some(row) = reply.row else { return Some(Sought::Missing) };
        let siblings = ReadRow::decode(row.clone()).ok()?.siblings?;
        let knowing = VersionVector::decode(update.knowing.clone()).ok()?;
        let is_applied = siblings.shows_update(&knowing, update.value.as_ref(), (node, update.time))?;
        Some(if is_applied { Sought::Applied(row) } else { Sought::Missing })
    }
}

/// A replica that restarts between two copies of an update may refuse one and apply the other, so no other replica may be asked.
fn in_doubt_if_refused(reply: ReplicaReply) -> ReplicaReply {
    if reply.row.is_some() {
        return reply;
    }
    let reason = "the placement changed during the write; read the key to find out whether it was applied";
    let failure = reply.refused.unwrap_or_else(|| Error::not_applied(ErrorCode::Unavailable, reason));
    ReplicaReply { refused: Some(failure.unknown_if(true)), ..ReplicaReply::default() }
}

/// What a replica's row shows about an update.
enum Sought {
    Applied(Bytes),
    Missing,
}
