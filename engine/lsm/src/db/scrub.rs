//! Lets an application that has other copies of its data replace what a corrupt block held.
//!
//! ```text
//!   scrub ─▶ quarantined: key ranges ─▶ one batch: delete the range, put its rows ─▶ reclaim rewrites the table
//!            reads of them fail          reads succeed                                compactions and backups succeed
//! ```
//!
//! A block is skipped only where a newer range tombstone hides all that it could hold. So no crash exposes an older version.

use std::ops::{Bound, Range};
use std::path::PathBuf;

use bytes::Bytes;

use super::handle::Handle;
use super::keyspace::user_key;
use super::{Db, Direction, Iter, Snapshot, all_keys};
use crate::erased::BoxFuture;
use crate::error::Error;

/// A corrupt block in a table that is still in use.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct QuarantinedBlock {
    /// The table file.
    pub file: PathBuf,
    /// Where the block begins.
    pub offset: u64,
    /// The ranges of this handle's keyspace that still need replacing: the first key, and the exclusive end if there is one.
    pub ranges: Vec<(Bytes, Option<Bytes>)>,
    /// Whether [`Db::recheck_quarantined`] has found the same damage in several reads. Until then the stored block may be intact, and
    /// replacing its ranges may destroy the only copy of a row.
    pub is_confirmed: bool,
}

/// A table that can be scrubbed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct LiveTable {
    /// The number in its file name.
    pub number: u64,
    /// The size of its file.
    pub bytes: u64,
    /// Whether a read, compaction or backup has hit corruption since its last scrub.
    pub is_suspect: bool,
}

impl Db {
    /// The tables in use.
    pub fn live_tables(&self) -> Vec<LiveTable> {
        self.handle.live_tables()
    }

    /// Reads every block of a table, unless it is gone, and quarantines the corrupt ones.
    ///
    /// # Errors
    ///
    /// `Closed`, `Disk`; `Corrupt` only for an index that is malformed despite a valid checksum.
    pub async fn scrub(&self, table: u64) -> Result<(), Error> {
        self.handle.scrub(table).await
    }

    /// Reads the quarantined blocks again, releases those that pass their checksum now, and confirms those whose damage stays the same.
    pub async fn recheck_quarantined(&self) {
        self.handle.recheck_quarantined().await;
    }

    /// The blocks that [`Db::scrub`] has found and [`Db::reclaimer`] has not removed yet.
    pub fn quarantined(&self) -> Vec<QuarantinedBlock> {
        self.handle.quarantined()
    }

    /// Whether a read failed on a quarantined block.
    pub fn is_quarantined(&self, error: &Error) -> bool {
        self.handle.is_quarantined(error)
    }

    /// Iterates as if quarantined blocks were empty. An entry may be one that such a block had replaced or deleted: it is current only
    /// if [`Db::get_at`] succeeds for its key.
    ///
    /// # Errors
    ///
    /// Those of [`Db::iterate`].
    pub fn salvage(&self, range: (Bound<Bytes>, Bound<Bytes>), snapshot: &Snapshot) -> Result<Iter, Error> {
        self.handle.salvage(range, snapshot)
    }
}

impl Handle {
    fn live_tables(&self) -> Vec<LiveTable> {
        let view = self.core.view.load();
        let tables = view.tables().map(|open| LiveTable {
            number: open.facts.number,
            bytes: open.facts.bytes,
            is_suspect: open.table.quarantine().is_suspect(),
        });
        tables.collect()
    }

    #[inline(never)]
    fn scrub(&self, table: u64) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.core.check_open()?;
            let open = self.core.view.load().shape.table(table).map(|(_, open)| open.clone());
            let Some(open) = open else { return Ok(()) };
            open.table.scrub().await
        })
    }

    #[inline(never)]
    fn recheck_quarantined(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let tables: Vec<_> = self.core.view.load().tables().cloned().collect();
            for open in tables {
                open.table.recheck().await;
            }
        })
    }

    fn quarantined(&self) -> Vec<QuarantinedBlock> {
        let (view, published) = self.core.read_view();
        let (first, last) = self.keyspace.range(&all_keys());
        let for_user = |Range { start, end }: Range<Bytes>| (user_key(&start), (end < last).then(|| user_key(&end)));
        let mut blocks = Vec::new();
        let mut deleted = None;
        for open in view.tables() {
            for gap in open.table.quarantine().gaps() {
                let deleted = deleted.get_or_insert_with(|| view.deleted_ranges(published));
                let ranges =
                    deleted.uncovered((&gap.start).max(&first), (&gap.end).min(&last), open.facts.max_sequence);
                let ranges = ranges.into_iter().map(for_user).collect();
                let file = open.table.path().to_path_buf();
                blocks.push(QuarantinedBlock { file, offset: gap.offset, ranges, is_confirmed: gap.is_confirmed });
            }
        }
        blocks
    }

    fn is_quarantined(&self, error: &Error) -> bool {
        let Error::Corrupt { file, offset, .. } = error else { return false };
        let view = self.core.view.load();
        view.tables().any(|open| open.table.quarantine().check(*offset).is_err() && open.table.path() == file)
    }

    fn salvage(&self, range: (Bound<Bytes>, Bound<Bytes>), snapshot: &Snapshot) -> Result<Iter, Error> {
        let mut iteration = self.iterate(range, Direction::Forward, snapshot)?;
        iteration.inner.skip_all_gaps();
        Ok(iteration)
    }
}
