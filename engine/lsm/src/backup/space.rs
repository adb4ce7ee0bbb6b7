//! Keeps a backup from filling its disk, which is often that of the database.
//! A copy that does not fit is refused, and tables that no backup references are deleted.

use std::path::Path;

use super::folder::{backup_number, is_stored_table, is_temporary, stored_name};
use super::{Removed, read, records};
use crate::erased::{AnyDisk, BoxFuture};
use crate::error::Error;
use crate::quantity::format_bytes;
use crate::world::{Directory, Disk, DiskError, DiskErrorKind};

/// One compaction can rewrite all of a database up to this size.
const SMALL_DATABASE_BYTES: u64 = 1 << 30;

/// The space that a backup leaves free for the database's writes and compactions.
fn headroom(database_bytes: u64) -> u64 {
    database_bytes.min(SMALL_DATABASE_BYTES).max(database_bytes / 8)
}

/// Fails with `NoSpace` unless `copy_bytes` fit beside the headroom for a database of `database_bytes`.
pub(super) async fn require_room(
    disk: &AnyDisk,
    backups: &Path,
    copy_bytes: u64,
    database_bytes: u64,
) -> Result<(), Error> {
    let available = disk.space(backups).await?.available_bytes;
    let headroom = headroom(database_bytes);
    if available >= copy_bytes.saturating_add(headroom) {
        return Ok(());
    }
    let [available, copy, headroom] = [available, copy_bytes, headroom].map(format_bytes);
    let mut error = DiskError::new(DiskErrorKind::NoSpace, "write to", backups);
    error.detail = format!(
        "no space for the backup: it needs {copy} and must leave {headroom} free, but {available} is available"
    );
    Err(error.into())
}

/// The sorted names of the tables that the backups other than `except` reference.
pub(super) async fn referenced_tables(
    disk: &AnyDisk,
    backups: &Path,
    entries: &Directory,
    except: Option<u32>,
) -> Result<Vec<String>, Error> {
    let mut names = Vec::new();
    for number in entries.iter().filter_map(|entry| backup_number(&entry.name)).filter(|number| Some(*number) != except)
    {
        let (state, _) = read(disk, backups, number).await?;
        names.extend(records(&state).map(|record| stored_name(entries, record)));
    }
    names.sort_unstable();
    Ok(names)
}

/// Deletes the tables that are not among the sorted names in `referenced`.
pub(super) async fn remove_other_tables(
    disk: &AnyDisk,
    backups: &Path,
    entries: &Directory,
    referenced: &[String],
) -> Result<Removed, Error> {
    // Sync first: otherwise a crash could bring back a removed backup without its tables.
    disk.sync_dir(backups).await?;
    let mut removed = Removed::default();
    for entry in entries {
        if is_stored_table(&entry.name) && referenced.binary_search(&entry.name).is_err() {
            disk.remove(&backups.join(&entry.name)).await?;
            removed.tables += 1;
            removed.bytes += entry.length_bytes;
        }
    }
    disk.sync_dir(backups).await?;
    Ok(removed)
}

/// Removes what an interrupted backup has left half written, and returns the listing from before.
#[inline(never)]
pub(super) fn remove_temporary<'a>(disk: &'a AnyDisk, backups: &'a Path) -> BoxFuture<'a, Result<Directory, Error>> {
    Box::pin(async move {
        let entries = disk.list(backups).await?;
        for entry in entries.iter().filter(|entry| is_temporary(&entry.name)) {
            disk.remove(&backups.join(&entry.name)).await?;
        }
        Ok(entries)
    })
}

/// Frees all that failed backups have copied. The caller holds the directory's lock.
#[inline(never)]
pub(super) fn remove_leftovers<'a>(disk: &'a AnyDisk, backups: &'a Path) -> BoxFuture<'a, Result<Removed, Error>> {
    Box::pin(async move {
        let entries = remove_temporary(disk, backups).await?;
        let referenced = referenced_tables(disk, backups, &entries, None).await?;
        remove_other_tables(disk, backups, &entries, &referenced).await
    })
}
