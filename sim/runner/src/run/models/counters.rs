//! Four concurrent clients change the same few documents, two through nodes of their own choice and two through a pool.
//!
//! ```text
//!   { "c0": 7, "c1": 4, "m1": 12, "turn": 1 }     c: a client's increments     m: its last patch that found the turn as it expected
//! ```
//!
//! Each client has fields of its own, so it knows what they may hold, whatever the others do. A write that is applied twice, or after it
//! was reported as not applied, shows in the next document that its client sees.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use bytes::Bytes;
use cluster::client::{Client, Patched};
use cluster::coordinator::Failure;
use cluster::documents::Patch;
use cluster::outcome::ErrorCode;
use cluster::world::{ClientId, NodeId};
use engine::world::Rng;
use serde_json::{Value, json};

use super::session::{FIRST_CLIENT, LEVEL, Session, TIMEOUT};
use crate::scenario::{DataModel, Scenario};
use crate::world::ClientWorld;

const CLIENTS: usize = 4;

pub(super) struct Counters {
    rng: Rng,
    keys: u64,
    /// Whether nothing in the plan can make an outcome unknown before its deadline.
    is_calm: bool,
    /// Created at the first step.
    counters: Option<[Counter; CLIENTS]>,
}

struct Counter {
    number: usize,
    client: Client<ClientWorld>,
    rng: Rng,
    /// For each key.
    expected: Vec<Expected>,
    last_mark: u64,
    /// What was compared since the last step.
    results: Vec<(String, Result<(), String>)>,
    /// Failures with an unknown outcome that came before their deadline.
    in_doubt: Vec<Failure>,
}

/// What one client's fields of one document may hold.
#[derive(Debug, Clone)]
struct Expected {
    count: RangeInclusive<u64>,
    /// The mark that was last acknowledged or seen; 0 for none.
    mark: u64,
    /// Marks with an unknown outcome, which may still be written.
    open_marks: BTreeSet<u64>,
    turn: u64,
}

impl Counters {
    pub(super) fn draw(mut rng: Rng, plan: &Scenario) -> Self {
        let is_calm =
            plan.faults.is_empty() && plan.keeps_true_time() && !plan.cluster.buggify && plan.version.is_none();
        Self { keys: 1 + rng.below(3), rng, is_calm, counters: None }
    }

    fn connect(&self, session: &Session) -> [Counter; CLIENTS] {
        let world = |number: usize| {
            let id = ClientId(FIRST_CLIENT + ((DataModel::Counters as u64) << 16) + (1 << 15) + number as u64);
            session.simulator.client(id, Some(session.node))
        };
        let pool = session.pool(world(CLIENTS));
        std::array::from_fn(|number| {
            let client = if number % 2 == 0 { Client::new(world(number), session.node) } else { pool.client() };
            let expected = Expected { count: 0..=0, mark: 0, open_marks: BTreeSet::new(), turn: 0 };
            Counter {
                number,
                client: client.in_keyspace(&session.keyspace),
                rng: self.rng.fork(&format!("counter {number}")),
                expected: vec![expected; self.keys as usize],
                last_mark: 0,
                results: Vec::new(),
                in_doubt: Vec::new(),
            }
        })
    }

    pub(super) async fn step(&mut self, session: &mut Session) {
        let mut counters = self.counters.take().unwrap_or_else(|| self.connect(session));
        let nodes: Vec<NodeId> = session.cluster.nodes().collect();
        let [first, second, third, fourth] = &mut counters;
        tokio::join!(biased; first.burst(&nodes), second.burst(&nodes), third.burst(&nodes), fourth.burst(&nodes));
        for counter in &mut counters {
            counter.results.drain(..).for_each(|(what, result)| session.compared(what, result));
            for failure in counter.in_doubt.drain(..).filter(|_| self.is_calm) {
                session.wrong(format_args!("a write is in doubt without a fault or a timeout: {}", failure.reason));
            }
        }
        self.counters = Some(counters);
    }

