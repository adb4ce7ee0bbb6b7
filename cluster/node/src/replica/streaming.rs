//! Partition streaming: a serving replica exports pages of rows, and a rebuilding replica ingests them.
//!
//! ```text
//!   source   partition 7 from "k" on ─▶ up to 256 KiB of rows, including tombstones, and the start of the next page
//!   target   rows that are newer than its own ─▶ one conditional batch, one sync
//! ```

use std::collections::BTreeSet;

use bytes::Bytes;
use engine::world::{World, linger, probe};
use engine::{Batch, Expected, ScanLimits, Sequence};

use super::scan::ReplicaPage;
use super::{PREFIX_BYTES, Replica, keys_of};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::replica_set::Request;
use crate::ring::PartitionId;
use crate::versioning::{Merged, ReadRow, StampBound, merge, without_purged};

/// Bytes after which a page ends.
const PAGE_BYTES: usize = 256 << 10;

impl Replica {
    /// Reads a page of a partition starting at `from`. Also returns the watermark below which this replica has every row.
    pub(crate) async fn page_of(&self, partition: u32, from: &[u8]) -> Result<(ReplicaPage, u64), Error> {
        let partition = u16::try_from(partition).ok().filter(|number| u32::from(*number) < self.placement.partitions());
        let partition = PartitionId(partition.ok_or_else(|| refusal::unavailable("no such partition"))?);
        if self.placement.configuration(partition).pending_sources().contains(&self.node) {
            self.check_source()?;
        } else {
            self.admit(partition, Request::Fill)?;
        }
        self.stored_page(partition, from).await
    }

    /// Like `page_of`, without the admission check, so it also reads a partition that has moved away.
    pub(crate) async fn stored_page(&self, partition: PartitionId, from: &[u8]) -> Result<(ReplicaPage, u64), Error> {
        // Read the watermark first: a later one could cover rows that this page lacks.
        let closed = self.watermarks.of((self.placement.keyspace(), partition)).closed;
        let is_small = self.world.buggify().fires_one_in(2, "a disk is filled with a few rows at a time");
        let limits = ScanLimits { entries: usize::MAX, bytes: if is_small { 1 } else { PAGE_BYTES } };
        let keys = keys_of(self.placement.keyspace(), partition, from, &[]);
        let page = self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
        // Expired cells are sent too: this node's clock may be wrong.
        let rows = page.entries.into_iter().map(|(key, entry)| (key.slice(PREFIX_BYTES..), entry.value)).collect();
        let complete_until = page.next.map(|next| next.slice(PREFIX_BYTES..));
        Ok((ReplicaPage { rows, complete_until, undecided: Vec::new() }, closed))
    }

    /// Merges rows from another replica. Returns how many were stored.
    pub(crate) async fn take_in(&self, rows: &[(Bytes, Bytes)]) -> Result<usize, Error> {
        self.take(rows, false).await
    }

    /// Ingests a streamed page. Local rows below `closed` that the source lacks are removed: they were deleted and their tombstones
    /// purged, but an old disk may still hold them.
    pub(crate) async fn take_page(
        &self,
        partition: PartitionId,
        (from, until): (&[u8], &[u8]),
        rows: &[(Bytes, Bytes)],
        closed: u64,
    ) -> Result<usize, Error> {
        let taken = self.take(rows, true).await?;
        if closed == 0 {
            return Ok(taken);
        }
        let mut from = Bytes::copy_from_slice(from);
        loop {
            let keys = keys_of(self.placement.keyspace(), partition, &from, until);
            let limits = ScanLimits { entries: usize::MAX, bytes: PAGE_BYTES };
            let held =
                self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
            let mut gone = Vec::new();
            for (key, entry) in held.entries {
                let place = rows.binary_search_by(|(other, _)| other[..].cmp(&key[PREFIX_BYTES..])).ok();
                let own = self.decode(entry.value)?;
                if own.siblings.as_ref().is_some_and(|siblings| siblings.has_value_within(0..closed)) {
                    let source = place.map(|place| self.decode(rows[place].1.clone())).transpose()?;
                    probe("streaming: purged siblings are dropped");
                    self.drop_purged_siblings(&key, source.as_ref(), closed).await?;
                } else if place.is_none() && own.row.stamp.time < closed {
                    probe("streaming: a row that the source purged is removed");
                    gone.push((key, entry.sequence));
                }
            }
            self.remove(gone).await?;
            let Some(next) = held.next else { return Ok(taken) };
            from = next.slice(PREFIX_BYTES..);
        }
    }

    /// Removes the siblings below the source's watermark that the source lacks.
    async fn drop_purged_siblings(&self, key: &Bytes, source: Option<&ReadRow>, closed: u64) -> Result<(), Error> {
        while let Some(entry) = self.db.get(key).await.map_err(|error| refusal::of_read(&error))?
            && let Some(kept) = without_purged(&self.decode(entry.value)?, source, closed)
        {
            match self.db.write(Batch::new().put(key, &kept.stored).require(key, Expected::At(entry.sequence))).await {
                Ok(_) | Err(engine::Error::PreconditionFailed { .. }) => {}
                Err(error) => return Err(refusal::of_write(&error)),
            }
        }
        Ok(())
    }

