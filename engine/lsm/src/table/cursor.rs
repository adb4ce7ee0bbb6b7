//! A bidirectional table cursor. It holds one data block at a time and reports when it needs to load another.
//!
//! ```text
//!   seek ──▶ route: (partition, block, place in the block) ──▶ settle: partition and block in memory? ──▶ position
//!                          ▲                                      │ no: At::Unloaded, load() reads and settles again
//!                          └── next / previous leave the block ───┘
//!
//!   readahead   the window: one read of `readahead_bytes` that starts at the block (backward: ends with it)
//!               [═ block ═ block ═ partition ═ block ═]    the window is checked before the cache
//! ```
//!
//! Without `readahead_bytes`, a cursor that keeps missing the cache fills a small window from the page cache alone. That saves system
//! calls, and never waits for or fails on a block that the scan does not need.
//!
//! Moving within a block allocates only to grow the key buffer. If a synchronous move hits a fault, the cursor reports `Unloaded`
//! and `load` returns the error.

use std::sync::Arc;

use bytes::Bytes;

use super::Table;
use crate::cost::ReadCost;
use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::Fault;
use crate::format::block::{Layout, Position};
use crate::format::entry::EntryRef;
use crate::format::partition::Partition;
use crate::format::seal::Handle;
use crate::world::File;

/// The upper limit on readahead.
const READAHEAD_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// The window that is filled from the page cache.
const SPECULATIVE_BYTES: u64 = 16 * 1024;

/// Cache and readahead settings for a cursor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CursorSettings {
    /// Whether to add the blocks read to the block cache.
    pub(crate) fill_cache: bool,
    /// Bytes to read at once; 0 for one block.
    pub(crate) readahead_bytes: usize,
}

impl Default for CursorSettings {
    /// Fills the cache, with no readahead.
    fn default() -> Self {
        Self { fill_cache: true, readahead_bytes: 0 }
    }
}

/// Which data block of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Choice {
    /// The one that may hold the target.
    Holding,
    Last,
    Number(usize),
}

/// Where in a data block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    First,
    Last,
    /// The first entry at or after the target.
    AtOrBehind,
    /// The last entry before the target.
    Before,
}

/// The destination of a move.
#[derive(Debug, Clone, Copy)]
struct Route {
    partition: usize,
    choice: Choice,
    place: Place,
}

/// The current data block.
#[derive(Debug, Default)]
struct Held {
    partition: usize,
    block: usize,
    bytes: Bytes,
    layout: Layout,
}

enum State {
    Entry,
    End,
    /// The move continues once this block is loaded.
    Waiting(Route, Handle),
    Failed(Error),
}

/// A cursor over a table's entries, excluding range tombstones.
pub(crate) struct TableCursor<F> {
    table: Arc<Table<F>>,
    settings: CursorSettings,
    state: State,
    held: Held,
    position: Position,
    /// The current partition and its number.
    partition: Option<(usize, Bytes)>,
    /// The target of the last `seek`.
    target: Vec<u8>,
    /// The readahead buffer, which starts at `window_offset` in the file.
    window: Bytes,
    window_offset: u64,
    /// Whether the last block read from the file was reached by stepping, not by a seek.
    is_scanning: bool,
    /// Offsets of the blocks that count as empty.
    skipped: Vec<u64>,
    cost: ReadCost,
}

impl<F: File> Table<F> {
    /// A cursor over all its entries.
    pub(crate) fn cursor(self: &Arc<Self>, settings: CursorSettings) -> TableCursor<F> {
        TableCursor {
            table: Arc::clone(self),
            settings,
            state: State::End,
            held: Held::default(),
            position: Position::default(),
            partition: None,
            target: Vec::new(),
            window: Bytes::new(),
            window_offset: 0,
            is_scanning: false,
            skipped: Vec::new(),
            cost: ReadCost { tables: 1, ..ReadCost::default() },
        }
    }
}

