//! Coordinates linearizable requests with CASPaxos: this node proposes, and the key's replicas are the acceptors (see `register`).
//!
//! ```text
//!   read    look ─▶ a majority has the same row and ballot ───────────────────────────────▶ reply
//!                   they differ ─▶ wait briefly for the rest ─▶ re-propose the newest row
//!   change  prepare ─▶ promised by a majority ─▶ decide ─▶ accept ─▶ by a majority ──────▶ reply
//!                   ╰─ preempted ─▶ back off ─▶ retry with a higher ballot
//! ```
//!
//! The proposer of the key's partition skips the prepare phase (`partition_proposer.rs`). Any node batches its requests per key, and can
//! skip it for back-to-back proposals (`proposal_queue.rs`).
//!
//! The protocol needs a majority to persist each decision, so lower consistency levels are raised to quorum.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World, probe};

use super::batches::{above_batch, answer, applied, decide};
use super::leaderships::Led;
use super::proposal_queue::{Pending, Place, Turn, WAITING_MAX};
use super::unpublished::written_bytes;
use super::vote_failures::{hidden_by_other_writes, not_its_turn, refused, timed_out};
use super::votes::Votes;
use crate::coordinator::fail_fast::{Wanted as Asked, in_vain};
use crate::coordinator::inquiries::INTERVAL_MAX;
use crate::coordinator::{ConsistencyReport, Coordinator, Counted, LateWrite, Level, Nodes, Tried, majority};
use crate::message::ReplicaRequest;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::register::{self, Ballot, Decision, Ended, Newest, Proposer, Resolution, Standing, Wanted};
use crate::replica_set::Configuration;
use crate::versioning::{Intent, ReadRow, RequestId, Stamp};
use crate::wire::ReplicaVote;
use crate::world::NodeId;

/// The initial bound of the random backoff after a preemption. It doubles each time.
const PAUSE: Duration = Duration::from_millis(2);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// After slow ballots the bound is this, doubled for each of them. One may have been slow only because a process was paused.
const SLOW_PAUSE: Duration = Duration::from_millis(500);

/// The minimum time that a read waits for replicas that may still agree.
pub(in crate::coordinator) const MOMENT: Duration = Duration::from_millis(1);

/// A linearizable request, with the state that it keeps across ballots and epochs.
pub(crate) struct Agreement {
    pub(in crate::coordinator) key: Bytes,
    level: Level,
    pub(in crate::coordinator) started: Instant,
    pub(in crate::coordinator) deadline: Instant,
    pub(in crate::coordinator) pending: Arc<Pending>,
    /// Whether the request was routed to this node as the proposer of its partition.
    pub(crate) may_lead: bool,
    /// Whether no node can have proposed for the key. The first ballot clears it.
    pub(crate) is_new_key: bool,
    /// The keyspace's change feed in the current epoch.
    pub(crate) feed: Option<u32>,
    /// What the next ballot must exceed.
    pub(in crate::coordinator) ahead: Option<Stamp>,
    /// The number of preemptions so far.
    pub(in crate::coordinator) beaten: u32,
    /// How long the last ballot took.
    took: Duration,
    /// The longest of its ballots that were preempted, with the accept phase.
    longest_lost: Duration,
    /// How many of them took longer than `PAUSE_MAX`.
    slow_losses: u32,
    /// How long a ballot waits before its first inquiry. It doubles with each ballot that ends in silence.
    pub(in crate::coordinator) silence: Duration,
    /// The row that the current proposal builds on. The replicas probably have its values.
    pub(in crate::coordinator) base: Option<Bytes>,
}

/// The result of one ballot.
pub(in crate::coordinator) enum Round {
    /// Without a result if it is unknown whether an earlier ballot applied the request.
    Ended(Option<Ended>, Option<Box<LateWrite>>),
    /// Preempted by a higher ballot.
    Beaten,
    /// Too few responses; a request or reply may have been lost.
    Silence,
    /// Too many replicas refused. The flag is set if it is certain that none has stored the request.
    Refused(Error, bool),
    Failed(Error),
    NewerEpoch(u64),
}

/// The replicas and quorum of a request in one epoch.
pub(in crate::coordinator) struct Asking {
    pub(in crate::coordinator) nodes: Nodes,
    pub(in crate::coordinator) counted: Counted,
    required: usize,
}

