//! `stormglass keyspace`: creates, alters, truncates and drops keyspaces.
//!
//! A node that has not applied a drop or a truncation accepts writes that vanish, so truncating and reusing a name wait for all nodes.

pub(crate) mod arguments;
mod dry_run;
mod indexes;
mod kind;
mod migrations;
mod schemas;

use std::process::ExitCode;

use stormglass_node::metadata::{self, Command, Keyspace as Settings, Plan};

use self::arguments::{Keyspace, Named, OfKeyspace};
use self::indexes::indexes;
use self::migrations::migrations;
use self::schemas::schemas;
use crate::cluster::barrier::{release_name, wait_for_all_nodes};
use crate::cluster::durability::{is_upgraded, require_upgrade, set_replication};
use crate::cluster::metadata::{GetMetadata, documents};
use crate::connection::{change, commit, document, print_entry};
use crate::error::Failed;

pub(crate) async fn keyspace(command: &Keyspace, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Keyspace::Index(command) => indexes(command, json).await,
        Keyspace::Migration(command) => migrations(command, json).await,
        Keyspace::Schema(command) => schemas(command, json).await,
        Keyspace::Create(of) => {
            let plan: Option<Plan> = document("placement", &of.asked).await?;
            let usual = plan.map_or(Settings::default(), |Plan { replication, .. }| Settings {
                replication,
                ..Settings::default()
            });
            let (name, kind) = (of.name.clone(), of.kind.kind()?);
            let usual = match kind {
                Some(metadata::Kind::Document) => Settings { conflict: metadata::Conflict::Linearizable, ..usual },
                _ => usual,
            };
            let keyspace = settings(of, usual);
            release_name(&name, &of.asked).await?;
            let command = match (kind, of.kind.model()) {
                (_, Some(model)) => {
                    require_upgrade(&of.asked).await?;
                    Command::create_keyspace_of_model(&name, keyspace, model)
                }
                (Some(kind), None) => Command::CreateKeyspaceOfKind { name, keyspace, kind },
                (None, None) => Command::CreateKeyspace { name, keyspace },
            };
            Ok(print_entry(&format!("created keyspace `{}`", of.name), commit(command, &of.asked).await?, json))
        }
        Keyspace::Alter(of) => Ok(print_entry(&format!("altered keyspace `{}`", of.name), alter(of).await?, json)),
        Keyspace::Truncate(of) => {
            Ok(print_entry(&format!("truncated keyspace `{}`", of.name), truncate(of).await?, json))
        }
        Keyspace::Drop(of) => change(Command::DropKeyspace { name: of.name.clone() }, &of.asked, json).await,
        Keyspace::List(asked) => {
            let keyspaces = GetMetadata { prefix: "keyspace/".to_string(), stale: false, asked: asked.clone() };
            documents(&keyspaces, json).await.map(|_| ExitCode::SUCCESS)
        }
    }
}

/// The settings given as options, with the rest taken from `usual`.
fn settings(of: &OfKeyspace, usual: Settings) -> Settings {
    Settings {
        id: usual.id,
        replication: of.replication.unwrap_or(usual.replication),
        conflict: of.conflict.map_or(usual.conflict, Into::into),
        write: of.write.clone().unwrap_or(usual.write),
        read: of.read.clone().unwrap_or(usual.read),
    }
}

/// Returns the Raft log index of the last change.
async fn alter(of: &OfKeyspace) -> Result<u64, Failed> {
    let OfKeyspace { name, asked, .. } = of;
    // If the keyspace does not exist, the cluster reports the error.
    let before: Option<Settings> = document(&format!("keyspace/{name}"), asked).await?;
    if before.is_some() {
        let model: Option<String> = document(&format!("model/{name}"), asked).await?;
        of.kind.require_same(&document(&format!("kind/{name}"), asked).await?.unwrap_or_default(), model.as_deref())?;
    }
    let before = before.unwrap_or_default();
    let wanted = settings(of, before.clone());
    let resizes = of.replication.is_some() && (wanted.replication != before.replication || is_upgraded(asked).await?);
    // Levels must fit the factor at all times: lower ones are set before it shrinks, higher ones after it has grown.
    let grows = wanted.replication > before.replication && wanted.conflict == before.conflict && !name.is_empty();
    if resizes {
        require_upgrade(asked).await?;
    }
    if grows {
        set_replication(name, wanted.replication, asked).await?;
    }
    let keyspace = if grows { wanted.clone() } else { Settings { replication: before.replication, ..wanted.clone() } };
    let mut entry = commit(Command::AlterKeyspace { name: name.clone(), keyspace }, asked).await?;
    if !of.kind.families().is_empty() {
        entry = commit(Command::AlterFamilies { keyspace: name.clone(), families: of.kind.families() }, asked).await?;
    }
    if resizes && !grows {
        entry = set_replication(name, wanted.replication, asked).await?;
    }
    Ok(entry)
}

async fn truncate(Named { name, asked }: &Named) -> Result<u64, Failed> {
    require_upgrade(asked).await?;
    wait_for_all_nodes(asked, "nothing was truncated").await?;
    let entry = commit(Command::truncate_keyspace(name), asked).await?;
    wait_for_all_nodes(
        asked,
        "the keyspace was truncated, but writes through that node are lost until it has caught up",
    )
    .await?;
    Ok(entry)
}
