//! Lets a keyspace assign keys to partitions by its own rule instead of hashing the whole key.
//! A flag in the keyspace id stops a node that does not know the rule yet from applying the default one.

use std::fmt::Debug;
use std::ops::RangeInclusive;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use super::token::PartitionId;

/// The flag. Higher bits of the id mark the auxiliary data that replicas store beside the rows.
const HAS_PARTITIONER: u32 = 1 << 28;

/// A rule that assigns keys to partitions.
pub trait Partitioner: Debug + Send + Sync + RefUnwindSafe {
    /// The partition of `key` in a ring of `partitions` partitions.
    fn partition_of(&self, key: &[u8], partitions: u32) -> PartitionId;

    /// The partitions that can have keys from `from` to `until` (empty for no end); `None` if any can.
    fn partitions_of_range(
        &self,
        _from: &[u8],
        _until: &[u8],
        _partitions: u32,
    ) -> Option<RangeInclusive<PartitionId>> {
        None
    }
}

/// A partitioner as part of a placement. It is compared by identity.
#[derive(Debug, Clone)]
pub(super) struct CustomPartitioner(pub(super) Arc<dyn Partitioner>);

impl PartialEq for CustomPartitioner {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for CustomPartitioner {}

/// Sets the flag in a keyspace id.
pub fn with_partitioner(keyspace: u32) -> u32 {
    keyspace | HAS_PARTITIONER
}

/// Whether a node needs the keyspace's definition before it can place a key.
pub fn has_partitioner(keyspace: u32) -> bool {
    keyspace & HAS_PARTITIONER != 0
}
