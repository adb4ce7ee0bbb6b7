//! Accounts for the memory that open tables hold outside the block cache.
//!
//! The engine subtracts it from the cache's capacity. A table is charged when it opens, and until its last reader drops it.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The memory that the open tables of one engine have pinned.
#[derive(Debug)]
pub(crate) struct Pinned {
    metadata_bytes: Arc<AtomicUsize>,
    filter_bytes: Arc<AtomicUsize>,
    filter_bytes_max: usize,
}

/// Bytes that count as pinned until this is dropped.
#[derive(Debug)]
pub(crate) struct Charge {
    account: Arc<AtomicUsize>,
    bytes: usize,
}

impl Pinned {
    pub(super) fn new(filter_bytes_max: usize) -> Self {
        Self { metadata_bytes: Arc::default(), filter_bytes: Arc::default(), filter_bytes_max }
    }

    /// Charges memory that a table cannot be open without.
    pub(crate) fn charge_metadata(&self, bytes: usize) -> Charge {
        self.metadata_bytes.fetch_add(bytes, Ordering::Relaxed);
        Charge { account: Arc::clone(&self.metadata_bytes), bytes }
    }

    /// Charges a table's filters, unless they would exceed the limit.
    pub(crate) fn charge_filters(&self, bytes: usize) -> Option<Charge> {
        let within_share = |used: usize| used.checked_add(bytes).filter(|sum| *sum <= self.filter_bytes_max);
        self.filter_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, within_share).ok()?;
        Some(Charge { account: Arc::clone(&self.filter_bytes), bytes })
    }

    pub(crate) fn metadata_bytes(&self) -> usize {
        self.metadata_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn filter_bytes(&self) -> usize {
        self.filter_bytes.load(Ordering::Relaxed)
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.account.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_limited_to_their_share_and_a_dropped_charge_frees_it() {
        let pinned = Pinned::new(100);
        let (metadata, filters) = (pinned.charge_metadata(5_000), pinned.charge_filters(70));
        assert!(filters.is_some());
        assert!(pinned.charge_filters(31).is_none() && pinned.charge_filters(usize::MAX).is_none());
        assert_eq!((pinned.metadata_bytes(), pinned.filter_bytes()), (5_000, 70));
        drop((metadata, filters));
        assert_eq!((pinned.metadata_bytes(), pinned.filter_bytes()), (0, 0));
        assert!(pinned.charge_filters(100).is_some());
    }
}