impl<F: File> Cursor for TableCursor<F> {
    fn set_readahead(&mut self, bytes: usize) {
        self.settings.readahead_bytes = bytes;
    }

    fn at(&self) -> At {
        match self.state {
            State::Entry => At::Entry,
            State::End => At::End,
            State::Waiting(..) | State::Failed(_) => At::Unloaded,
        }
    }

    #[inline]
    fn entry(&self) -> EntryRef<'_> {
        assert!(matches!(self.state, State::Entry), "the cursor must be valid to read an entry");
        self.position.entry(&self.held.bytes)
    }

    fn seek(&mut self, target: Seek<'_>) {
        let route = self.route_to(target);
        self.follow(route);
    }

    #[inline(always)]
    fn next(&mut self) {
        assert!(matches!(self.state, State::Entry), "the cursor must be valid to move forward");
        match self.position.next(self.held.layout.view(&self.held.bytes)) {
            Ok(true) => {}
            moved => self.leave(moved, true),
        }
    }

    fn previous(&mut self) {
        assert!(matches!(self.state, State::Entry), "the cursor must be valid to move backward");
        match self.position.previous(self.held.layout.view(&self.held.bytes)) {
            Ok(true) => {}
            moved => self.leave(moved, false),
        }
    }

    async fn load(&mut self) -> Result<(), Error> {
        loop {
            match &self.state {
                State::Entry | State::End => return Ok(()),
                State::Failed(error) => return Err(error.clone()),
                State::Waiting(route, handle) => {
                    let (route, handle) = (*route, *handle);
                    let block = self.read(handle, route).await?;
                    self.settle(route, Some(block));
                }
            }
        }
    }
}

impl<F: File> TableCursor<F> {
    /// Returns the read cost since the previous call.
    pub(crate) fn take_cost(&mut self) -> ReadCost {
        std::mem::take(&mut self.cost)
    }

    /// Treats the data blocks and index partitions at these offsets as empty.
    pub(crate) fn skip_blocks(&mut self, offsets: impl Iterator<Item = u64>) {
        self.skipped.extend(offsets);
    }

    fn route_to(&mut self, target: Seek<'_>) -> Result<Option<Route>, Error> {
        let count = self.table.top().count();
        let last = |place| count.checked_sub(1).map(|partition| Route { partition, choice: Choice::Last, place });
        let (key, place) = match target {
            Seek::First => {
                return Ok(Some(Route { partition: 0, choice: Choice::Number(0), place: Place::First }));
            }
            Seek::Last => return Ok(last(Place::Last)),
            Seek::AtOrBehind(key) => (key, Place::AtOrBehind),
            Seek::Before(key) => (key, Place::Before),
        };
        self.target.clear();
        self.target.extend_from_slice(key);
        let partition = self.table.partition_of(key)?;
        if partition == count && place == Place::Before {
            return Ok(last(Place::Last));
        }
        Ok(Some(Route { partition, choice: Choice::Holding, place }))
    }

    /// Handles reaching the end of the block, or a fault in it.
    fn leave(&mut self, moved: Result<bool, Fault>, forward: bool) {
        let Held { partition, block, .. } = self.held;
        let route = match moved {
            Err(fault) => self.handle_of_held().and_then(|handle| Err(self.table.source.corrupt(handle, fault))),
            Ok(_) if forward => Ok(Some(behind(partition, block))),
            Ok(_) => Ok(before(partition, block)),
        };
        self.follow(route);
    }

    fn handle_of_held(&self) -> Result<Handle, Error> {
        let Some((number, bytes)) = &self.partition else { return Ok(Handle::default()) };
        let handle = self.table.top().handle(*number).unwrap_or_default();
        let held = Partition::parse(bytes).and_then(|partition| partition.index.handle(self.held.block));
        held.map_err(|fault| self.table.source.corrupt(handle, fault))
    }

    fn follow(&mut self, route: Result<Option<Route>, Error>) {
        match route {
            Ok(Some(route)) => self.settle(route, None),
            Ok(None) => self.state = State::End,
            Err(error) => self.state = State::Failed(error),
        }
    }

