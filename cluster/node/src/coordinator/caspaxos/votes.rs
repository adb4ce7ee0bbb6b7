//! Sends one phase of CASPaxos to a key's replicas, and collects their votes.
//!
//! ```text
//!   ask all ─▶ enough votes ─▶ done        lost ─▶ ask again, unless that would reuse a promise        a higher ballot ─▶ preempted
//! ```

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::task::Poll;

use stormglass_world::{Clock, Instant, Lane, World, probe};

use super::proposal::{Agreement, Asking, MOMENT, Round};
use super::vote_failures::{refused, timed_out};
use crate::coordinator::allowance::Allowance;
use crate::coordinator::fail_fast::{self, in_vain};
use crate::coordinator::hedging::Hedge;
use crate::coordinator::{ConsistencyReport, Coordinator, Inquiries, Said};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error};
use crate::register::{Standing, Tally, Vote, Wanted};
use crate::replica_set::Configuration;
use crate::rpc::Exchange;
use crate::versioning::{ReadRow, Stamp};
use crate::wire::ReplicaVoted;
use crate::world::NodeId;

impl Coordinator {
    /// Sends a request to all replicas and waits for `required` votes in each replica set.
    pub(in crate::coordinator) async fn gather_votes(
        &self,
        ask: ReplicaRequest,
        agreement: &mut Agreement,
        (asking, required): (&Asking, usize),
        report: &mut ConsistencyReport,
    ) -> Result<Votes<'_>, Round> {
        report.await_answers(&asking.nodes);
        let clock = self.world.clock();
        let mut votes = Votes::ask(self, (asking, required), ask, agreement, None);
        let asked = votes.began;
        let mut silence = asked + agreement.silence;
        loop {
            if !self.next_vote(&mut votes, agreement, report, silence.min(agreement.deadline)).await? {
                if clock.now() >= agreement.deadline {
                    break;
                }
                // The silent replicas may be down, leaving no quorum without those that have refused.
                if !is_repeatable(&votes.request) && votes.held.values().any(Option::is_none) {
                    return Err(Round::Silence);
                }
                if votes.is_beaten {
                    return Err(Round::Beaten);
                }
                silence = votes.inquire(self, asking, agreement, report)?;
                continue;
            }
            match votes.tally((asking.configuration(), required)).standing() {
                Standing::Enough => {
                    votes.trim(report);
                    self.note_vote(&asking.nodes, clock.now().saturating_since(votes.sent));
                    return Ok(votes);
                }
                Standing::InVain if votes.is_beaten => return Err(Round::Beaten),
                Standing::InVain if report.silent().is_empty() => {
                    probe("paxos: too many acceptors refuse");
                    let is_stored_nowhere = votes.resent.is_empty() && !votes.may_be_stored;
                    return Err(Round::Refused(refused(report, votes.cause), is_stored_nowhere));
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
        let failure = timed_out(report);
        // A promise alone changes nothing.
        let proposer = &agreement.pending.state().proposer;
        let unknown = matches!(proposer.wanted, Wanted::Read) || proposer.may_have_applied();
        Err(Round::Failed(Error::not_applied(failure.code, failure.message).unknown_if(unknown)))
    }

    /// Handles the next reply; `false` on timeout.
    pub(in crate::coordinator) async fn next_vote(
        &self,
        votes: &mut Votes<'_>,
        agreement: &mut Agreement,
        report: &mut ConsistencyReport,
        until: Instant,
    ) -> Result<bool, Round> {
        let clock = self.world.clock();
        // The caller wants another vote, so those that it has do not suffice.
        if votes.hedge.as_ref().is_some_and(|hedge| hedge.is_exhausted() || votes.held.values().any(Option::is_none)) {
            votes.ask_the_rest(self);
        }
        let (from, mut reply) = loop {
            let due = votes.hedge.as_ref().and_then(|hedge| hedge.due()).filter(|due| *due < until);
            tokio::select! {
                biased;
                (from, reply) = next_reply(&mut votes.exchange, &mut votes.resent) => match &mut votes.allowance {
                    Some(allowance) if !allowance.suffices(&reply) => {
                        Box::pin(allowance.enlarge(&reply)).await.map_err(Round::Failed)?;
                        votes.ask_again(self, from);
                    }
                    _ if reply.lacks_value => votes.ask_again(self, from),
                    _ => break (from, reply),
                },
                node = votes.inquiries.lost() => votes.on_lost(self, node)?,
                () = self.timer(due.unwrap_or(until)) => match due {
                    Some(_) => votes.ask_the_rest(self),
                    None => return Ok(false),
                },
            }
        };
        votes.hedge.iter_mut().for_each(|hedge| self.note_answer(hedge, from));
        // After a process pause, the reply may be stale.
        if clock.read_again() > agreement.deadline {
            return Ok(false);
        }
        self.watch_clock(from, &reply, agreement.started);
        if reply.newer_epoch > self.placement.epoch() {
            return Err(Round::NewerEpoch(reply.newer_epoch));
        }
        votes.may_be_stored |= reply.refused.as_ref().is_none_or(Error::is_unknown);
        votes.cause = votes.cause.max(reply.cause());
        if reply.has_known_row {
            reply.row.clone_from(&agreement.base);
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

/// No ballot is promised twice, so a request for a new promise cannot be sent again.
fn is_repeatable(request: &ReplicaRequest) -> bool {
    match request {
        ReplicaRequest::Vote(vote) => vote.row.is_some() || vote.ballot.is_none(),
        ReplicaRequest::Claim(claim) => !claim.is_first,
        _ => false,
    }
}

/// A request to all replicas of a key and their votes. A refusal is recorded as `None`.
pub(in crate::coordinator) struct Votes<'c> {
    request: ReplicaRequest,
    /// Set for a read that proposes nothing.
    allowance: Option<Allowance<'c>>,
    began: Instant,
    /// The time of the last transmission.
    sent: Instant,
    deadline: Instant,
    inquiries: Inquiries,
    pub(in crate::coordinator) exchange: Exchange,
    /// Each retransmission has an exchange of its own, because replicas drop a repeated request number.
    resent: Vec<(NodeId, Exchange)>,
    pub(in crate::coordinator) held: BTreeMap<NodeId, Option<Vote>>,
    /// Whether a replica reported a higher ballot.
    is_beaten: bool,
    /// Set for a request that only reads, and so goes to as few replicas as possible.
    hedge: Option<Hedge>,
    /// Whether any reply was not a definite refusal.
    may_be_stored: bool,
    /// The greatest cause among the refusals.
    pub(in crate::coordinator) cause: Option<Cause>,
}

impl<'c> Votes<'c> {
    pub(in crate::coordinator) fn ask(
        coordinator: &Coordinator,
        (asking, required): (&Asking, usize),
        request: ReplicaRequest,
        agreement: &Agreement,
        allowance: Option<Allowance<'c>>,
    ) -> Self {
        let only_reads = !request.is_write() || matches!(&request, ReplicaRequest::Claim(claim) if !claim.is_first);
        let began = coordinator.world.clock().now();
        let votes = Self {
            request,
            allowance,
            began,
            sent: began,
            deadline: agreement.deadline,
            inquiries: Inquiries::default(),
            exchange: coordinator.exchanges.open(),
            resent: Vec::new(),
            held: BTreeMap::new(),
            is_beaten: false,
            hedge: only_reads
                .then(|| coordinator.hedge(&asking.nodes, (&asking.counted, required), agreement.timeout())),
            may_be_stored: false,
            cause: None,
        };
        let to = votes.hedge.as_ref().map_or(&asking.nodes[..], Hedge::first);
        let number = votes.exchange.number();
        let send_elided = |base| coordinator.outbox.send_elided(number, to, &votes.request, base, votes.deadline);
        if !agreement.base.as_ref().is_some_and(send_elided) {
            votes.send(coordinator, &votes.exchange, to);
        }
        votes
    }

    fn send(&self, coordinator: &Coordinator, exchange: &Exchange, to: &[NodeId]) {
        match &self.allowance {
            Some(allowance) => allowance.ask(exchange, to),
            None => coordinator.ask(exchange, to, &self.request, self.deadline),
        }
    }

    fn ask_the_rest(&mut self, coordinator: &Coordinator) {
        if let Some(rest) = self.hedge.as_mut().map(|hedge| coordinator.widen(hedge)) {
            self.send(coordinator, &self.exchange, &rest);
        }
    }

    /// Removes the replicas that were not asked from a report.
    pub(in crate::coordinator) fn trim(&self, report: &mut ConsistencyReport) {
        self.hedge.iter().for_each(|hedge| hedge.trim(report));
    }

    /// Asks the silent replicas about the request, and returns when to do so again. Fails if their votes can no longer help.
    pub(in crate::coordinator) fn inquire(
        &mut self,
        coordinator: &Coordinator,
        asking: &Asking,
        agreement: &Agreement,
        report: &mut ConsistencyReport,
    ) -> Result<Instant, Round> {
        if let Some(epoch) = coordinator.replica.newer_epoch_behind(coordinator.replica.fence_of_keys()) {
            return Err(Round::NewerEpoch(epoch));
        }
        if let Some(failure) = in_vain(report, &asking.counted, fail_fast::Wanted::Write, &coordinator.gone.load()) {
            return Err(Round::Failed(failure));
        }
        let is_asked = |node: NodeId| self.hedge.as_ref().is_none_or(|hedge| hedge.is_asked(node));
        for node in asking.nodes.iter().filter(|node| !self.held.contains_key(node) && is_asked(**node)) {
            let last = self.resent.iter().find(|(to, _)| to == node).map_or(&self.exchange, |(_, exchange)| exchange);
            self.inquiries.ask(coordinator, *node, last.number(), Lane::Request);
        }
        Ok(coordinator.world.clock().now() + coordinator.inquiry_interval(agreement.silence, self.began))
    }

    fn on_lost(&mut self, coordinator: &Coordinator, node: NodeId) -> Result<(), Round> {
        if self.held.contains_key(&node) {
            return Ok(());
        }
        Metrics::add(&coordinator.metrics().requests_resent, 1);
        if !is_repeatable(&self.request) {
            probe("paxos: a prepare times out and is retried");
            return Err(Round::Silence);
        }
        if self.request.is_write() {
            probe("paxos: an accept is sent again");
        } else {
            probe("paxos: a read asks silent acceptors again");
        }
        self.ask_again(coordinator, node);
        Ok(())
    }

    fn ask_again(&mut self, coordinator: &Coordinator, node: NodeId) {
        let exchange = coordinator.exchanges.open();
        self.send(coordinator, &exchange, &[node]);
        self.sent = coordinator.world.clock().now();
        self.inquiries.forget(node);
        self.resent.retain(|(to, _)| *to != node);
        self.resent.push((node, exchange));
    }

    pub(in crate::coordinator) fn tally<'t>(&self, (configuration, required): (&'t Configuration, usize)) -> Tally<'t> {
        let mut tally = Tally::new(configuration, required);
        self.held.iter().for_each(|(node, vote)| tally.note(*node, vote.is_some()));
        tally
    }
}

async fn next_reply(first: &mut Exchange, resent: &mut [(NodeId, Exchange)]) -> (NodeId, ReplicaReply) {
    poll_fn(|context| {
        let exchanges = std::iter::once(&mut *first).chain(resent.iter_mut().map(|(_, exchange)| exchange));
        exchanges.map(|exchange| exchange.poll_reply(context)).find(Poll::is_ready).unwrap_or(Poll::Pending)
    })
    .await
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
