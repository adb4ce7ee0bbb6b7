//! Backoff for tables on which a compaction failed. Without it, the job would rewrite the same partial output in a tight loop.
//!
//! ```text
//!   an input block is corrupt     that table, until the engine is reopened: a retry would read the same bytes
//!   an input cannot be read       that table    ┐ for 200 ms, doubling after each failure,
//!   any other error               all inputs    ┘ up to 26 s
//!   no space                      all inputs, for 200 ms each time: space may be freed at any moment
//! ```
//!
//! The compaction picker treats such a table like an input of a running job, so jobs that do not conflict with it continue.
//! A manual full compaction always retries it.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use serde::Serialize;

use super::flush::RETRY_AFTER;
use crate::compaction::{Claim, HasFacts, Job, Shape};
use crate::error::Error;
use crate::table::table_number;
use crate::world::{DiskErrorKind, Instant, probe};

/// The maximum number of times the backoff doubles.
const DOUBLINGS_MOST: u32 = 7;

/// A table that is excluded from compaction after a failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TableSetAside {
    /// The number in its file's name.
    pub table: u64,
    /// Consecutive failed jobs.
    pub failures: u32,
    /// Whether it is retried automatically. If not, it is corrupt: restore it from a backup or another replica.
    pub is_retried: bool,
    /// The last job's error.
    pub reason: String,
}

/// The excluded tables, by number.
#[derive(Debug, Default)]
pub(super) struct SetAside {
    tables: BTreeMap<u64, Entry>,
}

#[derive(Debug)]
struct Entry {
    claim: Claim,
    failures: u32,
    /// `None`: for as long as the engine is open.
    until: Option<Instant>,
    reason: String,
}

impl SetAside {
    /// Records a failed job. Returns when its inputs will be retried, or `None` if they will not.
    pub(super) fn note<T: HasFacts + Clone>(
        &mut self,
        job: &Job,
        error: &Error,
        shape: &Shape<T>,
        now: Instant,
    ) -> Option<Instant> {
        let inputs = || job.inputs.iter().flat_map(|input| &input.tables).copied();
        let named = |file: &Path| {
            let number = file.file_name().and_then(|name| table_number(name.to_str()?));
            number.filter(|number| inputs().any(|input| input == *number))
        };
        let (at_fault, is_damaged) = match error {
            Error::Corrupt { file, .. } => (named(file), named(file).is_some()),
            Error::Disk(cause) => (named(&cause.path), false),
            Error::Poisoned { .. } | Error::Closed => return None,
            _ => (None, false),
        };
        let tables: Vec<u64> = at_fault.map_or_else(|| inputs().collect(), |number| vec![number]);
        let before = tables.iter().filter_map(|number| self.tables.get(number)).map(|entry| entry.failures).max();
        let failures = before.unwrap_or(0).saturating_add(1);
        let is_full = matches!(error, Error::Disk(cause) if cause.kind == DiskErrorKind::NoSpace);
        let doublings = if is_full { 0 } else { (failures - 1).min(DOUBLINGS_MOST) };
        let wait: Duration = RETRY_AFTER * (1 << doublings);
        let until = (!is_damaged).then_some(now + wait);
        probe("compaction: the inputs of a failed job are set aside");
        for number in tables {
            let Some((level, table)) = shape.table(number) else { continue };
            let claim = Claim::of_table(level, table.facts());
            self.tables.insert(number, Entry { claim, failures, until, reason: error.to_string() });
        }
        until
    }

    /// Clears the inputs of a successful job.
    pub(super) fn forget(&mut self, job: &Job) {
        for (_, number) in job.removed() {
            self.tables.remove(&number);
        }
    }

    /// Clears a table that was replaced.
    pub(super) fn forget_table(&mut self, number: u64) {
        self.tables.remove(&number);
    }

    /// Claims that keep the picker from choosing the tables still excluded at `now`.
    pub(super) fn claims(&self, now: Instant) -> impl Iterator<Item = Claim> {
        let is_left_alone = move |entry: &&Entry| entry.until.is_none_or(|until| until > now);
        self.tables.values().filter(is_left_alone).map(|entry| entry.claim.clone())
    }

    /// Whether a failed job is still backing off at `now`.
    pub(super) fn awaits_retry(&self, now: Instant) -> bool {
        self.tables.values().any(|entry| entry.until.is_some_and(|until| until > now))
    }

    /// All excluded tables, for the statistics.
    pub(super) fn report(&self) -> Vec<TableSetAside> {
        let report = |(table, entry): (&u64, &Entry)| TableSetAside {
            table: *table,
            failures: entry.failures,
            is_retried: entry.until.is_some(),
            reason: entry.reason.clone(),
        };
        self.tables.iter().map(report).collect()
    }
}
