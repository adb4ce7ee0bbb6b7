//! The document workload, in a linearizable keyspace: documents are read by key or by index, and written whole or patched.
//!
//! ```text
//!   write v17 to k3   {"of":"k3","group":2,"items":[3,2,3,26],"value":"v17:40....."}     put │ conditional put │ either kind of patch
//!   read k3           get │ query of = "k3" │ query group >= 0 or any item: k3 must be in the result, on one page or several
//!   meanwhile         by-group and by-item are created at 1/4 of the run; some runs drop and recreate by-group repeatedly
//!                     half of the runs start without indexes, then create and drop all of them repeatedly
//!                     a schema is added that some writes violate
//!                     at 1/3 of the run a migration moves `value` into `inner`; half of the runs roll it back, and some do so
//!                     only after the backfill has finished
//! ```
//!
//! Every read method has the same guarantees, so the register checks also cover queries. Each replica's indexes are compared with its rows
//! after they are built, before one is dropped (which would destroy the evidence), and at the end. By then every node must also reject
//! documents that violate the schema.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{Client, Patched, Wanted};
use cluster::coordinator::{ConsistencyReport, Level};
use cluster::documents::{DocumentError, IndexOn, Patch, Reshape};
use cluster::metadata::{Command, KeyspaceSchema, MigrationStep, Request};
use cluster::outcome::ErrorCode;
use cluster::wire::MigrationState;
use cluster::world::{ClientId, ClusterWorld, NodeId};
use serde_json::{Value, json};

use super::nodes::{Cluster, LOOK_MICROS};
use super::sessions::{self, Order, key_name, outcome, stored_value, value_text};
use super::{lists, patches, registers};
use crate::check::linearizable::Swap;
use crate::history::{OperationKind, Outcome};
use crate::scenario::Plan;
use crate::world::{ClientWorld, Laboratory};

pub(super) const KEYSPACE: &str = "documents";

const BY_KEY: &str = "by-key";
const BY_GROUP: &str = "by-group";
const BY_ITEM: &str = "by-item";

/// The number of `group` values: few, so that most writes move a document relative to others in the index.
const GROUPS: u64 = 5;

/// The timeout for index builds after quiescence.
const BUILD_MICROS: u64 = 30_000_000;

/// The lifetime of the `by-group` index in runs that recreate it.
const REMADE_MICROS: u64 = 500_000;

/// In runs that start without indexes: the period of the create-and-drop cycle, and the gap without indexes.
const FROM_NONE_MICROS: u64 = 400_000;
const NONE_MICROS: u64 = 60_000;

/// The time allowed to index a run's few documents.
const BUILT_MICROS: u64 = 30_000;

/// The timeout for the backfill after quiescence. Earlier requests may store old-format documents for another minute.
const RESHAPE_MICROS: u64 = 120_000_000;

/// The timeout for all nodes to learn of the schema after quiescence.
const SCHEMA_MICROS: u64 = 30_000_000;

/// The first client id for the final checks.
const CLIENT_AT_REST: u64 = 1 << 45;

/// The first client id, and the number, of the writers that run while the first index is built.
const CLIENT_MEANWHILE: u64 = 3 << 45;
const WRITERS_MEANWHILE: u64 = 12;

/// Attempts at the final pagination check.
const TRIES: u32 = 3;

/// The size of a small query page.
const PAGE: usize = 3;

/// An operation's outcome and the coordinator's consistency report.
type Done = (Outcome, Option<ConsistencyReport>);

fn fields(number: u64, length: usize) -> Value {
    let value = stored_value(number, length, true);
    json!({ "group": number % GROUPS, "items": patches::items(number), "value": String::from_utf8_lossy(&value) })
}

/// The document that a write stores under a key.
pub(super) fn document(key: u32, number: u64, length: usize) -> Bytes {
    let mut document = fields(number, length);
    document["of"] = key_name(key).into();
    Bytes::from(document.to_string())
}

/// The name of the value in a document, if its fields are consistent with each other.
pub(super) fn name_in(document: &[u8]) -> Option<String> {
    let document: Value = serde_json::from_slice(document).ok()?;
    let (old, new) = (&document["value"], &document["inner"]["value"]);
    // Having both fields would mean that two writes were mixed.
    let value = if new.is_null() { old } else { old.is_null().then_some(new)? };
    let name = value_text(value.as_str()?.as_bytes());
    let number: u64 = name.strip_prefix('v')?.parse().ok()?;
    (document["group"] == number % GROUPS && document["items"] == json!(patches::items(number))).then_some(name)
}

