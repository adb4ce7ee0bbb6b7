//! Replaces a quarantined key range, one conditional batch at a time.
//!
//! ```text
//!   delete the range │ put back each key that is still readable │ put the rebuilt keys │ only if the range has not changed
//! ```
//!
//! A key is lost if reading it fails on a quarantined block. Only lost keys change, so candidates may be gathered long before: a key that
//! was written since is readable. Before the batch, the corrupt block itself keeps lost keys refused, also after a crash.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use bytes::Bytes;
use engine::world::{Limit, probe};
use engine::{Batch, Snapshot};

use super::{PREFIX_BYTES, Replica, generation};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::ring::PartitionId;
use crate::versioning::{Merged, ReadRow, Siblings, StampBound, merge};

/// The size of a batch. The key limit is halved after each conflict.
const KEYS_MAX: Limit<usize> = Limit::new("keys in a batch of a range rebuild", 1_024, 1);
const SALVAGED_BYTES_MAX: Limit<usize> = Limit::new("bytes salvaged in a batch of a range rebuild", 1 << 20, 1);

/// Consecutive conflicts after which the range is left for the next attempt.
const CONFLICTS_MAX: usize = 64;

/// The possible contents of lost keys, by engine key. A key may have none.
pub(crate) type Candidates = BTreeMap<Bytes, Vec<Bytes>>;

