//! Compares a replica's reply with what its engine held while it served the request.
//!
//! Other requests run meanwhile, so a reply is right if it agrees with any value that the key had in that time.

use bytes::Bytes;
use engine::Sequence;
use engine::db::Shadow;
use engine::world::invariant;

use crate::message::{Claim, ReplicaReply, ReplicaRequest};
use crate::register::Ballot;
use crate::replica::keys::{PREFIX_BYTES, engine_key, readable_key};
use crate::replica::{Replica, promises};
use crate::ring::PartitionId;
use crate::versioning::{Merged, ReadRow, Stamp, merge};
use crate::wire::{ReplicaFill, ReplicaHeal, ReplicaHints, ReplicaVote};

/// A request that is being served.
pub(in crate::replica) struct Serving {
    request: ReplicaRequest,
    /// The engine's sequence when it began.
    began: Sequence,
}

/// Whether a reply promises that what it says survives a power loss, at every durability setting.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Promise {
    Stored,
    Durable,
}

struct Check<'a> {
    replica: &'a Replica,
    shadow: &'a Shadow,
    began: Sequence,
}

impl Replica {
    /// `None` in production.
    #[inline]
    pub(in crate::replica) fn begin_check(&self, request: &ReplicaRequest) -> Option<Box<Serving>> {
        self.db.shadow().map(|(_, began)| Box::new(Serving { request: request.clone(), began }))
    }

    pub(in crate::replica) fn check_reply(&self, serving: &Serving, reply: &ReplicaReply) {
        let Some((shadow, _)) = self.db.shadow().filter(|_| reply.refused.is_none()) else { return };
        let check = Check { replica: self, shadow, began: serving.began };
        invariant("a replica holds what its reply says", || check.reply(&serving.request, reply));
        invariant("a row that arrived below a partition promise is no vote", || check.vote(&serving.request, reply));
        let written: Vec<&Bytes> = match &serving.request {
            ReplicaRequest::Put(put) => vec![&put.key],
            ReplicaRequest::Vote(ReplicaVote { key, row: Some(_), .. }) => vec![key],
            ReplicaRequest::Heal(ReplicaHeal { rows }) | ReplicaRequest::Hints(ReplicaHints { rows, .. }) => {
                rows.iter().take(1).map(|row| &row.key).collect()
            }
            _ => Vec::new(),
        };
        written.into_iter().for_each(|key| self.check_entries_of(self.placement.partition_of(key)));
    }
}

