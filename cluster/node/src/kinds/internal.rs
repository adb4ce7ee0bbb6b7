//! The data model of the internal keyspaces (`metadata/internal.rs`).
//! Their keys are described in `model/internal_keys.rs`.

use std::sync::Arc;

use crate::data_model::DataModel;
use crate::internal_keys;
use crate::ring::{PartitionId, Partitioner};

#[derive(Debug)]
pub(super) struct Internal;

impl Partitioner for Internal {
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId {
        PartitionId(internal_keys::partition_of(key, partitions))
    }
}

impl DataModel for Internal {
    fn partitioner(self: Arc<Self>) -> Option<Arc<dyn Partitioner>> {
        Some(self)
    }

    fn is_internal(&self) -> bool {
        true
    }
}
