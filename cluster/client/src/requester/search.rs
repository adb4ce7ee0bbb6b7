//! Pages of keys or of an index, in either order, with filters and a projection.
//!
//! ```text
//!   Search::keys(from, until) or Search::index(wanted) ─▶ the node reads a page ─▶ the client filters it ─▶ Rows, and a cursor
//! ```

use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use stormglass_model::documents::{DocumentError, Refinement};
use stormglass_model::limits::MAX_SCAN_ROWS;
use stormglass_model::order::Order;
use stormglass_model::outcome::{Error, Level, Reported};
use stormglass_model::versioning::Stamp;
use stormglass_protocol::api::{Page, PageRow, ReadPage};
use stormglass_protocol::message::KeyRange;
use stormglass_protocol::wire::{IndexQuery, QueryCost};
use stormglass_world::WallTime;
use stormglass_world::any::BoxFuture;

use super::reads::wall_time;
use super::{Requester, Wanted};

/// The rows that a scan or a query reads.
#[derive(Debug, Clone, Default)]
pub struct Search {
    pub(crate) range: (Bytes, Bytes),
    pub(crate) index: Option<Wanted>,
    pub(crate) refinement: Refinement,
    order: Order,
    keys: Option<KeyRange>,
}

impl Search {
    /// The keys from `from` to `until` (exclusive; empty for no end). With a filter, every row of the range is read.
    pub fn keys(from: Bytes, until: Bytes) -> Self {
        Self { range: (from, until), ..Self::default() }
    }

    /// The documents that an index finds, in its order.
    pub fn index(wanted: Wanted) -> Self {
        Self { index: Some(wanted), ..Self::default() }
    }

    /// The items of a table between two positions in one of its indexes (see [`stormglass_model::tables::position`]).
    pub fn positions(index: &str, from: Bytes, until: Bytes) -> Self {
        Self { range: (from, until), ..Self::index(Wanted { on: index.to_string(), ..Wanted::default() }) }
    }

    /// Restricts an index query to the rows with these keys.
    #[must_use]
    pub fn among_keys(self, keys: Option<(Bytes, Bytes)>) -> Self {
        Self { keys: keys.map(|(from, until)| KeyRange { from, until }), ..self }
    }

    /// Filters the rows, or returns only some of their fields.
    #[must_use]
    pub fn refined(self, refinement: Refinement) -> Self {
        Self { refinement, ..self }
    }

    /// Reverses the order.
    #[must_use]
    pub fn descending(self, is_descending: bool) -> Self {
        Self { order: Order::descending_if(is_descending), ..self }
    }
}

/// One key of a scan, or one document of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Row {
    /// The key.
    pub key: Bytes,
    /// Its newest value.
    pub value: Bytes,
    /// Its version, for a conditional write; `None` from [`Requester::search_unversioned`].
    pub version: Option<Stamp>,
    /// When the value expires; `None` if it does not.
    pub expires: Option<WallTime>,
    /// How many concurrent values the key has beside this one. A `get` returns them all.
    pub other_siblings: usize,
}

/// A page of a scan or a query. It may be empty although more follow.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Rows {
    /// In the order of the search.
    pub rows: Vec<Row>,
    /// The cursor of the next page; `None` after the last page. For ascending keys it is also the next page's first possible key.
    pub next: Option<Bytes>,
    /// The rows that were read for this page, including those that a filter rejected.
    pub examined: usize,
    /// What the page cost, for an index query.
    pub cost: Option<QueryCost>,
}

impl Rows {
    fn of(Page { rows, next, cost }: Page) -> Self {
        let row = |PageRow { key, value, expires_micros, version, other_siblings }| Row {
            key,
            value,
            version: version.and_then(|version| version.try_into().ok()),
            expires: wall_time(NonZeroU64::new(expires_micros)),
            other_siblings: other_siblings as usize,
        };
        Self { examined: rows.len(), rows: rows.into_iter().map(row).collect(), next, cost }
    }
}

impl Requester {
    /// Returns up to `limit` rows. `after` is empty for the first page, and then the `next` of the previous one.
    #[inline(never)]
    pub fn search<'a>(
        &'a mut self,
        search: &'a Search,
        after: Bytes,
        limit: usize,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Reported<Rows>> {
        Box::pin(self.search_in(true, (search, after, limit), level, timeout))
    }

    /// Like [`Requester::search`], without the versions of the rows.
    #[inline(never)]
    pub fn search_unversioned<'a>(
        &'a mut self,
        search: &'a Search,
        after: Bytes,
        limit: usize,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Reported<Rows>> {
        Box::pin(self.search_in(false, (search, after, limit), level, timeout))
    }

    async fn search_in(
        &mut self,
        wants_versions: bool,
        (search, after, limit): (&Search, Bytes, usize),
        level: Option<Level>,
        timeout: Duration,
    ) -> Reported<Rows> {
        let refinement = &search.refinement;
        let mut wanted = if refinement.has_filters() && limit > 0 { limit.max(MAX_SCAN_ROWS) } else { limit };
        let mut examined = 0;
        loop {
            let request = self.page_request(search, after.clone(), wanted, level);
            let page = self.read_page(request, wants_versions, timeout).await.map(Rows::of);
            let rows = page.result.as_ref().map_or(&[][..], |found| &found.rows);
            examined += rows.len();
            let is_match: Vec<bool> = rows.iter().map(|row| refinement.matches(&row.value)).collect();
            match (0..is_match.len()).filter(|place| is_match[*place]).nth(limit) {
                // Only a node can make a cursor, so ask for a page that ends before the first surplus match.
                Some(surplus) => wanted = surplus,
                None => {
                    return page.and_then(|found| {
                        let kept = found.rows.into_iter().zip(is_match).filter(|(_, is_match)| *is_match);
                        let projected = kept.map(|(row, _)| Ok(Row { value: refinement.project(row.value)?, ..row }));
                        let rows = projected.collect::<Result<_, DocumentError>>().map_err(Error::invalid_request)?;
                        Ok(Rows { rows, examined, ..found })
                    });
                }
            }
        }
    }

    fn page_request(&self, search: &Search, after: Bytes, limit: usize, level: Option<Level>) -> ReadPage {
        let (from, until) = search.order.beyond(search.range.clone(), after);
        let query = |Wanted { on, equals, from, until }| Box::new(IndexQuery { on, equals, from, until });
        ReadPage {
            keyspace: self.keyspace.clone(),
            level: level.map_or(Level::OF_KEYSPACE, Level::to_wire),
            from,
            until,
            limit: u32::try_from(limit).unwrap_or(u32::MAX),
            query: search.index.clone().map(query),
            is_descending: search.order == Order::Descending,
            keys: search.keys.clone(),
        }
    }

    async fn read_page(&mut self, request: ReadPage, wants_versions: bool, timeout: Duration) -> Reported<Page> {
        if !wants_versions && let Some(scan) = request.clone().into_scan(super::micros(timeout)) {
            return self.execute(scan, timeout).await.map(Page::from);
        }
        self.execute(request, timeout).await
    }
}
