//! Cold keyspaces: written alongside the workload's keyspace, each with its own kind and replication factor.
//!
//! ```text
//!   cold0   c0.0k c1.0k c2.0k …    a few keys a second, each written once, at `quorum` or at `one`
//!   cold1   c1.0k c1.1k …          read only at the end, so neither a later write nor read repair hides a loss
//! ```
//!
//! The durability ledger follows them like the workload's keys, and a restored backup must have them.

use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::metadata::Command;
use cluster::outcome::Error;
use cluster::world::{ClientId, NodeId};
use engine::world::TaskHandle as _;

use super::nodes::{Cluster, LOOK_MICROS};
use super::workloads::values::{stored_value, value_name};
use super::workloads::{self, Read, cells, documents, outcome};
use crate::check::lost_writes::FinalValues;
use crate::history::{History, Operation, OperationKind, Outcome};
use crate::scenario::{ColdKeyspace, KeyspaceKind, Scenario};
use crate::world::{SimulatedTask, Simulator};

/// The first client id of the writers.
const FIRST_CLIENT: u64 = 1 << 46;

/// The approximate number of keys written to each keyspace, regardless of run length.
const KEYS: u64 = 30;
const VALUE_BYTES: usize = 24;

const TIMEOUT: Duration = Duration::from_secs(1);

/// How long the final reads of one key may keep failing.
const READ_MICROS: u64 = 30_000_000;

/// One cold keyspace after the run.
#[derive(Debug, Clone)]
pub(super) struct Written {
    pub(super) name: String,
    pub(super) keyspace: ColdKeyspace,
    pub(super) history: History,
    /// The keys that could be read at the end.
    pub(super) last: FinalValues,
}

fn name(index: usize) -> String {
    format!("cold{index}")
}

/// The keys of different keyspaces interleave, so that a cursor of one is wrong for another.
/// The last letter keeps a cell out of the family that has an age limit.
fn key_name(index: usize, number: u64) -> String {
    format!("c{number}.{index}k")
}

/// The position of the keyspace that a stored key belongs to, if it is a cold one.
pub(super) fn index_of(key: &[u8]) -> Option<usize> {
    let after_number = key.strip_prefix(b"c")?.split(|byte| *byte == b'.').nth(1)?;
    std::str::from_utf8(after_number.split(|byte| *byte == b'k').next()?).ok()?.parse().ok()
}

pub(super) fn create_keyspaces(plan: &Scenario) -> Vec<Command> {
    let create = |(index, ColdKeyspace { kind, replication }): (usize, ColdKeyspace)| {
        workloads::create_keyspace(plan, name(index), kind, replication.into())
    };
    plan.keyspaces.iter().copied().enumerate().map(create).collect()
}

/// One task for each cold keyspace.
pub(super) struct Writers(Vec<SimulatedTask<Written>>);

/// Writes until the workload ends.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Writers {
    let spawn = |(index, keyspace)| {
        let times = (zero, plan.workload.duration_micros);
        simulator.spawn(write_keys(simulator.clone(), cluster.clone(), (index, keyspace), times))
    };
    Writers(plan.keyspaces.iter().copied().enumerate().map(spawn).collect())
}

/// A new client at `node`. `serial` must not have been used in this keyspace.
fn client(simulator: &Simulator, node: NodeId, (index, serial): (usize, u64)) -> Requester {
    let world = simulator.client(ClientId(FIRST_CLIENT + ((index as u64) << 24) + serial), Some(node));
    Requester::new(world, node).in_keyspace(name(index)).without_session()
}

