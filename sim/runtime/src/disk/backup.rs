//! Whole-disk replacement while a machine is down: a wipe, or a restore of an older copy.
//!
//! ```text
//!   copy      a volume snapshot: names and contents as a process sees them at one instant
//!   wipe      removes every file and directory
//!   restore   installs the copy, fully durable
//! ```
//!
//! Inode numbers keep increasing, so an old handle or sync never refers to a file created later.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::content::Content;
use super::file_system::{FileSystem, Inode, Names, ROOT, Thing};

/// A snapshot of a disk.
#[derive(Debug, Clone)]
pub struct DiskCopy {
    files: BTreeMap<Inode, Arc<Vec<u8>>>,
    folders: BTreeMap<Inode, Names>,
}

impl FileSystem {
    /// Takes a snapshot that includes unsynced data.
    pub(crate) fn copy(&self) -> DiskCopy {
        let (mut files, mut folders) = (BTreeMap::new(), BTreeMap::new());
        for (inode, thing) in &self.things {
            match thing {
                Thing::File(content) => drop(files.insert(*inode, content.image().shared())),
                Thing::Folder { now, .. } => drop(folders.insert(*inode, now.clone())),
            }
        }
        DiskCopy { files, folders }
    }

    /// Replaces the contents with `copy`. No process may be running. Returns the number of files removed or changed.
    pub(crate) fn restore(&mut self, copy: &DiskCopy) -> u64 {
        let before = self.copy();
        let differs = |&(inode, bytes): &(&Inode, &Arc<Vec<u8>>)| copy.files.get(inode) != Some(bytes);
        let lost = before.files.iter().filter(differs).count() as u64;
        let files = copy.files.iter().map(|(inode, bytes)| (*inode, Thing::File(Content::all_durable(bytes.clone()))));
        let folders = copy
            .folders
            .iter()
            .map(|(inode, names)| (*inode, Thing::Folder { now: names.clone(), durable: names.clone() }));
        self.things = files.chain(folders).collect();
        // The copy may come from another machine.
        self.next_number = self.things.keys().fold(self.next_number, |next, inode| next.max(inode.0 + 1));
        self.ghosts.forget();
        self.changes.clear();
        self.syncs.clear();
        self.open.clear();
        self.locks.clear();
        self.collect_garbage();
        lost
    }

    /// Empties the disk. No process may be running. Returns the number of files removed.
    pub(crate) fn wipe(&mut self) -> u64 {
        self.restore(&DiskCopy { files: BTreeMap::new(), folders: BTreeMap::from([(ROOT, Names::new())]) })
    }
}
