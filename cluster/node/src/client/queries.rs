//! Secondary index queries in keyspaces created with `--kind document`.
//!
//! ```text
//!   Wanted { on: "address.city", equals: "\"London\"" } ─▶ page of documents, and where the next one begins
//! ```

use std::time::Duration;

use bytes::Bytes;

use super::{Client, Search};
use crate::api::{Encoding, IndexStatus, MigrationReport, MigrationReportRequest};
use crate::documents::Refinement;
use crate::limits::MAX_SCAN_ROWS;
use crate::outcome::{Failure, Level};
use crate::wire::{IndexState, MigrationState, QueryCost};
use crate::world::ClusterWorld;

/// An index query. Values are JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Wanted {
    /// The name of an index, or the path that it is on.
    pub on: String,
    /// Matches exactly this value.
    pub equals: Option<String>,
    /// The inclusive lower bound. Only values of the same type match. Requires a range index.
    pub from: Option<String>,
    /// The exclusive upper bound.
    pub until: Option<String>,
}

/// A page of a query.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Found {
    /// Keys and documents, in the order of the index.
    pub documents: Vec<(Bytes, Bytes)>,
    /// The cursor to pass to [`Client::query`] for the next page; `None` on the last page.
    pub next: Option<Bytes>,
    /// The cost of the page.
    pub cost: QueryCost,
}

impl<W: ClusterWorld> Client<W> {
    /// Counts the documents that a query finds and that meet the filters. It reads them all; `timeout` applies to each page.
    pub async fn count(
        &mut self,
        (wanted, refinement): (&Wanted, &Refinement),
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<u64, Failure> {
        let level = level.into();
        let search = Search::index(wanted.clone());
        let mut next = Some(Bytes::new());
        let mut count = 0;
        while let Some(after) = next {
            let page =
                self.search_in(Encoding::Released, (&search, after, MAX_SCAN_ROWS), level, timeout).await.result?;
            count += page.rows.iter().filter(|row| refinement.matches(&row.value)).count() as u64;
            next = page.next;
        }
        Ok(count)
    }

    /// Returns the node's progress on the keyspace's active migration, if there is one.
    pub async fn migration(&mut self, keyspace: &str, timeout: Duration) -> Result<Option<MigrationState>, Failure> {
        Ok(self.call(IndexStatus { keyspace: keyspace.to_string() }, timeout).await.result?.1)
    }

    /// Returns the keyspace's schema versions, and the documents that this node's backfill could not convert.
    pub async fn migration_report(&mut self, keyspace: &str, timeout: Duration) -> Result<MigrationReport, Failure> {
        self.call(MigrationReportRequest { keyspace: keyspace.to_string() }, timeout).await.result
    }

    /// Returns the status of a keyspace's indexes on the node.
    pub async fn indexes(&mut self, keyspace: &str, timeout: Duration) -> Result<Vec<IndexState>, Failure> {
        Ok(self.call(IndexStatus { keyspace: keyspace.to_string() }, timeout).await.result?.0)
    }
}
