//! Sends one phase of CASPaxos to a key's replicas, and collects their votes.
//!
//! ```text
//!   ask all ─▶ enough votes ─▶ done        silence ─▶ ask again, unless that would reuse a promise        a higher ballot ─▶ preempted
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_world::{Clock, Instant, World, probe};

use super::caspaxos::{Agreement, Asking, MOMENT, Round};
use super::hedging::Hedge;
use super::vote_failures::{refused, timed_out};
use super::{ConsistencyReport, Coordinator, Said};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::outcome::{Cause, Error};
use crate::register::{Standing, Tally, Vote, Wanted};
use crate::replica_set::Configuration;
use crate::rpc::Exchange;
use crate::versioning::{ReadRow, Stamp};
use crate::wire::ReplicaVoted;
use crate::world::NodeId;

impl Coordinator {
    /// Sends a request to all replicas and waits for `required` votes in each replica set.
    pub(super) async fn gather_votes(
        &self,
        ask: ReplicaRequest,
        agreement: &mut Agreement,
        (asking, required): (&Asking, usize),
        report: &mut ConsistencyReport,
    ) -> Result<Votes, Round> {
        *report = self.report_of(agreement, asking);
        let clock = self.world.clock();
        let mut votes = Votes::ask(self, (asking, required), &ask, agreement.timeout());
        let asked = clock.now();
        let mut sent = asked;
        let mut silence = asked + agreement.silence;
        loop {
            if !self.next_vote(&mut votes, agreement, report, silence.min(agreement.deadline)).await? {
                match is_repeatable(&ask) {
                    _ if clock.now() >= agreement.deadline => break,
                    false => {
                        probe("paxos: a prepare times out and is retried");
                        return Err(Round::Silence);
                    }
                    // The silent replicas may be down, leaving no quorum without those that promised a higher ballot.
                    true if votes.is_beaten => return Err(Round::Beaten),
                    true => {
                        probe("paxos: an accept is sent again");
                        votes.ask_again(self, asking, &ask)
                    }
                }
                agreement.silence *= 2;
                sent = clock.now();
                silence = sent + agreement.silence;
                continue;
            }
            match votes.tally((asking.configuration(), required)).standing() {
                Standing::Enough => {
                    votes.trim(report);
                    self.vote_latency.note(clock.now().saturating_since(sent));
                    return Ok(votes);
                }
                Standing::InVain if votes.is_beaten => return Err(Round::Beaten),
                Standing::InVain if report.silent().is_empty() => {
                    probe("paxos: too many acceptors refuse");
                    let is_stored_nowhere = votes.first.is_none() && !votes.may_be_stored;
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
        self.vote_latency.note_timeout(agreement.timeout());
        let failure = timed_out(report);
        // A promise alone changes nothing.
        let proposer = &agreement.pending.state().proposer;
        let unknown = matches!(proposer.wanted, Wanted::Read) || proposer.may_have_applied();
        Err(Round::Failed(Error::not_applied(failure.code, failure.message).unknown_if(unknown)))
    }

    /// Handles the next reply; `false` on timeout.
    pub(super) async fn next_vote(
        &self,
        votes: &mut Votes,
        agreement: &mut Agreement,
        report: &mut ConsistencyReport,
        until: Instant,
    ) -> Result<bool, Round> {
        let clock = self.world.clock();
        // The caller wants another vote, so those that it has do not suffice.
        if votes
            .hedge
            .as_ref()
            .is_some_and(|(hedge, _)| hedge.is_exhausted() || votes.held.values().any(Option::is_none))
        {
            votes.ask_the_rest(self);
        }
        let (from, reply) = loop {
            let due = votes.hedge.as_ref().and_then(|(hedge, _)| hedge.due()).filter(|due| *due < until);
            tokio::select! {
                biased;
                reply = votes.reply() => break reply,
                () = clock.sleep_until(due.unwrap_or(until)) => match due {
                    Some(_) => votes.ask_the_rest(self),
                    None => return Ok(false),
                },
            }
        };
        votes.hedge.iter_mut().for_each(|(hedge, _)| self.note_answer(hedge, from));
        // After a process pause, the reply may be stale.
        if clock.now() > agreement.deadline {
            return Ok(false);
        }
        self.watch_clock(from, &reply, agreement.started);
        if reply.newer_epoch > self.placement.epoch() {
            return Err(Round::NewerEpoch(reply.newer_epoch));
        }
        votes.may_be_stored |= reply.refused.as_ref().is_none_or(Error::is_unknown);
        votes.cause = votes.cause.max(reply.cause());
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
        ReplicaRequest::Vote(vote) => vote.row.is_some(),
        ReplicaRequest::Claim(claim) => !claim.is_first,
        _ => false,
    }
}

/// A request to all replicas of a key and their votes. A refusal is recorded as `None`.
pub(super) struct Votes {
    pub(super) exchange: Exchange,
    /// The exchange before the first retransmission, whose replies may only be slow.
    first: Option<Exchange>,
    pub(super) held: BTreeMap<NodeId, Option<Vote>>,
    /// Whether a replica reported a higher ballot.
    is_beaten: bool,
    /// Set for a request that only reads, and so goes to as few replicas as possible.
    hedge: Option<(Hedge, ReplicaRequest)>,
    /// Whether any reply was not a definite refusal.
    may_be_stored: bool,
    /// The greatest cause among the refusals.
    pub(super) cause: Option<Cause>,
}

impl Votes {
    pub(super) fn ask(
        coordinator: &Coordinator,
        (asking, required): (&Asking, usize),
        ask: &ReplicaRequest,
        timeout: Duration,
    ) -> Self {
        let only_reads = !ask.is_write() || matches!(ask, ReplicaRequest::Claim(claim) if !claim.is_first);
        let hedge =
            only_reads.then(|| (coordinator.hedge(&asking.nodes, (&asking.counted, required), timeout), ask.clone()));
        let exchange = coordinator.exchanges.open();
        coordinator.ask(&exchange, hedge.as_ref().map_or(&asking.nodes, |(hedge, _)| hedge.first()), ask);
        Self {
            exchange,
            first: None,
            held: BTreeMap::new(),
            is_beaten: false,
            hedge,
            may_be_stored: false,
            cause: None,
        }
    }

    fn ask_the_rest(&mut self, coordinator: &Coordinator) {
        if let Some((hedge, ask)) = &mut self.hedge {
            coordinator.ask(&self.exchange, &coordinator.widen(hedge), ask);
        }
    }

    /// Removes the replicas that were not asked from a report.
    pub(super) fn trim(&self, report: &mut ConsistencyReport) {
        self.hedge.iter().for_each(|(hedge, _)| hedge.trim(report));
    }

    /// Resends the request to the replicas that have not responded.
    pub(super) fn ask_again(&mut self, coordinator: &Coordinator, asking: &Asking, ask: &ReplicaRequest) {
        let silent: Vec<NodeId> = asking.nodes.iter().copied().filter(|node| !self.held.contains_key(node)).collect();
        self.hedge.iter_mut().for_each(|(hedge, _)| drop(coordinator.widen(hedge)));
        // Replicas drop a repeated request id.
        self.first.get_or_insert(std::mem::replace(&mut self.exchange, coordinator.exchanges.open()));
        coordinator.ask(&self.exchange, &silent, ask);
    }

    async fn reply(&mut self) -> (NodeId, ReplicaReply) {
        let Some(first) = &mut self.first else { return self.exchange.reply().await };
        tokio::select! {
            biased;
            reply = first.reply() => reply,
            reply = self.exchange.reply() => reply,
        }
    }

    pub(super) fn tally<'c>(&self, (configuration, required): (&'c Configuration, usize)) -> Tally<'c> {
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
