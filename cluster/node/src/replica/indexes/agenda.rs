//! The agenda: a local index of the rows that need background work, ordered by when they do.
//!
//! ```text
//!   at once        a transaction record, and a row with an outbox
//!   at its expiry  a row with a TTL in a keyspace with a change feed
//! ```
//!
//! It is the index with number 0. An entry follows from its row alone, so the agenda needs no catalogue and no build.

use std::ops::Bound;

use bytes::Bytes;
use engine::world::probe;
use engine::{Batch, Expected, ScanLimits};

use super::{ENTRIES, prefix};
use crate::documents::{key_of, write_entry};
use crate::flow::refusal;
use crate::internal_keys;
use crate::message::ScanRequest;
use crate::outcome::Error;
use crate::replica::keys::partition_in;
use crate::replica::scan::{Merged, ReplicaPage};
use crate::replica::{InlineKey, Replica, engine_key, inline_key};
use crate::ring::PartitionId;
use crate::versioning::{ReadRow, Row, Stamp};

/// The number of a secondary index is a log index, and never 0.
pub(crate) const AGENDA: u64 = 0;

/// A row whose time has come.
pub(crate) struct Due {
    pub(crate) key: Bytes,
    pub(crate) stamp: Stamp,
    /// Unlike the stamp, it stays when the row is proposed again.
    pub(crate) version: Stamp,
    pub(crate) bytes: usize,
    pub(crate) is_expiry: bool,
}

impl Replica {
    /// The engine key of a row's entry, if it has one.
    pub(super) fn agenda_entry(&self, key: &[u8], row: Option<&ReadRow>) -> Option<InlineKey> {
        let row = row.filter(|row| row.agreed.is_some())?;
        let is_record = || self.model.is_internal() && internal_keys::transaction_of(key).is_some();
        let micros = row.due_for_feed().or_else(|| (row.row.value.is_some() && is_record()).then_some(0))?;
        Some(self.inline_agenda_key(self.placement.partition_of(key), micros, key))
    }

    fn agenda_key(&self, partition: PartitionId, micros: u64, key: &[u8]) -> Bytes {
        Bytes::copy_from_slice(&self.inline_agenda_key(partition, micros, key))
    }

    fn inline_agenda_key(&self, partition: PartitionId, micros: u64, key: &[u8]) -> InlineKey {
        let mut entry = inline_key(self.placement.keyspace() | ENTRIES, partition, &AGENDA.to_be_bytes());
        write_entry(&micros.to_be_bytes(), key, &mut entry);
        entry
    }

    /// Adds the change of the agenda to a batch that replaces the row `held` with `new`.
    pub(super) fn with_agenda(&self, batch: Batch, key: &[u8], held: Option<&ReadRow>, new: Option<&ReadRow>) -> Batch {
        let (before, after) = (self.agenda_entry(key, held), self.agenda_entry(key, new));
        if before == after {
            return batch;
        }
        if after.is_some() {
            self.active_ranges.note_write((self.placement.keyspace(), self.placement.partition_of(key)));
        }
        after.into_iter().fold(before.into_iter().fold(batch, Batch::delete), |batch, entry| batch.put(entry, []))
    }

