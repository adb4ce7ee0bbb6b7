//! Incremental online backups. Backups in one directory share their tables.
//!
//! ```text
//!   STORMGLASS-BACKUPS                                       marks a backup directory
//!   backup-00000000000000000001.log                          preamble │ all tables, as one edit │ creation time
//!   backup-00000000000000000002.log
//!   table-00000000000000000007-00f3…9c-48120.sst             named by number, set-hash and length
//!   table-00000000000000000007-00f3…9c-48120-7a01…e4.sst     on a name collision: plus a hash of all its metadata
//!
//!   backup    pin the tables ─▶ verify existing copies, copy missing or damaged tables, verify the new copies
//!             ─▶ sync ─▶ write the backup's file last
//!   restore   read the backup's file ─▶ copy its tables, check every byte ─▶ log, manifest, marker last
//!   remove    the backup's file first ─▶ sync ─▶ tables that no other backup references
//! ```
//!
//! Tables are immutable and a database never reuses their numbers, so a backup copies only new tables. A restored database continues
//! the numbering of the original; the set-hash and length, or else the long name, keep their tables apart. To detect bit rot, each
//! existing copy is read in full before a new backup relies on it. A backup commits when its file is renamed into place, after all its
//! tables are synced. A lock allows one process at a time to modify the directory.
//!
//! To back up several databases together, use [`backup_with`] and [`restore_with`]. They run a callback just before the commit point, so
//! that a crash leaves either all of them or none.

mod folder;
mod restore;
mod space;

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;

use crate::compaction::Pace;
use crate::db::{Db, Handle, Held};
use crate::erased::{AnyDisk, AnyFile, AnyWorld, BoxFuture};
use crate::error::Error;
use crate::format::segment::BACKUP_MAGIC;
use crate::format::{Fault, Sequence};
use crate::table::Table;
use crate::version::{self, OpenTable, Piece, TableRecord, VersionEdit, VersionState, check_table, look};
use crate::world::{Clock, Directory, Disk, DiskError, DiskErrorKind, File, Limit, World};
use folder::{backup_name, backup_number, claim, long_name, stored_name, temporary};
pub use restore::{restore, restore_with, verify};

/// The most bytes that are copied at once.
const COPY_BYTES: Limit<usize> = Limit::new("bytes in a step of a backup copy", 1024 * 1024, 256);

/// Operator advice for a damaged backup.
const ADVICE: &str = "this backup cannot be restored; try another (`stormglass backups` lists them); the next \
                      backup copies the missing files";

/// A backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Backup {
    /// Its number; later backups have higher numbers.
    pub number: u32,
    /// The last sequence number that it contains.
    pub sequence: Sequence,
    /// Number of tables.
    pub tables: u64,
    /// Bytes of its tables, shared ones included.
    pub bytes: u64,
    /// Wall time at which it was made, in microseconds since 1970.
    pub created_micros: u64,
}

/// An entry in a list of backups.
#[derive(Debug, Clone)]
pub struct Listed {
    /// Its number.
    pub number: u32,
    /// The backup, or why it cannot be read.
    pub backup: Result<Backup, Error>,
}

/// The result of making a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Made {
    /// The backup.
    pub backup: Backup,
    /// Tables that had to be copied: new ones, and those whose earlier copy was damaged.
    pub tables_copied: u64,
    /// Total size of the copied tables.
    pub bytes_copied: u64,
}

/// What removing a backup freed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Removed {
    /// Tables deleted because no other backup references them.
    pub tables: u64,
    /// Their total size.
    pub bytes: u64,
}

/// Backs up everything committed before this call into the directory `backups`, creating it if needed (its parent must exist).
/// The database stays online.
///
/// ```
/// use stormglass_engine::backup;
/// use stormglass_engine::world::World;
/// use stormglass_engine::world::real::{RealWorld, block_on};
///
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// # let backups = folder.path().join("backups");
/// # let restored = folder.path().join("restored");
/// db.put("storm", "glass")?;
/// let made = block_on(backup::backup(db.db(), &backups))?;
///
/// let world = RealWorld::standalone();
/// block_on(backup::restore(world.disk(), &backups, Some(made.backup.number), &restored))?;
/// assert!(stormglass_engine::open(&restored)?.get(b"storm")?.is_some());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// `NotOurs`, `InUse` for the directory; `Corrupt` when a table of the database is damaged; those of `Db::flush`. `Disk` with `NoSpace` if
/// the copy would leave less free than the database's size up to 1 GiB, or than an eighth of that size;
/// what it has copied is then deleted.
pub async fn backup(db: &Db, backups: &Path) -> Result<Made, Error> {
    backup_with(db, backups, None, |_, _| (), async |_| Ok(())).await
}

