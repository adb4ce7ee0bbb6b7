//! Scans of keys and queries of an index: as a stream, as one page, or all at once.
//! Pages share no snapshot, so a document whose indexed value changes meanwhile may appear twice or not at all.

use bytes::Bytes;
use serde_json::Value;
use stormglass_model::documents::{Comparison, DocumentError, Refinement};
use stormglass_model::limits::MAX_SCAN_ROWS;
use stormglass_model::outcome::Error;
use stormglass_world::any::BoxFuture;

use super::options::{awaitable, options};
use super::{Call, copy};
use crate::client::Client;
use crate::requester::{Row, Rows, Search, Wanted};
use crate::stream::{Page, Stream};

impl Client {
    /// Reads keys in order.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let mut users = client.scan().prefix("user:").stream();
    /// while let Some(row) = users.try_next().await? {
    ///     println!("{:?} is {:?}", row.key, row.value);
    /// }
    /// # Ok(()) }
    /// ```
    pub fn scan(&self) -> Scan {
        self.search(Search::default())
    }

    /// Finds documents through an index, which is given by its name or its path.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let adults: Vec<Row> = client.query("city").equals("Oslo").filter("age", Comparison::AtLeast, 18).limit(10).await?;
    /// # Ok(()) }
    /// ```
    pub fn query(&self, index: &str) -> Query {
        let search = Search::index(Wanted { on: index.to_string(), ..Wanted::default() });
        Query { call: Call::new(self), pages: Pages::new(search) }
    }

    /// A scan or a query that a front end has parsed.
    pub fn search(&self, search: Search) -> Scan {
        Scan { call: Call::new(self), pages: Pages::new(search) }
    }
}

/// What remains to be read.
#[derive(Debug, Clone)]
struct Pages {
    search: Search,
    after: Bytes,
    rows_left: usize,
    page_size: usize,
    /// Why an option is invalid.
    invalid: Option<Error>,
}

impl Pages {
    fn new(search: Search) -> Self {
        Self { search, after: Bytes::new(), rows_left: usize::MAX, page_size: MAX_SCAN_ROWS, invalid: None }
    }

    fn refine(&mut self, refine: impl FnOnce(Refinement) -> Result<Refinement, DocumentError>) {
        match refine(std::mem::take(&mut self.search.refinement)) {
            Ok(refinement) => self.search.refinement = refinement,
            Err(error) => self.invalid = Some(Error::invalid_request(error)),
        }
    }

    async fn read(&self, call: &Call) -> Result<Rows, Error> {
        if let Some(error) = &self.invalid {
            return Err(error.clone());
        }
        if !(1..=MAX_SCAN_ROWS).contains(&self.page_size) {
            return Err(Error::invalid_request(format!("invalid page size: expected 1 to {MAX_SCAN_ROWS} rows")));
        }
        if self.rows_left == 0 {
            return Ok(Rows::default());
        }
        let limit = self.rows_left.min(self.page_size);
        call.requester().search(&self.search, self.after.clone(), limit, call.level, call.timeout).await.result
    }

    #[inline(never)]
    fn next_page(self, call: Call) -> BoxFuture<'static, Page<Row>> {
        Box::pin(async move {
            match self.read(&call).await {
                Ok(Rows { rows, next, .. }) => {
                    let rows_left = self.rows_left.saturating_sub(rows.len());
                    let next = next.map(|after| Self { after, rows_left, ..self }.next_page(call));
                    Page { items: Ok(rows), next }
                }
                Err(error) => Page { items: Err(error), next: None },
            }
        })
    }
}

macro_rules! paging {
    () => {
        /// Reverses the order.
        pub fn descending(mut self) -> Self {
            self.pages.search = self.pages.search.descending(true);
            self
        }

        /// Keeps only the documents that meet this and all earlier filters. The client applies them, so the others are read too.
        pub fn filter(mut self, path: &str, comparison: Comparison, value: impl Into<Value>) -> Self {
            self.pages.refine(|refinement| refinement.filter(path, comparison, &value.into().to_string()));
            self
        }

        /// Returns only this path of each document, and those named earlier.
        pub fn field(mut self, path: &str) -> Self {
            self.pages.refine(|refinement| refinement.field(path));
            self
        }

        /// Stops after this many rows.
        pub fn limit(mut self, rows: usize) -> Self {
            self.pages.rows_left = rows;
            self
        }

        /// The most rows in a page, from 1 to the default of 1,000.
        pub fn page_size(mut self, rows: usize) -> Self {
            self.pages.page_size = rows;
            self
        }

        /// Continues at [`Rows::next`] of an earlier page of the same call.
        pub fn after(mut self, cursor: Bytes) -> Self {
            self.pages.after = cursor;
            self
        }

        /// The rows, one at a time. The stream ends after an error.
        pub fn stream(self) -> Stream<Row> {
            Stream::new(self.pages.next_page(self.call))
        }

        /// Reads one page, with its cost and the cursor of the next.
        #[inline(never)]
        pub fn page(self) -> BoxFuture<'static, Result<Rows, Error>> {
            Box::pin(async move { self.pages.read(&self.call).await })
        }
    };
}

/// A range of keys, from [`Client::scan`]. Each bound narrows it. Awaiting it collects all rows.
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Scan {
    call: Call,
    pages: Pages,
}

impl Scan {
    options!(level, timeout);
    paging!();

    /// Only keys from this one on.
    pub fn from(mut self, key: impl AsRef<[u8]>) -> Self {
        let (from, _) = &mut self.pages.search.range;
        *from = copy(key).max(from.clone());
        self
    }

    /// Only keys before this one. The empty key sets no end.
    pub fn until(mut self, key: impl AsRef<[u8]>) -> Self {
        let key = copy(key);
        let (_, until) = &mut self.pages.search.range;
        if until.is_empty() || (!key.is_empty() && key < *until) {
            *until = key;
        }
        self
    }

    /// Only keys with this prefix.
    pub fn prefix(self, prefix: impl AsRef<[u8]>) -> Self {
        self.until(end_of_prefix(prefix.as_ref())).from(prefix)
    }
}

awaitable!(Scan -> Vec<Row>, |scan| scan.stream().into_vec());

/// A query of an index, from [`Client::query`]. Awaiting it collects all documents.
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Query {
    call: Call,
    pages: Pages,
}

impl Query {
    options!(level, timeout);
    paging!();

    /// Only this value: a string, a number, a boolean or any JSON value.
    pub fn equals(mut self, value: impl Into<Value>) -> Self {
        self.wanted().equals = Some(value.into().to_string());
        self
    }

    /// Only values of the same type from this one on. Needs a range index.
    pub fn from(mut self, value: impl Into<Value>) -> Self {
        self.wanted().from = Some(value.into().to_string());
        self
    }

    /// Only values of the same type below this one. Needs a range index.
    pub fn until(mut self, value: impl Into<Value>) -> Self {
        self.wanted().until = Some(value.into().to_string());
        self
    }

    fn wanted(&mut self) -> &mut Wanted {
        self.pages.search.index.get_or_insert_default()
    }
}

awaitable!(Query -> Vec<Row>, |query| query.stream().into_vec());

/// The smallest key after all keys with `prefix`; empty if there is none.
fn end_of_prefix(prefix: &[u8]) -> Vec<u8> {
    let Some(last) = prefix.iter().rposition(|byte| *byte < u8::MAX) else { return Vec::new() };
    [&prefix[..last], &[prefix[last] + 1]].concat()
}
