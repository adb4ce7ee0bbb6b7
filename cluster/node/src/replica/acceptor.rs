//! The replica as a CASPaxos acceptor: stores promises and accepted rows for linearizable keys.
//!
//! ```text
//!   ReplicaVote { key }               read                                      ─▶ the row, and whether it is a vote
//!   ReplicaVote { key, ballot }       store and sync a promise                  ─▶ the same, or the higher ballot
//!   ReplicaVote { key, row }          put row, drop promise: one atomic batch   ─▶ accepted, or the higher ballot
//! ```
//!
//! `register` makes the decisions. Promises and rows are synced regardless of the node's durability setting, because an acceptor that
//! loses state breaks consensus.

use bytes::Bytes;
use engine::world::{Clock, World, probe};
use engine::{Batch, Entry, Expected, Snapshot};

use super::promises::{promise_key, read, write};
use super::{Refusal, Replica};
use crate::register::{Acceptor, Ballot, Promise, Refused, Vote};
use crate::replica_set::Request;
use crate::versioning::{ReadRow, Stamp};

/// A key's stored row and promise.
struct Found {
    row: Option<ReadRow>,
    acceptor: Acceptor,
    /// Preconditions for a subsequent write.
    row_at: Expected,
    promise_at: Expected,
}

impl<W: World> Replica<W> {
    /// Reads the row and whether it counts as a vote.
    pub(crate) async fn look(&self, key: &[u8]) -> Result<Vote, Refusal> {
        let keys = self.keys_of_vote(key, Request::Confirm)?;
        let found = self.find(&keys).await?;
        self.sync_relaxed_writes().await?;
        Ok(self.vote(found))
    }

    /// Promises to accept nothing below a ballot of the present epoch.
    pub(crate) async fn promise(&self, key: &[u8], stamp: Stamp) -> Result<Result<Vote, Refused>, Refusal> {
        let (row_key, promise_key) = self.keys_of_vote(key, Request::Confirm)?;
        self.judge_proposal(key, stamp)?;
        let taken = self.load.take_prepare(&promise_key, stamp, self.world.clock().now())?;
        let ballot = Ballot { epoch: self.placement.epoch(), stamp };
        let keys = (row_key, promise_key);
        loop {
            let found = self.find(&keys).await?;
            let promise = match found.acceptor.prepare(ballot) {
                Ok(promise) => promise,
                Err(refused) => {
                    probe("paxos: an acceptor refuses a prepare");
                    return Ok(Err(refused));
                }
            };
            let batch = Batch::new().put(&keys.1, write(promise));
            let batch = batch.require(&keys.0, found.row_at).require(&keys.1, found.promise_at);
            if self.write_vote(batch).await? {
                probe("paxos: an acceptor promises a ballot");
                taken.done(self.world.clock().now());
                return Ok(Ok(self.vote(found)));
            }
        }
    }

