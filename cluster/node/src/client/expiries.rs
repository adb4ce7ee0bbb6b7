//! The released reads of [`Client`]. Their results have no field for an expiry time, so the client keeps those of the last reply.
//! [`Client::read`] and its relatives return them with the values.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use engine::world::WallTime;

use crate::api::malformed;
use crate::client::{Client, Entry, Found, Row, Rows, Search, Values, Wanted};
use crate::coordinator::Page;
use crate::documents::Refinement;
use crate::outcome::Level;
use crate::outcome::{Completed, Failure};
use crate::world::ClusterWorld;

/// The expiry times of the values in the last reply.
#[derive(Default)]
pub(super) struct LastExpiries {
    /// The number of the request that returned them. Any later request voids them.
    request: u64,
    times: BTreeMap<Bytes, WallTime>,
}

impl LastExpiries {
    fn note(&mut self, key: &Bytes, expires: Option<WallTime>) {
        if let Some(time) = expires {
            self.times.insert(key.clone(), time);
        }
    }

    fn of_entry(&mut self, key: &Bytes, entry: Entry) -> Values {
        self.note(key, entry.expires);
        entry.into()
    }

    fn of_rows(&mut self, rows: Vec<Row>) -> Vec<(Bytes, Bytes)> {
        rows.iter().for_each(|row| self.note(&row.key, row.expires));
        rows.into_iter().map(|row| (row.key, row.value)).collect()
    }
}

impl From<Entry> for Values {
    fn from(Entry { values, version, context, .. }: Entry) -> Self {
        Self { values, version, context }
    }
}

impl<W: ClusterWorld> Client<W> {
    /// When the value of `key` that the last `get`, `get_all`, `get_batch`, `scan` or `query` returned expires; `None` if it does not.
    pub fn expiry_of(&self, key: &[u8]) -> Option<WallTime> {
        let LastExpiries { request, times } = &self.last_expiries;
        times.get(key).copied().filter(|_| *request == self.requester.last_request())
    }

    fn expiries(&mut self) -> &mut LastExpiries {
        let request = self.requester.last_request();
        if self.last_expiries.request != request {
            self.last_expiries = LastExpiries { request, times: BTreeMap::new() };
        }
        &mut self.last_expiries
    }

    /// Reads all siblings (concurrent values) of a key, with their causal context. See [`Client::read`].
    pub async fn get_all(
        &mut self,
        key: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Values> {
        self.read(key.clone(), level, timeout).await.map(|entry| self.expiries().of_entry(&key, entry)).into()
    }

    /// Reads several keys. See [`Client::read_batch`].
    ///
    /// # Errors
    ///
    /// The batch exceeds a [limit](crate::limits::MAX_BATCH_ITEMS), and nothing was sent.
    pub async fn get_batch(
        &mut self,
        keys: &[Bytes],
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<Vec<Result<Values, Failure>>, Failure> {
        let entries = self.read_batch(keys, level, timeout).await?;
        Ok(keys.iter().zip(entries).map(|(key, entry)| Ok(self.expiries().of_entry(key, entry?))).collect())
    }

    /// Reads a page of keys. See [`Client::read_range`].
    pub async fn scan(
        &mut self,
        from: Bytes,
        until: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Page> {
        let page = self
            .requester
            .search_unversioned(&Search::keys(from, until), Bytes::new(), limit, level.into(), timeout)
            .await;
        page.map(|Rows { rows, next, .. }| Page { rows: self.expiries().of_rows(rows), next }).into()
    }

    /// Queries an index. See [`Client::search`].
    pub async fn query(
        &mut self,
        wanted: &Wanted,
        after: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Found> {
        self.query_refined((wanted, &Refinement::default()), after, limit, level, timeout).await
    }

    /// Queries an index, with filters and a projection. See [`Client::search`].
    pub async fn query_refined(
        &mut self,
        (wanted, refinement): (&Wanted, &Refinement),
        after: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Found> {
        let search = Search::index(wanted.clone()).refined(refinement.clone());
        let page = self.requester.search_unversioned(&search, after, limit, level.into(), timeout).await;
        let found = |Rows { rows, next, cost, .. }| {
            Ok(Found { documents: self.expiries().of_rows(rows), next, cost: cost.ok_or_else(malformed)? })
        };
        page.and_then(found).into()
    }
}
