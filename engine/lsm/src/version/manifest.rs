//! The manifest, a log of version edits, and the `CURRENT` file that points to it. Each edit is synced before anything relies on it.
//!
//! ```text
//!   CURRENT ─▶ manifest-7    preamble │ full state, as one edit │ edit │ edit │ torn
//!
//!   switch     write manifest-8 with the full state, sync, sync the directory
//!              write CURRENT.tmp, sync ─▶ rename to CURRENT ─▶ sync the directory ─▶ remove manifest-7
//! ```
//!
//! Records are framed as in the WAL, with checksums seeded by the manifest's number and the record's offset. Each edit proves that its
//! predecessor was synced, so damage before the last edit is corruption. A torn last edit is ignored, because no file was deleted on the
//! basis of it. (Otherwise a file that earlier edits reference would be missing, and opening fails.) Every open starts a new manifest,
//! so none is appended to after a crash.

use std::path::{Path, PathBuf};

use bytes::{Bytes, BytesMut};

use super::names::{CURRENT, CURRENT_TEMPORARY, manifest_name, manifest_number};
use crate::erased::{AnyDisk, AnyFile};
use crate::error::Error;
use crate::format::checksum::Checksum;
use crate::format::record::{self, Body, HEADER_BYTES, Header, Kind, Place};
use crate::format::segment::{MANIFEST_MAGIC, Magic, PREAMBLE_BYTES, decode_preamble, put_preamble};
use crate::format::{Fault, Sequence};
use crate::table::table_number;
use crate::world::{Access, Directory, Disk, DiskError, DiskErrorKind, File, probe};

/// The format of the manifests that this program writes, and the newest that it reads.
pub(crate) const FORMAT_VERSION: u32 = 1;

/// Operator advice for a corrupt manifest.
pub(crate) const ADVICE: &str = "nothing was changed; restore the directory from a backup, or rebuild a new one \
                                 from the other replicas (`stormglass inspect manifest` shows what is readable)";

/// Operator advice for a `CURRENT` that is missing, corrupt, or names no file.
pub(crate) const POINTER_ADVICE: &str =
    "nothing was changed; `stormglass relink DIRECTORY` rewrites CURRENT if an intact manifest is left";

/// A manifest that is being written.
pub(crate) struct ManifestWriter {
    path: PathBuf,
    number: u32,
    file: AnyFile,
    length: u64,
    is_intact: bool,
}

impl ManifestWriter {
    /// Writes manifest `number`, starting with the edit `everything`, and makes it current.
    pub(crate) async fn begin(
        disk: &AnyDisk,
        directory: &Path,
        number: u32,
        everything: &[u8],
    ) -> Result<Self, DiskError> {
        let prepared = Self::prepare(disk, directory, number, everything).await?;
        prepared.switch(disk, directory).await
    }

    /// Writes manifest `number` and `CURRENT.tmp`. Nothing relies on either until [`ManifestWriter::switch`], so a failure is harmless.
    pub(crate) async fn prepare(
        disk: &AnyDisk,
        directory: &Path,
        number: u32,
        everything: &[u8],
    ) -> Result<Self, DiskError> {
        let path = directory.join(manifest_name(number));
        let file = disk.create(&path).await?;
        let beginning = encode(MANIFEST_MAGIC, number, &[everything]);
        let length = beginning.len() as u64;
        file.append(vec![beginning]).await?;
        file.sync().await?;
        disk.sync_dir(directory).await?;
        write_pointer(disk, directory, number).await?;
        Ok(Self { path, number, file, length, is_intact: true })
    }

    /// Makes a prepared manifest current.
    pub(crate) async fn switch(self, disk: &AnyDisk, directory: &Path) -> Result<Self, DiskError> {
        probe("manifest: CURRENT switches to a new manifest");
        disk.rename(&directory.join(CURRENT_TEMPORARY), &directory.join(CURRENT)).await?;
        disk.sync_dir(directory).await?;
        Ok(self)
    }