    pub(super) async fn finish(&mut self, session: &mut Session) {
        let Some(mut counters) = self.counters.take() else { return };
        for key in 0..self.keys as usize {
            let read = async |session: &mut Session| {
                let document = session.client().get(key_name(key), LEVEL, TIMEOUT).await.result?.value;
                for counter in &mut counters {
                    counter.compare(key, "the final read", document.as_deref());
                    counter.results.drain(..).for_each(|(what, result)| session.compared(what, result));
                }
                Ok(())
            };
            session.insist(read).await;
        }
    }
}

fn key_name(key: usize) -> Bytes {
    format!("counter-{key}").into()
}

impl Counter {
    async fn burst(&mut self, nodes: &[NodeId]) {
        for _ in 0..self.rng.below(3) {
            let key = self.rng.below(self.expected.len() as u64) as usize;
            self.client.ask_node(*self.rng.pick(nodes).expect("a cluster has a node"));
            match self.rng.below(8) {
                0 => self.read(key).await,
                1..=3 => self.take_turn(key).await,
                _ => self.increment(key).await,
            }
        }
    }

    async fn read(&mut self, key: usize) {
        if let Ok(read) = self.client.get(key_name(key), LEVEL, TIMEOUT).await.result {
            self.compare(key, "a read", read.value.as_deref());
        }
    }

    async fn increment(&mut self, key: usize) {
        let path = format!("c{}", self.number);
        let result = self.client.increment(key_name(key), (&path, 1), None, LEVEL, TIMEOUT).await.result;
        let count = &mut self.expected[key].count;
        match result {
            Ok(Patched::Made { document, .. }) => {
                *count = count.start() + 1..=count.end() + 1;
                self.compare(key, "an increment", Some(&document));
            }
            Ok(other) => self.results.push(("an increment".to_string(), Err(format!("was declined: {other:?}")))),
            Err(failure) => {
                *count = *count.start()..=count.end() + u64::from(failure.unknown);
                self.note(failure);
            }
        }
    }

    /// A patch whose condition keeps changing, so that a late copy of a declined one may find it true.
    async fn take_turn(&mut self, key: usize) {
        self.last_mark += 1;
        let turn = self.expected[key].turn;
        let test = json!({ "op": "test", "path": "/turn", "value": turn });
        let pass = json!({ "op": "add", "path": "/turn", "value": 1 - turn });
        let mark = json!({ "op": "add", "path": format!("/m{}", self.number), "value": self.last_mark });
        let operations = if self.rng.chance(1, 4) { json!([pass, mark]) } else { json!([test, pass, mark]) };
        let patch = Patch::Operations(operations.to_string().into());
        match self.client.patch(key_name(key), &patch, None, LEVEL, TIMEOUT).await.result {
            Ok(Patched::Made { document, .. }) => {
                self.expected[key].mark = self.last_mark;
                self.compare(key, "a patch", Some(&document));
            }
            Ok(_) => self.expected[key].turn = 1 - turn,
            Err(failure) => {
                self.expected[key].open_marks.extend(failure.unknown.then_some(self.last_mark));
                self.note(failure);
            }
        }
    }

    fn note(&mut self, failure: Failure) {
        if failure.unknown && failure.code() != ErrorCode::Timeout {
            self.in_doubt.push(failure);
        }
    }

    fn compare(&mut self, key: usize, what: &str, document: Option<&[u8]>) {
        let document: Value = document.and_then(|bytes| serde_json::from_slice(bytes).ok()).unwrap_or_default();
        let field = |name: String| document[name].as_u64().unwrap_or(0);
        let (count, mark) = (field(format!("c{}", self.number)), field(format!("m{}", self.number)));
        let expected = &mut self.expected[key];
        let result = if !expected.count.contains(&count) {
            Err(format!("returned {document}, but client {} has counted to {:?}", self.number, expected.count))
        } else if mark != expected.mark && !expected.open_marks.remove(&mark) {
            Err(format!("returned {document}, but the last patch of client {} was {}", self.number, expected.mark))
        } else {
            (expected.count, expected.mark) = (count..=*expected.count.end(), mark);
            expected.turn = field("turn".to_string()).min(1);
            Ok(())
        };
        self.results.push((format!("{what} of counter-{key}"), result));
    }
}
