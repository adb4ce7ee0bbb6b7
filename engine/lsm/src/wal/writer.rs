//! The WAL writer. The committer owns it (`db::commit`), and only a crash cancels its operations.
//!
//! ```text
//!   append(group)   encode all batches into one buffer ─▶ one append
//!   sync            makes the appended records durable; the next record carries the new synced offset
//!   rotate          sync ─▶ drop the preallocated rest ─▶ sync ─▶ create the next segment, recording this one's length ─▶ sync ─▶ sync_dir
//!   rotate_early    create the next segment under a provisional name, and leave the syncs to `sealing`
//!   seal            marks a clean shutdown. A rotation writes none, because a crash right after it would pass for one
//! ```
//!
//! After an error the writer must not be used: the state on disk is unknown, and a later sync could report success for lost data.
//! Recovery determines what was written.
//!
//! The exception is an append that runs out of space. The writer durably truncates the partial append, and
//! [`Writer::is_intact`] reports that the log is unchanged. A sync that runs out of space is fatal.

use std::future::Future;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::names::{provisional_name, segment_name};
use super::recovery::{Log, LogStart};
use super::sealing::{Rotation, Sealing};
use crate::erased::{AnyDisk, AnyFile};
use crate::format::Sequence;
use crate::format::operation;
use crate::format::record::{self, HEADER_BYTES, Kind, Place};
use crate::format::segment::{self, BEGINNING_BYTES, PREALLOCATION_UNIT_BYTES, Start};
use crate::world::{Access, Disk, DiskError, DiskErrorKind, File, Limit, probe};

/// Unsynced records are written back in chunks of this size, so that a rotation does not wait for a whole segment.
const WRITEBACK_BYTES: Limit<u64> = Limit::new("bytes in a writeback of the WAL", 1024 * 1024, 64);

/// The most that a segment is preallocated ahead of its records.
const PREALLOCATION_BYTES_MAX: u64 = 256 * 1024;
const PREALLOCATION_BYTES_FIRST: u64 = 16 * 1024;

/// An atomic batch, ready to be written.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Append<'a> {
    /// The sequence of its first operation.
    pub(crate) first_sequence: Sequence,
    /// How many operations it has, at least one.
    pub(crate) count: u32,
    /// The operations, encoded.
    pub(crate) encoded: &'a [u8],
}

/// The WAL's size, and its activity since it was opened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Counters {
    /// Existing segments.
    pub(crate) segments: u64,
    /// Bytes in them.
    pub(crate) bytes: u64,
    /// Bytes written since it was opened.
    pub(crate) bytes_written: u64,
    /// Appends of groups.
    pub(crate) appends: u64,
    /// Syncs of segments.
    pub(crate) syncs: u64,
}

/// Appends to the last segment of the WAL.
#[derive(Debug)]
pub(crate) struct Writer {
    disk: AnyDisk,
    directory: PathBuf,
    segment_bytes: u64,
    number: u32,
    file: Arc<AnyFile>,
    sealing: Sealing,
    length: u64,
    synced: u64,
    /// How far to preallocate at a time; 0 for not at all.
    preallocation_bytes: u64,
    /// The length to which the segment was preallocated; 0 if it was not.
    allocated: u64,
    began: LogStart,
    is_intact: bool,
    counters: Counters,
}

impl Writer {
    /// Starts the next segment of `log`, which must be repaired and fully durable. Segments rotate at about `segment_bytes`.
    pub(crate) async fn begin(
        disk: AnyDisk,
        directory: PathBuf,
        segment_bytes: u64,
        log: &Log,
    ) -> Result<Self, DiskError> {
        let number = log.next_number;
        let (file, length) = create_segment(&disk, &directory, number, log.start, log.next_sequence).await?;
        let counters = Counters {
            segments: log.segments + 1,
            bytes: log.bytes + length,
            bytes_written: length,
            appends: 0,
            syncs: 1,
        };
        let began = LogStart { number, previous: log.start, next_sequence: log.next_sequence };
        let synced = length;
        let (preallocation_bytes, allocated) = (0, 0);
        Ok(Self {
            disk,
            directory,
            segment_bytes,
            number,
            file: Arc::new(file),
            sealing: Sealing::default(),
            length,
            synced,
            preallocation_bytes,
            allocated,
            began,
            is_intact: true,
            counters,
        })
    }

