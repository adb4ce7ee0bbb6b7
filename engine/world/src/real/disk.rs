//! Directory operations on the real file system.
//!
//! Any of these system calls may block on the device, so each runs on an I/O thread (tokio's blocking pool, about 8 microseconds per
//! call). They are rare, because files are long-lived. Reads and appends use the fast paths in `file.rs`.
//!
//! ```text
//!   create     open(O_CREAT | O_EXCL)          link      lstat, then link
//!   open       open, then fstat                 remove    unlink
//!   rename     lstat, then rename               list      readdir, stat each, ordered
//!   sync_dir   open(O_DIRECTORY), fsync         lock      open(O_CREAT), flock(LOCK_EX | LOCK_NB)
//!   overwrite  open, pread and pwrite, fdatasync
//! ```
//!
//! A flock belongs to the open file, so it also excludes a second holder in the same process, and it is released however the process
//! exits. A forked child shares the lock until it calls exec, which can briefly delay a release. On old kernels the lock does not
//! exclude other NFS clients.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module wraps the real file system")]

use std::os::unix::fs::{FileExt, MetadataExt as _};
use std::path::Path;
use std::{fs, io};

use rustix::fs::{FlockOperation, OFlags};
use rustix::process::{Resource, getrlimit};
use tokio::runtime::Handle;

use super::file::RealFile;
use super::io_thread::on_io_thread;
use crate::{Access, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, FileBirth, Space};

/// How much of a file is overwritten at a time.
const OVERWRITE_BYTES: usize = 1 << 20;

/// Cap on one engine's open files, regardless of the process limit.
const OPEN_FILES_MOST: u64 = 65_536;

/// The real file system, with the I/O threads of one tokio runtime.
#[derive(Debug, Clone)]
pub struct RealDisk {
    threads: Handle,
}

/// A flock on an open file, released on drop.
#[derive(Debug)]
pub struct RealLock {
    _file: fs::File,
}

impl RealDisk {
    pub(super) fn new(threads: Handle) -> Self {
        Self { threads }
    }

    /// Runs one system call, or a few, on an I/O thread.
    async fn call<T, F>(&self, operation: &'static str, path: &Path, call: F) -> Result<T, DiskError>
    where
        T: Send + 'static,
        F: FnOnce(&Path) -> io::Result<T> + Send + 'static,
    {
        let owned = path.to_path_buf();
        let result = on_io_thread(&self.threads, move || call(&owned)).await;
        result.map_err(|error| DiskError::from_io(&error, operation, path))
    }
}

fn overwrite(path: &Path) -> io::Result<()> {
    let file = fs::OpenOptions::new().read(true).write(true).open(path)?;
    let length = file.metadata()?.len();
    let mut buffer = vec![0; OVERWRITE_BYTES];
    for offset in (0..length).step_by(OVERWRITE_BYTES) {
        let piece = &mut buffer[..(length - offset).min(OVERWRITE_BYTES as u64) as usize];
        file.read_exact_at(piece, offset)?;
        file.write_all_at(piece, offset)?;
    }
    // A file system that finds no space may report that only now.
    file.sync_data()
}

impl Disk for RealDisk {
    type File = RealFile;
    type Lock = RealLock;

    async fn create(&self, path: &Path) -> Result<RealFile, DiskError> {
        let create = |path: &Path| fs::OpenOptions::new().read(true).write(true).create_new(true).open(path);
        let file = self.call("create", path, create).await?;
        Ok(RealFile::new(file, path, Access::Append, 0, self.threads.clone()))
    }

    async fn open(&self, path: &Path, access: Access) -> Result<RealFile, DiskError> {
        let open = move |path: &Path| {
            let file = fs::OpenOptions::new().read(true).write(access == Access::Append).open(path)?;
            let metadata = file.metadata()?;
            // Opening a directory for reading succeeds; only a read would fail.
            if metadata.is_dir() {
                return Err(io::ErrorKind::IsADirectory.into());
            }
            Ok((file, metadata.len()))
        };
        let (file, length_bytes) = self.call("open", path, open).await?;
        Ok(RealFile::new(file, path, access, length_bytes, self.threads.clone()))
    }