    /// One page of the keys that are due at once, each with an empty row that has its version.
    pub(super) async fn scan_agenda(&self, request: &ScanRequest) -> Result<ReplicaPage, Error> {
        let keyspace = self.placement.keyspace();
        let limits = ScanLimits { entries: request.limit as usize, bytes: self.page_bytes() };
        let mut page = Merged::new(limits.entries, limits.bytes, request.order);
        let snapshot = self.db.snapshot();
        for partition in self.placement.held_by(self.node) {
            let prefix_bytes = self.agenda_key(partition, 0, &[]).len();
            let from = Bound::Included(self.agenda_key(partition, 0, &request.from));
            let until = Bound::Excluded(self.agenda_key(partition, 1, &[]));
            let found = self.read_entries((from, until), limits, request.order, &snapshot).await?;
            if let Some(next) = found.next {
                page.cut_before(&next.slice(prefix_bytes..));
            }
            for (entry, _) in found.entries {
                page.add(entry.slice(prefix_bytes..), Bytes::new());
            }
        }
        let mut page = page.into_page();
        for (key, _) in std::mem::take(&mut page.rows) {
            let stored =
                self.db.get_at(&engine_key(keyspace, self.placement.partition_of(&key), &key), &snapshot).await;
            if let Some(stored) = stored.map_err(|error| refusal::of_read(&error))? {
                page.rows.push((key, Row { stamp: self.decode(stored.value)?.version(), value: None }.encode()));
            }
        }
        Ok(page)
    }

    /// The partition of each index entry, in order, from one scan of up to `limit` entries. `None` if that does not tell.
    pub(crate) async fn partitions_with_entries(&self, limit: usize) -> Option<Vec<PartitionId>> {
        let first = |keyspace| engine_key(keyspace | ENTRIES, PartitionId(0), &[]);
        let keyspace = self.placement.keyspace();
        let range = (Bound::Included(first(keyspace)), Bound::Excluded(first(keyspace + 1)));
        let page = self.db.scan(range, ScanLimits { entries: limit, bytes: 1 << 20 }, &self.db.snapshot()).await;
        let page = page.ok().filter(|page| page.next.is_none())?;
        page.entries.iter().map(|(entry, _)| partition_in(entry)).collect()
    }

    /// Whether nothing in a partition is due before this time.
    pub(crate) async fn is_idle_until(&self, partition: PartitionId, micros: u64) -> bool {
        let start = prefix(self.placement.keyspace(), partition, AGENDA);
        let range = (Bound::Included(start), Bound::Excluded(self.agenda_key(partition, micros, &[])));
        let first = self.db.scan(range, ScanLimits { entries: 1, bytes: 1 }, &self.db.snapshot()).await;
        first.is_ok_and(|first| first.entries.is_empty() && first.next.is_none())
    }

    /// Up to `limit` rows of a partition that are due at this time. It deletes the entries that their rows no longer have.
    pub(crate) async fn due(&self, partition: PartitionId, now_micros: u64, limit: usize) -> Result<Vec<Due>, Error> {
        let of_read = |error| refusal::of_read(&error);
        let start = prefix(self.placement.keyspace(), partition, AGENDA);
        let range = (Bound::Included(start.clone()), Bound::Excluded(self.agenda_key(partition, now_micros, &[])));
        let snapshot = self.db.snapshot();
        let page = self.db.scan(range, ScanLimits { entries: limit, bytes: 1 << 20 }, &snapshot).await;
        let mut due = Vec::new();
        for (entry, _) in page.map_err(of_read)?.entries {
            let Some(key) = key_of(&entry.slice(start.len()..)) else { continue };
            let row_key = engine_key(self.placement.keyspace(), partition, &key);
            let stored = self.db.get_at(&row_key, &snapshot).await.map_err(of_read)?;
            let unchanged = stored.as_ref().map_or(Expected::Absent, |stored| Expected::At(stored.sequence));
            let row = stored.map(|stored| self.decode(stored.value)).transpose()?;
            match row.filter(|row| self.agenda_entry(&key, Some(row)).as_deref() == Some(&entry[..])) {
                Some(row) => due.push(Due {
                    key,
                    stamp: row.row.stamp,
                    version: row.version(),
                    bytes: row.stored.len(),
                    is_expiry: row.due_for_feed() > Some(0),
                }),
                None => {
                    probe("agenda: the entry of a removed row is deleted");
                    // After a failure, the next call tries again.
                    let _ = self.db.write(Batch::new().delete(entry).require(row_key, unchanged)).await;
                }
            }
        }
        Ok(due)
    }
}
