//! The unfinished work that the last pass over this replica's agenda has found.
//! It keeps times and not ages, so a backlog keeps growing older while the worker is stuck on it.

use std::time::Duration;

/// Rows that wait for one kind of work.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Backlog {
    pub(crate) rows: usize,
    oldest_micros: Option<u64>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Backlogs {
    pub(crate) transactions: Backlog,
    pub(crate) changes: Backlog,
}

impl Backlog {
    pub(crate) fn add(&mut self, written_micros: u64) {
        self.rows += 1;
        self.oldest_micros = Some(self.oldest_micros.map_or(written_micros, |oldest| oldest.min(written_micros)));
    }

    pub(crate) fn age(self, now_micros: u64) -> Duration {
        Duration::from_micros(self.oldest_micros.map_or(0, |oldest| now_micros.saturating_sub(oldest)))
    }
}
