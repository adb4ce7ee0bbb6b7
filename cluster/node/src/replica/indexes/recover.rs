//! Keeps indexes exact when a corrupt block held rows or index entries.
//!
//! Lost entries are derived from the rows, and the entries of lost rows are found in the indexes. Each takes a scan of one partition.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use engine::Direction;
use engine::world::World;

use super::{ENTRIES, Stage, prefix};
use crate::documents::key_of;
use crate::replica::{PREFIX_BYTES, Refusal, Replica, engine_key, keys_of};
use crate::ring::PartitionId;

impl<W: World> Replica<W> {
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
    ) -> Result<Vec<Bytes>, Refusal> {
        let (keyspace, snapshot, mut derived) = (self.placement.keyspace(), self.db.snapshot(), Vec::new());
        let mut indexes = self.catalogue_at(&snapshot).await?.indexes;
        indexes.retain(|index| index.stage != Stage::Dropped);
        let rows = self.db.iterate(keys_of(keyspace, partition, &[], &[]), Direction::Forward, &snapshot);
        let mut rows = rows.map_err(|error| Refusal::of_read(&error))?;
        while !indexes.is_empty()
            && let Some((key, row)) = rows.next().await.map_err(|error| Refusal::of_read(&error))?
        {
            let Some(document) = self.decode(row.value)?.row.value else { continue };
            for index in &indexes {
                let prefix = prefix(keyspace, partition, index.id);
                let entries = index.on.entries(&key[PREFIX_BYTES..], &document).into_keys();
                let keys = entries.map(|entry| Bytes::from([&prefix, &entry[..]].concat()));
                derived.extend(keys.filter(|key| range.contains(key)));
            }
        }
        Ok(derived)
    }
}
