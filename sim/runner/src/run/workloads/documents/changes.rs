//! The changes that run beside the document workload: indexes are created and dropped, a schema is set, and a migration runs.
//!
//! Each replica's indexes are compared with its rows after they are built, and before one is dropped, which would destroy the evidence.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::documents::{IndexDefinition, Reshape};
use cluster::metadata::{Command, KeyspaceSchema, MigrationStep, Request};
use cluster::outcome::ErrorCode;
use cluster::world::{ClientId, NodeId};
use serde_json::json;

use super::{BY_GROUP, BY_ITEM, BY_KEY, KEYSPACE, patches};
use crate::run::nodes::{Cluster, LOOK_MICROS};
use crate::world::Simulator;

/// The lifetime of the `by-group` index in runs that recreate it.
const REMADE_MICROS: u64 = 500_000;

/// In runs that start without indexes: the period of the create-and-drop cycle, and the gap without indexes.
const FROM_NONE_MICROS: u64 = 400_000;
const NONE_MICROS: u64 = 60_000;

/// The time allowed to index a run's few documents.
const BUILT_MICROS: u64 = 30_000;

/// The first client id, and the number, of the writers that run while the first index is built.
const CLIENT_MEANWHILE: u64 = 3 << 45;
const WRITERS_MEANWHILE: u64 = 12;

/// Whether the run starts without indexes.
fn begins_without(simulator: &Simulator) -> bool {
    simulator.rng("first index").chance(1, 2)
}

/// In half of the runs, creates the `by-key` index before the workload starts.
pub(super) async fn prepare(simulator: &Simulator, cluster: &Cluster, deadline: u64) {
    if begins_without(simulator) {
        return;
    }
    while simulator.now_micros() < deadline && !ask(cluster, index_by_key()).await {
        simulator.sleep_micros(LOOK_MICROS).await;
    }
}

/// The command that creates the `by-key` index.
pub(super) fn index_by_key() -> Command {
    create(BY_KEY, "of", false)
}

/// The schema changes during the workload, with their times: create `by-group` and `by-item`, recreate `by-group` repeatedly if `again`,
/// start a migration, and roll it back if `back`.
pub(super) fn changes(duration: u64, again: bool, back: bool) -> Vec<(u64, Command)> {
    let mut steps = vec![(duration / 4, create(BY_GROUP, "group", true)), (duration / 4 + 1, index_by_item())];
    if again {
        for again in (duration / 4 + REMADE_MICROS..duration).step_by(REMADE_MICROS as usize) {
            steps.extend([(again, drop_index(BY_GROUP)), (again + 1, create(BY_GROUP, "group", true))]);
        }
    }
    let migrate = |step| Command::Migrate { keyspace: KEYSPACE.to_string(), step };
    let moved = Reshape::Move { from: "value".to_string(), to: "inner.value".to_string() };
    steps.push((duration / 3, migrate(MigrationStep::Begin { changes: vec![moved] })));
    if back {
        steps.push((2 * duration / 3, migrate(MigrationStep::Undo)));
    }
    steps.sort_by_key(|(at, _)| *at);
    steps
}

/// Replaces the index steps with cycles that create and then drop all indexes.
fn from_none(duration: u64, steps: Vec<(u64, Command)>) -> Vec<(u64, Command)> {
    let is_other = |step: &Command| !matches!(step, Command::CreateIndex { .. } | Command::DropIndex { .. });
    let mut all: Vec<(u64, Command)> = steps.into_iter().filter(|(_, step)| is_other(step)).collect();
    for made in (duration / 4..duration).step_by(FROM_NONE_MICROS as usize) {
        all.extend([index_by_key(), create(BY_GROUP, "group", true), index_by_item()].map(|step| (made, step)));
        if made + FROM_NONE_MICROS < duration {
            let gone = made + FROM_NONE_MICROS - NONE_MICROS;
            all.extend([BY_GROUP, BY_ITEM, BY_KEY].map(|name| (gone, drop_index(name))));
        }
    }
    all
}

