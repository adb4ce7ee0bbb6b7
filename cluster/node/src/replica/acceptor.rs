//! The replica as a CASPaxos acceptor: stores promises and accepted rows for linearizable keys.
//!
//! ```text
//!   ReplicaVote { key }               read                                      ─▶ the row, and whether it is a vote
//!   ReplicaVote { key, ballot }       store and sync a promise                  ─▶ the same, or the higher ballot
//!   ReplicaVote { key, row }          put row, drop promise: one atomic batch   ─▶ accepted, or the higher ballot
//!   Claim { key, promise }            promise the partition, unless it is done  ─▶ the key's row, or the higher ballot
//! ```
//!
//! `register` makes the decisions. Promises and rows are synced regardless of the node's durability setting, because an acceptor that
//! loses state breaks consensus. Every write of a linearizable row requires that the partition's promise is still the one that it read,
//! so a proposer that reads under a new promise sees all that was stored under the old one.

use bytes::Bytes;
use engine::world::{Clock, World, probe};
use engine::{Batch, Entry, Expected, Sequence, Snapshot};
use futures_util::future::join3;

use super::promises::{partition_promise_key, promise_key, read, write};
use super::{InlineKey, Replica};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::register::{Acceptor, Ballot, Promise, Refused, Vote};
use crate::replica_set::Request;
use crate::versioning::{ReadRow, Stamp};

/// A key's stored row and promise.
struct Found {
    row: Option<ReadRow>,
    /// Without the partition's promise.
    of_key: Acceptor,
    of_partition: Option<Ballot>,
    /// Preconditions for a subsequent write.
    row_at: Expected,
    promise_at: Expected,
    partition_at: Expected,
    read_at: Sequence,
}

/// The engine keys of a key's row and promise, and of its partition's promise.
struct Keys {
    /// The ballot epoch of the partition.
    epoch: u64,
    row: InlineKey,
    promise: InlineKey,
    partition: InlineKey,
}

/// What a partition's proposer needs from its own replica.
pub(crate) struct OwnState {
    pub(crate) row: Option<ReadRow>,
    /// The highest ballot that was promised or accepted for the key alone.
    pub(crate) of_key: Option<Ballot>,
    pub(crate) of_partition: Option<Ballot>,
}

impl Found {
    fn acceptor(&self) -> Acceptor {
        self.of_key.under(self.of_partition)
    }

    fn into_vote(self, epoch: u64) -> Vote {
        Vote { is_vote: self.acceptor().votes(epoch), row: self.row }
    }

    /// Makes a batch depend on all that was read.
    fn guard(&self, batch: Batch, keys: &Keys) -> Batch {
        let batch = batch.require(&keys.row, self.row_at).require(&keys.promise, self.promise_at);
        batch.require(&keys.partition, self.partition_at).as_read_at(self.read_at)
    }
}

fn at(entry: Option<&Entry>) -> Expected {
    entry.map_or(Expected::Absent, |entry| Expected::At(entry.sequence))
}

fn promise_of(entry: Result<Option<Entry>, engine::Error>) -> Result<(Option<Promise>, Expected), Error> {
    let entry = entry.map_err(|error| refusal::of_read(&error))?;
    Ok((entry.as_ref().map(read).transpose()?, at(entry.as_ref())))
}

impl Replica {
    /// Reads the row and whether it counts as a vote.
    pub(crate) async fn look(&self, key: &[u8]) -> Result<Vote, Error> {
        let keys = self.keys_of_vote(key, Request::Confirm)?;
        let found = self.find(&keys).await?;
        self.sync_relaxed_writes().await?;
        Ok(found.into_vote(keys.epoch))
    }

    /// Reads a key for this node's own proposer. It is no vote, and need not be durable.
    pub(crate) async fn own_state(&self, key: &[u8]) -> Result<OwnState, Error> {
        let Found { row, of_key, of_partition, .. } = self.find(&self.keys_of_vote(key, Request::Read)?).await?;
        Ok(OwnState { row, of_key: of_key.promised.map(|promise| promise.ballot).max(of_key.held), of_partition })
    }

    /// Promises a key's whole partition to a proposer of the present epoch, and then reads the key.
    pub(crate) async fn claim(
        &self,
        key: &[u8],
        stamp: Stamp,
        mut is_first: bool,
    ) -> Result<Result<Vote, Refused>, Error> {
        let keys = self.keys_of_vote(key, Request::Confirm)?;
        self.judge_proposal(key, stamp)?;
        let ballot = Ballot::new(keys.epoch, stamp);
        loop {
            let found = self.find(&keys).await?;
            match found.of_key.claim(found.of_partition, ballot, is_first) {
                Ok(true) => {}
                Ok(false) => {
                    self.sync_relaxed_writes().await?;
                    return Ok(Ok(found.into_vote(keys.epoch)));
                }
                Err(refused) => {
                    probe("paxos: an acceptor refuses a partition promise");
                    return Ok(Err(refused));
                }
            }
            // Every key of the partition would inherit a stamp from the future.
            self.judge(stamp)?;
            let batch = self.promise_batch(key).put(&keys.partition, write(Promise { ballot, told: None }));
            if self.write_vote(batch.require(&keys.partition, found.partition_at)).await? {
                probe("paxos: an acceptor promises a partition");
                is_first = false;
            }
        }
    }

