//! Follows a change feed, for server-sent events.
//!
//! ```text
//!   row … row   cursor   insert  update  delete …   cursor   …
//! ```

use std::time::Duration;

pub use stormglass_client::Event;
use stormglass_client::requester;
use stormglass_node::client::{Client, Cursor, Start};
use stormglass_node::outcome::Error;
use stormglass_node::world::ClusterWorld;

/// Parses where to begin without a cursor.
pub fn start(text: &str) -> Result<Start, String> {
    match text {
        "now" => Ok(Start::Now),
        "oldest" => Ok(Start::Oldest),
        "rows" => Ok(Start::AllRows),
        _ => Err(format!("invalid start `{text}`: expected now, oldest or rows")),
    }
}

/// A place in a feed, and the pace of polling it.
#[derive(Debug)]
pub struct Follower {
    follower: requester::Follower,
    /// Whether the last page reached the end of the feed.
    pub is_at_end: bool,
}

impl Follower {
    /// Follows all shards, or one.
    pub fn new(start: Start, shard: Option<u16>) -> Self {
        Self { follower: requester::Follower::new(start).of_shard(shard), is_at_end: false }
    }

    /// For a reader that never stops, and so need not wait for unpublished changes.
    pub(crate) fn without_barrier(self) -> Self {
        Self { follower: self.follower.without_barrier(), ..self }
    }

    /// The place after the last page; `None` until all rows have been read.
    pub fn cursor(&self) -> Option<&Cursor> {
        self.follower.cursor()
    }

    /// Reads a page, after a pause if the last one found the end or failed. It ends with the cursor, if that has moved.
    pub async fn next<W: ClusterWorld>(
        &mut self,
        client: &mut Client<W>,
        timeout: Duration,
    ) -> Result<Vec<Event>, Error> {
        let events = self.follower.next(client.requester(), timeout).await?;
        self.is_at_end = self.follower.is_at_end();
        Ok(events)
    }
}
