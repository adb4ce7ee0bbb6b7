//! Connections to nodes, and the metadata requests that several command groups make.
//! Nothing here retries a change.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::json;
use stormglass_node::client::Client;
use stormglass_node::metadata::{Answer, Command, Request};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use stormglass_node::world::real::RealClusterWorld;
use stormglass_server::members::Dial;
use stormglass_server::members::Roster;

use crate::arguments::{Asked, Target};
use crate::error::Failed;
use crate::output::print;

/// A client's world, and the node that answers at `address`.
pub(crate) async fn dial(address: &str) -> Result<(RealClusterWorld, NodeId), Failed> {
    Ok(RealClusterWorld::dial(address).await?)
}

/// A client connected to the node at `address`.
pub(crate) async fn connect(address: &str) -> Result<Client<RealClusterWorld>, Failed> {
    let (world, node) = dial(address).await?;
    Ok(Client::new(world, node))
}

/// A client for the target's node and keyspace.
pub(crate) async fn connect_to(target: &Target) -> Result<Client<RealClusterWorld>, Failed> {
    Ok(connect(&target.node).await?.in_keyspace(&target.keyspace))
}

/// Polling interval.
pub(crate) const LOOK: Duration = Duration::from_millis(20);

/// Reads one metadata document.
pub(crate) async fn document<T: DeserializeOwned>(name: &str, asked: &Asked) -> Result<Option<T>, Failed> {
    let read = Request::Read { prefix: name.to_string(), after: String::new(), stale: false };
    match connect(&asked.address).await?.metadata(&read, asked.timeout).await? {
        Answer::Documents { mut documents, .. } => {
            let found = documents.remove(name).map(serde_json::from_value).transpose();
            found.map_err(|error| {
                Failed::new(ErrorCode::UpgradeRequired, format!("{name}: {error}: upgrade this build"))
            })
        }
        other => Err(strange(&other)),
    }
}

/// Commits a metadata change and prints its Raft log index.
pub(crate) async fn change(command: Command, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    Ok(print_entry(commit(command, asked).await?, json))
}

/// Commits a metadata change and returns its Raft log index.
pub(crate) async fn commit(command: Command, asked: &Asked) -> Result<u64, Failed> {
    match connect(&asked.address).await?.metadata(&Request::Change(command), asked.timeout).await? {
        Answer::Changed { index } => Ok(index),
        other => Err(strange(&other)),
    }
}

pub(crate) fn print_entry(index: u64, json: bool) -> ExitCode {
    print(&if json { json!({ "entry": index }).to_string() } else { format!("done, by entry {index}") });
    ExitCode::SUCCESS
}

pub(crate) fn strange(answer: &Answer) -> Failed {
    Failed::new(ErrorCode::Internal, format!("the node's answer makes no sense here: {answer:?}"))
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

/// A client of one node.
pub(crate) type NodeClient = Client<RealClusterWorld>;

/// Clients of all reachable nodes.
pub(crate) type Clients = BTreeMap<NodeId, NodeClient>;

/// Connects to every member. Returns the clients and the unreachable members.
pub(crate) async fn nodes(asked: &Asked) -> Result<(Clients, Vec<NodeId>), Failed> {
    let roster = Roster::read(&mut connect(&asked.address).await?, asked.timeout).await?;
    let (mut nodes, mut away) = (BTreeMap::new(), Vec::new());
    for node in roster.nodes() {
        match roster.connect(node, asked.timeout).await {
            Ok(client) => drop(nodes.insert(node, client)),
            Err(_) => away.push(node),
        }
    }
    Ok((nodes, away))
}
