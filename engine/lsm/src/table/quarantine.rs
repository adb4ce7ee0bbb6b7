//! The known corrupt blocks of an open table.
//!
//! ```text
//!   a read fails ─▶ suspect ─▶ scrub reads every block ─▶ gaps: not served, not even from the cache, unless a recheck passes
//! ```
//!
//! The state is in memory only. After a restart the block fails its checksum again.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;

use crate::error::Error;
use crate::world::probe;

/// A quarantined block.
#[derive(Debug, Clone)]
pub(crate) struct Gap {
    pub(crate) offset: u64,
    pub(super) length: u64,
    /// The internal keys whose newest version in this table may be lost. Empty for metadata that the open table holds in memory.
    pub(crate) start: Bytes,
    pub(crate) end: Bytes,
    /// Whether several reads in a row have found the same damage, which is therefore stored and not a fault of reading.
    pub(crate) is_confirmed: bool,
    error: Error,
}

/// What is known about corruption in one table.
#[derive(Debug, Default)]
pub(crate) struct Quarantine {
    is_suspect: AtomicBool,
    /// Keeps reads of intact tables off the lock.
    has_gaps: AtomicBool,
    gaps: Mutex<Vec<Gap>>,
}

impl Quarantine {
    /// Whether a read has hit corruption that no scrub has located yet.
    pub(crate) fn is_suspect(&self) -> bool {
        self.is_suspect.load(Ordering::Acquire)
    }

    pub(super) fn set_suspect(&self, is_suspect: bool) {
        self.is_suspect.store(is_suspect, Ordering::Release);
    }

    pub(crate) fn gaps(&self) -> Vec<Gap> {
        if !self.has_gaps.load(Ordering::Acquire) {
            return Vec::new();
        }
        self.gaps.lock().clone()
    }

    /// Fails if the block at `offset` is quarantined.
    pub(crate) fn check(&self, offset: u64) -> Result<(), Error> {
        if !self.has_gaps.load(Ordering::Acquire) {
            return Ok(());
        }
        let gaps = self.gaps.lock();
        gaps.iter().find(|gap| gap.offset == offset).map_or(Ok(()), |gap| Err(gap.error.clone()))
    }

    /// Releases the block at `offset` after it was read intact.
    pub(super) fn release(&self, offset: u64) {
        probe("table: a quarantined block is released");
        self.gaps.lock().retain(|gap| gap.offset != offset);
    }

    pub(super) fn confirm(&self, offset: u64) {
        let mut gaps = self.gaps.lock();
        gaps.iter_mut().filter(|gap| gap.offset == offset).for_each(|gap| gap.is_confirmed = true);
    }

    /// Quarantines the block that a read found corrupt. Other errors pass through.
    pub(super) fn absorb<T>(&self, read: Result<T, Error>, start: &Bytes, end: &Bytes) -> Result<Option<T>, Error> {
        let Err(error @ Error::Corrupt { offset, length, .. }) = read else { return read.map(Some) };
        let mut gaps = self.gaps.lock();
        if gaps.iter().all(|gap| gap.offset != offset) {
            probe("table: a corrupt block is quarantined");
            gaps.push(Gap { offset, length, start: start.clone(), end: end.clone(), is_confirmed: false, error });
        }
        self.has_gaps.store(true, Ordering::Release);
        Ok(None)
    }
}
