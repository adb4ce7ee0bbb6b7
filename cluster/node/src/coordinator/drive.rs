//! Drives the read and write state machines: feeds them each reply or the deadline. Each operation uses one
//! biased `select!`, so the polling order is deterministic.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, Lane, World, probe};

use super::allowance::Allowance;
use super::caspaxos::leaderships::Led;
use super::direct::Direct;
use super::fail_fast::{Wanted, in_vain};
use super::hedging::Hedge;
use super::read::{ReadOperation, ReadStep};
use super::write::{WriteAnswer, WriteOperation};
use super::{ConsistencyReport, Coordinator, Level, Nodes, Said, StampedWrite, Tried};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode, Reported};
use crate::replica::Origin;
use crate::rpc::Exchange;
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{ReplicaGet, ReplicaPut};
use crate::world::NodeId;

/// How long to wait for slow replicas after replying to the client, in order to repair them.
const LATE: Duration = Duration::from_secs(1);

/// A completed read with replica responses still outstanding.
pub(crate) struct LateAnswers {
    operation: ReadOperation,
    exchange: Exchange,
    hedge: Hedge,
    key: Bytes,
    deadline: Instant,
}

impl LateAnswers {
    fn awaits_answers(&self) -> bool {
        self.operation.awaited().any(|node| self.hedge.is_asked(node))
    }
}

/// A write that is stored on some replicas but not known to be on all.
pub(crate) struct LateWrite {
    exchange: Exchange,
    /// Replicas not known to have the write.
    pub(crate) missed: Nodes,
    /// Those of them that have not responded yet.
    awaited: Nodes,
    pub(crate) key: Bytes,
    pub(crate) row: Bytes,
    /// Whether the write was acknowledged to the client.
    pub(crate) is_acknowledged: bool,
    stamp: Stamp,
    deadline: Instant,
    /// The partition promise that waits for the own replica's confirmation.
    led: Option<Arc<Led>>,
}

/// The background work that remains after replying to the client.
pub(crate) enum Late {
    Read(Box<LateAnswers>),
    Write(LateWrite),
}

impl Late {
    /// The memory that it holds.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Read(read) => read.operation.newest_bytes(),
            Self::Write(write) => write.key.len() + write.row.len(),
        }
    }
}

impl LateWrite {
    /// The remaining work of a write, if any.
    pub(super) fn of(
        (operation, is_acknowledged): (&WriteOperation, bool),
        exchange: Exchange,
        write: &StampedWrite,
    ) -> Option<Self> {
        let missed: Nodes = operation.missed_by().collect();
        // This includes unknown outcomes: a replica that stored the row keeps it.
        if missed.is_empty() || !operation.is_stored() {
            return None;
        }
        let awaited = missed.iter().copied().filter(|node| operation.awaits(*node)).collect();
        let StampedWrite { key, row, stamp, started, timeout, .. } = write;
        let key = key.clone();
        let row = row.clone();
        let deadline = *started + *timeout;
        Some(Self { exchange, missed, awaited, key, row, is_acknowledged, stamp: *stamp, deadline, led: None })
    }

    /// The remaining work of a CASPaxos write, given the replicas that missed it and those yet to respond.
    pub(super) fn missed(
        (missed, awaited): (Nodes, Nodes),
        exchange: Exchange,
        (key, row): (Bytes, &ReadRow),
        (deadline, led): (Instant, Option<Arc<Led>>),
    ) -> Option<Self> {
        let stamp = row.row.stamp;
        let row = row.stored.clone();
        let is_acknowledged = true;
        (!missed.is_empty()).then_some(Self {
            exchange,
            missed,
            awaited,
            key,
            row,
            is_acknowledged,
            stamp,
            deadline,
            led,
        })
    }
}

