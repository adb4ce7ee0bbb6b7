//! Merges the rows that the nodes of a backup hold into the values that a reader would have seen.
//!
//! ```text
//!   one page of each node ─▶ all copies of the smallest key ─▶ resolve ─▶ cell tombstones and retention, open migration ─▶ batch
//! ```
//!
//! The placement is ignored, because a node that is not a replica of a partition may still hold the only copy of a write.

use std::collections::VecDeque;

use bytes::Bytes;
use engine::world::{Clock, Limit, World};
use engine::{Db, ScanLimits};
use stormglass_world::any::AnyWorld;

use super::RestoreError;
use super::plan::Definition;
use super::records::committed_value;
use crate::cells::{Picked, Picker, Rows, Selection};
use crate::documents::Side;
use crate::kinds::documents::SchemaVersions;
use crate::replica::{GcWatermarks, PREFIX_BYTES, engine_key, keys_of, readable_key};
use crate::ring::PartitionId;
use crate::versioning::{Expires, Merged, ReadRow, Tagged, merge};

const PAGE: ScanLimits = ScanLimits { entries: 1_024, bytes: 256 << 10 };
const BATCH_ROWS: Limit<usize> = Limit::new("rows in a batch of a restore", 1_024, 1);
const BATCH_BYTES: usize = 4 << 20;

/// The rows of one node of the backup.
pub(super) struct Replica {
    db: Db,
    watermarks: GcWatermarks,
}

impl Replica {
    pub(super) async fn new(world: &AnyWorld, db: Db) -> Result<Self, RestoreError> {
        let watermarks = GcWatermarks::load(&db, world.clock().now()).await;
        Ok(Self { watermarks: watermarks.map_err(|error| RestoreError::Unusable(error.to_string()))?, db })
    }
}

/// A key that is not deleted.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct LiveRow {
    pub(super) key: Bytes,
    /// One value, or all siblings with the newest first.
    pub(super) values: Vec<Bytes>,
    /// The schema version of a document, if its content does not tell.
    pub(super) side: Option<Side>,
    pub(super) expires: Expires,
}

pub(super) fn all_cells() -> Selection {
    Selection::of(&Rows::Between(Bytes::new(), Bytes::new()), &[])
}

struct Cursor<'a> {
    db: &'a Db,
    watermark: u64,
    page: VecDeque<(Bytes, Bytes)>,
    next: Option<Bytes>,
}

impl Cursor<'_> {
    async fn refill(&mut self, (keyspace, partition): (u32, PartitionId)) -> Result<(), engine::Error> {
        while let Some(from) = self.next.take_if(|_| self.page.is_empty()) {
            let page = self.db.scan(keys_of(keyspace, partition, &from, &[]), PAGE, &self.db.snapshot()).await?;
            self.page.extend(page.entries.into_iter().map(|(key, entry)| (key, entry.value)));
            self.next = page.next.map(|next| next.slice(PREFIX_BYTES..));
        }
        Ok(())
    }
}

/// The live rows of one partition, in key order.
pub(super) struct PartitionRows<'a> {
    range: (u32, PartitionId),
    replicas: &'a [Replica],
    records: Option<u32>,
    cursors: Vec<Cursor<'a>>,
    picker: Option<Picker<'a>>,
    versions: Option<&'a SchemaVersions>,
}

impl<'a> PartitionRows<'a> {
    pub(super) fn new(
        replicas: &'a [Replica],
        keyspace: &'a Definition,
        partition: PartitionId,
        selection: &'a Selection,
    ) -> Self {
        let range = (keyspace.settings.id, partition);
        let cursor = |Replica { db, watermarks }: &'a Replica| Cursor {
            db,
            watermark: watermarks.of(range).closed,
            page: VecDeque::new(),
            next: Some(Bytes::new()),
        };
        // At time 0 no cell has expired, so the cluster applies age limits instead of this machine's clock.
        let picker = keyspace.retention.as_ref().map(|retention| Picker::new(selection, retention, 0, false));
        let cursors = replicas.iter().map(cursor).collect();
        Self { range, replicas, records: keyspace.records, cursors, picker, versions: keyspace.versions.as_ref() }
    }

    /// The next rows; `None` at the end.
    pub(super) async fn next_batch(&mut self) -> Result<Option<Vec<LiveRow>>, RestoreError> {
        let watermark = self.cursors.iter().map(|cursor| cursor.watermark).max().unwrap_or(0);
        let mut batch = Vec::new();
        let mut bytes = 0;
        while batch.len() < BATCH_ROWS.get() && bytes < BATCH_BYTES {
            for cursor in &mut self.cursors {
                cursor.refill(self.range).await?;
            }
            let heads = self.cursors.iter().filter_map(|cursor| cursor.page.front());
            let Some(key) = heads.map(|(key, _)| key).min().cloned() else { break };
            let malformed = |error| RestoreError::Unusable(format!("{} in the backup is {error}", readable_key(&key)));
            let mut copies = Vec::new();
            for cursor in &mut self.cursors {
                if let Some((_, stored)) = cursor.page.front().filter(|(head, _)| *head == key) {
                    copies.push((cursor.watermark, ReadRow::decode(stored.clone()).map_err(malformed)?));
                    cursor.page.pop_front();
                }
            }
            let Some(newest) = resolve(copies, watermark) else { continue };
            let value = committed_value(self.replicas, self.records, &newest).await?;
            if let Some(row) = self.live(key.slice(PREFIX_BYTES..), newest, value) {
                bytes += row.key.len() + row.values.iter().map(Bytes::len).sum::<usize>();
                batch.push(row);
            }
        }
        Ok((!batch.is_empty()).then_some(batch))
    }

    fn live(&mut self, key: Bytes, read: ReadRow, stored: Option<Tagged>) -> Option<LiveRow> {
        let ReadRow { row, siblings, .. } = read;
        if self.picker.as_mut().is_some_and(|picker| picker.pick(&key, row.stamp, row.value.is_none()) != Picked::Taken)
        {
            return None;
        }
        let stored = stored?;
        let expires = stored.expires;
        let (values, side) = match (siblings, self.versions) {
            (Some(siblings), _) => (siblings.values(), None),
            (None, None) => (vec![stored.value], None),
            (None, Some(versions)) => {
                let (value, side) = versions.serve_with_side(stored);
                (vec![value], side)
            }
        };
        Some(LiveRow { key, values, side, expires })
    }
}

