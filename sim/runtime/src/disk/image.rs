//! Disk images, and the post-crash states that a power loss can produce from one.
//!
//! ```text
//!   recording   boundary 0 ── create ── 1 ── append ── 2 ── sync done ── 3 ── rename ── 4 ...
//!                  image       image         image          image           images share unchanged bytes
//!   survivors   unsynced directory changes:  each kept or lost
//!               files with unsynced bytes:   each lost │ kept │ zeros │ truncated │ one sector missing │ torn
//! ```
//!
//! A boundary is recorded whenever the disk's contents or durable state change: when an append, truncation or directory change
//! takes effect, and when a sync completes. Other events (a read, an append's completion, a sync's start) do not change the
//! disk, so they add no crash states.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use stormglass_world::Rng;
use xxhash_rust::xxh3::Xxh3;

use super::content::{Content, FileImage, SECTOR_BYTES};
use super::durability::Change;
use super::file_system::{FileSystem, Inode, Names, ROOT, Thing};
use super::settings::{DiskSettings, PowerLoss};

/// The maximum number of sector-aligned truncation points tried per file, in addition to the random ones.
const CUTS_MOST: usize = 4;

/// Boundaries, from when recording began.
#[derive(Debug, Default)]
pub(super) struct Recording {
    boundaries: Vec<Boundary>,
    count: Arc<AtomicU64>,
}

/// A moment at which the disk changed.
#[derive(Debug, Clone)]
pub struct Boundary {
    /// The call whose effect or completion it is.
    pub operation: &'static str,
    /// The inode number, if the operation concerns a file. Never reused on a disk.
    pub file: Option<u64>,
    /// The absolute path of the file or synced directory. For a removed file, its former path.
    pub path: String,
    /// The byte range appended or truncated.
    pub bytes: Range<u64>,
    /// The disk after it.
    pub image: DiskImage,
}

/// A disk at one moment. Bytes are shared with the disk and with other images.
#[derive(Debug, Clone)]
pub struct DiskImage {
    files: BTreeMap<Inode, FileImage>,
    folders: BTreeMap<Inode, Names>,
    changes: Vec<Change>,
    next_number: u64,
}

/// What a power loss does to one file's unsynced bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// None reached the medium.
    Lost,
    /// All reached the medium.
    Kept,
    /// The new length reached the medium, but the data did not.
    Zeros,
    /// The bytes before this offset survive, and the file ends there.
    Cut(u64),
    /// All survive except those in this sector.
    Hole(u64),
    /// Each sector is independently kept, lost or torn, using this seed.
    Torn(u64),
}

/// One post-crash state: an outcome for each unsynced directory change and each unsynced file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Survivor {
    /// Whether each directory change survived, in order.
    pub names: Vec<bool>,
    /// The outcome for each file with unsynced bytes, in inode order.
    pub files: Vec<Fate>,
}

impl DiskImage {
    /// The number of unsynced directory changes.
    pub fn unsynced_names(&self) -> usize {
        self.changes.len()
    }

    /// The number of files with unsynced bytes.
    pub fn unsynced_files(&self) -> usize {
        self.files.values().filter(|file| !file.is_durable()).count()
    }

    /// The post-crash state in which all unsynced data survives.
    pub fn everything(&self) -> Survivor {
        Survivor { names: vec![true; self.unsynced_names()], files: vec![Fate::Kept; self.unsynced_files()] }
    }

    /// The outcomes to try for each unsynced file, in inode order. The first two are `Lost` and `Kept`; the rest include up to
    /// `draws` random truncations and `draws` random tears.
    pub fn fates(&self, draws: usize, rng: &mut Rng) -> Vec<Vec<Fate>> {
        self.files.values().filter(|file| !file.is_durable()).map(|file| fates(file, draws, rng)).collect()
    }

