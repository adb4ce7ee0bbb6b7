//! Decides the intents in a backup by its transaction records.
//!
//! No record changed between the first checkpoint and the last. A committed transaction therefore has all its intents or writes in the
//! backup, and any other has none of its writes.

use super::RestoreError;
use super::rows::{Replica, read_key};
use crate::api::Phase;
use crate::coordinator::transactions::record::Record;
use crate::internal_keys;
use crate::metadata::{Metadata, TRANSACTIONS};
use crate::ring::PartitionId;
use crate::versioning::{ReadRow, Tagged};

/// The id of a backup's keyspace of records.
pub(super) fn records_of(backup: &Metadata) -> Option<u32> {
    backup.keyspaces().get(TRANSACTIONS).map(|keyspace| keyspace.id)
}

/// The value that a reader would get from a row.
pub(super) async fn committed_value(
    replicas: &[Replica],
    records: Option<u32>,
    row: &ReadRow,
) -> Result<Option<Tagged>, RestoreError> {
    let Some((intent, records)) = row.intent().filter(|it| it.write.is_some()).zip(records) else {
        return Ok(row.tagged());
    };
    let id = intent.holder.transaction;
    let stored = read_key(replicas, (records, PartitionId(id.partition())), &internal_keys::record(id)).await?;
    let record = Record::read(stored.and_then(|stored| stored.row.value));
    let record = record.ok_or_else(|| RestoreError::Unusable(format!("the record of transaction {id} is corrupt")))?;
    Ok(if record.state() == Phase::Committed { intent.value().cloned() } else { row.tagged() })
}