/// The newest row of one key in the backup.
pub(super) async fn read_key(
    replicas: &[Replica],
    range: (u32, PartitionId),
    key: &[u8],
) -> Result<Option<ReadRow>, RestoreError> {
    let key = engine_key(range.0, range.1, key);
    let malformed = |error| RestoreError::Unusable(format!("{} in the backup is {error}", readable_key(&key)));
    let (mut copies, mut highest) = (Vec::new(), 0);
    for Replica { db, watermarks } in replicas {
        let watermark = watermarks.of(range).closed;
        highest = highest.max(watermark);
        if let Some(entry) = db.get(&key).await? {
            copies.push((watermark, ReadRow::decode(entry.value).map_err(malformed)?));
        }
    }
    Ok(resolve(copies, highest))
}

/// Merges the copies of a key, each given with the GC watermark of its node. The nodes with the partition's highest `watermark` hold every
/// live write below it, so an older write that all of them lack was deleted, and its tombstone purged.
fn resolve(mut copies: Vec<(u64, ReadRow)>, watermark: u64) -> Option<ReadRow> {
    copies.sort_by_key(|(own, _)| std::cmp::Reverse(*own));
    let mut merged: Option<ReadRow> = None;
    for (own, copy) in copies {
        let purged_below = if own < watermark { watermark } else { 0 };
        if merged.is_none() && copy.siblings.is_some() {
            // Siblings are checked against the watermark one by one.
            merged = Some(ReadRow::of_siblings(Default::default()));
        } else if merged.is_none() && copy.row.stamp.time < purged_below {
            continue;
        }
        match merge(merged.as_ref(), &copy, purged_below) {
            Merged::Held => {}
            Merged::Incoming => merged = Some(copy),
            Merged::Both(both) => merged = Some(both),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::{Actor, Agreed, Row, Stamp, VersionVector};
    use crate::world::NodeId;

    fn row(time: u64, value: Option<&'static str>) -> ReadRow {
        ReadRow::decode(Row { stamp: Stamp { time, node: NodeId(1) }, value: value.map(Bytes::from) }.encode()).unwrap()
    }

    fn siblings(dots: &[(u16, u64, &'static str)]) -> ReadRow {
        let mut all = ReadRow::of_siblings(Default::default()).siblings.unwrap();
        for (node, time, value) in dots {
            let actor = Actor { node: NodeId(*node), disk: 1, life: 0 };
            all.update(&VersionVector::default(), Some(Bytes::from(*value)), (actor, *time)).unwrap();
        }
        ReadRow::of_siblings(*all)
    }

    fn values(copies: &[(u64, ReadRow)], watermark: u64) -> Vec<Bytes> {
        let merged = resolve(copies.to_vec(), watermark);
        assert_eq!(merged, resolve(copies.iter().rev().cloned().collect(), watermark));
        merged.map_or(Vec::new(), |row| row.siblings.map_or(Vec::from_iter(row.row.value), |all| all.values()))
    }

    #[test]
    fn the_newest_copy_wins_even_if_it_is_a_tombstone() {
        assert_eq!(values(&[(0, row(1, None)), (0, row(2, Some("b")))], 0), ["b"]);
        assert!(values(&[(0, row(3, None)), (0, row(2, Some("b")))], 0).is_empty());
    }

    #[test]
    fn a_stale_node_does_not_resurrect_a_purged_row() {
        assert!(values(&[(6, row(5, Some("purged")))], 10).is_empty());
        assert_eq!(values(&[(10, row(5, Some("old")))], 10), ["old"]);
        assert_eq!(values(&[(0, row(10, Some("only copy")))], 10), ["only copy"]);
    }

    #[test]
    fn siblings_are_united_except_for_purged_ones() {
        let stale = (0, siblings(&[(1, 5, "purged"), (1, 12, "new")]));
        assert_eq!(values(&[stale.clone(), (10, siblings(&[(2, 7, "old")]))], 10), ["new", "old"]);
        assert_eq!(values(&[stale], 10), ["new"]);
    }

    #[test]
    fn a_ballot_of_a_later_epoch_wins_over_a_later_stamp() {
        let ballot =
            |epoch, ReadRow { row, .. }| ReadRow::of_agreed(row.clone(), Agreed::after(None, epoch, row.stamp), None);
        assert_eq!(values(&[(0, ballot(1, row(9, Some("a")))), (0, ballot(2, row(3, Some("b"))))], 0), ["b"]);
    }
}
