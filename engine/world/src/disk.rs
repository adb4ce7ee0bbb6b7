//! The storage abstraction: append-only files, directory operations and their errors.
//!
//! What makes a change survive power loss:
//!
//! ```text
//!   file contents             File::sync        covers exactly the appends and truncations that preceded the call
//!   directory entry (create,  Disk::sync_dir    on the parent directory; without it even a synced file
//!     rename, link, remove)                     may disappear
//! ```
//!
//! Each unsynced change may survive, be lost or survive in part, independently of the others. Killing the *process* loses no
//! completed operation.

use std::fmt;
use std::future::Future;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;

/// The classes of disk error that a caller can act on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DiskErrorKind {
    /// The path or one of its parent directories does not exist.
    NotFound,
    /// `create`, `create_dir`, `link`: the path already exists.
    AlreadyExists,
    /// Expected a file, found a directory.
    IsADirectory,
    /// Expected a directory, found a file.
    NotADirectory,
    /// The process lacks permission, or the file system is read-only.
    PermissionDenied,
    /// The disk, or the quota, is full.
    NoSpace,
    /// `lock`: another process holds it.
    Locked,
    /// An earlier append, truncate or sync on this handle failed or was dropped while pending. The state of the file's tail is
    /// unknown, so the handle rejects further writes. Close it and recover.
    Poisoned,
    /// The handle was opened for reading only.
    ReadOnly,
    /// A device failure, or any other error that the caller can only report.
    InputOutput,
}

/// A failed disk operation.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{operation} {}: {detail}", .path.display())]
pub struct DiskError {
    /// The class of the error.
    pub kind: DiskErrorKind,
    /// The operation as a verb: `create`, `read`, `sync`, ...
    pub operation: &'static str,
    /// The file or directory that the operation targeted.
    pub path: PathBuf,
    /// The underlying error message.
    pub detail: String,
}

impl DiskError {
    /// Creates an error with the default message of `kind`.
    pub fn new(kind: DiskErrorKind, operation: &'static str, path: &Path) -> Self {
        Self { kind, operation, path: path.to_path_buf(), detail: kind.to_string() }
    }

    /// Converts the error of a system call.
    pub fn from_io(error: &io::Error, operation: &'static str, path: &Path) -> Self {
        let kind = match error.kind() {
            io::ErrorKind::NotFound => DiskErrorKind::NotFound,
            io::ErrorKind::AlreadyExists => DiskErrorKind::AlreadyExists,
            // Renaming a file onto a directory that contains it reports "not empty".
            io::ErrorKind::IsADirectory | io::ErrorKind::DirectoryNotEmpty => DiskErrorKind::IsADirectory,
            io::ErrorKind::NotADirectory => DiskErrorKind::NotADirectory,
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => DiskErrorKind::PermissionDenied,
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge => {
                DiskErrorKind::NoSpace
            }
            _ => DiskErrorKind::InputOutput,
        };
        Self { kind, operation, path: path.to_path_buf(), detail: error.to_string() }
    }
}

impl fmt::Display for DiskErrorKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NotFound => "no such file or directory",
            Self::AlreadyExists => "already exists",
            Self::IsADirectory => "is a directory",
            Self::NotADirectory => "is not a directory",
            Self::PermissionDenied => "permission denied",
            Self::NoSpace => "no space left on the disk",
            Self::Locked => "locked by another process",
            Self::Poisoned => "an earlier write or sync of this file failed; reopen and recover",
            Self::ReadOnly => "opened read-only",
            Self::InputOutput => "input/output error",
        })
    }
}

/// The mode in which a file is opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Only `read_at` and `len`; other operations fail with `ReadOnly`.
    Read,
    /// Reads, appends, truncation and sync.
    Append,
}

/// The type of a directory entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
}

/// One entry of a directory listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DirectoryEntry {
    /// The file name, without the parent path.
    pub name: String,
    /// File or directory.
    pub kind: EntryKind,
    /// File size; 0 for a directory.
    pub length_bytes: u64,
}

/// A directory listing, sorted by name. Omits non-UTF-8 names, which the engine never creates.
pub type Directory = Vec<DirectoryEntry>;

/// Disk capacity and free space, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Capacity of the file system or quota.
    pub total_bytes: u64,
    /// Free space available to this process.
    pub available_bytes: u64,
}

/// What tells a file from a copy of it. A snapshot of the whole device keeps it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileBirth {
    /// Stays the same across renames and restarts. A copy has another.
    pub id: u64,
    /// Whether the file was last modified before it was created, as is a copy that keeps the time of its original.
    pub is_backdated: bool,
}

