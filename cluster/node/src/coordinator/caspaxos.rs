//! Coordinates linearizable requests with CASPaxos: this node proposes, and the key's replicas are the acceptors (see `register`).
//!
//! ```text
//!   read    look ─▶ a majority has the same row and ballot ───────────────────────────────▶ reply
//!                   they differ ─▶ wait briefly for the rest ─▶ re-propose the newest row
//!   change  prepare ─▶ promised by a majority ─▶ decide ─▶ accept ─▶ by a majority ──────▶ reply
//!                   ╰─ preempted ─▶ back off ─▶ retry with a higher ballot
//! ```
//!
//! This node batches its requests per key, and back-to-back proposals can skip the prepare phase (`proposal_queue.rs`).
//!
//! The protocol needs a majority to persist each decision, so lower consistency levels are raised to quorum.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, probe};

use super::fail_fast::{Wanted as Asked, in_vain};
use super::proposal_queue::{Pending, Place, Turn, WAITING_MAX};
use super::vote_failures::{hidden_by_other_writes, not_its_turn, refused, timed_out};
use super::{ConsistencyReport, Coordinator, Counted, LateWrite, Level, Said, Tried, majority};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::register::{self, BATCH_MAX, Ballot, Decision, Ended, Newest, Proposer, Standing, Tally, Vote, Wanted};
use crate::replica_set::Configuration;
use crate::rpc::Exchange;
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{ReplicaVote, ReplicaVoted};
use crate::world::{ClusterWorld, NodeId};

/// The initial bound of the random backoff after a preemption. It doubles each time.
const PAUSE: Duration = Duration::from_millis(2);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The minimum time that a read waits for replicas that may still agree.
const MOMENT: Duration = Duration::from_millis(1);

/// A linearizable request, with the state that it keeps across ballots and epochs.
pub(crate) struct Agreement {
    key: Bytes,
    level: Level,
    started: Instant,
    deadline: Instant,
    pending: Arc<Pending>,
    /// What the next ballot must exceed.
    ahead: Option<Stamp>,
    /// The number of preemptions so far.
    beaten: u32,
    /// How long the last ballot took.
    took: Duration,
    /// The current retransmission timeout. It doubles each time that it expires.
    silence: Duration,
}

/// The result of one ballot.
enum Round {
    /// Without a result if it is unknown whether an earlier ballot applied the request.
    Ended(Option<Ended>, Option<Box<LateWrite>>),
    /// Preempted by a higher ballot.
    Beaten,
    /// Too few responses; a request or reply may have been lost.
    Silence,
    Failed(Error),
    NewerEpoch(u64),
}

/// The replicas and quorum of a request in one epoch.
struct Asking {
    nodes: Vec<NodeId>,
    counted: Counted,
    required: usize,
}

impl Asking {
    fn configuration(&self) -> &Configuration {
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
            ahead: None,
            beaten: 0,
            took: Duration::ZERO,
            silence: Duration::ZERO,
        }
    }

    /// Replaces the operation for the next epoch, and keeps the record of earlier proposals.
    pub(crate) fn set_wanted(&self, wanted: Wanted) {
        self.pending.state().proposer.wanted = wanted;
    }

    /// Marks a failure as unknown if any proposal may have been accepted.
    pub(crate) fn failed(&self, failure: Error) -> Error {
        failure.unknown_if(self.pending.may_have_applied())
    }

    fn timeout(&self) -> Duration {
        self.deadline.saturating_since(self.started)
    }

    fn looks_first(&self) -> bool {
        let proposer = &self.pending.state().proposer;
        proposer.looks_first() && !proposer.may_have_applied()
    }

    fn pause(&self, stamp: Stamp) -> Duration {
        let longest = PAUSE.max(self.took).saturating_mul(1 << self.beaten.min(10)).min(PAUSE_MAX);
        // Per-proposer jitter, so that two proposers do not collide again.
        let mixed = (stamp.time ^ (u64::from(stamp.node.0) << 48)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        Duration::from_micros(mixed % (longest.as_micros() as u64).max(1))
    }
}

