//! Keyspace administration, shared by HTTP and the command line.
//!
//! ```text
//!   description   what a keyspace is, and which requests fit it      pure
//!   options       the user's options, turned into metadata commands  pure
//!   keyspaces     describe, create, alter, truncate                  I/O
//!   documents     indexes, schemas and migrations                    I/O
//!   builds        change feeds and unique indexes                    I/O
//!   principals    grants and tokens                                  I/O
//! ```
//!
//! A node that has not applied a drop or a truncation accepts writes that vanish, so truncating and reusing a name wait for all nodes.
//! Nothing here retries a change.

mod builds;
mod description;
mod documents;
mod keyspaces;
mod options;
mod principals;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use stormglass_node::Feature;
use stormglass_node::client::Client;
use stormglass_node::metadata::{Answer, Command, Request};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use tokio::time::{Instant, sleep};

pub use self::builds::{FeedStatus, UniqueStatus, feed_json, unique_index_json};
pub use self::description::Description;
pub use self::documents::schema;
pub use self::options::{AlterStep, KeyspaceOptions, KindName};
use crate::Error;
use crate::members::{Roster, dial, members, pinned, status_of};

/// Polling interval.
pub(crate) const POLL: Duration = Duration::from_millis(20);

/// Clients of the members that answer, and the names of the others.
pub type Reachable = (BTreeMap<NodeId, Client>, Vec<NodeId>);

/// Reads and changes the cluster's metadata through one node.
pub struct Admin {
    client: Client,
    /// The timeout of each request and of each wait.
    timeout: Duration,
}

impl Admin {
    /// Sends its requests through `client`.
    pub fn new(client: Client, timeout: Duration) -> Self {
        Self { client: client.with_timeout(timeout), timeout }
    }

    /// The client with this timeout, for further requests.
    pub fn into_client(self) -> Client {
        self.client
    }

    /// Commits a metadata change and returns its Raft log index.
    pub async fn commit(&mut self, command: Command) -> Result<u64, Error> {
        match self.client.admin().metadata(Request::Change(command)).await? {
            Answer::Changed { index } => Ok(index),
            other => Err(unexpected(&other)),
        }
    }

    /// Reads one metadata record through the leader.
    pub async fn record<T: DeserializeOwned>(&mut self, name: &str) -> Result<Option<T>, Error> {
        self.read_record(name, false).await
    }

    /// The cluster version.
    pub async fn cluster_version(&mut self) -> Result<u32, Error> {
        Ok(self.record("rules").await?.unwrap_or(1))
    }

    /// Fails unless the cluster version has a feature.
    pub async fn require(&mut self, feature: Feature) -> Result<(), Error> {
        if feature.is_in(self.cluster_version().await?) { Ok(()) } else { Err(upgrade_required(feature)) }
    }

    /// Connects to every member.
    pub async fn nodes(&mut self) -> Result<Reachable, Error> {
        let roster = Roster::read(&self.client, self.timeout).await?;
        let mut nodes = BTreeMap::new();
        let mut away = Vec::new();
        for node in roster.nodes().collect::<Vec<_>>() {
            match roster.connect(node, self.timeout).await {
                Ok(client) => drop(nodes.insert(node, client)),
                Err(_) => away.push(node),
            }
        }
        Ok((nodes, away))
    }

    /// Whether the connected node has applied the change with this Raft log index.
    pub(crate) async fn has_applied(&mut self, entry: u64) -> Result<bool, Error> {
        Ok(status_of(&self.client, self.timeout).await?.applied >= entry)
    }

    async fn read_record<T: DeserializeOwned>(&mut self, name: &str, stale: bool) -> Result<Option<T>, Error> {
        let (_, mut records) = self.page(name, String::new(), stale).await?;
        records.remove(name).map(|record| decode(name, record)).transpose()
    }

    /// All records under `prefix`, by the rest of their names.
    async fn records<T: DeserializeOwned>(&mut self, prefix: &str) -> Result<BTreeMap<String, T>, Error> {
        let mut all = BTreeMap::new();
        let mut after = String::new();
        loop {
            let (_, records) = self.page(prefix, after, false).await?;
            let Some(last) = records.keys().next_back().cloned() else { return Ok(all) };
            for (name, record) in records {
                all.insert(name.strip_prefix(prefix).unwrap_or(&name).to_string(), decode(&name, record)?);
            }
            after = last;
        }
    }

    /// A page of records, and the Raft log index at which it was read.
    async fn page(
        &mut self,
        prefix: &str,
        after: String,
        stale: bool,
    ) -> Result<(u64, BTreeMap<String, Value>), Error> {
        match self.client.admin().metadata(Request::Read { prefix: prefix.to_string(), after, stale }).await? {
            Answer::Documents { applied, documents } => Ok((applied, documents)),
            other => Err(unexpected(&other)),
        }
    }

    /// Waits until every member has applied all changes made so far.
    async fn wait_for_all_nodes(&mut self, consequence: &str) -> Result<(), Error> {
        let (applied, _) = self.page("cluster", String::new(), false).await?;
        let cluster = status_of(&self.client, self.timeout).await?.cluster;
        for (node, member) in members(&self.client, self.timeout).await? {
            let deadline = Instant::now() + self.timeout;
            while applied_by((cluster, node), &member.address, self.timeout).await < Some(applied) {
                if Instant::now() >= deadline {
                    return Err(Error::Unavailable(format!("{node} is down or behind: {consequence}")));
                }
                sleep(POLL).await;
            }
        }
        Ok(())
    }
}

/// The Raft log index that a member has applied; `None` if it is down, or another node answers at its address.
async fn applied_by(member: (u64, NodeId), address: &str, timeout: Duration) -> Option<u64> {
    let (world, found) = dial(address).await.ok()?;
    let status = status_of(&pinned(world, found), timeout).await.ok()?;
    ((status.cluster, status.node) == member).then_some(status.applied)
}

fn decode<T: DeserializeOwned>(name: &str, record: Value) -> Result<T, Error> {
    serde_json::from_value(record).map_err(|error| {
        Error::Refused(
            ErrorCode::UpgradeRequired,
            format!("cannot decode metadata {name}: {error}; upgrade this build"),
        )
    })
}

fn upgrade_required(feature: Feature) -> Error {
    Error::Refused(ErrorCode::UpgradeRequired, feature.needs_upgrade())
}

fn unexpected(answer: &Answer) -> Error {
    Error::Refused(ErrorCode::Internal, format!("unexpected reply from the node: {answer:?}"))
}