/// A ballot that needs only its accept phase.
pub(in crate::coordinator) struct Prepared {
    pub(in crate::coordinator) ballot: Ballot,
    pub(in crate::coordinator) newest: Option<ReadRow>,
    pub(in crate::coordinator) is_chosen: bool,
    /// Set if the ballot relies on the partition's promise.
    pub(in crate::coordinator) led: Option<Arc<Led>>,
}

impl Prepared {
    /// From the votes of a majority that has promised `ballot`.
    pub(in crate::coordinator) fn of(ballot: Ballot, votes: &Votes<'_>, asking: &Asking) -> Self {
        // The remaining replicas might show that the row is chosen, but re-proposing it is harmless.
        let (newest, is_chosen) = Proposer::look(&votes.held, (asking.configuration(), asking.required), ballot.epoch)
            .unwrap_or_else(|| (Proposer::newest(&votes.held).cloned(), false));
        Self { ballot, newest, is_chosen, led: None }
    }
}

impl Asking {
    pub(in crate::coordinator) fn configuration(&self) -> &Configuration {
        self.counted.quorum()
    }
}

impl Agreement {
    pub(crate) fn new(key: Bytes, wanted: Wanted, level: Level, (started, timeout): (Instant, Duration)) -> Self {
        let deadline = started + timeout;
        let pending = Pending::new(Proposer::new(wanted), deadline);
        Self {
            key,
            level,
            started,
            deadline,
            pending,
            may_lead: false,
            is_new_key: false,
            feed: None,
            ahead: None,
            beaten: 0,
            took: Duration::ZERO,
            longest_lost: Duration::ZERO,
            slow_losses: 0,
            silence: Duration::ZERO,
            base: None,
        }
    }

    /// Replaces the operation for the next epoch, and keeps the record of earlier proposals.
    pub(crate) fn set_wanted(&self, wanted: Wanted) {
        self.pending.state().proposer.wanted = wanted;
    }

    /// Lets the request run again after it has met an obstacle. Its next ballot begins by resolving this intent.
    pub(crate) fn resume(&mut self, resolution: Option<Resolution>) {
        self.pending.state().proposer.resolution = resolution;
        self.beaten = 0;
    }

    pub(crate) fn id(&self) -> Option<RequestId> {
        self.pending.state().proposer.id
    }

    pub(crate) fn set_id(&self, id: Option<RequestId>) {
        self.pending.state().proposer.id = id;
    }

    /// Whether a replica may have accepted the request, from this node or from another.
    pub(crate) fn may_have_applied(&self) -> bool {
        self.pending.may_have_applied()
    }

    /// Marks a failure as unknown if any proposal may have been accepted.
    pub(crate) fn failed(&self, failure: Error) -> Error {
        failure.unknown_if(self.pending.may_have_applied())
    }

    pub(in crate::coordinator) fn timeout(&self) -> Duration {
        self.deadline.saturating_since(self.started)
    }

    fn is_new_write(&self) -> bool {
        let proposer = &self.pending.state().proposer;
        matches!(proposer.wanted, Wanted::Change(_) | Wanted::Stage(..)) && !proposer.may_have_applied()
    }

    fn looks_first(&self) -> bool {
        let proposer = &self.pending.state().proposer;
        proposer.looks_first() && !proposer.may_have_applied()
    }

