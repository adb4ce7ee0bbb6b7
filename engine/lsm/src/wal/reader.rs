//! Reads the records of one log file in bounded memory, and gathers evidence about unreadable bytes.
//!
//! ```text
//!   file     ═══════════════════════════════════════════
//!   window          [·········]                            256 KiB, or one record when that is longer
//!   position            ▲
//! ```
//!
//! The file length is sampled once, at open, so a reader does not see later appends beyond it. Only the end of the file ends the log: a failed
//! read is always an error. (RocksDB once treated one as the end of the log and lost the writes that followed.)

use std::path::{Path, PathBuf};

use bytes::{Bytes, BytesMut};

use super::classify::Evidence;
use super::names::segment_name;
use crate::erased::{AnyDisk, AnyFile};
use crate::error::Error;
use crate::format::Fault;
use crate::format::record::{Body, HEADER_BYTES, Header, Place};
use crate::format::segment::{self, BEGINNING_BYTES, FORMAT_VERSION, PREAMBLE_BYTES, WAL_MAGIC};
use crate::world::{Access, Disk, DiskError, DiskErrorKind, File, Limit, probe};

const WINDOW_BYTES: Limit<usize> = Limit::new("bytes in a read of the WAL", 256 * 1024, 256);

/// A valid record.
#[derive(Debug)]
pub(crate) struct Record {
    /// Where its header begins.
    pub(crate) offset: u64,
    /// Its header.
    pub(crate) header: Header,
    /// The decoded payload. Its operations share the read buffer.
    pub(crate) body: Body,
}

/// What is found at the reader's position.
#[derive(Debug)]
pub(crate) enum Step {
    /// A record. The reader has advanced past it.
    Record(Record),
    /// The end of the file.
    End,
    /// Bytes that are not a valid record. The reader has not advanced.
    Unreadable(Fault),
}

/// A reader of one segment.
#[derive(Debug)]
pub(crate) struct Reader {
    file: AnyFile,
    path: PathBuf,
    number: u32,
    /// The format version from the preamble.
    version: u32,
    file_bytes: u64,
    position: u64,
    window: Bytes,
    window_offset: u64,
}

impl Reader {
    /// Opens segment `number` of `directory`.
    pub(crate) async fn open(disk: &AnyDisk, directory: &Path, number: u32) -> Result<Self, DiskError> {
        Self::open_file(disk, directory.join(segment_name(number)), number).await
    }

    /// Opens a segment by its path.
    pub(crate) async fn open_file(disk: &AnyDisk, path: PathBuf, number: u32) -> Result<Self, DiskError> {
        let file = disk.open(&path, Access::Read).await?;
        let file_bytes = file.len().await?;
        let version = FORMAT_VERSION;
        Ok(Self { file, path, number, version, file_bytes, position: 0, window: Bytes::new(), window_offset: 0 })
    }

    /// The number of the segment.
    pub(crate) fn number(&self) -> u32 {
        self.number
    }

    /// The length of the file when it was opened.
    pub(crate) fn file_bytes(&self) -> u64 {
        self.file_bytes
    }

    /// Whether nothing was read yet.
    pub(crate) fn is_at_the_beginning(&self) -> bool {
        self.position == 0
    }

    /// Where the next record begins.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// Skips forward to `offset`, for example past a damaged range. Returns false at the end of the file.
    pub(crate) fn skip_to(&mut self, offset: u64) -> bool {
        self.position = self.position.max(offset);
        self.position < self.file_bytes
    }

    /// Ignores the rest of the file.
    pub(crate) fn end_here(&mut self) {
        self.file_bytes = self.position;
    }

    /// Whether a new read finds a record at the position. It does not advance.
    pub(crate) async fn is_readable_now(&mut self) -> Result<bool, Error> {
        let position = self.position;
        self.window = Bytes::new();
        let step = self.step().await?;
        self.position = position;
        Ok(matches!(step, Step::Record(_)))
    }

    /// Like `step`, for a segment that may still be written. It loses its preallocated end when the next one begins.
    pub(crate) async fn step_while_written(&mut self) -> Result<Step, Error> {
        let step = self.step().await;
        if !matches!(step, Err(Error::Disk(_))) {
            return step;
        }
        let file_bytes = self.file.len().await?;
        if !(self.position..self.file_bytes).contains(&file_bytes) {
            return step;
        }
        self.file_bytes = file_bytes;
        self.step().await
    }

    /// Reads what is at the position.
    pub(crate) async fn step(&mut self) -> Result<Step, Error> {
        if self.position == 0 {
            let head = self.read(0, PREAMBLE_BYTES.min(self.remaining())).await?;
            match segment::decode_preamble(WAL_MAGIC, self.number, &head) {
                Err(fault) => return Ok(Step::Unreadable(fault)),
                Ok(version @ 1..=FORMAT_VERSION) => {
                    self.version = version;
                    self.position = PREAMBLE_BYTES as u64;
                }
                Ok(found) => {
                    let path = self.path.clone();
                    return Err(Error::NewerFormat { path, found, supported: FORMAT_VERSION });
                }
            }
        } else if self.remaining() == 0 {
            return Ok(Step::End);
        }
        let (offset, available) = (self.position, self.remaining());
        if available < HEADER_BYTES {
            let (available, needed) = (available as u64, HEADER_BYTES as u64);
            return Ok(Step::Unreadable(Fault::ShortHeader { available, needed }));
        }
        let checked = self.record_at(offset).await?;
        let place = self.place(offset);
        match checked.and_then(|(header, payload)| Ok((header, header.body(&payload, place, self.version)?))) {
            Err(fault) => Ok(Step::Unreadable(fault)),
            Ok((header, body)) => {
                self.position += header.record_bytes();
                Ok(Step::Record(Record { offset, header, body }))
            }
        }
    }