    /// Appends and syncs an edit. After an error the outcome is unknown, unless the manifest is still intact: then the disk was full
    /// and the partial record has been truncated.
    pub(crate) async fn append(&mut self, disk: &AnyDisk, edit: &[u8]) -> Result<(), DiskError> {
        let mut buffer = BytesMut::new();
        let place = Place { log_number: self.number, offset: self.length };
        record::encode(&mut buffer, place, Kind::Edit, Sequence::ZERO, self.length, |buffer| {
            buffer.extend_from_slice(edit);
        });
        let appended = buffer.len() as u64;
        self.is_intact = false;
        let offset = match self.file.append(vec![buffer.freeze()]).await {
            Err(error) if error.kind == DiskErrorKind::NoSpace => {
                probe("manifest: an append without space is undone");
                self.is_intact = self.take_back(disk).await.is_ok();
                return Err(error);
            }
            appended => appended?,
        };
        if offset != self.length {
            let mut error = DiskError::new(DiskErrorKind::InputOutput, "append", &self.path);
            error.detail = "the manifest was modified by another writer".to_string();
            return Err(error);
        }
        self.length += appended;
        self.file.sync().await?;
        self.is_intact = true;
        Ok(())
    }

    /// Truncates a partial edit through a new handle, because the old one is poisoned.
    async fn take_back(&mut self, disk: &AnyDisk) -> Result<(), DiskError> {
        let file = disk.open(&self.path, Access::Append).await?;
        file.truncate(self.length).await?;
        file.sync().await?;
        self.file = file;
        Ok(())
    }

    /// Whether the last append is known to have either completed or been rolled back.
    pub(crate) fn is_intact(&self) -> bool {
        self.is_intact
    }

    pub(crate) fn number(&self) -> u32 {
        self.number
    }

    pub(crate) fn length(&self) -> u64 {
        self.length
    }
}

/// Makes an existing manifest current.
pub(crate) async fn point_to(disk: &AnyDisk, directory: &Path, number: u32) -> Result<(), DiskError> {
    write_pointer(disk, directory, number).await?;
    disk.rename(&directory.join(CURRENT_TEMPORARY), &directory.join(CURRENT)).await?;
    disk.sync_dir(directory).await
}

/// What is wrong with `CURRENT`, if it is corrupt, names no file, or is missing although a table shows that it existed.
pub(crate) async fn pointer_fault(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
) -> Result<Option<Error>, Error> {
    let missing = match current_number(disk, directory).await {
        Err(error) if error.is_corruption() => return Ok(Some(error)),
        Err(error) => return Err(error),
        Ok(Some(number)) => Some(manifest_name(number)).filter(|name| entries.iter().all(|entry| entry.name != *name)),
        Ok(None) => entries.iter().any(|entry| table_number(&entry.name).is_some()).then(|| CURRENT.to_string()),
    };
    let (fault, advice) = (Fault::FileMissing, POINTER_ADVICE);
    Ok(missing.map(|name| Error::Corrupt { file: directory.join(name), offset: 0, length: 0, fault, advice }))
}

async fn write_pointer(disk: &AnyDisk, directory: &Path, number: u32) -> Result<(), DiskError> {
    let temporary = directory.join(CURRENT_TEMPORARY);
    match disk.remove(&temporary).await {
        // Make the removal durable before reusing the name. Otherwise a power loss could persist only the rename, and the stale
        // file would become `CURRENT`.
        Ok(()) => {
            probe("manifest: a leftover pointer file is removed");
            disk.sync_dir(directory).await?
        }
        Err(error) if error.kind == DiskErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    let file = disk.create(&temporary).await?;
    file.append(vec![Bytes::from(encode_current(number))]).await?;
    file.sync().await
}

/// The content of `CURRENT`: two lines of text.
fn encode_current(number: u32) -> String {
    let line = format!("{}\n", manifest_name(number));
    let mut checksum = Checksum::seeded(0, 0);
    checksum.update(line.as_bytes());
    format!("{line}checksum {:08x}\n", checksum.finish())
}

fn decode_current(content: &[u8]) -> Option<u32> {
    let content = std::str::from_utf8(content).ok()?;
    let number = manifest_number(content.lines().next()?)?;
    (encode_current(number) == content).then_some(number)
}

/// The records of a manifest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ManifestContent {
    pub(crate) number: u32,
    /// Each edit's offset and payload; the first holds the full state.
    pub(crate) edits: Vec<(u64, Bytes)>,
    /// File size in bytes.
    pub(crate) length: u64,
    /// Offset and fault of a torn last edit.
    pub(crate) torn: Option<(u64, Fault)>,
}

