//! A cursor that skips entries deleted by the range tombstones of other tables.
//!
//! It allows one table to be rewritten on its own. Skipped entries are tallied, so the rewrite can still check that none was lost.

use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::entry::EntryRef;
use crate::format::properties::Tally;
use crate::merge::Fragments;

/// Skips the entries of `inner` that `deleted` covers and tallies them in `omitted`.
pub(crate) struct Survivors<'a, C> {
    inner: C,
    deleted: &'a Fragments,
    omitted: &'a mut Tally,
    advance: fn(&mut C),
}

impl<'a, C: Cursor> Survivors<'a, C> {
    pub(crate) fn new(inner: C, deleted: &'a Fragments, omitted: &'a mut Tally) -> Self {
        Self { inner, deleted, omitted, advance: C::next }
    }

    fn skip_deleted(&mut self) {
        while self.inner.at() == At::Entry {
            let entry = self.inner.entry();
            if self.deleted.covering(entry.key).is_none_or(|deleted| deleted < entry.sequence) {
                return;
            }
            self.omitted.add(&entry);
            (self.advance)(&mut self.inner);
        }
    }

    fn step(&mut self, advance: fn(&mut C)) {
        self.advance = advance;
        advance(&mut self.inner);
        self.skip_deleted();
    }
}

impl<C: Cursor> Cursor for Survivors<'_, C> {
    fn at(&self) -> At {
        self.inner.at()
    }

    fn entry(&self) -> EntryRef<'_> {
        self.inner.entry()
    }

    fn seek(&mut self, target: Seek<'_>) {
        self.advance = if matches!(target, Seek::First | Seek::AtOrBehind(_)) { C::next } else { C::previous };
        self.inner.seek(target);
        self.skip_deleted();
    }

    fn next(&mut self) {
        self.step(C::next);
    }

    fn previous(&mut self) {
        self.step(C::previous);
    }

    async fn load(&mut self) -> Result<(), Error> {
        self.inner.load().await?;
        self.skip_deleted();
        Ok(())
    }

    fn set_readahead(&mut self, bytes: usize) {
        self.inner.set_readahead(bytes);
    }
}
