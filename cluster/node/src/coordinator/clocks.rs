//! Checks this node's clock before it issues a stamp. Quorum consistency depends on it, so a quorum write waits until a majority has
//! confirmed the clock. Every reply carries a clock sample; the node sends probes only when its samples are stale.
//!
//! ```text
//!   agrees with the majority      the write proceeds       unknown: no recent samples, or the wall clock has jumped
//!   disagrees with the majority   rejected, not applied        ─▶ probe all other nodes, then decide
//! ```

use std::sync::PoisonError;
use std::time::Duration;

use engine::world::{Clock, Instant, WallTime};

use super::{Coordinator, Failure, FailureKind};
use crate::outcome::ErrorCode;
use crate::versioning::{Expires, Stamp, Standing, has_expired};
use crate::wire::{self, Body, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

/// The interval after which an unanswered probe is resent.
const PATIENCE: Duration = Duration::from_millis(250);

/// How long background work waits for the clock check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(1);

/// The longest that a proposer waits for a probe.
const A_MOMENT: Duration = Duration::from_millis(50);

impl<W: ClusterWorld> Coordinator<W> {
    /// Fails if this node's clock disagrees with the majority.
    pub(super) fn check_clock(&self) -> Result<(), Failure> {
        if self.standing() == Standing::OutOfStep { Err(self.out_of_step()) } else { Ok(()) }
    }

    /// Like `check_clock`, but first waits for enough samples.
    pub(super) async fn know_clock(&self, deadline: Instant) -> Result<(), Failure> {
        match self.standing() {
            Standing::InStep => Ok(()),
            Standing::OutOfStep => Err(self.out_of_step()),
            Standing::Unknown => {
                // Boxed to keep the future of every write small.
                Box::pin(self.probe_clocks(deadline)).await?;
                self.check_clock()
            }
        }
    }

    fn out_of_step(&self) -> Failure {
        let reason = format!(
            "the clock of {} differs from most other nodes by more than half of max_clock_offset; use another \
             node, and correct this node's clock",
            self.node
        );
        Failure::not_applied(FailureKind::Refused, reason).with_code(ErrorCode::ClockSkew)
    }

    /// Whether this node's clock agrees with the majority.
    pub(crate) async fn knows_time(&self) -> bool {
        let clock = self.world.clock();
        self.placement.members().len() == 1 || self.know_clock(clock.now() + CHECK_TIMEOUT).await.is_ok()
    }

    /// A ballot above `ahead`. It only has to exceed earlier promises, so clock skew never blocks a proposal. A known skew is corrected
    /// anyway, because tombstone GC and repair rely on these stamps.
    pub(super) async fn ballot(&self, ahead: Option<Stamp>, deadline: Instant) -> Stamp {
        self.refresh_clocks(deadline).await;
        self.ballot_above(ahead)
    }

    /// Probes the other clocks briefly if too few are known.
    pub(crate) async fn refresh_clocks(&self, deadline: Instant) {
        if self.standing() == Standing::Unknown {
            // There may be a replica quorum even if too few nodes are up to check the clock.
            let until = deadline.min(self.world.clock().now() + A_MOMENT);
            drop(Box::pin(self.probe_clocks(until)).await);
        }
    }

    /// A ballot above `ahead`, based on the existing clock samples.
    pub(super) fn ballot_above(&self, ahead: Option<Stamp>) -> Stamp {
        let wall = self.time_of_most();
        // Acceptors refuse ballots below their GC watermark.
        let above = ahead.map_or(0, |ahead| ahead.time.saturating_add(1)).max(self.replica.floors().highest());
        Stamp { time: Stamp::time_of_wall(wall.micros).max(above), node: self.node }
    }

    /// The estimated wall time of the majority. With a stopped local clock, nothing would expire.
    pub(crate) fn time_of_most(&self) -> WallTime {
        let (now, wall) = (self.world.clock().now(), self.world.clock().wall());
        self.watch.lock().unwrap_or_else(PoisonError::into_inner).as_most_say(now, wall)
    }

    /// Whether a value has expired. That always holds below the key's GC watermark, where other replicas may have purged it.
    pub(crate) fn has_expired(&self, key: &[u8], expires: Expires) -> bool {
        has_expired(expires, || {
            let floor = self.replica.floors().of((self.placement.keyspace(), self.placement.partition_of(key)));
            let watermark = Stamp { time: floor.closed, node: self.node };
            self.time_of_most().max(WallTime { micros: watermark.wall_micros() })
        })
    }

    async fn probe_clocks(&self, deadline: Instant) -> Result<(), Failure> {
        let others: Vec<NodeId> =
            self.placement.members().iter().copied().filter(|member| *member != self.node).collect();
        let clock = self.world.clock();
        // All waiters share one probe.
        let _probing = tokio::select! {
            biased;
            probing = self.probing.lock() => probing,
            () = clock.sleep_until(deadline) => return Err(self.unheard()),
        };
        while self.standing() == Standing::Unknown {
            let mut exchange = self.exchanges.open();
            let asked = clock.now();
            self.ask(
                &exchange,
                &others,
                &Body::ReplicaScan(ReplicaScan { is_probe: true, limit: 1, ..Default::default() }),
            );
            let patience = clock.sleep_until(deadline.min(asked + PATIENCE));
            tokio::pin!(patience);
            while self.standing() == Standing::Unknown {
                tokio::select! {
                    biased;
                    (from, reply) = exchange.reply() => {
                        self.watch_clock(from, &reply, asked);
                    }
                    () = &mut patience => break,
                }
            }
            if clock.now() >= deadline && self.standing() == Standing::Unknown {
                return Err(self.unheard());
            }
        }
        Ok(())
    }

    fn unheard(&self) -> Failure {
        let reason = format!(
            "too few nodes respond to verify the clock of {}, so the write might not be the newest; try again, \
             lower the consistency level, or use another node",
            self.node
        );
        Failure::not_applied(FailureKind::Timeout, reason)
    }

    fn standing(&self) -> Standing {
        let (now, wall) = (self.world.clock().now(), self.world.clock().wall());
        self.watch.lock().unwrap_or_else(PoisonError::into_inner).standing(now, wall)
    }

    /// Records the clock sample in a reply. Returns whether the sender's clock is more than `max_clock_offset` from ours.
    pub(crate) fn watch_clock(&self, from: NodeId, reply: &wire::ReplicaReply, asked: Instant) -> bool {
        if from == self.node || reply.wall_micros == 0 {
            return false;
        }
        let (now, ours) = (self.world.clock().now(), self.world.clock().wall());
        let theirs = WallTime { micros: reply.wall_micros };
        let mut watch = self.watch.lock().unwrap_or_else(PoisonError::into_inner);
        watch.compare(from, theirs, ours);
        watch.hear(from, theirs, ours, now.saturating_since(asked), now)
    }
}
