//! The in-memory write buffer.
//!
//! ```text
//!   arena      memory that is neither moved nor freed until the memtable is dropped; the engine's only `unsafe`
//!   index      key ─▶ its versions, newest first: an open-addressing hash table
//!   ordered    the keys in sorted order, built lazily for scans
//!   ranges     range tombstones
//!   store      the memtable: one writer, lock-free point reads
//!   cursor     all versions, in internal key order
//! ```

mod arena;
mod atomics;
mod counters;
mod cursor;
mod index;
mod ordered;
mod ranges;
mod store;

pub(crate) use cursor::MemtableCursor;
pub(crate) use store::Memtable;

#[cfg(test)]
mod tests;
