//! A file system in memory, which ends with its process.
//! Every call completes on its first poll, so no handle is ever poisoned.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Access, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, File, Space};
use tokio::sync::OwnedMutexGuard;

/// Only the process's memory limits the files.
const SPACE_BYTES: u64 = 1 << 40;

#[derive(Clone, Default)]
pub(super) struct MemoryDisk(Arc<Mutex<Tree>>);

/// Every path but the root.
#[derive(Default)]
struct Tree(BTreeMap<PathBuf, Entry>);

#[derive(Clone)]
enum Entry {
    Directory,
    File(Arc<Content>),
}

#[derive(Default)]
struct Content {
    bytes: Mutex<Vec<u8>>,
    lock: Arc<tokio::sync::Mutex<()>>,
}

pub(super) struct MemoryFile {
    content: Arc<Content>,
    path: PathBuf,
    access: Access,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Tree {
    /// `None` if the name is free in an existing directory.
    fn find(&self, path: &Path) -> Result<Option<&Entry>, DiskErrorKind> {
        let Some(parent) = path.parent() else { return Ok(Some(&Entry::Directory)) };
        self.check_directory(parent).map(|()| self.0.get(path))
    }

    fn check_directory(&self, path: &Path) -> Result<(), DiskErrorKind> {
        match self.find(path)?.ok_or(DiskErrorKind::NotFound)? {
            Entry::Directory => Ok(()),
            Entry::File(_) => Err(DiskErrorKind::NotADirectory),
        }
    }

    fn file(&self, path: &Path) -> Result<Arc<Content>, DiskErrorKind> {
        match self.find(path)?.ok_or(DiskErrorKind::NotFound)? {
            Entry::Directory => Err(DiskErrorKind::IsADirectory),
            Entry::File(content) => Ok(content.clone()),
        }
    }

    fn add(&mut self, path: &Path, entry: Entry) -> Result<(), DiskErrorKind> {
        if self.find(path)?.is_some() {
            return Err(DiskErrorKind::AlreadyExists);
        }
        self.0.insert(path.to_path_buf(), entry);
        Ok(())
    }
}

impl MemoryDisk {
    fn with<T>(
        &self,
        operation: &'static str,
        path: &Path,
        action: impl FnOnce(&mut Tree) -> Result<T, DiskErrorKind>,
    ) -> Result<T, DiskError> {
        action(&mut locked(&self.0)).map_err(|kind| DiskError::new(kind, operation, path))
    }
}

impl Disk for MemoryDisk {
    type File = MemoryFile;
    type Lock = OwnedMutexGuard<()>;

    async fn create(&self, path: &Path) -> Result<MemoryFile, DiskError> {
        let content = Arc::<Content>::default();
        self.with("create", path, |tree| tree.add(path, Entry::File(content.clone())))?;
        Ok(MemoryFile { content, path: path.to_path_buf(), access: Access::Append })
    }

    async fn open(&self, path: &Path, access: Access) -> Result<MemoryFile, DiskError> {
        Ok(MemoryFile { content: self.with("open", path, |tree| tree.file(path))?, path: path.to_path_buf(), access })
    }

    async fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        self.with("rename", from, |tree| {
            let content = tree.file(from)?;
            if matches!(tree.find(to)?, Some(Entry::Directory)) {
                return Err(DiskErrorKind::IsADirectory);
            }
            tree.0.remove(from);
            tree.0.insert(to.to_path_buf(), Entry::File(content));
            Ok(())
        })
    }

    async fn link(&self, existing: &Path, link: &Path) -> Result<(), DiskError> {
        self.with("link", existing, |tree| tree.add(link, Entry::File(tree.file(existing)?)))
    }

    async fn remove(&self, path: &Path) -> Result<(), DiskError> {
        self.with("remove", path, |tree| tree.file(path).map(|_| drop(tree.0.remove(path))))
    }

    async fn create_dir(&self, path: &Path) -> Result<(), DiskError> {
        self.with("create_dir", path, |tree| tree.add(path, Entry::Directory))
    }

    async fn list(&self, path: &Path) -> Result<Directory, DiskError> {
        let describe = |(path, entry): (&PathBuf, &Entry)| {
            let (kind, length_bytes) = match entry {
                Entry::Directory => (EntryKind::Directory, 0),
                Entry::File(content) => (EntryKind::File, locked(&content.bytes).len() as u64),
            };
            Some(DirectoryEntry { name: path.file_name()?.to_str()?.to_string(), kind, length_bytes })
        };
        self.with("list", path, |tree| {
            tree.check_directory(path)?;
            Ok(tree.0.iter().filter(|(child, _)| child.parent() == Some(path)).filter_map(describe).collect())
        })
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        self.with("sync_dir", path, |tree| tree.check_directory(path))
    }

    async fn space(&self, _: &Path) -> Result<Space, DiskError> {
        Ok(Space { total_bytes: SPACE_BYTES, available_bytes: SPACE_BYTES })
    }

    async fn lock(&self, path: &Path) -> Result<Self::Lock, DiskError> {
        self.with("lock", path, |tree| {
            if tree.find(path)?.is_none() {
                tree.add(path, Entry::File(Arc::default()))?;
            }
            tree.file(path)?.lock.clone().try_lock_owned().map_err(|_| DiskErrorKind::Locked)
        })
    }
}

impl MemoryFile {
    fn writable(&self, operation: &'static str) -> Result<MutexGuard<'_, Vec<u8>>, DiskError> {
        match self.access {
            Access::Read => Err(DiskError::new(DiskErrorKind::ReadOnly, operation, &self.path)),
            Access::Append => Ok(locked(&self.content.bytes)),
        }
    }
}

impl File for MemoryFile {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        Ok(self.read_if_cached(offset, length))
    }

    fn read_if_cached(&self, offset: u64, length: usize) -> Bytes {
        let bytes = locked(&self.content.bytes);
        let rest = usize::try_from(offset).ok().and_then(|offset| bytes.get(offset..)).unwrap_or_default();
        Bytes::copy_from_slice(&rest[..length.min(rest.len())])
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        let mut bytes = self.writable("append")?;
        let offset = bytes.len() as u64;
        chunks.iter().for_each(|chunk| bytes.extend_from_slice(chunk));
        Ok(offset)
    }

    async fn len(&self) -> Result<u64, DiskError> {
        Ok(locked(&self.content.bytes).len() as u64)
    }

    async fn truncate(&self, length: u64) -> Result<(), DiskError> {
        let mut bytes = self.writable("truncate")?;
        if length > bytes.len() as u64 {
            return Err(DiskError::new(DiskErrorKind::InputOutput, "truncate", &self.path));
        }
        bytes.truncate(length as usize);
        Ok(())
    }

    async fn sync(&self) -> Result<(), DiskError> {
        self.writable("sync").map(drop)
    }
}
