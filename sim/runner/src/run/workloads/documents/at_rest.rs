//! The checks of the document workload after convergence.
//!
//! Every replica's indexes match its rows, and the backfill has reached every document.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::metadata::{Command, MigrationStep};
use cluster::wire::MigrationState;
use cluster::world::NodeId;
use serde_json::Value;

use super::KEYSPACE;
use super::changes::{ask, compare};
use crate::run::nodes::{Cluster, LOOK_MICROS};
use crate::run::workloads::AtRest;
use crate::run::workloads::values::key_name;
use crate::world::Simulator;

/// The timeout for index builds after quiescence.
const BUILD_MICROS: u64 = 30_000_000;

/// The timeout for the backfill after quiescence. Earlier requests may store old-format documents for another minute.
const RESHAPE_MICROS: u64 = 120_000_000;

/// Returns the violations.
pub(super) async fn check(AtRest { simulator, cluster, plan, is_readable, .. }: AtRest<'_>) -> Vec<String> {
    let mut wrong = indexes(simulator, cluster).await;
    // The error of the replica that breaks a quorum is a failure itself, unless its disk was damaged.
    if is_readable && !plan.operator.skips_chores {
        let found = misshaped(simulator, cluster, plan.workload.key_count).await;
        wrong.extend(found.into_iter().map(|(node, fault)| format!("after a migration, {node}: {fault}")));
    }
    wrong
}

/// Waits for index builds, then checks every node's indexes. Returns the violations.
async fn indexes(simulator: &Simulator, cluster: &Cluster) -> Vec<String> {
    let (deadline, mut wrong) = (simulator.now_micros() + BUILD_MICROS, Vec::new());
    for node in cluster.nodes() {
        loop {
            match compare(cluster, node, Duration::from_secs(5)).await {
                Some(Ok(Some((_, faults)))) => {
                    wrong.extend(faults.first().map(|fault| format!("the indexes of {node}: {fault}")));
                    break;
                }
                Some(Ok(None)) if simulator.now_micros() < deadline => simulator.sleep_micros(LOOK_MICROS).await,
                Some(Ok(None)) if has_corrupt_only_copy(cluster, node).await => break,
                Some(Ok(None)) => {
                    wrong.push(format!("the indexes of {node}: the build did not finish"));
                    break;
                }
                // Other checks cover unreadable nodes.
                Some(Err(_)) | None => break,
            }
        }
    }
    wrong
}

/// Such a block waits for `scrub --accept-loss`, because an index or a backfill that left out its rows would give wrong results.
async fn has_corrupt_only_copy(cluster: &Cluster, node: NodeId) -> bool {
    let is_only_copy = cluster.may_lose_disks && cluster.placement().replication() == 1;
    let Some(serving) = cluster.member(node).serving().filter(|_| is_only_copy) else { return false };
    let timeout = Duration::from_secs(1);
    cluster.unless_it_dies(serving.vitals(timeout), timeout).await.is_some_and(|vitals| vitals.blocks_corrupt > 0)
}

/// Nodes that hold a document in the wrong schema version after the backfill. Some runs first roll the finished migration back.
async fn misshaped(simulator: &Simulator, cluster: &Cluster, keys: u32) -> BTreeMap<String, String> {
    let turns_round = simulator.rng("undone late").chance(1, 4);
    let mut state = rewritten(simulator, cluster, turns_round, |_| true).await;
    if turns_round && matches!(&state, Ok(Some(done)) if !done.is_undone) {
        let undo = Command::Migrate { keyspace: KEYSPACE.to_string(), step: MigrationStep::Undo };
        let deadline = simulator.now_micros() + RESHAPE_MICROS;
        while !ask(cluster, undo.clone()).await && simulator.now_micros() < deadline {
            simulator.sleep_micros(LOOK_MICROS).await;
        }
        state = rewritten(simulator, cluster, false, |state| state.is_undone).await;
    }
    let wanted = match state {
        Ok(Some(done)) => {
            if done.is_undone {
                "value"
            } else {
                "inner"
            }
        }
        // The workload ended before the migration began.
        Ok(None) => return BTreeMap::new(),
        Err(told) => {
            for node in cluster.nodes() {
                if has_corrupt_only_copy(cluster, node).await {
                    return BTreeMap::new();
                }
            }
            return [("the cluster".to_string(), told)].into();
        }
    };
    let mut wrong = BTreeMap::new();
    for key in (0..keys).map(key_name) {
        let replicas = cluster.placement().explain(key.as_bytes()).replicas;
        let (majority, mut of_key) = (replicas.len() / 2 + 1, Vec::new());
        for replica in replicas {
            let Ok(Some((row, _))) = cluster.row_on(replica, KEYSPACE, &key).await else { continue };
            let document: Option<Value> = row.value.and_then(|value| serde_json::from_slice(&value).ok());
            if document.is_some_and(|document| document.get(wanted).is_none()) {
                of_key.push((replica.to_string(), format!("{key} has no `{wanted}`")));
            }
        }
        // A minority may have missed the last rewrite; anti-entropy repair delivers it later.
        if of_key.len() >= majority {
            wrong.extend(of_key);
        }
    }
    wrong
}

/// Waits for the backfill to finish, using only node states that satisfy `counts`; `None` if no migration is open.
async fn rewritten(
    simulator: &Simulator,
    cluster: &Cluster,
    until_done: bool,
    counts: impl Fn(&MigrationState) -> bool,
) -> Result<Option<MigrationState>, String> {
    // There are no more writes, so a document that two further passes miss will never be rewritten.
    let (deadline, mut enough) = (simulator.now_micros() + RESHAPE_MICROS, None);
    loop {
        let mut states = Vec::new();
        for serving in cluster.nodes().filter_map(|node| cluster.member(node).serving()) {
            let mut client = serving.requester();
            let state =
                cluster.unless_it_dies(client.migration(KEYSPACE, Duration::from_secs(1)), Duration::from_secs(1));
            states.extend(state.await.and_then(Result::ok).flatten().filter(&counts));
        }
        let passes: u64 = states.iter().map(|state| state.passes).sum();
        let is_enough = !until_done && !states.is_empty() && passes >= *enough.get_or_insert(passes + 2);
        if let Some(done) = states.iter().find(|state| state.is_done || is_enough) {
            return Ok(Some(done.clone()));
        }
        match () {
            () if states.is_empty() => return Ok(None),
            () if simulator.now_micros() >= deadline => {
                return Err(format!("the backfill did not finish: {states:?}"));
            }
            () => simulator.sleep_micros(20 * LOOK_MICROS).await,
        }
    }
}