    fn pause(&self, stamp: Stamp) -> Duration {
        // The competitor's ballot takes as long, which is seconds for a large row on a slow link.
        let bound = SLOW_PAUSE.saturating_mul(1 << self.slow_losses.min(10)).min(self.timeout() / 4);
        let for_slow_ballots = (4 * self.longest_lost.saturating_sub(PAUSE_MAX)).min(bound);
        let longest =
            PAUSE.max(self.took).saturating_mul(1 << self.beaten.min(10)).min(PAUSE_MAX).max(for_slow_ballots);
        // Per-proposer jitter, so that two proposers do not collide again.
        let mixed = (stamp.time ^ (u64::from(stamp.node.0) << 48)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        Duration::from_micros(mixed % (longest.as_micros() as u64).max(1))
    }
}

impl Coordinator {
    /// Runs a linearizable request in the current epoch. Pass the second result, if any, to
    /// [`Coordinator::await_late`].
    pub(crate) async fn agree(&self, agreement: &mut Agreement) -> (Tried<Ended>, Option<LateWrite>) {
        let (asking, mut report) = match self.begin_agreement(agreement) {
            Ok(begun) => begun,
            Err(tried) => return (*tried, None),
        };
        // Behind a busy queue, a look would rarely find the replicas in agreement.
        let is_busy =
            || self.queues.find(self.placement.keyspace(), &agreement.key).is_some_and(|queue| queue.is_busy());
        let mut round = None;
        if agreement.looks_first() && !is_busy() {
            round = self.look(agreement, &asking, &mut report).await;
            if round.is_none() {
                // Its responses do not explain a failure before the first ballot.
                report.await_answers(&asking.nodes);
            }
        }
        if round.is_none() && agreement.feed.is_some() && agreement.is_new_write() {
            let until = agreement.started + agreement.timeout() / 3;
            let is_intent = matches!(agreement.pending.state().proposer.wanted, Wanted::Stage(..));
            round = self.await_feed(&agreement.key, is_intent, until).await.err().map(Round::Failed);
        }
        let round = match round {
            Some(round) => round,
            None => self.queue_up(agreement, &asking, &mut report).await,
        };
        self.conclude(agreement, round, report)
    }

    /// Reads a key without ever proposing. The result is `None` if the replicas do not agree.
    pub(crate) async fn look_only(&self, agreement: &mut Agreement) -> Tried<Option<Ended>> {
        let Tried { completed, newer_epoch } = match self.begin_agreement(agreement) {
            Ok((asking, mut report)) => match self.look(agreement, &asking, &mut report).await {
                Some(round) => self.conclude(agreement, round, report).0,
                None => return Tried { completed: Reported::new(Ok(None), None), newer_epoch: None },
            },
            Err(tried) => *tried,
        };
        Tried { completed: completed.and_then(|ended| Ok(Some(ended))), newer_epoch }
    }

    fn begin_agreement(&self, agreement: &mut Agreement) -> Result<(Asking, ConsistencyReport), Box<Tried<Ended>>> {
        let asking = self.asking(agreement).map_err(|failure| Tried::refused(agreement.failed(failure)))?;
        let mut report = ConsistencyReport::new(self.node, agreement.level, asking.required, &asking.nodes);
        if let Some(failure) = in_vain(&mut report, &asking.counted, Asked::Write, &self.gone.load()) {
            return Err(Box::new(Tried::given_up(agreement.failed(failure), report)));
        }
        agreement.silence = agreement.silence.max(self.retransmission_timeout(agreement.timeout()));
        Ok((asking, report))
    }

    fn conclude(
        &self,
        agreement: &Agreement,
        round: Round,
        mut report: ConsistencyReport,
    ) -> (Tried<Ended>, Option<LateWrite>) {
        let (result, newer_epoch, late) = match round {
            Round::Ended(Some(ended), late) => (Ok(ended), None, late.map(|late| *late)),
            Round::Ended(None, late) => {
                probe("paxos: later writes hide an outcome");
                (Err(hidden_by_other_writes()), None, late.map(|late| *late))
            }
            Round::Failed(failure) | Round::Refused(failure, _) => (Err(agreement.failed(failure)), None, None),
            Round::NewerEpoch(epoch) => {
                probe("paxos: a proposer meets a newer epoch");
                let reason = format!("the coordinator has not received epoch {epoch} yet; try again");
                (Err(agreement.failed(Error::not_applied(ErrorCode::Unavailable, reason))), Some(epoch), None)
            }
            Round::Beaten | Round::Silence => unreachable!("another ballot follows these"),
        };
        report.took_micros = self.micros_since(agreement.started);
        (Tried { completed: Reported::new(result, Some(report)), newer_epoch }, late)
    }

    /// Whether other nodes have recently proposed for a key.
    pub(crate) fn is_contended(&self, key: &Bytes) -> bool {
        let queue = self.queues.find(self.placement.keyspace(), key);
        queue.is_some_and(|queue| queue.is_contended(self.world.clock().now()))
    }

    /// How long a request with this timeout waits for votes before it asks again.
    pub(crate) fn retransmission_timeout(&self, request_timeout: Duration) -> Duration {
        self.vote_latency.retransmission_timeout(request_timeout).min(INTERVAL_MAX)
    }