/// Like [`backup`], for a database with companion data. `others` receives the backup number and backs up that data before this backup
/// commits. If it fails, no backup is created.
///
/// `number` defaults to the next free one. An existing backup with that number is replaced: it is assumed to be part of a combined backup
/// that never committed. `progress` receives the table bytes done and the total.
///
/// # Errors
///
/// Those of [`backup`], and of `others`.
pub async fn backup_with(
    db: &Db,
    backups: &Path,
    number: Option<u32>,
    progress: impl FnMut(u64, u64),
    others: impl AsyncFnOnce(u32) -> Result<(), Error>,
) -> Result<Made, Error> {
    copy(&db.handle, None, backups, number, progress, others).await
}

/// A state of a database that can be backed up later. Its tables keep their disk space until it is dropped.
pub struct Checkpoint {
    db: Db,
    held: Held,
}

impl Checkpoint {
    /// Pins a state that contains everything committed before this call. It flushes but copies nothing.
    ///
    /// # Errors
    ///
    /// Those of `Db::flush`.
    pub async fn of(db: &Db) -> Result<Self, Error> {
        Ok(Self { db: db.clone(), held: db.handle.hold_tables().await? })
    }

    /// Like [`backup_with`], for this state.
    ///
    /// # Errors
    ///
    /// Those of [`backup_with`].
    pub async fn back_up(
        self,
        backups: &Path,
        number: Option<u32>,
        progress: impl FnMut(u64, u64),
        others: impl AsyncFnOnce(u32) -> Result<(), Error>,
    ) -> Result<Made, Error> {
        copy(&self.db.handle, Some(self.held), backups, number, progress, others).await
    }
}

/// Without `held`, pins the state after locking the directory, so that a higher number means a later state.
///
/// The callbacks need not be `Send`, so this future cannot be boxed. Its steps are.
async fn copy(
    db: &Handle,
    held: Option<Held>,
    backups: &Path,
    number: Option<u32>,
    progress: impl FnMut(u64, u64),
    others: impl AsyncFnOnce(u32) -> Result<(), Error>,
) -> Result<Made, Error> {
    let disk = db.world().disk();
    let _lock = claim(disk, backups).await?;
    match copy_locked(db, held, backups, number, progress, others).await {
        Err(Error::Disk(mut error)) if error.kind == DiskErrorKind::NoSpace => {
            if let Err(failure) = space::remove_leftovers(disk, backups).await {
                error.detail = format!("{}; the partial copy could not be deleted: {failure}", error.detail);
            }
            Err(Error::Disk(error))
        }
        made => made,
    }
}

async fn copy_locked(
    db: &Handle,
    held: Option<Held>,
    backups: &Path,
    number: Option<u32>,
    mut progress: impl FnMut(u64, u64),
    others: impl AsyncFnOnce(u32) -> Result<(), Error>,
) -> Result<Made, Error> {
    let disk = db.world().disk();
    let entries = space::remove_temporary(disk, backups).await?;
    let last = entries.iter().filter_map(|entry| backup_number(&entry.name)).max().unwrap_or(0);
    let number = number.or(last.checked_add(1)).ok_or_else(|| numbers_used_up(backups))?;
    let Held { state, tables } = match held {
        Some(held) => held,
        None => db.hold_tables().await?,
    };
    let (mut tables_copied, mut bytes_copied, mut bytes_done) = (0, 0, 0);
    let is_new = |record: &TableRecord| !folder::has(&entries, &stored_name(&entries, record));
    let mut bytes_to_copy: u64 = records(&state).filter(|record| is_new(record)).map(|record| record.facts.bytes).sum();
    for table in tables.iter() {
        let record = table.record();
        progress(bytes_done, state.shape.bytes_total());
        bytes_done += record.facts.bytes;
        if let Some(name) = missing(disk, backups, &entries, &record).await {
            // Before each table, because the disk has other users. A damaged copy is replaced although it was not counted.
            let needed = bytes_to_copy.max(record.facts.bytes);
            space::require_room(disk, backups, needed, state.shape.bytes_total()).await?;
            if is_new(&record) {
                bytes_to_copy = bytes_to_copy.saturating_sub(record.facts.bytes);
            }
            store(db.world(), &backups.join(name), table, &record).await?;
            tables_copied += 1;
            bytes_copied += record.facts.bytes;
        }
    }
    // The tables' directory entries must be durable before the backup's file references them.
    disk.sync_dir(backups).await?;
    others(number).await?;
    let created_micros = db.world().clock().wall().micros;
    write(disk, backups, number, &state, created_micros).await?;
    Ok(Made { backup: described(number, &state, created_micros), tables_copied, bytes_copied })
}

