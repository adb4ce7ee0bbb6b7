//! Creates and lists directories.
//!
//! A listing has a random order, as on a real file system.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use stormglass_harness::world::{Disk as _, World as _};

use super::{FileType, Metadata, absolute, disk, io_error, metadata};
use crate::current::Process;

/// Creates a directory in an existing one.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    disk()?.create_dir(&absolute(path)?).await.map_err(io_error)
}

/// Creates a directory, and those above it that are missing.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    // The empty path is accepted.
    let path = absolute(Path::new(".").join(path))?;
    let mut directory = PathBuf::new();
    for component in path.components() {
        directory.push(component);
        match metadata(&directory).await {
            Ok(found) if found.is_dir() => continue,
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        match create_dir(&directory).await {
            // Another task was faster.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && metadata(&directory).await?.is_dir() => {}
            created => created?,
        }
    }
    Ok(())
}

/// Lists a directory.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let (path, world) = (path.as_ref().to_path_buf(), Process::current()?.world.clone());
    let listed = world.disk().list(&absolute(&path)?).await.map_err(io_error)?;
    let mut entries: Vec<DirEntry> = listed.into_iter().map(|entry| DirEntry(path.join(entry.name))).collect();
    world.rng("listing").shuffle(&mut entries);
    Ok(ReadDir(entries))
}

/// The entries of a directory.
#[derive(Debug)]
pub struct ReadDir(Vec<DirEntry>);

impl ReadDir {
    /// The next entry; `None` after the last.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop())
    }
}

/// One entry of a directory.
#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    /// The directory's path, joined with the name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// Its name.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_os_string()
    }

    /// What it refers to.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        metadata(&self.0).await
    }

    /// Its kind.
    pub async fn file_type(&self) -> io::Result<FileType> {
        metadata(&self.0).await
    }
}
