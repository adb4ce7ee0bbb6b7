//! Prepares a ballot under this node's promise for the key's partition (see `register::Leadership`).
//!
//! ```text
//!   no promise      Claim ─▶ a majority syncs it, and returns the key's rows
//!   promise         the cached row, or the own replica's, if it is the last proposal; else Claim again, which only reads
//!                   a key that the request has just made up has no row to read
//! ```
//!
//! Whenever that does not work, the caller prepares the key alone, as any node may.

use std::sync::Arc;

use bytes::Bytes;
use stormglass_world::{Clock, World, probe};

use super::batches::above_batch;
use super::leaderships::{Led, Seat};
use super::proposal::{Agreement, Asking, Prepared, Round};
use super::vote_failures::not_its_turn;
use crate::coordinator::{ConsistencyReport, Coordinator, majority};
use crate::message::{Claim, ReplicaRequest};
use crate::register::{Ballot, Wanted};
use crate::replica::OwnState;
use crate::versioning::{ReadRow, Stamp};

/// A read of a key under a partition's promise.
enum Reading {
    /// It asks for the promise.
    First,
    /// With the own replica's row. After a failover every key is read like this, when the links have the least room.
    Later(Option<Bytes>),
}

impl Coordinator {
    /// `None` if the key needs a ballot of its own. `last` is the row of this node's previous proposal for the key.
    pub(in crate::coordinator) async fn prepare_as_leader(
        &self,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
        last: Option<&ReadRow>,
    ) -> Result<Option<Prepared>, Round> {
        let needs_history = {
            let proposer = &agreement.pending.state().proposer;
            proposer.id.is_none() && matches!(proposer.wanted, Wanted::Change(_))
        };
        let is_eligible = asking.counted.serves(self.node);
        let is_new_key = std::mem::take(&mut agreement.is_new_key);
        if !is_eligible || needs_history || agreement.beaten > 0 {
            return Ok(None);
        }
        let clock = self.world.clock();
        let partition = self.placement.partition_of(&agreement.key);
        let seat = self.leaderships.seat(self.placement.keyspace(), partition, self.placement.ballot_epoch(partition));
        let current = || seat.current(clock.now(), self.replica.watermarks().promise_lifetime());
        let mut led = current();
        if led.is_none() && agreement.may_lead && seat.may_claim(clock.now()) {
            let _claiming = tokio::select! {
                biased;
                claiming = seat.claiming.lock() => claiming,
                () = clock.sleep_until(agreement.deadline) => return Err(Round::Failed(not_its_turn())),
            };
            led = current();
            if led.is_none() && seat.may_claim(clock.now()) {
                return Box::pin(self.claim(&seat, agreement, asking, report)).await;
            }
        }
        let Some(led) = led else { return Ok(None) };
        if is_new_key && self.knows_no_competitor(&led, agreement).await {
            probe("paxos: a new key is written without a read");
            return Ok(Some(self.stamped(led, None, false)));
        }
        let prepared = self.find_base((&seat, &led), agreement, asking, report, last).await?;
        if prepared.is_none() {
            probe("paxos: a key bypasses the partition promise");
            led.note_bypass();
        }
        Ok(prepared)
    }

    async fn claim(
        &self,
        seat: &Seat,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
    ) -> Result<Option<Prepared>, Round> {
        // A predecessor's clock may be a little ahead. A key's stamps may be far ahead, and must not spread to its partition.
        let own = self.without_stalling(self.replica.own_state(&agreement.key)).await.and_then(Result::ok);
        let last = own.as_ref().and_then(|own| own.of_partition).map(|ballot| ballot.stamp);
        let known = own.into_iter().flat_map(|own| [own.of_partition, own.of_key]).flatten();
        let ahead = known.map(|ballot| ballot.stamp).filter(|stamp| !self.replica.is_too_far_ahead(*stamp)).max();
        // A node that restarts with an earlier clock may do this, if its own replica missed the promise.
        let repeats = |last: &Stamp| {
            last.node == self.node
                && self.world.buggify().fires_one_in(8, "a partition is claimed with its last promise")
        };
        let stamp = self.ballot(ahead, agreement.deadline).await;
        let promised = Ballot::new(seat.epoch, last.filter(repeats).unwrap_or(stamp));
        let claimed = self.read_under(promised, Reading::First, agreement, asking, report).await;
        let now = self.world.clock().now();
        let Ok(Some(prepared)) = claimed else {
            probe("paxos: a claim for a partition fails");
            seat.lose(promised, now);
            return claimed;
        };
        probe("paxos: a node becomes the proposer of a partition");
        self.replica.check_claimed(&agreement.key, promised);
        Ok(Some(self.stamped(seat.take(promised, now), prepared.newest, prepared.is_chosen)))
    }

