//! Restores a backup into a new data directory.
//!
//! ```text
//!   validate the backup's file ─▶ check that each table exists with its length ─▶ copy, sync, verify checksums, totals, set-hash
//!         ─▶ companion data ─▶ log, manifest, CURRENT ─▶ the marker last, which makes it a data directory
//! ```
//!
//! If a table or the companion data fails to restore, the directory is left empty for the next attempt.

use std::path::{Path, PathBuf};

use super::folder::{self, backup_number, stored_name};
use super::{ADVICE, Backup, COPY_BYTES, described, read, records};
use crate::db::seal;
use crate::erased::{AnyDisk, BoxFuture};
use crate::error::Error;
use crate::format::Fault;
use crate::table::table_name;
use crate::version::{TableRecord, VersionState, check_table};
use crate::world::{Access, Directory, Disk, DiskError, DiskErrorKind, File};

/// Restores backup `number`, or the latest if `None`, into `directory`. The directory must be empty, or missing with an existing parent.
///
/// # Errors
///
/// `Corrupt`, with file and offset, if any part of the backup is damaged or missing; `NotThis` if there is no such backup;
/// `NotOurs` if the directory is not empty; `Disk`.
pub async fn restore<D: Disk>(
    disk: &D,
    backups: &Path,
    number: Option<u32>,
    directory: &Path,
) -> Result<Backup, Error> {
    restore_with(disk, backups, number, directory, async |_| Ok(())).await
}

/// Like [`restore`], for a directory that also holds companion data. `others` receives the backup number and restores that data before
/// the directory is marked as a data directory.
///
/// # Errors
///
/// Those of [`restore`] and of `others`, which must remove its own files if it fails.
pub async fn restore_with<D: Disk>(
    disk: &D,
    backups: &Path,
    number: Option<u32>,
    directory: &Path,
    others: impl AsyncFnOnce(u32) -> Result<(), Error>,
) -> Result<Backup, Error> {
    let disk = &AnyDisk::new(disk.clone());
    // `others` need not be `Send`, so this future cannot be boxed. Its steps are.
    let Copied { backup, state, made } = copy_tables(disk, backups, number, directory).await?;
    if let Err(error) = others(backup.number).await {
        undo(disk, &made).await?;
        return Err(error);
    }
    disk.sync_dir(directory).await?;
    seal(disk, directory, state).await?;
    Ok(backup)
}

/// Reads and verifies every byte of backup `number`, or of the latest if `None`.
///
/// # Errors
///
/// Those of [`restore`], except the ones about the target directory.
pub async fn verify<D: Disk>(disk: &D, backups: &Path, number: Option<u32>) -> Result<Backup, Error> {
    verify_backup(&AnyDisk::new(disk.clone()), backups, number).await
}

#[inline(never)]
fn verify_backup<'a>(
    disk: &'a AnyDisk,
    backups: &'a Path,
    number: Option<u32>,
) -> BoxFuture<'a, Result<Backup, Error>> {
    Box::pin(async move {
        let Whole { backup, state, entries } = find(disk, backups, number).await?;
        for record in records(&state) {
            check_table(disk, &backups.join(stored_name(&entries, record)), record).await.map_err(for_backups)?;
        }
        Ok(backup)
    })
}

/// A backup whose tables are in the target directory.
struct Copied {
    backup: Backup,
    state: VersionState,
    /// The files that were created.
    made: Vec<PathBuf>,
}

#[inline(never)]
fn copy_tables<'a>(
    disk: &'a AnyDisk,
    backups: &'a Path,
    number: Option<u32>,
    directory: &'a Path,
) -> BoxFuture<'a, Result<Copied, Error>> {
    Box::pin(async move {
        let Whole { backup, state, entries } = find(disk, backups, number).await?;
        match disk.list(directory).await {
            Ok(entries) => {
                if let Some(entry) = entries.first() {
                    return Err(Error::NotOurs { directory: directory.to_path_buf(), file: entry.name.clone() });
                }
            }
            Err(error) if error.kind == DiskErrorKind::NotFound => disk.create_dir(directory).await?,
            Err(error) => return Err(error.into()),
        }
        let mut made = Vec::new();
        for record in records(&state) {
            let target = directory.join(table_name(record.facts.number));
            made.push(target.clone());
            if let Err(error) = restore_table(disk, &backups.join(stored_name(&entries, record)), record, &target).await
            {
                undo(disk, &made).await?;
                return Err(error);
            }
        }
        Ok(Copied { backup, state, made })
    })
}

