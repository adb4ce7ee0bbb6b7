//! Queries a system table on all members in parallel, over pooled connections.
//!
//! ```text
//!   any node: member list ─▶ n1 summary │ n2 summary │ n3 no response in time
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use stormglass_node::client::Client;
use stormglass_node::coordinator::Demand;
use stormglass_node::world::NodeId;
use tokio::task::JoinSet;

use super::health::{NodeSummary, overview};
use crate::Error;
use crate::members::Roster;

/// The default timeout. It allows for the four round trips of a new connection to another continent.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A system table query.
#[derive(Debug, Clone, Default)]
pub struct Ask {
    pub(crate) table: String,
    /// For tables that are about one key.
    pub(crate) key: Bytes,
    pub(crate) keyspace: String,
}

impl Ask {
    /// A query of `table`. `key` and `keyspace` apply to per-key tables.
    pub fn new(table: &str, key: Bytes, keyspace: &str) -> Self {
        Self { table: table.to_string(), key, keyspace: keyspace.to_string() }
    }

    pub(crate) fn table(name: &str) -> Self {
        Self { table: name.to_string(), ..Self::default() }
    }
}

/// Idle connections, by node and address. Each belongs to the process that answered when it was made.
#[derive(Clone)]
pub struct Connections {
    idle: Arc<Mutex<Idle>>,
    timeout: Duration,
}

impl Default for Connections {
    fn default() -> Self {
        Self::with_timeout(TIMEOUT)
    }
}

type Idle = BTreeMap<(NodeId, String), Client>;

impl Connections {
    /// A member counts as down if connecting to it, or one query, takes longer than `timeout`.
    pub fn with_timeout(timeout: Duration) -> Self {
        Self { idle: Arc::default(), timeout }
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, Idle> {
        self.idle.lock()
    }

    async fn in_time<T>(&self, step: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let late = |_| Error::Unavailable(format!("no response within {}", humantime::format_duration(self.timeout)));
        tokio::time::timeout(self.timeout, step).await.map_err(late)?
    }

    /// Queries one member.
    async fn rows(&self, roster: &Roster, node: NodeId, ask: &Ask) -> Result<Vec<Value>, Error> {
        let name = (node, roster.addresses[&node].clone());
        let known = self.lock().remove(&name);
        let connection = match known {
            Some(connection) => connection,
            None => self.in_time(roster.connect(node, self.timeout)).await?,
        };
        let connection = connection.keyspace(&ask.keyspace);
        let query =
            async { Ok(connection.admin().timeout(self.timeout).system_table(&ask.table, ask.key.clone()).await?) };
        let rows = self.in_time(query).await?;
        self.lock().insert(name, connection);
        Ok(rows)
    }

    /// The members and their addresses from the metadata, or `fixed` for a cluster without metadata.
    pub async fn roster(&self, client: &Client, fixed: &BTreeMap<NodeId, String>) -> Roster {
        match Roster::read(client, self.timeout).await {
            Ok(roster) if !roster.addresses.is_empty() => roster,
            _ => Roster { cluster: 0, addresses: fixed.clone() },
        }
    }

    /// Queries every node in the roster.
    pub async fn rows_of_all(&self, roster: &Roster, ask: &Ask) -> BTreeMap<NodeId, Result<Vec<Value>, Error>> {
        let mut asked = JoinSet::new();
        for node in roster.addresses.keys().copied() {
            let connections = self.clone();
            let roster = roster.clone();
            let ask = ask.clone();
            asked.spawn(async move { (node, connections.rows(&roster, node, &ask).await) });
        }
        asked.join_all().await.into_iter().collect()
    }
}

/// [`Connections::roster`] with the default timeout.
pub async fn roster(client: &Client, fixed: &BTreeMap<NodeId, String>) -> Roster {
    Connections::default().roster(client, fixed).await
}

/// The cluster overview, as seen from the node of `client`.
pub async fn look(client: &Client, fixed: &BTreeMap<NodeId, String>, connections: &Connections) -> Value {
    let timeout = connections.timeout;
    let roster = connections.roster(client, fixed).await;
    let partitions = client.admin().timeout(timeout).system_table("partitions", Bytes::new()).await.unwrap_or_default();
    let topology = if roster.cluster == 0 { None } else { client.admin().timeout(timeout).topology(true).await.ok() };
    let demands = topology.and_then(|topology| Some(Demand::of_writes(&topology.placement()?, topology.keyspaces())));
    overview(&summaries(&roster, connections).await, &partitions, &demands.unwrap_or_default())
}

/// Every member's summary, or the reason why it gave none.
pub(super) async fn summaries(roster: &Roster, connections: &Connections) -> Vec<NodeSummary> {
    let summaries = connections.rows_of_all(roster, &Ask::table("summary")).await;
    let seen = summaries.into_iter().map(|(node, rows)| {
        let rows = rows.map_err(|error| error.to_string());
        let summary = rows.and_then(|rows| rows.into_iter().next().ok_or_else(|| "the summary is empty".to_string()));
        NodeSummary { node, address: roster.addresses.get(&node).cloned().unwrap_or_default(), summary }
    });
    seen.collect()
}
