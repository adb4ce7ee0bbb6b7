//! Chooses the file from which a segment is read: the segment itself, or the copy that an interrupted recovery left.
//!
//! Recovery copies a segment because its bytes may exist only in the page cache (see `recovery`). The copy is synced before it gets
//! its name, so after a power loss it may be the only complete version. It is read in place of the segment unless it is damaged.

use std::path::{Path, PathBuf};

use super::classify::Ending;
use super::names::{copy_name, segment_name};
use super::reader::Reader;
use super::walk::{Chain, walk};
use crate::erased::AnyDisk;
use crate::error::Error;
use crate::world::Directory;

/// The file that holds a segment's records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Segment,
    Copy,
}

impl Source {
    /// Chooses the source of segment `number` in `directory`, whose listing is `entries`.
    pub(crate) async fn of(disk: &AnyDisk, directory: &Path, entries: &Directory, number: u32) -> Result<Self, Error> {
        let length = |name: String| {
            entries.binary_search_by(|entry| entry.name.cmp(&name)).ok().map(|at| entries[at].length_bytes)
        };
        // A copy that was truncated at a record boundary has no unreadable bytes.
        if length(copy_name(number)) < length(segment_name(number)).max(Some(1)) {
            return Ok(Self::Segment);
        }
        let is_whole = is_whole(disk, directory.join(copy_name(number)), number).await?;
        Ok(if is_whole { Self::Copy } else { Self::Segment })
    }

    /// The name of the file.
    pub(crate) fn name(self, number: u32) -> String {
        match self {
            Self::Segment => segment_name(number),
            Self::Copy => copy_name(number),
        }
    }
}

/// Whether `file`, a copy of segment `number`, consists of valid records.
pub(super) async fn is_whole(disk: &AnyDisk, file: PathBuf, number: u32) -> Result<bool, Error> {
    let mut reader = Reader::open_file(disk, file, number).await?;
    let mut chain = Chain::UNKNOWN;
    Ok(matches!(walk(&mut reader, true, &mut chain, &mut drop).await?, Ending::Whole { .. }))
}
