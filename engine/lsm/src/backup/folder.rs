//! The backup directory: file names, marker and lock.
//!
//! ```text
//!   missing or empty     create it, take LOCK, write the marker, sync
//!   has a marker         take LOCK ─▶ check the marker
//!   anything else        NotOurs, naming the first file
//! ```

use std::path::{Path, PathBuf};

use bytes::Bytes;

use crate::erased::{AnyDisk, AnyLock, BoxFuture};
use crate::error::Error;
use crate::format::marker;
use crate::table::table_number;
use crate::version::TableRecord;
use crate::world::{Access, Directory, Disk, DiskErrorKind, File};

const LOCK: &str = "LOCK";
pub(super) const MARKER: &str = "STORMGLASS-BACKUPS";
const TEMPORARY: &str = ".tmp";

/// The format of the backup directory that this program writes, and the newest that it reads.
const FORMAT_VERSION: u32 = 1;

/// Upper bound on a marker's size.
const MARKER_BYTES_MAX: usize = 4096;

/// The name of a backup's file.
pub(super) fn backup_name(number: u32) -> String {
    format!("backup-{number:020}.log")
}

/// Parses the number from a backup's file name.
pub(super) fn backup_number(name: &str) -> Option<u32> {
    let digits = name.strip_prefix("backup-")?.strip_suffix(".log")?;
    let is_number = digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| digits.parse().ok()).flatten().filter(|number| *number > 0)
}

/// The default file name of a stored table.
fn short_name(TableRecord { facts, set_hash }: &TableRecord) -> String {
    format!("table-{:020}-{set_hash:016x}-{}.sst", facts.number, facts.bytes)
}

/// The fallback name if the short one is taken. That happens when another database restored from the same backup flushed the same
/// entries at a different time, or deleted different ranges.
pub(super) fn long_name(record: &TableRecord) -> String {
    let TableRecord { facts, set_hash } = record;
    format!("table-{:020}-{set_hash:016x}-{}-{:016x}.sst", facts.number, facts.bytes, record.fingerprint())
}

/// The long name if that file exists, otherwise the short name.
pub(super) fn stored_name(entries: &Directory, record: &TableRecord) -> String {
    let long = long_name(record);
    if has(entries, &long) { long } else { short_name(record) }
}

/// Whether there is a file of this name.
pub(super) fn has(entries: &Directory, name: &str) -> bool {
    entries.binary_search_by(|entry| entry.name.as_str().cmp(name)).is_ok()
}

/// Whether `name` is that of a stored table.
pub(super) fn is_stored_table(name: &str) -> bool {
    let number = name.get(..26).and_then(|start| table_number(&format!("{start}.sst")));
    number.is_some() && name.ends_with(".sst") && name.get(26..27) == Some("-")
}

/// The temporary path at which a file is written before it is renamed.
pub(super) fn temporary(path: &Path) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(TEMPORARY);
    PathBuf::from(path)
}

/// Whether `name` is a temporary file left by an interrupted backup.
pub(super) fn is_temporary(name: &str) -> bool {
    name.strip_suffix(TEMPORARY).is_some_and(|name| backup_number(name).is_some() || is_stored_table(name))
}

