//! `stormglass keyspace`: creates, alters, truncates and drops keyspaces.
//!
//! A node that has not applied a drop or a truncation accepts writes that vanish, so truncating and reusing a name wait for all nodes.

use std::process::ExitCode;

use stormglass_node::metadata::{self, Answer, Command, Keyspace as Settings, Plan, Request};

use crate::client_commands::connect;
use crate::cluster_arguments::{Asked, GetMetadata, Keyspace, Named, OfKeyspace};
use crate::cluster_commands::{
    change, commit, document, documents, members, print_entry, status_of, strange, wait_for,
};
use crate::cluster_durability::{is_upgraded, require_upgrade, set_replication};
use crate::indexes::indexes;
use crate::migrations::migrations;
use crate::output::Failed;
use crate::schemas::schemas;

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
            let (name, kind) = (of.name.clone(), of.wide.kind()?);
            let usual = match kind {
                Some(metadata::Kind::Document) => Settings { conflict: metadata::Conflict::Linearizable, ..usual },
                _ => usual,
            };
            let keyspace = settings(of, usual);
            release_name(&name, &of.asked).await?;
            let command = match kind {
                Some(kind) => Command::CreateKeyspaceOfKind { name, keyspace, kind },
                None => Command::CreateKeyspace { name, keyspace },
            };
            change(command, &of.asked, json).await
        }
        Keyspace::Alter(of) => Ok(print_entry(alter(of).await?, json)),
        Keyspace::Truncate(of) => Ok(print_entry(truncate(of).await?, json)),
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
        of.wide.require_same(&document(&format!("kind/{name}"), asked).await?.unwrap_or_default())?;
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
    if !of.wide.families().is_empty() {
        entry = commit(Command::AlterFamilies { keyspace: name.clone(), families: of.wide.families() }, asked).await?;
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

/// Frees the name of a dropped keyspace, if it is one.
pub(crate) async fn release_name(name: &str, asked: &Asked) -> Result<(), Failed> {
    let Some(id) = document(&format!("removed/{name}"), asked).await? else { return Ok(()) };
    require_upgrade(asked).await?;
    wait_for_all_nodes(asked, "the name of a dropped keyspace can be used again only while all nodes are up").await?;
    commit(Command::release_keyspace_name(name, id), asked).await.map(drop)
}

/// Waits until every member has applied all changes made so far.
async fn wait_for_all_nodes(asked: &Asked, consequence: &str) -> Result<(), Failed> {
    let mut client = connect(&asked.address).await?;
    let read = Request::Read { prefix: "cluster".to_string(), after: String::new(), stale: false };
    let applied = match client.metadata(&read, asked.timeout).await? {
        Answer::Documents { applied, .. } => applied,
        other => return Err(strange(&other)),
    };
    let cluster = status_of(&mut client, asked.timeout).await?.cluster;
    for (node, member) in members(&mut client, asked.timeout).await? {
        let has_applied = wait_for(asked.timeout, async || {
            let status = status_of(&mut connect(&member.address).await.ok()?, asked.timeout).await.ok()?;
            ((status.cluster, status.node) == (cluster, node) && status.applied >= applied).then_some(())
        });
        has_applied.await.ok_or_else(|| Failed::environment(format!("{node} is down or behind: {consequence}")))?;
    }
    Ok(())
}
