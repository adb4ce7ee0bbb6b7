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
//! old cluster identity and a new disk id (`group/src/member/restored.rs`).
//!
//! Backups made by earlier versions contain only rows. They can still be listed and restored.
//!
//! A backup of a whole cluster also has a [`Manifest`]; `client/backups.rs` drives it.

mod driver;
mod manifest;
mod service;
mod store;

pub use self::driver::{ClusterBackup, back_up_cluster};
pub use self::service::{Backups, usual_folder};
use std::path::Path;

use engine::Error;
use engine::backup::{self as parts, Removed};
use serde::Serialize;
use stormglass_world::{AnyWorld, World};

pub use self::manifest::Manifest;
pub(crate) use self::store::NodeCheckpoint;
pub(crate) use crate::api::{BackupReply, BackupRequest, HoldRequest, HoldStage, HoldState};
#[doc(inline)]
pub use stormglass_metadata::coverage::Coverage;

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
    store::backup(AnyWorld::new(world), directory, backups).await
}

/// Lists the backups in a directory, oldest first. `verify` reads every byte. An incomplete cluster backup is listed with
/// the error `NotThis`; its [`Manifest`] has the reason.
///
/// # Errors
///
/// Those of [`parts::list`].
pub async fn list<W: World>(world: &W, backups: &Path, verify: bool) -> Result<Vec<Listed>, Error> {
    store::list(&AnyWorld::new(world.clone()), backups, verify).await
}

/// Removes a backup and the tables that no other backup references.
///
/// # Errors
///
/// Those of [`parts::remove`].
pub async fn remove<W: World>(world: &W, backups: &Path, number: u32) -> Result<Removed, Error> {
    store::remove(&AnyWorld::new(world.clone()), backups, number).await
}

/// Restores backup `number` (default: the latest) into `directory`, which must be missing or empty.
///
/// # Errors
///
/// Those of [`parts::restore`]; `NotThis` for an incomplete cluster backup.
pub async fn restore<W: World>(
    world: W,
    backups: &Path,
    number: Option<u32>,
    directory: &Path,
) -> Result<Restored, Error> {
    store::restore(AnyWorld::new(world), backups, number, directory).await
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
    store::restore_incomplete(AnyWorld::new(world), backups, number, directory).await
}