/// Lists the backups in a directory, oldest first. A damaged backup is listed with its error.
///
/// # Errors
///
/// `NotThis` if it is not a backup directory; `NewerFormat`, `MarkerDamaged`, `Disk`.
pub async fn list<D: Disk>(disk: &D, backups: &Path) -> Result<Vec<Listed>, Error> {
    list_backups(&AnyDisk::new(disk.clone()), backups).await
}

#[inline(never)]
fn list_backups<'a>(disk: &'a AnyDisk, backups: &'a Path) -> BoxFuture<'a, Result<Vec<Listed>, Error>> {
    Box::pin(async move {
        let entries = folder::check(disk, backups).await?;
        let mut listed = Vec::new();
        for number in entries.iter().filter_map(|entry| backup_number(&entry.name)) {
            let read = read(disk, backups, number).await;
            let backup = match read {
                Ok((state, created_micros)) => Ok(described(number, &state, created_micros)),
                Err(error @ Error::Corrupt { .. }) => Err(error),
                Err(error) => return Err(error),
            };
            listed.push(Listed { number, backup });
        }
        Ok(listed)
    })
}

/// The names of the files that a restore of backup `number` reads.
///
/// # Errors
///
/// Those of [`list`]; `Corrupt` if the backup's file is damaged.
pub async fn files<D: Disk>(disk: &D, backups: &Path, number: u32) -> Result<Vec<String>, Error> {
    let disk = &AnyDisk::new(disk.clone());
    let entries = folder::check(disk, backups).await?;
    let (state, _) = read(disk, backups, number).await?;
    let tables = records(&state).map(|record| stored_name(&entries, record));
    Ok(tables.chain([backup_name(number), folder::MARKER.to_string()]).collect())
}

/// Removes a backup, even a damaged one, and the tables that no other backup references.
///
/// # Errors
///
/// `NotThis` if there is no such backup. `Corrupt` if another backup is unreadable: its references are unknown, so nothing is removed.
/// `InUse`, `Disk`.
pub async fn remove<D: Disk>(disk: &D, backups: &Path, number: u32) -> Result<Removed, Error> {
    remove_backup(&AnyDisk::new(disk.clone()), backups, number).await
}

#[inline(never)]
fn remove_backup<'a>(disk: &'a AnyDisk, backups: &'a Path, number: u32) -> BoxFuture<'a, Result<Removed, Error>> {
    Box::pin(async move {
        folder::check(disk, backups).await?;
        let _lock = claim(disk, backups).await?;
        let entries = disk.list(backups).await?;
        let path = backups.join(backup_name(number));
        if !entries.iter().any(|entry| entry.name == backup_name(number)) {
            return Err(Error::NotThis { path, what: "a backup" });
        }
        let referenced = space::referenced_tables(disk, backups, &entries, Some(number)).await?;
        disk.remove(&path).await?;
        space::remove_other_tables(disk, backups, &entries, &referenced).await
    })
}

/// The name to copy a table to, or `None` if a verified copy exists. An unreadable copy is replaced under the long name, which also
/// repairs earlier backups. A file with the short name is never overwritten, because it may be another backup's table.
#[inline(never)]
fn missing<'a>(
    disk: &'a AnyDisk,
    backups: &'a Path,
    entries: &'a Directory,
    record: &'a TableRecord,
) -> BoxFuture<'a, Option<String>> {
    Box::pin(async move {
        let name = stored_name(entries, record);
        if !folder::has(entries, &name) {
            return Some(name);
        }
        check_table(disk, &backups.join(name), record).await.is_err().then(|| long_name(record))
    })
}

