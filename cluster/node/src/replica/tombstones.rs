//! Tombstones that cover many keys, such as that of a wide row. The data model says which could cover a key.
//! Such a tombstone has a key of its own, so a write must be compared with it as well as with the key's row.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use engine::world::probe;

use super::{Refusal, Replica, engine_key};
use crate::ring::PartitionId;
use crate::versioning::Stamp;

impl Replica {
    /// The newest stamp that a client has written here. A new covering tombstone must exceed it.
    pub(crate) fn newest_write(&self) -> Stamp {
        let newest = Stamp { time: self.newest_write.load(Ordering::Acquire), node: self.node };
        if !self.is_too_far_ahead(newest) {
            return newest;
        }
        probe("replica: the newest write is ahead of the clock");
        // The clock has been corrected since that write, which must not block all others.
        let time = Stamp::time_of_wall(self.guarded_time().micros);
        self.newest_write.fetch_min(time, Ordering::AcqRel);
        Stamp { time, ..newest }
    }

    /// The version to report for a stored write. A newer covering tombstone supersedes it like a newer version.
    pub(super) async fn beaten(&self, key: &[u8], stored: Stamp) -> Result<Stamp, Refusal> {
        // The row is stored already, even if the tombstones cannot be read.
        let deletion =
            self.deletion_above(key).await.map_err(|refusal| Refusal { may_have_applied: true, ..refusal })?;
        Ok(deletion.max(Some(stored)).unwrap_or(stored))
    }

    /// The stamp of the newest tombstone that covers a key.
    pub(crate) async fn deletion_above(&self, key: &[u8]) -> Result<Option<Stamp>, Refusal> {
        let marks = self.marks_around(self.placement.partition_of(key), &Bytes::copy_from_slice(key)).await?;
        Ok(marks.into_iter().map(|(_, _, stamp)| stamp).max())
    }

    /// The key, stored row and stamp of each tombstone in `partition` that covers a key.
    pub(super) async fn marks_around(
        &self,
        partition: PartitionId,
        key: &Bytes,
    ) -> Result<Vec<(Bytes, Bytes, Stamp)>, Refusal> {
        if self.placement.partition_of(key) != partition {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for mark in self.model.covering_tombstones(key) {
            let stored = self.db.get(&engine_key(self.placement.keyspace(), partition, &mark)).await;
            if let Some(entry) = stored.map_err(|error| Refusal::of_read(&error))? {
                let read = self.decode(entry.value)?;
                found.push((mark, read.stored, read.row.stamp));
            }
        }
        Ok(found)
    }
}
