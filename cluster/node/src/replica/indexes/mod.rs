//! Secondary indexes of a replica: entries that are written in the same batch as the row that they point to.
//!
//! ```text
//!   engine key   keyspace + 2^30 (4) │ partition (2) │ index (8) │ entry (documents/index.rs)        no value, or a summary
//!   catalogue    system/0/indexes/KEYSPACE   [{"id":41,"on":"address.city","stage":"built"}]
//!
//!   write        read the row and the catalogue ─▶ row, changed entries ─▶ one batch, if neither has changed since
//! ```
//!
//! Indexes are local: each replica derives entries from its own rows, so client writes, repair, hints and streaming all maintain them.
//! Each replica has its own catalogue, because nodes learn of a new index at different times. Once the catalogue lists an index, every
//! write maintains it; only then are older rows backfilled (`build.rs`).

mod active;
mod agenda;
mod build;
mod check;
mod query;
mod recover;
mod usage;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;
use engine::world::linger;
use engine::{Batch, Entry, Expected, Snapshot};
use serde::{Deserialize, Serialize};

use super::{Replica, engine_key, keys_of, system_key};
use crate::documents::{IndexDefinition, ValueFormat};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::ring::PartitionId;
use crate::versioning::ReadRow;

pub(crate) use active::ActiveRanges;
pub(crate) use agenda::{AGENDA, Due};
pub(crate) use build::Work;
pub(crate) use usage::IndexUsage;

/// The keyspace bit that marks index entries. Real keyspace numbers are allocated from zero upwards.
const ENTRIES: u32 = 1 << 30;

/// The key prefix of build progress records, by keyspace and index.
const PROGRESS: &[u8] = b"index-progress/";

/// An entry of the local index catalogue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeptIndex {
    pub(crate) id: u64,
    #[serde(flatten)]
    pub(crate) on: IndexDefinition,
    pub(crate) stage: Stage,
    /// Partitions that may hold entries of rows which were rebuilt (`recover.rs`). Older builds ignore it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    unswept: BTreeSet<PartitionId>,
}

impl KeptIndex {
    /// The entries of a row. One with an intent has those of both its values, so that a query finds it whichever counts.
    fn entries(&self, format: ValueFormat, key: &[u8], row: &ReadRow) -> BTreeMap<Bytes, Bytes> {
        let mut all = BTreeMap::<Bytes, Bytes>::new();
        for (entry, summary) in row.images().flat_map(|document| self.on.entries(format, key, document)) {
            // An empty summary excludes nothing.
            all.entry(entry).and_modify(Bytes::clear).or_insert(summary);
        }
        all
    }
}

/// The lifecycle stage of an index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Stage {
    /// Older rows may still lack entries.
    Building,
    /// Every row has its entries.
    Built,
    /// No write maintains it any more, and its entries are being deleted.
    Dropped,
}

/// A keyspace's catalogue as read, with the precondition for a batch that relies on it.
struct Catalogue {
    key: Bytes,
    indexes: Vec<KeptIndex>,
    at: Expected,
}

impl Catalogue {
    fn of(entry: Result<Option<Entry>, engine::Error>, key: Bytes) -> Result<Self, Error> {
        let Some(entry) = entry.map_err(|error| refusal::of_read(&error))? else {
            return Ok(Self { key, indexes: Vec::new(), at: Expected::Absent });
        };
        let damaged = |error| refusal::corrupt(format!("cannot read the stored index catalogue: {error}"));
        let indexes = serde_json::from_slice(&entry.value).map_err(damaged)?;
        Ok(Self { key, indexes, at: Expected::At(entry.sequence) })
    }
}

/// The engine key prefix of an index's entries in a partition.
fn prefix(keyspace: u32, partition: PartitionId, index: u64) -> Bytes {
    engine_key(keyspace | ENTRIES, partition, &index.to_be_bytes())
}

/// Deletes the entries of a partition, in the batch that deletes its rows.
pub(crate) fn forget_entries(keyspace: u32, partition: PartitionId, batch: Batch) -> Batch {
    match keys_of(keyspace | ENTRIES, partition, &[], &[]) {
        (Bound::Included(from), Bound::Excluded(until)) => batch.delete_range(from, Some(&until)),
        _ => batch,
    }
}

/// Deletes the catalogue and entries of a keyspace that was removed.
pub(crate) fn forget_entries_of_keyspace(keyspace: u32, batch: Batch) -> Batch {
    let first = |keyspace: u32| engine_key(keyspace | ENTRIES, PartitionId(0), &[]);
    let progress = |keyspace: u32| system_key(&[PROGRESS, &keyspace.to_be_bytes()[..]].concat());
    let batch = batch.delete_range(first(keyspace), Some(&first(keyspace + 1))).delete(catalogue_key(keyspace));
    batch.delete_range(progress(keyspace), Some(&progress(keyspace + 1)))
}

/// The engine key of a keyspace's catalogue.
pub(crate) fn catalogue_key(keyspace: u32) -> Bytes {
    system_key(&[b"indexes/", &keyspace.to_be_bytes()[..]].concat())
}

impl Replica {
    async fn catalogue(&self) -> Result<Catalogue, Error> {
        let key = catalogue_key(self.placement.keyspace());
        Catalogue::of(self.db.reader().get(&key).await, key)
    }

    async fn catalogue_at(&self, snapshot: &Snapshot) -> Result<Catalogue, Error> {
        let key = catalogue_key(self.placement.keyspace());
        Catalogue::of(self.db.get_at(&key, snapshot).await, key)
    }

    /// Adds the index changes to a batch that replaces the row `held` with `new`.
    pub(super) async fn with_entries(
        &self,
        batch: Batch,
        key: &[u8],
        held: Option<&ReadRow>,
        new: Option<&ReadRow>,
    ) -> Result<Batch, Error> {
        let batch = self.with_agenda(batch, key, held, new);
        if !self.model.has_indexes() {
            return Ok(batch);
        }
        // Boxed to keep the write future small for keyspaces without indexes.
        Box::pin(self.with_changed_entries(batch, key, held, new)).await
    }

    async fn with_changed_entries(
        &self,
        batch: Batch,
        key: &[u8],
        held: Option<&ReadRow>,
        new: Option<&ReadRow>,
    ) -> Result<Batch, Error> {
        let Catalogue { key: catalogue, indexes, at } = self.catalogue().await?;
        linger(&self.world, "indexes change while a document is written").await;
        let mut batch = batch.require(catalogue, at);
        let partition = self.placement.partition_of(key);
        let row_bytes = key.len() + new.map_or(0, |new| new.stored.len());
        for index in indexes.iter().filter(|index| index.stage != Stage::Dropped) {
            let entries = |row: Option<&ReadRow>| {
                row.map(|row| index.entries(self.model.value_format(), key, row)).unwrap_or_default()
            };
            let before = entries(held);
            let now = entries(new);
            let prefix = prefix(self.placement.keyspace(), partition, index.id);
            let mut changed = 0;
            let mut bytes = 0;
            let entries: BTreeSet<&Bytes> = before.keys().chain(now.keys()).collect();
            for entry in entries.into_iter().filter(|entry| before.get(*entry) != now.get(*entry)) {
                let at = [&prefix, &entry[..]].concat();
                let summary = now.get(entry).map(|summary| &summary[..]);
                (changed, bytes) = (changed + 1, bytes + at.len() + summary.map_or(0, <[u8]>::len));
                batch = match summary {
                    Some(summary) => batch.put(at, summary),
                    None => batch.delete(at),
                };
            }
            self.index_usage.note_write(index.id, changed, bytes, row_bytes);
        }
        Ok(batch)
    }
}
