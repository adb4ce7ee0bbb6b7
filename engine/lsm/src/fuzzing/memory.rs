//! In-memory files for the decoders that read from a disk. Every future completes on its first poll.
//!
//! ```text
//!   Memory   path ─▶ bytes          supports open and list; other operations fail
//!   Content  bytes                  read, and appended to while a sample is built
//! ```

use std::future::Future;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use parking_lot::Mutex;

use crate::world::{Access, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, File, Space};

/// Polls a future that must be ready immediately.
pub(super) fn now<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(done) => done,
        Poll::Pending => unreachable!("in-memory files never block"),
    }
}

/// A read-only directory.
#[derive(Debug, Clone, Default)]
pub(super) struct Memory(Vec<(PathBuf, Bytes)>);

/// One file.
#[derive(Debug, Clone, Default)]
pub(super) struct Content(Arc<Mutex<Bytes>>);

impl Memory {
    /// Adds a file.
    pub(super) fn with(mut self, path: impl Into<PathBuf>, content: impl Into<Bytes>) -> Self {
        self.0.push((path.into(), content.into()));
        self
    }
}

impl Content {
    pub(super) fn of(bytes: Bytes) -> Self {
        Self(Arc::new(Mutex::new(bytes)))
    }

    pub(super) fn bytes(&self) -> Bytes {
        self.0.lock().clone()
    }
}

fn refused(operation: &'static str, path: &Path) -> DiskError {
    DiskError::new(DiskErrorKind::ReadOnly, operation, path)
}

impl Disk for Memory {
    type File = Content;
    type Lock = ();

    async fn create(&self, path: &Path) -> Result<Content, DiskError> {
        Err(refused("create", path))
    }

    async fn open(&self, path: &Path, _access: Access) -> Result<Content, DiskError> {
        let found = self.0.iter().find(|(name, _)| name == path);
        let missing = || DiskError::new(DiskErrorKind::NotFound, "open", path);
        found.map(|(_, bytes)| Content::of(bytes.clone())).ok_or_else(missing)
    }

    async fn rename(&self, from: &Path, _to: &Path) -> Result<(), DiskError> {
        Err(refused("rename", from))
    }

    async fn link(&self, existing: &Path, _link: &Path) -> Result<(), DiskError> {
        Err(refused("link", existing))
    }

    async fn remove(&self, path: &Path) -> Result<(), DiskError> {
        Err(refused("remove", path))
    }

    async fn create_dir(&self, path: &Path) -> Result<(), DiskError> {
        Err(refused("create_dir", path))
    }

    async fn list(&self, path: &Path) -> Result<Directory, DiskError> {
        if self.0.iter().any(|(name, _)| name == path) {
            return Err(DiskError::new(DiskErrorKind::NotADirectory, "list", path));
        }
        let entry = |(path, bytes): &(PathBuf, Bytes)| DirectoryEntry {
            name: path.file_name().unwrap_or_default().to_string_lossy().into_owned(),
            kind: EntryKind::File,
            length_bytes: bytes.len() as u64,
        };
        Ok(self.0.iter().map(entry).collect())
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        Err(refused("sync_dir", path))
    }

    async fn space(&self, path: &Path) -> Result<Space, DiskError> {
        Err(refused("space", path))
    }

    async fn lock(&self, path: &Path) -> Result<(), DiskError> {
        Err(refused("lock", path))
    }
}

impl File for Content {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        let bytes = self.bytes();
        let begin = usize::try_from(offset).unwrap_or(usize::MAX).min(bytes.len());
        let end = begin.saturating_add(length).min(bytes.len());
        Ok(bytes.slice(begin..end))
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        let before = self.bytes();
        let after = [std::slice::from_ref(&before), &chunks[..]].concat().concat();
        *self.0.lock() = Bytes::from(after);
        Ok(before.len() as u64)
    }

    async fn len(&self) -> Result<u64, DiskError> {
        Ok(self.bytes().len() as u64)
    }

    async fn truncate(&self, _length: u64) -> Result<(), DiskError> {
        Err(refused("truncate", Path::new("memory")))
    }

    async fn sync(&self) -> Result<(), DiskError> {
        Ok(())
    }
}