impl Check<'_> {
    fn reply(&self, request: &ReplicaRequest, reply: &ReplicaReply) -> Result<(), String> {
        match request {
            ReplicaRequest::Get(get) => self.held(&get.key, reply.row.as_ref(), Promise::Stored),
            ReplicaRequest::Update(update) => self.held(&update.key, reply.row.as_ref(), Promise::Stored),
            ReplicaRequest::Put(put) => self.covered(&put.key, &put.row, Promise::Stored),
            ReplicaRequest::Vote(_) | ReplicaRequest::Claim(_)
                if reply.voted.as_ref().is_none_or(|voted| voted.is_refused) =>
            {
                Ok(())
            }
            ReplicaRequest::Claim(Claim { key, promise, .. }) => {
                self.held(key, reply.row.as_ref(), Promise::Durable)?;
                let stamp = promise.and_then(|promise| Stamp::try_from(promise).ok());
                stamp.map_or(Ok(()), |stamp| self.promised((key, &[]), stamp, reply.row.as_ref()))
            }
            ReplicaRequest::Vote(ReplicaVote { key, row: Some(row), .. }) => {
                self.held(key, Some(row), Promise::Durable)
            }
            ReplicaRequest::Vote(ReplicaVote { key, ballot, .. }) => {
                self.held(key, reply.row.as_ref(), Promise::Durable)?;
                let stamp = ballot.and_then(|ballot| Stamp::try_from(ballot).ok());
                stamp.map_or(Ok(()), |stamp| self.promised((key, key), stamp, reply.row.as_ref()))
            }
            ReplicaRequest::Heal(ReplicaHeal { rows }) => {
                rows.iter().try_for_each(|row| self.covered(&row.key, &row.row, Promise::Durable))
            }
            ReplicaRequest::Hints(ReplicaHints { rows, .. }) => {
                let mut timely = rows.iter().filter(|row| !self.replica.is_below_promise(&row.key, &row.row));
                timely.try_for_each(|row| self.covered(&row.key, &row.row, Promise::Durable))
            }
            ReplicaRequest::Settle(step) => {
                let of = (self.replica.placement.keyspace(), PartitionId(step.partition as u16));
                let (key, is_raised) = crate::replica::watermarks::record_at_least(of, (step.promised, step.closed));
                self.had(&key, Promise::Durable, "the watermark", is_raised)?;
                match self.shadow.promised() < self.began {
                    true => Err("it raises a watermark over rows that are not durable".to_string()),
                    false => Ok(()),
                }
            }
            ReplicaRequest::Fill(fill) => self.whole_page(fill, reply),
            _ => Ok(()),
        }
    }

    /// An error if the reply votes for a row that was stored after the partition had been promised to a higher ballot.
    fn vote(&self, request: &ReplicaRequest, reply: &ReplicaReply) -> Result<(), String> {
        let Some(voted) = reply.voted.as_ref().filter(|voted| !voted.is_refused) else { return Ok(()) };
        let (key, stored) = match (request, &reply.row) {
            (ReplicaRequest::Vote(ReplicaVote { key, row: Some(row), .. }), _) => (key, row),
            (ReplicaRequest::Vote(ReplicaVote { key, .. }) | ReplicaRequest::Claim(Claim { key, .. }), Some(row))
                if voted.is_vote =>
            {
                (key, row)
            }
            _ => return Ok(()),
        };
        let placement = &self.replica.placement;
        let of = (placement.keyspace(), placement.partition_of(key));
        let broken = || {
            let row = Ballot::of(&ReadRow::decode(stored.clone()).ok()?);
            let arrived = self.shadow.first_write(&self.row_key(key), Sequence(0), |value| value == stored)?;
            let promise = self.shadow.value(&promises::partition_promise_key(of.0, of.1), arrived)??;
            let promise = promises::ballot_in(&promise)?;
            // No proposal can use a promise below the GC watermark.
            let is_usable = promise.epoch == placement.ballot_epoch(of.1)
                && promise.stamp.time >= self.replica.watermarks.of(of).promised;
            (is_usable && row.epoch == promise.epoch && row < promise).then_some((row.stamp, promise.stamp))
        };
        broken().map_or(Ok(()), |(row, promise)| Err(format!("{}: {row} is below {promise}", key.escape_ascii())))
    }

    fn row_key(&self, key: &[u8]) -> Bytes {
        engine_key(self.replica.placement.keyspace(), self.replica.placement.partition_of(key), key)
    }

    /// An error unless the key has had a value that is `wanted`.
    fn had(
        &self,
        key: &[u8],
        promise: Promise,
        what: &str,
        wanted: impl Fn(Option<&Bytes>) -> bool,
    ) -> Result<(), String> {
        let Some(values) = self.shadow.values_since(key, self.began, self.shadow.promised()) else { return Ok(()) };
        match values.iter().find(|(value, _)| wanted(value.as_ref())) {
            Some((_, is_durable)) if *is_durable || promise == Promise::Stored => Ok(()),
            Some(_) => Err(format!("{what} of {} would not survive a power loss", readable_key(key))),
            None => Err(format!("{what} of {} is not what the engine holds", readable_key(key))),
        }
    }

    fn held(&self, key: &[u8], row: Option<&Bytes>, promise: Promise) -> Result<(), String> {
        self.had(&self.row_key(key), promise, "the row", |value| value == row)
    }

    /// The row, or a newer one, is stored, unless tombstone GC has passed it.
    fn covered(&self, key: &[u8], row: &Bytes, promise: Promise) -> Result<(), String> {
        let placement = &self.replica.placement;
        let closed = self.replica.watermarks.of((placement.keyspace(), placement.partition_of(key))).closed;
        let Some(row) = ReadRow::decode(row.clone()).ok().filter(|row| row.row.stamp.time >= closed) else {
            return Ok(());
        };
        self.had(&self.row_key(key), promise, "the written row", |value| {
            let held = value.and_then(|value| ReadRow::decode(value.clone()).ok());
            [0, closed].into_iter().any(|closed| merge(held.as_ref(), &row, closed) == Merged::Held)
        })
    }

    /// The promise for `scope`, which is the key or empty for its partition, is durable, and `row` was not replaced before it was made.
    fn promised(&self, (key, scope): (&[u8], &[u8]), stamp: Stamp, row: Option<&Bytes>) -> Result<(), String> {
        let placement = &self.replica.placement;
        let promise_key = promises::promise_key(placement.keyspace(), placement.partition_of(key), scope);
        let is_promise = |value: &Bytes| promises::ballot_in(value).is_some_and(|ballot| ballot.stamp == stamp);
        self.had(&promise_key, Promise::Durable, "the promise", |value| value.is_some_and(is_promise))?;
        let Some(began) = self.shadow.first_write(&promise_key, self.began, is_promise) else { return Ok(()) };
        Check { began, ..*self }.held(key, row, Promise::Stored)
    }

    /// A streamed page has every row of its range, tombstones included.
    fn whole_page(&self, fill: &ReplicaFill, reply: &ReplicaReply) -> Result<(), String> {
        let (keyspace, partition) = (self.replica.placement.keyspace(), PartitionId(fill.partition as u16));
        let stored =
            self.replica.shadowed_entries(keyspace, partition, (&fill.from, &reply.complete_until), self.began);
        stored.into_iter().flatten().try_for_each(|(key, _)| {
            let sent = reply.rows.iter().find(|row| row.key == key[PREFIX_BYTES..]).map(|row| &row.row);
            self.had(&key, Promise::Stored, "the streamed row", |value| value == sent)
        })
    }
}
