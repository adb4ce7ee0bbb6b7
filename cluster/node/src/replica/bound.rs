//! Keeps the replica's bound of all stamps (`versioning/stamp_bound.rs`) above its rows, and stores its ceiling (`system/0/ceiling`).
//! Every batch with a last-write-wins row is written here.

use std::ops::Bound;

use bytes::Bytes;
use engine::{Batch, Db, Direction, IterateOptions, Sequence};
use stormglass_world::{invariant, probe};
use tokio::sync::{Mutex, MutexGuard};

use super::inventory::KEYSPACES_END;
use super::{Replica, engine_key, system_key};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::versioning::{CeilingNeed, ReadRow, Stamp, StampBound};

const NAME: &[u8] = b"ceiling";

/// The rows that one step reads while the bound is unknown.
const PAGE_BYTES: usize = 1 << 20;

/// The bound, and its record in the engine.
#[derive(Debug)]
pub(crate) struct StoredBound {
    bound: StampBound,
    /// Held while a batch with a ceiling is written.
    storing: Mutex<()>,
}

impl StoredBound {
    /// An unreadable record leaves the bound unknown.
    pub(crate) async fn load(db: &Db) -> Self {
        let record = db.get(&system_key(NAME)).await.ok().flatten();
        let ceiling = record.and_then(|record| record.value[..].try_into().ok()).map(u64::from_be_bytes);
        Self { bound: StampBound::new(ceiling), storing: Mutex::default() }
    }
}

impl Replica {
    /// Writes a batch whose rows are at most of the hybrid `time`.
    pub(super) async fn write_rows(&self, batch: Batch, time: u64) -> Result<Sequence, engine::Error> {
        let StoredBound { bound, storing } = &*self.stamps;
        let mut storing = match bound.raise(time) {
            CeilingNeed::None => None,
            CeilingNeed::Soon => storing.try_lock().ok(),
            // Boxed to keep the future of every write small.
            CeilingNeed::Now => Some(Box::pin(storing.lock()).await),
        };
        if storing.is_some() && bound.raise(time) == CeilingNeed::None {
            probe("replica: a write waits for the ceiling of another");
            storing = None;
        }
        match storing {
            Some(storing) => Box::pin(self.write_with_ceiling(batch, storing)).await,
            None => self.db.write(batch).await,
        }
    }

    async fn write_with_ceiling(&self, batch: Batch, _storing: MutexGuard<'_, ()>) -> Result<Sequence, engine::Error> {
        let ceiling = self.stamps.bound.next_ceiling();
        let sequence = self.db.write(batch.put(system_key(NAME), ceiling.to_be_bytes())).await?;
        self.stamps.bound.note_stored(ceiling);
        Ok(sequence)
    }

    /// The bound of all rows and GC watermarks, if it is known. The caller has checked the epoch.
    pub(super) fn stamp_bound(&self) -> Result<Option<u64>, Error> {
        if self.own_disk() != self.placement.disk(self.node) {
            return Err(refusal::unavailable("the cluster has a different disk registered for this node"));
        }
        Ok(self.stamps.bound.get(self.guarded_time()).map(|bound| bound.max(self.watermarks.highest())))
    }

    /// What this replica would answer to a question for its bound; `None` unless it could answer at once, and with one.
    pub(crate) fn stamp_bound_at_once(&self) -> Option<u64> {
        let bound = self.stamp_bound().ok()??;
        let is_current = self.epochs.is_entered(self.placement.epoch()) && self.newer_epoch().is_none();
        (is_current && self.epochs.lineage().divergence().is_none()).then_some(bound)
    }

    /// The newest stamp that this process has stored, unless the clock has been corrected since. That must not block all other writes.
    pub(crate) fn newest_write(&self) -> Option<Stamp> {
        let newest = Stamp { time: self.stamps.bound.highest(), node: self.node };
        (!self.is_too_far_ahead(newest)).then_some(newest)
    }

    pub(crate) fn knows_stamp_bound(&self) -> bool {
        self.stamps.bound.is_known()
    }

    /// Raises the bound to a page of the rows of all keyspaces. Returns the engine key at which the next page starts. After the last
    /// page, the bound is known. No older build may open this data afterwards, because it would write rows above the ceiling.
    pub(crate) async fn learn_stamp_bound(&self, from: Option<Bytes>) -> Result<Option<Bytes>, engine::Error> {
        let start_of = |keyspace| engine_key(keyspace, PartitionId(0), &[]);
        let from = from.unwrap_or_else(|| start_of(DATA_KEYSPACE));
        let keys = (Bound::Included(from), Bound::Excluded(start_of(KEYSPACES_END)));
        let options = IterateOptions { fill_cache: false, readahead_bytes: PAGE_BYTES / 4 };
        let mut rows = self.db.iterate_with(keys, Direction::Forward, &self.db.snapshot(), options)?;
        let mut bytes = 0;
        while let Some((key, entry)) = rows.next().await? {
            if bytes >= PAGE_BYTES {
                return Ok(Some(key));
            }
            bytes += key.len() + entry.value.len();
            // No read returns a row that cannot be decoded.
            self.stamps.bound.raise(ReadRow::decode(entry.value).map_or(0, |row| StampBound::time_of(&row)));
        }
        self.stamps.bound.complete();
        // If this fails, the next row stores the ceiling.
        let _ = self.write_with_ceiling(Batch::new(), self.stamps.storing.lock().await).await;
        Ok(None)
    }

    /// This replica has found `row` on its disk.
    pub(super) fn check_bounded(&self, row: &ReadRow) {
        invariant("no row exceeds its replica's bound of stamps", || {
            match self.stamps.bound.get(self.guarded_time()) {
                Some(bound) if StampBound::time_of(row) > bound => {
                    Err(format!("version {} is above {}", row.row.stamp, Stamp { time: bound, node: self.node }))
                }
                _ => Ok(()),
            }
        });
    }
}
