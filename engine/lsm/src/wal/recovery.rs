//! WAL recovery: replays the log after a crash and prepares it for new writes.
//!
//! ```text
//!   read     all segments in order, modifying nothing; corruption aborts recovery here
//!   repair   1 copy the torn tail to `wal-N.log.tail-X.tmp`, sync, rename to `wal-N.log.tail-X`, sync the directory
//!            2 truncate the segment at X, or where its preallocated space begins, and sync: everything recovered is durable before anything new is written
//!            3 copy the last segment to `wal-N.log.copy`, verifying the copy before it gets that name
//!   then     start a new segment, which records this one's length
//!   replace  rename the copy over the segment
//! ```
//!
//! Every step is crash-safe: the tail is fully saved before it is truncated, a saved tail is never overwritten, and a repeated
//! recovery sees the state either before or after each step. A segment with a torn start record contains no writes and is set aside
//! as a whole.
//!
//! The last segment is rewritten because the page cache cannot be trusted. After a failed sync and a process restart without a reboot,
//! the kernel serves bytes that never reached the disk and marks them clean, so no later sync writes them (Rebello et al., ATC 2020).
//! Only the last segment can be affected, because no segment is created after a failed sync. The copy replaces the segment only once
//! the next segment records its length. Damage to the copy is then detected as corruption; in a last segment it could pass for a torn
//! tail and discard durable writes. A repeated recovery reads an intact copy in place of its segment (`source`), and never discards
//! it. If a full disk leaves no space for the copy, the segment is written over itself instead.

use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;

use super::classify::{ADVICE, Damage, Ending};
use super::names::{
    copied_number, copy_name, is_temporary, next_number, provisional_name, segment_name, segment_number, tail_name,
    temporary_path,
};
use super::provisional::{self, Provisional, Standing};
use super::reader::{Reader, Record};
use super::source::{Source, is_whole};
use super::walk::{Chain, walk};
use crate::erased::AnyDisk;
use crate::error::Error;
use crate::format::operation::OperationRef;
use crate::format::record::Body;
use crate::format::segment::Start;
use crate::format::{Fault, Sequence};
use crate::world::{Access, Directory, Disk, DiskError, DiskErrorKind, File, Limit, probe};

const COPY_BYTES: Limit<usize> = Limit::new("bytes in a step of a WAL segment copy", 1024 * 1024, 256);

/// The result of recovering a data directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recovery {
    /// The last write that was recovered; [`Sequence::ZERO`] when there is none.
    pub sequence: Sequence,
    /// Log segments that were read.
    pub segments: u64,
    /// Bytes of log that were read.
    pub log_bytes: u64,
    /// Tables that were opened.
    pub tables: u64,
    /// Whether the engine was closed cleanly or never used, in which case every acknowledged write is present at any durability
    /// level. Otherwise, acknowledged but unsynced writes after `sequence` may be missing.
    pub closed_cleanly: bool,
    /// The WAL's torn tail, if any: the usual result of a crash during a write.
    pub torn_tail: Option<TornTail>,
}

/// The end of a log that a crash left unreadable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TornTail {
    /// The segment.
    pub file: PathBuf,
    /// The offset at which the segment was truncated; 0 if it contained no writes and was set aside as a whole.
    pub offset: u64,
    /// Bytes that were cut off.
    pub length: u64,
    /// What was wrong with them.
    pub fault: Fault,
    /// The file in which they were saved; `None` if they were all zero or there were none.
    pub kept_in: Option<PathBuf>,
    /// Writes from this sequence on may be missing. None of them was acknowledged as durable, unless the disk lost synced
    /// data.
    pub missing_from: Sequence,
}

/// The WAL position at which recovery starts. Everything before it is in tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LogStart {
    /// The first segment.
    pub(crate) number: u32,
    /// Its expected link to its predecessor.
    pub(crate) previous: Start,
    /// The sequence of its first write.
    pub(crate) next_sequence: Sequence,
}

