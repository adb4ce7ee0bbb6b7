//! Reads a node's system tables. Rows are JSON, so newer nodes can add columns.
//!
//! [`crate::system::TABLES`] lists the tables.

use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;

use super::Client;
use crate::coordinator::{Failure, FailureKind};
use crate::wire::{Body, ClientStatus};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
    /// The rows of a system table of the node that this client asks. `key` is for tables that are about one key.
    ///
    /// # Errors
    ///
    /// The table does not exist, the node does not respond, or the node predates system tables.
    pub async fn system_table(&mut self, table: &str, key: Bytes, timeout: Duration) -> Result<Vec<Value>, Failure> {
        let keyspace = self.keyspace.clone();
        let ask = ClientStatus { table: table.to_string(), key, keyspace, ..ClientStatus::default() };
        let rows = self.ask(Body::ClientStatus(ask), timeout, |reply| {
            let rows = reply.facts.iter().find(|fact| fact.name == table).map(|fact| fact.value.clone());
            rows.ok_or_else(|| {
                Failure::not_applied(FailureKind::Refused, "this node is of a build without system tables")
            })
        });
        let rows = rows.await.result?;
        serde_json::from_str(&rows)
            .map_err(|error| Failure::not_applied(FailureKind::Refused, format!("`{table}` cannot be read: {error}")))
    }
}
