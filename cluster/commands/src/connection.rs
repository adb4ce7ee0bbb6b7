//! Connections to nodes, and the metadata requests that several command groups make.
//! Nothing here retries a change. The futures that most commands await are boxed, so that each is compiled once.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::json;
use stormglass_client::Client;
use stormglass_node::metadata::{Command, MigrationStep, Request};
use stormglass_node::outcome::Outcome;
use stormglass_node::world::NodeId;
use stormglass_node::world::real::{Pending, RealClusterWorld};
use stormglass_server::admin::{Admin, Description};
use stormglass_server::members;

use crate::arguments::{Asked, Target};
use crate::error::{Failed, query_failed};
use crate::output::print;

/// A client's world, and the node that answers at `address`.
#[inline(never)]
pub(crate) fn dial(address: &str) -> Pending<'_, Result<(RealClusterWorld, NodeId), Failed>> {
    Box::pin(async move { Ok(members::dial(address).await?) })
}

/// A client connected to the node at `address`.
#[inline(never)]
pub(crate) fn connect(address: &str) -> Pending<'_, Result<Client, Failed>> {
    Box::pin(async move {
        let (world, node) = dial(address).await?;
        Ok(members::pinned(world, node))
    })
}

/// Like [`connect`], for a command that is about one node. Failing over would make it act on another.
pub(crate) async fn connect_to_one(address: &str) -> Result<Client, Failed> {
    if address.contains(',') {
        return Err(Failed::usage(format!(
            "this command is about one node, and `{address}` names several; choose one with --node"
        )));
    }
    connect(address).await
}

/// A client for the target's node and keyspace, with its timeout.
pub(crate) async fn connect_to(target: &Target) -> Result<Client, Failed> {
    Ok(connect(&target.node).await?.keyspace(&target.keyspace).with_timeout(target.timeout))
}

/// A client for a keyspace, with the node and the timeout of the command line.
pub(crate) async fn connect_in(keyspace: &str, asked: &Asked) -> Result<Client, Failed> {
    Ok(connect(&asked.address).await?.keyspace(keyspace).with_timeout(asked.timeout))
}

/// The grants of the commands that ask all nodes.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Grant {
    Monitor,
    ClusterAdmin,
}

/// Like [`connect`], but fails if the caller lacks a grant. A command that asks all nodes would take their denials for an outage.
#[inline(never)]
pub(crate) fn connect_with(grant: Grant, asked: &Asked) -> Pending<'_, Result<Client, Failed>> {
    Box::pin(async move {
        let client = connect(&asked.address).await?;
        let timeout = asked.timeout.min(Duration::from_secs(1));
        let no_principal = Request::Read { prefix: "principal//".to_string(), after: String::new(), stale: true };
        let failure = match grant {
            Grant::Monitor => client.admin().timeout(timeout).status().await.err(),
            Grant::ClusterAdmin => client.admin().timeout(timeout).metadata(no_principal).await.err(),
        };
        match failure.filter(|failure| failure.code.is_denial()) {
            Some(denial) => Err(Failed::new(denial.code, denial.message)),
            None => Ok(client),
        }
    })
}

/// Polling interval.
pub(crate) const LOOK: Duration = Duration::from_millis(20);

/// The metadata of the cluster that the node belongs to.
#[inline(never)]
pub(crate) fn admin(asked: &Asked) -> Pending<'_, Result<Admin, Failed>> {
    Box::pin(async move { Ok(Admin::new(connect(&asked.address).await?, asked.timeout)) })
}

/// Like [`connect_to`], for a command that only fits a keyspace that passes `check`.
pub(crate) async fn connect_checked(
    target: &Target,
    check: &dyn Fn(&Description) -> Result<(), stormglass_server::Error>,
) -> Result<(Client, Description), Failed> {
    let mut admin = Admin::new(connect(&target.node).await?, target.timeout);
    let keyspace = admin.checked_keyspace(&target.keyspace, check).await.map_err(|error| match error {
        // Nothing has been written yet, whatever became of the lookup.
        stormglass_server::Error::Request(failure) => failure.with_outcome(Outcome::NotApplied).into(),
        other => Failed::from(other),
    })?;
    Ok((admin.into_client().keyspace(&target.keyspace), keyspace))
}