    /// Records a reply from another node, even a late one.
    pub(crate) fn note_reply(&self, node: NodeId) {
        self.last_replies.note(node, self.world.clock().now() + self.vote_latency.proposer_timeout());
    }

    /// Prolongs or ends the time in which a key counts as contended.
    pub(crate) fn set_contended(&self, key: &Bytes, is_contended: bool) {
        let until = is_contended.then(|| self.world.clock().now() + self.vote_latency.contention_timeout());
        self.queues.of(self.placement.keyspace(), key).set_contended(until);
    }

    /// Waits until another request's ballot has settled this one, or until it may run ballots itself.
    async fn queue_up(&self, agreement: &mut Agreement, asking: &Asking, report: &mut ConsistencyReport) -> Round {
        let clock = self.world.clock();
        let pending = agreement.pending.clone();
        let terms = (self.placement.epoch(), agreement.level);
        let Some(place) = self.queues.join(self.placement.keyspace(), &agreement.key, &pending, terms) else {
            let reason = format!("{WAITING_MAX} requests are waiting for this key; try again later");
            return Round::Failed(Error::not_applied(ErrorCode::Overloaded, reason));
        };
        let joined = clock.now();
        let turn = tokio::select! {
            biased;
            () = pending.answered() => None,
            turn = place.turn(clock) => Some(turn),
            () = self.timer(agreement.deadline) => None,
        };
        // Its ballot would probably be cut off, and leave the whole batch unknown.
        let has_time = |now: Instant| agreement.deadline.saturating_since(now) >= now.saturating_since(joined) / 2;
        let is_too_late = turn.is_some() && !has_time(clock.now());
        let turn = turn.filter(|_| !is_too_late);
        if is_too_late && agreement.looks_first() && !agreement.is_new_write() {
            // The next request's batch may still answer a read, which has no outcome to leave unknown.
            place.decline_turn();
            tokio::select! {
                biased;
                () = pending.answered() => {}
                () = clock.sleep_until(agreement.deadline) => {}
            }
        }
        if let Some((ended, shared)) = pending.take_answer() {
            probe("paxos: a request is answered by another's batch");
            *report = shared;
            return Round::Ended(ended, None);
        }
        let Some(mut turn) = turn else {
            probe("paxos: a request times out in the queue");
            return Round::Failed(not_its_turn());
        };
        if turn.newer_epoch > self.placement.epoch() {
            drop(place);
            return Round::NewerEpoch(turn.newer_epoch);
        }
        loop {
            if let Some(ahead) = agreement.ahead.filter(|_| agreement.beaten > 0) {
                let until = clock.now() + agreement.pause(Stamp { node: self.node, ..ahead });
                place.back_off(clock, until.min(agreement.deadline), PAUSE_MAX).await;
            }
            let began = clock.now();
            match self.propose(agreement, asking, report, (&place, &mut turn)).await {
                Round::Beaten => {
                    probe("paxos: a ballot is preempted");
                    Metrics::add(&self.metrics.proposals_beaten, 1);
                    place.queue.set_contended(Some(clock.now() + self.vote_latency.contention_timeout()));
                    agreement.beaten += 1;
                    let took = clock.now().saturating_since(began);
                    agreement.longest_lost = agreement.longest_lost.max(took);
                    agreement.slow_losses += u32::from(took > PAUSE_MAX);
                }
                Round::Silence => agreement.silence = (2 * agreement.silence).min(4 * INTERVAL_MAX),
                round => {
                    if let Round::NewerEpoch(epoch) = round {
                        turn.newer_epoch = epoch;
                    }
                    // Leave before the next request gets the turn.
                    drop(place);
                    return round;
                }
            }
        }
    }

    fn asking(&self, agreement: &mut Agreement) -> Result<Asking, Error> {
        let Agreement { key, level, .. } = agreement;
        // Validate the level before raising it.
        let replication = self.placement.replication();
        let asked =
            level.required(replication).map_err(|error| Error::invalid(ErrorCode::InvalidConsistencyLevel, error))?;
        if *level == Level::LocalQuorum || asked < majority(replication) {
            *level = Level::Quorum;
        }
        let (nodes, required, counted) = self.plan(key, *level)?;
        Ok(Asking { nodes: Nodes::from(&nodes[..]), counted, required })
    }

