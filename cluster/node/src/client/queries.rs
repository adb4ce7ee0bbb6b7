//! Secondary index queries in keyspaces created with `--kind document`.
//!
//! ```text
//!   Wanted { on: "address.city", equals: "\"London\"" } ─▶ page of documents, and where the next one begins
//! ```

use std::time::Duration;

use bytes::Bytes;

use super::{Client, Row, Rows};
use crate::api::{IndexStatus, MigrationReport, MigrationReportRequest};
use crate::documents::{DocumentError, Refinement};
use crate::limits::MAX_SCAN_ROWS;
use crate::outcome::{Error, Failure, Level, Reported};
use crate::wire::{ClientScan, IndexQuery, IndexState, MigrationState, QueryCost};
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
    async fn query_page(
        &mut self,
        wanted: &Wanted,
        after: Bytes,
        limit: usize,
        level: Option<Level>,
        timeout: Duration,
    ) -> Reported<Rows> {
        let Wanted { on, equals, from, until } = wanted.clone();
        let query = Some(Box::new(IndexQuery { on, equals, from, until }));
        let (level, timeout_micros, keyspace) = self.common(level, timeout);
        let limit = u32::try_from(limit).unwrap_or(u32::MAX);
        let scan = ClientScan { from: after, until: Bytes::new(), limit, level, timeout_micros, keyspace, query };
        self.execute(scan, timeout).await.map(Rows::of)
    }

    /// Returns up to `limit` documents; `after` is empty for the first page. Each document is what a read of its key would return at this
    /// level. Pages share no snapshot: a document whose indexed value changes between pages may appear twice or not at all.
    ///
    /// The client applies the filters and the projection of the refinement to what the index finds.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::Wanted;
    /// use cluster::documents::Refinement;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let in_oslo = Wanted { on: "city".to_string(), equals: Some(r#""Oslo""#.to_string()), ..Wanted::default() };
    /// let page = client.read_index((&in_oslo, &Refinement::default()), Default::default(), 100, None, timeout).await.result?;
    /// println!("{} documents", page.rows.len());
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read_index(
        &mut self,
        (wanted, refinement): (&Wanted, &Refinement),
        after: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Reported<Rows> {
        let level = level.into();
        let mut examined = if refinement.has_filters() && limit > 0 { limit.max(MAX_SCAN_ROWS) } else { limit };
        loop {
            let page = self.query_page(wanted, after.clone(), examined, level, timeout).await;
            let documents = page.result.as_ref().map_or(&[][..], |found| &found.rows);
            let is_match = Vec::from_iter(documents.iter().map(|row| refinement.matches(&row.value)));
            match (0..is_match.len()).filter(|place| is_match[*place]).nth(limit) {
                // Only a node can make a cursor, so ask for a page that ends before the first surplus match.
                Some(surplus) => examined = surplus,
                None => {
                    return page.and_then(|found| {
                        let kept = found.rows.into_iter().zip(is_match).filter(|(_, is_match)| *is_match);
                        let projected = kept.map(|(row, _)| Ok(Row { value: refinement.project(row.value)?, ..row }));
                        let rows = projected.collect::<Result<_, DocumentError>>().map_err(Error::invalid_request)?;
                        Ok(Rows { rows, ..found })
                    });
                }
            }
        }
    }

    /// Counts the documents that a query finds and that meet the filters. It reads them all; `timeout` applies to each page.
    pub async fn count(
        &mut self,
        (wanted, refinement): (&Wanted, &Refinement),
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<u64, Failure> {
        let level = level.into();
        let mut next = Some(Bytes::new());
        let mut count = 0;
        while let Some(after) = next {
            let page = self.query_page(wanted, after, MAX_SCAN_ROWS, level, timeout).await.result?;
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