    /// Promises to accept nothing below a ballot of the present epoch.
    pub(crate) async fn promise(&self, key: &[u8], stamp: Stamp) -> Result<Result<Vote, Refused>, Error> {
        let keys = self.keys_of_vote(key, Request::Confirm)?;
        self.judge_proposal(key, stamp)?;
        let taken = self.load.take_prepare(&keys.promise, stamp, self.world.clock().now())?;
        let ballot = Ballot::new(keys.epoch, stamp);
        loop {
            let found = self.find(&keys).await?;
            let promise = match found.acceptor().prepare(ballot) {
                Ok(promise) => promise,
                Err(refused) => {
                    probe("paxos: an acceptor refuses a prepare");
                    return Ok(Err(refused));
                }
            };
            let batch = found.guard(self.promise_batch(key).put(&keys.promise, write(promise)), &keys);
            if self.write_vote(batch).await? {
                probe("paxos: an acceptor promises a ballot");
                taken.done(self.world.clock().now(), self.db.sync_floor());
                return Ok(Ok(found.into_vote(keys.epoch)));
            }
        }
    }

    /// Accepts a row at the ballot given by its stamp, and promises `next` to the same proposer. Returns the row's stamp.
    pub(crate) async fn accept(
        &self,
        key: &[u8],
        row: Bytes,
        next: Option<Stamp>,
    ) -> Result<Result<Stamp, Refused>, Error> {
        let new = ReadRow::decode(row).map_err(|error| refusal::unavailable(error.to_string()))?;
        let ballot = Ballot::of(&new);
        let keys = self.keys_of_vote(key, Request::Write)?;
        if ballot.epoch != keys.epoch {
            return Err(refusal::unavailable(format!(
                "the proposal is for epoch {}, but the replica is in epoch {}",
                ballot.epoch, keys.epoch
            )));
        }
        self.judge_proposal(key, ballot.promise)?;
        let next = next.filter(|next| *next > ballot.stamp).map(|stamp| Ballot::new(ballot.epoch, stamp));
        let _pass = self.pass_hold().await;
        // Any other proposal was admitted with its prepare.
        let take = |_| self.load.take(ballot.stamp, self.world.clock().now());
        let taken = ballot.partition_promise().map(take).transpose()?;
        loop {
            let found = self.find(&keys).await?;
            match found.acceptor().accept(ballot, next) {
                Ok(true) => {}
                Ok(false) => {
                    probe("paxos: an acceptor sees a duplicate accept");
                    self.sync_relaxed_writes().await?;
                    return Ok(Ok(ballot.stamp));
                }
                Err(refused) => {
                    probe("paxos: an acceptor refuses an accept");
                    return Ok(Err(refused));
                }
            }
            let batch = self.accept_batch((key, &keys.row), found.row.as_ref(), &new);
            let batch = match next {
                Some(next) => {
                    probe("paxos: an accept promises the next ballot");
                    batch.put(&keys.promise, write(Promise { ballot: next, told: Some(ballot) }))
                }
                None if found.of_key.promised.is_some() => batch.delete(&keys.promise),
                None => batch,
            };
            let batch = self.with_entries(found.guard(batch, &keys), key, found.row.as_ref(), Some(&new)).await?;
            if self.write_vote(batch).await? {
                taken.into_iter().for_each(|taken| taken.done(self.world.clock().now(), self.db.sync_floor()));
                return Ok(Ok(ballot.stamp));
            }
        }
    }

    /// Extends a batch that replaces `held` with `new` without a vote, so that a row below the partition's promise does not count as one.
    pub(super) async fn with_promise(
        &self,
        batch: Batch,
        key: &[u8],
        held: Option<&ReadRow>,
        new: &ReadRow,
    ) -> Result<Batch, Error> {
        if new.agreed.is_none() {
            return Ok(batch);
        }
        let (keyspace, partition) = (self.placement.keyspace(), self.placement.partition_of(key));
        let (of_key, of_partition) =
            (promise_key(keyspace, partition, key), partition_promise_key(keyspace, partition));
        let snapshot = self.db.snapshot();
        let (batch, promised) = self.require_promise(batch, &of_key, &snapshot).await?;
        let (batch, partition) = self.require_promise(batch, &of_partition, &snapshot).await?;
        let acceptor = Acceptor { promised, held: held.map(Ballot::of) };
        Ok(match acceptor.before_repair(partition.map(|promise| promise.ballot), Ballot::of(new)) {
            Some(promise) => {
                probe("paxos: repair stores a row below a partition promise");
                batch.put(of_key, write(promise))
            }
            None => batch,
        })
    }

