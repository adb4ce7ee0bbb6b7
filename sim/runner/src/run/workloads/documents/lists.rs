//! A non-idempotent workload: several clients append to lists in documents, and no append may be applied twice.
//!
//! ```text
//!   client 1   read: {"entries":[7,12]} ─▶ patch: append 15 ─▶ acknowledged: exactly once in every later read
//!   client 2                    ╰─▶ patch: append 16        ─▶ unknown: at most once │ rejected: never
//! ```
//!
//! The other patches in the document workload are idempotent. Each entry is a unique number, so every read shows how often each earlier
//! append was applied. An acknowledged entry may be missing only after faults have damaged a majority of its list's replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{Client, Condition, Patched};
use cluster::coordinator::Level;
use cluster::documents::Patch;
use cluster::world::{ClientId, NodeId};
use engine::world::{Rng, TaskHandle as _};
use serde_json::{Value, json};

use super::KEYSPACE;
use crate::run::nodes::Cluster;
use crate::world::{ClientWorld, Simulator};

const FIRST_CLIENT: u64 = 1 << 47;
const CLIENTS: u64 = 3;

/// Entries per list. Lists are kept short because each append rereads its list.
const ENTRIES_MOST: u64 = 40;

/// Timeouts range from this to sixteen times this. The short ones produce many unknown outcomes.
const TIMEOUT_MICROS_LEAST: u64 = 20_000;

/// The maximum pause between a client's appends.
const PAUSE_MICROS_MOST: u64 = 300_000;

/// The known outcome of an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Entry {
    UnderWay,
    Made,
    Refused,
}

#[derive(Debug, Default)]
struct Ledger {
    entries: BTreeMap<u64, Entry>,
    /// The replica sets that each list has had.
    replica_sets: BTreeMap<u64, BTreeSet<Vec<NodeId>>>,
    wrong: Vec<String>,
}

type Shared = Arc<Mutex<Ledger>>;

/// Appends until `end` and returns the violations found.
pub(super) async fn append(simulator: &Simulator, cluster: &Cluster, end: u64) -> Vec<String> {
    let ledger = Shared::default();
    let clients = (0..CLIENTS).map(|client| {
        let (simulator, ledger, cluster) = (simulator.clone(), ledger.clone(), cluster.clone());
        let rng = simulator.rng("lists").fork(&client.to_string());
        simulator.clone().spawn(async move { serve(&simulator, (client, &cluster), rng, &ledger, end).await })
    });
    for client in clients.collect::<Vec<_>>() {
        let _ = client.join().await;
    }
    std::mem::take(&mut lock(&ledger).wrong)
}

fn lock(ledger: &Shared) -> std::sync::MutexGuard<'_, Ledger> {
    ledger.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn serve(simulator: &Simulator, (number, cluster): (u64, &Cluster), mut rng: Rng, ledger: &Shared, end: u64) {
    let nodes: Vec<NodeId> = cluster.nodes().collect();
    let id = ClientId(FIRST_CLIENT + number);
    let near = nodes[number as usize % nodes.len()];
    let mut client = Client::new(simulator.client(id, Some(near)), near).in_keyspace(KEYSPACE).without_session();
    loop {
        simulator.sleep_micros(rng.below(PAUSE_MICROS_MOST)).await;
        if simulator.now_micros() >= end {
            break;
        }
        client.ask_node(*rng.pick(&nodes).unwrap_or(&near));
        let (list, entry) = lock(ledger).begin();
        let timeout = Duration::from_micros(TIMEOUT_MICROS_LEAST << rng.below(5));
        let outcome = add(&mut client, cluster, (list, entry), timeout, ledger).await;
        lock(ledger).entries.insert(entry, outcome);
    }
    simulator.end_client(id);
}

