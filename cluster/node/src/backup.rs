//! Backup and restore of a node's data directory: its rows and the cluster metadata. An embedded database has only rows.
//!
//! ```text
//!   data/n1/                      backups/n1/
//!     table-... wal-...             backup-00000000000000000007.log   table-...
//!     metadata/                     metadata/
//!       table-... wal-...             backup-00000000000000000007.log   table-...        both parts share one backup number
//! ```
//!
//! The rows are committed last in both backup and restore, so a crash leaves either both parts or nothing valid. The metadata is needed
//! to interpret the rows, whose keys are prefixed with keyspace numbers. A restored directory is marked so that its node starts with its
//! old cluster identity and a new disk id (`metadata/member/restored.rs`).
//!
//! Backups made by earlier versions contain only rows. They can still be listed and restored.
//!
//! A backup of a whole cluster also has a [`Manifest`]; `client/backups.rs` drives it.

mod coverage;
mod manifest;

use std::collections::BTreeMap;
use std::path::Path;

use engine::backup::{self as parts, Checkpoint, Removed};
use engine::world::{DiskErrorKind, World, probe};
use engine::{Db, Error, Options};
use serde::Serialize;

pub use self::coverage::Coverage;
pub use self::manifest::Manifest;
pub(crate) use crate::api::{BackupReply, BackupRequest, HoldRequest, HoldStage, HoldState};
use crate::metadata::{FOLDER, mark_restored};
use crate::replica::is_of_group;

/// A backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Backup {
    /// The backup of the rows.
    #[serde(flatten)]
    pub rows: parts::Backup,
    /// The backup of the cluster metadata. `None` if the directory had none or an earlier version made the backup.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<parts::Backup>,
}

/// An entry in a backup listing.
#[derive(Debug, Clone)]
pub struct Listed {
    /// The backup number.
    pub number: u32,
    /// The backup, or why it cannot be restored.
    pub backup: Result<Backup, Error>,
}

/// The result of creating a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Made {
    /// For the rows.
    #[serde(flatten)]
    pub rows: parts::Made,
    /// For the metadata, if there is any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<parts::Made>,
}

/// A restored directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The backup that was restored.
    pub backup: Backup,
    /// Whether the node belonged to a cluster but the backup, made by an earlier version, has no metadata.
    pub lacks_metadata: bool,
}

/// Backs up a directory that no process has open.
///
/// # Errors
///
/// Those of [`parts::backup`] and [`Db::open`].
pub async fn backup<W: World>(world: W, directory: &Path, backups: &Path) -> Result<Made, Error> {
    let rows = open(world.clone(), directory).await?;
    let made = backup_with_metadata(world, &rows, directory, backups).await;
    rows.close().await?;
    made
}

async fn backup_with_metadata<W: World>(
    world: W,
    rows: &Db<W>,
    directory: &Path,
    backups: &Path,
) -> Result<Made, Error> {
    let copy = async |metadata: Option<&Db<W>>| {
        let checkpoint = NodeCheckpoint::of(Checkpoint::of(rows).await?, metadata).await?;
        checkpoint.back_up(&world, backups, None, None, |_, _| ()).await
    };
    let metadata = match open(world.clone(), &directory.join(FOLDER)).await {
        Err(Error::Missing { .. }) => return copy(None).await,
        opened => opened?,
    };
    let made = copy(Some(&metadata)).await;
    metadata.close().await?;
    made
}

/// Checkpoints of a node's rows and metadata, both taken before either is copied.
pub(crate) struct NodeCheckpoint<W: World> {
    rows: Checkpoint<W>,
    metadata: Option<Checkpoint<W>>,
}

impl<W: World> NodeCheckpoint<W> {
    /// Checkpoints the metadata after the rows, so that it includes all their keyspaces.
    pub(crate) async fn of(rows: Checkpoint<W>, metadata: Option<&Db<W>>) -> Result<Self, Error> {
        let metadata = match metadata {
            Some(db) => Some(Checkpoint::of(db).await?),
            None => None,
        };
        Ok(Self { rows, metadata })
    }

    /// Copies both parts. The manifest is durable before the backup can be listed.
    pub(crate) async fn back_up(
        self,
        world: &W,
        backups: &Path,
        number: Option<u32>,
        manifest: Option<&Manifest>,
        progress: impl FnMut(u64, u64),
    ) -> Result<Made, Error> {
        let (Self { rows, metadata }, mut made_of_metadata) = (self, None);
        let made = rows.back_up(backups, number, progress, async |number| {
            if let Some(metadata) = metadata {
                let folder = backups.join(FOLDER);
                probe("backup: the metadata is copied");
                made_of_metadata = Some(metadata.back_up(&folder, Some(number), |_, _| (), async |_| Ok(())).await?);
            }
            match manifest {
                Some(manifest) => {
                    probe("backup: the manifest is stored");
                    manifest.store(world.disk(), backups).await?
                }
                // An interrupted backup of this number may have left one.
                None => Manifest::remove(world.disk(), backups, number).await?,
            }
            Ok(())
        });
        Ok(Made { rows: made.await?, metadata: made_of_metadata })
    }
}