    /// Physically deletes rows, except those overwritten since they were read.
    pub(super) async fn remove(&self, rows: Vec<(Bytes, Sequence)>) -> Result<(), Error> {
        let mut batch =
            rows.iter().fold(Batch::new(), |batch, (key, at)| batch.delete(key).require(key, Expected::At(*at)));
        if self.model.has_indexes() {
            for (key, _) in &rows {
                let held = self.db.get(key).await.map_err(|error| refusal::of_read(&error))?;
                let held = held.map(|held| self.decode(held.value)).transpose()?;
                batch = self.with_entries(batch, &key[PREFIX_BYTES..], held.as_ref(), None).await?;
            }
        }
        match self.db.write(batch).await {
            Ok(_) => Ok(()),
            // A client write intervened. Retry one by one, so that the other rows are still deleted.
            Err(engine::Error::PreconditionFailed { .. }) if rows.len() > 1 => {
                probe("replica: a removal races with a write");
                for row in rows {
                    Box::pin(self.remove(vec![row])).await?;
                }
                Ok(())
            }
            // That row was overwritten. A conflict on any other key means that the index catalogue changed.
            Err(engine::Error::PreconditionFailed { key }) if rows.iter().any(|(row, _)| *row == key) => Ok(()),
            Err(engine::Error::PreconditionFailed { .. }) => Box::pin(self.remove(rows)).await,
            Err(error) => Err(refusal::of_write(&error)),
        }
    }

    async fn take(&self, mut rows: &[(Bytes, Bytes)], fills: bool) -> Result<usize, Error> {
        let _pass = self.pass_hold().await;
        let mut count = 0;
        while !rows.is_empty() {
            // Hints may hold thousands of versions of a key. Split the batch, so that each merges with the result of the earlier ones.
            let mut keys = BTreeSet::new();
            let again = rows.iter().position(|(key, _)| !keys.insert(key));
            let distinct;
            (distinct, rows) = rows.split_at(again.unwrap_or(rows.len()));
            count += self.take_distinct(distinct, fills).await?;
        }
        Ok(count)
    }

    async fn take_distinct(&self, rows: &[(Bytes, Bytes)], fills: bool) -> Result<usize, Error> {
        loop {
            let mut batch = Batch::new();
            let mut count = 0;
            let mut highest = 0;
            for (key, row) in rows {
                let incoming = ReadRow::decode(row.clone()).map_err(|error| refusal::unavailable(error.to_string()))?;
                let of = (self.placement.keyspace(), self.placement.partition_of(key));
                // Only a serving replica has the watermark that keeps purged rows out, so hints wait until then.
                let engine_key =
                    if fills { super::inline_key(of.0, of.1, key) } else { self.own_key(key, Request::Read)? };
                let held = self.db.get(&engine_key).await.map_err(|error| refusal::of_read(&error))?;
                let mut before = None;
                let mut new = incoming.clone();
                let expected = match &held {
                    Some(held) => {
                        let closed = if fills { 0 } else { self.watermarks.of(of).closed };
                        let read = before.insert(self.decode(held.value.clone())?);
                        match merge(Some(read), &incoming, closed) {
                            Merged::Held => continue,
                            Merged::Incoming => {}
                            Merged::Both(both) => new = both,
                        }
                        Expected::At(held.sequence)
                    }
                    None => {
                        let time = incoming.row.stamp.time;
                        // The row was deleted, and its tombstone has been purged.
                        if !fills && self.watermarks.above(of, time).is_some_and(|floor| time < floor.closed) {
                            probe("replica: a purged row is not taken back");
                            continue;
                        }
                        if !fills && let Some(kept) = without_purged(&incoming, None, self.watermarks.of(of).closed) {
                            new = kept;
                        }
                        Expected::Absent
                    }
                };
                batch = batch.put(engine_key.clone(), &new.stored).require(engine_key, expected);
                batch = self.with_promise(batch, key, before.as_ref(), &new).await?;
                batch = self.with_entries(batch, key, before.as_ref(), Some(&new)).await?;
                count += 1;
                highest = highest.max(StampBound::time_of(&new));
            }
            if count == 0 {
                return Ok(0);
            }
            linger(&self.world, "clients write while a page is stored").await;
            match self.write_rows(batch, highest).await {
                Ok(_) => return Ok(count),
                // A concurrent client write changed one of the keys; retry.
                Err(engine::Error::PreconditionFailed { .. }) => {
                    probe("replica: a page of rows races with a write");
                }
                // Documents with many indexed values produce many entries.
                Err(engine::Error::BatchTooLarge { .. }) if rows.len() > 1 => {
                    let (first, second) = rows.split_at(rows.len() / 2);
                    return Ok(Box::pin(self.take_distinct(first, fills)).await?
                        + Box::pin(self.take_distinct(second, fills)).await?);
                }
                Err(error) => return Err(refusal::of_write(&error)),
            }
        }
    }
}
