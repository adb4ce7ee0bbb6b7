//! Per-index usage and write overhead since the node started, which show whether an index is worth keeping.
//!
//! Writes are counted when their batch is built, so a batch retried after a conflict counts twice.

use std::collections::BTreeMap;

use parking_lot::{Mutex, MutexGuard};

/// Usage by index number.
#[derive(Debug, Default)]
pub(crate) struct IndexUsage(Mutex<BTreeMap<u64, Usage>>);

/// The usage of one index on one node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    /// Pages that queries have read.
    pub(crate) pages: u64,
    /// Row writes while the index existed, and their bytes.
    pub(crate) rows: u64,
    pub(crate) row_bytes: u64,
    /// Entries that they added or deleted, and their bytes.
    pub(crate) entries: u64,
    pub(crate) entry_bytes: u64,
    /// Partitions backfilled, and the total; `None` until known.
    pub(crate) built: Option<(usize, usize)>,
}

impl IndexUsage {
    fn all(&self) -> MutexGuard<'_, BTreeMap<u64, Usage>> {
        self.0.lock()
    }

    pub(crate) fn of(&self, index: u64) -> Usage {
        self.all().get(&index).copied().unwrap_or_default()
    }

    pub(super) fn note_write(&self, index: u64, entries: u64, entry_bytes: usize, row_bytes: usize) {
        let mut all = self.all();
        let usage = all.entry(index).or_default();
        (usage.rows, usage.row_bytes) = (usage.rows + 1, usage.row_bytes + row_bytes as u64);
        (usage.entries, usage.entry_bytes) = (usage.entries + entries, usage.entry_bytes + entry_bytes as u64);
    }

    pub(super) fn note_page(&self, index: u64) {
        self.all().entry(index).or_default().pages += 1;
    }

    pub(super) fn note_built(&self, index: u64, partitions: usize, of: usize) {
        self.all().entry(index).or_default().built = Some((partitions, of));
    }

    pub(super) fn forget(&self, index: u64) {
        self.all().remove(&index);
    }
}
