//! Writes, lists, removes and restores the backups in one node's folder.
//! Each has two parts, the rows and the metadata.

use std::collections::BTreeMap;
use std::path::Path;

use engine::backup::{self as parts, Checkpoint, Removed};
use engine::{Db, Error, Options};
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyWorld, DiskErrorKind, World, probe};

use super::{Backup, Listed, Made, Manifest, Restored};
use crate::metadata::{FOLDER, mark_restored};
use crate::replica::is_of_group;

pub(super) fn backup<'a>(
    world: AnyWorld,
    directory: &'a Path,
    backups: &'a Path,
) -> BoxFuture<'a, Result<Made, Error>> {
    Box::pin(async move {
        let rows = open(world.clone(), directory).await?;
        let made = backup_with_metadata(world, &rows, directory, backups).await;
        rows.close().await?;
        made
    })
}

pub(super) fn list<'a>(
    world: &'a AnyWorld,
    backups: &'a Path,
    verify: bool,
) -> BoxFuture<'a, Result<Vec<Listed>, Error>> {
    Box::pin(async move {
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
    })
}

pub(super) fn remove<'a>(world: &'a AnyWorld, backups: &'a Path, number: u32) -> BoxFuture<'a, Result<Removed, Error>> {
    Box::pin(async move {
        let rows = parts::remove(world.disk(), backups, number).await?;
        // If a crash leaves only the metadata part, the next backup with this number overwrites it.
        let metadata = parts::remove(world.disk(), &backups.join(FOLDER), number).await.or_else(absent)?;
        Manifest::remove(world.disk(), backups, number).await?;
        Ok(Removed { tables: rows.tables + metadata.tables, bytes: rows.bytes + metadata.bytes })
    })
}

pub(super) fn restore<'a>(
    world: AnyWorld,
    backups: &'a Path,
    mut number: Option<u32>,
    directory: &'a Path,
) -> BoxFuture<'a, Result<Restored, Error>> {
    Box::pin(async move {
        if number.is_none() {
            number = parts::list(world.disk(), backups).await?.last().map(|listed| listed.number);
        }
        if let Some(number) = number {
            Manifest::require_complete(world.disk(), backups, number).await?;
        }
        restore_incomplete(world, backups, number, directory).await
    })
}

pub(super) fn restore_incomplete<'a>(
    world: AnyWorld,
    backups: &'a Path,
    number: Option<u32>,
    directory: &'a Path,
) -> BoxFuture<'a, Result<Restored, Error>> {
    Box::pin(async move {
        let mut metadata = None;
        let rows = parts::restore_with(world.disk(), backups, number, directory, async |number| {
            metadata = restore_metadata(&world, backups, number, &directory.join(FOLDER)).await?;
            Ok(())
        });
        let rows = rows.await?;
        let lacks_metadata = metadata.is_none() && {
            let (db, _) = Db::open_read_only(world, directory, Options::default()).await?;
            is_of_group(&db).await?
        };
        Ok(Restored { backup: Backup { rows, metadata }, lacks_metadata })
    })
}

async fn backup_with_metadata(world: AnyWorld, rows: &Db, directory: &Path, backups: &Path) -> Result<Made, Error> {
    let copy = async |metadata: Option<&Db>| {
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
pub(crate) struct NodeCheckpoint {
    rows: Checkpoint,
    metadata: Option<Checkpoint>,
}

impl NodeCheckpoint {
    /// Checkpoints the metadata after the rows, so that it includes all their keyspaces.
    pub(crate) async fn of(rows: Checkpoint, metadata: Option<&Db>) -> Result<Self, Error> {
        let metadata = match metadata {
            Some(db) => Some(Checkpoint::of(db).await?),
            None => None,
        };
        Ok(Self { rows, metadata })
    }

    /// Copies both parts. The manifest is durable before the backup can be listed.
    pub(crate) async fn back_up(
        self,
        world: &AnyWorld,
        backups: &Path,
        number: Option<u32>,
        manifest: Option<&Manifest>,
        progress: impl FnMut(u64, u64),
    ) -> Result<Made, Error> {
        let Self { rows, metadata } = self;
        let mut made_of_metadata = None;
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
async fn open(world: AnyWorld, directory: &Path) -> Result<Db, Error> {
    let options = Options { create_if_missing: false, compaction_jobs: 0, ..Options::default() };
    Ok(Db::open(world, directory, options).await?.0)
}

type Part = BTreeMap<u32, Result<parts::Backup, Error>>;

async fn list_part(world: &AnyWorld, backups: &Path, verify: bool) -> Result<Part, Error> {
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

async fn restore_metadata(
    world: &AnyWorld,
    backups: &Path,
    number: u32,
    directory: &Path,
) -> Result<Option<parts::Backup>, Error> {
    // With `--allow-incomplete`, the manifest may be unreadable.
    let id = Manifest::load(world.disk(), backups, number).await.ok().flatten().map_or(0, |manifest| manifest.id);
    let backups = &backups.join(FOLDER);
    // Verify before creating anything: creating a directory cannot be undone.
    let found = match parts::verify(world.disk(), backups, Some(number)).await {
        Ok(found) => found,
        Err(error) => return absent(error),
    };
    parts::restore(world.disk(), backups, Some(number), directory).await?;
    probe("backup: restored metadata is marked");
    mark_restored(world.clone(), directory, id, found.created_micros).await?;
    Ok(Some(found))
}
