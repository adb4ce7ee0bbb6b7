//! A table's filters, pinned in memory so that a read of an absent key does not touch the block cache.
//!
//! The memory for all of them is charged when the table opens, and each is copied from its partition on first use. A table
//! that does not fit the share for filters (`cache::Pinned`) pins none, and reads them through the cache.

use std::sync::OnceLock;

use crate::cache::{Charge, Pinned};
use crate::format::filter::Filter;

/// The pinned filters of a table, by partition.
#[derive(Debug, Default)]
pub(super) struct PinnedFilters {
    filters: Box<[OnceLock<Filter>]>,
    _charge: Option<Charge>,
}

impl PinnedFilters {
    /// Reserves memory for the filters of `partitions` partitions, which take `filter_bytes` in the file.
    pub(super) fn reserve(pinned: &Pinned, partitions: usize, filter_bytes: u64) -> Self {
        let slot_bytes = partitions * size_of::<OnceLock<Filter>>();
        let bytes = usize::try_from(filter_bytes).unwrap_or(usize::MAX).saturating_add(slot_bytes);
        let Some(charge) = (filter_bytes > 0).then(|| pinned.charge_filters(bytes)).flatten() else {
            return Self::default();
        };
        Self { filters: (0..partitions).map(|_| OnceLock::new()).collect(), _charge: Some(charge) }
    }

    /// Whether the partition's filter is pinned and excludes the key with this hash.
    #[inline]
    pub(super) fn excludes(&self, partition: usize, hash: u64) -> bool {
        self.filters.get(partition).and_then(OnceLock::get).is_some_and(|filter| !filter.may_contain(hash))
    }

    /// Pins a partition's filter, if memory is reserved for it.
    pub(super) fn pin(&self, partition: usize, filter: &[u8]) {
        if let Some(slot) = self.filters.get(partition) {
            slot.get_or_init(|| Filter::copy_of(filter));
        }
    }
}
