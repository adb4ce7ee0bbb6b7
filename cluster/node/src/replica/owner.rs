//! System records that a data directory stores alongside its rows.
//!
//! ```text
//!   engine key   system/0/owner   the owner of the data: see `startup/ownership.rs`
//! ```

use bytes::Bytes;
use engine::Db;
use engine::world::World;

use super::{SYSTEM_KEYSPACE, engine_key};
use crate::ring::PartitionId;

/// The suffix of the owner record in a cluster with a metadata group.
pub(crate) const OF_GROUP: &str = "in a cluster with a metadata group";

/// The engine key of a system record.
pub(crate) fn system_key(name: &[u8]) -> Bytes {
    engine_key(SYSTEM_KEYSPACE, PartitionId(0), name)
}

/// Whether the data is that of a node whose cluster has a metadata group.
pub(crate) async fn is_of_group<W: World>(db: &Db<W>) -> Result<bool, engine::Error> {
    Ok(db.get(&system_key(b"owner")).await?.is_some_and(|owner| owner.value.ends_with(OF_GROUP.as_bytes())))
}
