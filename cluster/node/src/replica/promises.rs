//! Storage of CASPaxos promises. They are kept apart from the rows, so scans and repair do not see them.
//!
//! ```text
//!   engine key   keyspace + 2^31 (4) │ partition (2) │ user key, or nothing for the partition's promise
//!   value        epoch (8) │ time (8) │ node (2)   of the ballot, then of the row returned to the proposer, if there was one
//!                time (8)                          of that row's partition promise, if it had one (from cluster version 4 on)
//! ```
//!
//! A promise is deleted when its row is accepted. The next repair of the partition deletes abandoned promises: those from older epochs,
//! those that the row has reached by another path, and those below the GC watermark (`watermarks.rs`). Proposals under a promise below the
//! watermark are rejected, and all rows accepted below it are on all replicas.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use engine::world::{Limit, probe};
use engine::{Batch, Entry, Expected, ScanLimits};

use super::{InlineKey, PREFIX_BYTES, Replica, engine_key, inline_key, keys_of};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::register::{Ballot, Promise};
use crate::ring::PartitionId;
use crate::versioning::Stamp;
use crate::world::NodeId;

/// The keyspace bit that marks promises. Real keyspace numbers are allocated from zero upwards.
pub(super) const BESIDE: u32 = 1 << 31;

const BALLOT_BYTES: usize = 18;

/// The page size for scanning promises.
const PAGE_PROMISES: Limit<usize> = Limit::new("promises in a page", 1_000, 1);
const PAGE_BYTES: usize = 1 << 20;

/// The engine key of a key's promise.
pub(super) fn promise_key(keyspace: u32, partition: PartitionId, key: &[u8]) -> InlineKey {
    inline_key(keyspace | BESIDE, partition, key)
}

/// The engine key of a partition's promise. No user key is empty.
pub(super) fn partition_promise_key(keyspace: u32, partition: PartitionId) -> InlineKey {
    promise_key(keyspace, partition, &[])
}

/// Deletes a partition's promises, in the batch that deletes its rows.
pub(crate) fn forget_promises(keyspace: u32, partition: PartitionId, batch: Batch) -> Batch {
    match keys_of(keyspace | BESIDE, partition, &[], &[]) {
        (Bound::Included(from), Bound::Excluded(until)) => batch.delete_range(from, Some(&until)),
        _ => batch,
    }
}

/// Deletes the promises of a removed keyspace.
pub(crate) fn forget_promises_of_keyspace(keyspace: u32, batch: Batch) -> Batch {
    let first = |keyspace: u32| engine_key(keyspace | BESIDE, PartitionId(0), &[]);
    batch.delete_range(first(keyspace), Some(&first(keyspace + 1)))
}

pub(super) fn write(promise: Promise) -> Vec<u8> {
    let ballots = [Some(promise.ballot), promise.told].into_iter().flatten();
    let bytes = ballots.flat_map(|Ballot { epoch, stamp, .. }| {
        [&epoch.to_be_bytes()[..], &stamp.time.to_be_bytes(), &stamp.node.0.to_be_bytes()].concat()
    });
    let told_under = promise.told.and_then(Ballot::partition_promise);
    bytes.chain(told_under.into_iter().flat_map(|promise| promise.time.to_be_bytes())).collect()
}

pub(super) fn read(entry: &Entry) -> Result<Promise, Error> {
    let corrupt = || refusal::corrupt("a stored Paxos promise is corrupt");
    promise_in(&entry.value).ok_or_else(corrupt)
}

fn promise_in(bytes: &[u8]) -> Option<Promise> {
    let ballot = ballot_in(bytes)?;
    let told = match &bytes[BALLOT_BYTES..] {
        [] => None,
        rest if rest.len() == BALLOT_BYTES => Some(ballot_in(rest)?),
        rest => {
            let told = ballot_in(rest)?;
            let time = u64::from_be_bytes(rest[BALLOT_BYTES..].try_into().ok()?);
            Some(Ballot { promise: Stamp { time, ..told.stamp }, ..told })
        }
    };
    Some(Promise { ballot, told })
}

/// The first ballot of a stored promise.
pub(super) fn ballot_in(bytes: &[u8]) -> Option<Ballot> {
    let (epoch, rest) = bytes.split_first_chunk::<8>()?;
    let (time, node) = rest.split_first_chunk::<8>()?;
    let stamp = Stamp { time: u64::from_be_bytes(*time), node: NodeId(u16::from_be_bytes(*node.first_chunk()?)) };
    Some(Ballot::new(u64::from_be_bytes(*epoch), stamp))
}

pub(super) fn is_promise_keyspace(keyspace: u32) -> bool {
    keyspace & BESIDE != 0
}

/// An error if a stored promise is replaced by a lower one.
pub(super) fn check_advance(before: Option<&Bytes>, after: Option<&[u8]>) -> Result<(), String> {
    match (before.and_then(|before| ballot_in(before)), after.and_then(ballot_in)) {
        (Some(before), Some(after)) if after < before => {
            Err(format!("ballot {} replaces {}", after.stamp, before.stamp))
        }
        _ => Ok(()),
    }
}

impl Replica {
    /// Deletes obsolete promises in a page's key range, given the ballots of its rows. Returns how many remaining promises are older
    /// than `old`.
    pub(super) async fn drop_promises(
        &self,
        partition: PartitionId,
        (from, until): (&[u8], &[u8]),
        rows: &BTreeMap<Bytes, Ballot>,
        (closed, old): (u64, u64),
    ) -> Result<u64, Error> {
        let epoch = self.placement.ballot_epoch(partition);
        let mut from = Bytes::copy_from_slice(from);
        let mut left = 0;
        loop {
            let keys = keys_of(self.placement.keyspace() | BESIDE, partition, &from, until);
            let limits = ScanLimits { entries: PAGE_PROMISES.get(), bytes: PAGE_BYTES };
            let found =
                self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
            for (key, entry) in found.entries {
                let promised = read(&entry)?.ballot;
                let is_reached = rows.get(&key[PREFIX_BYTES..]).is_some_and(|held| *held >= promised);
                if promised.epoch < epoch || promised.stamp.time < closed || is_reached {
                    probe("paxos: an obsolete promise is removed");
                    if promised.stamp.time < closed {
                        self.note_promise_expired(partition, closed);
                    }
                    let batch = Batch::new().delete(&key).require(&key, Expected::At(entry.sequence));
                    // On a write error or a conflict with a proposer, the next pass retries.
                    let _ = self.db.write(batch).await;
                } else {
                    left += u64::from(promised.stamp.time < old);
                }
            }
            let Some(next) = found.next else { return Ok(left) };
            from = next.slice(PREFIX_BYTES..);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promise_is_read_as_it_was_written_and_no_prefix_is_another_size() {
        let stamp = |time| Stamp { time, node: NodeId(2) };
        let under_partition = Ballot { epoch: 4, promise: stamp(3), stamp: stamp(50) };
        for (told, bytes) in [(None, 18), (Some(Ballot::new(4, stamp(5))), 36), (Some(under_partition), 44)] {
            let promise = Promise { ballot: Ballot::new(4, stamp(9)), told };
            let written = write(promise);
            assert_eq!((written.len(), promise_in(&written)), (bytes, Some(promise)));
            assert_eq!(promise_in(&written[..bytes - 1]), None);
        }
    }
}
