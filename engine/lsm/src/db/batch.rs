//! Atomic write batches with preconditions.
//!
//! ```text
//!   Batch::new().require("balance", Expected::At(sequence)).put("balance", "90").put("audit/7", "-10")
//!                └── compare ──────────────────────────────┘ └── and set ────────────────────────────┘
//! ```
//!
//! Preconditions are evaluated against the state before the batch. If a batch writes a key twice, the later write wins. A batch
//! may span keyspaces: [`Batch::within`] selects the keyspace for subsequent calls. Writes are encoded in the WAL format as they
//! are added.

use std::ops::Bound;

use bytes::Bytes;
use smallvec::SmallVec;

use super::group::KeyState;
use super::keyspace::{InternalKey, Keyspace, internal_key};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::operation::{self, OperationRef};
use crate::limits::{MAX_BATCH_BYTES, MAX_BOUND_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES};
use crate::world::WallTime;

/// What a precondition expects of a key.
///
/// A compare-and-set succeeds only on the version that was read:
///
/// ```
/// use stormglass_engine::{Error, Expected};
///
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// let version = db.put("balance", "100")?;
/// let set = |value| db.write(db.batch().require("balance", Expected::At(version)).put("balance", value));
///
/// set("90")?;
/// assert!(matches!(set("80"), Err(Error::PreconditionFailed { .. })));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expected {
    /// It has no value.
    Absent,
    /// It has some value.
    Present,
    /// Its value is the one written at this sequence.
    At(Sequence),
    /// It was not written, deleted or re-created after this sequence. A live snapshot must pin the sequence; otherwise a key
    /// with no remaining version counts as changed.
    UnchangedSince(Sequence),
}

/// A precondition. Keys are internal.
#[derive(Debug, Clone)]
pub(super) enum Requirement {
    /// A condition on one key, and the key's state before the commit group, which the committer fills in.
    Key { key: SmallVec<u8, 40>, expected: Expected, before: KeyState },
    /// Nothing in the range was written or deleted after `since`.
    RangeUnchanged { start: Bytes, end: Bytes, since: Sequence, looked: Looked },
}

/// The result of the writer's own scan of a range, made before the batch is queued.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Looked {
    /// A change after the precondition's sequence, if any.
    pub(super) change: Option<Sequence>,
    /// The latest sequence that the scan covered. The committer checks later writes.
    pub(super) at: Sequence,
}

/// A set of writes that is applied atomically.
///
/// ```
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// db.put("inbox/7", "hello")?;
/// db.write(db.batch().delete("inbox/7").put("archive/7", "hello"))?;
///
/// assert!(db.get(b"inbox/7")?.is_none());
/// assert!(db.get(b"archive/7")?.is_some());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Default)]
pub struct Batch {
    /// The operations in WAL format.
    encoded: Vec<u8>,
    count: u32,
    keyspace: Keyspace,
    pub(super) requirements: SmallVec<Requirement, 3>,
    /// See [`Batch::as_read_at`].
    pub(super) read_at: Option<Sequence>,
    /// Whether its puts encode application-level deletions.
    pub(super) only_deletes: bool,
    /// The first limit violation, returned when the batch is written.
    refused: Option<Box<Error>>,
}

impl Batch {
    /// An empty batch for the default keyspace.
    pub fn new() -> Self {
        Self::default()
    }

    /// Selects the keyspace for subsequent calls.
    #[must_use]
    pub fn within(mut self, keyspace: Keyspace) -> Self {
        self.keyspace = keyspace;
        self
    }

    /// Adds a write of `value` to `key`.
    #[must_use]
    pub fn put(mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        self.add_put(key.as_ref(), value.as_ref(), 0);
        self
    }

    /// Adds a write of `value` to `key` that expires at `expires`, by this node's wall clock.
    #[must_use]
    pub fn put_until(mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>, expires: WallTime) -> Self {
        self.add_put(key.as_ref(), value.as_ref(), expires.micros.max(1));
        self
    }

    /// Adds a deletion of `key`, which need not exist.
    #[must_use]
    pub fn delete(mut self, key: impl AsRef<[u8]>) -> Self {
        self.add_delete(key.as_ref());
        self
    }

    /// Adds a deletion of `start..end`, or up to the end of the keyspace if `end` is `None`. An empty range deletes nothing.
    /// A bound may be one byte longer than the longest key, to allow for that key's successor.
    #[must_use]
    pub fn delete_range(mut self, start: impl AsRef<[u8]>, end: Option<&[u8]>) -> Self {
        let longest = end.map_or(0, <[u8]>::len).max(start.as_ref().len());
        if longest > MAX_BOUND_BYTES {
            self.refuse(Error::KeyTooLong { length_bytes: longest });
        }
        if !self.takes_more() {
            return self;
        }
        let start = internal_key(self.keyspace, start.as_ref());
        let end = end.map_or_else(|| self.keyspace.end(), |end| internal_key(self.keyspace, end));
        if end > start {
            OperationRef::DeleteRange { start: &start, end: &end }.encode(&mut self.encoded);
            self.count += 1;
        }
        self
    }