/// The number of the manifest that `CURRENT` names; `None` when there is no `CURRENT`.
pub(crate) async fn current_number(disk: &AnyDisk, directory: &Path) -> Result<Option<u32>, Error> {
    let path = directory.join(CURRENT);
    let content = match disk.open(&path, Access::Read).await {
        Ok(file) => file.read_at(0, 256).await?,
        Err(error) if error.kind == DiskErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let number = decode_current(&content);
    let (length, fault) = (content.len() as u64, Fault::MalformedPayload);
    number.map(Some).ok_or(Error::Corrupt { file: path, offset: 0, length, fault, advice: POINTER_ADVICE })
}

/// Reads the manifest that `CURRENT` names; `None` when there is no `CURRENT`.
pub(crate) async fn read_current(disk: &AnyDisk, directory: &Path) -> Result<Option<ManifestContent>, Error> {
    let Some(number) = current_number(disk, directory).await? else { return Ok(None) };
    let path = directory.join(manifest_name(number));
    match read(disk, &path, number).await {
        Err(Error::Disk(error)) if error.kind == DiskErrorKind::NotFound => {
            Err(Error::Corrupt { file: path, offset: 0, length: 0, fault: Fault::FileMissing, advice: POINTER_ADVICE })
        }
        other => other.map(Some),
    }
}

/// Reads manifest `number` at `path`.
pub(crate) async fn read(disk: &AnyDisk, path: &Path, number: u32) -> Result<ManifestContent, Error> {
    let look = look(disk, path, number, MANIFEST_MAGIC).await?;
    let (mut edits, mut torn) = (Vec::new(), None);
    for piece in look.pieces {
        match piece {
            Piece::Edit { offset, payload } => edits.push((offset, payload)),
            Piece::Damage { offset, fault, torn: true, .. } => {
                probe("manifest: a torn edit is ignored");
                torn = Some((offset, fault));
            }
            Piece::Damage { offset, length, fault, torn: false } => {
                return Err(Error::Corrupt { file: path.to_path_buf(), offset, length, fault, advice: ADVICE });
            }
        }
    }
    Ok(ManifestContent { number, edits, length: look.length, torn })
}

/// A byte range of a manifest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Piece {
    /// An intact edit, still encoded.
    Edit { offset: u64, payload: Bytes },
    /// Invalid bytes, up to the next intact edit or the end of the file. `torn` if no later record proves that they were synced.
    Damage { offset: u64, length: u64, fault: Fault, torn: bool },
}

/// A manifest split into intact edits and damaged ranges.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Look {
    pub(crate) pieces: Vec<Piece>,
    /// Bytes of the file.
    pub(crate) length: u64,
}

