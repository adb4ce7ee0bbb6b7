//! The operator's requests: about the cluster's metadata, or about one node.
//! Those about a node go to any, unless the client is [pinned](crate::Builder::pinned).

use bytes::Bytes;
use serde_json::Value;
use stormglass_metadata::{Answer, Metadata, Request};
use stormglass_model::outcome::Error;
use stormglass_protocol::api::MigrationReport;
use stormglass_protocol::api::maintenance::{MaintenanceReport, MaintenanceTask};
use stormglass_protocol::wire::{HotState, IndexState, MigrationState, RepairState};

use super::Call;
use super::options::options;
use crate::client::Client;
use crate::requester::BuildProgress;

impl Client {
    /// The requests of an operator.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// for (name, value) in client.admin().status().await? {
    ///     println!("{name}: {value}");
    /// }
    /// # Ok(()) }
    /// ```
    pub fn admin(&self) -> Admin {
        Admin { call: Call::new(self) }
    }
}

/// The requests of an operator, from [`Client::admin`].
#[derive(Debug, Clone)]
#[must_use = "it sends nothing until one of its methods is awaited"]
pub struct Admin {
    call: Call,
}

impl Admin {
    options!(timeout);

    /// The node's status as names and values, in the order in which it reports them.
    pub async fn status(self) -> Result<Vec<(String, String)>, Error> {
        self.call.requester().status(self.call.timeout).await
    }

    /// Like [`Self::status`], and the node also checks whether it can write at the default consistency level. `can_write` is `yes` or `no`;
    /// if `no`, `cannot_write_reason` says why.
    pub async fn health(self) -> Result<Vec<(String, String)>, Error> {
        self.call.requester().health(self.call.timeout).await
    }

    /// Sends a read or a change to the metadata group.
    pub async fn metadata(self, request: Request) -> Result<Answer, Error> {
        self.call.requester().administer(request, self.call.timeout).await
    }

    /// The members, placement, keyspaces and weights. With `is_stale`, the node answers without asking the metadata leader.
    pub async fn topology(self, is_stale: bool) -> Result<Metadata, Error> {
        self.call.requester().topology(self.call.timeout, is_stale).await
    }

    /// The node's repair status. With `begin`, it first starts an unthrottled repair of all partitions that it leads.
    pub async fn repair(self, begin: bool) -> Result<RepairState, Error> {
        self.call.requester().repair(begin, self.call.timeout).await
    }

    /// The node's hot keys and partitions.
    pub async fn hot(self) -> Result<HotState, Error> {
        self.call.requester().hot(self.call.timeout).await
    }

    /// The node's progress on a keyspace's open migration, if there is one.
    pub async fn migration(self, keyspace: &str) -> Result<Option<MigrationState>, Error> {
        self.call.requester().migration(keyspace, self.call.timeout).await
    }

    /// A keyspace's schema versions, and the documents that the node's backfill could not convert.
    pub async fn migration_report(self, keyspace: &str) -> Result<MigrationReport, Error> {
        self.call.requester().migration_report(keyspace, self.call.timeout).await
    }

    /// The state of a keyspace's indexes on the node.
    pub async fn indexes(self, keyspace: &str) -> Result<Vec<IndexState>, Error> {
        self.call.requester().indexes(keyspace, self.call.timeout).await
    }

    /// The progress of a keyspace's unique index, or with `None` of its feed.
    pub async fn build_progress(self, keyspace: &str, index: Option<&str>) -> Result<BuildProgress, Error> {
        self.call.requester().build_progress(keyspace, index, self.call.timeout).await
    }

    /// Runs a task on the node until it ends. The timeout applies to each poll.
    pub async fn maintain(self, task: MaintenanceTask) -> Result<MaintenanceReport, Error> {
        self.call.requester().maintain(task, self.call.timeout).await
    }

    /// The rows of one of the node's system tables. `key` and the client's keyspace are for tables that are about one key.
    pub async fn system_table(self, table: &str, key: Bytes) -> Result<Vec<Value>, Error> {
        self.call.requester().system_table(table, key, self.call.timeout).await
    }
}
