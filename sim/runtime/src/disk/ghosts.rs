//! What invariants may know about a disk: which files are durable, and values that the code keeps beside a directory.
//!
//! A disk is sound until a fault changes or loses data that it reported as synced. From then on it supports no claim about durability.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use stormglass_world::observer::Ghost;

use super::file_system::{FileSystem, Inode, ROOT, Thing};
use super::image::DiskImage;
use super::settings::DiskSettings;
use crate::predicate::FileOperation;

/// Examines a directory right after a call has changed it: the call, the directory's ghost value, and a way to get the disk's image.
/// Returns the invariant that is violated, and how.
pub type Auditor = Arc<
    dyn Fn(FileOperation, &Path, Ghost, &dyn Fn() -> DiskImage) -> Result<(), (&'static str, String)> + Send + Sync,
>;

#[derive(Debug, Default)]
pub(super) struct Ghosts {
    of_directories: BTreeMap<PathBuf, Ghost>,
    is_damaged: bool,
}

impl Ghosts {
    /// The disk has other contents now.
    pub(super) fn forget(&mut self) {
        self.of_directories.clear();
    }

    pub(super) fn note_settings(&mut self, settings: &DiskSettings) {
        if settings.sync_lies || settings.sync_lies_of.is_some() || settings.sync_dir_lies {
            self.note_damage();
        }
    }

    pub(super) fn note_damage(&mut self) {
        self.is_damaged = true;
        self.forget();
    }
}

impl FileSystem {
    pub(crate) fn is_sound(&self) -> bool {
        !self.ghosts.is_damaged
    }

    /// A directory's ghost value, created if it has none; `None` if the disk is damaged.
    pub(crate) fn ghost(&mut self, directory: &Path, create: fn() -> Ghost) -> Option<Ghost> {
        let is_sound = self.is_sound();
        is_sound.then(|| self.ghosts.of_directories.entry(directory.to_path_buf()).or_insert_with(create).clone())
    }

    pub(super) fn forget_ghost(&mut self, directory: &Path) {
        self.ghosts.of_directories.remove(directory);
    }

    /// The directory with a ghost value that `path` is, or lies in.
    pub(super) fn ghost_around<'p>(&self, path: &'p Path) -> Option<(&'p Path, Ghost)> {
        let with_ghost = |folder| Some((folder, self.ghosts.of_directories.get::<Path>(folder)?.clone()));
        path.ancestors().take(2).find_map(with_ghost).filter(|(folder, _)| self.is_anchored(folder))
    }

    /// Whether no power loss can change the file, its name or the name of its directory. The names further up are not the concern of
    /// the code that writes the file: a restore syncs them only when it is complete.
    pub(crate) fn is_durable(&self, path: &Path) -> bool {
        let Some((inode, are_durable)) = self.names_of(path) else { return false };
        are_durable.iter().rev().take(2).all(|is_durable| *is_durable)
            && self.content(inode).is_ok_and(|content| content.image().is_durable())
    }

    /// Whether a power loss leaves the parent of `directory` where it is.
    fn is_anchored(&self, directory: &Path) -> bool {
        self.names_of(directory).is_some_and(|(_, are_durable)| are_durable.iter().rev().skip(1).all(|it| *it))
    }

    /// What `path` leads to, and for each name on the way whether it is synced.
    fn names_of(&self, path: &Path) -> Option<(Inode, Vec<bool>)> {
        let mut at = ROOT;
        let mut are_durable = Vec::new();
        for component in path.components() {
            let Component::Normal(name) = component else { continue };
            let Thing::Folder { now, durable } = &self.things[&at] else { return None };
            at = *now.get(name.to_str()?)?;
            are_durable.push(durable.get(name.to_str()?) == Some(&at));
        }
        Some((at, are_durable))
    }
}
