//! Online index builds and drops on one replica, concurrent with client reads and writes.
//!
//! ```text
//!   wanted: 41, 57      catalogue: 41 built, 33 built
//!     33 dropped        writes stop maintaining it ─▶ delete its entries ─▶ remove it from the catalogue
//!     57 building       writes start maintaining it ─▶ backfill existing rows, partition by partition ─▶ built
//!
//!   one page of rows    one batch: their entries, the build progress, and a precondition that no row has changed
//! ```
//!
//! After a restart, a build resumes from the last page. Rows that arrive later are indexed when written, even in completed partitions.

use std::collections::BTreeSet;
use std::ops::Bound;

use bytes::Bytes;
use engine::world::{Limit, World, linger, probe};
use engine::{Batch, Expected, ScanLimits};

use super::{Catalogue, KeptIndex, PROGRESS, Stage, prefix};
use crate::documents::IndexDefinition;
use crate::flow::refusal;
use crate::outcome::Error;
use crate::replica::{PREFIX_BYTES, Replica, keys_of, system_key};
use crate::ring::PartitionId;

/// Bytes of rows backfilled per batch. Reduced when client writes cause conflicts.
const PAGE_BYTES: usize = 128 << 10;

/// Empty partitions skipped per batch. A synced write for each would make a build take minutes on a slow disk.
const EMPTY_PARTITIONS_MAX: Limit<usize> = Limit::new("empty partitions skipped in a step of an index build", 256, 1);

/// What is left to do for the indexes of a keyspace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Work {
    /// All wanted indexes are built, and no others remain.
    Done,
    /// More pages.
    More,
}

impl Replica {
    /// Performs one step of reconciling the local indexes with `wanted`.
    pub(crate) async fn keep_indexes(&self, wanted: &[(u64, IndexDefinition)]) -> Result<Work, Error> {
        let catalogue = self.catalogue().await?;
        // After a restart the metadata may be older for a moment. A drop that began then is finished, and the index is built again.
        let is_wanted = |index: &KeptIndex| {
            index.stage != Stage::Dropped && wanted.iter().any(|(id, on)| *id == index.id && *on == index.on)
        };
        // Drop first, one at a time, so that an index number never appears twice.
        if let Some(old) = catalogue.indexes.iter().find(|index| !is_wanted(index)).cloned() {
            return self.drop_index(catalogue, &old).await.map(|()| Work::More);
        }
        let is_new = |id: u64| catalogue.indexes.iter().all(|index| index.id != id);
        if wanted.iter().any(|(id, _)| is_new(*id)) {
            let new = wanted.iter().filter(|(id, _)| is_new(*id));
            let new = new.map(|(id, on)| KeptIndex {
                id: *id,
                on: on.clone(),
                stage: Stage::Building,
                unswept: BTreeSet::new(),
            });
            probe("index: a build begins");
            let indexes = catalogue.indexes.iter().cloned().chain(new).collect();
            return self.write_catalogue(catalogue, indexes, Batch::new()).await.map(|()| Work::More);
        }
        match catalogue.indexes.iter().find(|index| index.stage == Stage::Building).cloned() {
            Some(index) => self.build_page(catalogue, &index).await.map(|()| Work::More),
            None => {
                catalogue.indexes.iter().for_each(|index| self.index_usage.note_built(index.id, 0, 0));
                Ok(Work::Done)
            }
        }
    }

    pub(super) async fn write_catalogue(
        &self,
        before: Catalogue,
        indexes: Vec<KeptIndex>,
        batch: Batch,
    ) -> Result<(), Error> {
        let bytes = serde_json::to_vec(&indexes).expect("the index catalogue serializes to JSON");
        let batch = batch.put(&before.key, bytes).require(before.key, before.at);
        self.db.write(batch).await.map(drop).map_err(|error| refusal::of_write(&error))
    }

    async fn drop_index(&self, catalogue: Catalogue, old: &KeptIndex) -> Result<(), Error> {
        if old.stage != Stage::Dropped {
            let mut indexes = catalogue.indexes.clone();
            indexes.iter_mut().filter(|index| *index == old).for_each(|index| index.stage = Stage::Dropped);
            return self.write_catalogue(catalogue, indexes, Batch::new()).await;
        }
        let mut batch = Batch::new().delete(self.progress_key(old.id));
        for partition in self.placement.all() {
            let (from, until) = self.bounds(partition, old.id);
            let entries = (Bound::Included(from.clone()), Bound::Excluded(until.clone()));
            let one = ScanLimits { entries: 1, bytes: 1 };
            let found = self.db.scan(entries, one, &self.db.snapshot()).await;
            if !found.map_err(|error| refusal::of_read(&error))?.entries.is_empty() {
                batch = batch.delete_range(from, Some(&until));
            }
        }
        probe("index: the entries of a dropped index are removed");
        let left = catalogue.indexes.iter().filter(|index| *index != old).cloned().collect();
        self.write_catalogue(catalogue, left, batch).await?;
        self.index_usage.forget(old.id);
        Ok(())
    }