    /// Builds the fully durable file system for the post-crash state `survivor`.
    pub(crate) fn found(&self, survivor: &Survivor, settings: DiskSettings, rng: Rng) -> FileSystem {
        let mut files = FileSystem::new(settings, rng);
        files.next_number = self.next_number;
        let mut fates = survivor.files.iter();
        for (inode, file) in &self.files {
            let bytes = if file.is_durable() {
                file.shared()
            } else {
                meet(file, *fates.next().expect("each unsynced file has a crash outcome"))
            };
            files.things.insert(*inode, Thing::File(Content::all_durable(bytes)));
        }
        for (inode, durable) in &self.folders {
            files.things.insert(*inode, Thing::Folder { now: Names::new(), durable: durable.clone() });
        }
        assert_eq!(survivor.names.len(), self.changes.len(), "each directory change has a crash outcome");
        for (change, _) in self.changes.iter().zip(&survivor.names).filter(|(_, kept)| **kept) {
            files.apply(&change.kind);
        }
        for thing in files.things.values_mut() {
            if let Thing::Folder { now, durable } = thing {
                now.clone_from(durable);
            }
        }
        files.collect_garbage();
        files
    }
}

fn fates(file: &FileImage, draws: usize, rng: &mut Rng) -> Vec<Fate> {
    let unsynced = file.unsynced();
    let mut fates = vec![Fate::Lost, Fate::Kept];
    if file.written().len() > unsynced.start {
        fates.push(Fate::Zeros);
        let first = unsynced.start / SECTOR_BYTES;
        let sectors = unsynced.end.div_ceil(SECTOR_BYTES) - first;
        let step = sectors.div_ceil(CUTS_MOST).max(1);
        let cuts = (first + 1..first + sectors).step_by(step).map(|sector| Fate::Cut((sector * SECTOR_BYTES) as u64));
        fates.extend(cuts);
        let bytes = unsynced.start as u64..file.written().len() as u64;
        fates.extend((0..draws).map(|_| Fate::Cut(rng.within(bytes.clone()))));
        if sectors > 1 {
            fates.push(Fate::Hole(first as u64 + rng.below(sectors as u64)));
        }
    }
    fates.extend((0..draws).map(|_| Fate::Torn(rng.next_u64())));
    fates
}

fn meet(file: &FileImage, fate: Fate) -> Arc<Vec<u8>> {
    let bytes = match fate {
        Fate::Lost => file.old(),
        Fate::Kept => file.written().to_vec(),
        Fate::Cut(offset) => file.written()[..file.written().len().min(offset as usize)].to_vec(),
        Fate::Zeros => with_old(file, file.unsynced()),
        Fate::Hole(sector) => {
            let sector = sector as usize * SECTOR_BYTES;
            with_old(file, sector.max(file.unsynced().start)..sector + SECTOR_BYTES)
        }
        Fate::Torn(seed) => file.survive(&mut Rng::from_seed(seed), &mut PowerLoss::default()),
    };
    file.doom(bytes)
}

/// The cached bytes, with `range` reverted to its durable contents.
fn with_old(file: &FileImage, range: Range<usize>) -> Vec<u8> {
    let (old, mut bytes) = (file.old(), file.written().to_vec());
    let end = range.end.min(bytes.len());
    for (offset, byte) in bytes.iter_mut().enumerate().take(end).skip(range.start) {
        *byte = old.get(offset).copied().unwrap_or(0);
    }
    bytes
}

impl FileSystem {
    /// Starts taking an image at every boundary. Returns a live count of the boundaries recorded.
    pub(crate) fn record(&mut self) -> Arc<AtomicU64> {
        let recording = Recording::default();
        let count = Arc::clone(&recording.count);
        self.recording = Some(recording);
        self.boundary("begin", None, 0..0);
        count
    }

    /// Stops recording and returns the recorded boundaries.
    pub(crate) fn take_recording(&mut self) -> Vec<Boundary> {
        self.recording.take().map(|recording| recording.boundaries).unwrap_or_default()
    }