/// The file system operations that a storage engine needs.
///
/// Guaranteed:
///
/// - A completed operation is visible to all later operations of the process, through any handle.
/// - `create` never opens an existing file.
/// - `rename` replaces its target atomically. Once the target's entry is durable, it resolves to the old or the new file at all
///   times, even after power loss.
/// - `remove` unlinks the file; open handles stay usable.
/// - `list` is sorted by name.
///
/// Not guaranteed: that a directory entry survives power loss before `sync_dir` on its parent, or that entries become durable in
/// call order.
///
/// Dropping a pending call neither cancels nor undoes it.
pub trait Disk: Clone + Send + Sync + 'static {
    /// An open file.
    type File: File;
    /// A held lock, released on drop or process exit.
    type Lock: Send + Sync + 'static;

    /// Creates an empty file, open for `Access::Append`. Fails with `AlreadyExists` if the path exists.
    fn create(&self, path: &Path) -> impl Future<Output = Result<Self::File, DiskError>> + Send;
    /// Opens an existing file.
    fn open(&self, path: &Path, access: Access) -> impl Future<Output = Result<Self::File, DiskError>> + Send;
    /// Renames a file, replacing `to` if it exists. Fails with `IsADirectory` if `from` or `to` is a directory.
    fn rename(&self, from: &Path, to: &Path) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Creates a hard link. Fails with `AlreadyExists` if `link` exists, and with `IsADirectory` if `existing` is a directory.
    fn link(&self, existing: &Path, link: &Path) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Writes a file's bytes over themselves, so that its next sync writes all of them, also those that a failed sync has left only in
    /// the page cache. It needs no free space unless the file system copies on write. The default suits a disk without such a cache.
    fn overwrite(&self, _path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        std::future::ready(Ok(()))
    }
    /// Unlinks a file.
    fn remove(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Creates a directory in an existing parent. Fails with `AlreadyExists` if the path exists.
    fn create_dir(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Lists a directory.
    fn list(&self, path: &Path) -> impl Future<Output = Result<Directory, DiskError>> + Send;
    /// Makes all earlier changes to this directory's entries durable.
    fn sync_dir(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Capacity and free space of the file system that holds `path`.
    fn space(&self, path: &Path) -> impl Future<Output = Result<Space, DiskError>> + Send;
    /// Takes an exclusive lock on `path` without waiting, creating the file if needed. Fails with `Locked` if this or another
    /// process holds it.
    fn lock(&self, path: &Path) -> impl Future<Output = Result<Self::Lock, DiskError>> + Send;
    /// How a file came to be; `None` if this disk cannot tell.
    fn birth(&self, _path: &Path) -> impl Future<Output = Result<Option<FileBirth>, DiskError>> + Send {
        std::future::ready(Ok(None))
    }
    /// The number of files that one engine should keep open at most; `None` if there is no known limit.
    fn open_files_most(&self) -> Option<usize> {
        None
    }
}

/// An open file with random reads and append-only writes.
///
/// Guaranteed: appends through one handle are written in call order, without gaps. A read sees every append that completed before
/// it began. A successful `sync` makes exactly the preceding appends and truncations durable.
///
/// If an append, truncate or sync fails or is dropped while pending, the file's state is unknown and the handle is poisoned: later
/// writes and syncs fail with `Poisoned`. Callers must not retry, because the kernel may have marked the page clean and a second
/// sync would return `Ok` for lost data. For this reason a writer must be owned by a task that only a crash can cancel.
///
/// At most one handle appends to a file at a time.
#[expect(
    clippy::len_without_is_empty,
    reason = "`len` is a fallible disk call; callers check for emptiness themselves"
)]
pub trait File: Send + Sync + 'static {
    /// Reads up to `length` bytes at `offset`; fewer only where the file ends.
    fn read_at(&self, offset: u64, length: usize) -> impl Future<Output = Result<Bytes, DiskError>> + Send;
    /// Appends the chunks in order and returns the offset of the first byte.
    fn append(&self, chunks: Vec<Bytes>) -> impl Future<Output = Result<u64, DiskError>> + Send;
    /// Bytes in the file.
    fn len(&self) -> impl Future<Output = Result<u64, DiskError>> + Send;
    /// Truncates the file to `length` bytes. A length beyond the end fails with `InputOutput`, without changing the file or
    /// poisoning the handle.
    fn truncate(&self, length: u64) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Makes what was appended or truncated before this call durable.
    fn sync(&self) -> impl Future<Output = Result<(), DiskError>> + Send;
    /// Hints that the file will grow to `length` bytes, so that syncs need not record its length until then. The disk may extend the
    /// file with zeros, which `len`, reads and later handles see. This handle's appends overwrite them, and `truncate` removes them.
    fn preallocate(&self, _length: u64) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }
    /// Hints that these bytes will be synced later and are unlikely to be read, so that writing them out can start now. It makes
    /// nothing durable, and a failed write is reported by the next `sync`.
    fn start_writeback(&self, _range: Range<u64>) {}
    /// Returns a prefix of what `read_at` would, as far as it is available without waiting for the device. The prefix may be empty.
    /// This is for speculative reads, so errors are left for `read_at` to report.
    fn read_if_cached(&self, _offset: u64, _length: usize) -> Bytes {
        Bytes::new()
    }
}
