//! File system durability: what survives a process kill or a power loss.
//!
//! ```text
//!   changes  [ link x ] [ rename x ▶ y ] [ unlink z ] ...
//!                 a power loss keeps or loses each independently; a rename is atomic: old name or new, never neither
//!   bytes    see `content`
//! ```
//!
//! `sync_dir` makes the directory's earlier changes durable, in order. A rename across directories couples them: syncing either
//! syncs both, like one transaction of a journalling file system. A sync has no effect if its process dies before it completes.

use std::collections::BTreeSet;
use std::path::Path;

use stormglass_world::DiskErrorKind;

use super::content::View;
use super::file_system::{FileSystem, Inode, Names, ROOT, Thing};
use super::rules::Synced;
use super::settings::{PowerLoss, Survival};
use crate::predicate::FileOperation;

/// An unsynced directory change.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) sequence: u64,
    pub(super) kind: ChangeKind,
}

#[derive(Debug, Clone)]
pub(super) enum ChangeKind {
    Link { folder: Inode, name: String, inode: Inode },
    Unlink { folder: Inode, name: String, inode: Inode },
    Rename { from_folder: Inode, from_name: String, to_folder: Inode, to_name: String, inode: Inode },
}

impl ChangeKind {
    fn folders(&self) -> (Inode, Inode) {
        match self {
            Self::Link { folder, .. } | Self::Unlink { folder, .. } => (*folder, *folder),
            Self::Rename { from_folder, to_folder, .. } => (*from_folder, *to_folder),
        }
    }

    /// The directory entry that this change removes, if it refers to `inode`.
    pub(super) fn unlinked(&self, inode: Inode) -> Option<(Inode, &str)> {
        match self {
            Self::Unlink { folder, name, inode: of } if *of == inode => Some((*folder, name)),
            _ => None,
        }
    }

    fn inode(&self) -> Inode {
        match self {
            Self::Link { inode, .. } | Self::Unlink { inode, .. } | Self::Rename { inode, .. } => *inode,
        }
    }
}

/// A sync under way.
#[derive(Debug)]
pub(super) enum PendingSync {
    File {
        inode: Inode,
        view: View,
    },
    /// Covers the directory's changes with sequence numbers below `before`.
    Folder {
        folder: Inode,
        before: u64,
    },
    /// Reports success without making anything durable.
    Lie,
}

impl FileSystem {
    /// Starts a sync of the file's current contents. Returns its number for [`FileSystem::complete_sync`].
    pub(crate) fn begin_sync(&mut self, inode: Inode) -> Result<u64, DiskErrorKind> {
        let view = self.content(inode)?.view();
        let unsynced = self.content(inode)?.unsynced();
        if self.settings.read_only && !unsynced.is_empty() {
            self.content_mut(inode)?.doom(unsynced.clone());
            self.check_mounted_for_writing()?;
        }
        let ruled = self.sync_under_rules(inode);
        if let Some(error) = self.sync_error().or((ruled == Synced::Failed).then_some(DiskErrorKind::InputOutput)) {
            self.content_mut(inode)?.doom(unsynced);
            return Err(error);
        }
        let sync = self.number();
        let lies_of =
            |prefix: &str| self.path_of(inode, false).rsplit('/').next().is_some_and(|name| name.starts_with(prefix));
        let lies =
            self.settings.sync_lies || self.settings.sync_lies_of.is_some_and(lies_of) || ruled == Synced::Nothing;
        self.syncs.insert(sync, if lies { PendingSync::Lie } else { PendingSync::File { inode, view } });
        Ok(sync)
    }

    /// Starts a sync of the directory's current entries.
    pub(crate) fn begin_sync_dir(&mut self, path: &Path) -> Result<u64, DiskErrorKind> {
        let folder = self.find(path)?;
        self.names(folder)?;
        let sync = self.number();
        let lies = self.settings.sync_dir_lies || self.struck(FileOperation::SyncDir, folder).is_some();
        self.syncs.insert(sync, if lies { PendingSync::Lie } else { PendingSync::Folder { folder, before: sync } });
        Ok(sync)
    }