    /// Whether the own replica has no ballot for the key, and no other promise for its partition.
    async fn knows_no_competitor(&self, led: &Led, agreement: &Agreement) -> bool {
        self.refresh_clocks(agreement.deadline).await;
        let own = self.without_stalling(self.replica.own_state(&agreement.key)).await;
        matches!(own, Some(Ok(own)) if own.of_key.is_none() && own.of_partition == Some(led.promised))
    }

    async fn find_base(
        &self,
        (seat, led): (&Seat, &Arc<Led>),
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
        last: Option<&ReadRow>,
    ) -> Result<Option<Prepared>, Round> {
        self.refresh_clocks(agreement.deadline).await;
        let base = led.leadership().base(&agreement.key);
        match last.map(|row| (row, Ballot::of(row))) {
            Some((row, ballot)) if base.is_own_row(ballot) => {
                return Ok(Some(self.stamped(led.clone(), Some(row.clone()), false)));
            }
            Some((_, ballot)) if base.is_preempted_by(ballot) => return Ok(None),
            _ => {}
        }
        // Without the own replica, it is unknown what was proposed under this promise.
        let own = self.without_stalling(self.replica.own_state(&agreement.key)).await;
        let Some(Ok(OwnState { row, of_key, of_partition })) = own else { return Ok(None) };
        if of_partition.is_some_and(|ballot| base.is_preempted_by(ballot)) {
            probe("paxos: another node has claimed the partition");
            seat.lose(led.promised, self.world.clock().now());
            return Ok(None);
        }
        if of_key.is_some_and(|ballot| base.is_preempted_by(ballot)) {
            return Ok(None);
        }
        if row.as_ref().is_some_and(|row| base.is_own_row(Ballot::of(row))) {
            probe("paxos: a proposal builds on the own replica's row");
            return Ok(Some(self.stamped(led.clone(), row, false)));
        }
        let Some(read) = Box::pin(self.read_under(
            led.promised,
            Reading::Later(row.map(|row| row.stored)),
            agreement,
            asking,
            report,
        ))
        .await?
        else {
            return Ok(None);
        };
        if !base.is_newest_row(read.newest.as_ref().map(Ballot::of)) {
            probe("paxos: the last proposal for a key is on no majority");
            return Ok(None);
        }
        Ok(Some(self.stamped(led.clone(), read.newest, read.is_chosen)))
    }

    /// Reads the key from a majority that has promised its partition. `None` if there is none, and time is left to try without.
    async fn read_under(
        &self,
        promised: Ballot,
        reading: Reading,
        agreement: &mut Agreement,
        asking: &Asking,
        report: &mut ConsistencyReport,
    ) -> Result<Option<Prepared>, Round> {
        let is_first = matches!(reading, Reading::First);
        let promise = Some(promised.stamp.into());
        let mut claim = Claim { key: agreement.key.clone(), promise, is_first, known_row: None };
        if let Reading::Later(Some(own)) = reading {
            claim.known_row = Some(claim.digest(&own));
            agreement.base = Some(own);
        }
        let majority = majority(asking.configuration().size());
        match self.gather_votes(ReplicaRequest::Claim(claim), agreement, (asking, majority), report).await {
            Ok(votes) => Ok(Some(Prepared::of(promised, &votes, asking))),
            Err(Round::Beaten | Round::Refused(..)) => Ok(None),
            Err(round) => Err(round),
        }
    }

    /// The next ballot under a promise. A key's stamps rise, whichever promises they were made under.
    fn stamped(&self, led: Arc<Led>, newest: Option<ReadRow>, is_chosen: bool) -> Prepared {
        let highest = newest.as_ref().map_or(led.promised.stamp, |row| row.row.stamp.max(led.promised.stamp));
        let ballot = Ballot { stamp: self.ballot_above(Some(above_batch(highest))), ..led.promised };
        Prepared { ballot, newest, is_chosen, led: Some(led) }
    }
}
