//! The contents of a directory, in memory: names, bytes, permission bits, owners and links.
//!
//! Timestamps, extended attributes, sockets, FIFOs and devices are not part of a tree.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::Xxh3;

use crate::content::Content;
use crate::error::Error;
use crate::limits;
use crate::owners::{self, Owner};

/// The mode bits that are modelled.
pub(crate) const PERMISSIONS: u32 = 0o777;

/// The target of a symbolic link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LinkTarget {
    Verbatim(PathBuf),
    /// An absolute path into the directory, without its prefix. In a copy it points into the copy.
    Internal(PathBuf),
}

impl LinkTarget {
    pub(crate) fn new(target: &Path, root: &Path) -> Self {
        target.strip_prefix(root).map_or_else(|_| Self::Verbatim(target.into()), |rest| Self::Internal(rest.into()))
    }

    pub(crate) fn below(&self, root: &Path) -> PathBuf {
        match self {
            Self::Verbatim(target) => target.clone(),
            Self::Internal(rest) => root.components().chain(rest.components()).collect(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Entry {
    Directory {
        mode: u32,
    },
    File {
        mode: u32,
        bytes: Content,
    },
    Symlink(LinkTarget),
    /// Another name of the file at this path, which sorts earlier.
    HardLink(PathBuf),
}

/// The contents of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tree {
    /// The mode of the directory itself.
    pub(crate) mode: u32,
    /// By relative path. A directory sorts before its contents.
    pub(crate) entries: BTreeMap<PathBuf, Entry>,
    /// The owners other than this process. The directory itself has the empty path.
    pub(crate) owners: BTreeMap<PathBuf, Owner>,
}

impl Default for Tree {
    fn default() -> Self {
        Self { mode: 0o755, entries: BTreeMap::new(), owners: BTreeMap::new() }
    }
}

impl Tree {
    /// Reads a directory, given by its canonical path. Symbolic links are not followed.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error, or if the directory exceeds the [`limits`].
    pub fn read(root: &Path) -> Result<Self, Error> {
        let (mut tree, mut first_names, mut bytes_total) = (Self::default(), BTreeMap::new(), 0_usize);
        let own = root.metadata().map_err(Error::io(root))?;
        tree.mode = own.mode() & PERMISSIONS;
        tree.owners.extend(owners::foreign(&own).map(|owner| (PathBuf::new(), owner)));
        for (path, metadata) in list(root)? {
            let (full, mode) = (root.join(&path), metadata.mode() & PERMISSIONS);
            let entry = if metadata.is_dir() {
                Entry::Directory { mode }
            } else if metadata.is_symlink() {
                Entry::Symlink(LinkTarget::new(&fs::read_link(&full).map_err(Error::io(&full))?, root))
            } else if !metadata.is_file() {
                continue;
            } else if let Some(first) = first_names.get(&(metadata.dev(), metadata.ino())) {
                Entry::HardLink(PathBuf::clone(first))
            } else {
                let length = usize::try_from(metadata.len()).unwrap_or(usize::MAX);
                limits::length(length)?;
                let most_bytes = limits::DATA_BYTES - bytes_total;
                let loaded = File::open(&full).and_then(|file| Content::load(&file, length, most_bytes));
                let bytes = loaded.map_err(Error::io(&full))?;
                bytes_total = bytes.as_ref().map_or(usize::MAX, |bytes| bytes_total + bytes.data_bytes());
                limits::data("the directory", bytes_total)?;
                first_names.insert((metadata.dev(), metadata.ino()), path.clone());
                Entry::File { mode, bytes: bytes.unwrap_or_default() }
            };
            tree.owners.extend(owners::foreign(&metadata).map(|owner| (path.clone(), owner)));
            tree.entries.insert(path, entry);
        }
        Ok(tree)
    }

    /// Writes the tree into `root`, which must be empty or missing.
    ///
    /// # Errors
    ///
    /// Fails on an I/O error.
    pub fn write(&self, root: &Path) -> Result<(), Error> {
        fs::create_dir_all(root).map_err(Error::io(root))?;
        for (path, entry) in &self.entries {
            let path = root.join(path);
            let written = match entry {
                Entry::Directory { .. } => fs::create_dir(&path),
                Entry::File { bytes, .. } => File::create(&path).and_then(|file| bytes.store(&file)),
                Entry::Symlink(target) => symlink(target.below(root), &path),
                Entry::HardLink(first) => fs::hard_link(root.join(first), &path),
            };
            written.map_err(Error::io(&path))?;
        }
        for (path, (user, group)) in &self.owners {
            let path = root.join(path);
            lchown(&path, Some(*user), Some(*group)).map_err(Error::io(&path))?;
        }
        // Contents first, because a directory's mode may forbid access to them.
        for (path, entry) in self.entries.iter().rev() {
            if let Entry::Directory { mode } | Entry::File { mode, .. } = entry {
                let path = root.join(path);
                fs::set_permissions(&path, Permissions::from_mode(*mode)).map_err(Error::io(&path))?;
            }
        }
        fs::set_permissions(root, Permissions::from_mode(self.mode)).map_err(Error::io(root))
    }

    /// All relative paths, in order.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        self.entries.keys().map(PathBuf::as_path)
    }

    /// The contents of the regular file at a relative path, unless it is longer than [`limits::DATA_BYTES`].
    pub fn file(&self, path: impl AsRef<Path>) -> Option<&[u8]> {
        match self.entries.get(path.as_ref())? {
            Entry::File { bytes, .. } => (bytes.len() <= limits::DATA_BYTES).then(|| bytes.contiguous()),
            Entry::HardLink(first) => self.file(first),
            Entry::Directory { .. } | Entry::Symlink(_) => None,
        }
    }

    /// The paths at which two trees differ, other than in their owners.
    pub fn differences<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Path> {
        let root = (self.mode != other.mode).then_some(Path::new("."));
        let added = other.paths().filter(|path| !self.entries.contains_key(*path));
        self.paths().filter(|path| self.entries.get(*path) != other.entries.get(*path)).chain(added).chain(root)
    }

    /// A hash of everything in the tree but its owners.
    pub fn hash(&self) -> u128 {
        let mut hasher = Xxh3::with_seed(u64::from(self.mode));
        for (path, entry) in &self.entries {
            let (kind, mode, content): (u8, u32, &[u8]) = match entry {
                Entry::Directory { mode } => (0, *mode, &[]),
                Entry::File { mode, bytes } => {
                    bytes.hash(&mut hasher);
                    (1, *mode, &[])
                }
                Entry::Symlink(LinkTarget::Verbatim(target)) => (2, 0, target.as_os_str().as_bytes()),
                Entry::Symlink(LinkTarget::Internal(target)) => (3, 0, target.as_os_str().as_bytes()),
                Entry::HardLink(first) => (4, 0, first.as_os_str().as_bytes()),
            };
            for field in [path.as_os_str().as_bytes(), &[kind], &mode.to_le_bytes(), content] {
                hasher.update(&field.len().to_le_bytes());
                hasher.update(field);
            }
        }
        hasher.digest128()
    }
}

/// The metadata of everything below `root`, by relative path.
fn list(root: &Path) -> Result<BTreeMap<PathBuf, fs::Metadata>, Error> {
    let (mut found, mut directories) = (BTreeMap::new(), vec![PathBuf::new()]);
    while let Some(directory) = directories.pop() {
        let full = root.join(&directory);
        for entry in fs::read_dir(&full).map_err(Error::io(&full))? {
            let entry = entry.map_err(Error::io(&full))?;
            let (path, metadata) = (directory.join(entry.file_name()), entry.metadata().map_err(Error::io(&full))?);
            if metadata.is_dir() {
                directories.push(path.clone());
            }
            found.insert(path, metadata);
            if found.len() > limits::ENTRIES {
                return Err(Error::TooLarge { what: "the directory", limit: limits::ENTRIES, unit: "entries" });
            }
        }
    }
    Ok(found)
}

/// Removes a directory if it exists, even if it has read-only subdirectories. Symbolic links are not followed.
pub(crate) fn remove(root: &Path) -> Result<(), Error> {
    if fs::remove_dir_all(root).is_ok() {
        return Ok(());
    }
    let Ok(metadata) = fs::symlink_metadata(root) else { return Ok(()) };
    if !metadata.is_dir() {
        return fs::remove_file(root).map_err(Error::io(root));
    }
    let mut directories = vec![root.to_path_buf()];
    while let Some(directory) = directories.pop() {
        fs::set_permissions(&directory, Permissions::from_mode(0o700)).map_err(Error::io(&directory))?;
        let entries = fs::read_dir(&directory).map_err(Error::io(&directory))?.flatten();
        let below = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        directories.extend(below.map(|entry| entry.path()));
    }
    fs::remove_dir_all(root).map_err(Error::io(root))
}
