//! Data directory ownership. The engine locks a directory before reading its data, and never modifies a foreign one.
//!
//! ```text
//!   missing            create it, sync its parent, continue as for an empty one
//!   empty, or partly   LOCK ─▶ sync the parent ─▶ write STORMGLASS.tmp, sync, rename to STORMGLASS, sync the directory
//!     initialized
//!   has a marker       LOCK ─▶ check the marker
//!   anything else      NotOurs, naming the first foreign file
//! ```
//!
//! The marker is the last step of initialization and the first file read, so a crash during initialization leaves a directory
//! that counts as empty.

use std::path::{Path, PathBuf};

use bytes::Bytes;

use crate::erased::{AnyDisk, AnyLock};
use crate::error::Error;
use crate::format::marker;
use crate::world::{Access, Directory, Disk, DiskError, DiskErrorKind, File};

const LOCK: &str = "LOCK";
const MARKER: &str = "STORMGLASS";
const MARKER_TEMPORARY: &str = "STORMGLASS.tmp";

/// At most this many bytes of a marker are read; no valid marker is longer.
const MARKER_BYTES_MAX: usize = 4096;

/// Locks `directory` until the returned lock is dropped. A directory without a marker is initialized if `create` is set and
/// it contains no foreign files.
pub(super) async fn claim(disk: &AnyDisk, directory: &Path, create: bool) -> Result<AnyLock, Error> {
    let missing = || Error::Missing { directory: directory.to_path_buf() };
    match disk.list(directory).await {
        // Check before locking, which would leave a LOCK file in a foreign directory.
        Ok(entries) if !has_marker(&entries) => {
            check_nothing_foreign(directory, &entries)?;
            if !create {
                return Err(missing());
            }
        }
        Ok(_) => {}
        Err(error) if error.kind != DiskErrorKind::NotFound => return Err(error.into()),
        Err(_) if !create => return Err(missing()),
        Err(_) => match disk.create_dir(directory).await {
            Err(error) if error.kind != DiskErrorKind::AlreadyExists => return Err(error.into()),
            _ => {}
        },
    }
    let lock = match disk.lock(&directory.join(LOCK)).await {
        Err(error) if error.kind == DiskErrorKind::Locked => {
            return Err(Error::InUse { directory: directory.to_path_buf() });
        }
        other => other?,
    };
    // Check again under the lock.
    let entries = disk.list(directory).await?;
    if has_marker(&entries) {
        check_marker(disk, &directory.join(MARKER)).await?;
    } else {
        check_nothing_foreign(directory, &entries)?;
        make_marker(disk, directory, &entries).await?;
    }
    Ok(lock)
}

fn has_marker(entries: &Directory) -> bool {
    entries.iter().any(|entry| entry.name == MARKER)
}

fn check_nothing_foreign(directory: &Path, entries: &Directory) -> Result<(), Error> {
    match entries.iter().find(|entry| entry.name != LOCK && entry.name != MARKER_TEMPORARY) {
        None => Ok(()),
        Some(entry) => Err(Error::NotOurs { directory: directory.to_path_buf(), file: entry.name.clone() }),
    }
}

async fn make_marker(disk: &AnyDisk, directory: &Path, entries: &Directory) -> Result<(), DiskError> {
    if let Some(parent) = parent(directory) {
        disk.sync_dir(&parent).await?;
    }
    let temporary = directory.join(MARKER_TEMPORARY);
    if entries.iter().any(|entry| entry.name == MARKER_TEMPORARY) {
        disk.remove(&temporary).await?;
        // Make the removal durable before reusing the name. Otherwise a power loss could preserve only the rename.
        disk.sync_dir(directory).await?;
    }
    let file = disk.create(&temporary).await?;
    file.append(vec![Bytes::from(marker::encode(marker::FORMAT_VERSION))]).await?;
    file.sync().await?;
    disk.rename(&temporary, &directory.join(MARKER)).await?;
    disk.sync_dir(directory).await
}

/// Checks, without touching anything, that `directory` is a data directory.
pub(crate) async fn check(disk: &AnyDisk, directory: &Path) -> Result<(), Error> {
    let missing = || Error::Missing { directory: directory.to_path_buf() };
    let entries = disk.list(directory).await.map_err(|error| match error.kind {
        DiskErrorKind::NotFound => missing(),
        _ => error.into(),
    })?;
    if has_marker(&entries) {
        return check_marker(disk, &directory.join(MARKER)).await.map(|_version| ());
    }
    check_nothing_foreign(directory, &entries)?;
    Err(missing())
}

/// Writes the marker into an otherwise complete data directory.
pub(super) async fn mark(disk: &AnyDisk, directory: &Path) -> Result<(), Error> {
    let entries = disk.list(directory).await?;
    Ok(make_marker(disk, directory, &entries).await?)
}

/// Upgrades the marker to the current format version, once all other files use it.
pub(super) async fn finish(disk: &AnyDisk, directory: &Path) -> Result<(), Error> {
    if check_marker(disk, &directory.join(MARKER)).await? < marker::FORMAT_VERSION {
        let entries = disk.list(directory).await?;
        make_marker(disk, directory, &entries).await?;
    }
    Ok(())
}

/// Validates the marker and returns its format version.
async fn check_marker(disk: &AnyDisk, path: &Path) -> Result<u32, Error> {
    let content = disk.open(path, Access::Read).await?.read_at(0, MARKER_BYTES_MAX).await?;
    match marker::decode(&content) {
        Ok(version @ 1..=marker::FORMAT_VERSION) => Ok(version),
        Ok(found) => Err(Error::NewerFormat { path: path.to_path_buf(), found, supported: marker::FORMAT_VERSION }),
        Err(marker::Damaged) => Err(Error::MarkerDamaged { path: path.to_path_buf() }),
    }
}

/// The parent directory; `None` for a root.
fn parent(directory: &Path) -> Option<PathBuf> {
    let parent = directory.parent()?;
    Some(if parent.as_os_str().is_empty() { PathBuf::from(".") } else { parent.to_path_buf() })
}
