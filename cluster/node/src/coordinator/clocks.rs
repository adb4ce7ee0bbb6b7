//! Checks this node's clock before it issues a stamp. A stamp from the future would block its key, so a quorum write waits until a
//! majority has confirmed the clock. Every reply carries a clock sample; the node sends probes only when its samples are stale or disagree.
//!
//! ```text
//!   agrees with the majority      the write proceeds       unknown: no recent samples, or the wall clock has jumped
//!   disagrees with the majority   rejected, not applied        ─▶ probe all other nodes, then decide
//! ```

use std::time::Duration;

use stormglass_world::{Clock, Instant, WallTime, World};

use super::{Coordinator, majority};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::outcome::{Error, ErrorCode};
use crate::versioning::{ClockWatch, Expires, Readings, Stamp, Standing, has_expired};
use crate::world::NodeId;

/// The interval after which an unanswered probe is resent.
const PATIENCE: Duration = Duration::from_millis(250);

/// How long background work waits for the clock check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(1);

/// The longest that a proposer waits for a probe.
const A_MOMENT: Duration = Duration::from_millis(50);

/// For this long after a clock jump, even writes below a quorum wait for a probe.
const RECENT: Duration = Duration::from_secs(1);

impl Coordinator {
    /// Fails if this node's clock disagrees with the majority.
    pub(super) fn check_clock(&self) -> Result<(), Error> {
        if self.is_out_of_step() { Err(self.out_of_step()) } else { Ok(()) }
    }