    /// Reads without proposing anything; `None` when the replicas do not agree.
    async fn look(&self, agreement: &mut Agreement, asking: &Asking, report: &mut ConsistencyReport) -> Option<Round> {
        let epoch = self.placement.ballot_epoch_of(&agreement.key);
        let clock = self.world.clock();
        let counted = (asking.configuration(), asking.required);
        let look = ReplicaRequest::Vote(ReplicaVote { key: agreement.key.clone(), ..Default::default() });
        let allowance = match self.reserve(look.clone(), asking.nodes.len(), agreement.deadline).await {
            Ok(allowance) => allowance,
            Err(failure) => return Some(Round::Failed(failure)),
        };
        let mut votes = Votes::ask(self, (asking, asking.required), look, agreement, Some(allowance));
        let mut patience = None;
        let mut silence = clock.now() + agreement.silence;
        loop {
            let until = patience.unwrap_or(silence).min(agreement.deadline);
            match self.next_vote(&mut votes, agreement, report, until).await {
                Ok(true) => {}
                Ok(false) if until.max(clock.now()) >= agreement.deadline => {
                    return Some(Round::Failed(timed_out(report)));
                }
                // A ballot settles a disagreement, and gives a replica that refused another chance.
                Ok(false) if patience.is_some() || votes.held.values().any(Option::is_none) => return None,
                Ok(false) => {
                    silence = match votes.inquire(self, asking, agreement, report) {
                        Ok(next) => next,
                        Err(round) => return Some(round),
                    };
                    continue;
                }
                Err(round) => return Some(round),
            }
            let heard = votes.tally(counted).standing();
            match Proposer::look(&votes.held, counted, epoch) {
                _ if heard == Standing::InVain && report.silent().is_empty() => {
                    return Some(Round::Failed(refused(report, votes.cause)));
                }
                _ if heard == Standing::InVain => {}
                Some((Some(row), true)) if self.has_expired(&agreement.key, row.expires) => {
                    probe("paxos: a read finds an expired row");
                    return None;
                }
                Some((row, true)) => {
                    row.iter().for_each(|row| self.replica.check_returned(&agreement.key, row, agreement.level));
                    row.iter().for_each(|row| self.replica.check_chosen(&agreement.key, row));
                    votes.trim(report);
                    let seen = agreement.pending.state().proposer.seen(row.as_ref());
                    return seen.map(|ended| Round::Ended(Some(ended), None));
                }
                Some((_, false)) => {
                    probe("paxos: a read finds a row that is not chosen");
                    return None;
                }
                None if heard == Standing::Enough && patience.is_none() => {
                    // Wait as long again as the request has taken so far.
                    let now = clock.now();
                    let moment = now.saturating_since(agreement.started).max(MOMENT);
                    patience = Some((now + moment).min(agreement.deadline));
                }
                None => {}
            }
        }
    }