    pub(super) fn bounds(&self, partition: PartitionId, index: u64) -> (Bytes, Bytes) {
        let of = |index| prefix(self.placement.keyspace(), partition, index);
        (of(index), of(index + 1))
    }

    fn progress_key(&self, index: u64) -> Bytes {
        let keyspace = self.placement.keyspace().to_be_bytes();
        system_key(&[PROGRESS, &keyspace[..], &index.to_be_bytes()].concat())
    }

    /// Backfills the index for the next page of rows.
    async fn build_page(&self, catalogue: Catalogue, index: &KeptIndex) -> Result<(), Error> {
        let key = self.progress_key(index.id);
        let progress = self.db.get(&key).await.map_err(|error| refusal::of_read(&error))?;
        let progress = progress.map(|entry| entry.value).unwrap_or_default();
        // The progress record: the partition and the next user key in it.
        let (first, from) = match progress.split_first_chunk::<4>() {
            Some((partition, from)) => (u32::from_be_bytes(*partition), Bytes::copy_from_slice(from)),
            None => (0, Bytes::new()),
        };
        // Include partitions that were just handed over. Their rows remain until deleted, and would not be rewritten (and indexed) if the
        // partition returned before then.
        let all: Vec<PartitionId> = self.placement.all().collect();
        let done = all.iter().filter(|partition| u32::from(partition.0) < first).count();
        let Some(mut partition) = all.get(done).copied() else {
            probe("index: a build completes");
            let mut indexes = catalogue.indexes.clone();
            indexes.iter_mut().filter(|other| *other == index).for_each(|index| index.stage = Stage::Built);
            self.write_catalogue(catalogue, indexes, Batch::new().delete(key)).await?;
            self.index_usage.note_built(index.id, done, done);
            return Ok(());
        };
        self.index_usage.note_built(index.id, done, all.len());
        let mut from = if u32::from(partition.0) == first { from } else { Bytes::new() };
        let mut following = all[done + 1..].iter().copied().take(EMPTY_PARTITIONS_MAX.get());
        let is_small = self.world.buggify().fires_one_in(2, "an index grows by a few rows at a time");
        let mut bytes = if is_small { 1 } else { PAGE_BYTES };
        loop {
            let keys = keys_of(self.placement.keyspace(), partition, &from, &[]);
            let limits = ScanLimits { entries: usize::MAX, bytes };
            let page =
                self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
            if page.entries.is_empty()
                && page.next.is_none()
                && let Some(next) = following.next()
            {
                (partition, from) = (next, Bytes::new());
                continue;
            }
            let prefix = prefix(self.placement.keyspace(), partition, index.id);
            let mut batch = Batch::new().require(catalogue.key.clone(), catalogue.at);
            for (row_key, entry) in page.entries {
                let user_key = row_key.slice(PREFIX_BYTES..);
                let entries = index.entries(self.model.value_format(), &user_key, &self.decode(entry.value)?);
                if !entries.is_empty() {
                    batch = batch.require(row_key, Expected::At(entry.sequence));
                }
                for (entry, summary) in entries {
                    batch = batch.put([&prefix, &entry[..]].concat(), &summary);
                }
            }
            let number = u32::from(partition.0);
            let next = match page.next {
                Some(next) => [&number.to_be_bytes(), &next[PREFIX_BYTES..]].concat(),
                None => (number + 1).to_be_bytes().to_vec(),
            };
            linger(&self.world, "clients write while entries of an index are added").await;
            match self.db.write(batch.put(&key, next)).await {
                Ok(_) => return Ok(()),
                // The keyspace was removed, or its indexes changed.
                Err(engine::Error::PreconditionFailed { key }) if key == catalogue.key => return Ok(()),
                // A client write changed and indexed one of the rows. Retry with a smaller page.
                Err(engine::Error::PreconditionFailed { .. } | engine::Error::BatchTooLarge { .. }) => {
                    probe("index: a page of entries races with a write");
                    bytes = (bytes / 2).max(1);
                }
                Err(error) => return Err(refusal::of_write(&error)),
            }
        }
    }
}
