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
use cluster::client::Client;
use cluster::coordinator::{Failure, Level, Said};
use cluster::world::NodeId;
use cluster::world::real::RealClusterWorld;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::links::Links;
use super::nodes::{ANSWER, LOOK, Nodes};
use crate::check::cells::AGE_MICROS;
use crate::check::convergence::{FinalRead, KeyAtRest};
use crate::history::Outcome;
use crate::run::sessions::{key_name, value_text};
use crate::run::{carts, cells, documents, keyspace_of, settings};
use crate::scenario::{Plan, Target};

/// Within this time after the workload the cluster must serve every key at `all`.
const REST: Duration = Duration::from_secs(60);

/// The pause between rounds of reads, to allow background repair.
const REPAIR: Duration = Duration::from_millis(500);

/// The session that finds documents by the index of their keys.
const BY_KEY: u32 = 1;

/// The final state of the cluster.
#[derive(Default)]
pub(super) struct Rest {
    /// Every key of the workload.
    pub(super) keys: BTreeMap<String, KeyAtRest>,
    /// Why it did not converge.
    pub(super) failures: Vec<String>,
    /// Nodes through which no write succeeded, each with the reason.
    pub(super) refusals: Vec<(NodeId, String)>,
}

/// Heals all faults, waits for convergence, and returns the final state.
pub(super) async fn settle(nodes: &Arc<Nodes>, links: &Links, plan: &Arc<Plan>) -> Rest {
    let deadline = Instant::now() + REST;
    links.heal();
    let mut rest = Rest { failures: nodes.ended(), ..Rest::default() };
    for node in nodes.all() {
        nodes.pause(node, false);
        rest.failures.extend(nodes.begin(node).err().map(|error| format!("{node} does not restart: {error}")));
    }
    for node in nodes.all() {
        rest.failures.extend(wait_until_whole(nodes, node, deadline).await);
    }
    if !rest.failures.is_empty() {
        return rest;
    }
    for node in nodes.all() {
        rest.refusals.extend(write_through(nodes, node, plan, deadline).await.map(|reason| (node, reason)));
    }
    if plan.workload.target == Target::Cells {
        // Wait for cells to age out, so that reads through all nodes agree on which have expired.
        sleep(Duration::from_micros(AGE_MICROS)).await;
    }
    let mut restless: BTreeSet<u32> = (0..plan.workload.key_count).collect();
    while !restless.is_empty() {
        let found = read_through_all(nodes, plan, &restless, deadline).await;
        let is_late = Instant::now() >= deadline;
        for (key, at_rest) in found {
            if is_late || is_quiet(&at_rest) {
                restless.remove(&key);
                rest.keys.insert(key_name(key), at_rest);
            }
        }
        if !restless.is_empty() {
            sleep(REPAIR).await;
        }
    }
    rest.failures.extend(nodes.ended());
    rest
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
            Err(failure) => format!("{node} does not answer: {}; {}", failure.reason, nodes.last_words(node)),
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
async fn write_through(nodes: &Nodes, node: NodeId, plan: &Plan, deadline: Instant) -> Option<String> {
    let mut client = nodes.operator(node).in_keyspace(keyspace_of(plan)).without_session();
    let name = Bytes::from(format!("written at rest through {node}"));
    let key = if plan.workload.target == Target::Cells { cells::address(name).key() } else { name };
    // A document keyspace needs a valid document.
    let value = if plan.workload.target == Target::Documents { &b"\"rest\""[..] } else { b"rest" };
    loop {
        match client.put(key.clone(), Bytes::from_static(value), Level::Quorum, ANSWER).await.result {
            Ok(_) => return None,
            Err(failure) if Instant::now() >= deadline => {
                return Some(format!("accepts no writes after healing: {}", failure.reason));
            }
            Err(_) => sleep(LOOK).await,
        }
    }
}

/// Reads keys through every node at the same time.
async fn read_through_all(
    nodes: &Arc<Nodes>,
    plan: &Arc<Plan>,
    keys: &BTreeSet<u32>,
    deadline: Instant,
) -> BTreeMap<u32, KeyAtRest> {
    let mut readers = JoinSet::new();
    for node in nodes.all() {
        let (nodes, plan, keys) = (nodes.clone(), plan.clone(), keys.clone());
        readers.spawn(async move {
            let mut client = nodes.operator(node).in_keyspace(keyspace_of(&plan)).without_session();
            let mut reads = Vec::new();
            for key in keys {
                reads.push((key, read((&mut client, node), key, plan.workload.target, deadline).await));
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

/// The version reported by each replica.
type Rows = BTreeMap<String, Option<String>>;

/// Retries a read until it succeeds or the deadline passes.
async fn read(
    (client, node): (&mut Client<RealClusterWorld>, NodeId),
    key: u32,
    target: Target,
    deadline: Instant,
) -> (FinalRead, Rows) {
    let of_value = |value: Option<String>| value.map_or(FinalRead::Absent, FinalRead::Value);
    loop {
        let found = match target {
            Target::Settings => read_setting((client, node), &key_name(key)).await,
            Target::Cells => {
                let began = Instant::now();
                let now = || began.elapsed().as_micros() as u64;
                let read = cells::read(client, (&key_name(key), key % 3), Level::All, ANSWER, &now).await;
                // The client cannot see which replicas hold which cells.
                read.map(|value| (value.clone(), Rows::from([(node.to_string(), value)])))
            }
            _ => read_rows(client, key, target).await,
        };
        match found {
            Ok((value, rows)) => return (of_value(value), rows),
            Err(failure) if Instant::now() >= deadline => return (FinalRead::Failed(failure.reason), Rows::new()),
            Err(_) => sleep(LOOK).await,
        }
    }
}

type Found = Result<(Option<String>, Rows), Failure>;

/// Does the linearizable read first, which ensures that the node has applied all earlier changes.
async fn read_setting((client, node): (&mut Client<RealClusterWorld>, NodeId), key: &str) -> Found {
    let agreed = settings::read(client, key, ANSWER).await?;
    Ok((agreed, Rows::from([(node.to_string(), settings::held_by(client, key, ANSWER).await?)])))
}

/// Reads a key of any other keyspace, and which version each replica has.
async fn read_rows(client: &mut Client<RealClusterWorld>, key: u32, target: Target) -> Found {
    let read = client.get_all(Bytes::from(key_name(key)), Level::All, ANSWER).await;
    let values = read.result?;
    let answers = read.report.into_iter().flat_map(|report| report.answers);
    let rows = answers.filter_map(|(replica, answer)| match answer.said {
        Said::Holds(version) => Some((replica.to_string(), version.map(|version| version.to_string()))),
        // A linearizable read may have had to complete a pending write first.
        Said::Applied => Some((replica.to_string(), Some("the value stored by the read".to_string()))),
        _ => None,
    });
    let value = match target {
        Target::Carts => carts::contents(&values),
        _ => values.values.first().map(|value| value_text(value)),
    };
    if target == Target::Documents
        && let Some(Outcome::Ok { value: by_index }) = documents::find(client, key, Level::All, ANSWER, BY_KEY).await
        && by_index != value
    {
        let told = |value: Option<String>| value.unwrap_or_else(|| "nothing".to_string());
        return Ok((Some(format!("{}, but an index query returned {}", told(value), told(by_index))), rows.collect()));
    }
    Ok((value, rows.collect()))
}
