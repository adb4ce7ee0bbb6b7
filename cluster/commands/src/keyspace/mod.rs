//! `stormglass keyspace`: creates, alters, truncates and drops keyspaces.
//! The rules are in `stormglass_server::admin`, which the HTTP API shares.

pub(crate) mod arguments;
mod building;
mod discard;
mod dry_run;
mod feeds;
mod indexes;
mod kind;
mod migrations;
mod schemas;

use std::process::ExitCode;

use stormglass_server::admin::{AlterStep, KeyspaceOptions};

use self::arguments::{Keyspace, OfKeyspace};
use self::indexes::indexes;
use self::migrations::migrations;
use self::schemas::schemas;
use crate::boxed::boxed;
use crate::cluster::durability::set_replication;
use crate::cluster::metadata::{GetMetadata, documents};
use crate::connection::{admin, print_entry};
use crate::error::Failed;

pub(crate) async fn keyspace(command: &Keyspace, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Keyspace::Index(command) => boxed(indexes(command, json)).await,
        Keyspace::Feed(command) => boxed(feeds::feeds(command, json)).await,
        Keyspace::Migration(command) => boxed(migrations(command, json)).await,
        Keyspace::Schema(command) => boxed(schemas(command, json)).await,
        Keyspace::Create(of) => {
            let entry = admin(&of.asked).await?.create(&of.name, &options(of)).await?;
            Ok(print_entry(&format!("created keyspace `{}`", of.name), entry, json))
        }
        Keyspace::Alter(of) => Ok(print_entry(&format!("altered keyspace `{}`", of.name), alter(of).await?, json)),
        Keyspace::Truncate(of) => boxed(discard::truncate(of, json)).await,
        Keyspace::Drop(of) => boxed(discard::drop_keyspace(of, json)).await,
        Keyspace::List(asked) => {
            let keyspaces = GetMetadata { prefix: "keyspace/".to_string(), stale: false, asked: asked.clone() };
            documents(&keyspaces, json).await.map(|_| ExitCode::SUCCESS)
        }
    }
}

fn options(of: &OfKeyspace) -> KeyspaceOptions {
    KeyspaceOptions {
        kind: of.kind.kind,
        replication: of.replication,
        conflict: of.conflict.map(Into::into),
        order: of.order.map(Into::into),
        write: of.write.clone(),
        read: of.read.clone(),
        families: of.kind.families.clone(),
        splits: of.kind.splits.clone(),
    }
}

/// Returns the Raft log index of the last change.
async fn alter(of: &OfKeyspace) -> Result<u64, Failed> {
    let mut admin = admin(&of.asked).await?;
    let mut entry = 0;
    for step in admin.plan_alter(&of.name, &options(of)).await? {
        entry = match step {
            AlterStep::Commit(command) => admin.commit(*command).await?,
            AlterStep::Replicate(replication) => set_replication(&of.name, replication, &of.asked).await?,
        };
    }
    Ok(entry)
}
