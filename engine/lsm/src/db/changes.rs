//! Change streams: all writes from a given sequence on, read in order from the WAL.
//!
//! ```text
//!   wal-7 (retained for streams)  wal-8  wal-9 (active)
//!          └ next() ─▶ changes ─▶ changes ─▶ none yet ─▶ ...      up to the published sequence
//! ```
//!
//! The engine retains the segments that recovery needs, plus `Options::change_retention_bytes`. A stream that falls further behind
//! gets `ChangesGone`; its consumer must scan a snapshot and resume from the snapshot's sequence.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::core::Core;
use super::keyspace::{Keyspace, user_key};
use crate::erased::{BoxFuture, Opaque};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::operation::OperationRef;
use crate::format::record::Body;
use crate::wal::{self, Reader, Record, Step};
use crate::world::{Disk, DiskErrorKind, World};

/// One write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The sequence number of the write.
    pub sequence: Sequence,
    /// The keyspace written to.
    pub keyspace: Keyspace,
    /// The operation.
    pub what: ChangeKind,
}

/// What was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChangeKind {
    /// A value.
    Put {
        /// The key.
        key: Bytes,
        /// The value.
        value: Bytes,
        /// Expiry time in wall-clock microseconds; 0 for never.
        expires_micros: u64,
    },
    /// A deletion.
    Delete {
        /// The key.
        key: Bytes,
    },
    /// A deletion of a range.
    DeleteRange {
        /// The first key.
        start: Bytes,
        /// The exclusive end; `None` for the end of the keyspace.
        end: Option<Bytes>,
    },
}

/// A segment number, its reader if open, and the offset of the next record.
type Reading = (u32, Option<Reader>, u64);

/// A cursor over the changes in the WAL.
///
/// Read a snapshot, and then follow every later write:
///
/// ```
/// use stormglass_engine::{ChangeKind, Sequence};
///
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// db.put("storm", "glass")?;
/// let snapshot = db.snapshot();
/// let mut changes = db.changes(Sequence(snapshot.sequence().0 + 1));
/// db.delete("storm")?;
///
/// assert_eq!(changes.next(100)?[0].what, ChangeKind::Delete { key: "storm".into() });
/// assert!(changes.next(100)?.is_empty());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct Changes {
    core: Opaque<Arc<Core>>,
    next: Sequence,
    reading: Option<Reading>,
    /// Whether the current call of `next` opened the reader, which then sees every published write.
    is_fresh: bool,
}

impl Changes {
    pub(super) fn new(core: Opaque<Arc<Core>>, from: Sequence) -> Self {
        Self { core, next: from.max(Sequence(1)), reading: None, is_fresh: false }
    }

    /// The sequence of the next change.
    pub fn position(&self) -> Sequence {
        self.next
    }