    /// Makes the data covered by a sync durable. Does nothing and returns false if its process has died.
    pub(crate) fn complete_sync(&mut self, sync: u64) -> bool {
        match self.syncs.remove(&sync) {
            Some(PendingSync::File { inode, view }) => {
                if let Ok(content) = self.content_mut(inode) {
                    content.make_durable(view, sync);
                    self.boundary("sync", Some(inode), 0..0);
                }
            }
            Some(PendingSync::Folder { folder, before }) => {
                self.make_names_durable(folder, before);
                self.boundary("sync_dir", Some(folder), 0..0);
            }
            Some(PendingSync::Lie) => {}
            None => return false,
        }
        true
    }

    fn make_names_durable(&mut self, folder: Inode, before: u64) {
        // The transitive closure of directories coupled to this one by renames.
        let mut folders = BTreeSet::from([folder]);
        loop {
            let known = folders.len();
            for change in self.changes.iter().filter(|change| change.sequence < before) {
                let (one, other) = change.kind.folders();
                if folders.contains(&one) || folders.contains(&other) {
                    folders.extend([one, other]);
                }
            }
            if folders.len() == known {
                break;
            }
        }
        let covered = |change: &mut Change| change.sequence < before && folders.contains(&change.kind.folders().0);
        let changes: Vec<Change> = self.changes.extract_if(.., covered).collect();
        let mut freed = false;
        for change in changes {
            freed |= !matches!(change.kind, ChangeKind::Link { .. });
            self.apply(&change.kind);
        }
        if freed {
            self.drop_forsaken();
        }
    }

    fn durable_names(&mut self, folder: Inode) -> Option<&mut Names> {
        match self.things.get_mut(&folder) {
            Some(Thing::Folder { durable, .. }) => Some(durable),
            _ => None,
        }
    }

    /// Makes a directory change durable.
    pub(super) fn apply(&mut self, change: &ChangeKind) {
        let (removed, added) = match change {
            ChangeKind::Link { folder, name, inode } => (None, Some((*folder, name, *inode))),
            ChangeKind::Unlink { folder, name, inode } => (Some((*folder, name, *inode)), None),
            ChangeKind::Rename { from_folder, from_name, to_folder, to_name, inode } => {
                (Some((*from_folder, from_name, *inode)), Some((*to_folder, to_name, *inode)))
            }
        };
        if let Some((folder, name, inode)) = removed
            && let Some(names) = self.durable_names(folder)
            && names.get(name) == Some(&inode)
        {
            names.remove(name);
        }
        if let Some((folder, name, inode)) = added
            && let Some(names) = self.durable_names(folder)
        {
            names.insert(name.clone(), inode);
        }
    }

    /// Handles a process kill. The page cache survives; pending appends may be partial.
    pub(crate) fn process_died(&mut self, now_micros: u64) {
        self.syncs.clear();
        self.locks.clear();
        self.open.clear();
        for thing in self.things.values_mut() {
            if let Thing::File(content) = thing {
                content.process_died(now_micros, &mut self.rng);
            }
        }
        self.collect_garbage();
        self.boundary("kill", None, 0..0);
    }

    /// Handles a power loss: files and directories revert to what reached the medium.
    pub(crate) fn power_loss(&mut self, survival: Survival) -> PowerLoss {
        let mut report = PowerLoss::default();
        for change in std::mem::take(&mut self.changes) {
            let kept = match survival {
                Survival::Random => self.rng.chance(1, 2),
                Survival::Nothing => false,
                Survival::Everything => true,
            };
            if kept {
                report.names_kept += 1;
                self.apply(&change.kind);
            } else {
                report.names_lost += 1;
            }
        }
        for thing in self.things.values_mut() {
            match thing {
                Thing::File(content) => content.power_loss(survival, &mut self.rng, &mut report),
                Thing::Folder { now, durable } => now.clone_from(durable),
            }
        }
        self.collect_garbage();
        report
    }

