//! Checks rebalancing: a version that a majority of replicas held before a move must be on every new replica after it.
//!
//! ```text
//!   before the move   k3: n1 v7, n2 v7, n4 v6      two of three have v7 or newer
//!   after it          k3: n1 v7, n2 v7, n5 none    n5 serves k3 but does not have it
//! ```
//!
//! Clients would rarely notice such a gap, because the other replicas still have the data and repair soon fills it in. Keys are
//! skipped if one of their replicas restarted in between.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::versioning::Stamp;
use cluster::world::NodeId;

use super::nodes::{Cluster, LOOK_MICROS};
use super::workloads;
use super::workloads::values::key_name;
use crate::scenario::{KeyspaceKind, Scenario, damage};
use crate::world::Simulator;

/// The timeout for reading a replica's local row.
const PATIENCE: Duration = Duration::from_millis(200);

/// The number of keys sampled.
const KEYS_MAX: u32 = 32;

/// The interval at which the baseline is refreshed while nothing moves.
const AGAIN_MICROS: u64 = 1_000_000;

/// Checks every move until `end` and returns the violations.
pub(super) async fn watch(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, end: u64) -> Vec<String> {
    let is_whole = plan.faults.iter().all(|fault| damage(plan, &fault.action).is_none());
    let are_rows = plan.workload.target.kind().is_some_and(|kind| kind != KeyspaceKind::Wide);
    // A purged tombstone would look like missing data.
    let forgets = plan.workload.mix.delete > 0 && cluster.forgets_deletions();
    let mut missing = Vec::new();
    if !is_whole || !are_rows || forgets {
        return missing;
    }
    let pause = || simulator.sleep_micros(LOOK_MICROS / 2);
    while simulator.now_micros() < end {
        while cluster.newest().is_some_and(|newest| newest.is_moving()) && simulator.now_micros() < end {
            pause().await;
        }
        let before = Before::look(cluster, plan).await;
        let again = end.min(simulator.now_micros() + AGAIN_MICROS);
        while cluster.epoch() == before.epoch && simulator.now_micros() < again {
            pause().await;
        }
        while cluster.newest().is_some_and(|newest| newest.is_moving()) && simulator.now_micros() < end {
            pause().await;
        }
        if cluster.epoch() != before.epoch {
            missing.extend(before.missing().await);
        }
    }
    missing
}

/// The baseline taken before a move.
struct Before<'l> {
    cluster: &'l Cluster,
    keyspace: &'static str,
    epoch: u64,
    keys: BTreeMap<String, Held>,
}

/// One key's baseline.
struct Held {
    /// A majority had this version, or newer ones.
    stamp: Stamp,
    /// The replicas and their incarnation numbers.
    by: Vec<(NodeId, u64)>,
}

impl<'l> Before<'l> {
    /// Reads the sampled keys. The baseline is empty if the epoch changes meanwhile.
    async fn look(cluster: &'l Cluster, plan: &Scenario) -> Self {
        let mut before =
            Self { cluster, keyspace: workloads::of(plan).keyspace(), epoch: cluster.epoch(), keys: BTreeMap::new() };
        for name in (0..plan.workload.key_count.min(KEYS_MAX)).map(key_name) {
            let replicas = cluster.explain(before.keyspace, &name).replicas;
            let mut stamps = Vec::new();
            for node in &replicas {
                stamps.extend(before.version(*node, &name).await.flatten());
            }
            stamps.sort_unstable();
            if let Some(stamp) = stamps.iter().rev().nth(replicas.len() / 2) {
                let by = replicas.iter().map(|node| (*node, cluster.member(*node).machine.starts())).collect();
                before.keys.insert(name, Held { stamp: *stamp, by });
            }
        }
        if cluster.epoch() != before.epoch {
            before.keys.clear();
        }
        before
    }

    /// The data missing on nodes that have become replicas since the baseline.
    async fn missing(&self) -> Vec<String> {
        let mut missing = Vec::new();
        for (name, Held { stamp, by }) in &self.keys {
            let (epoch, replicas) = (self.cluster.epoch(), self.cluster.explain(self.keyspace, name).replicas);
            for node in replicas.iter().filter(|node| by.iter().all(|(old, _)| old != *node)) {
                let Some(version) = self.version(*node, name).await else { continue };
                let is_same = |(node, starts): &(NodeId, u64)| self.cluster.member(*node).machine.starts() == *starts;
                // After another move, the node may have deleted the key legitimately.
                let is_comparable = by.iter().all(is_same) && self.cluster.epoch() == epoch;
                if is_comparable && version < Some(*stamp) {
                    let has = version.map_or("nothing".to_string(), |version| version.to_string());
                    missing
                        .push(format!("{node} took over {name} and has {has}, but a majority previously had {stamp}"));
                }
            }
        }
        missing
    }

    /// A node's version of a key; the outer `None` means that it could not be read.
    async fn version(&self, node: NodeId, name: &str) -> Option<Option<Stamp>> {
        let row = self.cluster.unless_it_dies(self.cluster.row_on(node, self.keyspace, name), PATIENCE).await?;
        Some(row.ok()?.map(|(row, _)| row.stamp))
    }
}
