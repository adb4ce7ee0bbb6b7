//! A writable stand-in for a data directory that cannot be written, such as a mounted snapshot.
//!
//! ```text
//!   table-N.sst                      a symbolic link: tables are immutable, and make up nearly all of the data
//!   WAL, manifest, CURRENT, marker   copies, which opening recovers and flushes
//! ```
//!
//! It lives in the system's temporary folder, and needs about twice the size of the WAL.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::Path;

use tempfile::TempDir;

use super::backup::METADATA_FOLDER;
use crate::error::Failed;

/// Engine files that hold no data.
const OMITTED: [&str; 3] = ["LOCK", "RESERVE", "PROBE"];

/// Removed when it is dropped.
pub(super) struct Overlay {
    folder: TempDir,
    /// Keeps a node with write access from opening the original.
    _lock: Option<File>,
}

impl Overlay {
    /// An overlay of `directory` if it is a data directory that this process cannot write.
    pub(super) fn if_read_only(directory: &Path) -> Result<Option<Self>, Failed> {
        let is_writable = |path: &Path| {
            let access = rustix::fs::access(path, rustix::fs::Access::WRITE_OK);
            !matches!(access, Err(rustix::io::Errno::ACCESS | rustix::io::Errno::ROFS | rustix::io::Errno::PERM))
        };
        if (is_writable(directory) && is_writable(&directory.join("LOCK"))) || !directory.join("STORMGLASS").is_file() {
            return Ok(None);
        }
        let failed = |error| {
            let directory = directory.display();
            let temporary = std::env::temp_dir();
            Failed::environment(format!("cannot stage the read-only {directory} in {}: {error}", temporary.display()))
        };
        let lock = match File::open(directory.join("LOCK")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            opened => Some(opened.map_err(failed)?),
        };
        match lock.as_ref().map(File::try_lock_shared) {
            Some(Err(TryLockError::WouldBlock)) => {
                return Err(engine::Error::InUse { directory: directory.into() }.into());
            }
            Some(Err(TryLockError::Error(error))) => return Err(failed(error)),
            _ => {}
        }
        let folder = tempfile::Builder::new().prefix("stormglass-").tempdir().map_err(failed)?;
        directory.canonicalize().and_then(|directory| mirror(&directory, folder.path())).map_err(failed)?;
        Ok(Some(Self { folder, _lock: lock }))
    }

    pub(super) fn path(&self) -> &Path {
        self.folder.path()
    }
}

fn mirror(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let (name, path) = entry.map(|entry| (entry.file_name(), entry.path()))?;
        let target = to.join(&name);
        if name == METADATA_FOLDER && path.is_dir() {
            fs::create_dir(&target)?;
            mirror(&path, &target)?;
        } else if path.extension().is_some_and(|extension| extension == "sst") {
            std::os::unix::fs::symlink(&path, &target)?;
        } else if path.is_file() && !OMITTED.iter().any(|omitted| name == *omitted) {
            // `fs::copy` would keep the read-only permissions.
            io::copy(&mut File::open(&path)?, &mut File::create_new(&target)?)?;
        }
    }
    Ok(())
}
