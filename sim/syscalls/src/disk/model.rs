//! The named disk models, and the ways in which one operation can be lost under each.
//! `sim/docs/syscalls.md` states their rules and sources.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use serde::Serialize;

use crate::history::{Change, OperationId};

/// The unit that a disk writes.
pub(crate) const SECTOR_BYTES: usize = 512;

/// The unit by which ext4 extends a file during writeback.
const BLOCK_BYTES: usize = 4096;

/// What a file system guarantees about unsynced changes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum FileSystem {
    /// ext4 with its defaults: `data=ordered`, delayed allocation and `auto_da_alloc`.
    Ext4,
    /// Only what was synced is durable, and a rename is atomic.
    #[default]
    Posix,
}

/// What a disk guarantees about a sector that is being written when the power fails.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Sectors {
    /// It has the old or the new contents.
    #[default]
    Atomic,
    /// The write may stop at any byte, and leave the rest of its range in that sector old or random.
    Torn,
}

/// A disk model. A greater model is harsher.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct Model {
    /// The guarantees of the disk.
    pub sectors: Sectors,
    /// The guarantees of the file system.
    pub file_system: FileSystem,
}

impl Model {
    /// Combines a file system with a disk.
    pub const fn new(file_system: FileSystem, sectors: Sectors) -> Self {
        Self { sectors, file_system }
    }

    /// The models that allow only states that this one allows, mildest first. The last is this model.
    pub(crate) fn and_milder(self) -> Vec<Self> {
        let all = [Sectors::Atomic, Sectors::Torn]
            .into_iter()
            .flat_map(|sectors| [FileSystem::Ext4, FileSystem::Posix].map(|system| Self::new(system, sectors)));
        all.filter(|model| model.file_system <= self.file_system && model.sectors <= self.sectors).collect()
    }

    /// Whether the data of this write reaches the disk before the new length does.
    pub(super) fn is_ordered(self, change: &Change) -> bool {
        self.file_system == FileSystem::Ext4 && change.changes_length()
    }

    /// The alignment of the offsets at which a write can be split.
    pub(super) fn unit(self, change: &Change) -> usize {
        if self.is_ordered(change) { BLOCK_BYTES } else { SECTOR_BYTES }
    }

    /// Whether an unsynced change can be lost in this way.
    pub(super) fn allows(self, change: &Change, loss: &Loss) -> bool {
        let tears = self.sectors == Sectors::Torn && !self.is_ordered(change);
        match loss {
            Loss::Whole => true,
            Loss::Tail { from } => tears || from.is_multiple_of(self.unit(change)),
            Loss::Sectors(_) => !self.is_ordered(change),
            Loss::Garbage(_) => tears,
        }
    }
}

impl fmt::Display for Model {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file_system = if self.file_system == FileSystem::Ext4 { "ext4" } else { "posix" };
        let sectors = if self.sectors == Sectors::Atomic { "atomic" } else { "torn" };
        write!(formatter, "{file_system}, {sectors} sectors")
    }
}

/// How an operation is lost. All but `Whole` apply to writes only; offsets are file offsets within the write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Loss {
    Whole,
    /// The write stops at this offset, and extends the file no further.
    Tail {
        from: usize,
    },
    /// These ranges keep their old bytes, or read as zeros. The length is kept.
    Sectors(Vec<Range<usize>>),
    /// This range, within one sector, has random bytes.
    Garbage(Range<usize>),
}

/// The operations that one power loss loses. Those that depend on them are lost too.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Losses(pub(crate) BTreeMap<OperationId, Loss>);

/// The numbers of the sectors that a non-empty byte range touches.
pub(super) fn sectors(bytes: &Range<usize>) -> Range<usize> {
    bytes.start / SECTOR_BYTES..bytes.end.div_ceil(SECTOR_BYTES)
}

/// The part of `bytes` that is in a sector.
pub(super) fn within_sector(bytes: &Range<usize>, sector: usize) -> Range<usize> {
    bytes.start.max(sector * SECTOR_BYTES)..bytes.end.min((sector + 1) * SECTOR_BYTES)
}
