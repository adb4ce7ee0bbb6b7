//! Requests from monitoring that have no protobuf payload of their own.
//! Their handlers are in `service/monitor.rs` and `service/system_tables.rs`.

use bytes::Bytes;

/// Asks for a node's status entries.
pub(crate) struct NodeStatus {
    /// The timeout for checking whether the node can write, in microseconds; 0 to skip the check.
    pub(crate) probe_micros: u64,
}

/// Asks for the progress of a keyspace's indexes and migration on one node.
pub(crate) struct IndexStatus {
    pub(crate) keyspace: String,
}

/// Asks for the rows of a system table.
pub(crate) struct SystemTable {
    pub(crate) table: String,
    /// For tables that are about one key.
    pub(crate) key: Bytes,
    pub(crate) keyspace: String,
}
