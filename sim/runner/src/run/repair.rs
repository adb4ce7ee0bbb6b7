//! Runs anti-entropy repair on every node after the faults, like `stormglass repair`, and verifies its claims. Replicas reported as
//! equal are compared row by row, before any final read can trigger read repair.
//!
//! ```text
//!   ClientRepair { begin } ─▶ each node ─▶ partition 7 equal up to 61.2 s ─▶ k3: n1 8f3a…, n2 8f3a…, n4 none    the claim is false
//! ```
//!
//! A node that reports an obstacle or times out claims nothing.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::world::NodeId;

use super::nodes::{Cluster, HeldRow, LOOK_MICROS};
use super::workloads::values::key_name;
use crate::world::Simulator;

/// Repair skips writes younger than this, because they may still be in flight.
const ON_THEIR_WAY_MICROS: u64 = 3_000_000;

/// The timeout for a round of repair.
const END_MICROS: u64 = 20_000_000;

const TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of rounds while false claims remain.
const TRIES: u32 = 3;

/// The result of repair.
#[derive(Default)]
pub(super) struct Compared {
    /// Claims that replicas are equal, when they are not.
    pub(super) false_claims: Vec<String>,
    /// Keys whose replicas differ, whatever was claimed.
    pub(super) unhealed: u64,
}

/// Runs repair and verifies the result. A delayed write may land just after a round, so a false claim counts only if further rounds
/// also make one.
pub(super) async fn compare(
    simulator: &Simulator,
    cluster: &Cluster,
    clients: &mut BTreeMap<NodeId, Requester>,
    keys: (&str, u32),
) -> Compared {
    let mut compared = compare_once(simulator, cluster, clients, keys).await;
    for _ in 1..TRIES {
        if !compared.false_claims.is_empty() {
            compared.false_claims = compare_once(simulator, cluster, clients, keys).await.false_claims;
        }
    }
    compared
}

async fn compare_once(
    simulator: &Simulator,
    cluster: &Cluster,
    clients: &mut BTreeMap<NodeId, Requester>,
    (keyspace, keys): (&str, u32),
) -> Compared {
    simulator.sleep_micros(ON_THEIR_WAY_MICROS).await;
    let epoch = cluster.placement().epoch();
    let mut awaited = BTreeMap::new();
    for (node, client) in clients.iter_mut() {
        if let Ok(state) = client.repair(true, TIMEOUT).await {
            awaited.insert(*node, state.begun);
        }
    }
    let deadline = simulator.now_micros() + END_MICROS;
    let mut equal: BTreeMap<u32, u64> = BTreeMap::new();
    while !awaited.is_empty() && simulator.now_micros() < deadline {
        simulator.sleep_micros(10 * LOOK_MICROS).await;
        for (node, begun) in awaited.clone() {
            let client = clients.get_mut(&node).expect("the client was created earlier");
            let Ok(state) = client.repair(false, TIMEOUT).await else { continue };
            if state.ended >= begun {
                awaited.remove(&node);
                let proven = state.passes.iter().filter(|pass| pass.keyspace == keyspace && pass.obstacle.is_empty());
                equal.extend(proven.map(|pass| (pass.partition, pass.equal_micros)));
            }
        }
    }
    // If data moved meanwhile, the claims concern other replicas.
    if cluster.placement().epoch() != epoch {
        equal.clear();
    }
    let mut compared = Compared::default();
    for key in 0..keys {
        let name = key_name(key);
        let placed = cluster.explain(keyspace, &name);
        let Some(rows) = rows(cluster, keyspace, &name, &placed.replicas).await else { continue };
        if rows.iter().all(|(_, row)| *row == rows[0].1) {
            continue;
        }
        compared.unhealed += 1;
        let mut newest = rows.iter().filter_map(|(_, row)| Some(row.as_ref()?.0.stamp.wall_micros())).max();
        // `rows` may hide a tombstone, and one that is newer than the claim does not contradict it.
        for serving in placed.replicas.iter().filter_map(|node| cluster.member(*node).serving()) {
            let stored = serving.local_row(keyspace, name.as_bytes()).await.ok().flatten();
            newest = newest.max(stored.map(|row| row.stamp.wall_micros()));
        }
        let was_claimed = equal.get(&u32::from(placed.partition.0)).is_some_and(|proven| newest < Some(*proven));
        if was_claimed {
            let told = |(node, row): &(NodeId, Option<HeldRow>)| {
                let stamp = row.as_ref().map_or("no row".to_string(), |(row, _)| row.stamp.to_string());
                format!("{node} has {stamp}")
            };
            let told: Vec<String> = rows.iter().map(told).collect();
            compared.false_claims.push(format!("{name} was reported as equal on all replicas: {}", told.join(", ")));
        }
    }
    compared
}

/// Each replica's row for a key; `None` if any replica cannot be read.
async fn rows(
    cluster: &Cluster,
    keyspace: &str,
    key: &str,
    replicas: &[NodeId],
) -> Option<Vec<(NodeId, Option<HeldRow>)>> {
    let mut rows = Vec::new();
    for node in replicas {
        rows.push((*node, cluster.row_on(*node, keyspace, key).await.ok()?));
    }
    Some(rows)
}