    /// Records a boundary if recording is on.
    pub(super) fn boundary(&mut self, operation: &'static str, concerned: Option<Inode>, bytes: Range<u64>) {
        if self.recording.is_none() {
            return;
        }
        let image = self.image();
        let path = concerned.map(|inode| self.path_of(inode, operation == "remove")).unwrap_or_default();
        let file = concerned.filter(|inode| self.content(*inode).is_ok()).map(|inode| inode.0);
        if let Some(recording) = &mut self.recording {
            recording.boundaries.push(Boundary { operation, file, path, bytes, image });
            recording.count.store(recording.boundaries.len() as u64, Ordering::Relaxed);
        }
    }

    /// The inode's current path, or its most recently unlinked path if `was_removed` is set or it has no current path.
    pub(super) fn path_of(&self, inode: Inode, was_removed: bool) -> String {
        let folders = self.things.iter().filter_map(|(folder, thing)| match thing {
            Thing::Folder { now, .. } => Some((folder, now)),
            Thing::File(_) => None,
        });
        // With several hard links, prefer the newest directory: that of a hard-linked copy.
        let standing = folders.flat_map(|(folder, now)| now.iter().map(move |(name, of)| (*folder, name, *of)));
        let standing = standing.filter(|(_, _, of)| *of == inode).max_by_key(|(folder, _, _)| *folder);
        let gone = || self.changes.iter().rev().find_map(|change| change.kind.unlinked(inode));
        let standing = || standing.map(|(folder, name, _)| (folder, name.as_str()));
        match if was_removed { gone().or_else(standing) } else { standing().or_else(gone) } {
            Some((folder, name)) => format!("{}/{name}", self.path_of(folder, false)),
            None => String::new(),
        }
    }

    /// The disk as it is now.
    pub(crate) fn image(&self) -> DiskImage {
        let (mut files, mut folders) = (BTreeMap::new(), BTreeMap::new());
        for (inode, thing) in &self.things {
            match thing {
                Thing::File(content) => drop(files.insert(*inode, content.image())),
                Thing::Folder { durable, .. } => drop(folders.insert(*inode, durable.clone())),
            }
        }
        DiskImage { files, folders, changes: self.changes.clone(), next_number: self.next_number }
    }

    /// The hash of every name and every byte that is reached from the root, as a process would see them.
    pub(crate) fn hash(&self) -> u128 {
        let mut hasher = Xxh3::new();
        self.visit(ROOT, 0, &mut |depth, name, content| {
            hasher.update(&[depth, u8::from(content.is_some())]);
            hasher.update(&(name.len() as u64).to_le_bytes());
            hasher.update(name.as_bytes());
            if let Some(content) = content {
                hasher.update(&(content.bytes().len() as u64).to_le_bytes());
                hasher.update(content.bytes());
            }
        });
        hasher.digest128()
    }

    /// Every directory entry, indented by depth, with its length if it is a file.
    pub(crate) fn listing(&self) -> Vec<(String, Option<u64>)> {
        let mut listing = Vec::new();
        self.visit(ROOT, 0, &mut |depth, name, content| {
            let length = content.map(|content| content.bytes().len() as u64);
            listing.push((format!("{}{name}", "  ".repeat(usize::from(depth))), length));
        });
        listing
    }

    /// Visits every entry below a directory in order, with its depth and, for a file, its content.
    fn visit(&self, folder: Inode, depth: u8, see: &mut impl FnMut(u8, &str, Option<&Content>)) {
        let Some(Thing::Folder { now, .. }) = self.things.get(&folder) else { return };
        for (name, inode) in now {
            let content = self.content(*inode).ok();
            see(depth, name, content);
            if content.is_none() {
                self.visit(*inode, depth + 1, see);
            }
        }
    }

    /// The inode number of `path`.
    pub(crate) fn number_of(&self, path: &Path) -> Option<u64> {
        self.find(path).ok().map(|inode| inode.0)
    }
}
