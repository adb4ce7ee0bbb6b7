//! Tombstones that cover many keys, such as that of a wide row. The data model says which could cover a key.
//! Such a tombstone has a key of its own, so a write must be compared with it as well as with the key's row.

use bytes::Bytes;

use super::{Replica, engine_key};
use crate::flow::refusal;
use crate::outcome::{Error, Outcome};
use crate::ring::PartitionId;
use crate::versioning::Stamp;

impl Replica {
    /// The version to report for a stored write. A newer covering tombstone supersedes it like a newer version.
    pub(super) async fn beaten(&self, key: &[u8], stored: Stamp) -> Result<Stamp, Error> {
        // The row is stored already, even if the tombstones cannot be read.
        let deletion = self.deletion_above(key).await.map_err(|refusal| refusal.with_outcome(Outcome::Unknown))?;
        Ok(deletion.max(Some(stored)).unwrap_or(stored))
    }

    /// The stamp of the newest tombstone that covers a key.
    pub(crate) async fn deletion_above(&self, key: &[u8]) -> Result<Option<Stamp>, Error> {
        let marks = self.marks_around(self.placement.partition_of(key), &Bytes::copy_from_slice(key)).await?;
        Ok(marks.into_iter().map(|(_, _, stamp)| stamp).max())
    }

    /// The key, stored row and stamp of each tombstone in `partition` that covers a key.
    pub(super) async fn marks_around(
        &self,
        partition: PartitionId,
        key: &Bytes,
    ) -> Result<Vec<(Bytes, Bytes, Stamp)>, Error> {
        if self.placement.partition_of(key) != partition {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for mark in self.model.covering_tombstones(key) {
            let stored = self.db.get(&engine_key(self.placement.keyspace(), partition, &mark)).await;
            if let Some(entry) = stored.map_err(|error| refusal::of_read(&error))? {
                let read = self.decode(entry.value)?;
                found.push((mark, read.stored, read.row.stamp));
            }
        }
        Ok(found)
    }
}