    /// Preallocates segments, which makes each sync cheaper. They are expected to reach `expected_bytes`.
    pub(crate) fn preallocate(&mut self, expected_bytes: u64) {
        self.preallocation_bytes = (expected_bytes.min(self.segment_bytes) / 8).clamp(1, PREALLOCATION_BYTES_MAX);
    }

    /// Whether the next group needs a new segment. The last group of a segment exceeds its size: if groups had to fit, each one of over
    /// half a segment would pay for a rotation.
    pub(crate) fn is_full(&self) -> bool {
        self.length > BEGINNING_BYTES && self.length >= self.segment_bytes
    }

    /// Appends a group of batches, each as one record. None of them is durable before [`Writer::sync`].
    pub(crate) async fn append(&mut self, group: &[Append<'_>]) -> Result<(), DiskError> {
        if group.is_empty() {
            return Ok(());
        }
        let group_bytes: usize = group.iter().map(Append::record_bytes).sum();
        let end = self.length + group_bytes as u64;
        // No record follows the group that fills the segment.
        if self.preallocation_bytes > 0 && end > self.allocated && end < self.segment_bytes {
            // Recovery reads the unused space twice, so a log that is hardly written has little.
            let ahead = (end / 2).max(PREALLOCATION_BYTES_FIRST).min(self.preallocation_bytes);
            self.allocated = (end + ahead).next_multiple_of(PREALLOCATION_UNIT_BYTES);
            self.file.preallocate(self.allocated).await;
        }
        let mut buffer = BytesMut::with_capacity(group_bytes);
        for batch in group {
            assert!(batch.count > 0, "an empty batch must not be logged");
            let place = self.place(buffer.len());
            record::encode(&mut buffer, place, Kind::Batch, batch.first_sequence, self.synced, |buffer| {
                operation::put_payload(buffer, batch.count, batch.encoded);
            });
        }
        assert_eq!(buffer.len(), group_bytes, "the record length differs from the computed length");
        self.append_bytes(buffer.freeze()).await?;
        self.counters.appends += 1;
        Ok(())
    }

    /// Makes all appended records durable, unless they already are.
    pub(crate) async fn sync(&mut self) -> Result<(), DiskError> {
        if self.is_synced() {
            return Ok(());
        }
        let length = self.length;
        self.is_intact = false;
        self.sealing.finished().await?;
        self.file.sync().await?;
        self.is_intact = true;
        self.synced = length;
        self.counters.syncs += 1;
        Ok(())
    }

    /// Whether everything appended is durable.
    pub(crate) fn is_synced(&self) -> bool {
        self.synced == self.length
    }

    pub(crate) fn unsynced_bytes(&self) -> u64 {
        self.length - self.synced
    }

    /// Makes the segment durable, with exactly the length of its records.
    async fn finish(&mut self) -> Result<(), DiskError> {
        self.sync().await?;
        if std::mem::take(&mut self.allocated) > self.length {
            self.is_intact = false;
            self.file.truncate(self.length).await?;
            self.file.sync().await?;
            self.is_intact = true;
            self.counters.syncs += 1;
        }
        Ok(())
    }

    /// Ends the log with a durable seal record. Nothing may be appended afterwards.
    pub(crate) async fn seal(&mut self, next_sequence: Sequence) -> Result<(), DiskError> {
        self.finish().await?;
        let mut buffer = BytesMut::with_capacity(HEADER_BYTES);
        record::encode(&mut buffer, self.place(0), Kind::Seal, next_sequence, self.synced, |_| {});
        self.append_bytes(buffer.freeze()).await?;
        self.sync().await
    }

    /// Whether the writer is still usable after a failed call: it ran out of space and its partial write was rolled back.
    pub(crate) fn is_intact(&self) -> bool {
        self.is_intact
    }

    /// The position of the current segment's start, from which recovery can begin.
    pub(crate) fn began(&self) -> LogStart {
        self.began
    }

    pub(crate) fn counters(&self) -> Counters {
        self.counters
    }

    /// The segment that is being written.
    pub(crate) fn path(&self) -> PathBuf {
        self.directory.join(segment_name(self.number))
    }

    /// Tells when the latest background rotation has finished.
    pub(crate) fn sealing(&self) -> Sealing {
        self.sealing.clone()
    }

    /// Syncs the segment and starts the next, which receives the caller's next write.
    pub(crate) async fn rotate(&mut self, next_sequence: Sequence) -> Result<(), DiskError> {
        self.finish().await?;
        self.switch(segment_name, next_sequence).await?;
        settle_segment(&self.disk, &self.directory, &self.file).await?;
        (self.is_intact, self.synced) = (true, self.length);
        self.counters.syncs += 1;
        Ok(())
    }

    /// Starts the next segment without a sync, and returns the rest of the rotation, which the caller must spawn.
    pub(crate) async fn rotate_early(
        &mut self,
        next_sequence: Sequence,
    ) -> Result<impl Future<Output = Result<(), DiskError>> + Send + use<>, DiskError> {
        assert!(self.allocated == 0, "the segment must end with its last write");
        self.is_intact = false;
        self.sealing.finished().await?;
        let old = self.switch(provisional_name, next_sequence).await?;
        self.is_intact = true;
        self.counters.syncs += 2;
        let (disk, directory) = (self.disk.clone(), self.directory.clone());
        Ok(self
            .sealing
            .begin(Rotation { disk, directory, old, new: Arc::clone(&self.file), number: self.number })
            .await)
    }

    /// Continues in a new file, of which nothing is durable yet. Returns the old one.
    async fn switch(&mut self, name: fn(u32) -> String, next_sequence: Sequence) -> Result<Arc<AnyFile>, DiskError> {
        let number = self.number.checked_add(1).ok_or_else(|| self.error("create", "log numbers are exhausted"))?;
        let start = Start { previous_number: self.number, previous_bytes: self.length };
        let path = self.directory.join(name(number));
        self.is_intact = false;
        let (file, length) = match begin_segment(&self.disk, &path, number, start, next_sequence).await {
            Err(error) if error.kind == DiskErrorKind::NoSpace => {
                probe("wal: a new segment finds no space");
                // Nothing references the new segment yet, and a retry needs its name. The removal must be durable: after a power
                // loss the name would prove that later appends to the old segment were synced.
                self.is_intact = match self.disk.remove(&path).await {
                    Ok(()) => self.disk.sync_dir(&self.directory).await.is_ok(),
                    Err(error) => error.kind == DiskErrorKind::NotFound,
                };
                return Err(error);
            }
            begun => begun?,
        };
        (self.number, self.length, self.synced) = (number, length, 0);
        self.began = LogStart { number, previous: start, next_sequence };
        self.counters.segments += 1;
        self.counters.bytes += length;
        self.counters.bytes_written += length;
        Ok(std::mem::replace(&mut self.file, Arc::new(file)))
    }

    async fn append_bytes(&mut self, bytes: Bytes) -> Result<(), DiskError> {
        let appended = bytes.len() as u64;
        self.is_intact = false;
        let offset = match self.file.append(vec![bytes]).await {
            Err(error) if error.kind == DiskErrorKind::NoSpace => {
                probe("wal: an append without space is undone");
                self.is_intact = Box::pin(self.take_back()).await.is_ok();
                return Err(error);
            }
            appended => appended?,
        };
        if offset != self.length {
            // Checksums are seeded with the offset: these records would be unreadable.
            return Err(self.error("append", "the log was modified by another writer"));
        }
        self.is_intact = true;
        self.length += appended;
        if let Some(range) = completed_chunks(offset, self.length).filter(|range| range.start >= self.synced) {
            self.file.start_writeback(range);
        }
        self.counters.bytes += appended;
        self.counters.bytes_written += appended;
        Ok(())
    }

    /// Truncates a partial append after running out of space, because recovery would replay any complete records in it.
    /// The old file handle is poisoned, so the writer continues with a new one.
    async fn take_back(&mut self) -> Result<(), DiskError> {
        self.sealing.finished().await?;
        let file = self.disk.open(&self.path(), Access::Append).await?;
        file.truncate(self.length).await?;
        file.sync().await?;
        (self.file, self.synced, self.allocated) = (Arc::new(file), self.length, 0);
        self.counters.syncs += 1;
        Ok(())
    }

    fn place(&self, bytes_before: usize) -> Place {
        Place { log_number: self.number, offset: self.length + bytes_before as u64 }
    }

    fn error(&self, operation: &'static str, detail: &str) -> DiskError {
        let mut error = DiskError::new(DiskErrorKind::InputOutput, operation, &self.path());
        error.detail = detail.to_string();
        error
    }
}

impl Append<'_> {
    /// The size of its record, including the header.
    fn record_bytes(&self) -> usize {
        HEADER_BYTES + operation::payload_bytes(self.count, self.encoded.len())
    }
}

