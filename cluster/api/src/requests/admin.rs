//! Requests from monitoring that have no protobuf payload of their own.
//! Their handlers are in `service/monitor.rs` and `service/system_tables.rs`.

use bytes::Bytes;

/// Asks for a node's status entries.
pub struct NodeStatus {
    /// The timeout for checking whether the node can write, in microseconds; 0 to skip the check.
    pub probe_micros: u64,
}

/// Asks for the progress of a keyspace's indexes and migration on one node.
pub struct IndexStatus {
    pub keyspace: String,
}

/// Asks for the rows of a system table.
pub struct SystemTable {
    pub table: String,
    /// For tables that are about one key.
    pub key: Bytes,
    pub keyspace: String,
}
