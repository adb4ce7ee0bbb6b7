//! Follows a change feed, for server-sent events and `stormglass watch`.
//!
//! ```text
//!   row … row   cursor   insert  update  delete …   cursor   …
//! ```

use std::time::Duration;

use stormglass_node::client::{Change, Client, Cursor, Row, Start, Watch};
use stormglass_node::outcome::Error;
use stormglass_node::world::ClusterWorld;

/// Every poll reads the head of each shard, so the pause grows while the feed is idle.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);

const PAGE_SIZE: usize = 1_000;

/// What a follower is told.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Event {
    /// A row that was there at the start.
    Row(Row),
    /// A committed change.
    Change(Change),
    /// The place after all earlier events.
    Cursor(Cursor),
}

impl Event {
    /// Its `type` in JSON.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Row(_) => "row",
            Self::Cursor(_) => "cursor",
            Self::Change(change) if change.is_expiry => "expire",
            Self::Change(change) if change.value.is_none() => "delete",
            Self::Change(change) if change.old_value.is_none() => "insert",
            Self::Change(_) => "update",
        }
    }
}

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
    watch: Watch,
    /// The last cursor that was an event.
    told: Option<Cursor>,
    pause: Duration,
    /// Whether the last page reached the end of the feed.
    pub is_at_end: bool,
}

impl Follower {
    /// Follows all shards, or one.
    pub fn new(start: Start, shard: Option<u16>) -> Self {
        let watch = shard.into_iter().fold(Watch::new(start), Watch::of_shard);
        Self { watch, told: None, pause: Duration::ZERO, is_at_end: false }
    }

    /// The place after the last page; `None` until all rows have been read.
    pub fn cursor(&self) -> Option<&Cursor> {
        self.watch.cursor()
    }

    /// Reads a page, after a pause if the last one found the end or failed. It ends with the cursor, if that has moved.
    pub async fn next<W: ClusterWorld>(
        &mut self,
        client: &mut Client<W>,
        timeout: Duration,
    ) -> Result<Vec<Event>, Error> {
        if !self.pause.is_zero() {
            tokio::time::sleep(self.pause).await;
        }
        self.pause = (self.pause * 2).clamp(PAUSE_MIN, PAUSE_MAX);
        let page = client.watch(&mut self.watch, PAGE_SIZE, timeout).await?;
        self.is_at_end = page.is_at_end;
        if !page.is_at_end || !page.changes.is_empty() {
            self.pause = if page.is_at_end { PAUSE_MIN } else { Duration::ZERO };
        }
        let mut events = Vec::from_iter(page.rows.into_iter().map(Event::Row));
        events.extend(page.changes.into_iter().map(Event::Change));
        if self.told.as_ref() != self.watch.cursor() {
            self.told = self.watch.cursor().cloned();
            events.extend(self.told.clone().map(Event::Cursor));
        }
        Ok(events)
    }
}