impl Coordinator {
    pub(super) async fn drive_write(
        &self,
        operation: &mut WriteOperation,
        exchange: &mut Exchange,
        write: &StampedWrite,
    ) -> Result<(), Error> {
        let StampedWrite { stamp, started, timeout, .. } = *write;
        let deadline = self.world.clock().sleep_until(started + timeout);
        tokio::pin!(deadline);
        loop {
            let (from, reply) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = &mut deadline => return Err(operation.on_deadline()),
            };
            let clocks_differ = self.watch_clock(from, &reply, started);
            if reply.newer_epoch > self.placement.epoch() {
                probe("coordinator: a write meets a newer epoch");
                return Err(operation.on_newer_epoch(reply.newer_epoch));
            }
            let answer = write_answer(reply, stamp);
            let answer = if write.is_ordered_by_clock { self.judge_lost(answer, clocks_differ) } else { answer };
            if let Some(decision) = operation.on_answer(from, answer, self.micros_since(started)) {
                return decision;
            }
        }
    }

    /// A superseded write that is ordered by its clock normally counts as stored. Under clock skew (the replica's clock differs from ours, or its version is in our
    /// future) it counts as refused: the winning version may really be older, and the write would be silently lost.
    fn judge_lost(&self, answer: WriteAnswer, clocks_differ: bool) -> WriteAnswer {
        match answer.said {
            Said::Superseded(held) if clocks_differ || self.replica.is_too_far_ahead(held) => {
                probe("coordinator: a write loses to a suspect clock");
                let reason = format!(
                    "the replica has version {held}, which may be older: its clock and that of {} differ by more \
                     than max_clock_offset; use another node, and synchronize the clocks",
                    self.node
                );
                WriteAnswer { said: Said::Refused(reason), ..answer }
            }
            _ => answer,
        }
    }

    /// Reads a key at `level`, returning nothing older than `token` while a replica may have that version. Pass the second result, if any,
    /// to [`Coordinator::repair_late`].
    pub(crate) async fn get(
        &self,
        key: Bytes,
        level: Level,
        timeout: Duration,
        token: Option<Stamp>,
    ) -> (Tried<Option<ReadRow>>, Option<LateAnswers>) {
        let started = self.world.clock().now();
        let request = ReplicaRequest::Get(ReplicaGet { key: key.clone() });
        let mut allowance = match self.reserve(request, self.placement.replication(), started + timeout).await {
            Ok(allowance) => allowance,
            Err(failure) => return (Tried::refused(failure), None),
        };
        let direct = match self.get_directly(&key, level, started, &allowance).await {
            Direct::Done(tried) => return (tried, None),
            direct => direct,
        };
        let (mut replicas, required, counted) = match self.plan(&key, level) {
            Ok(plan) => plan,
            Err(failure) => return (Tried::refused(failure), None),
        };
        // Remote replicas matter only if the session token may be newer than the local data centre's data.
        if level == Level::LocalQuorum && token.is_none() {
            replicas.to_mut().retain(|node| counted.counts(*node));
        }
        let mut report = ConsistencyReport::new(self.node, level, required, &replicas);
        if let Some(failure) = in_vain(&mut report, &counted, Wanted::Read, &self.gone.load()) {
            return (Tried::given_up(failure, report), None);
        }
        let hedge = self.hedge(&replicas, (&counted, required), timeout);
        let operation = ReadOperation::new(report, counted).after(token);
        let exchange = self.exchanges.open();
        self.ask_unless_asked(direct, &exchange, || allowance.ask(&exchange, hedge.first()));
        let mut late = LateAnswers { operation, exchange, hedge, key, deadline: started + timeout };
        let result = self.drive_read(&mut late, &mut allowance, started).await;
        result.iter().flatten().for_each(|row| self.replica.check_returned(&late.key, row, level));
        let unfinished = result.is_ok() && (late.awaits_answers() || !late.operation.stale().is_empty());
        let kept = &mut late.operation.report;
        let answers = if unfinished { kept.answers.clone() } else { std::mem::take(&mut kept.answers) };
        let mut report = ConsistencyReport { answers, ..*kept };
        report.took_micros = self.micros_since(started);
        late.hedge.trim(&mut report);
        let completed = Reported::new(result, Some(report));
        let tried = Tried { completed, newer_epoch: late.operation.newer_epoch };
        (tried, unfinished.then_some(late))
    }

    async fn drive_read(
        &self,
        read: &mut LateAnswers,
        allowance: &mut Allowance<'_>,
        started: Instant,
    ) -> Result<Option<ReadRow>, Error> {
        let clock = self.world.clock();
        let mut timer = std::pin::pin!(clock.sleep_until(read.hedge.due().unwrap_or(read.deadline)));
        let mut write_back: Option<(Exchange, Stamp)> = None;
        loop {
            let step = tokio::select! {
                biased;
                (from, reply) = read.exchange.reply() => {
                    self.watch_clock(from, &reply, started);
                    if reply.newer_epoch > self.placement.epoch() {
                        probe("coordinator: a read meets a newer epoch");
                        return Err(read.operation.on_newer_epoch(reply.newer_epoch));
                    }
                    if !allowance.suffices(&reply) {
                        Box::pin(allowance.ask_again(&read.exchange, from, &reply)).await?;
                        continue;
                    }
                    self.note_answer(&mut read.hedge, from);
                    let is_refusal = reply.refused.is_some();
                    let step = read.operation.on_answer(from, read_answer(reply), self.micros_since(started));
                    if step.is_none() && (is_refusal || read.hedge.is_exhausted()) {
                        allowance.ask(&read.exchange, &self.widen(&mut read.hedge));
                    }
                    step
                }
                (from, stored, newer_epoch) = stored(&mut write_back) => {
                    if newer_epoch > self.placement.epoch() {
                        probe("coordinator: a write-back meets a newer epoch");
                        return Err(read.operation.on_newer_epoch(newer_epoch));
                    }
                    match stored {
                        Ok(()) => read.operation.on_stored(from),
                        Err(cause) => read.operation.on_not_stored(from, cause),
                    }
                }
                () = &mut timer => {
                    if clock.now() >= read.deadline {
                        return Err(read.operation.on_deadline());
                    }
                    allowance.ask(&read.exchange, &self.widen(&mut read.hedge));
                    timer.set(clock.sleep_until(read.deadline));
                    None
                }
            };
            // After a process pause, both may be ready. The reply may be stale: its value may since have been deleted and purged.
            if self.world.clock().read_again() > read.deadline {
                probe("coordinator: a read reply arrives after the deadline");
                return Err(read.operation.on_deadline());
            }
            match step {
                None => {}
                Some(ReadStep::Answer(row)) => return Ok(row),
                Some(ReadStep::Fail(failure)) => return Err(failure),
                Some(ReadStep::WriteBack { row, mut to }) => {
                    probe("coordinator: a read writes the newest row back");
                    Metrics::add(&self.metrics.read_write_backs, 1);
                    if self.world.buggify().fires_one_in(2, "a row is written back to those who hold it too") {
                        to = read.operation.report.answers.keys().copied().collect();
                    }
                    let exchange = self.exchanges.open();
                    let stamp = row.row.stamp;
                    self.ask(&exchange, &to, &repair(read.key.clone(), &row), read.deadline);
                    write_back = Some((exchange, stamp));
                }
            }
        }
    }

    /// After the reply, waits for the remaining replicas and removes those that store the write from `missed`. A hint for a write that is
    /// still on its way would send it twice.
    pub(crate) async fn await_late(&self, late: &mut LateWrite) {
        let clock = self.world.clock();
        let deadline = late.deadline;
        self.hear_late(late, self.timer(deadline.min(clock.now() + LATE))).await;
        if late.awaited.is_empty() {
            return;
        }
        let awaited = late.awaited.clone();
        let number = late.exchange.number();
        let lost = async {
            for node in awaited {
                tokio::select! {
                    biased;
                    () = clock.sleep_until(deadline) => return,
                    () = self.until_lost(node, number, Lane::Request) => {}
                }
            }
        };
        Box::pin(self.hear_late(late, lost)).await;
    }

    async fn hear_late(&self, late: &mut LateWrite, deadline: impl Future<Output = ()>) {
        tokio::pin!(deadline);
        while late.awaited.iter().any(|node| !self.gone.has(*node)) {
            let (from, reply) = tokio::select! {
                biased;
                reply = late.exchange.reply() => reply,
                () = &mut deadline => return,
            };
            late.awaited.retain(|node| *node != from);
            let answer = write_answer(reply, late.stamp);
            if let Some(led) = late.led.as_ref().filter(|_| from == self.node && answer.said == Said::Applied) {
                led.leadership().note_stored(&late.key, late.stamp);
            }
            if answer.is_stored() {
                late.missed.retain(|node| *node != from);
            }
        }
    }

    /// Background read repair: after the reply, waits for the remaining replicas and updates those with a stale version. Best effort.
    pub(crate) async fn repair_late(&self, mut read: Box<LateAnswers>) {
        for node in read.operation.stale() {
            self.repair_one(&read, node);
        }
        let deadline = self.world.clock().sleep_until(read.deadline.min(self.world.clock().now() + LATE));
        tokio::pin!(deadline);
        while read.awaits_answers() {
            let (from, reply) = tokio::select! {
                biased;
                reply = read.exchange.reply() => reply,
                () = &mut deadline => return,
            };
            self.note_answer(&mut read.hedge, from);
            read.operation.on_answer(from, read_answer(reply), 0);
            self.repair_one(&read, from);
        }
    }

    /// Sends a read repair, and ignores the replies.
    pub(crate) fn send_repair(&self, to: &[NodeId], repair: &ReplicaRequest) {
        self.ask(&self.exchanges.open(), to, repair, self.world.clock().now() + LATE);
    }

    fn repair_one(&self, read: &LateAnswers, node: NodeId) {
        if let Some(row) = read.operation.repair_of(node) {
            probe("coordinator: a late read repair is sent");
            Metrics::add(&self.metrics.read_repairs_late, 1);
            self.send_repair(&[node], &repair(read.key.clone(), row));
        }
    }
}