    /// Like [`Self::step`], but reads unreadable bytes a second time. A read that went wrong must not pass for a torn tail.
    pub(crate) async fn verified_step(&mut self) -> Result<Step, Error> {
        let position = self.position;
        let first = match self.step().await? {
            Step::Unreadable(fault) => fault,
            readable => return Ok(readable),
        };
        self.position = position;
        self.window = Bytes::new();
        match self.step().await? {
            Step::Unreadable(second) if second != first => {
                probe("wal: two reads of a segment differ");
                let mut error = DiskError::new(DiskErrorKind::InputOutput, "read", &self.path);
                error.detail = format!("two reads at offset {} returned different bytes", self.position);
                Err(error.into())
            }
            step => Ok(step),
        }
    }

    /// Scans the rest of the file for evidence about the unreadable bytes at the current position.
    pub(crate) async fn evidence(&mut self, fault: Fault, has_successor: bool) -> Result<Evidence, Error> {
        let offset = self.position;
        // A segment without a complete start record is classified as a whole.
        let zeros = self.is_zero_from(if offset < BEGINNING_BYTES { 0 } else { offset }).await?;
        let mut evidence = Evidence {
            offset,
            file_bytes: self.file_bytes,
            fault,
            has_successor,
            proven_by_record: false,
            next_record: None,
            zeros,
        };
        if zeros {
            return Ok(evidence);
        }
        let mut from = offset + 1;
        while from + HEADER_BYTES as u64 <= self.file_bytes && !evidence.proven_by_record {
            let length = WINDOW_BYTES.get().min(usize_of(self.file_bytes - from));
            let chunk = self.read(from, length).await?;
            for candidate in plausible_headers(&chunk, self.place(from), self.file_bytes) {
                if let Ok((header, _)) = self.record_at(candidate).await? {
                    evidence.next_record.get_or_insert(candidate);
                    evidence.proven_by_record |= header.synced_offset > offset;
                }
            }
            from += (length - HEADER_BYTES + 1) as u64;
        }
        Ok(evidence)
    }

    async fn is_zero_from(&mut self, mut offset: u64) -> Result<bool, DiskError> {
        while offset < self.file_bytes {
            let chunk = self.read(offset, WINDOW_BYTES.get().min(usize_of(self.file_bytes - offset))).await?;
            if chunk.iter().any(|byte| *byte != 0) {
                return Ok(false);
            }
            offset += chunk.len() as u64;
        }
        Ok(true)
    }

    /// The header and payload of the record at `offset`, if its length and checksum are valid. The file must contain at least
    /// a full header there.
    async fn record_at(&mut self, offset: u64) -> Result<Result<(Header, Bytes), Fault>, DiskError> {
        let head = header_bytes(&self.read(offset, HEADER_BYTES).await?);
        let header = Header::read(&head);
        let available = self.file_bytes - offset - HEADER_BYTES as u64;
        if let Err(fault) = header.check_length(&head, available) {
            return Ok(Err(fault));
        }
        let payload = self.read(offset + HEADER_BYTES as u64, header.payload_bytes as usize).await?;
        Ok(header.check_sum(&head, &payload, self.place(offset)).map(|()| (header, payload)))
    }

    /// Exactly `length` bytes at `offset`, which must be within the file.
    async fn read(&mut self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        let end = offset + length as u64;
        assert!(end <= self.file_bytes, "read past the end of the file");
        if offset < self.window_offset || end > self.window_offset + self.window.len() as u64 {
            let wanted = length.max(WINDOW_BYTES.get()).min(usize_of(self.file_bytes - offset));
            self.window = self.fill(offset, wanted).await?;
            self.window_offset = offset;
        }
        let start = usize_of(offset - self.window_offset);
        Ok(self.window.slice(start..start + length))
    }

    async fn fill(&self, offset: u64, wanted: usize) -> Result<Bytes, DiskError> {
        let first = self.file.read_at(offset, wanted).await?;
        if first.len() == wanted {
            return Ok(first);
        }
        let mut filled = BytesMut::from(&first[..]);
        while filled.len() < wanted {
            let more = self.file.read_at(offset + filled.len() as u64, wanted - filled.len()).await?;
            if more.is_empty() {
                let mut error = DiskError::new(DiskErrorKind::InputOutput, "read", &self.path);
                error.detail = format!("the file shrank below {} bytes while it was being read", self.file_bytes);
                return Err(error);
            }
            filled.extend_from_slice(&more);
        }
        Ok(filled.freeze())
    }

    fn place(&self, offset: u64) -> Place {
        Place { log_number: self.number, offset }
    }

    fn remaining(&self) -> usize {
        usize_of(self.file_bytes - self.position)
    }
}

/// The offsets in `chunk`, which begins at `start`, that could hold a record header of this file.
fn plausible_headers(chunk: &Bytes, start: Place, file_bytes: u64) -> impl Iterator<Item = u64> + Send + '_ {
    chunk.windows(HEADER_BYTES).enumerate().filter_map(move |(index, window)| {
        let place = Place { offset: start.offset + index as u64, ..start };
        let available = file_bytes - place.offset - HEADER_BYTES as u64;
        Header::read(&header_bytes(window)).is_plausible(place, available).then_some(place.offset)
    })
}

fn header_bytes(bytes: &[u8]) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    header.copy_from_slice(bytes);
    header
}

fn usize_of(bytes: u64) -> usize {
    usize::try_from(bytes).unwrap_or(usize::MAX)
}
