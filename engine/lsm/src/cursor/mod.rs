//! Ordered iteration without an await per row. A cursor moves synchronously over data in memory, and reports when it needs
//! to load a block.
//!
//! ```text
//!   seek / next / previous ──▶ at() == Entry      entry() is valid
//!                          ──▶ at() == End        past the last entry, or before the first
//!                          ──▶ at() == Unloaded   load().await, then check again
//! ```

use std::future::Future;

use crate::error::Error;
use crate::format::entry::EntryRef;

/// The state of a cursor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum At {
    /// At an entry.
    Entry,
    /// Past the last entry after moving forward, or before the first after moving backward.
    End,
    /// The position is unknown until `load` is called.
    Unloaded,
}

/// A seek target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Seek<'a> {
    /// The first entry.
    First,
    /// The last entry.
    Last,
    /// The newest version of the first key at or after this one.
    AtOrBehind(&'a [u8]),
    /// The oldest version of the last key before this one.
    Before(&'a [u8]),
}

/// A cursor over an ordered set of entries. A new cursor is at `End` until the first `seek`.
pub(crate) trait Cursor: Send {
    /// The current state.
    fn at(&self) -> At;
    /// The current entry. Requires `at()` to be `Entry`.
    fn entry(&self) -> EntryRef<'_>;
    /// Moves to `target`. Valid in any state.
    fn seek(&mut self, target: Seek<'_>);
    /// Moves to the next entry. Requires `at()` to be `Entry`.
    fn next(&mut self);
    /// Moves to the previous entry. Requires `at()` to be `Entry`.
    fn previous(&mut self);
    /// Loads the block that the last move needs and completes the move. Does nothing unless `at()` is `Unloaded`.
    /// Afterwards `at()` may be `Unloaded` again.
    fn load(&mut self) -> impl Future<Output = Result<(), Error>> + Send;
    /// Sets how many bytes a later load reads from a table at once. Does nothing for entries in memory.
    fn set_readahead(&mut self, _bytes: usize) {}
}
