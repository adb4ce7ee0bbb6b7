//! Whether this node's clock may give a new version. What a quorum write promises to later reads stands on it, so that such a write
//! waits until most others were heard; the answers to every request tell of clocks, and only who has heard none for a while asks.
//!
//! ```text
//!   in step with most      the write goes on            not known: nothing heard lately, or the wall clock has jumped
//!   out of step with most  refused, nothing was begun       ─▶ a probe to all others, and on with whatever they say
//! ```

use std::sync::PoisonError;
use std::time::Duration;

use engine::world::{Clock, Instant, WallTime};

use super::{Coordinator, Failure, FailureKind};
use crate::versioning::{Stamp, Standing};
use crate::wire::{self, Body, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

/// How long the others may take to answer a probe before they are asked again.
const PATIENCE: Duration = Duration::from_millis(250);

/// How long a proposer waits for them at most.
const A_MOMENT: Duration = Duration::from_millis(50);

impl<W: ClusterWorld> Coordinator<W> {
    /// Refuses when most other nodes' clocks say that this one's is wrong.
    pub(super) fn check_clock(&self) -> Result<(), Failure> {
        if self.standing() == Standing::OutOfStep { Err(self.out_of_step()) } else { Ok(()) }
    }

    /// The same, and waits until enough of them were heard.
    pub(super) async fn know_clock(&self, deadline: Instant) -> Result<(), Failure> {
        match self.standing() {
            Standing::InStep => Ok(()),
            Standing::OutOfStep => Err(self.out_of_step()),
            Standing::Unknown => {
                // On the heap: every write would carry its size along.
                Box::pin(self.probe_clocks(deadline)).await?;
                self.check_clock()
            }
        }
    }

    fn out_of_step(&self) -> Failure {
        let reason = format!(
            "the clock of {} differs from most others' by more than half of max_clock_offset: ask another node, and set this \
             one's clock",
            self.node
        );
        Failure::not_applied(FailureKind::Refused, reason)
    }

    /// A ballot above `ahead`. It need not be the newest stamp, only be above those that were promised, so that no clock keeps a node from
    /// proposing. One that is known to be wrong is corrected all the same: deletions go, and replicas are compared, by such stamps.
    pub(super) async fn ballot(&self, ahead: Option<Stamp>, deadline: Instant) -> Stamp {
        self.refresh_clocks(deadline).await;
        self.ballot_above(ahead)
    }

    /// Probes the other clocks briefly if too few are known.
    pub(super) async fn refresh_clocks(&self, deadline: Instant) {
        if self.standing() == Standing::Unknown {
            // Where too few are there to tell, the replicas may still be enough.
            let until = deadline.min(self.world.clock().now() + A_MOMENT);
            drop(Box::pin(self.probe_clocks(until)).await);
        }
    }

    /// A ballot by the clocks that are known.
    pub(super) fn ballot_above(&self, ahead: Option<Stamp>) -> Stamp {
        let wall = self.time_of_most();
        // Acceptors refuse ballots below their GC watermark.
        let above = ahead.map_or(0, |ahead| ahead.time.saturating_add(1)).max(self.replica.floors().highest());
        Stamp { time: Stamp::time_of_wall(wall.micros).max(above), node: self.node }
    }

    /// The time by most clocks, as far as they are known: by one that stands still nothing would grow old.
    pub(crate) fn time_of_most(&self) -> WallTime {
        let (now, wall) = (self.world.clock().now(), self.world.clock().wall());
        self.watch.lock().unwrap_or_else(PoisonError::into_inner).as_most_say(now, wall)
    }

    async fn probe_clocks(&self, deadline: Instant) -> Result<(), Failure> {
        let others: Vec<NodeId> =
            self.placement.members().iter().copied().filter(|member| *member != self.node).collect();
        let clock = self.world.clock();
        // One probe tells all who wait.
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
            "too few others answer to tell whether the clock of {} is right, and so whether the write would be the newest: try again, \
             with a lower level, or through another node",
            self.node
        );
        Failure::not_applied(FailureKind::Timeout, reason)
    }

    fn standing(&self) -> Standing {
        let (now, wall) = (self.world.clock().now(), self.world.clock().wall());
        self.watch.lock().unwrap_or_else(PoisonError::into_inner).standing(now, wall)
    }

    /// Notes what an answer says of its sender's clock; whether that and this node's are further apart than clocks may be.
    pub(super) fn watch_clock(&self, from: NodeId, reply: &wire::ReplicaReply, asked: Instant) -> bool {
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
