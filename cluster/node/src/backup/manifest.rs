//! The manifest of a cluster backup: its cluster, nodes and placement, and whether it is complete.
//!
//! ```text
//!   backups/n1/cluster-0000000007.json    written before the node's part counts, with "is_committed": false
//!                                         replaced once every node has its part
//! ```
//!
//! A backup has no manifest if it is of a single directory or was made by an earlier version.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use engine::Error;
use engine::world::{Access, Disk, DiskError, DiskErrorKind, File};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::Coverage;
use crate::world::NodeId;

/// The largest manifest that is read.
const BYTES_MAX: usize = 64 << 20;

/// Describes a cluster backup. Every node stores the same one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Manifest {
    /// Random: distinguishes backups that have the same number.
    pub id: u64,
    /// The number of the backup.
    pub number: u32,
    /// The cluster id.
    pub cluster: u64,
    /// The placement epoch in which every node took its checkpoint.
    pub epoch: u64,
    /// The owner of each partition in that epoch.
    pub owners: Vec<NodeId>,
    /// The nodes that take part, with their disk ids.
    pub nodes: BTreeMap<NodeId, u64>,
    /// The members that were left out.
    pub excluded: BTreeSet<NodeId>,
    /// One entry for each replication factor in use.
    pub coverage: Vec<Coverage>,
    /// Whether every node has finished its part.
    pub is_committed: bool,
}

impl Manifest {
    /// The name of a backup's manifest in a node's folder.
    pub fn file_name(number: u32) -> String {
        format!("cluster-{number:010}.json")
    }

    /// As a request carries it.
    pub(crate) fn to_json(&self) -> Box<RawValue> {
        serde_json::value::to_raw_value(self).expect("the keys of its maps are strings")
    }

    pub(crate) fn from_json(json: &RawValue) -> Result<Self, serde_json::Error> {
        serde_json::from_str(json.get())
    }

    /// Why the backup is incomplete; `None` if it is complete.
    pub fn defect(&self) -> Option<String> {
        if !self.is_committed {
            return Some("`cluster backup` failed or did not finish".to_string());
        }
        self.coverage.iter().find(|coverage| !coverage.missing_partitions.is_empty()).map(ToString::to_string)
    }

    /// Whether it is [degraded](Coverage::is_degraded) for any keyspace.
    pub fn is_degraded(&self) -> bool {
        self.coverage.iter().any(|coverage| coverage.is_degraded)
    }

    /// Reads the manifest of a backup in a node's folder; `None` if it has none.
    ///
    /// # Errors
    ///
    /// `Disk`; `NotThis` if the file is malformed.
    pub async fn load<D: Disk>(disk: &D, backups: &Path, number: u32) -> Result<Option<Self>, Error> {
        let path = path(backups, number);
        let file = match disk.open(&path, Access::Read).await {
            Err(error) if error.kind == DiskErrorKind::NotFound => return Ok(None),
            file => file?,
        };
        let mut content = Vec::new();
        while content.len() < BYTES_MAX {
            let chunk = file.read_at(content.len() as u64, 64 << 10).await?;
            if chunk.is_empty() {
                break;
            }
            content.extend_from_slice(&chunk);
        }
        let manifest = serde_json::from_slice::<Self>(&content).ok().filter(|manifest| manifest.number == number);
        manifest.map(Some).ok_or(Error::NotThis { path, what: "a valid backup manifest" })
    }

    /// Replaces the file atomically and durably.
    pub(crate) async fn store<D: Disk>(&self, disk: &D, backups: &Path) -> Result<(), DiskError> {
        let temporary = backups.join("cluster.json.tmp");
        remove_if_present(disk, &temporary).await?;
        let file = disk.create(&temporary).await?;
        file.append(vec![serde_json::to_vec(self).expect("a manifest serializes to JSON").into()]).await?;
        file.sync().await?;
        disk.rename(&temporary, &path(backups, self.number)).await?;
        disk.sync_dir(backups).await
    }

    /// Removes the file durably, if it exists.
    pub(super) async fn remove<D: Disk>(disk: &D, backups: &Path, number: u32) -> Result<(), DiskError> {
        if remove_if_present(disk, &path(backups, number)).await? { disk.sync_dir(backups).await } else { Ok(()) }
    }

    /// Fails if the backup has a manifest and is not complete.
    pub(super) async fn require_complete<D: Disk>(disk: &D, backups: &Path, number: u32) -> Result<(), Error> {
        match Self::load(disk, backups, number).await?.and_then(|manifest| manifest.defect()) {
            Some(_) => Err(Error::NotThis { path: path(backups, number), what: "a complete cluster backup" }),
            None => Ok(()),
        }
    }
}

fn path(backups: &Path, number: u32) -> PathBuf {
    backups.join(Manifest::file_name(number))
}

async fn remove_if_present<D: Disk>(disk: &D, path: &Path) -> Result<bool, DiskError> {
    match disk.remove(path).await {
        Err(error) if error.kind == DiskErrorKind::NotFound => Ok(false),
        removed => removed.map(|()| true),
    }
}