    /// Adds a precondition on `key`.
    #[must_use]
    pub fn require(mut self, key: impl AsRef<[u8]>, expected: Expected) -> Self {
        if self.takes_key(key.as_ref()) {
            let key = SmallVec::from(InternalKey::new(self.keyspace, key.as_ref()).as_slice());
            self.requirements.push(Requirement::Key { key, expected, before: KeyState::default() });
        }
        self
    }

    /// Declares that every key was read as its precondition expects, at `sequence` or later. The committer then looks only for newer
    /// writes, which are in the memtable, and does not read the tables again.
    #[must_use]
    pub fn as_read_at(mut self, sequence: Sequence) -> Self {
        self.read_at = Some(sequence);
        self
    }

    /// Requires that nothing in the range was written or deleted after `since`. A live snapshot must pin that sequence; otherwise
    /// the range counts as changed.
    #[must_use]
    pub fn require_range(mut self, range: (Bound<Bytes>, Bound<Bytes>), since: Sequence) -> Self {
        let (start, end) = self.keyspace.range(&range);
        self.requirements.push(Requirement::RangeUnchanged { start, end, since, looked: Looked::default() });
        self
    }

    /// Marks the batch as delete-only, so that it is accepted on a full disk. For callers that store their tombstones as values.
    #[must_use]
    pub fn as_deletion(mut self) -> Self {
        self.only_deletes = true;
        self
    }

    /// Adds a put in place; see [`Batch::put`].
    pub fn add_put(&mut self, key: &[u8], value: &[u8], expires_micros: u64) {
        if !self.takes_key(key) {
            return;
        }
        if value.len() > MAX_VALUE_BYTES {
            self.refuse(Error::ValueTooLong { length_bytes: value.len() });
            return;
        }
        let key = InternalKey::new(self.keyspace, key);
        OperationRef::Put { key: key.as_slice(), value, expires_micros }.encode(&mut self.encoded);
        self.count += 1;
    }

    /// Adds a delete in place; see [`Batch::delete`].
    pub fn add_delete(&mut self, key: &[u8]) {
        if !self.takes_key(key) {
            return;
        }
        let key = InternalKey::new(self.keyspace, key);
        OperationRef::Delete { key: key.as_slice() }.encode(&mut self.encoded);
        self.count += 1;
    }

    /// The number of writes.
    pub fn len(&self) -> usize {
        self.count as usize
    }

    /// Whether it writes nothing.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The encoded size in the WAL, which must not exceed [`MAX_BATCH_BYTES`].
    pub fn encoded_bytes(&self) -> usize {
        operation::payload_bytes(self.count, self.encoded.len())
    }

    pub(super) fn encoded(&self) -> &[u8] {
        &self.encoded
    }

    pub(super) fn count(&self) -> u32 {
        self.count
    }

    pub(super) fn requires_ranges(&self) -> bool {
        self.requirements.iter().any(|requirement| matches!(requirement, Requirement::RangeUnchanged { .. }))
    }

    pub(super) fn operations(&self) -> impl Iterator<Item = OperationRef<'_>> {
        operation::iterate(&self.encoded)
    }

    /// Checks the size limits and returns the encoded size.
    pub(super) fn check(&self) -> Result<usize, Error> {
        if let Some(refused) = &self.refused {
            return Err(Error::clone(refused));
        }
        match self.encoded_bytes() {
            length_bytes if length_bytes > MAX_BATCH_BYTES => Err(Error::BatchTooLarge { length_bytes }),
            length_bytes => Ok(length_bytes),
        }
    }

    /// Whether the key and the batch so far are within the limits. An invalid key fails the whole batch.
    fn takes_key(&mut self, key: &[u8]) -> bool {
        match key.len() {
            0 => self.refuse(Error::EmptyKey),
            1..=MAX_KEY_BYTES => {}
            length_bytes => self.refuse(Error::KeyTooLong { length_bytes }),
        }
        self.takes_more()
    }

    /// A batch that will be rejected stops growing, which bounds its memory and keeps `count` from overflowing.
    fn takes_more(&self) -> bool {
        self.refused.is_none() && self.encoded.len() <= MAX_BATCH_BYTES
    }

    fn refuse(&mut self, error: Error) {
        self.refused.get_or_insert_with(|| Box::new(error));
    }
}
