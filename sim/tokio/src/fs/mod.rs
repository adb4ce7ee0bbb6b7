//! Look-alikes of `tokio::fs`, on the node's simulated disk. The current directory is its root.
//!
//! A power loss may undo or tear whatever was not synced. That includes names: after creating, renaming or removing a file, open its
//! directory and call `sync_all`.

mod directory;
mod file;

use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};

use stormglass_harness::runtime::SimulatedDisk;
use stormglass_harness::world::{Access, Disk as _, DiskError, DiskErrorKind, World as _, probe};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

pub use self::directory::{DirEntry, ReadDir, create_dir, create_dir_all, read_dir};
pub use self::file::{File, OpenOptions};
use crate::current::Process;
use crate::unsupported;

fn disk() -> io::Result<SimulatedDisk> {
    Ok(Process::current()?.world.disk().clone())
}

/// The path from the root, without `.` and `..`.
fn absolute(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    if path.as_ref().as_os_str().is_empty() {
        return Err(ErrorKind::NotFound.into());
    }
    let mut absolute = PathBuf::from("/");
    for component in path.as_ref().components() {
        match component {
            Component::Normal(name) => absolute.push(name),
            Component::ParentDir => _ = absolute.pop(),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    Ok(absolute)
}

fn io_error(error: DiskError) -> io::Error {
    let kind = match error.kind {
        DiskErrorKind::NotFound => ErrorKind::NotFound,
        DiskErrorKind::AlreadyExists => ErrorKind::AlreadyExists,
        DiskErrorKind::IsADirectory => ErrorKind::IsADirectory,
        DiskErrorKind::NotADirectory => ErrorKind::NotADirectory,
        DiskErrorKind::PermissionDenied => ErrorKind::PermissionDenied,
        DiskErrorKind::NoSpace => ErrorKind::StorageFull,
        DiskErrorKind::ReadOnly => ErrorKind::ReadOnlyFilesystem,
        _ => ErrorKind::Other,
    };
    io::Error::new(kind, error)
}

/// What a path refers to. Times and permissions are not simulated.
#[derive(Debug, Clone, Copy)]
pub struct Metadata {
    /// `None` for a directory.
    length: Option<u64>,
}

/// It answers the same questions.
pub type FileType = Metadata;

impl Metadata {
    /// The length of a file, or 0.
    #[expect(clippy::len_without_is_empty, reason = "it mirrors `std::fs::Metadata`")]
    pub fn len(&self) -> u64 {
        self.length.unwrap_or(0)
    }

    /// Whether it is a file.
    pub fn is_file(&self) -> bool {
        self.length.is_some()
    }

    /// Whether it is a directory.
    pub fn is_dir(&self) -> bool {
        self.length.is_none()
    }

    /// Never: symbolic links are not simulated.
    pub fn is_symlink(&self) -> bool {
        false
    }

    /// Its kind.
    pub fn file_type(&self) -> FileType {
        *self
    }
}

/// What a path refers to.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    match disk()?.open(&absolute(path)?, Access::Read).await {
        Ok(file) => Ok(Metadata { length: Some(file.positional().cached_length()) }),
        Err(error) if error.kind == DiskErrorKind::IsADirectory => Ok(Metadata { length: None }),
        Err(error) => Err(io_error(error)),
    }
}

/// Whether a path refers to anything.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// The absolute form of an existing path.
pub async fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let path = absolute(path)?;
    metadata(&path).await.map(|_| path)
}

/// A file's contents.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut file = File::open(path).await?;
    let mut bytes = Vec::with_capacity(file.metadata().await?.len() as usize);
    file.read_to_end(&mut bytes).await?;
    Ok(bytes)
}

/// A file's contents, which must be UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Creates or truncates a file, and writes it. It does not sync.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let mut file = File::create(path).await?;
    file.write_all(contents.as_ref()).await?;
    file.flush().await
}

/// Copies a file, and returns its length.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let bytes = read(from).await?;
    write(to, &bytes).await.map(|()| bytes.len() as u64)
}

/// Renames a file, and replaces `to` if it exists.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    probe("a file is renamed");
    let (from, to) = (absolute(from)?, absolute(to)?);
    match disk()?.rename(&from, &to).await {
        Err(error) if error.kind == DiskErrorKind::IsADirectory && metadata(&from).await?.is_dir() => {
            Err(unsupported("renaming a directory"))
        }
        renamed => renamed.map_err(io_error),
    }
}

/// Gives a file another name.
pub async fn hard_link(existing: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    disk()?.link(&absolute(existing)?, &absolute(link)?).await.map_err(io_error)
}

/// Removes a name of a file.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    probe("a file is removed");
    disk()?.remove(&absolute(path)?).await.map_err(io_error)
}

/// Fails with `Unsupported`.
pub async fn remove_dir(_: impl AsRef<Path>) -> io::Result<()> {
    Err(unsupported("removing a directory"))
}

/// Fails with `Unsupported`.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    remove_dir(path).await
}

/// Fails with `Unsupported`.
pub async fn symlink(_: impl AsRef<Path>, _: impl AsRef<Path>) -> io::Result<()> {
    Err(unsupported("a symbolic link"))
}