/// Reads a list, checks it, and appends an entry.
async fn add(
    client: &mut Client<ClientWorld>,
    cluster: &Cluster,
    (list, entry): (u64, u64),
    timeout: Duration,
    ledger: &Shared,
) -> Entry {
    // Outside the range that the scans cover.
    let key = Bytes::from(format!("a list {list}"));
    let before = lock(ledger).entries.clone();
    lock(ledger).replica_sets.entry(list).or_default().insert(cluster.placement().explain(&key).replicas);
    let Ok(read) = client.get(key.clone(), Level::Quorum, timeout).await.result else { return Entry::Refused };
    if let Some(document) = &read.value {
        let mut ledger = lock(ledger);
        let is_excused = ledger.may_have_lost(list, &cluster.ledger.damaged_nodes());
        let wrong = judge(document, list, &if is_excused { BTreeMap::new() } else { before }, &ledger.entries);
        // Report only the first violation; later reads would repeat it.
        if ledger.wrong.is_empty() {
            ledger.wrong.extend(wrong);
        }
    } else {
        let empty = json!({ "of": "a list", "group": -1, "entries": [] }).to_string();
        let _ = client.put_if(key.clone(), Bytes::from(empty), Condition::Absent, Level::Quorum, timeout).await;
    }
    let operations = json!([{ "op": "add", "path": "/entries/-", "value": entry }]).to_string();
    match client.patch(key, &Patch::Operations(Bytes::from(operations)), None, Level::Quorum, timeout).await.result {
        Ok(Patched::Made { .. }) => Entry::Made,
        Err(failure) if failure.unknown => Entry::UnderWay,
        Ok(_) | Err(_) => Entry::Refused,
    }
}

impl Ledger {
    /// The next entry, and the list that it belongs to.
    fn begin(&mut self) -> (u64, u64) {
        let entry = self.entries.len() as u64;
        self.entries.insert(entry, Entry::UnderWay);
        (entry / ENTRIES_MOST, entry)
    }

    /// Whether a majority of one of the list's replica sets is among the `damaged` nodes.
    fn may_have_lost(&self, list: u64, damaged: &BTreeSet<NodeId>) -> bool {
        let is_lost = |set: &Vec<NodeId>| set.iter().filter(|node| damaged.contains(node)).count() > set.len() / 2;
        self.replica_sets.get(&list).is_some_and(|sets| sets.iter().any(is_lost))
    }
}

/// Checks a list against the append outcomes known `before` the read was sent and those known `now`.
fn judge(document: &[u8], list: u64, before: &BTreeMap<u64, Entry>, now: &BTreeMap<u64, Entry>) -> Option<String> {
    let document: Value = serde_json::from_slice(document).unwrap_or_default();
    let mut times: BTreeMap<u64, usize> = BTreeMap::new();
    for entry in document["entries"].as_array()?.iter().filter_map(Value::as_u64) {
        *times.entry(entry).or_default() += 1;
    }
    let of_list = list * ENTRIES_MOST..(list + 1) * ENTRIES_MOST;
    let wrong = |entry: &u64| match (times.get(entry), now.get(entry)) {
        (Some(2..), _) => Some(format!("entry {entry} appears twice")),
        (Some(_), Some(Entry::Refused)) => Some(format!("entry {entry} was rejected, but is present")),
        (None, _) if before.get(entry) == Some(&Entry::Made) => {
            Some(format!("entry {entry} was added, but is missing"))
        }
        _ => None,
    };
    of_list.clone().find_map(|entry| wrong(&entry)).map(|wrong| format!("list {list}: {wrong}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_there_once_if_it_was_made_and_never_if_it_was_refused() {
        let known = BTreeMap::from([(0, Entry::Made), (1, Entry::UnderWay), (2, Entry::Refused)]);
        let judged = |entries: &str| judge(format!(r#"{{"entries":{entries}}}"#).as_bytes(), 0, &known, &known);
        for right in ["[0]", "[1,0]"] {
            assert_eq!(judged(right), None, "{right}");
        }
        for wrong in ["[]", "[0,0]", "[0,1,1]", "[0,2]"] {
            assert!(judged(wrong).is_some(), "{wrong}");
        }
    }

    #[test]
    fn only_damage_to_a_majority_of_its_own_replicas_excuses_a_list() {
        let nodes = |numbers: &[u16]| numbers.iter().copied().map(NodeId).collect::<Vec<_>>();
        let replica_sets = [(0, [nodes(&[1, 2, 3])].into()), (1, [nodes(&[4])].into())].into();
        let ledger = Ledger { replica_sets, ..Ledger::default() };
        let excused =
            |damaged: &[u16]| [0, 1].map(|list| ledger.may_have_lost(list, &nodes(damaged).into_iter().collect()));
        assert_eq!(
            [excused(&[1, 5]), excused(&[1, 4]), excused(&[1, 3])],
            [[false, false], [false, true], [true, false]]
        );
    }
}
