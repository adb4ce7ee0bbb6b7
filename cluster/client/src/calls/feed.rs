//! A keyspace's change feed, as a stream or page by page.
//! Its place survives an error, so a reader that continues misses nothing.

use stormglass_model::outcome::Error;
use stormglass_protocol::api::Cursor;
use stormglass_world::any::BoxFuture;

use super::Call;
use super::options::options;
use crate::client::Client;
use crate::requester::{Event, Events, Follower, Start, Watch};
use crate::stream::{Page, Stream};

impl Client {
    /// Follows the keyspace's change feed. To resume later, save each [`Event::Cursor`] and begin with [`Start::After`].
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let mut events = client.keyspace("orders").watch(Start::Oldest).stream();
    /// while let Some(event) = events.try_next().await? {
    ///     println!("{event:?}");
    /// }
    /// # Ok(()) }
    /// ```
    pub fn watch(&self, start: Start) -> Feed {
        Feed { call: Call::new(self), follower: Follower::new(start) }
    }

    /// Reads one page of up to `limit` rows or changes at once, and advances `place`. After an error `place` is unchanged.
    #[inline(never)]
    pub fn read_feed<'a>(&'a self, place: &'a mut Watch, limit: usize) -> BoxFuture<'a, Result<Events, Error>> {
        Box::pin(async move { self.requester().watch(place, limit, self.timeout).await })
    }
}

/// A reader of a change feed, from [`Client::watch`].
#[derive(Debug)]
#[must_use = "a feed is read through `stream` or `page`"]
pub struct Feed {
    call: Call,
    follower: Follower,
}

impl Feed {
    options!(timeout);

    /// Reads only one shard, so that several readers can share a feed.
    pub fn shard(self, shard: impl Into<Option<u16>>) -> Self {
        Self { follower: self.follower.of_shard(shard.into()), ..self }
    }

    /// Makes polls cheaper, but lets [`Feed::is_at_end`] overlook changes that are committed and not yet published.
    pub fn without_barrier(self) -> Self {
        Self { follower: self.follower.without_barrier(), ..self }
    }

    /// The events, one at a time. The stream ends only after an error of the caller, such as `cursor_expired`. After any other error it
    /// tries again when it is polled.
    pub fn stream(self) -> Stream<Event> {
        Stream::new(self.without_barrier().next_page())
    }

    /// Reads the next page, which may be empty. It pauses first if the last one failed or reached the end.
    #[inline(never)]
    pub fn page(&mut self) -> BoxFuture<'_, Result<Vec<Event>, Error>> {
        Box::pin(async move { self.follower.next(&mut self.call.requester(), self.call.timeout).await })
    }

    /// Whether the pages so far have all that was committed before the last one was requested.
    pub fn is_at_end(&self) -> bool {
        self.follower.is_at_end()
    }

    /// The place after the last page; `None` before the first, and until all rows have been read.
    pub fn cursor(&self) -> Option<&Cursor> {
        self.follower.cursor()
    }

    /// Continues through another client of the same keyspace, as when the node of a pinned one has failed.
    pub fn set_client(&mut self, client: Client) {
        self.call.client = client;
    }

    #[inline(never)]
    fn next_page(mut self) -> BoxFuture<'static, Page<Event>> {
        Box::pin(async move {
            let items = self.page().await;
            let is_final = items.as_ref().is_err_and(|error| error.code.is_caller_error());
            Page { items, next: (!is_final).then(|| self.next_page()) }
        })
    }
}