impl<W: ClusterWorld> Coordinator<W> {
    /// Runs a linearizable request in the current epoch. Pass the second result, if any, to
    /// [`Coordinator::await_late`].
    pub(crate) async fn agree(&self, agreement: &mut Agreement) -> (Tried<Ended>, Option<LateWrite>) {
        let asking = match self.asking(agreement) {
            Ok(asking) => asking,
            Err(failure) => return (Tried::refused(agreement.failed(failure)), None),
        };
        let mut report = self.report_of(agreement, &asking);
        if let Some(failure) = in_vain(&mut report, &asking.counted, Asked::Write, &self.gone.load()) {
            return (Tried::given_up(agreement.failed(failure), report), None);
        }
        agreement.silence = agreement.silence.max(self.retransmission_timeout(agreement.timeout()));
        // Behind a busy queue, a look would rarely find the replicas in agreement.
        let is_busy =
            || self.queues.find(self.placement.keyspace(), &agreement.key).is_some_and(|queue| queue.is_busy());
        let mut round = None;
        if agreement.looks_first() && !is_busy() {
            round = self.look(agreement, &asking, &mut report).await;
        }
        let round = match round {
            Some(round) => round,
            None => self.queue_up(agreement, &asking, &mut report).await,
        };
        let (result, newer_epoch, late) = match round {
            Round::Ended(Some(ended), late) => (Ok(ended), None, late.map(|late| *late)),
            Round::Ended(None, late) => {
                probe("paxos: later writes hide an outcome");
                (Err(hidden_by_other_writes()), None, late.map(|late| *late))
            }
            Round::Failed(failure) => (Err(agreement.failed(failure)), None, None),
            Round::NewerEpoch(epoch) => {
                probe("paxos: a proposer meets a newer epoch");
                let reason = format!("the coordinator has not received epoch {epoch} yet; try again");
                (Err(agreement.failed(Error::not_applied(ErrorCode::Unavailable, reason))), Some(epoch), None)
            }
            Round::Beaten | Round::Silence => unreachable!("another ballot follows these"),
        };
        report.took_micros = self.micros_since(agreement.started);
        (Tried { completed: Reported { result, report: Some(report) }, newer_epoch }, late)
    }

    /// The node that should propose for a key instead of this one, while other nodes compete for it: the first of its replicas that has
    /// replied recently. All of them were asked in the ballot that revealed the competition.
    pub(crate) fn preferred_proposer(&self, key: &Bytes) -> Option<NodeId> {
        let now = self.world.clock().now();
        self.queues.find(self.placement.keyspace(), key).filter(|queue| queue.is_contended(now))?;
        let is_live = |node: &NodeId| *node == self.node || self.last_replies.is_recent(*node, now);
        let replicas = self.placement.replicas(self.placement.partition_of(key));
        replicas.iter().copied().find(is_live).filter(|node| *node != self.node)
    }

    /// How long a request with this timeout waits for votes before it asks again.
    pub(crate) fn retransmission_timeout(&self, request_timeout: Duration) -> Duration {
        self.vote_latency.retransmission_timeout(request_timeout)
    }

    /// Records a reply from another node, even a late one.
    pub(crate) fn note_reply(&self, node: NodeId) {
        self.last_replies.note(node, self.world.clock().now() + self.vote_latency.proposer_timeout());
    }