/// Performs one operation. For a compare-and-set, also returns the expected value.
pub(super) async fn perform<W: ClusterWorld>(
    client: &mut Client<W>,
    order: &Order,
    (read, write): (Level, Level),
    timeout: Duration,
    session: u32,
) -> (Done, Option<Swap>) {
    match (order.kind, order.value) {
        (OperationKind::Read, _) if !session.is_multiple_of(3) => {
            let found = find(client, order.key, read, timeout, session).await;
            match found {
                Some(outcome) => ((outcome, None), None),
                // The query was inconclusive, for example because the index is not built yet. Fall back to a get.
                None => (sessions::perform(client, order, read, timeout, true).await, None),
            }
        }
        (OperationKind::Write, Some((number, length))) if matches!(number % 8, 2 | 4) => {
            let mut changes = fields(number, length);
            changes["of"] = key_name(order.key).into();
            ((patch(client, order.key, (changes, number), write, timeout).await, None), None)
        }
        _ => {
            let (mut done, swap) = registers::perform(client, order, (read, write), timeout).await;
            if let Outcome::Fail { reason } = &mut done.0
                && ErrorCode::of_reason(reason) == Some(ErrorCode::SchemaViolation)
            {
                *reason = format!("{}the document is valid: {reason}", registers::WRONGLY);
            }
            (done, swap)
        }
    }
}

/// Changes a document in one of several ways. Returns no report: it would cover only the last request, which had a shorter timeout.
async fn patch<W: ClusterWorld>(
    client: &mut Client<W>,
    key: u32,
    (mut changes, number): (Value, u64),
    level: Level,
    timeout: Duration,
) -> Outcome {
    let key = Bytes::from(key_name(key));
    let (patch, timeout) = match number % 32 {
        2 => {
            let in_vain = Patch::Operations(Bytes::from(patches::in_vain(number)));
            match client.patch(key.clone(), &in_vain, None, level, timeout / 2).await.result {
                Ok(Patched::Refused(_)) => {}
                // The patch should have been rejected. It wrote an invalid value, which any later read exposes.
                Ok(_) => return Outcome::acknowledged(),
                Err(failure) => return outcome(failure),
            }
            (Patch::Operations(Bytes::from(patches::operations(&changes, number))), timeout / 2)
        }
        10 => {
            // Nodes accept this until they learn of the schema.
            changes[patches::NOTE] = "matches no schema".into();
            let put = client.put(key, Bytes::from(changes.to_string()), level, timeout).await;
            return put.result.map_or_else(outcome, |_| Outcome::acknowledged());
        }
        18 | 26 => (Patch::Operations(Bytes::from(patches::operations(&changes, number))), timeout),
        _ => {
            // The previous version may have a `note`.
            changes[patches::NOTE] = Value::Null;
            (Patch::Merge(Bytes::from(changes.to_string())), timeout)
        }
    };
    match client.patch(key, &patch, None, level, timeout).await.result {
        Ok(Patched::Made { .. }) => Outcome::acknowledged(),
        // A maximum-size value can make the document too large.
        Ok(Patched::Refused(error)) if error != nothing_to_change() && !matches!(error, DocumentError::TooLarge(_)) => {
            Outcome::Fail { reason: format!("{}the patch is applicable: {error}", registers::WRONGLY) }
        }
        Ok(other) => Outcome::Fail { reason: format!("{other:?}") },
        Err(failure) => outcome(failure),
    }
}

/// The expected error for a JSON Patch on a missing or deleted document.
fn nothing_to_change() -> DocumentError {
    Patch::Operations(Bytes::from_static(b"[]")).apply(None).expect_err("only a merge patch creates a document")
}