/// Copies a table to a temporary file, verifies it and renames it into place.
#[inline(never)]
fn store<'a>(
    world: &'a AnyWorld,
    path: &'a Path,
    table: &'a Arc<OpenTable>,
    record: &'a TableRecord,
) -> BoxFuture<'a, Result<(), Error>> {
    Box::pin(async move {
        let disk = world.disk();
        let half = temporary(path);
        let copy = disk.create(&half).await?;
        copy_table(world.clock(), &table.table, record.facts.bytes, &copy).await?;
        copy.sync().await?;
        drop(copy);
        if let Err(error) = check_table(disk, &half, record).await {
            disk.remove(&half).await?;
            // If the source table is damaged, report that instead.
            table.table.verify(|_| ()).await?;
            return Err(error);
        }
        Ok(disk.rename(&half, path).await?)
    })
}

/// Takes steps as small as a compaction's, because commits queue behind each on a slow disk.
async fn copy_table(clock: &impl Clock, table: &Table<AnyFile>, bytes: u64, copy: &AnyFile) -> Result<(), Error> {
    let mut pace = Pace::new();
    let mut offset = 0;
    while offset < bytes {
        let step = pace.read_bytes.min(pace.write_bytes).min(COPY_BYTES.get());
        let began = clock.now();
        let chunk = table.read_raw(offset, usize::try_from(bytes - offset).unwrap_or(usize::MAX).min(step)).await?;
        let read = clock.now();
        pace.note_read(read.saturating_since(began));
        if chunk.is_empty() {
            return Err(DiskError::new(DiskErrorKind::InputOutput, "read", table.path()).into());
        }
        offset += chunk.len() as u64;
        copy.append(vec![chunk]).await?;
        pace.note_write(clock.now().saturating_since(read));
    }
    Ok(())
}

/// Writes a backup's file. Its tables must already be durable.
#[inline(never)]
fn write<'a>(
    disk: &'a AnyDisk,
    backups: &'a Path,
    number: u32,
    state: &'a VersionState,
    created_micros: u64,
) -> BoxFuture<'a, Result<(), DiskError>> {
    Box::pin(async move {
        let everything = VersionState { log: None, ..state.clone() }.everything().encode();
        let content = version::encode(BACKUP_MAGIC, number, &[&everything, &created_micros.to_le_bytes()]);
        let path = backups.join(backup_name(number));
        let half = temporary(&path);
        let file = disk.create(&half).await?;
        file.append(vec![content]).await?;
        file.sync().await?;
        disk.rename(&half, &path).await?;
        disk.sync_dir(backups).await
    })
}

/// Reads a backup's tables and creation time. The file was written atomically, so any fault is corruption.
async fn read(disk: &AnyDisk, backups: &Path, number: u32) -> Result<(VersionState, u64), Error> {
    let path = backups.join(backup_name(number));
    let corrupt =
        |(offset, length), fault| Error::Corrupt { file: path.clone(), offset, length, fault, advice: ADVICE };
    let found = look(disk, &path, number, BACKUP_MAGIC).await?;
    let mut payloads: Vec<(u64, Bytes)> = Vec::new();
    for piece in found.pieces {
        match piece {
            Piece::Edit { offset, payload } => payloads.push((offset, payload)),
            Piece::Damage { offset, length, fault, .. } => return Err(corrupt((offset, length), fault)),
        }
    }
    let [(offset, everything), (when_offset, when)] = &payloads[..] else {
        return Err(corrupt((0, found.length), Fault::MalformedPayload));
    };
    let mut state = VersionState::default();
    let applied = VersionEdit::decode(everything).and_then(|edit| state.apply(&edit));
    applied.map_err(|fault| corrupt((*offset, everything.len() as u64), fault))?;
    let micros: [u8; 8] =
        when[..].try_into().map_err(|_| corrupt((*when_offset, when.len() as u64), Fault::MalformedPayload))?;
    Ok((state, u64::from_le_bytes(micros)))
}

fn records(state: &VersionState) -> impl Iterator<Item = &TableRecord> {
    state.shape.newest_first().flat_map(|(_, run)| run.iter())
}

fn described(number: u32, state: &VersionState, created_micros: u64) -> Backup {
    Backup {
        number,
        sequence: state.last_sequence,
        tables: state.shape.tables(),
        bytes: state.shape.bytes_total(),
        created_micros,
    }
}

fn numbers_used_up(backups: &Path) -> DiskError {
    let mut error = DiskError::new(DiskErrorKind::InputOutput, "create", backups);
    error.detail = "backup numbers are exhausted".to_string();
    error
}
