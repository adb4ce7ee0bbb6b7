//! The keyspace that a bulk command works on: its arguments, and what the cluster says about it.
//! The kind and the conflict mode decide which fields a row has.

use clap::Args;
use serde::{Deserialize, Serialize};
use stormglass_client::Expiry;
use stormglass_client::calls::WriteBatch;
use stormglass_node::metadata::{self, Conflict, Kind};
use stormglass_node::outcome::{ErrorCode, Level};
use stormglass_server::formats::Model;
use stormglass_server::members::status_of;

use crate::arguments::Asked;
use crate::connection::{connect, document, wait_for};
use crate::error::{Failed, query_failed};

#[derive(Debug, Clone, Args)]
pub(super) struct KeyspaceArguments {
    /// The keyspace [default: the default keyspace].
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    pub(super) keyspace: String,
    /// Consistency level: one, quorum, local_quorum, all, or a number [default: the keyspace's level, or quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(super) consistency: Option<Level>,
    #[command(flatten)]
    pub(super) asked: Asked,
}

/// Distinguishes a keyspace from one of the same name in another cluster, and from itself before a truncation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KeyspaceIdentity {
    cluster: u64,
    id: u32,
}

pub(super) struct Keyspace {
    pub(super) model: Model,
    pub(super) identity: KeyspaceIdentity,
    /// Whether a level depends on the coordinator's data centre.
    pub(super) is_local: bool,
    pub(super) is_linearizable: bool,
}

impl KeyspaceArguments {
    pub(super) async fn look_up(&self) -> Result<Keyspace, Failed> {
        let Self { keyspace: name, consistency, asked } = self;
        let cluster = cluster_id(asked).await?;
        let is_local = *consistency == Some(Level::LocalQuorum);
        if name.is_empty() {
            return Ok(Keyspace {
                model: Model::Values,
                identity: KeyspaceIdentity { cluster, id: 0 },
                is_local,
                is_linearizable: false,
            });
        }
        let settings: metadata::Keyspace = document(&format!("keyspace/{name}"), asked).await?.ok_or_else(|| {
            let reason = format!("keyspace `{name}` does not exist; create it with `stormglass keyspace create`");
            Failed::new(ErrorCode::KeyspaceNotFound, reason)
        })?;
        let model = match document(&format!("kind/{name}"), asked).await?.unwrap_or_default() {
            Kind::Kv if settings.conflict == Conflict::Siblings => Model::Siblings,
            Kind::Kv => Model::Values,
            Kind::Document => Model::Documents,
            Kind::Wide(_) => Model::Cells,
        };
        let has_local_default =
            [settings.read, settings.write].iter().any(|level| level.parse() == Ok(Level::LocalQuorum));
        let is_local = is_local || (consistency.is_none() && has_local_default);
        Ok(Keyspace {
            model,
            identity: KeyspaceIdentity { cluster, id: settings.id },
            is_local,
            is_linearizable: settings.conflict == Conflict::Linearizable,
        })
    }
}

/// The id of the node's cluster. Waits while the cluster forms: a checkpoint that was written without the
/// id could not be resumed.
async fn cluster_id(asked: &Asked) -> Result<u64, Failed> {
    let client = connect(&asked.address).await?;
    let known = wait_for(asked.timeout, async || match status_of(&client, asked.timeout).await.map_err(query_failed) {
        Ok(status) if status.cluster == 0 => None,
        Ok(status) => Some(Ok(status.cluster)),
        // The credential may lack the grant for it.
        Err(failed) if failed.code().is_denial() => Some(Ok(0)),
        Err(failed) => Some(Err(failed)),
    });
    known.await.unwrap_or_else(|| {
        let reason = format!("the node at {} is in no cluster yet; see `stormglass cluster status`", asked.address);
        Err(Failed::new(ErrorCode::NoCluster, reason))
    })
}

/// The options of every write of an import or a batch.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct WriteArguments {
    /// Expire each value after this time, unless its row has the field `expires`.
    #[arg(long, value_name = "TIME", value_parser = stormglass_server::parse::ttl)]
    ttl: Option<Expiry>,
    /// An existing value keeps its expiry, and --ttl applies only to a new one. Needs a linearizable keyspace.
    #[arg(long)]
    keep_ttl: bool,
    /// The schema version that the documents are written for. During a migration it is inferred by default.
    #[arg(long, value_name = "N")]
    schema_version: Option<u32>,
}

impl WriteArguments {
    /// Refuses an option with which every row would fail.
    pub(super) fn check(self, keyspace: &Keyspace) -> Result<(), Failed> {
        let model = keyspace.model;
        let reason = match model {
            _ if self.keep_ttl && !keyspace.is_linearizable => "--keep-ttl needs a linearizable keyspace",
            Model::Siblings | Model::Cells if self.ttl.is_some() => "--ttl cannot be used with siblings or cells",
            _ if self.schema_version.is_some() && model != Model::Documents => {
                "--schema-version needs a document keyspace"
            }
            _ => return Ok(()),
        };
        Err(Failed::new(ErrorCode::UnsupportedOperation, reason))
    }

    pub(super) fn apply_to(self, batch: WriteBatch) -> WriteBatch {
        batch.expiry(self.ttl).keep_ttl(self.keep_ttl).schema_version(self.schema_version)
    }
}
