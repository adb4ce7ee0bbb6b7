//! The user's directory, which a test only reads.
//!
//! Both commands run in copies, but a script can still name the original. Such a check is stopped by `Checker::probe`. Anything
//! that gets past that is detected afterwards, and the original contents are saved.

use std::path::PathBuf;

use crate::error::Error;
use crate::out::temporary;
use crate::tree::{Entry, Tree};

/// The number of paths that fit on strace's command line with room to spare.
const GUARDED_MAX: usize = 2_000;

pub(crate) struct Original {
    /// Canonical.
    pub(crate) path: PathBuf,
    /// The contents at the start of the test.
    pub(crate) tree: Tree,
}

impl Original {
    pub(crate) fn read(path: PathBuf) -> Result<Self, Error> {
        Ok(Self { tree: Tree::read(&path)?, path })
    }

    /// The paths that a check must not access, shallowest first. A symbolic link may lead to a file that it may access.
    pub(crate) fn guarded(&self) -> Vec<PathBuf> {
        let entries = self.tree.entries.iter().filter(|(_, entry)| !matches!(entry, Entry::Symlink(_)));
        let mut paths: Vec<PathBuf> = entries.map(|(path, _)| self.path.join(path)).collect();
        paths.push(self.path.clone());
        paths.sort_by_cached_key(|path| path.components().count());
        paths.truncate(GUARDED_MAX);
        paths
    }

    /// Fails if something wrote to the directory. It is not restored, since the writer may be a live program.
    pub(crate) fn require_unchanged(&self) -> Result<(), Error> {
        let changed = match Tree::read(&self.path) {
            Ok(now) => self.tree.differences(&now).next().map(|path| self.path.join(path)),
            Err(_) => Some(self.path.clone()),
        };
        let Some(changed) = changed else { return Ok(()) };
        let saved = temporary("storm-original-")?.keep();
        self.tree.write(&saved)?;
        Err(Error::DirectoryChanged { changed, saved })
    }
}
