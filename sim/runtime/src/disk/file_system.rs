//! One machine's file system as running processes see it: files, directories, handles and locks.
//!
//! ```text
//!   folder   now      name ─▶ inode       what every call sees
//!            durable  name ─▶ inode       what is guaranteed to be on the medium
//!   changes  [ link x ] [ rename x ▶ y ] [ unlink z ] ...      in call order, not yet synced: see `durability`
//! ```
//!
//! An inode exists while any directory entry, durable or not, or any open handle of a live process refers to it. Directories
//! cannot be renamed or removed, because the storage engine never does either.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

use bytes::Bytes;
use stormglass_world::{Directory, DirectoryEntry, DiskErrorKind, EntryKind, Rng};

use super::content::Content;
use super::durability::{Change, ChangeKind, PendingSync};
use super::faults::Faults;
use super::ghosts::Ghosts;
use super::image::Recording;
use super::rules::{DiskFault, Landing, Struck};
use super::settings::DiskSettings;
use crate::predicate::FileOperation;

/// Identifies a file or directory independently of its names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Inode(pub(super) u64);

/// The root directory.
pub(super) const ROOT: Inode = Inode(0);

pub(super) type Names = BTreeMap<String, Inode>;

/// The contents of an inode.
#[derive(Debug)]
pub(super) enum Thing {
    File(Content),
    Folder { now: Names, durable: Names },
}

/// A machine's files, names and locks.
#[derive(Debug)]
pub(crate) struct FileSystem {
    pub(crate) settings: DiskSettings,
    pub(crate) rng: Rng,
    pub(super) things: BTreeMap<Inode, Thing>,
    pub(super) next_number: u64,
    pub(super) changes: Vec<Change>,
    pub(super) syncs: BTreeMap<u64, PendingSync>,
    pub(super) open: BTreeMap<Inode, u64>,
    /// Files that have been unlinked at least once. Only these can be freed when their last handle closes.
    pub(super) forsaken: BTreeSet<Inode>,
    pub(super) locks: BTreeMap<Inode, u64>,
    pub(super) used_bytes: u64,
    pub(super) faults: Faults,
    pub(super) recording: Option<Recording>,
    pub(super) ghosts: Ghosts,
    /// How often all files were replaced by copies of them.
    pub(super) times_copied: u64,
}

impl FileSystem {
    pub(crate) fn new(settings: DiskSettings, rng: Rng) -> Self {
        let root = Thing::Folder { now: Names::new(), durable: Names::new() };
        let mut ghosts = Ghosts::default();
        ghosts.note_settings(&settings);
        Self {
            settings,
            rng,
            things: BTreeMap::from([(ROOT, root)]),
            next_number: 1,
            changes: Vec::new(),
            syncs: BTreeMap::new(),
            open: BTreeMap::new(),
            forsaken: BTreeSet::new(),
            locks: BTreeMap::new(),
            used_bytes: 0,
            faults: Faults::default(),
            recording: None,
            ghosts,
            times_copied: 0,
        }
    }

