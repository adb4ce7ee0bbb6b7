//! The engine's errors, grouped by cause and remedy.
//!
//! ```text
//!   request      EmptyKey, KeyTooLong, ValueTooLong, BatchTooLarge, PreconditionFailed, BadOptions, ...   change the request
//!   directory    Missing, NotOurs, InUse, NewerFormat, MarkerDamaged              choose another directory, or wait
//!   transient    Conflict, SnapshotTooOld, ChangesGone, OutOfSpace, Overloaded    retry, or wait
//!   data         Corrupt, NotConserved                                            repair or restore; nothing was modified
//!   hardware     Disk, Poisoned, CommitFailed, CommitLost                         reopen: recovery decides what was committed
//!   lifecycle    Closed                                                           reopen
//! ```
//!
//! [`Error::outcome`] reports whether a failed write may still have been applied.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
pub use stormglass_world::Outcome;

use crate::format::{Fault, Sequence};
use crate::limits::{MAX_BATCH_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES};
use crate::world::DiskError;

/// An engine error.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Error {
    /// A key must have at least one byte.
    #[error("the key is empty: expected 1 to {MAX_KEY_BYTES} bytes")]
    EmptyKey,
    /// The key is longer than [`MAX_KEY_BYTES`], or the bound of a range longer than
    /// [`MAX_BOUND_BYTES`](crate::limits::MAX_BOUND_BYTES).
    #[error("key or range bound too long: {length_bytes} bytes, the maximum is {MAX_KEY_BYTES}")]
    KeyTooLong {
        /// Its length.
        length_bytes: usize,
    },
    /// The value is longer than [`MAX_VALUE_BYTES`].
    #[error("value too large: {length_bytes} bytes, the maximum is {MAX_VALUE_BYTES}")]
    ValueTooLong {
        /// Its length.
        length_bytes: usize,
    },
    /// The batch is larger than [`MAX_BATCH_BYTES`] when encoded: split it.
    #[error("batch too large: {length_bytes} bytes, the maximum is {MAX_BATCH_BYTES}; split it")]
    BatchTooLarge {
        /// Its encoded length.
        length_bytes: usize,
    },
    /// A precondition of the batch failed and nothing was applied. Re-read the key before retrying.
    #[error("precondition failed on key {}; nothing was applied", key.escape_ascii())]
    PreconditionFailed {
        /// The first key whose precondition failed.
        key: Bytes,
    },
    /// A concurrent write changed a key that the transaction read or wrote. Nothing was applied; retry the transaction.
    #[error("the transaction conflicts with a newer write to {}; nothing was applied; retry it", key.escape_ascii())]
    Conflict {
        /// The first key in conflict.
        key: Bytes,
    },
    /// The snapshot exceeded the maximum snapshot age. Take a new one.
    #[error("the snapshot at sequence {sequence} has expired (age {age:?}); take a new snapshot")]
    SnapshotTooOld {
        /// The snapshot's sequence number.
        sequence: Sequence,
        /// The snapshot's age.
        age: Duration,
    },
    /// The requested changes are no longer in the WAL. Scan a snapshot, then resume the stream from its sequence.
    #[error("changes from sequence {from} are no longer retained (the oldest is {oldest}); resync with a full scan")]
    ChangesGone {
        /// The requested sequence.
        from: Sequence,
        /// The oldest retained sequence.
        oldest: Sequence,
    },
    /// The engine was opened read-only.
    #[error("the engine is read-only")]
    ReadOnly,
    /// The disk has no space for the WAL or for flushes. Writes resume automatically once space is freed.
    /// Reads continue, and so do delete-only batches while the reserved space lasts.
    #[error("no space left on the disk; writes are rejected until space is freed, reads still work: {cause}")]
    OutOfSpace {
        /// The operation that ran out of space.
        cause: Arc<DiskError>,
    },
    /// Unflushed memtables exceed twice the memory budget (or eight memtables, if more). Further writes could exhaust memory.
    #[error("write stall: {frozen_bytes} bytes of memtables are waiting to be flushed; retry later")]
    Overloaded {
        /// Bytes of memtables waiting to be flushed.
        frozen_bytes: u64,
    },
    /// A background job that the caller was waiting for failed. The engine retries it.
    #[error("a flush or compaction failed and will be retried: {why}")]
    JobFailed {
        /// The job's error.
        why: String,
    },
    /// The keyspace cannot be created: all numbers are in use, or the name is empty or longer than 255 bytes.
    #[error("cannot create keyspace {name}: {why}")]
    NoKeyspace {
        /// The name.
        name: String,
        /// The reason.
        why: &'static str,
    },
    /// The options are inconsistent or out of range.
    #[error("invalid options: {what}")]
    BadOptions {
        /// The invalid option and the reason.
        what: String,
    },
    /// A compaction's output did not account for its input and was discarded. This indicates an engine bug or faulty RAM.
    #[error("a compaction lost or added entries and was rolled back: {what}")]
    NotConserved {
        /// The totals that differ.
        what: String,
    },
    /// There is no data directory, and `create_if_missing` is off.
    #[error("{}: data directory not found", directory.display())]
    Missing {
        /// The requested directory.
        directory: PathBuf,
    },
    /// The directory contains files but no Stormglass marker, and was left untouched. Choose an empty or new directory.
    #[error(
        "{}: not a Stormglass data directory: it contains `{file}` and no STORMGLASS marker; use an empty or new \
            directory",
        directory.display()
    )]
    NotOurs {
        /// The directory.
        directory: PathBuf,
        /// The first foreign file in it.
        file: String,
    },
    /// Another engine has the directory open.
    #[error("{}: in use by another process", directory.display())]
    InUse {
        /// The directory.
        directory: PathBuf,
    },
    /// The data was written in a newer format and requires a newer version of the program.
    #[error(
        "{}: unsupported format {found} (this version supports up to {supported}); upgrade Stormglass",
        path.display()
    )]
    NewerFormat {
        /// The file that declares the format.
        path: PathBuf,
        /// The declared format version.
        found: u32,
        /// The newest supported format version.
        supported: u32,
    },
    /// Neither the name nor the first bytes of the file identify it as a WAL segment.
    #[error("{}: not a Stormglass write-ahead log", path.display())]
    NotALog {
        /// The file.
        path: PathBuf,
    },
    /// The path is not the expected kind of file or directory.
    #[error("{}: not {what} written by Stormglass", path.display())]
    NotThis {
        /// The file or directory.
        path: PathBuf,
        /// The expected kind, including its article.
        what: &'static str,
    },
    /// The marker file is unreadable. The data may be intact: compare the marker with that of another directory.
    #[error("{}: the data directory marker is corrupt; restore this file from a backup", path.display())]
    MarkerDamaged {
        /// The marker.
        path: PathBuf,
    },
    /// Data known to have been synced is corrupt. Nothing on disk was modified.
    #[error("{}: corrupt at offset {offset}, {length} bytes: {fault}; {advice}", file.display())]
    Corrupt {
        /// The damaged file.
        file: PathBuf,
        /// Where the damage begins.
        offset: u64,
        /// Bytes up to the next position known to be intact, or to the end of the file.
        length: u64,
        /// The kind of corruption.
        fault: Fault,
        /// The suggested remedy.
        advice: &'static str,
    },
    /// The disk failed while reading, opening or recovering.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// An earlier write or sync failed. The engine serves reads but rejects writes until it is reopened.
    #[error("the engine stopped accepting writes after a failure; reopen it: {cause}")]
    Poisoned {
        /// The original failure.
        cause: Arc<DiskError>,
    },
    /// The write or sync of this operation failed, so its outcome is unknown.
    #[error("the write may or may not be present after reopening: {cause}")]
    CommitFailed {
        /// The failure.
        cause: Arc<DiskError>,
    },
    /// The commit task ended without replying because the process is shutting down.
    #[error("the engine stopped before it replied; the write may or may not be present after reopening")]
    CommitLost,
    /// The engine was closed.
    #[error("the engine is closed")]
    Closed,
}