    /// Returns about `most` changes, in whole batches. The result is empty if there are no new changes.
    ///
    /// # Errors
    ///
    /// `ChangesGone`: the WAL no longer contains this position. `Corrupt`, `Disk`, `Poisoned`, `Closed`. An error does not move the position.
    #[inline(never)]
    pub fn next(&mut self, most: usize) -> BoxFuture<'_, Result<Vec<Change>, Error>> {
        Box::pin(async move {
            self.core.check_open()?;
            let published = self.core.published();
            if self.next <= published {
                self.core.until_sealed().await?;
            }
            self.is_fresh = false;
            let mut changes = Vec::new();
            while self.next <= published && changes.len() < most {
                let record = match self.record().await {
                    Ok(record) => record,
                    Err(error) => {
                        self.reading = None;
                        // The position has passed these changes, so they must be delivered. A lasting error recurs in the next call.
                        return if changes.is_empty() { Err(error) } else { Ok(changes) };
                    }
                };
                if let Body::Batch(operations) = record.body {
                    let first = record.header.first_sequence;
                    let wanted =
                        operations.iter().enumerate().filter(|(index, _)| first.plus(*index as u64) >= self.next);
                    changes.extend(wanted.map(|(index, operation)| change(first.plus(index as u64), &operation)));
                    self.next = self.next.max(first.plus(operations.len()));
                }
            }
            Ok(changes)
        })
    }

    /// Finds the segment that contains the next change: the last one that starts at or before it. Returns the error of an unreadable
    /// segment that ended the search, which is harmless if that segment is still being created.
    async fn find(&mut self) -> Result<Option<Error>, Error> {
        let disk = self.core.world.disk();
        let directory = &self.core.directory;
        let oldest_kept = self.core.counters.oldest_segment.load(Ordering::Relaxed);
        let entries = disk.list(directory).await?;
        let numbers = entries.iter().filter_map(|entry| wal::segment_number(&entry.name));
        let mut oldest = None;
        let mut found = None;
        let mut unreadable = None;
        for number in numbers.filter(|number| u64::from(*number) >= oldest_kept) {
            let mut reader = match Reader::open(disk, directory, number).await {
                Ok(reader) => reader,
                // Removed since the directory was listed.
                Err(error) if error.kind == DiskErrorKind::NotFound => continue,
                Err(error) => return Err(error.into()),
            };
            let start = match reader.step_while_written().await? {
                Step::Record(start) => start,
                Step::End => break,
                Step::Unreadable(fault) => {
                    let file = directory.join(wal::segment_name(number));
                    unreadable = Some(Error::Corrupt { file, offset: 0, length: 0, fault, advice: wal::ADVICE });
                    break;
                }
            };
            oldest.get_or_insert(start.header.first_sequence);
            if start.header.first_sequence > self.next {
                break;
            }
            let position = reader.position();
            found = Some((number, Some(reader), position));
        }
        let oldest = oldest.unwrap_or(self.core.published());
        self.reading = Some(found.ok_or(Error::ChangesGone { from: self.next, oldest })?);
        self.is_fresh = true;
        Ok(unreadable)
    }

    /// The next record. The next change must have been published.
    async fn record(&mut self) -> Result<Record, Error> {
        let mut has_failed = false;
        loop {
            let Some((number, reader, position)) = &mut self.reading else {
                self.find().await?;
                continue;
            };
            let Some(reader) = reader else {
                self.reopen().await?;
                continue;
            };
            let step = match reader.step().await {
                // A preallocated segment shrinks when the next begins.
                Err(Error::Disk(_)) if !std::mem::replace(&mut has_failed, true) => {
                    self.reading = Some((*number, None, *position));
                    continue;
                }
                step => step?,
            };
            match step {
                Step::Record(record) if matches!(record.body, Body::Seal) => {
                    self.reading = Some((*number + 1, None, 0))
                }
                Step::Record(record) => {
                    *position = reader.position();
                    return Ok(record);
                }
                // The segment may have grown since this reader was opened.
                Step::End | Step::Unreadable(_) if !self.is_fresh => self.reading = Some((*number, None, *position)),
                // Only a clean shutdown leaves a seal. The WAL continues in a later one.
                Step::End => {
                    let ended = *number;
                    let unreadable = self.find().await?;
                    if self.reading.as_ref().is_none_or(|(found, _, _)| *found <= ended) {
                        // An empty result would make the consumer wait for ever for a write that was published.
                        let oldest = self.core.published();
                        return Err(unreadable.unwrap_or(Error::ChangesGone { from: self.next, oldest }));
                    }
                }
                Step::Unreadable(fault) => {
                    let file = self.core.directory.join(wal::segment_name(*number));
                    let offset = *position;
                    return Err(Error::Corrupt { file, offset, length: 0, fault, advice: wal::ADVICE });
                }
            }
        }
    }

    /// Reopens the current segment at the saved offset.
    async fn reopen(&mut self) -> Result<(), Error> {
        let Some((number, _, position)) = self.reading.take() else { return Ok(()) };
        match Reader::open(self.core.world.disk(), &self.core.directory, number).await {
            Ok(mut opened) => {
                if position > 0 {
                    // The start record gives the segment's format version.
                    opened.step_while_written().await?;
                    opened.skip_to(position);
                }
                self.is_fresh = true;
                self.reading = Some((number, Some(opened), position));
                Ok(())
            }
            // Removed, or a number that was skipped.
            Err(error) if error.kind == DiskErrorKind::NotFound => self.find().await.map(drop),
            Err(error) => Err(error.into()),
        }
    }
}

fn change(sequence: Sequence, operation: &OperationRef<'_>) -> Change {
    let split = |internal: &[u8]| {
        let internal = Bytes::copy_from_slice(internal);
        let number = internal.first_chunk().map_or(0, |number| u16::from_be_bytes(*number));
        (Keyspace(number), user_key(&internal))
    };
    let (keyspace, what) = match *operation {
        OperationRef::Put { key, value, expires_micros } => {
            let ((keyspace, key), value) = (split(key), Bytes::copy_from_slice(value));
            (keyspace, ChangeKind::Put { key, value, expires_micros })
        }
        OperationRef::Delete { key } => {
            let (keyspace, key) = split(key);
            (keyspace, ChangeKind::Delete { key })
        }
        OperationRef::DeleteRange { start, end } => {
            let ((keyspace, start), (of_end, end)) = (split(start), split(end));
            let end = (of_end == keyspace).then_some(end);
            (keyspace, ChangeKind::DeleteRange { start, end })
        }
    };
    Change { sequence, keyspace, what }
}
