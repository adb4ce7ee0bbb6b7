//! Follows a change feed by polling it.
//!
//! ```text
//!   row … row   cursor   insert  update  delete …   cursor   …
//! ```

use std::time::Duration;

use stormglass_model::outcome::Error;
use stormglass_protocol::api::{Change, Cursor};
use stormglass_world::any::BoxFuture;
use stormglass_world::{Clock, World};

use super::{Requester, Row, Start, Watch};

/// Every poll reads the head of each shard, so the pause grows while the feed is idle.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);

const PAGE_SIZE: usize = 1_000;

/// One item of a change feed.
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

/// A place in a feed, and the pace of polling it.
#[derive(Debug)]
pub struct Follower {
    watch: Watch,
    /// The last cursor that was an event.
    told: Option<Cursor>,
    pause: Duration,
    is_at_end: bool,
}

impl Follower {
    /// Follows all shards.
    pub fn new(start: Start) -> Self {
        Self { watch: Watch::new(start), told: None, pause: Duration::ZERO, is_at_end: false }
    }

    /// Follows only one shard, if it is given.
    #[must_use]
    pub fn of_shard(mut self, shard: Option<u16>) -> Self {
        if let Some(shard) = shard {
            self.watch = self.watch.of_shard(shard);
        }
        self
    }

    /// See [`Watch::without_barrier`].
    #[must_use]
    pub fn without_barrier(self) -> Self {
        Self { watch: self.watch.without_barrier(), ..self }
    }

    /// Whether the last page reached the end of the feed.
    pub fn is_at_end(&self) -> bool {
        self.is_at_end
    }

    /// The place after the last page; `None` until all rows have been read.
    pub fn cursor(&self) -> Option<&Cursor> {
        self.watch.cursor()
    }

    /// Reads a page, after a pause if the last one found the end or failed. It ends with the cursor, if that has moved.
    #[inline(never)]
    pub fn next<'a>(
        &'a mut self,
        requester: &'a mut Requester,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Vec<Event>, Error>> {
        Box::pin(self.read(requester, timeout))
    }

    async fn read(&mut self, requester: &mut Requester, timeout: Duration) -> Result<Vec<Event>, Error> {
        if !self.pause.is_zero() {
            let clock = requester.world.clock();
            clock.sleep_until(clock.now() + self.pause).await;
        }
        self.pause = (self.pause * 2).clamp(PAUSE_MIN, PAUSE_MAX);
        let page = requester.watch(&mut self.watch, PAGE_SIZE, timeout).await?;
        self.is_at_end = page.is_at_end;
        if !page.is_at_end || !page.changes.is_empty() {
            self.pause = if page.is_at_end { PAUSE_MIN } else { Duration::ZERO };
        }
        let mut events: Vec<Event> = page.rows.into_iter().map(Event::Row).collect();
        events.extend(page.changes.into_iter().map(Event::Change));
        if self.told.as_ref() != self.watch.cursor() {
            self.told = self.watch.cursor().cloned();
            events.extend(self.told.clone().map(Event::Cursor));
        }
        Ok(events)
    }
}
