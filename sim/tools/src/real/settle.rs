//! Convergence after the workload: heals all faults, waits for every node, and reads every key at `all` through every node.
//!
//! ```text
//!   links healed, processes up ─▶ every node responds and is rebuilt ─▶ a write through each ─▶ reads, until replicas agree
//! ```
//!
//! A read at `all` triggers read repair and reports each replica's version. A key has converged when all versions are equal.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::world::NodeId;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::links::Links;
use super::nodes::{ANSWER, LOOK, Nodes};
use crate::check::convergence::{FinalRead, KeyAtRest};
use crate::run::external::ExternalObservations;
use crate::run::workloads::values::key_name;
use crate::run::workloads::{self, Read, Versions};
use crate::scenario::Scenario;

/// Within this time after the workload the cluster must serve every key at `all`.
const REST: Duration = Duration::from_secs(60);

/// The pause between rounds of reads, to allow background repair.
const REPAIR: Duration = Duration::from_millis(500);

/// Heals all faults, waits for convergence, and adds the final state to `seen`.
pub(super) async fn settle(nodes: &Arc<Nodes>, links: &Links, plan: &Arc<Scenario>, seen: &mut ExternalObservations) {
    let deadline = Instant::now() + REST;
    links.heal();
    seen.unsettled = nodes.ended();
    for node in nodes.all() {
        nodes.pause(node, false);
        seen.unsettled.extend(nodes.begin(node).err().map(|error| format!("{node} does not restart: {error}")));
    }
    for node in nodes.all() {
        seen.unsettled.extend(wait_until_whole(nodes, node, deadline).await);
    }
    if !seen.unsettled.is_empty() {
        return;
    }
    for node in nodes.all() {
        seen.refusals.extend(write_through(nodes, node, plan, deadline).await.map(|reason| (node, reason)));
    }
    if let Some(expiry_micros) = workloads::of(plan).expiry_micros() {
        // Values expire first, so that reads through all nodes agree.
        sleep(Duration::from_micros(expiry_micros)).await;
    }
    let mut restless: BTreeSet<u32> = (0..plan.workload.key_count).collect();
    while !restless.is_empty() {
        let found = read_through_all(nodes, plan, &restless, deadline).await;
        let is_late = Instant::now() >= deadline;
        for (key, at_rest) in found {
            if is_late || is_quiet(&at_rest) {
                restless.remove(&key);
                seen.at_rest.insert(key_name(key), at_rest);
            }
        }
        if !restless.is_empty() {
            sleep(REPAIR).await;
        }
    }
    seen.unsettled.extend(nodes.ended());
}

/// Whether replicas and readers agree on a key.
fn is_quiet(at_rest: &KeyAtRest) -> bool {
    let rows_agree = at_rest.rows.values().all(|row| Some(row) == at_rest.rows.values().next());
    let mut reads = at_rest.reads.values();
    let first = reads.next();
    rows_agree && !matches!(first, Some(FinalRead::Failed(_))) && reads.all(|read| Some(read) == first)
}

/// Waits until a node responds, knows the placement and is fully rebuilt. On timeout, returns what is missing.
async fn wait_until_whole(nodes: &Nodes, node: NodeId, deadline: Instant) -> Option<String> {
    loop {
        let missing = match nodes.operator(node).status(ANSWER).await {
            Err(failure) => format!("{node} does not answer: {}; {}", failure.to_reason(), nodes.last_words(node)),
            Ok(facts) => {
                let fact =
                    |wanted: &str| facts.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.as_str());
                match (fact("filling"), fact("epoch")) {
                    (Some(progress), _) => format!("the rebuild of {node} did not finish: {progress}"),
                    (None, Some("0")) => format!("{node} was not readmitted with its new disk"),
                    _ => return None,
                }
            }
        };
        if Instant::now() >= deadline {
            return Some(missing);
        }
        sleep(LOOK).await;
    }
}

/// Retries a write through a node until it succeeds. On timeout, returns the last error.
async fn write_through(nodes: &Nodes, node: NodeId, plan: &Scenario, deadline: Instant) -> Option<String> {
    let mut client = nodes.operator(node).in_keyspace(workloads::of(plan).keyspace()).without_session();
    let (key, value) = workloads::of(plan).probe(Bytes::from(format!("written at rest through {node}")));
    loop {
        match client.put(key.clone(), value.clone(), Some(Level::Quorum), ANSWER).await.result {
            Ok(_) => return None,
            Err(failure) if Instant::now() >= deadline => {
                return Some(format!("accepts no writes after healing: {}", failure.to_reason()));
            }
            Err(_) => sleep(LOOK).await,
        }
    }
}

/// Reads keys through every node at the same time.
async fn read_through_all(
    nodes: &Arc<Nodes>,
    plan: &Arc<Scenario>,
    keys: &BTreeSet<u32>,
    deadline: Instant,
) -> BTreeMap<u32, KeyAtRest> {
    let mut readers = JoinSet::new();
    for node in nodes.all() {
        let (nodes, plan, keys) = (nodes.clone(), plan.clone(), keys.clone());
        readers.spawn(async move {
            let mut client = nodes.operator(node).in_keyspace(workloads::of(&plan).keyspace()).without_session();
            let mut reads = Vec::new();
            for key in keys {
                reads.push((key, read((&mut client, node), key, &plan, deadline).await));
            }
            (node, reads)
        });
    }
    let mut found: BTreeMap<u32, KeyAtRest> = BTreeMap::new();
    for (node, reads) in readers.join_all().await {
        for (key, (read, rows)) in reads {
            let at_rest = found.entry(key).or_default();
            at_rest.reads.insert(node.to_string(), read);
            for (replica, row) in rows {
                // If two readers saw different versions on one replica, it is still changing.
                let known = at_rest.rows.entry(replica.clone()).or_insert_with(|| row.clone());
                if *known != row {
                    at_rest.rows.insert(format!("{replica} as reported to {node}"), row);
                }
            }
        }
    }
    found
}

/// Retries a read until it succeeds or the deadline passes.
async fn read(
    (client, node): (&mut Requester, NodeId),
    key: u32,
    plan: &Scenario,
    deadline: Instant,
) -> (FinalRead, Versions) {
    let (name, began) = (key_name(key), Instant::now());
    let now_micros = &|| began.elapsed().as_micros() as u64;
    let read = Read { key: &name, way: key, level: Level::All, timeout: ANSWER, now_micros };
    loop {
        match workloads::operations(plan).read_versions(client, node, read).await {
            Ok((value, versions)) => return (value.map_or(FinalRead::Absent, FinalRead::Value), versions),
            Err(failure) if Instant::now() >= deadline => {
                return (FinalRead::Failed(failure.to_reason()), Versions::new());
            }
            Err(_) => sleep(LOOK).await,
        }
    }
}