    /// Allocates a unique number. Inodes, changes, syncs and locks share the sequence.
    pub(super) fn number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number - 1
    }

    pub(crate) fn names(&self, folder: Inode) -> Result<&Names, DiskErrorKind> {
        match &self.things[&folder] {
            Thing::Folder { now, .. } => Ok(now),
            Thing::File(_) => Err(DiskErrorKind::NotADirectory),
        }
    }

    fn names_mut(&mut self, folder: Inode) -> &mut Names {
        match self.things.get_mut(&folder) {
            Some(Thing::Folder { now, .. }) => now,
            _ => unreachable!("the resolved path is a directory"),
        }
    }

    /// Resolves `path` to an inode.
    pub(crate) fn find(&self, path: &Path) -> Result<Inode, DiskErrorKind> {
        let mut at = ROOT;
        for component in path.components() {
            if let Some(name) = name_of(component)? {
                at = *self.names(at)?.get(name).ok_or(DiskErrorKind::NotFound)?;
            }
        }
        Ok(at)
    }

    /// The parent directory and last component of `path`; `None` for the root.
    fn find_parent<'a>(&self, path: &'a Path) -> Result<Option<(Inode, &'a str)>, DiskErrorKind> {
        let Some(last) = path.components().next_back() else { return Ok(None) };
        let Some(name) = name_of(last)? else { return Ok(None) };
        let folder = self.find(path.parent().unwrap_or(Path::new("")))?;
        self.names(folder)?;
        Ok(Some((folder, name)))
    }

    pub(crate) fn content(&self, inode: Inode) -> Result<&Content, DiskErrorKind> {
        match self.things.get(&inode) {
            Some(Thing::File(content)) => Ok(content),
            Some(Thing::Folder { .. }) => Err(DiskErrorKind::IsADirectory),
            None => Err(DiskErrorKind::NotFound),
        }
    }

    pub(super) fn content_mut(&mut self, inode: Inode) -> Result<&mut Content, DiskErrorKind> {
        match self.things.get_mut(&inode) {
            Some(Thing::File(content)) => Ok(content),
            Some(Thing::Folder { .. }) => Err(DiskErrorKind::IsADirectory),
            None => Err(DiskErrorKind::NotFound),
        }
    }

    fn change(&mut self, kind: ChangeKind) {
        let sequence = self.number();
        self.changes.push(Change { sequence, kind });
    }

    fn add(&mut self, path: &Path, thing: Thing) -> Result<Inode, DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let Some((folder, name)) = self.find_parent(path)? else { return Err(DiskErrorKind::AlreadyExists) };
        if self.names(folder)?.contains_key(name) {
            return Err(DiskErrorKind::AlreadyExists);
        }
        let inode = Inode(self.number());
        self.things.insert(inode, thing);
        self.names_mut(folder).insert(name.to_string(), inode);
        self.change(ChangeKind::Link { folder, name: name.to_string(), inode });
        self.boundary("create", Some(inode), 0..0);
        Ok(inode)
    }

    pub(crate) fn create(&mut self, path: &Path) -> Result<Inode, DiskErrorKind> {
        let inode = self.add(path, Thing::File(Content::default()))?;
        self.hold(inode);
        Ok(inode)
    }

    pub(crate) fn create_dir(&mut self, path: &Path) -> Result<(), DiskErrorKind> {
        self.add(path, Thing::Folder { now: Names::new(), durable: Names::new() }).map(|_inode| ())
    }

    pub(crate) fn open(&mut self, path: &Path) -> Result<Inode, DiskErrorKind> {
        let inode = self.find(path)?;
        self.content(inode)?;
        self.hold(inode);
        Ok(inode)
    }

    fn hold(&mut self, inode: Inode) {
        *self.open.entry(inode).or_insert(0) += 1;
    }

    /// Closes a handle of a live process.
    pub(crate) fn close(&mut self, inode: Inode) {
        let Some(count) = self.open.get_mut(&inode) else { return };
        *count -= 1;
        if *count == 0 {
            self.open.remove(&inode);
            if self.forsaken.contains(&inode) {
                self.drop_forsaken();
            }
        }
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) -> Result<(), DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let inode = self.find(from)?;
        self.content(inode)?;
        let (from_folder, from_name) = self.find_parent(from)?.expect("a file has a name");
        let Some((to_folder, to_name)) = self.find_parent(to)? else { return Err(DiskErrorKind::IsADirectory) };
        match self.names(to_folder)?.get(to_name) {
            // Renaming between two hard links to the same file is a no-op.
            Some(target) if *target == inode => return Ok(()),
            Some(target) => {
                self.content(*target)?;
                let target = *target;
                self.forsaken.insert(target);
            }
            None => {}
        }
        self.names_mut(from_folder).remove(from_name);
        self.names_mut(to_folder).insert(to_name.to_string(), inode);
        let (from_name, to_name) = (from_name.to_string(), to_name.to_string());
        self.change(ChangeKind::Rename { from_folder, from_name, to_folder, to_name, inode });
        self.boundary("rename", Some(inode), 0..0);
        Ok(())
    }

    pub(crate) fn link(&mut self, existing: &Path, link: &Path) -> Result<(), DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let inode = self.find(existing)?;
        self.content(inode)?;
        let Some((folder, name)) = self.find_parent(link)? else { return Err(DiskErrorKind::AlreadyExists) };
        if self.names(folder)?.contains_key(name) {
            return Err(DiskErrorKind::AlreadyExists);
        }
        self.names_mut(folder).insert(name.to_string(), inode);
        self.change(ChangeKind::Link { folder, name: name.to_string(), inode });
        self.boundary("link", Some(inode), 0..0);
        Ok(())
    }

    pub(crate) fn rewrite(&mut self, path: &Path) -> Result<(), DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let inode = self.find(path)?;
        self.content_mut(inode).map(Content::rewrite)
    }

    pub(crate) fn remove(&mut self, path: &Path) -> Result<(), DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let inode = self.find(path)?;
        self.content(inode)?;
        let (folder, name) = self.find_parent(path)?.expect("a file has a name");
        self.names_mut(folder).remove(name);
        self.forsaken.insert(inode);
        self.change(ChangeKind::Unlink { folder, name: name.to_string(), inode });
        self.boundary("remove", Some(inode), 0..0);
        Ok(())
    }

    /// The entries of a directory, sorted by name.
    pub(crate) fn list(&self, path: &Path) -> Result<Directory, DiskErrorKind> {
        let entries = self.names(self.find(path)?)?.iter().map(|(name, inode)| match self.content(*inode) {
            Ok(content) => (name, EntryKind::File, content.bytes().len().max(content.allocated) as u64),
            Err(_) => (name, EntryKind::Directory, 0),
        });
        let entry =
            |(name, kind, length_bytes): (&String, _, _)| DirectoryEntry { name: name.clone(), kind, length_bytes };
        Ok(entries.map(entry).collect())
    }

    /// Locks the file at `path`, creating it if needed. Returns the inode and the lock number.
    pub(crate) fn lock(&mut self, path: &Path) -> Result<(Inode, u64), DiskErrorKind> {
        let inode = match self.find(path) {
            Ok(inode) => inode,
            Err(DiskErrorKind::NotFound) => self.add(path, Thing::File(Content::default()))?,
            Err(kind) => return Err(kind),
        };
        self.content(inode)?;
        if self.locks.contains_key(&inode) {
            return Err(DiskErrorKind::Locked);
        }
        let lock = self.number();
        self.locks.insert(inode, lock);
        self.hold(inode);
        Ok((inode, lock))
    }

    /// Releases a lock if it is still held.
    pub(crate) fn unlock(&mut self, inode: Inode, lock: u64) {
        if self.locks.get(&inode) == Some(&lock) {
            self.locks.remove(&inode);
            self.close(inode);
        }
    }

    /// Free space within the quota.
    pub(crate) fn available_bytes(&self) -> u64 {
        self.settings.quota_bytes.saturating_sub(self.used_bytes)
    }

    /// Bytes that files take up.
    pub(crate) fn used_bytes(&self) -> u64 {
        self.used_bytes
    }

    /// Appends to a file; returns the offset of the first byte.
    pub(crate) fn append(&mut self, inode: Inode, chunks: &[Bytes]) -> Result<u64, DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let length: u64 = chunks.iter().map(|chunk| chunk.len() as u64).sum();
        let offset = self.content(inode)?.bytes().len() as u64;
        let room = self.room_for(length);
        let struck = if room < length { None } else { self.struck(FileOperation::Append, inode) };
        let fault = struck.as_ref().map(|struck| struck.fault);
        let fails = room == length && (self.append_fails() || fault == Some(DiskFault::AppendError));
        // The part that fits is written before the append fails with `NoSpace`.
        let mut left = match &struck {
            Some(struck) if fails => struck.below(length + 1),
            _ if fails => self.rng.below(length + 1),
            _ => room,
        };
        let end = offset + left;
        let landing = self.landing(inode, struck);
        for chunk in chunks {
            let landed = &chunk[..chunk.len().min(left as usize)];
            left -= landed.len() as u64;
            match landing {
                Landing::Here => self.content_mut(inode)?.extend(landed),
                Landing::Nowhere | Landing::Over(..) => self.content_mut(inode)?.extend(&vec![0; landed.len()]),
            }
        }
        if let Landing::Over(victim, at) = landing {
            self.overwrite_inode(victim, at, &chunks.concat());
        }
        self.used_bytes += end - offset;
        self.boundary("append", Some(inode), offset..end);
        match () {
            () if room < length => Err(DiskErrorKind::NoSpace),
            () if fails => Err(DiskErrorKind::InputOutput),
            () => Ok(offset),
        }
    }

    /// Where the bytes of an append to a file land.
    fn landing(&mut self, inode: Inode, struck: Option<Struck>) -> Landing {
        if let Some((victim, at)) = self.faults.misdirected_append.take() {
            self.faults.injected += 1;
            return Landing::Over(victim, at);
        }
        match struck {
            Some(struck) if struck.fault == DiskFault::LostWrite => Landing::Nowhere,
            Some(struck) if struck.fault == DiskFault::MisdirectedWrite => {
                self.elsewhere(inode, &struck).map_or(Landing::Nowhere, |(victim, at)| Landing::Over(victim, at))
            }
            _ => Landing::Here,
        }
    }

    /// Truncates a file. Does nothing and returns false if the file is shorter than `length`.
    pub(crate) fn truncate(&mut self, inode: Inode, length: u64) -> Result<bool, DiskErrorKind> {
        self.check_mounted_for_writing()?;
        let content = self.content_mut(inode)?;
        let written = content.bytes().len() as u64;
        if length > written.max(content.allocated as u64) {
            return Ok(false);
        }
        // The part of the preallocated zeros that stays becomes content.
        let before = written.max(length);
        content.extend(&vec![0; (before - written) as usize]);
        content.allocated = 0;
        self.used_bytes += before - written;
        let Some(Thing::File(content)) = self.things.get_mut(&inode) else { return Err(DiskErrorKind::NotFound) };
        let views = self.syncs.values_mut().filter_map(|sync| match sync {
            PendingSync::File { inode: synced, view } if *synced == inode => Some(view),
            _ => None,
        });
        content.truncate(length as usize, views);
        self.used_bytes -= before - length;
        self.boundary("truncate", Some(inode), length..before);
        Ok(true)
    }
}

/// The name of a path component; `None` for the root and `.`. Rejects `..` and names that are not UTF-8.
fn name_of(component: Component<'_>) -> Result<Option<&str>, DiskErrorKind> {
    match component {
        Component::Normal(name) => name.to_str().map(Some).ok_or(DiskErrorKind::InputOutput),
        Component::RootDir | Component::CurDir => Ok(None),
        Component::ParentDir | Component::Prefix(_) => Err(DiskErrorKind::InputOutput),
    }
}
