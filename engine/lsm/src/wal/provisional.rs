//! Recovery of a segment that still has its provisional name, because the process ended during a background rotation (`sealing`).
//!
//! ```text
//!   the last segment is whole, and has the length that wal-N.log.next records   ─▶ replay it; rename it once the last is repaired
//!   otherwise, a power loss took writes that precede it                         ─▶ set it aside, like a torn tail
//! ```
//!
//! None of its writes was reported as durable. After the rename it is the last segment, which needs a repair of its own, so recovery
//! starts again.

use std::path::Path;

use super::classify::{Damage, Ending};
use super::names::{provisional_name, provisional_number, segment_name, segment_number};
use super::reader::{Reader, Record};
use super::walk::{Chain, walk};
use crate::erased::AnyDisk;
use crate::error::Error;
use crate::format::segment::BEGINNING_BYTES;
use crate::format::{Fault, Sequence};
use crate::world::{Access, Directory, Disk, DiskError, File, probe};

/// A file with a provisional name.
#[derive(Debug)]
pub(crate) struct Provisional {
    pub(crate) number: u32,
    pub(crate) bytes: u64,
    pub(crate) standing: Standing,
}

/// How it relates to the log.
#[derive(Debug)]
pub(crate) enum Standing {
    /// Its writes follow those of the last segment, up to `next_sequence`.
    Continues { next_sequence: Sequence },
    /// It does not continue the log. `zeros`: there is nothing to keep.
    Detached { fault: Fault, zeros: bool },
    /// The rename was half durable: the segment has its final name too.
    Renamed,
    /// It has damage that a crash cannot explain.
    Corrupt(Damage),
}

/// Classifies each provisional file, and passes the records of one that continues the log to `visit`. `chain` is the state after the
/// last segment, if that is whole.
pub(crate) async fn read_all(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    mut chain: Option<Chain>,
    visit: &mut (impl FnMut(Record) + Send),
) -> Result<Vec<Provisional>, Error> {
    let mut all = Vec::new();
    for entry in entries {
        let Some(number) = provisional_number(&entry.name) else { continue };
        let standing = if entries.iter().any(|entry| segment_number(&entry.name) == Some(number)) {
            Standing::Renamed
        } else if let Some(before) = chain {
            read(Reader::open_file(disk, directory.join(&entry.name), number).await?, before, visit).await?
        } else {
            Standing::Detached { fault: Fault::SegmentMissing { length_bytes: 0 }, zeros: entry.length_bytes == 0 }
        };
        chain = chain.filter(|_| !matches!(standing, Standing::Continues { .. }));
        all.push(Provisional { number, bytes: entry.length_bytes, standing });
    }
    Ok(all)
}

async fn read(
    mut reader: Reader,
    mut chain: Chain,
    visit: &mut (impl FnMut(Record) + Send),
) -> Result<Standing, Error> {
    Ok(match walk(&mut reader, false, &mut chain, visit).await? {
        Ending::Torn { offset: 0, fault, zeros, .. } => Standing::Detached { fault, zeros },
        Ending::Corrupt(damage) if damage.number != reader.number() || damage.offset < BEGINNING_BYTES => {
            Standing::Detached { fault: damage.fault, zeros: false }
        }
        Ending::Corrupt(damage) => Standing::Corrupt(damage),
        Ending::Whole { .. } | Ending::Torn { .. } => Standing::Continues { next_sequence: chain.next_sequence() },
    })
}

/// Makes provisional segment `number` the last one. Its predecessor must be repaired and durable.
pub(crate) async fn adopt(disk: &AnyDisk, directory: &Path, number: u32) -> Result<(), DiskError> {
    probe("wal: a provisional segment joins the log");
    let path = directory.join(segment_name(number));
    disk.rename(&directory.join(provisional_name(number)), &path).await?;
    disk.open(&path, Access::Append).await?.sync().await?;
    disk.sync_dir(directory).await
}