/// The result of reading the whole WAL.
#[derive(Debug)]
pub(crate) struct Log {
    /// The sequence of the next write.
    pub(crate) next_sequence: Sequence,
    /// The number of the next segment.
    pub(crate) next_number: u32,
    /// The predecessor link for the next segment, valid after repair.
    pub(crate) start: Start,
    /// Segments that remain after repair, excluding the next one.
    pub(crate) segments: u64,
    /// Their bytes.
    pub(crate) bytes: u64,
    segments_read: u64,
    bytes_read: u64,
    last: Option<(u32, Ending)>,
    /// The last segment with a valid start record, which repair rewrites.
    last_begun: Option<u32>,
    temporaries: Vec<String>,
    copies: Vec<Leftover>,
    provisional: Vec<Provisional>,
}

/// A copy that an interrupted recovery left.
#[derive(Debug)]
struct Leftover {
    number: u32,
    /// Whether it was read in place of its segment.
    is_intact: bool,
    /// Whether the next segment had started, which makes the replacement due.
    is_due: bool,
}

/// Reads the WAL in `directory`, whose listing is `entries`, starting at `from` (or at the beginning), and passes every write to
/// `visit` in order. Modifies nothing.
pub(crate) async fn read_log(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    from: Option<LogStart>,
    mut visit: impl FnMut(Sequence, OperationRef<'_>) + Send,
) -> Result<Log, Error> {
    let first = from.map_or(0, |from| from.number);
    let mut numbers: Vec<u32> = entries.iter().filter_map(|entry| segment_number(&entry.name)).collect();
    numbers.retain(|number| *number >= first);
    let mut chain = from.map_or(Chain::BEGINNING, |from| Chain::at(from.previous, from.next_sequence));
    if from.is_some() && numbers.first() != Some(&first) {
        let fault = Fault::SegmentMissing { length_bytes: 0 };
        return Err(corrupt(directory, Damage { number: first, offset: 0, length: 0, fault }));
    }
    let (mut bytes, mut bytes_read, mut last) = (0, 0, None);
    let mut visit_record = |record: Record| {
        if let Body::Batch(operations) = record.body {
            for (index, operation) in operations.iter().enumerate() {
                visit(record.header.first_sequence.plus(index as u64), operation);
            }
        }
    };
    let mut intact_copies = Vec::new();
    for (index, number) in numbers.iter().enumerate() {
        let source = Source::of(disk, directory, entries, *number).await?;
        intact_copies.extend((source == Source::Copy).then_some(*number));
        let mut reader = Reader::open_file(disk, directory.join(source.name(*number)), *number).await?;
        let is_synced = index + 1 < numbers.len() || source == Source::Copy;
        let ending = walk(&mut reader, is_synced, &mut chain, &mut visit_record).await?;
        bytes_read += reader.file_bytes();
        bytes += match &ending {
            Ending::Whole { .. } => reader.file_bytes(),
            // The manifest references this segment only after its start record was synced, so this is corruption.
            Ending::Torn { offset: 0, length, fault, .. } if from.is_some_and(|from| from.number == *number) => {
                let (length, fault) = ((*length).max(1), fault.clone());
                return Err(corrupt(directory, Damage { number: *number, offset: 0, length, fault }));
            }
            Ending::Torn { offset, .. } => *offset,
            Ending::Corrupt(damage) => {
                probe("wal: recovery finds a corrupt segment");
                return Err(corrupt(directory, damage.clone()));
            }
        };
        last = Some((*number, ending));
    }
    let whole = matches!(last, Some((_, Ending::Whole { .. }))).then_some(chain);
    let provisional = provisional::read_all(disk, directory, entries, whole, &mut visit_record).await?;
    for file in &provisional {
        if let Standing::Corrupt(Damage { offset, length, fault, .. }) = &file.standing {
            let (file, fault) = (directory.join(provisional_name(file.number)), fault.clone());
            return Err(Error::Corrupt { file, offset: *offset, length: *length, fault, advice: ADVICE });
        }
    }
    let never_began = matches!(last, Some((_, Ending::Torn { offset: 0, .. })));
    let began = if never_began { &numbers[..numbers.len() - 1] } else { &numbers[..] };
    let start = match last {
        Some((previous_number, Ending::Torn { offset, .. })) if !never_began => {
            Start { previous_number, previous_bytes: offset }
        }
        _ => chain.previous(),
    };
    Ok(Log {
        next_sequence: chain.next_sequence(),
        next_number: next_number(entries).ok_or_else(|| numbers_used_up(directory))?,
        start,
        segments: numbers.len() as u64 - u64::from(never_began),
        bytes,
        segments_read: numbers.len() as u64,
        bytes_read,
        last,
        last_begun: began.last().copied(),
        provisional,
        copies: entries
            .iter()
            .filter_map(|entry| copied_number(&entry.name))
            .map(|number| Leftover {
                number,
                is_intact: intact_copies.contains(&number),
                is_due: began.contains(&number) && began.last() != Some(&number),
            })
            .collect(),
        temporaries: entries.iter().map(|entry| entry.name.clone()).filter(|name| is_temporary(name)).collect(),
    })
}

/// What a repair did.
pub(crate) struct Repaired {
    pub(crate) recovery: Recovery,
    /// The segment that is to be replaced by its copy.
    copied: Option<u32>,
    /// There was no space to copy the last segment.
    pub(crate) is_uncopied: bool,
}

/// Makes the recovered writes durable and truncates the torn tail. A log without segments is left unchanged. If `is_full`, the
/// copy of the last segment is skipped when it does not fit.
pub(crate) async fn repair(disk: &AnyDisk, directory: &Path, log: &Log, is_full: bool) -> Result<Repaired, Error> {
    for name in &log.temporaries {
        probe("wal: a leftover temporary file is removed");
        disk.remove(&directory.join(name)).await?;
    }
    if !log.temporaries.is_empty() {
        // Make the removals durable before reusing the names. Otherwise a power loss could preserve only the rename, and a partial
        // copy would pass for a complete one.
        disk.sync_dir(directory).await?;
    }
    for leftover in &log.copies {
        settle(disk, directory, leftover).await?;
    }
    let mut torn_tail = None;
    for file in &log.provisional {
        torn_tail = set_aside_provisional(disk, directory, file, log.next_sequence).await?.or(torn_tail);
    }
    match &log.last {
        None => {}
        Some((_, Ending::Corrupt(damage))) => return Err(corrupt(directory, damage.clone())),
        Some((number, Ending::Whole { .. })) => {
            let segment = disk.open(&directory.join(segment_name(*number)), Access::Append).await?;
            if segment.len().await? > log.start.previous_bytes {
                probe("wal: preallocated space is truncated");
                segment.truncate(log.start.previous_bytes).await?;
            }
            segment.sync().await?;
        }
        Some((number, Ending::Torn { offset, length, zeros, fault })) => {
            let file = directory.join(segment_name(*number));
            let tail = (!zeros).then(|| directory.join(tail_name(*number, *offset)));
            if *offset == 0 {
                probe("wal: a segment with a torn header is set aside");
                set_aside_whole(disk, &file, tail.as_deref()).await?;
            } else {
                probe("wal: a torn tail is truncated");
                set_aside_tail(disk, directory, &file, *offset, tail.as_deref()).await?;
            }
            torn_tail = Some(TornTail {
                file,
                offset: *offset,
                length: *length,
                fault: fault.clone(),
                kept_in: tail,
                missing_from: log.next_sequence,
            });
        }
    }
    let mut copied = log.last_begun;
    let has_copy = |number| log.copies.iter().any(|copy| copy.number == number && copy.is_intact);
    if let Some(number) = log.last_begun.filter(|number| !has_copy(*number)) {
        match copy_segment(disk, directory, number).await {
            Err(Error::Disk(error)) if is_full && error.kind == DiskErrorKind::NoSpace => {
                probe("wal: no space is left to copy the last segment");
                disk.remove(&temporary_path(&directory.join(copy_name(number)))).await?;
                let segment = directory.join(segment_name(number));
                disk.overwrite(&segment).await?;
                disk.open(&segment, Access::Append).await?.sync().await?;
                copied = None;
            }
            written => written?,
        }
    }
    disk.sync_dir(directory).await?;
    let recovery = Recovery { torn_tail, ..log.recovery() };
    Ok(Repaired { recovery, copied, is_uncopied: copied != log.last_begun })
}

/// Completes the replacement that a leftover copy was made for, if it is due. Otherwise, keeps the copy only if it is intact.
async fn settle(disk: &AnyDisk, directory: &Path, leftover: &Leftover) -> Result<(), Error> {
    let Leftover { number, is_intact, is_due } = *leftover;
    let path = directory.join(copy_name(number));
    match (is_intact, is_due) {
        (true, false) => Ok(()),
        (true, true) => {
            probe("wal: a leftover copy replaces its segment");
            Ok(replace(disk, directory, number).await?)
        }
        (false, false) => {
            probe("wal: a damaged copy is removed");
            Ok(disk.remove(&path).await?)
        }
        (false, true) => {
            probe("wal: a damaged copy is written again");
            // The damaged copy gives up its space and keeps its name, which is the only record that the replacement is due.
            disk.open(&path, Access::Append).await?.truncate(0).await?;
            copy_segment(disk, directory, number).await?;
            Ok(replace(disk, directory, number).await?)
        }
    }
}

/// Replaces the last segment with its copy. The next segment must already exist.
pub(crate) async fn replace_last(disk: &AnyDisk, directory: &Path, repaired: &Repaired) -> Result<(), DiskError> {
    match repaired.copied {
        Some(number) => {
            probe("wal: the last segment is replaced by its copy");
            replace(disk, directory, number).await
        }
        None => Ok(()),
    }
}

/// Copies a segment, for [`replace`].
async fn copy_segment(disk: &AnyDisk, directory: &Path, number: u32) -> Result<(), Error> {
    let segment = directory.join(segment_name(number));
    let end = disk.open(&segment, Access::Read).await?.len().await?;
    let to = directory.join(copy_name(number));
    let temporary = copy_to_temporary(disk, &segment, 0..end, &to).await?;
    // The segment was valid when it was replayed. A read that has returned other bytes since must not replace it.
    if !is_whole(disk, temporary.clone(), number).await? {
        let mut error = DiskError::new(DiskErrorKind::InputOutput, "read", &segment);
        error.detail = "the disk returned different data for two reads".to_string();
        return Err(error.into());
    }
    Ok(disk.rename(&temporary, &to).await?)
}

async fn replace(disk: &AnyDisk, directory: &Path, number: u32) -> Result<(), DiskError> {
    disk.rename(&directory.join(copy_name(number)), &directory.join(segment_name(number))).await?;
    disk.sync_dir(directory).await
}

impl Log {
    /// The provisional segment that continues the log, and the sequence after its writes. No other field counts it.
    pub(crate) fn continuation(&self) -> Option<(&Provisional, Sequence)> {
        self.provisional.iter().find_map(|file| match file.standing {
            Standing::Continues { next_sequence } => Some((file, next_sequence)),
            _ => None,
        })
    }

    /// The recovery report before any repair.
    pub(crate) fn recovery(&self) -> Recovery {
        let continuation = self.continuation();
        Recovery {
            sequence: Sequence(continuation.map_or(self.next_sequence, |(_, next)| next).0 - 1),
            segments: self.segments_read + u64::from(continuation.is_some()),
            log_bytes: self.bytes_read + continuation.map_or(0, |(file, _)| file.bytes),
            tables: 0,
            closed_cleanly: matches!(&self.last, None | Some((_, Ending::Whole { sealed: true }))),
            torn_tail: None,
        }
    }
}

/// Clears away a provisional file that does not continue the log.
async fn set_aside_provisional(
    disk: &AnyDisk,
    directory: &Path,
    provisional: &Provisional,
    missing_from: Sequence,
) -> Result<Option<TornTail>, DiskError> {
    let file = directory.join(provisional_name(provisional.number));
    match &provisional.standing {
        Standing::Continues { .. } | Standing::Corrupt(_) => Ok(None),
        Standing::Renamed => disk.remove(&file).await.map(|()| None),
        Standing::Detached { fault, zeros } => {
            probe("wal: a provisional segment is set aside");
            let kept_in = (!zeros).then(|| directory.join(tail_name(provisional.number, 0)));
            set_aside_whole(disk, &file, kept_in.as_deref()).await?;
            let (length, fault) = (provisional.bytes, fault.clone());
            Ok(Some(TornTail { file, offset: 0, length, fault, kept_in, missing_from }))
        }
    }
}

/// Removes a segment with a torn start record from the log: renames it to `tail`, or deletes it if it holds no data.
async fn set_aside_whole(disk: &AnyDisk, file: &Path, tail: Option<&Path>) -> Result<(), DiskError> {
    let Some(tail) = tail else { return disk.remove(file).await };
    disk.open(file, Access::Append).await?.sync().await?;
    disk.rename(file, tail).await
}

/// Copies the bytes from `offset` on to `tail`, unless an earlier recovery already did, and truncates the segment.
async fn set_aside_tail(
    disk: &AnyDisk,
    directory: &Path,
    file: &Path,
    offset: u64,
    tail: Option<&Path>,
) -> Result<(), DiskError> {
    let segment = disk.open(file, Access::Append).await?;
    if let Some(tail) = tail
        && !exists(disk, tail).await?
    {
        let end = segment.len().await?;
        disk.rename(&copy_to_temporary(disk, file, offset..end, tail).await?, tail).await?;
    }
    // The copy's name must be durable before the original is truncated.
    disk.sync_dir(directory).await?;
    segment.truncate(offset).await?;
    segment.sync().await
}

/// Copies a range of a file to the temporary file of `to`, syncs it and returns its path.
async fn copy_to_temporary(disk: &AnyDisk, file: &Path, range: Range<u64>, to: &Path) -> Result<PathBuf, DiskError> {
    let original = disk.open(file, Access::Read).await?;
    let temporary = temporary_path(to);
    let copy = disk.create(&temporary).await?;
    let mut position = range.start;
    while position < range.end {
        let wanted = usize::try_from(range.end - position).unwrap_or(usize::MAX).min(COPY_BYTES.get());
        let chunk: Bytes = original.read_at(position, wanted).await?;
        if chunk.is_empty() {
            return Err(DiskError::new(DiskErrorKind::InputOutput, "read", file));
        }
        position += chunk.len() as u64;
        copy.append(vec![chunk]).await?;
    }
    copy.sync().await?;
    Ok(temporary)
}

async fn exists(disk: &AnyDisk, path: &Path) -> Result<bool, DiskError> {
    match disk.open(path, Access::Read).await {
        Ok(_) => Ok(true),
        Err(error) if error.kind == DiskErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

/// The error for a damaged range of the log in `directory`.
pub(crate) fn corrupt(directory: &Path, damage: Damage) -> Error {
    let Damage { number, offset, length, fault } = damage;
    Error::Corrupt { file: directory.join(segment_name(number)), offset, length, fault, advice: ADVICE }
}

fn numbers_used_up(directory: &Path) -> DiskError {
    let mut error = DiskError::new(DiskErrorKind::NoSpace, "create", directory);
    error.detail = "all 4,294,967,295 log numbers are exhausted; move the data to a new directory".to_string();
    error
}
