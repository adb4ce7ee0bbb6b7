//! How large the rows are that this node has recently read and written, for each keyspace.
//! A small request, such as a patch or a scan, can move large rows. Admission weighs it by them, and reads decide whether to use digests.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use stormglass_model::versioning::digests::VALUE_BYTES_MIN;

/// Keyspaces whose ids are equal modulo this share their mean, so that a sample takes no lock.
const SLOTS: usize = 251;

/// Each sample moves the mean by one part in this many.
const WEIGHT: usize = 8;

/// A sample that is lost to a concurrent one does no harm.
pub(crate) struct RowSizes([AtomicUsize; SLOTS]);

impl Default for RowSizes {
    fn default() -> Self {
        Self(std::array::from_fn(|_| AtomicUsize::new(0)))
    }
}

impl RowSizes {
    /// Small rows count as empty, so a keyspace without large ones has the mean 0.
    pub(crate) fn mean(&self, keyspace: u32) -> usize {
        self.0[keyspace as usize % SLOTS].load(Relaxed)
    }

    pub(crate) fn are_large(&self, keyspace: u32) -> bool {
        self.mean(keyspace) > VALUE_BYTES_MIN.get() / 2
    }

    pub(crate) fn note(&self, keyspace: u32, bytes: usize) {
        let before = self.mean(keyspace);
        let counted = if bytes >= VALUE_BYTES_MIN.get() { bytes } else { 0 };
        if counted != before {
            self.0[keyspace as usize % SLOTS].store((before * (WEIGHT - 1) + counted) / WEIGHT, Relaxed);
        }
    }
}
