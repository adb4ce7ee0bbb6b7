//! The simulated disk: one in-memory file system per machine, which can lose unsynced data.
//!
//! ```text
//!   call ──▶ takes effect in the page cache, in call order ──▶ latency elapses ──▶ completes
//!            (first poll)                                       │
//!                                                               ├─ killed here: an append may be partial
//!                                                               └─ power lost here: the whole write is unsynced
//!   sync ──▶ captures the contents at call time ──▶ latency elapses ──▶ exactly those are durable; completes
//! ```
//!
//! Writes to one file complete in call order; all other calls overlap. Every call, even a failing one, takes at least a
//! microsecond, so a crash or another task can interleave at every call. Dropping a call after its first poll neither cancels
//! nor undoes it.
//!
//! See `faults` and `rules` for runtime faults, `image` for post-crash states, and `backup` for disk replacement.
//! `blocking` has the files of code that is not async.

mod backup;
mod blocking;
pub(super) mod content;
mod contents;
mod control;
mod durability;
mod faults;
pub(super) mod file;
pub(super) mod file_system;
mod ghosts;
mod image;
mod operation;
pub(super) mod positional;
mod rules;
mod settings;

use std::future::Future;
use std::path::Path;
use std::sync::Arc;

use stormglass_world::{Access, Directory, Disk, DiskError, DiskErrorKind, FileBirth, Space};

pub use self::backup::DiskCopy;
pub use self::blocking::BlockingFile;
pub use self::contents::FileContents;
pub use self::control::DiskControl;
pub use self::file::SimulatedFile;
use self::file_system::{FileSystem, Inode};
pub use self::ghosts::Auditor;
pub use self::image::{Boundary, DiskImage, Fate, Survivor};
use self::operation::{Call, Class, path_hash};
pub use self::rules::{DiskFault, DiskRule, DiskRuleId};
pub use self::settings::{Casualties, DiskSettings, PowerLoss, Survival};
use super::state::Identity;

/// A process's view of its machine's disk.
#[derive(Debug, Clone)]
pub struct SimulatedDisk {
    identity: Arc<Identity>,
}

impl SimulatedDisk {
    pub(super) fn new(identity: Arc<Identity>) -> Self {
        Self { identity }
    }

    /// Performs a metadata operation. `other` is its second path, if any.
    async fn metadata<T>(
        &self,
        operation: &'static str,
        path: &Path,
        other: Option<&Path>,
        act: impl FnOnce(&mut FileSystem) -> Result<T, DiskErrorKind>,
    ) -> Result<T, DiskError> {
        let second = other.map_or(0, path_hash);
        let call = Call { identity: &self.identity, operation, path, other };
        call.perform(|call, state| {
            let files = call.files(state);
            let result = files.admit(operation).and_then(|()| act(files));
            call.begun(state, Class::Metadata, None, result, [second, 0])
        })
        .await
    }

    fn file(&self, inode: Inode, path: &Path, access: Access) -> SimulatedFile {
        SimulatedFile::new(&self.identity, inode, path, access)
    }
}

impl Disk for SimulatedDisk {
    type File = SimulatedFile;
    type Lock = SimulatedLock;

    fn create(&self, path: &Path) -> impl Future<Output = Result<SimulatedFile, DiskError>> + Send {
        self.metadata("create", path, None, |files| Ok(self.file(files.create(path)?, path, Access::Append)))
    }

    fn open(&self, path: &Path, access: Access) -> impl Future<Output = Result<SimulatedFile, DiskError>> + Send {
        self.metadata("open", path, None, move |files| Ok(self.file(files.open(path)?, path, access)))
    }

    fn rename(&self, from: &Path, to: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.metadata("rename", from, Some(to), |files| files.rename(from, to))
    }

    fn link(&self, existing: &Path, link: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.metadata("link", existing, Some(link), |files| files.link(existing, link))
    }

    fn overwrite(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.metadata("overwrite", path, None, |files| files.rewrite(path))
    }

    fn remove(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.metadata("remove", path, None, |files| files.remove(path))
    }

    fn create_dir(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.metadata("create_dir", path, None, |files| files.create_dir(path))
    }

    fn list(&self, path: &Path) -> impl Future<Output = Result<Directory, DiskError>> + Send {
        self.metadata("list", path, None, |files| files.list(path))
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        let call = Call { identity: &self.identity, operation: "sync_dir", path, other: None };
        let begin = |files: &mut FileSystem| files.admit("sync_dir").and_then(|()| files.begin_sync_dir(path));
        call.perform(|call, state| call.begin_sync(state, None, begin)).await
    }

    fn space(&self, path: &Path) -> impl Future<Output = Result<Space, DiskError>> + Send {
        self.metadata("space", path, None, |files| {
            files.find(path)?;
            Ok(Space { total_bytes: files.settings.quota_bytes, available_bytes: files.available_bytes() })
        })
    }

    fn birth(&self, path: &Path) -> impl Future<Output = Result<Option<FileBirth>, DiskError>> + Send {
        self.metadata("inspect", path, None, |files| {
            let Inode(inode) = files.find(path)?;
            Ok(Some(FileBirth { id: files.times_copied << 48 | inode, is_backdated: false }))
        })
    }

    fn lock(&self, path: &Path) -> impl Future<Output = Result<SimulatedLock, DiskError>> + Send {
        self.metadata("lock", path, None, |files| {
            let (inode, lock) = files.lock(path)?;
            Ok(SimulatedLock { identity: Arc::clone(&self.identity), inode, lock })
        })
    }
}

/// A held lock.
#[derive(Debug)]
pub struct SimulatedLock {
    identity: Arc<Identity>,
    inode: Inode,
    lock: u64,
}

impl Drop for SimulatedLock {
    fn drop(&mut self) {
        // A dead process's locks were released when it died. The lock number prevents releasing another holder's lock.
        let mut state = self.identity.shared.lock();
        if state.is_alive(self.identity.process) {
            state.seat_mut(self.identity.seat).files.unlock(self.inode, self.lock);
        }
    }
}