impl Error {
    /// The file that is corrupt, or on which a disk operation failed.
    pub(crate) fn file(&self) -> Option<&std::path::Path> {
        match self {
            Self::Corrupt { file, .. } => Some(file),
            Self::Disk(error) => Some(&error.path),
            _ => None,
        }
    }

    /// Whether stored data failed a check, as opposed to an I/O error or a wrong argument.
    pub fn is_corruption(&self) -> bool {
        matches!(self, Self::Corrupt { .. } | Self::MarkerDamaged { .. })
    }

    /// Whether the failed operation may have taken effect.
    pub fn outcome(&self) -> Outcome {
        match self {
            Self::CommitFailed { .. } | Self::CommitLost => Outcome::Unknown,
            Self::EmptyKey
            | Self::KeyTooLong { .. }
            | Self::ValueTooLong { .. }
            | Self::BatchTooLarge { .. }
            | Self::PreconditionFailed { .. }
            | Self::Missing { .. }
            | Self::NotOurs { .. }
            | Self::InUse { .. }
            | Self::NewerFormat { .. }
            | Self::NotALog { .. }
            | Self::NotThis { .. }
            | Self::MarkerDamaged { .. }
            | Self::Corrupt { .. }
            | Self::Disk(_)
            | Self::Poisoned { .. }
            | Self::Conflict { .. }
            | Self::SnapshotTooOld { .. }
            | Self::ChangesGone { .. }
            | Self::ReadOnly
            | Self::OutOfSpace { .. }
            | Self::Overloaded { .. }
            | Self::JobFailed { .. }
            | Self::NoKeyspace { .. }
            | Self::BadOptions { .. }
            | Self::NotConserved { .. }
            | Self::Closed => Outcome::NotApplied,
        }
    }
}