    /// One ballot for this request and those that wait behind it: prepare, decide, accept.
    async fn propose(
        &self,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
        (place, turn): (&Place, &mut Turn),
    ) -> Round {
        // Reset the report: responses to an earlier ballot do not explain this one.
        report.await_answers(&asking.nodes);
        let began = self.world.clock().now();
        if began >= agreement.deadline {
            return Round::Failed(not_its_turn());
        }
        if self.is_too_late(&asking.nodes, agreement.deadline.saturating_since(began)) && agreement.is_new_write() {
            return Round::Failed(self.refuse_late());
        }
        let waiting = place.batch();
        let prepared = self.prepare(agreement, asking, report, turn).await;
        agreement.took = self.world.clock().now().saturating_since(began);
        let Prepared { ballot, newest, is_chosen, led } = match prepared {
            Ok(prepared) => prepared,
            Err(round) => return round,
        };
        let has_expired = newest.as_ref().is_some_and(|row| self.has_expired(&agreement.key, row.expires));
        let held = newest.as_ref();
        let staged = held.and_then(ReadRow::intent).and_then(Intent::value);
        let staged_has_expired = staged.is_some_and(|value| self.has_expired(&agreement.key, value.expires));
        let newest = Newest { row: held, is_chosen, has_expired, staged_has_expired, feed: agreement.feed };
        if !newest.has_room_below(ballot) {
            probe("paxos: a ballot has no version left for an expiry");
            agreement.ahead = agreement.ahead.max(Some(above_batch(ballot.stamp)));
            return Round::Beaten;
        }
        let (batch, Decision { row, results }) =
            decide(&waiting, (self.placement.epoch(), agreement.level), ballot, newest);
        let Some(row) = row else {
            let returned = held.filter(|_| results.iter().any(register::is_observation));
            returned.iter().for_each(|row| self.replica.check_returned(&agreement.key, row, Level::Quorum));
            return Round::Ended(answer(&batch, results, report), None);
        };
        let at = self.world.clock().now();
        let expects_another = turn.expects_another(&row, at);
        let next = (expects_another && led.is_none()).then(|| self.ballot_above(Some(above_batch(ballot.stamp))));
        let key = agreement.key.clone();
        self.replica.check_proposed(&key, (&row, held), applied(&batch, &results, held));
        led.iter().for_each(|led| led.leadership().note_proposed(&key, ballot.stamp));
        agreement.base = held.map(|held| held.stored.clone());
        let accept = ReplicaVote { key: key.clone(), ballot: next.map(Into::into), row: Some(row.stored.clone()) };
        match self.gather_votes(ReplicaRequest::Vote(accept), agreement, (asking, asking.required), report).await {
            Ok(Votes { exchange, held, .. }) => {
                self.replica.check_written(&key, || Some(row.clone()), agreement.level);
                self.replica.check_chosen(&key, &row);
                if row.due_for_feed() == Some(0) {
                    self.note_unpublished_row(&key, written_bytes(newest.row, &row), self.world.clock().now());
                }
                let has_it = |node: &NodeId| held.get(node).is_some_and(Option::is_some);
                if let Some(led) = led.as_ref().filter(|_| has_it(&self.node)) {
                    led.leadership().note_stored(&key, ballot.stamp);
                }
                let missed: Nodes = asking.nodes.iter().copied().filter(|node| !has_it(node)).collect();
                let awaited = missed.iter().copied().filter(|node| !held.contains_key(node)).collect();
                let late = LateWrite::missed((missed, awaited), exchange, (key, &row), (agreement.deadline, led));
                turn.note(expects_another.then_some((row, next)), at);
                Round::Ended(answer(&batch, results, report), late.map(Box::new))
            }
            Err(round) => {
                if matches!(round, Round::Refused(_, true)) {
                    probe("paxos: every acceptor refuses a proposal");
                    batch.iter().for_each(|pending| pending.state().proposer.retract(ballot.stamp));
                }
                match led {
                    // The refusals may concern the partition's promise alone, so the key gets a ballot of its own.
                    Some(led) if matches!(round, Round::Beaten | Round::Refused(..)) => {
                        led.note_bypass();
                        Round::Beaten
                    }
                    _ => round,
                }
            }
        }
    }

    /// Finds a ballot that a majority has promised, and the row that it builds on. The prepare phase is the last resort.
    async fn prepare(
        &self,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
        turn: &mut Turn,
    ) -> Result<Prepared, Round> {
        let epoch = self.placement.ballot_epoch_of(&agreement.key);
        let last = turn.take(epoch, self.world.clock().now()).filter(|_| agreement.beaten == 0);
        let last_row = last.as_ref().map(|(row, _)| row);
        if let Some(prepared) = self.prepare_as_leader(agreement, asking, report, last_row).await? {
            return Ok(prepared);
        }
        // The cached row has not been reconfirmed, so it does not count as chosen.
        if let Some((row, Some(next))) = last {
            probe("paxos: a promised ballot skips the prepare phase");
            return Ok(Prepared { ballot: Ballot::new(epoch, next), newest: Some(row), is_chosen: false, led: None });
        }
        let stamp = self.ballot(agreement.ahead, agreement.deadline).await;
        let prepare = ReplicaVote { key: agreement.key.clone(), ballot: Some(stamp.into()), row: None };
        // A majority is enough to learn the current value at any level.
        let majority = majority(asking.configuration().size());
        let votes = self.gather_votes(ReplicaRequest::Vote(prepare), agreement, (asking, majority), report).await?;
        Ok(Prepared::of(Ballot::new(epoch, stamp), &votes, asking))
    }
}
