//! Counts how often this disk has forgotten sibling rows of a partition (`system/0/generation/<partition>`).
//!
//! The count is part of the sibling actor id. A new dot implies all earlier dots of its actor, so a replica that has forgotten those must
//! become another actor, or its next write would replace them.

use bytes::Bytes;
use engine::{Batch, Db, Entry, Expected};

use super::system_key;
use crate::ring::PartitionId;

pub(crate) fn key(partition: PartitionId) -> Bytes {
    system_key(&[&b"generation/"[..], &partition.0.to_be_bytes()].concat())
}

fn count(stored: Option<Entry>) -> u64 {
    stored.and_then(|entry| entry.value.first_chunk().copied()).map_or(0, u64::from_be_bytes)
}

pub(crate) async fn read(db: &Db, partition: PartitionId) -> Result<u64, engine::Error> {
    db.get(&key(partition)).await.map(count)
}

/// Adds the increment to the batch that deletes or replaces the rows.
pub(crate) async fn advance(db: &Db, partition: PartitionId, batch: Batch) -> Result<Batch, engine::Error> {
    let key = key(partition);
    let stored = db.get(&key).await?;
    let expected = stored.as_ref().map_or(Expected::Absent, |entry| Expected::At(entry.sequence));
    Ok(batch.put(&key, (count(stored) + 1).to_be_bytes()).require(key, expected))
}