/// Initialises or validates the backup directory, and locks it.
#[inline(never)]
pub(super) fn claim<'a>(disk: &'a AnyDisk, backups: &'a Path) -> BoxFuture<'a, Result<AnyLock, Error>> {
    Box::pin(async move {
        match disk.list(backups).await {
            // Check before locking, which would create a file in an unrelated directory.
            Ok(entries) => check_nothing_foreign(backups, &entries)?,
            Err(error) if error.kind == DiskErrorKind::NotFound => disk.create_dir(backups).await?,
            Err(error) => return Err(error.into()),
        }
        let lock = match disk.lock(&backups.join(LOCK)).await {
            Err(error) if error.kind == DiskErrorKind::Locked => {
                return Err(Error::InUse { directory: backups.to_path_buf() });
            }
            other => other?,
        };
        let entries = disk.list(backups).await?;
        if has_marker(&entries) {
            check_marker(disk, backups).await?;
            return Ok(lock);
        }
        check_nothing_foreign(backups, &entries)?;
        // Sync even if the directory existed: the process that created it may have crashed before this point.
        let parent = backups.parent().filter(|parent| !parent.as_os_str().is_empty());
        disk.sync_dir(parent.unwrap_or(Path::new("."))).await?;
        let half = temporary(&backups.join(MARKER));
        if entries.iter().any(|entry| half.ends_with(&entry.name)) {
            disk.remove(&half).await?;
        }
        let file = disk.create(&half).await?;
        file.append(vec![Bytes::from(marker::encode_of(marker::BACKUPS, FORMAT_VERSION))]).await?;
        file.sync().await?;
        disk.rename(&half, &backups.join(MARKER)).await?;
        disk.sync_dir(backups).await?;
        Ok(lock)
    })
}

/// Validates and lists a backup directory without modifying it.
pub(super) async fn check(disk: &AnyDisk, backups: &Path) -> Result<Directory, Error> {
    let entries = disk.list(backups).await?;
    if !has_marker(&entries) {
        return Err(Error::NotThis { path: backups.to_path_buf(), what: "a backup directory" });
    }
    check_marker(disk, backups).await?;
    Ok(entries)
}

fn has_marker(entries: &Directory) -> bool {
    entries.iter().any(|entry| entry.name == MARKER)
}

async fn check_marker(disk: &AnyDisk, backups: &Path) -> Result<(), Error> {
    let path = backups.join(MARKER);
    let content = disk.open(&path, Access::Read).await?.read_at(0, MARKER_BYTES_MAX).await?;
    match marker::decode_of(marker::BACKUPS, &content) {
        Ok(FORMAT_VERSION) => Ok(()),
        Ok(found) => Err(Error::NewerFormat { path, found, supported: FORMAT_VERSION }),
        Err(marker::Damaged) => Err(Error::MarkerDamaged { path }),
    }
}

fn check_nothing_foreign(backups: &Path, entries: &Directory) -> Result<(), Error> {
    let half = format!("{MARKER}{TEMPORARY}");
    match entries.iter().find(|entry| entry.name != LOCK && entry.name != half) {
        Some(entry) if !has_marker(entries) => {
            Err(Error::NotOurs { directory: backups.to_path_buf(), file: entry.name.clone() })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::Sequence;
    use crate::shape::TableFacts;

    #[test]
    fn tables_have_the_names_by_which_they_were_always_stored() {
        let facts = TableFacts {
            number: 7,
            bytes: 900,
            entries: 3,
            tombstones: 2,
            expiring: 1,
            smallest: Bytes::from_static(b"a"),
            end: Bytes::from_static(b"b"),
            min_sequence: Sequence(4),
            max_sequence: Sequence(6),
            max_expires_micros: 0,
            created_micros: 5,
        };
        let record = TableRecord { facts, set_hash: 0xfeed };
        assert_eq!(short_name(&record), "table-00000000000000000007-000000000000feed-900.sst");
        assert_eq!(long_name(&record), "table-00000000000000000007-000000000000feed-900-4f23740cd9b34a5a.sst");
        assert!(is_stored_table(&short_name(&record)) && is_stored_table(&long_name(&record)));
    }

    #[test]
    fn names_give_their_numbers_back_and_nothing_else_passes_for_one() {
        assert_eq!(backup_number(&backup_name(7)), Some(7));
        for name in ["backup-7.log", "backup-00000000000000000000.log", "backup-00000000004294967296.log", "backup-"] {
            assert_eq!(backup_number(name), None, "{name}");
        }
        assert!(is_stored_table("table-00000000000000000007-00000000000000ff-99.sst"));
        for name in ["table-00000000000000000007.sst", "table-7-0-0.sst", "é", "table-0000000000000000000é-0-1.sst"] {
            assert!(!is_stored_table(name), "{name}");
        }
        assert!(is_temporary("backup-00000000000000000007.log.tmp") && !is_temporary("notes.tmp"));
    }
}
