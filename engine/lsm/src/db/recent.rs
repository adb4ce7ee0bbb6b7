//! A buffer of recent commits, for range preconditions. Each writer scans its own range, however large, so that the committer,
//! which blocks all writers, only has to check the writes committed since that scan.
//!
//! ```text
//!   Db::write    register ─▶ scan the range at 41 ─▶ queue ─▶ committer    42, 43, 44 are buffered: is one in the range?
//!                                                                          not all buffered? scan for writes after 41
//! ```
//!
//! Nothing is buffered while no writer is registered.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::batch::{Batch, Looked, Requirement};
use super::core::Core;
use super::read;
use crate::error::Error;
use crate::format::Sequence;
use crate::format::operation::OperationRef;
use crate::world::Limit;

/// The buffer's capacity in bytes.
const BYTES_MAX: Limit<usize> = Limit::new("bytes of recent writes kept for range preconditions", 1024 * 1024, 64);

/// Overhead charged per write, in addition to its keys.
const WRITE_BYTES: usize = 64;

/// The keys and ranges of recently committed writes.
#[derive(Debug)]
pub(super) struct Recent {
    /// The buffer contains every write after this sequence.
    from: Sequence,
    /// A key, or a deleted range.
    writes: Vec<(Sequence, Bytes, Option<Bytes>)>,
    bytes: usize,
    bytes_max: usize,
}

impl Recent {
    pub(super) fn new(from: Sequence) -> Self {
        Self { from, writes: Vec::new(), bytes: 0, bytes_max: BYTES_MAX.get() }
    }

    pub(super) fn note(&mut self, sequence: Sequence, operation: &OperationRef<'_>) {
        let (start, end) = match operation {
            OperationRef::Put { key, .. } | OperationRef::Delete { key } => (*key, None),
            OperationRef::DeleteRange { start, end } => (*start, Some(*end)),
        };
        self.bytes += start.len() + end.map_or(0, <[u8]>::len) + WRITE_BYTES;
        if self.bytes > self.bytes_max {
            return self.forget(sequence);
        }
        self.writes.push((sequence, Bytes::copy_from_slice(start), end.map(Bytes::copy_from_slice)));
    }

    /// Discards everything up to `published`.
    pub(super) fn forget(&mut self, published: Sequence) {
        *self = Self::new(published);
    }

    /// The newest change to `start..end` after `since`. The outer `None` means that the buffer does not reach back to `since`.
    pub(super) fn change(&self, start: &[u8], end: &[u8], since: Sequence) -> Option<Option<Sequence>> {
        let touches = |(sequence, from, until): &&(Sequence, Bytes, Option<Bytes>)| {
            let is_in_range = until.as_ref().map_or(start <= &from[..], |until| start < &until[..]) && &from[..] < end;
            *sequence > since && is_in_range
        };
        (since >= self.from).then(|| self.writes.iter().rev().find(touches).map(|(sequence, _, _)| *sequence))
    }
}

/// Guard that makes the committer buffer its writes.
pub(super) struct Watching {
    core: Arc<Core>,
}

impl Drop for Watching {
    fn drop(&mut self) {
        self.core.range_watchers.fetch_sub(1, Ordering::AcqRel);
    }
}

/// Scans the ranges in a batch's preconditions and stores the results in the batch. The caller must keep the returned guard until
/// the committer has decided.
pub(super) async fn look_at_ranges(core: &Arc<Core>, batch: &mut Batch) -> Result<Watching, Error> {
    core.range_watchers.fetch_add(1, Ordering::AcqRel);
    let watching = Watching { core: Arc::clone(core) };
    for requirement in &mut batch.requirements {
        if let Requirement::RangeUnchanged { start, end, since, looked } = requirement {
            let (change, at) = read::change_since(core, start, end, *since).await?;
            *looked = Looked { change, at };
        }
    }
    Ok(watching)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_has_changed_when_a_key_in_it_or_a_range_over_it_was_written_since() {
        let mut recent = Recent::new(Sequence(4));
        recent.note(Sequence(5), &OperationRef::Delete { key: b"b" });
        recent.note(Sequence(6), &OperationRef::DeleteRange { start: b"f", end: b"k" });
        let change = |start: &str, end: &str, since| recent.change(start.as_bytes(), end.as_bytes(), Sequence(since));
        assert_eq!(change("a", "c", 4), Some(Some(Sequence(5))));
        assert_eq!(change("a", "z", 4), Some(Some(Sequence(6))));
        assert_eq!(
            (change("a", "c", 5), change("a", "b", 4), change("ba", "f", 4)),
            (Some(None), Some(None), Some(None))
        );
        assert_eq!((change("g", "h", 5), change("k", "z", 5)), (Some(Some(Sequence(6))), Some(None)));
        assert_eq!(change("a", "z", 3), None, "entries after 3 were not retained");
    }

    #[test]
    fn it_stays_within_its_bytes_and_says_so() {
        let mut recent = Recent::new(Sequence(0));
        let key = [7; 1000];
        (1..=2_000).for_each(|sequence| recent.note(Sequence(sequence), &OperationRef::Delete { key: &key }));
        assert!(recent.bytes <= BYTES_MAX.usual() && recent.from > Sequence(0));
        assert_eq!(recent.change(&[0], &[9], Sequence(0)), None);
        assert_eq!(recent.change(&[0], &[9], Sequence(1_999)), Some(Some(Sequence(2_000))));
    }
}