/// Reads one metadata document.
pub(crate) async fn document<T: DeserializeOwned>(name: &str, asked: &Asked) -> Result<Option<T>, Failed> {
    Ok(admin(asked).await?.record(name).await?)
}

/// Fails unless the keyspace exists. The empty name is the default keyspace.
#[inline(never)]
pub(crate) fn require_keyspace<'a>(name: &'a str, asked: &'a Asked) -> Pending<'a, Result<(), Failed>> {
    Box::pin(
        async move { admin(asked).await?.checked_keyspace(name, |_| Ok(())).await.map(drop).map_err(query_failed) },
    )
}

/// Commits a metadata change and prints its Raft log index.
pub(crate) async fn change(command: Command, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let summary = summary(&command);
    Ok(print_entry(&summary, commit(command, asked).await?, json))
}

/// Commits a metadata change and returns its Raft log index.
#[inline(never)]
pub(crate) fn commit(command: Command, asked: &Asked) -> Pending<'_, Result<u64, Failed>> {
    Box::pin(async move { Ok(admin(asked).await?.commit(command).await?) })
}

/// What a command has done, once it is committed.
fn summary(command: &Command) -> String {
    match command {
        Command::CreateKeyspace { name, .. } | Command::CreateKeyspaceOfKind { name, .. } => {
            format!("created keyspace `{name}`")
        }
        Command::DropKeyspace { name } => format!("dropped keyspace `{name}`"),
        Command::CreateIndex { keyspace, name, .. } => format!("created index `{name}` on keyspace `{keyspace}`"),
        Command::DropIndex { keyspace, name } => format!("dropped index `{name}` of keyspace `{keyspace}`"),
        Command::SetSchema { keyspace, schema: Some(_) } => format!("set the schema of keyspace `{keyspace}`"),
        Command::SetSchema { keyspace, schema: None } => format!("removed the schema of keyspace `{keyspace}`"),
        Command::Migrate { keyspace, step } => {
            let verb = match step {
                MigrationStep::Begin { .. } => "started",
                MigrationStep::Pause => "paused",
                MigrationStep::Resume => "resumed",
                MigrationStep::Undo => "reversed",
                MigrationStep::Close => "closed",
            };
            format!("{verb} the migration of keyspace `{keyspace}`")
        }
        Command::Set { name, value: Some(_), .. } => format!("set `{name}`"),
        Command::Set { name, value: None, .. } => format!("removed setting `{name}`"),
        Command::AddNode { node, address } | Command::AddNodeInZone { node, address, .. } => {
            format!("added {node} at {address}")
        }
        Command::MoveNode { node, address, .. } => format!("changed the address of {node} to {address}"),
        Command::SetZone { node, zone } if zone.is_empty() => format!("put {node} in a zone of its own"),
        Command::SetZone { node, zone } => format!("set the zone of {node} to {zone}"),
        Command::Weigh { node, percent } => format!("set the weight of {node} to {percent}%"),
        Command::DrainNode { node } => format!("started draining {node}"),
        Command::ResumeNode { node } => format!("cancelled the drain of {node}"),
        Command::Balance(balance) if balance.is_paused => "paused data movement".to_string(),
        Command::Balance(_) => "started rebalancing".to_string(),
        _ => "changed the metadata".to_string(),
    }
}

/// Prints what a metadata change has done, and its Raft log index.
pub(crate) fn print_entry(summary: &str, index: u64, json: bool) -> ExitCode {
    print(&if json { json!({ "entry": index }).to_string() } else { format!("{summary} (metadata index {index})") });
    ExitCode::SUCCESS
}

/// Polls until `look` returns a value or the timeout expires.
pub(crate) async fn wait_for<T>(timeout: Duration, mut look: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    let until = tokio::time::Instant::now() + timeout;
    loop {
        let found = look().await;
        if found.is_some() || tokio::time::Instant::now() >= until {
            return found;
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Clients of all reachable nodes.
pub(crate) type Clients = BTreeMap<NodeId, Client>;

/// Connects to every member. Returns the clients and the unreachable members.
#[inline(never)]
pub(crate) fn nodes(asked: &Asked) -> Pending<'_, Result<(Clients, Vec<NodeId>), Failed>> {
    Box::pin(async move { admin(asked).await?.nodes().await.map_err(query_failed) })
}