    async fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        let target = to.to_path_buf();
        let rename = move |from: &Path| {
            refuse_folder(from)?;
            fs::rename(from, target)
        };
        let renamed = self.call("rename", from, rename).await;
        renamed.map_err(|error| DiskError { detail: format!("to {}: {}", to.display(), error.detail), ..error })
    }

    async fn link(&self, existing: &Path, link: &Path) -> Result<(), DiskError> {
        let source = existing.to_path_buf();
        let make_link = move |link: &Path| {
            refuse_folder(&source)?;
            fs::hard_link(source, link)
        };
        let linked = self.call("link", link, make_link).await;
        linked.map_err(|error| DiskError { detail: format!("to {}: {}", existing.display(), error.detail), ..error })
    }

    async fn overwrite(&self, path: &Path) -> Result<(), DiskError> {
        self.call("overwrite", path, overwrite).await
    }

    async fn remove(&self, path: &Path) -> Result<(), DiskError> {
        self.call("remove", path, |path| fs::remove_file(path)).await
    }

    async fn create_dir(&self, path: &Path) -> Result<(), DiskError> {
        self.call("create folder", path, |path| fs::create_dir(path)).await
    }

    async fn list(&self, path: &Path) -> Result<Directory, DiskError> {
        self.call("list", path, list).await
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        let sync = |path: &Path| {
            let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
            let folder = rustix::fs::open(path, flags, rustix::fs::Mode::empty())?;
            fs::File::from(folder).sync_all()
        };
        self.call("sync folder", path, sync).await
    }

    async fn space(&self, path: &Path) -> Result<Space, DiskError> {
        let space = |path: &Path| {
            let system = rustix::fs::statvfs(path)?;
            Ok(Space {
                total_bytes: system.f_blocks.saturating_mul(system.f_frsize),
                available_bytes: system.f_bavail.saturating_mul(system.f_frsize),
            })
        };
        self.call("measure space", path, space).await
    }

    async fn lock(&self, path: &Path) -> Result<RealLock, DiskError> {
        let lock = |path: &Path| {
            let file = fs::OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
            match rustix::fs::flock(&file, FlockOperation::NonBlockingLockExclusive) {
                Ok(()) => Ok(Some(RealLock { _file: file })),
                Err(rustix::io::Errno::WOULDBLOCK) => Ok(None),
                Err(error) => Err(error.into()),
            }
        };
        let held = self.call("lock", path, lock).await?;
        held.ok_or_else(|| DiskError::new(DiskErrorKind::Locked, "lock", path))
    }

    /// A copy may get the inode number of a removed original, and some file systems renumber at each mount. So the number serves only
    /// where there is no time of creation.
    async fn birth(&self, path: &Path) -> Result<Option<FileBirth>, DiskError> {
        let birth = |path: &Path| {
            let found = fs::metadata(path)?;
            let Ok(created) = found.created() else {
                return Ok(FileBirth { id: found.ino(), is_backdated: false });
            };
            let id = created.duration_since(std::time::UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64);
            // After the clock has stepped back, the time of the last change is before the creation too.
            let is_changed_since =
                i128::from(found.ctime()) * 1_000_000_000 + i128::from(found.ctime_nsec()) >= id.into();
            Ok(FileBirth { id, is_backdated: found.modified()? < created && is_changed_since })
        };
        self.call("inspect", path, birth).await.map(Some)
    }

    /// A quarter of the process's descriptor limit; the rest is for sockets, logs and other engines.
    fn open_files_most(&self) -> Option<usize> {
        let allowed = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        usize::try_from((allowed / 4).min(OPEN_FILES_MOST)).ok()
    }
}

/// Without this check the OS would rename a directory, and report a link to one as a permission error.
fn refuse_folder(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path)?.is_dir() {
        true => Err(io::ErrorKind::IsADirectory.into()),
        false => Ok(()),
    }
}

/// Lists a directory, skipping entries that are removed concurrently.
fn list(path: &Path) -> io::Result<Directory> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        let metadata = match fs::metadata(path.join(&name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            metadata => metadata?,
        };
        let kind = if metadata.is_dir() { EntryKind::Directory } else { EntryKind::File };
        let length_bytes = if metadata.is_dir() { 0 } else { metadata.len() };
        entries.push(DirectoryEntry { name, kind, length_bytes });
    }
    entries.sort_unstable_by(|left, right| left.name.cmp(&right.name));
    Ok(entries)
}