/// Reads a document through an index; `None` if the query is inconclusive.
pub(crate) async fn find<W: ClusterWorld>(
    client: &mut Client<W>,
    key: u32,
    level: Level,
    timeout: Duration,
    session: u32,
) -> Option<Outcome> {
    let (name, by_key) = (key_name(key), session % 3 == 1);
    let on = if session % 6 == 5 { BY_ITEM } else { BY_GROUP };
    let wanted = match by_key {
        true => Wanted { on: BY_KEY.to_string(), equals: Some(json!(name).to_string()), ..Wanted::default() },
        false => Wanted { on: on.to_string(), from: Some("0".to_string()), ..Wanted::default() },
    };
    let limit = if by_key || (session / 6).is_multiple_of(2) { 1_000 } else { PAGE };
    let (mut from, mut place) = (Bytes::new(), 0);
    loop {
        let found = match client.query(&wanted, from.clone(), limit, level, timeout).await.result {
            Ok(found) => found,
            Err(failure) if failure.unknown => return Some(outcome(failure)),
            Err(_) => return None,
        };
        let wrong = |what: String| {
            Some(Outcome::Ok { value: Some(format!("{what} in the result of a query on {}", wanted.on)) })
        };
        let mut same = found.documents.iter().filter(|(found, _)| found == name.as_bytes());
        let document = same.next();
        if let Some((other, _)) =
            same.next().or_else(|| found.documents.iter().find(|(other, _)| by_key && other != name.as_bytes()))
        {
            return wrong(format!("{} in addition to {name}", String::from_utf8_lossy(other)));
        }
        for (_, document) in found.documents.iter().filter(|_| !by_key) {
            let before = std::mem::replace(&mut place, place_of(document, on));
            if place < before {
                return wrong(format!("{place} listed after {before}"));
            }
        }
        match (document, found.next) {
            (Some((_, document)), _) => return Some(Outcome::Ok { value: Some(value_text(document)) }),
            (None, None) if from.is_empty() => return Some(Outcome::Ok { value: None }),
            // The document may have moved from an unread page to one already read.
            (None, None) => return None,
            (None, Some(next)) => from = next,
        }
    }
}

/// A document's sort key in an index. In `by-item`, that is its smallest item.
fn place_of(document: &[u8], on: &str) -> u64 {
    let document: Value = serde_json::from_slice(document).unwrap_or_default();
    let place = match on {
        BY_ITEM => document["items"].as_array().and_then(|items| items.iter().filter_map(Value::as_u64).min()),
        _ => document["group"].as_u64(),
    };
    place.unwrap_or(u64::MAX)
}

/// Whether the run starts without indexes.
fn begins_without(laboratory: &Laboratory) -> bool {
    laboratory.rng("first index").chance(1, 2)
}

/// In half of the runs, creates the `by-key` index before the workload starts.
pub(super) async fn prepare(laboratory: &Laboratory, cluster: &Cluster, deadline: u64) {
    if begins_without(laboratory) {
        return;
    }
    while laboratory.now_micros() < deadline && !ask(cluster, index_by_key()).await {
        laboratory.sleep_micros(LOOK_MICROS).await;
    }
}

/// The command that creates the `by-key` index.
pub(crate) fn index_by_key() -> Command {
    create(BY_KEY, "of", false)
}

