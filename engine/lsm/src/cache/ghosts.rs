//! The S3-FIFO ghost queue: keys recently evicted from the small queue. A block that returns soon goes straight to the main queue.
//!
//! ```text
//!   queue   serial 17: (hash, charge) │ 18: ... │ 19: ...      oldest first; trimmed when the charges exceed the limit
//!   index   hash ──▶ serial                                    a ghost hit is removed from the index only
//! ```
//!
//! Only hashes are stored. A collision can put a block into the wrong queue but never returns the wrong block.

use std::collections::VecDeque;

use hashbrown::HashTable;

/// Hashes of recently evicted keys.
pub(super) struct Ghosts {
    queue: VecDeque<(u64, u32)>,
    index: HashTable<u64>,
    first_serial: u64,
    bytes: usize,
}

impl Ghosts {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::new(), index: HashTable::new(), first_serial: 0, bytes: 0 }
    }

    /// Records an evicted key with its block's charge, then trims the queue to `bytes_max`.
    pub(super) fn remember(&mut self, hash: u64, charge: usize, bytes_max: usize) {
        self.forget(hash);
        let serial = self.first_serial + self.queue.len() as u64;
        let charge = u32::try_from(charge).unwrap_or(u32::MAX);
        self.queue.push_back((hash, charge));
        self.bytes += charge as usize;
        let (queue, first) = (&self.queue, self.first_serial);
        self.index.insert_unique(hash, serial, |serial| queue[(serial - first) as usize].0);
        self.limit(bytes_max);
    }

    /// Removes a key and returns whether it was present.
    pub(super) fn forget(&mut self, hash: u64) -> bool {
        let (queue, first) = (&self.queue, self.first_serial);
        let found = self.index.find_entry(hash, |serial| queue[(serial - first) as usize].0 == hash);
        found.map(|entry| entry.remove()).is_ok()
    }

    /// Drops the oldest keys until the total charge is at most `bytes_max`.
    pub(super) fn limit(&mut self, bytes_max: usize) {
        while self.bytes > bytes_max
            && let Some((hash, charge)) = self.queue.pop_front()
        {
            let serial = self.first_serial;
            self.first_serial += 1;
            self.bytes -= charge as usize;
            if let Ok(entry) = self.index.find_entry(hash, |found| *found == serial) {
                entry.remove();
            }
        }
    }
}
