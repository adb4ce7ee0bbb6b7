//! Data directory ownership: prevents opening data with a different node id or ring.
//!
//! ```text
//!   engine key   system/0/owner   n1 on a ring of 64 partitions               the fixed ring of 0.1.1
//!                                 n1 in a cluster with a metadata group       placement managed by the metadata group
//! ```
//!
//! A directory of a fixed ring bootstraps its cluster from the configuration file, keeping the placement that the file implies.
//! The member list must be unchanged: otherwise keys would map to other nodes, and acknowledged writes would read as missing. A change is
//! detected by local rows in partitions that the file assigns to other nodes.

use std::path::Path;

use engine::{Batch, Db, Expected, ScanLimits};

use super::StartError;
use crate::config::NodeConfig;
use crate::replica::{OF_GROUP, keys_of, store_system_record, system_key};
use crate::ring::{DATA_KEYSPACE, PartitionId, Placement};
use crate::world::NodeId;

/// What a directory held before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Before {
    /// Nothing, or the data of a node that uses a metadata group, whether or not it has joined a cluster.
    OfGroup,
    /// The data of a node of a fixed ring.
    OfFixedMembers,
}

/// Records the owner in a new directory. Rejects a directory of another owner: another node or a different partition count.
pub(crate) async fn claim(db: &Db, directory: &Path, owner: &str) -> Result<(), StartError> {
    let key = system_key(b"owner");
    match db.get(&key).await? {
        None => {
            db.write(Batch::new().put(key.clone(), owner).require(key, Expected::Absent)).await?;
            Ok(())
        }
        Some(found) if found.value == owner.as_bytes() => Ok(()),
        Some(found) => Err(StartError::OtherOwner {
            directory: directory.display().to_string(),
            found: String::from_utf8_lossy(&found.value).into_owned(),
            expected: owner.to_string(),
        }),
    }
}

/// Like `claim`, for a node whose configuration lists the members.
pub(crate) async fn claim_by_file(db: &Db, config: &NodeConfig, placement: &Placement) -> Result<Before, StartError> {
    let found = db.get(&system_key(b"owner")).await?;
    if found.is_none_or(|found| found.value != of_fixed_members(config).as_bytes()) {
        return claim(db, &config.data, &of_group(config.node)).await.map(|()| Before::OfGroup);
    }
    match misplaced(db, config, placement).await? {
        None => Ok(Before::OfFixedMembers),
        Some(partition) => Err(StartError::OtherOwner {
            directory: config.data.display().to_string(),
            found: format!(
                "{} in a cluster with different members (it has rows in partition {partition})",
                config.node
            ),
            expected: format!("{} in a cluster of {}", config.node, config.fingerprint()),
        }),
    }
}

/// Rejects the metadata of another cluster than the one that the configuration names, or its successor. 0 stands for none. An id that
/// this directory has once matched stays valid, so that later restores and recoveries do not stop the node at its next start.
pub(crate) async fn check_pinned(
    db: &Db,
    config: &NodeConfig,
    pinned: u64,
    (cluster, follows): (u64, u64),
) -> Result<(), StartError> {
    if pinned == 0 {
        return Ok(());
    }
    let has_matched =
        db.get(&system_key(b"pinned")).await?.is_some_and(|stored| stored.value == pinned.to_be_bytes()[..]);
    if !has_matched && cluster != 0 && ![cluster, follows].contains(&pinned) {
        return Err(StartError::OtherOwner {
            directory: config.data.display().to_string(),
            found: format!("cluster {cluster:016x}"),
            expected: format!(
                "cluster {pinned:016x}, which the `cluster` key names (after a restore or recovery, update it)"
            ),
        });
    }
    if ![0, pinned].contains(&cluster) {
        tracing::warn!(
            "the cluster was restored or recovered: set `cluster: {cluster:016x}`, or an empty disk may not be readmitted"
        );
    }
    if !has_matched {
        // The node must start on a full disk too.
        let _ = store_system_record(db, b"pinned", &pinned.to_be_bytes()).await;
    }
    Ok(())
}

/// Records that a metadata group now manages this directory's placement.
pub(crate) async fn join_group(db: &Db, node: NodeId) -> Result<(), StartError> {
    Ok(store_system_record(db, b"owner", of_group(node).as_bytes()).await?)
}

pub(crate) fn of_fixed_members(config: &NodeConfig) -> String {
    format!("{} on a ring of {} partitions", config.node, config.partitions)
}

pub(crate) fn of_group(node: NodeId) -> String {
    format!("{node} {OF_GROUP}")
}

/// Finds a partition that has local rows but that the configuration assigns to other nodes.
async fn misplaced(db: &Db, config: &NodeConfig, placement: &Placement) -> Result<Option<PartitionId>, engine::Error> {
    let snapshot = db.snapshot();
    for partition in placement.all().filter(|partition| !placement.replicas(*partition).contains(&config.node)) {
        let keys = keys_of(DATA_KEYSPACE, partition, &[], &[]);
        if !db.scan(keys, ScanLimits { entries: 1, bytes: 1 }, &snapshot).await?.entries.is_empty() {
            return Ok(Some(partition));
        }
    }
    Ok(None)
}
