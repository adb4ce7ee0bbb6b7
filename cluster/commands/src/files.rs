//! The permissions and owners of the files that commands create in data, backup and certificate directories.
//!
//! A service runs as a user of its own, and its administrator as root. Files that root leaves behind would stop the service.

use std::os::unix::fs::{MetadataExt as _, lchown};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use rustix::fs::Mode;
use rustix::process::{geteuid, umask};

use crate::output::say;

/// The mode of a file that holds rows or keys.
pub(crate) const PRIVATE: u32 = 0o600;

/// Deeper than any layout of data or backups.
const DEPTH_MAX: usize = 6;

/// Makes the files that this process creates private. As in PostgreSQL, the group keeps what it may do in a directory that is in use.
pub(crate) fn keep_private(directory: &Path) {
    let is_in_use = fs::read_dir(directory)
        .is_ok_and(|mut entries| entries.any(|it| it.is_ok_and(|it| it.file_name() != "lost+found")));
    let shared = fs::metadata(directory).ok().filter(|_| is_in_use).map_or(0, |found| found.mode() & 0o070);
    let private = Mode::from_bits_truncate((0o077 & !shared) as _);
    umask(umask(private) | private);
}

/// Makes the files that this process creates private, wherever they are.
pub(crate) fn make_private() {
    let private = Mode::from_bits_truncate(0o077);
    umask(umask(private) | private);
}

/// When it is dropped, gives what root has created in some directories to their owners.
pub(crate) struct Owners(Vec<Owned>);

struct Owned {
    /// The directory, or the first missing one on its path.
    top: PathBuf,
    user: u32,
    group: u32,
    /// Older files are not this process's, and keep their owner.
    since: SystemTime,
}

impl Owners {
    /// A directory that does not exist yet gets the owner of its parent. This does nothing unless the process is root's.
    pub(crate) fn of<'p>(directories: impl IntoIterator<Item = &'p Path>) -> Self {
        // File times are coarser than the clock.
        let since = SystemTime::now() - Duration::from_secs(2);
        let owned = |directory: &Path| {
            let directory = std::path::absolute(directory).ok()?;
            let existing = directory.ancestors().find(|path| path.exists())?;
            let top = directory.ancestors().take_while(|path| *path != existing).last().unwrap_or(existing);
            let found = existing.metadata().ok().filter(|found| found.uid() != 0)?;
            Some(Owned { top: top.to_path_buf(), user: found.uid(), group: found.gid(), since })
        };
        Self(directories.into_iter().filter(|_| geteuid().is_root()).filter_map(owned).collect())
    }
}

impl Owned {
    /// Leaves out links, which could lead to the files of others.
    fn give(&self, path: &Path, depth: usize) -> io::Result<()> {
        let found = match fs::symlink_metadata(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            found => found?,
        };
        if found.is_dir() && depth < DEPTH_MAX {
            fs::read_dir(path)?.try_for_each(|entry| self.give(&entry?.path(), depth + 1))?;
        }
        let is_table = path.extension().is_some_and(|extension| extension == "sst");
        let is_own = found.is_dir() || (found.is_file() && (found.nlink() == 1 || is_table));
        if found.uid() == 0 && is_own && found.created().or_else(|_| found.modified())? >= self.since {
            lchown(path, Some(self.user), Some(self.group))?;
        }
        Ok(())
    }
}

impl Drop for Owners {
    fn drop(&mut self) {
        for owned in &self.0 {
            let top = owned.top.canonicalize().unwrap_or_else(|_| owned.top.clone());
            if let Err(error) = owned.give(&top, 0) {
                say(&format!(
                    "stormglass: warning: cannot give {} to its owner, user {}: {error}",
                    top.display(),
                    owned.user
                ));
            }
        }
    }
}
