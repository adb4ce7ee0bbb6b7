//! The type-erased disk.
//!
//! Its operations take paths and are rare. Reads, appends and syncs are those of [`AnyFile`].

use std::path::Path;
use std::sync::Arc;

use super::future::{map, pause, run_to_pause};
use super::{AnyFile, BoxFuture, downcast};
use crate::{Access, Directory, Disk, DiskError, FileBirth, Space};

/// Makes a call now, and returns its future. That future borrows the disk and the paths for the shortest of their lifetimes, which a
/// return type cannot name, so it is kept in an `async` block.
macro_rules! call_now {
    ($call:expr) => {
        run_to_pause(async move {
            let future = $call;
            pause().await;
            future.await
        })
    };
}

/// A lock on an [`AnyDisk`], released on drop.
pub struct AnyLock(#[expect(dead_code, reason = "it acts by being dropped")] Box<dyn Send + Sync>);

/// A [`Disk`] of any type.
#[derive(Clone)]
pub struct AnyDisk(Arc<dyn DynDisk>);

impl AnyDisk {
    /// Erases the type of `disk`.
    pub fn new(disk: impl Disk) -> Self {
        match downcast::<Self>(&disk) {
            Some(erased) => erased.clone(),
            None => Self(Arc::new(disk)),
        }
    }
}

impl Disk for AnyDisk {
    type File = AnyFile;
    type Lock = AnyLock;

    fn create(&self, path: &Path) -> impl Future<Output = Result<AnyFile, DiskError>> + Send {
        call_now!(self.0.create(path))
    }

    fn open(&self, path: &Path, access: Access) -> impl Future<Output = Result<AnyFile, DiskError>> + Send {
        call_now!(self.0.open(path, access))
    }

    fn rename(&self, from: &Path, to: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.rename(from, to))
    }

    fn link(&self, existing: &Path, link: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.link(existing, link))
    }

    fn overwrite(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.overwrite(path))
    }

    fn remove(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.remove(path))
    }

    fn create_dir(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.create_dir(path))
    }

    fn list(&self, path: &Path) -> impl Future<Output = Result<Directory, DiskError>> + Send {
        call_now!(self.0.list(path))
    }

    fn sync_dir(&self, path: &Path) -> impl Future<Output = Result<(), DiskError>> + Send {
        call_now!(self.0.sync_dir(path))
    }

    fn space(&self, path: &Path) -> impl Future<Output = Result<Space, DiskError>> + Send {
        call_now!(self.0.space(path))
    }

    fn lock(&self, path: &Path) -> impl Future<Output = Result<AnyLock, DiskError>> + Send {
        call_now!(self.0.lock(path))
    }

    fn birth(&self, path: &Path) -> impl Future<Output = Result<Option<FileBirth>, DiskError>> + Send {
        call_now!(self.0.birth(path))
    }

    #[inline]
    fn open_files_most(&self) -> Option<usize> {
        self.0.open_files_most()
    }
}

/// The dyn-compatible form of [`Disk`].
trait DynDisk: Send + Sync {
    fn create<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<AnyFile, DiskError>>;
    fn open<'a>(&'a self, path: &'a Path, access: Access) -> BoxFuture<'a, Result<AnyFile, DiskError>>;
    fn rename<'a>(&'a self, from: &'a Path, to: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn link<'a>(&'a self, existing: &'a Path, link: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn overwrite<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn remove<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn create_dir<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn list<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Directory, DiskError>>;
    fn sync_dir<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>>;
    fn space<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Space, DiskError>>;
    fn lock<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<AnyLock, DiskError>>;
    fn birth<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Option<FileBirth>, DiskError>>;
    fn open_files_most(&self) -> Option<usize>;
}

impl<D: Disk> DynDisk for D {
    fn create<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<AnyFile, DiskError>> {
        map(Disk::create(self, path), |result| result.map(AnyFile::new))
    }

    fn open<'a>(&'a self, path: &'a Path, access: Access) -> BoxFuture<'a, Result<AnyFile, DiskError>> {
        map(Disk::open(self, path, access), |result| result.map(AnyFile::new))
    }

    fn rename<'a>(&'a self, from: &'a Path, to: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::rename(self, from, to))
    }

    fn link<'a>(&'a self, existing: &'a Path, link: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::link(self, existing, link))
    }

    fn overwrite<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::overwrite(self, path))
    }

    fn remove<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::remove(self, path))
    }

    fn create_dir<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::create_dir(self, path))
    }

    fn list<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Directory, DiskError>> {
        Box::pin(Disk::list(self, path))
    }

    fn sync_dir<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DiskError>> {
        Box::pin(Disk::sync_dir(self, path))
    }

    fn space<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Space, DiskError>> {
        Box::pin(Disk::space(self, path))
    }

    fn lock<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<AnyLock, DiskError>> {
        map(Disk::lock(self, path), |result| result.map(|lock| AnyLock(Box::new(lock))))
    }

    fn birth<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<Option<FileBirth>, DiskError>> {
        Box::pin(Disk::birth(self, path))
    }

    fn open_files_most(&self) -> Option<usize> {
        Disk::open_files_most(self)
    }
}
