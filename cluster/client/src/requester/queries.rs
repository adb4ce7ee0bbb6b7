//! Secondary index queries in keyspaces created with `--kind document`.
//!
//! ```text
//!   Wanted { on: "address.city", equals: "\"London\"" } ─▶ page of documents, and where the next one begins
//! ```

use std::time::Duration;

use stormglass_model::outcome::Error;
use stormglass_protocol::api::{IndexStatus, MigrationReport, MigrationReportRequest};
use stormglass_protocol::wire::{IndexState, MigrationState};
use stormglass_world::any::BoxFuture;

use super::Requester;

/// An index query. Values are JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Wanted {
    /// The name of an index, or the path that it is on.
    pub on: String,
    /// Matches exactly this value.
    pub equals: Option<String>,
    /// The inclusive lower bound. Only values of the same type match. Requires a range index.
    pub from: Option<String>,
    /// The exclusive upper bound.
    pub until: Option<String>,
}

impl Requester {
    /// Returns the node's progress on the keyspace's active migration, if there is one.
    #[inline(never)]
    pub fn migration<'a>(
        &'a mut self,
        keyspace: &'a str,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<MigrationState>, Error>> {
        Box::pin(
            async move { Ok(self.execute(IndexStatus { keyspace: keyspace.to_string() }, timeout).await.result?.1) },
        )
    }

    /// Returns the keyspace's schema versions, and the documents that this node's backfill could not convert.
    #[inline(never)]
    pub fn migration_report<'a>(
        &'a mut self,
        keyspace: &'a str,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<MigrationReport, Error>> {
        Box::pin(async move {
            self.execute(MigrationReportRequest { keyspace: keyspace.to_string() }, timeout).await.result
        })
    }

    /// Returns the status of a keyspace's indexes on the node.
    #[inline(never)]
    pub fn indexes<'a>(
        &'a mut self,
        keyspace: &'a str,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Vec<IndexState>, Error>> {
        Box::pin(
            async move { Ok(self.execute(IndexStatus { keyspace: keyspace.to_string() }, timeout).await.result?.0) },
        )
    }
}