/// The writeback chunks that an append of `start..end` completes, if any.
fn completed_chunks(start: u64, end: u64) -> Option<Range<u64>> {
    let chunk_bytes = WRITEBACK_BYTES.get();
    Some(start - start % chunk_bytes..end - end % chunk_bytes).filter(|range| !range.is_empty())
}

/// Creates an empty WAL that starts at `log`.
pub(crate) async fn begin_empty(disk: &AnyDisk, directory: &Path, log: LogStart) -> Result<(), DiskError> {
    create_segment(disk, directory, log.number, log.previous, log.next_sequence).await.map(|_segment| ())
}

/// Creates a segment and makes its name and start record durable. Its predecessor must be fully durable.
async fn create_segment(
    disk: &AnyDisk,
    directory: &Path,
    number: u32,
    start: Start,
    next_sequence: Sequence,
) -> Result<(AnyFile, u64), DiskError> {
    let (file, length) =
        begin_segment(disk, &directory.join(segment_name(number)), number, start, next_sequence).await?;
    settle_segment(disk, directory, &file).await?;
    Ok((file, length))
}

/// Creates a segment and writes its start record, without syncing.
async fn begin_segment(
    disk: &AnyDisk,
    path: &Path,
    number: u32,
    start: Start,
    next_sequence: Sequence,
) -> Result<(AnyFile, u64), DiskError> {
    let beginning = segment::encode_beginning(number, start, next_sequence);
    let length = beginning.len() as u64;
    let file = disk.create(path).await?;
    file.append(vec![beginning]).await?;
    Ok((file, length))
}

/// Syncs a new segment and its directory entry.
async fn settle_segment(disk: &AnyDisk, directory: &Path, file: &AnyFile) -> Result<(), DiskError> {
    file.sync().await?;
    disk.sync_dir(directory).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_chunk_is_written_back_by_the_append_that_completes_it() {
        const CHUNK: u64 = WRITEBACK_BYTES.usual();
        assert_eq!(completed_chunks(10, CHUNK - 1), None);
        assert_eq!(completed_chunks(CHUNK - 1, CHUNK), Some(0..CHUNK));
        assert_eq!(completed_chunks(CHUNK, CHUNK + 1), None);
        assert_eq!(completed_chunks(CHUNK + 1, 3 * CHUNK + 7), Some(CHUNK..3 * CHUNK));
    }
}
