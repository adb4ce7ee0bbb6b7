//! Reads a page of an index query from this replica's local index.
//!
//! ```text
//!   partition 3   London/ada  London/eve        the entries of all partitions, merged and cut at `limit`
//!   partition 7   London/bob  London/zoe   ─▶   ada bob eve ─▶ their rows, from the same snapshot
//! ```

use std::ops::Bound;

use bytes::Bytes;
use engine::ScanLimits;
use engine::world::World;

use super::{Stage, prefix};
use crate::documents::{Query, key_of};
use crate::replica::scan::{Merged, ReplicaPage};
use crate::replica::{Refusal, Replica, engine_key};

impl<W: World> Replica<W> {
    /// Up to `limit` documents that this index finds, from the entry `from` on.
    pub(crate) async fn scan_index(
        &self,
        id: u64,
        bounds: (Vec<u8>, Vec<u8>),
        from: &Bytes,
        limit: usize,
    ) -> Result<ReplicaPage, Refusal> {
        self.check_page(limit)?;
        let (keyspace, snapshot) = (self.placement.keyspace(), self.db.snapshot());
        // Use the same snapshot: an index is incomplete before it is built and after it is dropped.
        let catalogue = self.catalogue_at(&snapshot).await?;
        let not_yet = || {
            Refusal::definite(
                "the index is still being built on this replica; try again later, or lower the consistency level",
            )
        };
        let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage == Stage::Built);
        let query = Query::of(index.ok_or_else(not_yet)?.on, bounds);
        self.index_usage.note_page(id);
        let page_bytes = self.page_bytes();
        let mut found = Merged::new(limit, page_bytes);
        for partition in self.placement.held_by(self.node) {
            let prefix = prefix(keyspace, partition, id);
            for (first, until) in query.ranges() {
                let first = first.max(from.clone());
                let until = found.complete_until().map_or(until.clone(), |end| end.clone().min(until));
                if first >= until {
                    continue;
                }
                let keys = [first, until].map(|entry| Bytes::from([&prefix, &entry[..]].concat()));
                let [first, until] = keys;
                let range = (Bound::Included(first), Bound::Excluded(until));
                let limits = ScanLimits { entries: limit, bytes: page_bytes };
                let page = self.db.scan(range, limits, &snapshot).await.map_err(|error| Refusal::of_read(&error))?;
                if let Some(next) = page.next {
                    found.cut(next.slice(prefix.len()..));
                }
                page.entries.into_iter().for_each(|(key, _)| found.add(key.slice(prefix.len()..), Bytes::new()));
            }
        }
        let mut page = found.into_page();
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for (entry, _) in std::mem::take(&mut page.rows) {
            let malformed = || Refusal { is_damage: true, ..Refusal::definite("corrupt index entry") };
            let key = key_of(&entry).ok_or_else(malformed)?;
            let row_key = engine_key(keyspace, self.placement.partition_of(&key), &key);
            let row = self.db.get_at(&row_key, &snapshot).await.map_err(|error| Refusal::of_read(&error))?;
            let Some(stored) = row.map(|row| row.value) else { continue };
            let row = self.decode(stored)?;
            // The document may also have an entry for another of its values.
            if !row.row.value.as_ref().is_some_and(|document| query.finds(&entry, document)) {
                continue;
            }
            bytes += entry.len() + row.stored.len();
            if bytes > page_bytes && !rows.is_empty() {
                page.complete_until = Some(entry);
                break;
            }
            if !self.is_vote_at(&key, &row, &snapshot).await? {
                page.undecided.push(rows.len() as u32);
            }
            rows.push((entry, row.stored));
        }
        Ok(ReplicaPage { rows, ..page })
    }
}