/// The schema changes during the workload, with their times: create `by-group` and `by-item`, recreate `by-group` repeatedly if `again`,
/// start a migration, and roll it back if `back`.
pub(crate) fn changes(duration: u64, again: bool, back: bool) -> Vec<(u64, Command)> {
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

/// Runs the index, schema and migration changes and the list workload. Returns violations in the lists and the indexes.
pub(super) async fn change_all(
    laboratory: Laboratory,
    cluster: Cluster,
    plan: std::sync::Arc<Plan>,
    zero: u64,
) -> Vec<String> {
    let duration = plan.workload.duration_micros;
    let (indexes, lists) = tokio::join!(
        change_indexes(&laboratory, &cluster, (zero, duration)),
        lists::append(&laboratory, &cluster, zero + duration)
    );
    let indexes = indexes.into_iter().map(|(node, fault)| format!("an index that {node} dropped: {fault}"));
    indexes.chain(lists).collect()
}

async fn change_indexes(
    laboratory: &Laboratory,
    cluster: &Cluster,
    (zero, duration): (u64, u64),
) -> BTreeMap<String, String> {
    let mut wrong = BTreeMap::new();
    let (again, back) = (laboratory.rng("indexes").chance(1, 2), laboratory.rng("migrations").chance(1, 2));
    let mut steps = changes(duration, again, back);
    if begins_without(laboratory) {
        steps = from_none(duration, steps);
    }
    steps.push((duration / 5, set_schema()));
    steps.sort_by_key(|(at, _)| *at);
    for (at, step) in steps {
        laboratory.sleep_until_micros(zero + at).await;
        if begins_without(laboratory) && step == index_by_key() {
            write_meanwhile(laboratory, cluster, at);
        }
        if matches!(&step, Command::DropIndex { name, .. } if name == BY_GROUP) {
            compare_all(cluster, &mut wrong).await;
        }
        while !ask(cluster, step.clone()).await && laboratory.now_micros() < zero + duration {
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
        if matches!(&step, Command::CreateIndex { name, .. } if name == BY_ITEM) {
            // Compare now, because the next write of a document would add its missing index entries.
            laboratory.sleep_micros(BUILT_MICROS).await;
            compare_all(cluster, &mut wrong).await;
        }
    }
    wrong
}

/// Rewrites some documents while the first index is built. A write that started before the index existed may finish after the backfill.
fn write_meanwhile(laboratory: &Laboratory, cluster: &Cluster, at: u64) {
    for (writer, node) in (0..WRITERS_MEANWHILE).zip(cluster.nodes().collect::<Vec<_>>().into_iter().cycle()) {
        let (laboratory, id) = (laboratory.clone(), ClientId(CLIENT_MEANWHILE + at * WRITERS_MEANWHILE + writer));
        drop(laboratory.clone().spawn(async move {
            let mut client =
                Client::new(laboratory.client(id, Some(node)), node).in_keyspace(KEYSPACE).without_session();
            // Outside the ranges that the group queries and the scans cover.
            let name = format!("early-{writer}");
            let document = Bytes::from(json!({ "of": name, "group": -1 }).to_string());
            for _ in 0..4 {
                let (key, document) = (Bytes::from(name.clone()), document.clone());
                let _ = client.put(key, document, Level::Quorum, Duration::from_millis(100)).await;
            }
            laboratory.end_client(id);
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
async fn compare(
    cluster: &Cluster,
    node: NodeId,
    patience: Duration,
) -> Option<Result<Option<(usize, Vec<String>)>, String>> {
    let serving = cluster.member(node).serving()?;
    cluster.unless_it_dies(serving.check_indexes(KEYSPACE), patience).await
}

fn create(name: &str, path: &str, range: bool) -> Command {
    let on = IndexOn { path: path.to_string(), range, each: false };
    Command::CreateIndex { keyspace: KEYSPACE.to_string(), name: name.to_string(), on }
}

fn index_by_item() -> Command {
    let on = IndexOn { path: "items".to_string(), range: true, each: true };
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
async fn ask(cluster: &Cluster, command: Command) -> bool {
    match cluster.operate(Request::Change(command), Duration::from_secs(1)).await {
        Some(Ok(_)) => true,
        // An earlier attempt succeeded, but its response was lost.
        Some(Err(failure)) => matches!(failure.code(), ErrorCode::AlreadyExists | ErrorCode::IndexNotFound),
        None => false,
    }
}

/// Waits for index builds, then checks every node's indexes and schema enforcement. Returns the violations.
pub(super) async fn at_rest(laboratory: &Laboratory, cluster: &Cluster) -> Vec<String> {
    let (deadline, mut wrong) = (laboratory.now_micros() + BUILD_MICROS, Vec::new());
    for node in cluster.nodes() {
        loop {
            match compare(cluster, node, Duration::from_secs(5)).await {
                Some(Ok(Some((_, faults)))) => {
                    wrong.extend(faults.first().map(|fault| format!("the indexes of {node}: {fault}")));
                    break;
                }
                Some(Ok(None)) if laboratory.now_micros() < deadline => laboratory.sleep_micros(LOOK_MICROS).await,
                Some(Ok(None)) => {
                    wrong.push(format!("the indexes of {node}: the build did not finish"));
                    break;
                }
                // Other checks cover unreadable nodes.
                Some(Err(_)) | None => break,
            }
        }
    }
    let deadline = laboratory.now_micros() + SCHEMA_MICROS;
    while laboratory.now_micros() < deadline && !ask(cluster, set_schema()).await {
        laboratory.sleep_micros(LOOK_MICROS).await;
    }
    for node in cluster.nodes().filter(|node| cluster.member(*node).serving().is_some()) {
        let world = laboratory.client(ClientId(CLIENT_AT_REST + u64::from(node.0)), Some(node));
        let mut client = Client::new(world, node).in_keyspace(KEYSPACE).without_session();
        let mut found_wrong = misfound(&mut client).await;
        for _ in 1..TRIES {
            if found_wrong.is_some() {
                // A write that timed out long ago may have landed between two pages.
                found_wrong = misfound(&mut client).await;
            }
        }
        wrong.extend(found_wrong.map(|fault| format!("through {node} {fault}")));
        if takes_misfits(&mut client, laboratory, deadline).await {
            wrong.push(format!("{node} accepts documents that do not match the schema"));
        }
    }
    wrong
}

/// Checks that paged queries and a paged scan return the same documents on an idle cluster. `None` if they do, or if a request fails.
async fn misfound(client: &mut Client<ClientWorld>) -> Option<String> {
    let (level, timeout) = (Level::Quorum, Duration::from_secs(2));
    let (mut all, mut next) = (Vec::new(), Some(Bytes::from_static(b"k")));
    while let Some(from) = next {
        let page = client.scan(from, Bytes::from_static(b"l"), PAGE, level, timeout).await.result.ok()?;
        all.extend(page.rows.into_iter().map(|(key, _)| key));
        next = page.next;
    }
    for on in [BY_GROUP, BY_ITEM] {
        let wanted = Wanted { on: on.to_string(), from: Some("0".to_string()), ..Wanted::default() };
        let (mut found, mut next) = (Vec::new(), Some(Bytes::new()));
        while let Some(from) = next {
            let page = client.query(&wanted, from, PAGE, level, timeout).await.result.ok()?;
            found.extend(page.documents.into_iter().map(|(key, _)| key));
            next = page.next;
        }
        found.sort_unstable();
        if found != all {
            return Some(format!("{on} finds {found:?}, but a scan finds {all:?}"));
        }
    }
    None
}

/// Whether a node still accepts schema violations at the deadline.
async fn takes_misfits(client: &mut Client<ClientWorld>, laboratory: &Laboratory, deadline: u64) -> bool {
    let misfit = Bytes::from(json!({ patches::NOTE: 1 }).to_string());
    loop {
        let put =
            client.put(Bytes::from_static(b"misfit"), misfit.clone(), Level::Quorum, Duration::from_secs(1)).await;
        let is_late = laboratory.now_micros() >= deadline;
        match put.result {
            Err(failure) if failure.code() == ErrorCode::SchemaViolation => return false,
            // Other checks cover nodes that do not respond.
            result if is_late => return result.is_ok(),
            _ => laboratory.sleep_micros(LOOK_MICROS).await,
        }
    }
}

/// Nodes that hold a document in the wrong schema version after the backfill. Some runs first roll the finished migration back.
pub(super) async fn misshaped(laboratory: &Laboratory, cluster: &Cluster, keys: u32) -> BTreeMap<String, String> {
    let turns_round = laboratory.rng("undone late").chance(1, 4);
    let mut state = rewritten(laboratory, cluster, turns_round, |_| true).await;
    if turns_round && matches!(&state, Ok(Some(done)) if !done.is_undone) {
        let undo = Command::Migrate { keyspace: KEYSPACE.to_string(), step: MigrationStep::Undo };
        let deadline = laboratory.now_micros() + RESHAPE_MICROS;
        while !ask(cluster, undo.clone()).await && laboratory.now_micros() < deadline {
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
        state = rewritten(laboratory, cluster, false, |state| state.is_undone).await;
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
        Err(told) => return [("the cluster".to_string(), told)].into(),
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
    laboratory: &Laboratory,
    cluster: &Cluster,
    until_done: bool,
    counts: impl Fn(&MigrationState) -> bool,
) -> Result<Option<MigrationState>, String> {
    // There are no more writes, so a document that two further passes miss will never be rewritten.
    let (deadline, mut enough) = (laboratory.now_micros() + RESHAPE_MICROS, None);
    loop {
        let mut states = Vec::new();
        for serving in cluster.nodes().filter_map(|node| cluster.member(node).serving()) {
            let mut client = Client::within(&serving);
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
            () if laboratory.now_micros() >= deadline => {
                return Err(format!("the backfill did not finish: {states:?}"));
            }
            () => laboratory.sleep_micros(20 * LOOK_MICROS).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_its_value_only_while_all_of_it_is() {
        let whole = document(3, 17, 40);
        assert_eq!(value_text(&whole), "v17");
        let other = String::from_utf8(whole.to_vec()).unwrap().replace("\"group\":2", "\"group\":3");
        assert_ne!(value_text(other.as_bytes()), "v17");
    }
}
