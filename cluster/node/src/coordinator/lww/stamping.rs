//! Chooses the stamp of a last-write-wins write.
//!
//! ```text
//!   at a majority      above the highest stamp of a quorum: their bounds (`bound_questions.rs`), or else the key's own stamps
//!   below, or by clock above what the own replica has
//! ```
//!
//! The first is the first phase of multi-writer ABD (Lynch and Shvartsman, 1997). With the write-back of reads, it makes a key
//! linearizable whatever the clocks say. A write is stamped once: a reader may have seen it, even if a replica says that it is superseded.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, WallTime, World, probe};

use super::bound_questions::Bounded;
use crate::coordinator::fail_fast::{Wanted, in_vain};
use crate::coordinator::modes::Write;
use crate::coordinator::read::{ReadOperation, ReadStep};
use crate::coordinator::{ConsistencyReport, Coordinator, Level, Nodes, StampedWrite, Tried, majority};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metadata::WriteOrder;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Outcome};
use crate::versioning::{Expiry, ReadRow, Row, Stamp};
use crate::world::NodeId;
use crate::{Feature, limits};

/// How long a write waits for the local read of its key's version.
const LOCAL_READ_TIMEOUT: Duration = Duration::from_millis(100);

/// Why a write has no stamp. Nothing was stored.
pub(crate) struct NotStamped(pub(crate) Box<Tried<Stamp>>);

impl From<Error> for NotStamped {
    fn from(failure: Error) -> Self {
        Self(Box::new(Tried::refused(failure)))
    }
}

impl NotStamped {
    fn of_question(failure: Error, question: ReadOperation) -> Self {
        let tried = Tried::given_up(failure.with_outcome(Outcome::NotApplied), question.report);
        Self(Box::new(Tried { newer_epoch: question.newer_epoch, ..tried }))
    }
}

/// The stamps that a quorum has returned for a key.
#[derive(Default)]
struct StampPage {
    highest: Option<Stamp>,
    /// Where a replica has stopped short of the end.
    next: Option<Bytes>,
}

impl StampPage {
    fn add(&mut self, mut reply: ReplicaReply) -> Result<(), Error> {
        if let Some(refusal) = reply.refused {
            return Err(refusal);
        }
        for row in reply.rows_mut() {
            let malformed = |error| Error::not_applied(ErrorCode::Unavailable, format!("malformed row: {error}"));
            self.highest = self.highest.max(Some(ReadRow::decode(row.clone()).map_err(malformed)?.row.stamp));
        }
        if !reply.complete_until.is_empty() && self.next.as_ref().is_none_or(|next| reply.complete_until < next) {
            self.next = Some(reply.complete_until);
        }
        Ok(())
    }
}

impl Coordinator {
    /// Validates and stamps a write. Nothing is stored yet.
    pub(crate) async fn begin_write(
        &self,
        write: &Write,
        order: WriteOrder,
        level: Level,
        timeout: Duration,
    ) -> Result<StampedWrite, NotStamped> {
        let Write { key, value, token, options, .. } = write;
        if let Some(value) = value {
            limits::check_value(value).map_err(Error::from)?;
        }
        self.replica.model().check_key(key, value.is_some())?;
        let started = self.world.clock().now();
        let deadline = started + timeout;
        let (replicas, required) = self.replicas(key, level)?;
        let is_sole_replica = self.placement.replication() == 1 && *replicas == [self.node];
        let is_ordered_by_clock = order == WriteOrder::Clock || required < majority(replicas.len());
        let known = if is_ordered_by_clock {
            self.known_version(key, &replicas).await
        } else {
            self.highest_stamp(key, level, deadline).await?
        };
        if self.needs_known_clock(&replicas, required) {
            self.know_clock(deadline).await?;
        } else {
            self.settle_recent_jump(deadline).await;
            self.check_clock().or_else(|failure| if is_sole_replica { Ok(()) } else { Err(failure) })?;
        }
        // A sole replica writes despite skew, but avoids the future if the key's version allows it.
        let floor = known.max(*token);
        let corrected = (is_sole_replica && self.is_out_of_step())
            .then(|| self.stamp_at(|| self.time_not_ahead(), floor).ok())
            .flatten();
        let stamp = corrected.map_or_else(|| self.stamp_at(|| self.replica.guarded_time(), floor), Ok)?;
        let row = Row { stamp, value: value.clone() }.encode_expiring(options.expiry.and_then(Expiry::time));
        Ok(StampedWrite { key: key.clone(), row, stamp, level, started, timeout, is_ordered_by_clock })
    }

    /// Issues a stamp. The caller must have checked that the clock can be trusted.
    pub(in crate::coordinator) fn stamp_at(
        &self,
        time: impl FnOnce() -> WallTime,
        floor: Option<Stamp>,
    ) -> Result<Stamp, Error> {
        let mut clock = self.clock.lock();
        let wall = time();
        clock.forget_future(wall);
        clock.next(wall, floor).map_err(|error| Error::not_applied(ErrorCode::Unavailable, error.to_string()))
    }