/// How a lost key is replaced.
pub(crate) enum Replacement<'a> {
    /// With its candidate, or deleted if it has none.
    Derived,
    /// Like `Derived`, and the function may add to the batch.
    DerivedWith(&'a (dyn Fn(&Bytes, Batch) -> Batch + Sync)),
    /// With the merge of its candidates, which are the rows of other replicas.
    Rows { partition: PartitionId, watermark: u64, keeps_siblings: bool, index_entries: &'a Candidates },
}

/// A batch that contains the readable keys but not yet the lost ones.
struct Draft {
    batch: Batch,
    end: Bytes,
    /// The lost keys, each with its value from an older table, if any.
    lost: Vec<(Bytes, Option<Bytes>)>,
}

/// The row that replaces a lost one, from the other replicas' `copies` and their highest GC watermark.
///
/// `salvaged` comes from an older table. It may be the only copy of a write, or the corrupt block may have purged it, so only what
/// is at or above the watermark is kept.
pub(crate) fn rebuilt(copies: Vec<ReadRow>, salvaged: Option<ReadRow>, watermark: u64) -> Option<ReadRow> {
    let merged = |held: ReadRow, incoming: ReadRow, watermark| match merge(Some(&held), &incoming, watermark) {
        Merged::Held => held,
        Merged::Incoming => incoming,
        Merged::Both(both) => both,
    };
    let copy = copies.into_iter().reduce(|held, incoming| merged(held, incoming, 0));
    let Some(salvaged) = salvaged.filter(|row| row.row.stamp.time >= watermark) else { return copy };
    Some(match (copy, &salvaged.siblings) {
        (Some(copy), _) => merged(copy, salvaged, watermark),
        (None, Some(siblings)) => ReadRow::of_siblings(Siblings::default().merge(siblings, watermark)),
        (None, None) => salvaged,
    })
}

impl Replica {
    /// Makes a range of engine keys readable again.
    pub(crate) async fn replace_range(
        &self,
        mut range: Range<Bytes>,
        candidates: &Candidates,
        replacement: Replacement<'_>,
    ) -> Result<(), Error> {
        let (mut keys_max, mut conflicts) = (KEYS_MAX.get(), 0);
        while !range.is_empty() {
            let snapshot = self.db.snapshot();
            let draft =
                self.draft(&range, candidates, keys_max, &snapshot).await.map_err(|error| refusal::of_read(&error))?;
            let end = draft.end.clone();
            let (batch, highest) = self.complete(draft, candidates, &replacement).await?;
            match self.write_rows(batch, highest).await {
                Ok(_) => (range.start, keys_max, conflicts) = (end, KEYS_MAX.get().min(keys_max * 2), 0),
                Err(engine::Error::PreconditionFailed { .. } | engine::Error::BatchTooLarge { .. })
                    if conflicts < CONFLICTS_MAX =>
                {
                    probe("healing: a range replacement is retried");
                    (keys_max, conflicts) = (keys_max.div_ceil(2), conflicts + 1);
                }
                Err(error) => return Err(refusal::of_write(&error)),
            }
        }
        Ok(())
    }

    async fn draft(
        &self,
        range: &Range<Bytes>,
        candidates: &Candidates,
        keys_max: usize,
        snapshot: &Snapshot,
    ) -> Result<Draft, engine::Error> {
        let until = |end: &Bytes| (Bound::Included(range.start.clone()), Bound::Excluded(end.clone()));
        let (mut keys, mut bytes, mut end) = (BTreeMap::new(), 0, range.end.clone());
        let mut salvage = self.db.salvage(until(&end), snapshot)?;
        while let Some((key, entry)) = salvage.next().await? {
            if keys.len() >= keys_max || bytes >= SALVAGED_BYTES_MAX.get() {
                end = key;
                break;
            }
            bytes += key.len() + entry.value.len();
            keys.insert(key, Some(entry.value));
        }
        for (key, _) in candidates.range(until(&end)).take(keys_max + 1) {
            keys.entry(key.clone()).or_default();
        }
        let end = keys.keys().nth(keys_max).cloned().unwrap_or(end);
        let mut batch =
            Batch::new().delete_range(&range.start, Some(&end)).require_range(until(&end), snapshot.sequence());
        let mut lost = Vec::new();
        for (key, salvaged) in keys.into_iter().take(keys_max) {
            match self.db.get_at(&key, snapshot).await {
                Ok(Some(entry)) => batch = batch.put(key, entry.value),
                Ok(None) => {}
                Err(error) if self.db.is_quarantined(&error) => {
                    probe("healing: a lost row is rebuilt");
                    lost.push((key, salvaged))
                }
                Err(error) => return Err(error),
            }
        }
        Ok(Draft { batch, end, lost })
    }

    /// Adds the lost keys. Also returns the highest hybrid time of their rows.
    async fn complete(
        &self,
        draft: Draft,
        candidates: &Candidates,
        replacement: &Replacement<'_>,
    ) -> Result<(Batch, u64), Error> {
        let mut batch = draft.batch;
        let mut highest = 0;
        for (key, salvaged) in draft.lost {
            let values = candidates.get(&key).map_or(&[][..], Vec::as_slice);
            let derived = |batch| values.iter().fold(batch, |batch: Batch, value| batch.put(&key, value));
            batch = match replacement {
                Replacement::Derived => derived(batch),
                Replacement::DerivedWith(extend) => extend(&key, derived(batch)),
                Replacement::Rows { watermark, index_entries, .. } => {
                    let copies = values.iter().map(|row| self.decode(row.clone())).collect::<Result<_, _>>()?;
                    let row = rebuilt(copies, salvaged.map(|row| self.decode(row)).transpose()?, *watermark);
                    highest = highest.max(row.as_ref().map_or(0, StampBound::time_of));
                    let batch = index_entries.get(&key).into_iter().flatten().fold(batch, Batch::delete);
                    let batch = match &row {
                        // The other replicas may have accepted it since the fence.
                        Some(row) => {
                            self.with_promise(batch.put(&key, &row.stored), &key[PREFIX_BYTES..], None, row).await?
                        }
                        None => batch,
                    };
                    self.with_entries(batch, &key[PREFIX_BYTES..], None, row.as_ref()).await?
                }
            };
        }
        if let Replacement::Rows { partition, keeps_siblings: true, .. } = replacement {
            batch = generation::advance(&self.db, *partition, batch).await.map_err(|error| refusal::of_read(&error))?;
        }
        Ok((batch, highest))
    }
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "the replica runs on real files")]
mod tests {
    use super::*;
    use crate::replica::engine_key;
    use crate::replica::tests::{proposal, replica, stamp};

    #[tokio::test]
    async fn a_healed_row_is_a_vote_only_above_the_partition_promise() {
        let folder = tempfile::tempdir().unwrap();
        let (replica, partition, index_entries) = (replica(folder.path()).await, PartitionId(0), &Candidates::new());
        replica.claim(b"other", stamp(5), true).await.unwrap().unwrap();
        for (name, time, is_vote) in [(b"below", 4, false), (b"above", 6, true)] {
            let key = engine_key(replica.placement.keyspace(), partition, name);
            let draft = Draft { batch: Batch::new(), end: Bytes::new(), lost: vec![(key.clone(), None)] };
            let rows = Replacement::Rows { partition, watermark: 0, keeps_siblings: false, index_entries };
            let (batch, _) = replica.complete(draft, &[(key, vec![proposal(time)])].into(), &rows).await.unwrap();
            replica.db.write(batch).await.unwrap();
            let vote = replica.look(name).await.unwrap();
            assert_eq!((vote.row.unwrap().stored, vote.is_vote), (proposal(time), is_vote));
        }
    }
}