    /// Follows a route as far as possible without I/O. `loaded` is the block that the route was waiting for.
    fn settle(&mut self, route: Route, loaded: Option<Bytes>) {
        self.state = self.try_settle(route, loaded).unwrap_or_else(State::Failed);
    }

    fn try_settle(&mut self, mut route: Route, mut loaded: Option<Bytes>) -> Result<State, Error> {
        loop {
            let Some(partition_handle) = self.table.top().handle(route.partition) else { return Ok(State::End) };
            let is_forward = matches!(route.place, Place::First | Place::AtOrBehind);
            if self.skipped.contains(&partition_handle.offset) {
                let following =
                    Route { partition: route.partition + 1, choice: Choice::Number(0), place: Place::First };
                let next = if is_forward { Some(following) } else { before(route.partition, 0) };
                let Some(next) = next else { return Ok(State::End) };
                route = next;
                continue;
            }
            if self.partition.as_ref().is_none_or(|(number, _)| *number != route.partition) {
                let Some(bytes) = self.take(partition_handle, &mut loaded)? else {
                    return Ok(State::Waiting(route, partition_handle));
                };
                self.partition = Some((route.partition, bytes));
            }
            let chosen = self.choose(route).map_err(|fault| self.table.source.corrupt(partition_handle, fault))?;
            let Some((block, handle)) = chosen else {
                // Past the last block of the partition.
                route = Route { partition: route.partition + 1, choice: Choice::Number(0), place: Place::First };
                continue;
            };
            if self.skipped.contains(&handle.offset) {
                let next =
                    if is_forward { Some(behind(route.partition, block)) } else { before(route.partition, block) };
                let Some(next) = next else { return Ok(State::End) };
                route = next;
                continue;
            }
            let in_hand = self.held.partition == route.partition && self.held.block == block;
            if !in_hand || self.held.bytes.is_empty() {
                let Some(bytes) = self.take(handle, &mut loaded)? else { return Ok(State::Waiting(route, handle)) };
                let layout = Layout::of(&bytes).map_err(|fault| self.table.source.corrupt(handle, fault))?;
                self.held = Held { partition: route.partition, block, bytes, layout };
            }
            let found = self.place(route.place).map_err(|fault| self.table.source.corrupt(handle, fault))?;
            let next = match (found, route.place) {
                (true, _) => return Ok(State::Entry),
                (false, Place::First | Place::AtOrBehind) => Some(behind(route.partition, block)),
                (false, Place::Last | Place::Before) => before(route.partition, block),
            };
            match next {
                Some(next) => route = next,
                None => return Ok(State::End),
            }
        }
    }

    /// The data block that a route leads to; `None` past the partition's last block.
    fn choose(&self, route: Route) -> Result<Option<(usize, Handle)>, Fault> {
        let (_, bytes) = self.partition.as_ref().expect("the partition is loaded");
        let index = Partition::parse(bytes)?.index;
        let last = index.count().checked_sub(1).ok_or(Fault::MalformedBlock { what: "invalid index" })?;
        let block = match route.choice {
            Choice::Number(number) => number,
            Choice::Last => last,
            Choice::Holding => index.find(&self.target)?,
        };
        if block > last {
            return Ok(None);
        }
        Ok(Some((block, index.handle(block)?)))
    }

    /// Positions within the current block; false if the position is outside it.
    fn place(&mut self, place: Place) -> Result<bool, Fault> {
        let block = self.held.layout.view(&self.held.bytes);
        match place {
            Place::First => self.position.first(block),
            Place::Last => self.position.last(block),
            Place::AtOrBehind => self.position.seek(block, &self.target),
            Place::Before if self.position.seek(block, &self.target)? => self.position.previous(block),
            Place::Before => self.position.last(block),
        }
    }

