//! Tells a data directory from a copy of its files, which may lack writes that the node has acknowledged.
//!
//! ```text
//!   cp, tar, a restore of files   the lock file is not the one that `system/0/files` records
//!   rsync over the original       the newest log segment was modified before it was created
//! ```
//!
//! A copy takes part in nothing until its witnesses have answered (`workers/disk_check/doubt.rs`). A snapshot of the whole device
//! looks like the original after a power loss, and is not found here.

use std::path::Path;

use engine::Db;
use stormglass_world::{Disk, FileBirth};

use crate::replica::{store_system_record, system_key};

const NAME: &[u8] = b"files";

/// The engine creates this file once, and never replaces it.
const LOCK_FILE: &str = "LOCK";

async fn birth(disk: &impl Disk, path: &Path) -> Option<FileBirth> {
    disk.birth(path).await.ok().flatten()
}

/// Call before the engine opens the directory, and so modifies its log.
pub(crate) async fn has_copied_log(disk: &impl Disk, data: &Path) -> bool {
    let entries = disk.list(data).await.unwrap_or_default();
    let Some(newest) = entries.iter().rfind(|entry| entry.name.ends_with(".log")) else { return false };
    birth(disk, &data.join(&newest.name)).await.is_some_and(|birth| birth.is_backdated)
}

/// Whether the files are not those that were last accepted. Files without a record are accepted now.
pub(crate) async fn is_copy(disk: &impl Disk, db: &Db, data: &Path, has_copied_log: bool) -> bool {
    if has_copied_log {
        // The next start must know too, and would find the log modified.
        let _ = store_system_record(db, NAME, b"copy").await;
        return true;
    }
    let Some(FileBirth { id, .. }) = birth(disk, &data.join(LOCK_FILE)).await else { return false };
    match db.get(&system_key(NAME)).await {
        Ok(Some(recorded)) => recorded.value[..] != id.to_be_bytes(),
        // A corrupt record is healed only once the node serves.
        Ok(None) | Err(_) => {
            accept(disk, db, data).await;
            false
        }
    }
}

/// Records these files as the node's own. If that fails, the next start examines them again.
pub(crate) async fn accept(disk: &impl Disk, db: &Db, data: &Path) {
    if let Some(FileBirth { id, .. }) = birth(disk, &data.join(LOCK_FILE)).await {
        let _ = store_system_record(db, NAME, &id.to_be_bytes()).await;
    }
}