    /// The number of bytes that a power loss could lose.
    pub(crate) fn bytes_unsynced(&self) -> u64 {
        let contents = self.things.values().filter_map(|thing| match thing {
            Thing::File(content) => Some(content.unsynced_bytes() as u64),
            Thing::Folder { .. } => None,
        });
        contents.sum()
    }

    /// A cheaper [`FileSystem::collect_garbage`] that considers only unlinked files. It runs for every WAL segment and table that
    /// the engine removes.
    pub(super) fn drop_forsaken(&mut self) {
        let mut gone = self.forsaken.clone();
        gone.retain(|inode| !self.open.contains_key(inode));
        for change in &self.changes {
            gone.remove(&change.kind.inode());
        }
        for thing in self.things.values() {
            if gone.is_empty() {
                return;
            }
            if let Thing::Folder { now, durable } = thing {
                now.values().chain(durable.values()).for_each(|inode| _ = gone.remove(inode));
            }
        }
        for inode in gone {
            self.forsaken.remove(&inode);
            if let Some(Thing::File(content)) = self.things.remove(&inode) {
                self.used_bytes -= content.bytes().len() as u64;
            }
        }
    }

    /// Drops every file not referenced by a directory entry, an unsynced change or an open handle.
    pub(super) fn collect_garbage(&mut self) {
        let mut reached = BTreeSet::from([ROOT]);
        let mut to_visit = vec![ROOT];
        to_visit.extend(self.changes.iter().map(|change| change.kind.inode()));
        to_visit.extend(self.open.keys());
        while let Some(inode) = to_visit.pop() {
            reached.insert(inode);
            if let Some(Thing::Folder { now, durable }) = self.things.get(&inode) {
                to_visit.extend(now.values().chain(durable.values()).filter(|inode| !reached.contains(inode)));
            }
        }
        self.things.retain(|inode, _| reached.contains(inode));
        self.forsaken.retain(|inode| reached.contains(inode));
        self.used_bytes = self
            .things
            .values()
            .map(|thing| match thing {
                Thing::File(content) => content.bytes().len() as u64,
                Thing::Folder { .. } => 0,
            })
            .sum();
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::Rng;

    use super::*;
    use crate::disk::settings::DiskSettings;

    /// Applies an operation to files with only a few names, so that operations collide.
    fn act(files: &mut FileSystem, open: &mut Vec<Inode>, rng: &mut Rng) {
        let mut path = || Path::new(["a", "b", "c", "d/a", "d/b"][rng.below(5) as usize]);
        let (one, other) = (path(), path());
        // A rejected operation changes nothing.
        match rng.below(8) {
            0 | 1 => {
                if let Ok(inode) = files.create(one) {
                    open.push(inode);
                    files.append(inode, &[vec![1; rng.below(100) as usize].into()]).expect("the write succeeds");
                }
            }
            2 => _ = files.link(one, other),
            3 => _ = files.rename(one, other),
            4 => _ = files.remove(one),
            5 => open.extend(files.open(one)),
            6 if !open.is_empty() => files.close(open.swap_remove(rng.below(open.len() as u64) as usize)),
            _ => {
                let sync =
                    files.begin_sync_dir(Path::new(["", "d"][rng.below(2) as usize])).expect("the path is a directory");
                assert!(files.complete_sync(sync));
            }
        }
    }

    #[test]
    fn an_unreferenced_file_frees_its_space_immediately() {
        let mut dropped = 0;
        for seed in 0..50 {
            let mut rng = Rng::from_seed(seed);
            let mut files = FileSystem::new(DiskSettings::default(), rng.fork("files"));
            files.create_dir(Path::new("d")).expect("the directory does not exist yet");
            let mut open = Vec::new();
            for _ in 0..200 {
                let before = files.things.len();
                act(&mut files, &mut open, &mut rng);
                dropped += usize::from(files.things.len() < before);
                let found = (files.things.keys().copied().collect::<Vec<_>>(), files.used_bytes);
                files.collect_garbage();
                assert_eq!(found, (files.things.keys().copied().collect(), files.used_bytes), "seed {seed}");
            }
        }
        assert!(dropped > 100, "only {dropped} files were dropped, too few for a meaningful test");
    }
}
