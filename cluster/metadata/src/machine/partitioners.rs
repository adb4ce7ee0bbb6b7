//! The rule that assigns the keys of a keyspace to partitions. Nodes place rows by it, and clients route requests.
//! It must never change for a keyspace.

use std::ops::RangeInclusive;
use std::sync::Arc;

use stormglass_model::cells::{Layout, Scopes};
use stormglass_model::internal_keys;
use stormglass_model::tables::token_of_key;

use super::{INTERNAL_MODEL, Kind, TABLE_MODEL};
use crate::ring::{PartitionId, Partitioner, Token};

/// The partitioner of a keyspace, whose `model` is set if it is none of [`Kind`]. `None` hashes the whole key.
pub fn partitioner_of(kind: &Kind, model: Option<&str>) -> Option<Arc<dyn Partitioner>> {
    match (model, kind) {
        (Some(INTERNAL_MODEL), _) => Some(Arc::new(Internal)),
        (Some(TABLE_MODEL), _) => Some(Arc::new(Table)),
        (None, Kind::Wide(layout)) => Some(Arc::new(Wide(layout.clone()))),
        _ => None,
    }
}

#[derive(Debug)]
struct Internal;

impl Partitioner for Internal {
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId {
        PartitionId(internal_keys::partition_of(key, partitions))
    }
}

#[derive(Debug)]
struct Table;

impl Partitioner for Table {
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId {
        Token(token_of_key(key)).partition(partitions)
    }

    fn partitions_of_range(&self, from: &[u8], until: &[u8], partitions: u32) -> Option<RangeInclusive<PartitionId>> {
        let last = if until.is_empty() { &[u8::MAX; 8] } else { until };
        Some(self.partition_of(from, partitions)..=self.partition_of(last, partitions))
    }
}

#[derive(Debug)]
struct Wide(Layout);

impl Partitioner for Wide {
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId {
        let Self(layout) = self;
        if layout.is_ordered() {
            PartitionId(layout.partition_of_range(layout.range_of(key), partitions))
        } else {
            // Hash only the row key, so that a row's cells stay together.
            Token::of(&key[..Scopes::of(key).row]).partition(partitions)
        }
    }
}