/// A backup whose tables all exist with the expected lengths.
struct Whole {
    backup: Backup,
    state: VersionState,
    /// Listing of the backup directory.
    entries: Directory,
}

async fn find(disk: &AnyDisk, backups: &Path, number: Option<u32>) -> Result<Whole, Error> {
    let entries = folder::check(disk, backups).await?;
    let mut numbers = entries.iter().filter_map(|entry| backup_number(&entry.name));
    let found = match number {
        Some(number) => numbers.find(|found| *found == number),
        None => numbers.max(),
    };
    let Some(found) = found else {
        let path = number.map_or(backups.to_path_buf(), |number| backups.join(folder::backup_name(number)));
        return Err(Error::NotThis { path, what: if number.is_some() { "a backup" } else { "a backup directory" } });
    };
    let (state, created_micros) = read(disk, backups, found).await?;
    for record in records(&state) {
        is_there(backups, &entries, record)?;
    }
    Ok(Whole { backup: described(found, &state, created_micros), state, entries })
}

fn is_there(backups: &Path, entries: &Directory, record: &TableRecord) -> Result<(), Error> {
    let name = stored_name(entries, record);
    let corrupt =
        |length, fault| Err(Error::Corrupt { file: backups.join(&name), offset: 0, length, fault, advice: ADVICE });
    match entries.iter().find(|entry| entry.name == name) {
        None => corrupt(record.facts.bytes, Fault::FileMissing),
        Some(entry) if entry.length_bytes != record.facts.bytes => {
            corrupt(entry.length_bytes, Fault::NotTheTable { what: "length mismatch" })
        }
        Some(_) => Ok(()),
    }
}

/// Copies a table and verifies the copy. If that fails and the stored table is damaged too, reports the stored table.
async fn restore_table(disk: &AnyDisk, stored: &Path, record: &TableRecord, target: &Path) -> Result<(), Error> {
    copy(disk, stored, record.facts.bytes, target).await?;
    if let Err(error) = check_table(disk, target, record).await {
        check_table(disk, stored, record).await.map_err(for_backups)?;
        return Err(error);
    }
    Ok(())
}

async fn copy(disk: &AnyDisk, from: &Path, bytes: u64, to: &Path) -> Result<(), Error> {
    let source = disk.open(from, Access::Read).await?;
    let copy = disk.create(to).await?;
    let mut offset = 0;
    while offset < bytes {
        let wanted = usize::try_from(bytes - offset).unwrap_or(usize::MAX).min(COPY_BYTES.get());
        let chunk = source.read_at(offset, wanted).await?;
        if chunk.is_empty() {
            return Err(DiskError::new(DiskErrorKind::InputOutput, "read", from).into());
        }
        offset += chunk.len() as u64;
        copy.append(vec![chunk]).await?;
    }
    Ok(copy.sync().await?)
}

/// Replaces the advice of a corruption error with the advice for backups.
fn for_backups(error: Error) -> Error {
    match error {
        Error::Corrupt { file, offset, length, fault, .. } => {
            Error::Corrupt { file, offset, length, fault, advice: ADVICE }
        }
        other => other,
    }
}

#[inline(never)]
fn undo<'a>(disk: &'a AnyDisk, made: &'a [PathBuf]) -> BoxFuture<'a, Result<(), DiskError>> {
    Box::pin(async move {
        for path in made {
            disk.remove(path).await.or_else(|error| match error.kind {
                DiskErrorKind::NotFound => Ok(()),
                _ => Err(error),
            })?;
        }
        Ok(())
    })
}
