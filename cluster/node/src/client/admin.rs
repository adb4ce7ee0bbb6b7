//! The requests of [`Client`] that are about a node or the metadata.
//! Each method passes its arguments to the requester.

use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;

use super::{BuildProgress, Client, MigrationReport};
use crate::maintenance::{MaintenanceReport, MaintenanceTask};
use crate::metadata::{Answer, Metadata, Request, command};
use crate::outcome::{Error, Failure};
use crate::wire::{BackupState, HotState, IndexState, MigrationState, RepairState};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
    /// Returns the node's status as name-value pairs, in the order the node reports them.
    pub async fn status(&mut self, timeout: Duration) -> Result<Vec<(String, String)>, Failure> {
        Ok(self.requester.status(timeout).await?)
    }

    /// Like `status`, and also checks whether the node can write at the default consistency level. `can_write` is `yes` or `no`; if `no`,
    /// `cannot_write_reason` says why. The node waits up to `timeout` for the other replicas.
    pub async fn health(&mut self, timeout: Duration) -> Result<Vec<(String, String)>, Failure> {
        Ok(self.requester.health(timeout).await?)
    }

    /// Sends a read or change request to the metadata Raft group.
    pub async fn metadata(&mut self, request: &Request, timeout: Duration) -> Result<Answer, Failure> {
        self.administer(request.clone().into(), timeout).await
    }

    /// Like [`Client::metadata`], for the other packages of this workspace.
    #[doc(hidden)]
    pub async fn administer(&mut self, request: command::Request, timeout: Duration) -> Result<Answer, Failure> {
        Ok(self.requester.administer(request, timeout).await?)
    }

    /// Members, placement, keyspaces and weights. With `is_stale` the node answers without contacting the metadata leader.
    ///
    /// # Errors
    ///
    /// A request fails, or this build cannot read a document.
    pub async fn topology(&mut self, timeout: Duration, is_stale: bool) -> Result<Metadata, Failure> {
        Ok(self.requester.topology(timeout, is_stale).await?)
    }

    /// Starts a backup of the node with this number and returns the backup status. Number 0 only returns the status.
    pub async fn backup(&mut self, number: u32, timeout: Duration) -> Result<BackupState, Failure> {
        Ok(self.requester.backup(number, timeout).await?)
    }

    /// Returns the node's repair status. With `begin`, first starts an unthrottled repair of all partitions that the node leads.
    pub async fn repair(&mut self, begin: bool, timeout: Duration) -> Result<RepairState, Failure> {
        Ok(self.requester.repair(begin, timeout).await?)
    }

    /// Returns the node's hot keys and partitions.
    pub async fn hot(&mut self, timeout: Duration) -> Result<HotState, Failure> {
        Ok(self.requester.hot(timeout).await?)
    }

    /// Returns the node's progress on the keyspace's active migration, if there is one.
    pub async fn migration(&mut self, keyspace: &str, timeout: Duration) -> Result<Option<MigrationState>, Failure> {
        Ok(self.requester.migration(keyspace, timeout).await?)
    }

    /// Returns the keyspace's schema versions, and the documents that this node's backfill could not convert.
    pub async fn migration_report(&mut self, keyspace: &str, timeout: Duration) -> Result<MigrationReport, Failure> {
        Ok(self.requester.migration_report(keyspace, timeout).await?)
    }

    /// Returns the status of a keyspace's indexes on the node.
    pub async fn indexes(&mut self, keyspace: &str, timeout: Duration) -> Result<Vec<IndexState>, Failure> {
        Ok(self.requester.indexes(keyspace, timeout).await?)
    }

    /// The progress of a unique index of a keyspace, or with `None` of its feed.
    ///
    /// # Errors
    ///
    /// The metadata leader cannot be reached.
    pub async fn build_progress(
        &mut self,
        keyspace: &str,
        index: Option<&str>,
        timeout: Duration,
    ) -> Result<BuildProgress, Error> {
        self.requester.build_progress(keyspace, index, timeout).await
    }

    /// Runs a task on the node that this client asks. `timeout` applies to each poll.
    ///
    /// # Errors
    ///
    /// When the task fails, or the node stops answering or predates online maintenance.
    pub async fn maintain(&mut self, task: MaintenanceTask, timeout: Duration) -> Result<MaintenanceReport, Failure> {
        Ok(self.requester.maintain(task, timeout).await?)
    }

    /// The rows of a system table of the node that this client asks. `key` is for tables that are about one key.
    ///
    /// # Errors
    ///
    /// The table does not exist, the node does not respond, or the node predates system tables.
    pub async fn system_table(&mut self, table: &str, key: Bytes, timeout: Duration) -> Result<Vec<Value>, Failure> {
        Ok(self.requester.system_table(table, key, timeout).await?)
    }
}