    /// Accepts a row at the ballot given by its stamp, and promises `next` to the same proposer. Returns the row's stamp.
    pub(crate) async fn accept(
        &self,
        key: &[u8],
        row: Bytes,
        next: Option<Stamp>,
    ) -> Result<Result<Stamp, Refused>, Refusal> {
        let new = ReadRow::decode(row).map_err(|error| Refusal::definite(error.to_string()))?;
        let ballot = Ballot::of(&new);
        if ballot.epoch != self.placement.epoch() {
            return Err(Refusal::definite(format!(
                "the proposal is for epoch {}, but the replica is in epoch {}",
                ballot.epoch,
                self.placement.epoch()
            )));
        }
        let keys = self.keys_of_vote(key, Request::Write)?;
        self.judge_proposal(key, ballot.stamp)?;
        let next = next.filter(|next| *next > ballot.stamp).map(|stamp| Ballot { stamp, ..ballot });
        loop {
            let found = self.find(&keys).await?;
            match found.acceptor.accept(ballot, next) {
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
            let batch = Batch::new().put(&keys.0, &new.stored);
            let batch = match next {
                Some(next) => {
                    probe("paxos: an accept promises the next ballot");
                    batch.put(&keys.1, write(Promise { ballot: next, told: Some(ballot) }))
                }
                None if found.acceptor.promised.is_some() => batch.delete(&keys.1),
                None => batch,
            };
            let batch = batch.require(&keys.0, found.row_at).require(&keys.1, found.promise_at);
            let batch = self.with_entries(batch, key, found.row.as_ref(), Some(&new)).await?;
            let batch = if new.row.value.is_none() { batch.as_deletion() } else { batch };
            if self.write_vote(batch).await? {
                return Ok(Ok(ballot.stamp));
            }
        }
    }

    fn keys_of_vote(&self, key: &[u8], request: Request) -> Result<(Bytes, Bytes), Refusal> {
        let row = self.own_key(key, request)?;
        let partition = self.placement.partition_of(key);
        Ok((row, promise_key(self.placement.keyspace(), partition, key)))
    }

    /// Rejects a proposal below the GC watermark: the key's tombstone may have been purged.
    fn judge_proposal(&self, key: &[u8], stamp: Stamp) -> Result<(), Refusal> {
        let of = (self.placement.keyspace(), self.placement.partition_of(key));
        match self.watermarks.above(of, stamp.time) {
            Some(floor) if stamp.time < floor.promised => {
                probe("paxos: a proposal is below the GC watermark");
                Err(Refusal::definite(format!(
                    "the proposal's timestamp {stamp} is below the tombstone GC watermark; correct the clock of {}",
                    stamp.node
                )))
            }
            _ => Ok(()),
        }
    }

    /// Reads the row and the promise from one snapshot.
    async fn find(&self, (row_key, promise_key): &(Bytes, Bytes)) -> Result<Found, Refusal> {
        let snapshot = self.db.snapshot();
        let promise = self.db.get_at(promise_key, &snapshot).await.map_err(|error| Refusal::of_read(&error))?;
        let row = self.db.get_at(row_key, &snapshot).await.map_err(|error| Refusal::of_read(&error))?;
        let at = |entry: &Option<Entry>| entry.as_ref().map_or(Expected::Absent, |entry| Expected::At(entry.sequence));
        let row_at = at(&row);
        let promise_at = at(&promise);
        let row = row.map(|entry| self.decode(entry.value)).transpose()?;
        let promised = promise.as_ref().map(read).transpose()?;
        let acceptor = Acceptor { promised, held: row.as_ref().map(Ballot::of) };
        Ok(Found { row, acceptor, row_at, promise_at })
    }

    /// Whether a row counted as this replica's vote at `snapshot`. A non-linearizable row always does. A row from an older epoch never
    /// does: repair may have spread it to a majority while another replica holds a higher ballot that did not see it.
    pub(super) async fn is_vote_at(&self, key: &[u8], row: &ReadRow, snapshot: &Snapshot) -> Result<bool, Refusal> {
        if row.agreed.is_none() {
            return Ok(true);
        }
        if row.epoch() != self.placement.epoch() {
            return Ok(false);
        }
        let promise_key = promise_key(self.placement.keyspace(), self.placement.partition_of(key), key);
        let promise = self.db.get_at(&promise_key, snapshot).await.map_err(|error| Refusal::of_read(&error))?;
        let promised = promise.as_ref().map(read).transpose()?;
        Ok(Acceptor { promised, held: Some(Ballot::of(row)) }.votes(self.placement.epoch()))
    }

    fn vote(&self, found: Found) -> Vote {
        Vote { row: found.row, is_vote: found.acceptor.votes(self.placement.epoch()) }
    }

    /// Writes and syncs the batch. Returns `false` if the row or promise changed concurrently.
    async fn write_vote(&self, batch: Batch) -> Result<bool, Refusal> {
        match self.db.write(batch).await {
            Ok(_) => self.sync_relaxed_writes().await.map(|()| true),
            Err(engine::Error::PreconditionFailed { .. }) => {
                probe("paxos: a vote races with another write");
                Ok(false)
            }
            Err(error) => {
                probe("paxos: a vote cannot be stored");
                Err(Refusal::of_write(&error))
            }
        }
    }
}