    /// Prolongs or ends the time in which a key has a [preferred proposer](Self::preferred_proposer).
    pub(crate) fn set_contended(&self, key: &Bytes, is_contended: bool) {
        if let Some(queue) = self.queues.find(self.placement.keyspace(), key) {
            queue
                .set_contended(is_contended.then(|| self.world.clock().now() + self.vote_latency.contention_timeout()));
        }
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
        let turn = tokio::select! {
            biased;
            () = pending.answered() => None,
            turn = place.turn(clock) => Some(turn),
            () = clock.sleep_until(agreement.deadline) => None,
        };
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
            match self.propose(agreement, asking, report, (&place, &mut turn)).await {
                Round::Beaten => {
                    probe("paxos: a ballot is preempted");
                    Metrics::add(&self.metrics.proposals_beaten, 1);
                    place.queue.set_contended(Some(clock.now() + self.vote_latency.contention_timeout()));
                    agreement.beaten += 1;
                }
                Round::Silence => agreement.silence *= 2,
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

    fn report_of(&self, agreement: &Agreement, asking: &Asking) -> ConsistencyReport {
        ConsistencyReport::new(self.node, agreement.level, asking.required, &asking.nodes)
    }

    fn asking(&self, agreement: &mut Agreement) -> Result<Asking, Error> {
        let Agreement { key, level, .. } = agreement;
        // Validate the level before raising it.
        let replication = self.placement.replication();
        let asked = level.required(replication).map_err(Error::invalid_request)?;
        if *level == Level::LocalQuorum || asked < majority(replication) {
            *level = Level::Quorum;
        }
        let (nodes, required, counted) = self.plan(key, *level)?;
        Ok(Asking { nodes: nodes.into_owned(), counted, required })
    }

    /// Reads without proposing anything; `None` when the replicas do not agree.
    async fn look(&self, agreement: &mut Agreement, asking: &Asking, report: &mut ConsistencyReport) -> Option<Round> {
        let epoch = self.placement.epoch();
        let clock = self.world.clock();
        let counted = (asking.configuration(), asking.required);
        let look = ReplicaVote { key: agreement.key.clone(), ..Default::default() };
        let mut votes = Votes::ask(self, asking, look.clone());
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
                    probe("paxos: a read asks silent acceptors again");
                    votes.ask_again(self, asking, look.clone());
                    agreement.silence *= 2;
                    silence = clock.now() + agreement.silence;
                    continue;
                }
                Err(round) => return Some(round),
            }
            let heard = votes.tally(counted).standing();
            match Proposer::look(&votes.held, counted, epoch) {
                _ if heard == Standing::InVain && report.silent().is_empty() => {
                    return Some(Round::Failed(refused(report)));
                }
                _ if heard == Standing::InVain => {}
                Some((Some(row), true)) if self.has_expired(&agreement.key, row.expires) => {
                    probe("paxos: a read finds an expired row");
                    return None;
                }
                Some((row, true)) => {
                    row.iter().for_each(|row| self.replica.check_returned(&agreement.key, row, agreement.level));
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
        if let Some(ahead) = agreement.ahead.filter(|_| agreement.beaten > 0) {
            let clock = self.world.clock();
            let until = clock.now() + agreement.pause(Stamp { node: self.node, ..ahead });
            clock.sleep_until(until.min(agreement.deadline)).await;
        }
        // Reset the report: responses to an earlier ballot do not explain this one.
        *report = self.report_of(agreement, asking);
        let began = self.world.clock().now();
        if began >= agreement.deadline {
            return Round::Failed(not_its_turn());
        }
        let waiting = place.batch();
        let promised = turn.take(self.placement.epoch(), began).filter(|_| agreement.beaten == 0);
        let prepared = match promised {
            // The cached row has not been reconfirmed, so it does not count as chosen.
            Some((row, ballot)) => {
                probe("paxos: a promised ballot skips the prepare phase");
                Ok((ballot, Some(row), false))
            }
            None => self.prepare(agreement, asking, report).await,
        };
        agreement.took = self.world.clock().now().saturating_since(began);
        let (ballot, newest, is_chosen) = match prepared {
            Ok(prepared) => prepared,
            Err(round) => return round,
        };
        let has_expired = newest.as_ref().is_some_and(|row| self.has_expired(&agreement.key, row.expires));
        let held = newest.as_ref();
        let newest = Newest { row: held, is_chosen, has_expired };
        let (batch, Decision { row, results }) = decide(&waiting, agreement.level, ballot, newest);
        let Some(row) = row else {
            held.iter().for_each(|row| self.replica.check_returned(&agreement.key, row, Level::Quorum));
            return Round::Ended(answer(&batch, results, report), None);
        };
        let at = self.world.clock().now();
        // Leave space for the versions of the next batch.
        let above_versions = Stamp { time: ballot.stamp.time.saturating_add(BATCH_MAX.get() as u64), ..ballot.stamp };
        let next = turn.expects_another(&row, at).then(|| self.ballot_above(Some(above_versions)));
        let key = agreement.key.clone();
        let new = Some(row.stored.clone());
        let accept = ReplicaVote { key: key.clone(), ballot: next.map(Into::into), row: new };
        match self.gather_votes(accept, agreement, (asking, asking.required), report).await {
            Ok(Votes { exchange, held, .. }) => {
                self.replica.check_written(&key, || Some(row.clone()), agreement.level);
                let has_it = |node: &NodeId| held.get(node).is_some_and(Option::is_some);
                let missed: Vec<NodeId> = asking.nodes.iter().copied().filter(|node| !has_it(node)).collect();
                let awaited = missed.iter().copied().filter(|node| !held.contains_key(node)).collect();
                let late = LateWrite::missed((missed, awaited), exchange, (key, &row), agreement.deadline);
                turn.note(row, next, at);
                Round::Ended(answer(&batch, results, report), late.map(Box::new))
            }
            Err(round) => round,
        }
    }

    /// Runs the prepare phase. Returns the ballot, the newest row, and whether that row is chosen.
    async fn prepare(
        &self,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
    ) -> Result<(Ballot, Option<ReadRow>, bool), Round> {
        let stamp = self.ballot(agreement.ahead, agreement.deadline).await;
        let key = agreement.key.clone();
        let ballot = Ballot { epoch: self.placement.epoch(), stamp };
        // A majority is enough to learn the current value at any level.
        let majority = majority(asking.configuration().size());
        let prepare = ReplicaVote { key, ballot: Some(stamp.into()), row: None };
        let prepared = self.gather_votes(prepare, agreement, (asking, majority), report).await?;
        let counted = (asking.configuration(), asking.required);
        // The remaining replicas might show that the row is chosen, but re-proposing it is harmless.
        let (newest, is_chosen) = Proposer::look(&prepared.held, counted, ballot.epoch)
            .unwrap_or_else(|| (Proposer::newest(&prepared.held).cloned(), false));
        Ok((ballot, newest, is_chosen))
    }

    /// Sends a request to all replicas and waits for `required` votes in each replica set.
    async fn gather_votes(
        &self,
        ask: ReplicaVote,
        agreement: &mut Agreement,
        (asking, required): (&Asking, usize),
        report: &mut ConsistencyReport,
    ) -> Result<Votes, Round> {
        *report = self.report_of(agreement, asking);
        let clock = self.world.clock();
        let mut votes = Votes::ask(self, asking, ask.clone());
        let asked = clock.now();
        let mut sent = asked;
        let mut silence = asked + agreement.silence;
        loop {
            if !self.next_vote(&mut votes, agreement, report, silence.min(agreement.deadline)).await? {
                match &ask.row {
                    _ if clock.now() >= agreement.deadline => break,
                    // No ballot is promised twice.
                    None => {
                        probe("paxos: a prepare times out and is retried");
                        return Err(Round::Silence);
                    }
                    // The silent replicas may be down, leaving no quorum without those that promised a higher ballot.
                    Some(_) if votes.is_beaten => return Err(Round::Beaten),
                    Some(_) => {
                        probe("paxos: an accept is sent again");
                        votes.ask_again(self, asking, ask.clone())
                    }
                }
                agreement.silence *= 2;
                sent = clock.now();
                silence = sent + agreement.silence;
                continue;
            }
            match votes.tally((asking.configuration(), required)).standing() {
                Standing::Enough => {
                    self.vote_latency.note(clock.now().saturating_since(sent));
                    return Ok(votes);
                }
                Standing::InVain if votes.is_beaten => return Err(Round::Beaten),
                Standing::InVain if report.silent().is_empty() => {
                    probe("paxos: too many acceptors refuse");
                    return Err(Round::Failed(refused(report)));
                }
                // The rest may be down while the other proposer advances, so wait only as long again.
                Standing::Open if votes.is_beaten => {
                    let now = clock.now();
                    silence = silence.min(now + now.saturating_since(asked).max(MOMENT));
                }
                // Further replies may report a newer epoch or a higher ballot.
                Standing::InVain | Standing::Open => {}
            }
        }
        probe("paxos: a ballot reaches its deadline");
        self.vote_latency.note_timeout(agreement.timeout());
        let failure = timed_out(report);
        // A promise alone changes nothing.
        let proposer = &agreement.pending.state().proposer;
        let unknown = matches!(proposer.wanted, Wanted::Read) || proposer.may_have_applied();
        Err(Round::Failed(Error::not_applied(failure.code, failure.message).unknown_if(unknown)))
    }

    /// Handles the next reply; `false` on timeout.
    async fn next_vote(
        &self,
        votes: &mut Votes,
        agreement: &mut Agreement,
        report: &mut ConsistencyReport,
        until: Instant,
    ) -> Result<bool, Round> {
        let clock = self.world.clock();
        let (from, reply) = tokio::select! {
            biased;
            reply = votes.reply() => reply,
            () = clock.sleep_until(until) => return Ok(false),
        };
        // After a process pause, the reply may be stale.
        if clock.now() > agreement.deadline {
            return Ok(false);
        }
        self.watch_clock(from, &reply, agreement.started);
        if reply.newer_epoch > self.placement.epoch() {
            return Err(Round::NewerEpoch(reply.newer_epoch));
        }
        let (said, vote) = match read_vote(reply) {
            Answer::Given(vote, said) => (said, Some(vote)),
            Answer::Beaten(ahead) => {
                agreement.ahead = agreement.ahead.max(Some(ahead));
                votes.is_beaten = true;
                (Said::Refused(format!("preempted by the higher ballot {ahead}")), None)
            }
            Answer::Refused(said) => (said, None),
        };
        report.note(from, said, self.micros_since(agreement.started));
        votes.held.entry(from).or_insert(vote);
        Ok(true)
    }
}

/// Decides for those of the `waiting` requests that are still there and fit the ballot, and returns them. The first always does.
fn decide<'w>(
    waiting: &'w [Arc<Pending>],
    level: Level,
    ballot: Ballot,
    newest: Newest<'_>,
) -> (Vec<&'w Pending>, Decision) {
    let lent = waiting.iter().filter_map(|pending| Some((&**pending, pending.lend((ballot.epoch, level))?)));
    let (batch, mut proposers): (Vec<&Pending>, Vec<Proposer>) = lent.unzip();
    let decision = register::decide(&mut Vec::from_iter(&mut proposers), ballot, newest);
    batch.iter().zip(proposers).for_each(|(pending, proposer)| pending.give_back(proposer));
    (batch, decision)
}

/// Returns the result of the batch's first request, and delivers the others.
fn answer(batch: &[&Pending], results: Vec<Option<Ended>>, report: &ConsistencyReport) -> Option<Ended> {
    let mut results = batch.iter().zip(results);
    let (_, own) = results.next().expect("a batch includes the request that proposes it");
    results.for_each(|(pending, ended)| pending.answer(ended, report));
    own
}

/// A request to all replicas of a key and their votes. A refusal is recorded as `None`.
struct Votes {
    exchange: Exchange,
    /// The exchange before the first retransmission, whose replies may only be slow.
    first: Option<Exchange>,
    held: BTreeMap<NodeId, Option<Vote>>,
    /// Whether a replica reported a higher ballot.
    is_beaten: bool,
}

impl Votes {
    fn ask<W: ClusterWorld>(coordinator: &Coordinator<W>, asking: &Asking, ask: ReplicaVote) -> Self {
        let exchange = coordinator.exchanges.open();
        coordinator.ask(&exchange, &asking.nodes, &ReplicaRequest::Vote(ask));
        Self { exchange, first: None, held: BTreeMap::new(), is_beaten: false }
    }

