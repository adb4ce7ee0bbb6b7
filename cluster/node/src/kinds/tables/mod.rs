//! Tables: items that are partitioned by their partition key and ordered by their sort key (`model/tables.rs`).
//!
//! A table is linearizable, except that a read at the level `one` may be stale (`stale.rs`).

mod stale;

use std::ops::RangeInclusive;
use std::sync::Arc;

use bytes::Bytes;

pub(crate) use self::stale::StaleReads;
use crate::data_model::{DataModel, Definition};
use crate::outcome::{Error, ErrorCode};
use crate::ring::{PartitionId, Partitioner, Token};
use crate::tables::{key_payloads, token_of_key};

#[derive(Debug)]
pub(super) struct Table;

impl Partitioner for Table {
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId {
        Token(token_of_key(key)).partition(partitions)
    }

    fn partitions_of_range(&self, from: &[u8], until: &[u8], partitions: u32) -> Option<RangeInclusive<PartitionId>> {
        let last = if until.is_empty() { &[u8::MAX; 8] } else { until };
        Some(self.partition_of(from, partitions)..=self.partition_of(last, partitions))
    }
}

impl DataModel for Table {
    fn partitioner(self: Arc<Self>) -> Option<Arc<dyn Partitioner>> {
        Some(self)
    }

    fn validate(&self, Definition { name, catalog }: Definition<'_>, value: &Bytes) -> Result<Vec<String>, Error> {
        let gone = || Error::not_applied(ErrorCode::KeyspaceNotFound, format!("table `{name}` was dropped"));
        let key = catalog.table(name).ok_or_else(gone)?.key.iter().map(|it| (it.name.as_str(), it.kind as u8));
        let reason = "the value is no item of this table; write it through the DynamoDB endpoint";
        key_payloads(value, key).map(|_| Vec::new()).ok_or_else(|| Error::invalid(ErrorCode::InvalidDocument, reason))
    }

    fn has_indexes(&self) -> bool {
        true
    }

    fn has_stale_reads(&self) -> bool {
        true
    }
}
