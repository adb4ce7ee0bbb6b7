//! Reads a node's system tables. Rows are JSON, so newer nodes can add columns.
//!
//! `stormglass system` lists the tables.

use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use stormglass_model::outcome::Error;
use stormglass_protocol::api::SystemTable;
use stormglass_world::any::BoxFuture;

use super::Requester;

impl Requester {
    /// The rows of a system table of the node that this client asks. `key` is for tables that are about one key.
    #[inline(never)]
    pub fn system_table<'a>(
        &'a mut self,
        table: &'a str,
        key: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Vec<Value>, Error>> {
        Box::pin(async move {
            let request = SystemTable { table: table.to_string(), key, keyspace: self.keyspace.clone() };
            Ok(self.execute(request, timeout).await.result?.1)
        })
    }
}
