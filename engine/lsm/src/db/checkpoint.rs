//! Checkpoints: copies of the database made with hard links, which is safe because tables are immutable.
//!
//! ```text
//!   flush ─▶ lock the manifest (the table set is fixed) ─▶ new directory: link every table, sync
//!         ─▶ empty WAL, manifest, CURRENT ─▶ the marker last: without it the directory cannot be opened
//! ```
//!
//! The checkpoint contains the tables that exist while the manifest is locked: a prefix of all writes, at least up to the flush.

use std::path::Path;
use std::sync::Arc;

use super::core::Core;
use super::directory;
use crate::erased::{AnyDisk, BoxFuture, Opaque};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::segment::Start;
use crate::table::table_name;
use crate::version::{ManifestState, OpenTable, VersionState};
use crate::wal::{self, LogStart};
use crate::world::{Disk, World, probe};

/// The number of the copy's first segment and manifest.
const FIRST: u32 = 1;

/// Creates the checkpoint and returns the last sequence in it.
pub(super) async fn checkpoint(core: &Arc<Core>, directory: &Path) -> Result<Sequence, Error> {
    core.check_writable()?;
    let disk = core.world.disk();
    disk.create_dir(directory).await?;
    let held = core.manifest.lock().await;
    let state = held.as_ref().ok_or(Error::ReadOnly)?.state.clone();
    check_prefix(core, &state)?;
    for table in state.shape.newest_first().flat_map(|(_, run)| run.iter()) {
        let name = table_name(table.facts.number);
        disk.link(&core.directory.join(&name), &directory.join(&name)).await?;
    }
    drop(held);
    seal(disk, directory, state).await
}

/// Fails if the tables may lack rows whose tombstone is only in the WAL. The caller holds the manifest lock.
fn check_prefix(core: &Core, state: &VersionState) -> Result<(), Error> {
    match &core.trouble().unflushed_deletions {
        Some(deleted) if deleted.newest > state.last_sequence => {
            Err(Error::OutOfSpace { cause: Arc::clone(&deleted.cause) })
        }
        _ => Ok(()),
    }
}

/// A manifest state and its tables, pinned so that they stay readable after compaction unlinks them.
pub(crate) struct Held {
    pub(crate) state: VersionState,
    pub(crate) tables: Opaque<Vec<Arc<OpenTable>>>,
}

/// Pins the current tables.
pub(super) async fn hold(core: &Arc<Core>) -> Result<Held, Error> {
    let manifest = core.manifest.lock().await;
    // After the wait: a failed rotation leaves its edit in the manifest, but not in the view.
    core.check_writable()?;
    let state = manifest.as_ref().ok_or(Error::ReadOnly)?.state.clone();
    check_prefix(core, &state)?;
    // The table set changes only under the manifest lock, so this view matches `state`.
    let tables: Vec<_> = core.view.load_full().tables().cloned().collect();
    assert_eq!(tables.len() as u64, state.shape.tables(), "the view and the manifest have the same tables");
    probe("backup: the tables of a checkpoint are held");
    Ok(Held { state, tables: Opaque::new(tables) })
}

/// Turns a directory that contains the tables of `state` into a data directory by adding a WAL, a manifest and the marker.
#[inline(never)]
pub(crate) fn seal<'a>(
    disk: &'a AnyDisk,
    directory: &'a Path,
    mut state: VersionState,
) -> BoxFuture<'a, Result<Sequence, Error>> {
    Box::pin(async move {
        let last = state.last_sequence;
        let log = LogStart { number: FIRST, previous: Start::FIRST, next_sequence: last.plus(1) };
        wal::begin_empty(disk, directory, log).await?;
        state.log = Some(log);
        ManifestState::begin(disk.clone(), directory.to_path_buf(), FIRST, state, u64::MAX).await?;
        directory::mark(disk, directory).await?;
        Ok(last)
    })
}