    /// Resends the request to the replicas that have not responded.
    fn ask_again<W: ClusterWorld>(&mut self, coordinator: &Coordinator<W>, asking: &Asking, ask: ReplicaVote) {
        let silent: Vec<NodeId> = asking.nodes.iter().copied().filter(|node| !self.held.contains_key(node)).collect();
        // Replicas drop a repeated request id.
        self.first.get_or_insert(std::mem::replace(&mut self.exchange, coordinator.exchanges.open()));
        coordinator.ask(&self.exchange, &silent, &ReplicaRequest::Vote(ask));
    }

    async fn reply(&mut self) -> (NodeId, ReplicaReply) {
        let Some(first) = &mut self.first else { return self.exchange.reply().await };
        tokio::select! {
            biased;
            reply = first.reply() => reply,
            reply = self.exchange.reply() => reply,
        }
    }

    fn tally<'c>(&self, (configuration, required): (&'c Configuration, usize)) -> Tally<'c> {
        let mut tally = Tally::new(configuration, required);
        self.held.iter().for_each(|(node, vote)| tally.note(*node, vote.is_some()));
        tally
    }
}

enum Answer {
    Given(Vote, Said),
    Beaten(Stamp),
    Refused(Said),
}

fn read_vote(reply: ReplicaReply) -> Answer {
    let makes_no_sense =
        || Answer::Refused(Said::Refused("malformed response; check that all nodes run the same version".to_string()));
    let ReplicaReply { refused, row, version, voted, .. } = reply;
    if let Some(refused) = refused {
        return Answer::Refused(Said::refusal(&refused));
    }
    let Some(ReplicaVoted { is_refused, ahead, is_vote }) = voted.map(|voted| *voted) else { return makes_no_sense() };
    let (Ok(ahead), Ok(row)) = (ahead.map(Stamp::try_from).transpose(), row.map(ReadRow::decode).transpose()) else {
        return makes_no_sense();
    };
    match (is_refused, ahead) {
        (true, Some(ahead)) => Answer::Beaten(ahead),
        (true, None) => makes_no_sense(),
        (false, _) => {
            let holds = Said::Holds(row.as_ref().map(ReadRow::version));
            let said = if version.is_some() { Said::Applied } else { holds };
            Answer::Given(Vote { row, is_vote }, said)
        }
    }
}
