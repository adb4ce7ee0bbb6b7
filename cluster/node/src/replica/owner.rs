//! System records that a data directory stores alongside its rows.
//!
//! ```text
//!   engine key   system/0/owner   the owner of the data: see `startup/ownership.rs`
//! ```

use bytes::Bytes;
use engine::{Batch, Db};

use super::{SYSTEM_KEYSPACE, engine_key};
use crate::ring::PartitionId;

/// The suffix of the owner record in a cluster with a metadata group.
pub(crate) const OF_GROUP: &str = "in a cluster with a metadata group";

/// The engine key of a system record.
pub(crate) fn system_key(name: &[u8]) -> Bytes {
    engine_key(SYSTEM_KEYSPACE, PartitionId(0), name)
}

/// Writes and syncs a system record, whatever the durability setting. On a full disk it uses the reserve, so it is for the small and rare
/// records without which the node could not serve reads or free space.
pub(crate) async fn store_system_record(db: &Db, name: &[u8], value: &[u8]) -> Result<(), engine::Error> {
    db.write_using_reserve(Batch::new().put(system_key(name), value)).await?;
    db.sync().await
}

/// Whether the data is that of a node whose cluster has a metadata group.
pub(crate) async fn is_of_group(db: &Db) -> Result<bool, engine::Error> {
    Ok(db.get(&system_key(b"owner")).await?.is_some_and(|owner| owner.value.ends_with(OF_GROUP.as_bytes())))
}
