//! The checks of a run under load, on a small system with and without flow control, and what the database does on slow links.
//! The small system stands for a user's own.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use parking_lot::Mutex;
use reports::facts::{Held, Verdict};
use stormglass_harness::load::LoadCheck;
use stormglass_harness::{Error, Host, Model, NodeId, Operation, Reply, Request, Simulation, System, Workload};

use super::{row, scenario};

const POLL: Duration = Duration::from_millis(20);

/// A request sends a kilobyte to both other nodes, and needs one acknowledgement.
///
/// A careless node admits every request, resends until it is acknowledged, and also waits for each peer that seems alive.
#[derive(Default)]
struct Relay<const IS_CAREFUL: bool>;

struct Node {
    host: Host,
    requests: AtomicU64,
    /// The peers that have acknowledged each open request.
    open: Mutex<BTreeMap<u64, Vec<NodeId>>>,
    last_heard: Mutex<BTreeMap<NodeId, engine::world::Instant>>,
}

impl<const IS_CAREFUL: bool> System for Relay<IS_CAREFUL> {
    type Node = Arc<Node>;

    async fn start(&self, host: Host) -> Result<Arc<Node>, Error> {
        let node = Arc::new(Node {
            host: host.clone(),
            requests: 0.into(),
            open: Mutex::default(),
            last_heard: Mutex::default(),
        });
        host.spawn(node.clone().receive());
        Ok(node)
    }
}

impl Node {
    async fn receive(self: Arc<Self>) {
        loop {
            let (from, frame) = self.host.recv().await;
            self.last_heard.lock().insert(from, self.host.now());
            let number: [u8; 8] = frame[..8].try_into().unwrap();
            if frame.len() > number.len() {
                self.host.send(from, number.to_vec());
            } else if let Some(peers) = self.open.lock().get_mut(&u64::from_le_bytes(number)) {
                peers.push(from);
            }
        }
    }

    fn is_complete(&self, number: u64, is_careful: bool) -> bool {
        let peers = &self.open.lock()[&number];
        let is_settled =
            |(peer, at): (&NodeId, &_)| peers.contains(peer) || self.host.now().saturating_since(*at) > 50 * POLL;
        !peers.is_empty() && (is_careful || self.last_heard.lock().iter().all(is_settled))
    }

    async fn relay(self: Arc<Self>, is_careful: bool) {
        let number = self.requests.fetch_add(1, Relaxed);
        self.open.lock().insert(number, Vec::new());
        let _buffer = std::hint::black_box(vec![0_u8; 16 << 10]);
        for polls in (0..).take_while(|_| !self.is_complete(number, is_careful)) {
            if polls % if is_careful { 100 } else { 15 } == 0 {
                for peer in self.host.nodes().iter().filter(|node| **node != self.host.id()) {
                    self.host.send(*peer, number.to_le_bytes().repeat(125));
                }
            }
            self.host.sleep(POLL).await;
        }
        self.open.lock().remove(&number);
    }
}

#[derive(Default)]
struct Values(Mutex<BTreeMap<u64, u64>>);

impl<const IS_CAREFUL: bool> Workload<Relay<IS_CAREFUL>> for Values {
    const MODEL: Model = Model::Register;

    async fn invoke(&self, node: &Arc<Node>, operation: Operation) -> Result<Reply, Error> {
        if IS_CAREFUL && node.open.lock().len() >= 8 {
            return Err(Error::not_applied("overloaded"));
        }
        let reply = if let Request::Write(value) = operation.request {
            self.0.lock().insert(operation.key, value);
            Reply::Done
        } else {
            Reply::Value(self.0.lock().get(&operation.key).copied())
        };
        engine::world::TaskHandle::join(node.host.spawn(node.clone().relay(IS_CAREFUL))).await.unwrap();
        Ok(reply)
    }
}

fn held<const IS_CAREFUL: bool>(lines: &str, key: &str) -> (Held, String) {
    let text = format!("workload: {{ duration: 8s, rate: 40/s, keys: 200, timeout: 1s }}\n{lines}");
    let scenario = Simulation::<Relay<IS_CAREFUL>, Values>::parse(&text).unwrap();
    let run = Simulation::<Relay<IS_CAREFUL>, Values>::run(&scenario);
    let found = row(run.facts(), key);
    (found.held, format!("{found:?}"))
}

#[test]
fn each_load_check_fails_a_careless_system_and_passes_a_careful_one() {
    let spike = "machines: { link: 100kB/s, memory: 1MB }\nload: { spikes: [{ during: 1s..4s, rate: 260/s }] }";
    let slow = "faults: [{ at: 1s, slow_link: { from: [n3], to: [n1, n2], latency: 800ms } }]";
    let cases: [_; LoadCheck::KEYS.len()] =
        [(spike, "1s"), (slow, "2s"), (spike, "true"), (spike, "0s"), (spike, "true")];
    let mut wrong = Vec::new();
    for (key, (trouble, value)) in LoadCheck::KEYS.into_iter().zip(cases) {
        let lines = format!("{trouble}\nexpect: {{ {key}: {value} }}");
        let (careful, of_careful) = held::<true>(&lines, key);
        let (careless, of_careless) = held::<false>(&lines, key);
        if (careful, careless) != (Held::Yes, Held::No) {
            wrong.push(format!("{of_careful}, and without care {of_careless}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn counter(lines: &str, name: &str) -> u64 {
    let facts =
        scenario(&format!("{lines}\noperator: {{ backups: false }}\nexpect: {{ linearizable: true }}")).run(1).facts;
    assert_eq!(facts.verdict, Verdict::Holds, "{:?}", facts.expectations);
    facts.counters.iter().find(|counter| counter.name == name).unwrap().value
}

#[test]
fn only_a_node_that_is_slower_than_the_others_loses_its_roles() {
    let found = |fault| {
        let lines = "workload: { duration: 8s, rate: 20/s, target: registers }";
        counter(&format!("{lines}\nfaults: [{{ at: 1s, {fault} }}]"), "slow nodes found")
    };
    assert_eq!(found("network: { latency: 120ms }"), 0);
    assert_ne!(found("slow_link: { from: [n3], to: [n1, n2], latency: 240ms }"), 0);
}

#[test]
fn a_value_is_not_resent_while_it_crosses_a_slow_link() {
    let lines = "
cluster: { timeout: 20s }
machines: { link: 100kB/s }
workload: { duration: 10s, rate: 1/s, timeout: 30s, target: registers, mix: { write: 100 }, value_bytes: 50kB }";
    assert_ne!(counter(lines, "inquiries"), 0);
    assert_eq!(counter(lines, "requests resent"), 0);
}
