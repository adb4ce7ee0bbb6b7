//! Reads a keyspace's change feed, and how far the builds of a feed or a unique index have come.
//!
//! ```text
//!   Start::AllRows   note the feed's end ─▶ scan all rows ─▶ follow from that end
//! ```
//!
//! A change that the scan missed was committed after the note, and is therefore published after it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_metadata::ring::Placement;
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::api::{BuildStatus, Change, Cursor, FeedPage, ReadFeed, malformed};
use stormglass_world::any::BoxFuture;

use super::pool::placement_of;
use super::{Requester, Row};

/// Where a [`Watch`] begins.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Start {
    /// With the changes that are published from its first page on.
    Now,
    /// With the oldest changes that the feed has.
    Oldest,
    /// With every row, and then all changes since before the first was read. A change whose version is not above its row's is in that row.
    AllRows,
    /// Where an earlier one has stopped.
    After(Cursor),
}

/// A reader's place in a feed.
#[derive(Debug, Clone)]
pub struct Watch {
    start: Start,
    cursor: Option<Cursor>,
    /// Where the scan continues, until it is done.
    rows_from: Option<Bytes>,
    shard: Option<u16>,
    skips_barrier: bool,
    starts_with_barrier: bool,
    /// Tells the shard of a row, if only one is wanted.
    placement: Option<Arc<Placement>>,
}

impl Watch {
    /// A reader that has read nothing yet.
    pub fn new(start: Start) -> Self {
        let cursor = if let Start::After(cursor) = &start { Some(cursor.clone()) } else { None };
        Self {
            rows_from: (start == Start::AllRows).then(Bytes::new),
            cursor,
            start,
            shard: None,
            skips_barrier: false,
            starts_with_barrier: false,
            placement: None,
        }
    }

    /// Returns only the rows and changes of one shard, so that several readers can share a feed.
    #[must_use]
    pub fn of_shard(self, shard: u16) -> Self {
        Self { shard: Some(shard), ..self }
    }

    /// Does not wait for changes that are committed but not yet published, which makes a poll cheaper. For a reader that never stops.
    #[must_use]
    pub fn without_barrier(self) -> Self {
        Self { skips_barrier: true, ..self }
    }

    /// Like [`Start::Now`], but after every change that was committed before.
    pub fn after_barrier() -> Self {
        Self { starts_with_barrier: true, ..Self::new(Start::Now) }
    }

    /// The place after the last page. `None` before the first, and until all rows have been read.
    pub fn cursor(&self) -> Option<&Cursor> {
        self.cursor.as_ref().filter(|_| self.rows_from.is_none())
    }
}

/// One page of a [`Watch`]. It may be empty, and never has both rows and changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Events {
    /// Only after [`Start::AllRows`].
    pub rows: Vec<Row>,
    /// In order for each shard, and so for each key.
    pub changes: Vec<Change>,
    /// Whether the reader now has all that was committed before it asked for this page. Pause before the next page.
    pub is_at_end: bool,
}

/// How far the build of a change feed or a unique index has come.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BuildProgress {
    /// The rows that the current pass has seen.
    pub rows_seen: u64,
    /// The documents of the last complete pass whose values another has too. They block the build.
    pub duplicates: u64,
    /// The keys of the first of them, each after the key of the other document. Empty without the read grant.
    pub examples: Vec<(Bytes, Bytes)>,
    /// Why the build is waiting, such as for a replica that is down.
    pub obstacle: Option<String>,
}

impl Requester {
    /// Reads the next page of up to `limit` rows or changes of this client's keyspace. After an error `watch` is unchanged.
    #[inline(never)]
    pub fn watch<'a>(
        &'a mut self,
        watch: &'a mut Watch,
        limit: usize,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Events, Error>> {
        Box::pin(async move {
            if let Some(from) = watch.rows_from.clone().filter(|_| watch.cursor.is_some()) {
                if watch.shard.is_some() && watch.placement.is_none() {
                    let metadata = self.topology(timeout, true).await.map_err(of_read)?;
                    watch.placement = Some(Arc::new(placement_of(&metadata, &self.keyspace).ok_or_else(malformed)?));
                }
                let mut page =
                    self.read_range(from, Bytes::new(), limit, None, timeout).await.result.map_err(of_read)?;
                watch.rows_from = page.next;
                page.rows.retain(|row| {
                    watch.placement.as_ref().map(|placement| placement.partition_of(&row.key).0) == watch.shard
                });
                return Ok(Events { rows: page.rows, ..Events::default() });
            }
            let request = ReadFeed {
                keyspace: self.keyspace.clone(),
                after: watch.cursor.clone(),
                is_from_oldest: watch.start == Start::Oldest,
                limit: u32::try_from(limit).unwrap_or(u32::MAX),
                shard: watch.shard.map(Into::into),
                skips_barrier: watch.skips_barrier,
                starts_with_barrier: watch.starts_with_barrier,
            };
            let FeedPage { changes, next, is_at_end, is_built } =
                self.execute(request, timeout).await.result.map_err(of_read)?;
            if watch.rows_from.is_some() && !is_built {
                let reason = "the change feed is still being built; see `stormglass keyspace feed status`";
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            watch.cursor = Some(next);
            let is_at_end = is_at_end && watch.rows_from.is_none();
            Ok(Events { rows: Vec::new(), changes: changes.into_iter().map(Change::from).collect(), is_at_end })
        })
    }

    /// The progress of a unique index of a keyspace, or with `None` of its feed.
    #[inline(never)]
    pub fn build_progress<'a>(
        &'a mut self,
        keyspace: &'a str,
        index: Option<&'a str>,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<BuildProgress, Error>> {
        Box::pin(async move {
            let request = BuildStatus { keyspace: keyspace.to_string(), index: index.map(str::to_string) };
            let report = self.execute(request, timeout).await.result.map_err(of_read)?;
            let examples = report.examples.into_iter().map(|keys| (keys.first, keys.second)).collect();
            Ok(BuildProgress {
                rows_seen: report.rows_seen,
                duplicates: report.duplicates,
                examples,
                obstacle: report.obstacle,
            })
        })
    }
}

fn of_read(error: Error) -> Error {
    error.with_outcome(stormglass_model::outcome::Outcome::NotApplied)
}