/// Opens a directory for copying, with compaction disabled.
async fn open<W: World>(world: W, directory: &Path) -> Result<Db<W>, Error> {
    let options = Options { create_if_missing: false, compaction_jobs: 0, ..Options::default() };
    Ok(Db::open(world, directory, options).await?.0)
}

/// Lists the backups in a directory, oldest first. `verify` reads every byte. An incomplete cluster backup is listed with
/// the error `NotThis`; its [`Manifest`] has the reason.
///
/// # Errors
///
/// Those of [`parts::list`].
pub async fn list<W: World>(world: &W, backups: &Path, verify: bool) -> Result<Vec<Listed>, Error> {
    let mut metadata = list_part(world, &backups.join(FOLDER), verify).await.or_else(absent)?;
    let rows = list_part(world, backups, verify).await?;
    let mut listed = Vec::new();
    for (number, rows) in rows {
        let metadata = metadata.remove(&number).transpose();
        let mut backup = rows.and_then(|rows| Ok(Backup { rows, metadata: metadata? }));
        if backup.is_ok() {
            backup = Manifest::require_complete(world.disk(), backups, number).await.and(backup);
        }
        listed.push(Listed { number, backup });
    }
    Ok(listed)
}

type Part = BTreeMap<u32, Result<parts::Backup, Error>>;

async fn list_part<W: World>(world: &W, backups: &Path, verify: bool) -> Result<Part, Error> {
    let mut part = Part::new();
    for parts::Listed { number, mut backup } in parts::list(world.disk(), backups).await? {
        if verify && backup.is_ok() {
            backup = parts::verify(world.disk(), backups, Some(number)).await;
        }
        part.insert(number, backup);
    }
    Ok(part)
}

/// Treats a missing backup directory as empty.
fn absent<T: Default>(error: Error) -> Result<T, Error> {
    match error {
        Error::NotThis { .. } => Ok(T::default()),
        Error::Disk(disk) if disk.kind == DiskErrorKind::NotFound => Ok(T::default()),
        error => Err(error),
    }
}

/// Removes a backup and the tables that no other backup references.
///
/// # Errors
///
/// Those of [`parts::remove`].
pub async fn remove<W: World>(world: &W, backups: &Path, number: u32) -> Result<Removed, Error> {
    let rows = parts::remove(world.disk(), backups, number).await?;
    // If a crash leaves only the metadata part, the next backup with this number overwrites it.
    let metadata = parts::remove(world.disk(), &backups.join(FOLDER), number).await.or_else(absent)?;
    Manifest::remove(world.disk(), backups, number).await?;
    Ok(Removed { tables: rows.tables + metadata.tables, bytes: rows.bytes + metadata.bytes })
}

/// Restores backup `number` (default: the latest) into `directory`, which must be missing or empty.
///
/// # Errors
///
/// Those of [`parts::restore`]; `NotThis` for an incomplete cluster backup.
pub async fn restore<W: World>(
    world: W,
    backups: &Path,
    mut number: Option<u32>,
    directory: &Path,
) -> Result<Restored, Error> {
    if number.is_none() {
        number = parts::list(world.disk(), backups).await?.last().map(|listed| listed.number);
    }
    if let Some(number) = number {
        Manifest::require_complete(world.disk(), backups, number).await?;
    }
    restore_incomplete(world, backups, number, directory).await
}

/// Like [`restore`], but also accepts an incomplete cluster backup, which may lack acknowledged writes.
///
/// # Errors
///
/// Those of [`parts::restore`].
pub async fn restore_incomplete<W: World>(
    world: W,
    backups: &Path,
    number: Option<u32>,
    directory: &Path,
) -> Result<Restored, Error> {
    let mut metadata = None;
    let rows = parts::restore_with(world.disk(), backups, number, directory, async |number| {
        metadata = restore_metadata(&world, &backups.join(FOLDER), number, &directory.join(FOLDER)).await?;
        Ok(())
    });
    let rows = rows.await?;
    let lacks_metadata = metadata.is_none() && {
        let (db, _) = Db::open_read_only(world, directory, Options::default()).await?;
        is_of_group(&db).await?
    };
    Ok(Restored { backup: Backup { rows, metadata }, lacks_metadata })
}

async fn restore_metadata<W: World>(
    world: &W,
    backups: &Path,
    number: u32,
    directory: &Path,
) -> Result<Option<parts::Backup>, Error> {
    // Verify before creating anything: creating a directory cannot be undone.
    let found = match parts::verify(world.disk(), backups, Some(number)).await {
        Ok(found) => found,
        Err(error) => return absent(error),
    };
    parts::restore(world.disk(), backups, Some(number), directory).await?;
    probe("backup: restored metadata is marked");
    mark_restored(world.clone(), directory).await?;
    Ok(Some(found))
}