    /// A stamp that no write of the key exceeds which was acknowledged or read at a majority before this call.
    async fn highest_stamp(&self, key: &Bytes, level: Level, deadline: Instant) -> Result<Option<Stamp>, NotStamped> {
        let above = |time| Ok(Some(Stamp { time, node: self.node }));
        if self.is_sole_replica(key, level)
            && let Some(bound) = self.replica.stamp_bound_at_once().filter(|bound| self.is_usable(*bound))
        {
            return above(bound);
        }
        let mut answer = None;
        if self.placement.supports(Feature::StampBounds) {
            let (replicas, required, counted) = self.plan(key, level)?;
            // The question by key says why a quorum is out of reach.
            if counted.sees_all_writes(|node| !self.gone.has(node), required) {
                answer = self.ask_for_bound(&replicas, counted, required, deadline);
            }
        }
        let bounded = match answer {
            Some(answer) => answer.await.unwrap_or(Bounded::Refused),
            None => Bounded::Unusable,
        };
        match bounded {
            Bounded::By(bound) => above(bound),
            // Boxed to keep the future of every write small.
            Bounded::Unusable | Bounded::Refused => Box::pin(self.highest_stamp_by_key(key, level, deadline)).await,
            Bounded::NewerEpoch(epoch) => {
                probe("coordinator: a question for stamps meets a newer epoch");
                let (mut question, _) = self.question(key, level)?;
                Err(NotStamped::of_question(question.on_newer_epoch(epoch), question))
            }
            Bounded::TimedOut(answered) => {
                probe("coordinator: a question for stamps times out");
                let (mut question, _) = self.question(key, level)?;
                for node in answered {
                    question.on_answer(node, Ok(None), 0);
                }
                Err(NotStamped::of_question(question.on_deadline(), question))
            }
        }
    }

    /// Tracks a question for a key's stamps like the read of an absent key, which needs the same replicas and writes nothing back.
    /// Also returns the replicas to ask.
    fn question(&self, key: &[u8], level: Level) -> Result<(ReadOperation, Nodes), NotStamped> {
        let (replicas, required, counted) = self.plan(key, level)?;
        let asked: Nodes = replicas.iter().copied().filter(|node| counted.counts(*node)).collect();
        let mut report = ConsistencyReport::new(self.node, level, required, &asked);
        for wanted in [Wanted::Write, Wanted::Read] {
            if let Some(failure) = in_vain(&mut report, &counted, wanted, &self.gone.load()) {
                return Err(NotStamped(Box::new(Tried::given_up(failure, report))));
            }
        }
        Ok((ReadOperation::new(report, counted), asked))
    }

    /// Reads the key, with the tombstones that cover it and the keys that it covers.
    async fn highest_stamp_by_key(
        &self,
        key: &Bytes,
        level: Level,
        deadline: Instant,
    ) -> Result<Option<Stamp>, NotStamped> {
        Metrics::add(&self.metrics.stamps_asked_by_key, 1);
        let mut highest = None;
        let mut from = key.clone();
        loop {
            let request = self.replica.model().stamps_request(key, from, &self.placement);
            let page = self.ask_for_stamps(key, request, level, deadline).await?;
            highest = highest.max(page.highest);
            let Some(next) = page.next else { return Ok(highest) };
            from = next;
        }
    }

    async fn ask_for_stamps(
        &self,
        key: &[u8],
        request: ReplicaRequest,
        level: Level,
        deadline: Instant,
    ) -> Result<StampPage, NotStamped> {
        let (mut question, asked) = self.question(key, level)?;
        let mut allowance = self.reserve(request, asked.len(), deadline).await?;
        let began = self.world.clock().now();
        let mut exchange = self.exchanges.open();
        allowance.ask(&exchange, &asked);
        let mut timer = pin!(self.timer(deadline));
        let mut page = StampPage::default();
        let failure = loop {
            let (from, reply) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = &mut timer => break question.on_deadline(),
            };
            self.watch_clock(from, &reply, began);
            if reply.newer_epoch > self.placement.epoch() {
                break question.on_newer_epoch(reply.newer_epoch);
            }
            if !allowance.suffices(&reply) {
                allowance.ask_again(&exchange, from, &reply).await?;
                continue;
            }
            match question.on_answer(from, page.add(reply).map(|()| None), self.micros_since(began)) {
                None => {}
                Some(ReadStep::Answer(_)) => return Ok(page),
                Some(ReadStep::Fail(failure)) => break failure,
                Some(ReadStep::WriteBack { .. }) => unreachable!("the question has seen no row"),
            }
        };
        Err(NotStamped::of_question(failure, question))
    }

    /// What a write must exceed on the own replica. If one tombstone can cover many keys, that includes those which cover the key. A new
    /// tombstone has a key of its own, so it must exceed every row.
    async fn known_version(&self, key: &[u8], replicas: &[NodeId]) -> Option<Stamp> {
        if !replicas.contains(&self.node) {
            return None;
        }
        // If the disk fails or stalls, the other replicas may still accept the write.
        let version = self.without_stalling(self.replica.stamp_of(key)).await.and_then(Result::ok).flatten();
        if !self.replica.model().has_covering_tombstones() {
            return version;
        }
        let deletion =
            Box::pin(self.without_stalling(self.replica.deletion_above(key))).await.and_then(Result::ok).flatten();
        version.max(deletion).max(self.replica.newest_write())
    }

    /// Runs a read of the own replica; `None` if the disk stalls. It needs no timer if the read is cached.
    pub(in crate::coordinator) async fn without_stalling<T>(&self, read: impl Future<Output = T>) -> Option<T> {
        let mut read = pin!(read);
        if let Poll::Ready(found) = poll_fn(|context| Poll::Ready(read.as_mut().poll(context))).await {
            return Some(found);
        }
        let clock = self.world.clock();
        tokio::select! {
            biased;
            found = read => Some(found),
            () = clock.sleep_until(clock.now() + LOCAL_READ_TIMEOUT) => None,
        }
    }
}