async fn write_keys(
    simulator: Simulator,
    cluster: Cluster,
    (index, keyspace): (usize, ColdKeyspace),
    (zero, duration_micros): (u64, u64),
) -> Written {
    let (mut rng, mut history) = (simulator.rng(&name(index)), History::default());
    let is_agreed = matches!(keyspace.kind, KeyspaceKind::Linearizable | KeyspaceKind::Document);
    for number in 0.. {
        simulator.sleep_micros(1 + rng.below(1 + 2 * duration_micros / KEYS)).await;
        let invoked_micros = simulator.now_micros() - zero;
        if invoked_micros >= duration_micros {
            break;
        }
        let node = *rng.pick(&cluster.nodes().collect::<Vec<_>>()).expect("a cluster has nodes");
        let level = if is_agreed || rng.chance(2, 3) { Level::Quorum } else { Level::ONE };
        let (mut client, key) = (client(&simulator, node, (index, number)), key_name(index, number));
        let (stored_key, value) = match keyspace.kind {
            KeyspaceKind::Wide => (cells::address(key.clone().into()).key(), stored_value(number, VALUE_BYTES, true)),
            KeyspaceKind::Document => (key.clone().into(), documents::document(0, number, VALUE_BYTES)),
            KeyspaceKind::Siblings => (key.clone().into(), value_name(number).into()),
            _ => (key.clone().into(), stored_value(number, VALUE_BYTES, true)),
        };
        let result = client.put(stored_key, value, Some(level), TIMEOUT).await.result;
        history.operations.push(Operation {
            id: number as u32,
            session: number as u32,
            coordinator: node.to_string(),
            key,
            kind: OperationKind::Write,
            written: Some(value_name(number)),
            consistency: level.to_string(),
            invoked_micros,
            completed_micros: Some(simulator.now_micros() - zero),
            outcome: result.map_or_else(outcome, |_| Outcome::acknowledged()),
        });
    }
    Written { name: name(index), keyspace, history, last: FinalValues::new() }
}

impl Writers {
    /// Waits for the last writes, then reads every acknowledged key if the cluster has quiesced. Also returns the first read failure.
    pub(super) async fn finish(
        self,
        simulator: &Simulator,
        cluster: &Cluster,
        is_at_rest: bool,
    ) -> (Vec<Written>, Option<String>) {
        let (mut all, mut unreadable) = (Vec::new(), None);
        for (index, task) in self.0.into_iter().enumerate() {
            let mut written = task.join().await.expect("writers are not cancelled");
            if let Some(node) = cluster.nodes().find(|node| is_at_rest && cluster.member(*node).serving().is_some()) {
                let mut client = client(simulator, node, (index, written.history.operations.len() as u64));
                let (last, failure) = written.read_back(simulator, &mut client).await;
                (written.last, unreadable) = (last, unreadable.or(failure));
            }
            all.push(written);
        }
        (all, unreadable)
    }
}

impl Written {
    pub(super) fn acknowledged(&self) -> impl Iterator<Item = &Operation> {
        self.history.operations.iter().filter(|write| write.outcome.is_ok())
    }

    /// Reads the acknowledged keys at `all` through a client of this keyspace, up to the first that keeps failing.
    pub(super) async fn read_back(
        &self,
        simulator: &Simulator,
        client: &mut Requester,
    ) -> (FinalValues, Option<String>) {
        let mut values = FinalValues::new();
        for Operation { key, .. } in self.acknowledged() {
            let deadline = simulator.now_micros() + READ_MICROS;
            let value = loop {
                match self.read(simulator, client, key).await {
                    Ok(value) => break value,
                    Err(_) if simulator.now_micros() < deadline => simulator.sleep_micros(50 * LOOK_MICROS).await,
                    Err(failure) => return (values, Some(format!("{key} cannot be read: {}", failure.to_reason()))),
                }
            };
            values.insert(key.clone(), value);
        }
        (values, None)
    }

    async fn read(&self, simulator: &Simulator, client: &mut Requester, key: &str) -> Result<Option<String>, Error> {
        let now_micros = &|| simulator.now_micros();
        let read = Read { key, way: 0, level: Level::All, timeout: TIMEOUT, now_micros };
        workloads::operations_in(self.keyspace.kind).read(client, read).await
    }
}
