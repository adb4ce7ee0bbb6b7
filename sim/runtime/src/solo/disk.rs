//! A solo process's disk: the simulated file system without latencies, counters or trace.
//!
//! ```text
//!   first poll: the call takes effect      next poll: it completes
//!   first poll: the sync starts            `sync_turns` polls later: it is durable and completes
//! ```
//!
//! In between, other tasks run and power may fail. A call that is dropped in between has still taken effect.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bytes::Bytes;
use stormglass_world::{Access, Directory, Disk, DiskError, DiskErrorKind, File, Space};

use super::{Files, lock, turns};
use crate::disk::file::WriteGuard;
use crate::disk::file_system::{FileSystem, Inode};

/// The disk of a solo process.
#[derive(Debug, Clone)]
pub struct SoloDisk {
    files: Files,
    sync_turns: u64,
}

/// Applies a call immediately and yields once before completing.
async fn call<T>(
    files: &Files,
    operation: &'static str,
    path: &Path,
    act: impl FnOnce(&mut FileSystem) -> Result<T, DiskErrorKind>,
) -> Result<T, DiskError> {
    let result = act(&mut lock(files));
    turns(1).await;
    result.map_err(|kind| DiskError::new(kind, operation, path))
}

/// A pending sync, which completes when dropped.
struct Sync<'a> {
    files: &'a Files,
    number: u64,
}

impl Drop for Sync<'_> {
    fn drop(&mut self) {
        lock(self.files).complete_sync(self.number);
    }
}

async fn sync(
    files: &Files,
    sync_turns: u64,
    operation: &'static str,
    path: &Path,
    begin: impl FnOnce(&mut FileSystem) -> Result<u64, DiskErrorKind>,
) -> Result<(), DiskError> {
    let begun = begin(&mut lock(files));
    let begun = begun.map(|number| Sync { files, number });
    turns(sync_turns).await;
    begun.map(drop).map_err(|kind| DiskError::new(kind, operation, path))
}

impl SoloDisk {
    pub(super) fn new(files: &Files, sync_turns: u64) -> Self {
        Self { files: Arc::clone(files), sync_turns }
    }

    fn file(&self, inode: Inode, path: &Path, access: Access) -> SoloFile {
        let (path, poisoned) = (path.to_path_buf(), AtomicBool::new(false));
        SoloFile { files: Arc::clone(&self.files), sync_turns: self.sync_turns, inode, path, access, poisoned }
    }
}

impl Disk for SoloDisk {
    type File = SoloFile;
    type Lock = SoloLock;

    async fn create(&self, path: &Path) -> Result<SoloFile, DiskError> {
        call(&self.files, "create", path, |files| Ok(self.file(files.create(path)?, path, Access::Append))).await
    }

    async fn open(&self, path: &Path, access: Access) -> Result<SoloFile, DiskError> {
        call(&self.files, "open", path, |files| Ok(self.file(files.open(path)?, path, access))).await
    }

    async fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        call(&self.files, "rename", from, |files| files.rename(from, to)).await
    }

    async fn link(&self, existing: &Path, link: &Path) -> Result<(), DiskError> {
        call(&self.files, "link", existing, |files| files.link(existing, link)).await
    }

    async fn overwrite(&self, path: &Path) -> Result<(), DiskError> {
        call(&self.files, "overwrite", path, |files| files.rewrite(path)).await
    }

    async fn remove(&self, path: &Path) -> Result<(), DiskError> {
        call(&self.files, "remove", path, |files| files.remove(path)).await
    }

    async fn create_dir(&self, path: &Path) -> Result<(), DiskError> {
        call(&self.files, "create_dir", path, |files| files.create_dir(path)).await
    }

    async fn list(&self, path: &Path) -> Result<Directory, DiskError> {
        call(&self.files, "list", path, |files| files.list(path)).await
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        sync(&self.files, self.sync_turns, "sync_dir", path, |files| files.begin_sync_dir(path)).await
    }

    async fn space(&self, path: &Path) -> Result<Space, DiskError> {
        call(&self.files, "space", path, |files| {
            files.find(path)?;
            Ok(Space { total_bytes: files.settings.quota_bytes, available_bytes: files.available_bytes() })
        })
        .await
    }

    async fn lock(&self, path: &Path) -> Result<SoloLock, DiskError> {
        call(&self.files, "lock", path, |files| {
            let (inode, number) = files.lock(path)?;
            Ok(SoloLock { files: Arc::clone(&self.files), inode, number })
        })
        .await
    }
}

/// A held lock.
#[derive(Debug)]
pub struct SoloLock {
    files: Files,
    inode: Inode,
    number: u64,
}

impl Drop for SoloLock {
    fn drop(&mut self) {
        lock(&self.files).unlock(self.inode, self.number);
    }
}

/// An open file.
#[derive(Debug)]
pub struct SoloFile {
    files: Files,
    sync_turns: u64,
    inode: Inode,
    path: PathBuf,
    access: Access,
    poisoned: AtomicBool,
}

impl SoloFile {
    /// Performs a write and poisons the handle unless it succeeds.
    async fn write<T>(
        &self,
        operation: &'static str,
        write: impl Future<Output = Result<T, DiskError>>,
    ) -> Result<T, DiskError> {
        let refused = |kind| DiskError::new(kind, operation, &self.path);
        let guard = WriteGuard::begin(self.access, &self.poisoned).map_err(refused)?;
        guard.finish(write.await)
    }
}

impl File for SoloFile {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        call(&self.files, "read", &self.path, |files| files.read(self.inode, offset, length)).await
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        self.write("append", call(&self.files, "append", &self.path, |files| files.append(self.inode, &chunks))).await
    }

    async fn len(&self) -> Result<u64, DiskError> {
        call(&self.files, "length", &self.path, |files| Ok(files.content(self.inode)?.bytes().len() as u64)).await
    }

    async fn truncate(&self, length: u64) -> Result<(), DiskError> {
        let cut = call(&self.files, "truncate", &self.path, |files| files.truncate(self.inode, length));
        // A rejected truncation changes nothing and does not poison the handle.
        match self.write("truncate", cut).await? {
            true => Ok(()),
            false => Err(DiskError::new(DiskErrorKind::InputOutput, "truncate", &self.path)),
        }
    }

    async fn sync(&self) -> Result<(), DiskError> {
        let sync = sync(&self.files, self.sync_turns, "sync", &self.path, |files| files.begin_sync(self.inode));
        self.write("sync", sync).await
    }
}

impl Drop for SoloFile {
    fn drop(&mut self) {
        lock(&self.files).close(self.inode);
    }
}