fn repair(key: Bytes, row: &ReadRow) -> ReplicaRequest {
    ReplicaRequest::Put(ReplicaPut { key, row: row.stored.clone(), origin: Origin::Repair.to_wire() })
}

/// Waits for the next write-back reply: the replica, whether it stored the row or why not, and its newer epoch. Pending forever without a
/// write-back.
async fn stored(write_back: &mut Option<(Exchange, Stamp)>) -> (NodeId, Result<(), Option<Cause>>, u64) {
    match write_back {
        Some((exchange, stamp)) => {
            let (from, reply) = exchange.reply().await;
            let newer_epoch = reply.newer_epoch;
            let answer = write_answer(reply, *stamp);
            (from, if answer.is_stored() { Ok(()) } else { Err(answer.cause) }, newer_epoch)
        }
        None => std::future::pending().await,
    }
}

fn write_answer(reply: ReplicaReply, stamp: Stamp) -> WriteAnswer {
    if let Some(refused) = reply.refused {
        return WriteAnswer {
            said: Said::refusal(&refused),
            cause: refused.cause,
            may_have_applied: refused.is_unknown(),
        };
    }
    let held = reply.version.map(Stamp::try_from);
    match held {
        Some(Ok(held)) if held == stamp => WriteAnswer { said: Said::Applied, cause: None, may_have_applied: true },
        Some(Ok(held)) if held > stamp => {
            WriteAnswer { said: Said::Superseded(held), cause: None, may_have_applied: true }
        }
        _ => WriteAnswer {
            said: Said::Refused("malformed response: missing version".to_string()),
            cause: None,
            may_have_applied: true,
        },
    }
}

pub(super) fn read_answer(reply: ReplicaReply) -> Result<Option<ReadRow>, Error> {
    match (reply.refused, reply.row) {
        (Some(refused), _) => Err(refused),
        (None, Some(row)) => ReadRow::decode(row)
            .map(Some)
            .map_err(|error| Error::not_applied(ErrorCode::Unavailable, error.to_string())),
        (None, None) => Ok(None),
    }
}