    /// Gets a block without I/O: from `loaded`, the readahead window or the cache.
    fn take(&mut self, handle: Handle, loaded: &mut Option<Bytes>) -> Result<Option<Bytes>, Error> {
        if let Some(block) = loaded.take() {
            return Ok(Some(block));
        }
        Ok(self.take_from_window(handle)?.or_else(|| self.table.source.cached(handle, &mut self.cost)))
    }

    fn in_window(&self, handle: Handle) -> Option<Bytes> {
        let begin = usize::try_from(handle.offset.checked_sub(self.window_offset)?).ok()?;
        let end = begin.checked_add(handle.length_bytes as usize)?;
        (end <= self.window.len()).then(|| self.window.slice(begin..end))
    }

    /// Verifies a block that lies in the window, and offers it to the cache.
    fn take_from_window(&mut self, handle: Handle) -> Result<Option<Bytes>, Error> {
        let Some(sealed) = self.in_window(handle) else { return Ok(None) };
        self.cost.blocks += 1;
        let block = self.table.source.open(handle, &sealed)?;
        match self.settings.fill_cache {
            true if self.settings.readahead_bytes == 0 => self.table.source.keep_scanned(handle, &block),
            // Copy the block: a slice of the window would pin the whole window in the cache.
            true => self.table.source.keep(handle, Bytes::copy_from_slice(&block)),
            false => {}
        }
        Ok(Some(block))
    }

    /// Reads a block, with readahead in the direction of travel where it applies.
    async fn read(&mut self, handle: Handle, route: Route) -> Result<Bytes, Error> {
        let is_partition = self.table.top().handle(route.partition) == Some(handle);
        let is_sought = is_partition || route.choice == Choice::Holding;
        let keeps_scanning = std::mem::replace(&mut self.is_scanning, !is_sought) && !is_sought;
        let readahead = (self.settings.readahead_bytes as u64).min(READAHEAD_BYTES_MAX);
        let length = u64::from(handle.length_bytes);
        if !is_partition && readahead > length {
            let ahead = self.ahead(handle, route.place, readahead);
            self.window = self.table.source.read(ahead, &mut self.cost).await?;
            self.window_offset = ahead.offset;
        } else if readahead == 0 && keeps_scanning && 2 * length <= SPECULATIVE_BYTES {
            let ahead = self.ahead(handle, route.place, SPECULATIVE_BYTES);
            self.window = self.table.source.read_if_cached(ahead, &mut self.cost).await?;
            self.window_offset = ahead.offset;
        }
        if let Some(block) = self.take_from_window(handle)? {
            return Ok(block);
        }
        let block = self.table.source.load(handle, &mut self.cost).await?;
        match self.settings.fill_cache {
            true if is_sought => self.table.source.keep(handle, block.clone()),
            true => self.table.source.keep_scanned(handle, &block),
            false => {}
        }
        Ok(block)
    }

    /// The range to read for a missing block, clamped between the start of the file and the top index.
    fn ahead(&self, handle: Handle, place: Place, readahead: u64) -> Handle {
        let end = handle.offset.saturating_add(u64::from(handle.length_bytes));
        let (begin, end) = match place {
            Place::First | Place::AtOrBehind => {
                let behind_blocks = self.table.footer.top.offset.max(end);
                (handle.offset, handle.offset.saturating_add(readahead).min(behind_blocks))
            }
            Place::Last | Place::Before => (end.saturating_sub(readahead), end),
        };
        let length_bytes = u32::try_from(end - begin).expect("read-ahead is limited to far below 4 GiB");
        Handle { offset: begin, length_bytes }
    }
}

/// The route to the first entry after a block.
fn behind(partition: usize, block: usize) -> Route {
    Route { partition, choice: Choice::Number(block + 1), place: Place::First }
}

/// The route to the last entry before a block; `None` for the table's first block.
fn before(partition: usize, block: usize) -> Option<Route> {
    if block > 0 {
        return Some(Route { partition, choice: Choice::Number(block - 1), place: Place::Last });
    }
    let partition = partition.checked_sub(1)?;
    Some(Route { partition, choice: Choice::Last, place: Place::Last })
}