/// Scans a file of edits, continuing past damage.
pub(crate) async fn look(disk: &AnyDisk, path: &Path, number: u32, magic: Magic) -> Result<Look, Error> {
    let file = disk.open(path, Access::Read).await?;
    let length = file.len().await?;
    let bytes = file.read_at(0, usize::try_from(length).unwrap_or(usize::MAX)).await?;
    let mut pieces = Vec::new();
    match decode_preamble(magic, number, &bytes) {
        Ok(FORMAT_VERSION) => {}
        Ok(found) => return Err(Error::NewerFormat { path: path.to_path_buf(), found, supported: FORMAT_VERSION }),
        Err(fault) => {
            let length = (PREAMBLE_BYTES as u64).min(length);
            pieces.push(Piece::Damage { offset: 0, length, fault, torn: false });
        }
    }
    let (mut offset, mut is_first) = (PREAMBLE_BYTES as u64, true);
    while offset < bytes.len() as u64 {
        match edit_at(&bytes, number, offset) {
            Ok(payload) => {
                let next = offset + (HEADER_BYTES + payload.len()) as u64;
                pieces.push(Piece::Edit { offset, payload });
                offset = next;
            }
            Err(fault) => {
                let torn = !is_first && fault.may_be_a_torn_write() && !proven(&bytes, number, offset);
                let next = (!torn).then(|| whole_behind(&bytes, number, offset).next()).flatten();
                let next = next.unwrap_or(bytes.len() as u64);
                pieces.push(Piece::Damage { offset, length: next - offset, fault, torn });
                offset = next;
            }
        }
        is_first = false;
    }
    let missing = length - bytes.len() as u64;
    if missing > 0 {
        let fault = Fault::MalformedPayload;
        pieces.push(Piece::Damage { offset: bytes.len() as u64, length: missing, fault, torn: false });
    } else if is_first && pieces.is_empty() {
        let fault = Fault::ShortHeader { available: 0, needed: HEADER_BYTES as u64 };
        pieces.push(Piece::Damage { offset, length: 0, fault, torn: false });
    }
    Ok(Look { pieces, length })
}

/// Encodes a complete file of edits.
pub(crate) fn encode(magic: Magic, number: u32, edits: &[&[u8]]) -> Bytes {
    let mut buffer = BytesMut::new();
    put_preamble(&mut buffer, magic, number, FORMAT_VERSION);
    for edit in edits {
        let place = Place { log_number: number, offset: buffer.len() as u64 };
        record::encode(&mut buffer, place, Kind::Edit, Sequence::ZERO, 0, |buffer| buffer.extend_from_slice(edit));
    }
    buffer.freeze()
}

/// The payload of the record at `offset`, which is within `bytes`.
fn edit_at(bytes: &Bytes, number: u32, offset: u64) -> Result<Bytes, Fault> {
    let place = Place { log_number: number, offset };
    let (header, head, available) = header_at(bytes, offset)?;
    header.check_length(&head, available)?;
    let start = offset as usize + HEADER_BYTES;
    let payload = bytes.slice(start..start + header.payload_bytes as usize);
    header.check_sum(&head, &payload, place)?;
    match header.body(&payload, place, FORMAT_VERSION)? {
        Body::Edit(payload) => Ok(payload),
        _ => Err(Fault::ImpossibleHeader { what: "WAL record in a manifest" }),
    }
}

fn header_at(bytes: &Bytes, offset: u64) -> Result<(Header, [u8; HEADER_BYTES], u64), Fault> {
    let rest = &bytes[offset as usize..];
    let Some(head) = rest.first_chunk::<HEADER_BYTES>() else {
        return Err(Fault::ShortHeader { available: rest.len() as u64, needed: HEADER_BYTES as u64 });
    };
    Ok((Header::read(head), *head, (rest.len() - HEADER_BYTES) as u64))
}

/// Whether an intact record after `offset` proves that the bytes at `offset` were synced.
fn proven(bytes: &Bytes, number: u32, offset: u64) -> bool {
    let synced = |at| header_at(bytes, at).is_ok_and(|(header, _, _)| header.synced_offset > offset);
    whole_behind(bytes, number, offset).any(synced)
}

/// Offsets of the intact records after `offset`.
fn whole_behind(bytes: &Bytes, number: u32, offset: u64) -> impl Iterator<Item = u64> {
    let candidates = offset + 1..(bytes.len() as u64).saturating_sub(HEADER_BYTES as u64 - 1);
    candidates.filter(move |candidate| {
        let place = Place { log_number: number, offset: *candidate };
        let plausible =
            header_at(bytes, *candidate).is_ok_and(|(header, _, available)| header.is_plausible(place, available));
        plausible && edit_at(bytes, number, *candidate).is_ok()
    })
}
