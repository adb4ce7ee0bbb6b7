//! Queries a system table on all members in parallel, over pooled connections.
//!
//! ```text
//!   any node: member list ─▶ n1 summary │ n2 summary │ n3 no response within a second
//! ```

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use stormglass_node::client::Client;
use stormglass_node::coordinator::Demand;
use stormglass_node::world::NodeId;
use tokio::task::JoinSet;

use super::health::{NodeSummary, overview};
use crate::Error;
use crate::members::Dial;
use crate::members::Roster;

/// A member that does not respond within this time counts as down.
const PATIENCE: Duration = Duration::from_secs(1);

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
pub struct Connections<W: Dial>(Arc<Mutex<Idle<W>>>);

impl<W: Dial> Default for Connections<W> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

type Idle<W> = BTreeMap<(NodeId, String), Client<W>>;

impl<W: Dial> Connections<W> {
    fn lock(&self) -> std::sync::MutexGuard<'_, Idle<W>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queries one member.
    async fn rows(&self, roster: &Roster, node: NodeId, ask: &Ask) -> Result<Vec<Value>, Error> {
        let name = (node, roster.addresses[&node].clone());
        let known = self.lock().remove(&name);
        let asking = async {
            let mut connection = match known {
                Some(connection) => connection,
                None => roster.connect(node, PATIENCE).await?,
            };
            connection = connection.in_keyspace(&ask.keyspace);
            let rows = connection.system_table(&ask.table, ask.key.clone(), PATIENCE).await?;
            Ok((rows, connection))
        };
        let late = || Error::Unavailable(format!("no response within {}", humantime::format_duration(PATIENCE)));
        let (rows, connection) = tokio::time::timeout(PATIENCE, asking).await.unwrap_or_else(|_| Err(late()))?;
        self.lock().insert(name, connection);
        Ok(rows)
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

/// The members and their addresses from the metadata, or `fixed` for a cluster without metadata.
pub async fn roster<W: Dial>(client: &mut Client<W>, fixed: &BTreeMap<NodeId, String>) -> Roster {
    match Roster::read(client, PATIENCE).await {
        Ok(roster) if !roster.addresses.is_empty() => roster,
        _ => Roster { cluster: 0, addresses: fixed.clone() },
    }
}

/// The cluster overview, as seen from the node of `client`.
pub async fn look<W: Dial>(
    client: &mut Client<W>,
    fixed: &BTreeMap<NodeId, String>,
    connections: &Connections<W>,
) -> Value {
    let roster = roster(client, fixed).await;
    let partitions = client.system_table("partitions", Bytes::new(), PATIENCE).await.unwrap_or_default();
    let topology = if roster.cluster == 0 { None } else { client.topology(PATIENCE, true).await.ok() };
    let demands = topology.and_then(|topology| Some(Demand::of_writes(&topology.placement()?, topology.keyspaces())));
    overview(&summaries(&roster, connections).await, &partitions, &demands.unwrap_or_default())
}

/// Every member's summary, or the reason why it gave none.
pub(super) async fn summaries<W: Dial>(roster: &Roster, connections: &Connections<W>) -> Vec<NodeSummary> {
    let summaries = connections.rows_of_all(roster, &Ask::table("summary")).await;
    let seen = summaries.into_iter().map(|(node, rows)| {
        let rows = rows.map_err(|error| error.to_string());
        let summary = rows.and_then(|rows| rows.into_iter().next().ok_or_else(|| "the summary is empty".to_string()));
        NodeSummary { node, address: roster.addresses.get(&node).cloned().unwrap_or_default(), summary }
    });
    seen.collect()
}
