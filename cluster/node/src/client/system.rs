//! Reads a node's system tables. Rows are JSON, so newer nodes can add columns.
//!
//! [`crate::system::SYSTEM_TABLES`] lists the tables.

use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;

use super::Client;
use crate::api::SystemTable;
use crate::coordinator::Failure;
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
    /// The rows of a system table of the node that this client asks. `key` is for tables that are about one key.
    ///
    /// # Errors
    ///
    /// The table does not exist, the node does not respond, or the node predates system tables.
    pub async fn system_table(&mut self, table: &str, key: Bytes, timeout: Duration) -> Result<Vec<Value>, Failure> {
        let request = SystemTable { table: table.to_string(), key, keyspace: self.keyspace.clone() };
        Ok(self.call(request, timeout).await.result?.1)
    }
}