    /// Reads a promise, and makes the batch depend on it. One in a quarantined block counts as none: the replica casts no vote under it, and
    /// its healing begins a new epoch.
    async fn require_promise(
        &self,
        batch: Batch,
        key: &[u8],
        snapshot: &Snapshot,
    ) -> Result<(Batch, Option<Promise>), Error> {
        match self.db.get_at(key, snapshot).await {
            Ok(entry) => Ok((batch.require(key, at(entry.as_ref())), entry.as_ref().map(read).transpose()?)),
            Err(error) if self.db.is_quarantined(&error) => Ok((batch, None)),
            Err(error) => Err(refusal::of_read(&error)),
        }
    }

    fn keys_of_vote(&self, key: &[u8], request: Request) -> Result<Keys, Error> {
        let row = self.own_key(key, request)?;
        let (keyspace, partition) = (self.placement.keyspace(), self.placement.partition_of(key));
        Ok(Keys {
            epoch: self.placement.ballot_epoch(partition),
            row,
            promise: promise_key(keyspace, partition, key),
            partition: partition_promise_key(keyspace, partition),
        })
    }

    /// Rejects a promise below the GC watermark: the key's tombstone, or a higher promise, may have been purged.
    fn judge_proposal(&self, key: &[u8], stamp: Stamp) -> Result<(), Error> {
        let of = (self.placement.keyspace(), self.placement.partition_of(key));
        match self.watermarks.above(of, stamp.time) {
            Some(floor) if stamp.time < floor.promised => {
                probe("paxos: a proposal is below the GC watermark");
                Err(refusal::unavailable(format!(
                    "the proposal's timestamp {stamp} is below the tombstone GC watermark; correct the clock of {}",
                    stamp.node
                )))
            }
            _ => Ok(()),
        }
    }

    /// Reads the row and the promises at one sequence.
    async fn find(&self, keys: &Keys) -> Result<Found, Error> {
        let reader = self.db.reader();
        self.dropped.check(self.placement.keyspace())?;
        // On a busy disk, each read that misses the cache waits for a commit.
        let (promise, partition, row) =
            join3(reader.get(&keys.promise), reader.get(&keys.partition), reader.get(&keys.row)).await;
        let (promised, promise_at) = promise_of(promise)?;
        let (partition, partition_at) = promise_of(partition)?;
        let row = row.map_err(|error| refusal::of_read(&error))?;
        let row_at = at(row.as_ref());
        let row = row.map(|entry| self.decode(entry.value)).transpose()?;
        let of_key = Acceptor { promised, held: row.as_ref().map(Ballot::of) };
        Ok(Found {
            row,
            of_key,
            of_partition: partition.map(|promise| promise.ballot),
            row_at,
            promise_at,
            partition_at,
            read_at: reader.sequence(),
        })
    }

    /// Whether a row counted as this replica's vote at `snapshot`. A non-linearizable row always does. A row from an older epoch never
    /// does: repair may have spread it to a majority while another replica holds a higher ballot that did not see it.
    pub(super) async fn is_vote_at(&self, key: &[u8], row: &ReadRow, snapshot: &Snapshot) -> Result<bool, Error> {
        if row.agreed.is_none() {
            return Ok(true);
        }
        let partition = self.placement.partition_of(key);
        let epoch = self.placement.ballot_epoch(partition);
        if row.epoch() != epoch {
            return Ok(false);
        }
        let promise_key = promise_key(self.placement.keyspace(), partition, key);
        // The partition's promise changes no vote until it has been written down for the key.
        let (promised, _) = promise_of(self.db.get_at(&promise_key, snapshot).await)?;
        Ok(Acceptor { promised, held: Some(Ballot::of(row)) }.votes(epoch))
    }

    /// Writes and syncs the batch. Returns `false` if the row or promise changed concurrently.
    async fn write_vote(&self, batch: Batch) -> Result<bool, Error> {
        match self.db.write(batch).await {
            Ok(_) => self.sync_relaxed_writes().await.map(|()| true),
            Err(engine::Error::PreconditionFailed { .. }) => {
                probe("paxos: a vote races with another write");
                Ok(false)
            }
            Err(error) => {
                probe("paxos: a vote cannot be stored");
                Err(refusal::of_write(&error))
            }
        }
    }
}