    /// Like `check_clock`, but first waits for enough samples.
    pub(super) async fn know_clock(&self, deadline: Instant) -> Result<(), Error> {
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

    /// Whether the majority is known to disagree with this node's time.
    pub(crate) fn is_out_of_step(&self) -> bool {
        self.standing() == Standing::OutOfStep
    }

    /// Whether a write that needs `required` of `replicas` waits for a clock check. Only cluster-wide quorum writes do: a single replica
    /// knows its newest versions, and both a minority at `one` and a partitioned data centre must stay available.
    pub(super) fn needs_known_clock(&self, replicas: &[NodeId], required: usize) -> bool {
        replicas.len() == self.placement.replication() && required > 1 && required >= majority(replicas.len())
    }

    /// Waits until this node has compared its clock with the majority at least once, so that it can correct a skew.
    pub(super) async fn estimate_clock(&self, deadline: Instant) -> Result<(), Error> {
        if self.with_watch(ClockWatch::has_estimate) { Ok(()) } else { Box::pin(self.probe_clocks(deadline)).await }
    }

    /// The guarded time, or that of the majority if it is earlier.
    pub(super) fn time_not_ahead(&self) -> WallTime {
        self.with_watch(|watch, now, guarded| watch.as_most_say(now, guarded).min(guarded))
    }

    fn out_of_step(&self) -> Error {
        let reason = format!(
            "the clock of {} differs from most other nodes by more than half of max_clock_offset; use another \
             node, and correct this node's clock",
            self.node
        );
        Error::not_applied(ErrorCode::ClockSkew, reason)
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

    /// Probes briefly if the wall clock has just jumped: after a suspension, the guarded time is behind until the peers confirm the jump.
    pub(super) async fn settle_recent_jump(&self, deadline: Instant) {
        let since =
            self.replica.time().with(self.world.clock(), |guard, now, _| Some(now.saturating_since(guard.jumped()?)));
        if since.is_some_and(|since| since < RECENT) {
            self.refresh_clocks(deadline).await;
        }
    }

    /// Probes all other nodes once, unless recent samples confirm this node's time and it follows the wall clock.
    pub(crate) async fn compare_clocks_if_needed(&self) {
        let clock = self.world.clock();
        let time = self.replica.time();
        if time.with(clock, |guard, _, _| guard.lead().is_some()) || self.standing() != Standing::InStep {
            self.probe_round(clock.now() + CHECK_TIMEOUT, |have_all| have_all).await;
            // A node without peers gets no sample.
            time.with(clock, |guard, now, _| guard.reconcile(self.placement.members().len().max(1), now));
        }
    }

    /// A ballot above `ahead`, based on the existing clock samples.
    pub(super) fn ballot_above(&self, ahead: Option<Stamp>) -> Stamp {
        let wall = self.with_watch(|watch, now, guarded| watch.as_most_say(now, guarded));
        // Acceptors refuse ballots below their GC watermark.
        let above = ahead.map_or(0, |ahead| ahead.time.saturating_add(1)).max(self.replica.watermarks().highest());
        Stamp { time: Stamp::time_of_wall(wall.micros).max(above), node: self.node }
    }

    /// The time for TTLs and retention: that of the majority, because nothing would expire by a stopped local clock. While the guarded
    /// time slews back, only timestamps need its lead.
    pub(crate) fn time_of_most(&self) -> WallTime {
        let most = self.with_watch(|watch, now, guarded| watch.as_most_say(now, guarded));
        let lead =
            self.replica.time().with(self.world.clock(), |guard, _, _| guard.lead().filter(|_| guard.is_slewing()));
        WallTime { micros: most.micros.saturating_sub_signed(lead.unwrap_or(0)) }
    }

    /// Whether a value has expired. That always holds below the key's GC watermark, where other replicas may have purged it.
    pub(crate) fn has_expired(&self, key: &[u8], expires: Expires) -> bool {
        has_expired(expires, || {
            let floor = self.replica.watermarks().of((self.placement.keyspace(), self.placement.partition_of(key)));
            let watermark = Stamp { time: floor.closed, node: self.node };
            self.time_of_most().max(WallTime { micros: watermark.wall_micros() })
        })
    }

    async fn probe_clocks(&self, deadline: Instant) -> Result<(), Error> {
        let clock = self.world.clock();
        // All waiters share one probe.
        let _probing = tokio::select! {
            biased;
            probing = self.probing.lock() => probing,
            () = clock.sleep_until(deadline) => return Err(self.unheard()),
        };
        while self.standing() == Standing::Unknown {
            self.probe_round(deadline.min(clock.now() + PATIENCE), |_| self.standing() != Standing::Unknown).await;
            if clock.now() >= deadline && self.standing() == Standing::Unknown {
                return Err(self.unheard());
            }
        }
        Ok(())
    }

    /// Probes all other nodes, and records their replies until `until` or `is_enough`, which is told whether all have replied.
    async fn probe_round(&self, until: Instant, is_enough: impl Fn(bool) -> bool) {
        let clock = self.world.clock();
        let members = self.placement.members();
        let mut silent: Vec<NodeId> = members.iter().copied().filter(|member| *member != self.node).collect();
        let mut exchange = self.exchanges.open();
        let asked = clock.now();
        self.ask(&exchange, &silent, &ReplicaRequest::Probe, until);
        while !is_enough(silent.is_empty()) {
            let (from, reply) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = clock.sleep_until(until) => return,
            };
            silent.retain(|node| *node != from);
            let wall = WallTime { micros: reply.unguarded_micros.unwrap_or(reply.wall_micros) };
            let theirs = Readings { wall, guarded: WallTime { micros: reply.wall_micros } };
            self.replica.time().with(clock, |guard, now, _| {
                if guard.jumped().is_none_or(|jumped| jumped <= asked) {
                    guard.hear(from, theirs, asked, now);
                    guard.reconcile(members.len(), now);
                }
            });
            self.watch_clock(from, &reply, asked);
        }
    }

    fn unheard(&self) -> Error {
        let reason = format!(
            "too few nodes respond to verify the clock of {}, so the write could get a timestamp from the future; try again, \
             lower the consistency level, or use another node",
            self.node
        );
        Error::not_applied(ErrorCode::Timeout, reason)
    }

    fn standing(&self) -> Standing {
        self.with_watch(ClockWatch::standing)
    }

    /// Calls `function` with the samples taken since the wall clock last jumped, the monotonic time and the guarded time.
    fn with_watch<T>(&self, function: impl FnOnce(&mut ClockWatch, Instant, WallTime) -> T) -> T {
        let mut watch = self.watch.lock();
        self.replica.time().with(self.world.clock(), |guard, now, readings| {
            watch.note_jump(guard.jumped());
            function(&mut watch, now, readings.guarded)
        })
    }

    /// Records the clock sample in a reply. Returns whether the sender's clock is more than `max_clock_offset` from ours.
    pub(crate) fn watch_clock(&self, from: NodeId, reply: &ReplicaReply, asked: Instant) -> bool {
        if from == self.node || reply.wall_micros == 0 {
            return false;
        }
        let theirs = WallTime { micros: reply.wall_micros };
        self.with_watch(|watch, now, ours| watch.sample(from, (theirs, ours), asked, now))
    }
}
