//! Keeps indexes exact when a corrupt block held rows or index entries.
//!
//! Lost entries are derived from the rows, and the entries of lost rows are found in the indexes. Each takes a scan of one partition.
//!
//! If a row and its entry are both quarantined, the entry cannot be deleted with the row, and it returns if its block becomes readable
//! again. Queries skip it. The catalogue marks the partition before the row changes, and a later sweep deletes such entries.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use bytes::Bytes;
use engine::world::probe;
use engine::{Batch, Direction, Expected};

use super::{ENTRIES, KeptIndex, Stage, prefix};
use crate::documents::key_of;
use crate::flow::refusal;
use crate::outcome::Error;
use crate::replica::{PREFIX_BYTES, Replica, engine_key, keys_of};
use crate::ring::PartitionId;

impl Replica {
    /// The number that the engine keys of a keyspace's index entries begin with.
    pub(crate) fn index_prefix(keyspace: u32) -> u32 {
        keyspace | ENTRIES
    }

    /// The engine keys of the stored entries that point into a range of rows, by the engine key of the row.
    pub(crate) async fn entries_of_rows(
        &self,
        partition: PartitionId,
        rows: &Range<Bytes>,
    ) -> Result<BTreeMap<Bytes, Vec<Bytes>>, engine::Error> {
        let (keyspace, mut found) = (self.placement.keyspace(), BTreeMap::<_, Vec<_>>::new());
        let prefix_bytes = prefix(keyspace, partition, 0).len();
        let mut entries = self.db.salvage(keys_of(keyspace | ENTRIES, partition, &[], &[]), &self.db.snapshot())?;
        while let Some((entry, _)) = entries.next().await? {
            let row = key_of(&entry.slice(prefix_bytes..)).map(|key| engine_key(keyspace, partition, &key));
            if let Some(row) = row.filter(|row| rows.contains(row)) {
                found.entry(row).or_default().push(entry);
            }
        }
        Ok(found)
    }

    /// The engine keys of the entries that should be in a range.
    pub(crate) async fn derive_entries(
        &self,
        partition: PartitionId,
        range: &Range<Bytes>,
    ) -> Result<Vec<Bytes>, Error> {
        let (keyspace, snapshot, mut derived) = (self.placement.keyspace(), self.db.snapshot(), Vec::new());
        let mut indexes = self.catalogue_at(&snapshot).await?.indexes;
        indexes.retain(|index| index.stage != Stage::Dropped);
        let rows = self.db.iterate(keys_of(keyspace, partition, &[], &[]), Direction::Forward, &snapshot);
        let mut rows = rows.map_err(|error| refusal::of_read(&error))?;
        while let Some((key, row)) = rows.next().await.map_err(|error| refusal::of_read(&error))? {
            let row = self.decode(row.value)?;
            let due = self.agenda_entry(&key[PREFIX_BYTES..], Some(&row)).map(|key| Bytes::copy_from_slice(&key));
            derived.extend(due.filter(|key| range.contains(key)));
            for index in &indexes {
                let prefix = prefix(keyspace, partition, index.id);
                let entries = index.entries(self.model.value_format(), &key[PREFIX_BYTES..], &row).into_keys();
                let keys = entries.map(|entry| Bytes::from([&prefix, &entry[..]].concat()));
                derived.extend(keys.filter(|key| range.contains(key)));
            }
        }
        self.active_ranges.note_write((keyspace, partition));
        Ok(derived)
    }

    fn are_entries_quarantined(&self, partition: PartitionId, index: u64) -> bool {
        let (from, until) = self.bounds(partition, index);
        let mut ranges = self.db.quarantined().into_iter().flat_map(|block| block.ranges);
        ranges.any(|(start, end)| start < until && end.is_none_or(|end| from < end))
    }

    /// Marks the indexes in which [`Self::entries_of_rows`] may miss entries of a partition.
    pub(crate) async fn mark_unreadable_entries(&self, partition: PartitionId) -> Result<(), Error> {
        if !self.model.has_indexes() {
            return Ok(());
        }
        let catalogue = self.catalogue().await?;
        let mut indexes = catalogue.indexes.clone();
        for index in indexes.iter_mut().filter(|index| self.are_entries_quarantined(partition, index.id)) {
            index.unswept.insert(partition);
        }
        if indexes == catalogue.indexes {
            return Ok(());
        }
        self.write_catalogue(catalogue, indexes, Batch::new()).await
    }

    /// Deletes the stale entries of the marked partitions that are readable. Returns whether no mark is left.
    pub(crate) async fn sweep_entries(&self) -> Result<bool, Error> {
        let catalogue = self.catalogue().await?;
        let mut indexes = catalogue.indexes.clone();
        for index in &mut indexes {
            for partition in index.unswept.clone() {
                if !self.are_entries_quarantined(partition, index.id) {
                    self.sweep_partition(index, partition).await?;
                    index.unswept.remove(&partition);
                }
            }
        }
        let is_done = indexes.iter().all(|index| index.unswept.is_empty());
        if indexes != catalogue.indexes {
            self.write_catalogue(catalogue, indexes, Batch::new()).await?;
        }
        Ok(is_done)
    }

    async fn sweep_partition(&self, index: &KeptIndex, partition: PartitionId) -> Result<(), Error> {
        let (from, until) = self.bounds(partition, index.id);
        let (prefix_bytes, range) = (from.len(), (Bound::Included(from), Bound::Excluded(until)));
        let of_read = |error| refusal::of_read(&error);
        let mut entries = self.db.iterate(range, Direction::Forward, &self.db.snapshot()).map_err(of_read)?;
        while let Some((entry_key, _)) = entries.next().await.map_err(of_read)? {
            let entry = entry_key.slice(prefix_bytes..);
            let Some(key) = key_of(&entry) else { continue };
            let row_key = engine_key(self.placement.keyspace(), partition, &key);
            let (row, unchanged) = match self.db.get(&row_key).await.map_err(of_read)? {
                Some(row) => (Some(self.decode(row.value)?), Expected::At(row.sequence)),
                None => (None, Expected::Absent),
            };
            let is_stale =
                row.is_none_or(|row| !index.entries(self.model.value_format(), &key, &row).contains_key(&entry));
            // A client write may have deleted the entry since the snapshot.
            if is_stale && self.db.get(&entry_key).await.map_err(of_read)?.is_some() {
                probe("index: a stale entry is swept");
                let batch = Batch::new().delete(entry_key).require(row_key, unchanged);
                self.db.write(batch).await.map_err(|error| refusal::of_write(&error))?;
                tracing::debug!("deleted a stale entry of index {} in partition {partition}", index.id);
            }
        }
        Ok(())
    }
}