/// Runs the index, schema and migration changes. Returns violations in the indexes.
pub(super) async fn change_all(simulator: &Simulator, cluster: &Cluster, zero: u64, duration: u64) -> Vec<String> {
    let mut wrong = BTreeMap::new();
    let (again, back) = (simulator.rng("indexes").chance(1, 2), simulator.rng("migrations").chance(1, 2));
    let mut steps = changes(duration, again, back);
    if begins_without(simulator) {
        steps = from_none(duration, steps);
    }
    steps.push((duration / 5, set_schema()));
    steps.sort_by_key(|(at, _)| *at);
    for (at, step) in steps {
        simulator.sleep_until_micros(zero + at).await;
        if begins_without(simulator) && step == index_by_key() {
            write_meanwhile(simulator, cluster, at);
        }
        if matches!(&step, Command::DropIndex { name, .. } if name == BY_GROUP) {
            compare_all(cluster, &mut wrong).await;
        }
        while !ask(cluster, step.clone()).await && simulator.now_micros() < zero + duration {
            simulator.sleep_micros(LOOK_MICROS).await;
        }
        if matches!(&step, Command::CreateIndex { name, .. } if name == BY_ITEM) {
            // Compare now, because the next write of a document would add its missing index entries.
            simulator.sleep_micros(BUILT_MICROS).await;
            compare_all(cluster, &mut wrong).await;
        }
    }
    wrong.into_iter().map(|(node, fault)| format!("an index that {node} dropped: {fault}")).collect()
}

/// Rewrites some documents while the first index is built. A write that started before the index existed may finish after the backfill.
fn write_meanwhile(simulator: &Simulator, cluster: &Cluster, at: u64) {
    for (writer, node) in (0..WRITERS_MEANWHILE).zip(cluster.nodes().collect::<Vec<_>>().into_iter().cycle()) {
        let (simulator, id) = (simulator.clone(), ClientId(CLIENT_MEANWHILE + at * WRITERS_MEANWHILE + writer));
        drop(simulator.clone().spawn(async move {
            let mut client =
                Requester::new(simulator.client(id, Some(node)), node).in_keyspace(KEYSPACE).without_session();
            // Outside the ranges that the group queries and the scans cover.
            let name = format!("early-{writer}");
            let document = Bytes::from(json!({ "of": name, "group": -1 }).to_string());
            for _ in 0..4 {
                let (key, document) = (Bytes::from(name.clone()), document.clone());
                let _ = client.put(key, document, Some(Level::Quorum), Duration::from_millis(100)).await;
            }
            simulator.end_client(id);
        }));
    }
}

/// Records the current index inconsistencies of all nodes.
async fn compare_all(cluster: &Cluster, wrong: &mut BTreeMap<String, String>) {
    for node in cluster.nodes() {
        if let Some(Ok(Some((_, faults)))) = compare(cluster, node, Duration::from_millis(100)).await {
            wrong.extend(faults.first().map(|fault| (node.to_string(), fault.clone())));
        }
    }
}

/// A serving node's index inconsistencies. There is no result while an index is being built.
pub(super) async fn compare(
    cluster: &Cluster,
    node: NodeId,
    patience: Duration,
) -> Option<Result<Option<(usize, Vec<String>)>, String>> {
    let serving = cluster.member(node).serving()?;
    cluster.unless_it_dies(serving.check_indexes(KEYSPACE), patience).await
}

fn create(name: &str, path: &str, range: bool) -> Command {
    let on = IndexDefinition::new(&[path], range, false).expect("the path is valid");
    Command::CreateIndex { keyspace: KEYSPACE.to_string(), name: name.to_string(), on }
}

fn index_by_item() -> Command {
    let on = IndexDefinition::new(&["items"], true, true).expect("the path is valid");
    Command::CreateIndex { keyspace: KEYSPACE.to_string(), name: BY_ITEM.to_string(), on }
}

fn drop_index(name: &str) -> Command {
    Command::DropIndex { keyspace: KEYSPACE.to_string(), name: name.to_string() }
}

fn set_schema() -> Command {
    let schema = KeyspaceSchema { id: 0, refuses: true, text: patches::schema() };
    Command::SetSchema { keyspace: KEYSPACE.to_string(), schema: Some(schema) }
}

/// Submits a metadata change and returns whether it is applied.
pub(super) async fn ask(cluster: &Cluster, command: Command) -> bool {
    match cluster.operate(Request::Change(command), Duration::from_secs(1)).await {
        Some(Ok(_)) => true,
        // An earlier attempt succeeded, but its response was lost.
        Some(Err(failure)) => matches!(failure.code, ErrorCode::AlreadyExists | ErrorCode::IndexNotFound),
        None => false,
    }
}
