//! Counts the rows that replace an earlier row of the same file, which usually means that the key is not unique.
//! It keeps a hash of each key, up to a limit.

use std::collections::HashSet;

use xxhash_rust::xxh3::xxh3_64;

use crate::bulk::format::Row;

/// The set then takes 36 MiB.
const KEYS_MAX: usize = 3_500_000;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Replaced {
    pub(super) rows: u64,
    pub(super) first_line: Option<u64>,
    /// Whether there were too many keys to remember them all.
    pub(super) is_lower_bound: bool,
}

#[derive(Default)]
pub(super) struct Duplicates {
    keys: HashSet<u64>,
    pub(super) replaced: Replaced,
}

impl Duplicates {
    pub(super) fn pass(&mut self, row: &Row) {
        let mut replaces = false;
        for key in row.puts.iter().flatten().map(|put| xxh3_64(&put.key)) {
            self.replaced.is_lower_bound |= self.keys.len() >= KEYS_MAX;
            replaces |= if self.replaced.is_lower_bound { self.keys.contains(&key) } else { !self.keys.insert(key) };
        }
        self.replaced.rows += u64::from(replaces);
        self.replaced.first_line = self.replaced.first_line.or(replaces.then_some(row.line));
    }
}
