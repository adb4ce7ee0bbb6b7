//! The reads of [`Client`]: keys, batches, scans, queries, cells and change feeds.
//! Each method passes its arguments to the requester.

use std::time::Duration;

use bytes::Bytes;

use super::{CellPage, Client, Entry, Events, Rows, Search, Values, Versioned, Wanted, Watch};
use crate::cells::Selection;
use crate::documents::Refinement;
use crate::outcome::{Completed, Error, Failure, Level, Reported};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
    /// Reads a key.
    pub async fn get(
        &mut self,
        key: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Versioned> {
        let read = self.get_all(key, level, timeout).await;
        let versioned = |read: Values| Versioned { value: read.values.into_iter().next(), version: read.version };
        Completed { result: read.result.map(versioned), report: read.report }
    }

    /// Reads a key.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::outcome::Level;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let entry = client.read("session".into(), Level::Quorum, timeout).await.result?;
    /// println!("{:?} until {:?}", entry.value(), entry.expires);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read(&mut self, key: Bytes, level: impl Into<Option<Level>>, timeout: Duration) -> Reported<Entry> {
        self.requester.read(key, level.into(), timeout).await
    }

    /// Reads several keys as [`Client::read`] does, and returns an outcome for each, in order. The reads are not a snapshot.
    ///
    /// Values that do not fit in one reply are fetched with further requests. `timeout` covers them all.
    ///
    /// # Errors
    ///
    /// The batch exceeds a [limit](crate::limits::MAX_BATCH_ITEMS), and nothing was sent.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// for entry in client.read_batch(&["user:1".into(), "user:2".into()], None, timeout).await? {
    ///     println!("{:?}", entry?.value());
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read_batch(
        &mut self,
        keys: &[Bytes],
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<Vec<Result<Entry, Error>>, Error> {
        self.requester.read_batch(keys, level.into(), timeout).await
    }

    /// Reads a page of up to `limit` keys from `from` to `until` (exclusive; empty for no end).
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let mut next = Some("user:".into());
    /// while let Some(from) = next {
    ///     let page = client.read_range(from, "user;".into(), 100, None, timeout).await.result?;
    ///     page.rows.iter().for_each(|row| println!("{:?}", row.key));
    ///     next = page.next;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read_range(
        &mut self,
        from: Bytes,
        until: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Reported<Rows> {
        self.requester.read_range(from, until, limit, level.into(), timeout).await
    }

    /// Returns up to `limit` rows. `after` is empty for the first page, and then the `next` of the previous one.
    ///
    /// Each row is what a read of its key would return at this level. Pages share no snapshot: a document whose indexed value changes
    /// between pages may appear twice or not at all.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::{Search, Wanted};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let oldest = Search::index(Wanted { on: "age".to_string(), ..Wanted::default() }).descending(true);
    /// let page = client.search(&oldest, Default::default(), 10, None, timeout).await.result?;
    /// println!("{} documents", page.rows.len());
    /// # Ok(())
    /// # }
    /// ```
    pub async fn search(
        &mut self,
        search: &Search,
        after: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Reported<Rows> {
        self.requester.search(search, after, limit, level.into(), timeout).await
    }

    /// Counts the documents that a query finds and that meet the filters. It reads them all; `timeout` applies to each page.
    pub async fn count(
        &mut self,
        (wanted, refinement): (&Wanted, &Refinement),
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<u64, Failure> {
        Ok(self.requester.count((wanted, refinement), level.into(), timeout).await?)
    }

    /// Reads a page of cells.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::cells::{Rows, Selection};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let station = Selection::of(&Rows::One("station-7".into()), &[]);
    /// for cell in client.cells(&station, None, timeout).await.result?.cells {
    ///     println!("{cell:?}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn cells(
        &mut self,
        selection: &Selection,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<CellPage> {
        self.requester.cells(selection, level.into(), timeout).await.into()
    }

    /// Reads the next page of up to `limit` rows or changes of this client's keyspace. After an error `watch` is unchanged.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::{Start, Watch};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let mut watch = Watch::new(Start::Oldest);
    /// loop {
    ///     let events = client.watch(&mut watch, 100, timeout).await?;
    ///     events.changes.iter().for_each(|change| println!("{:?} is {:?}", change.key, change.value));
    ///     if events.is_at_end {
    ///         return Ok(());
    ///     }
    /// }
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// `cursor_expired` if changes would be missed, and `invalid_state` if the keyspace has no feed.
    pub async fn watch(&mut self, watch: &mut Watch, limit: usize, timeout: Duration) -> Result<Events, Error> {
        self.requester.watch(watch, limit, timeout).await
    }
}
