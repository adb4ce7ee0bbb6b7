//! Measures how traffic and rebalance time grow with the number of nodes, in simulated clusters with default settings.
//!
//! Run with `cargo bench -p sim --bench scale`, optionally followed by `--` and cluster sizes. All figures but the CPU time are
//! deterministic. Each node holds the same amount of data, and only messages between nodes are counted.
#![allow(clippy::unwrap_used, reason = "a benchmark panics on any error")]

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::config::NodeConfig;
use cluster::coordinator::Level;
use cluster::metadata::{Balance, Command, Request};
use cluster::node::Node;
use cluster::ring::Placement;
use cluster::world::{ClientId, NodeId};
use engine::world::TaskHandle;
use parking_lot::Mutex;
use sim::world::{NodeSettings, SimulatedNode, Simulator, run_sealed, thread_cpu_micros};

const PARTITIONS: u32 = 1_024;
const KEYS_PER_NODE: u64 = 1_000;
const SECOND: u64 = 1_000_000;

/// Two passes of anti-entropy.
const IDLE_MICROS: u64 = 120 * SECOND;
const TIMEOUT: Duration = Duration::from_secs(10);

struct Cluster {
    simulator: Simulator,
    size: u16,
    machines: BTreeMap<NodeId, SimulatedNode>,
    serving: Arc<Mutex<BTreeMap<NodeId, Node>>>,
    clients: u64,
}

/// What happened during one phase.
struct Phase {
    seconds: f64,
    cpu_seconds: f64,
    by_kind: BTreeMap<&'static str, u64>,
    by_sender: BTreeMap<u16, u64>,
}

fn address(node: NodeId) -> String {
    format!("{node}:7101")
}

impl Cluster {
    /// Starts a founding member, or a node that waits to be added.
    fn start(&mut self, node: NodeId) {
        let is_founder = node.0 <= self.size;
        let members: String =
            (1..=self.size).map(NodeId).map(|node| format!("  {node}: {}\n", address(node))).collect();
        let text = match is_founder {
            true => format!("node: {node}\ndata: /data\npartitions: {PARTITIONS}\nnodes:\n{members}"),
            false => format!("node: {node}\ndata: /data\nlisten: {}\n", address(node)),
        };
        let config = NodeConfig::parse(Path::new("/node.yaml"), &text).unwrap();
        let (machine, serving) = (self.simulator.node(node, NodeSettings::default()), self.serving.clone());
        drop(machine.start(move |world| async move {
            let started = match is_founder {
                true => Node::start_as_configured(world, config, None).await.unwrap(),
                false => Node::start_in_group(world, config, None).await.unwrap(),
            };
            serving.lock().insert(node, started.clone());
            started.serve().await;
        }));
        self.machines.insert(node, machine);
    }

    fn client(&mut self, node: NodeId) -> Requester {
        self.clients += 1;
        Requester::new(self.simulator.client(ClientId(self.clients), Some(node)), node).without_session()
    }

    async fn command(&mut self, command: Command) {
        self.client(NodeId(1)).administer(Request::Change(command), TIMEOUT).await.unwrap();
    }

    /// Waits until every running node has a placement that is at rest and satisfies `holds`.
    async fn until(&self, holds: impl Fn(&Placement) -> bool) {
        let is_there = |node: &Node| {
            let placement = node.group().placement();
            placement.epoch() > 0 && !placement.is_moving() && holds(&placement)
        };
        let are_there =
            |serving: &BTreeMap<_, _>| serving.len() == self.machines.len() && serving.values().all(is_there);
        while !are_there(&self.serving.lock()) {
            self.simulator.sleep_micros(SECOND / 20).await;
        }
    }

    /// Writes or reads every key once, with one client at each node.
    async fn load(&mut self, is_write: bool) {
        let mut clients = Vec::new();
        for node in (1..=self.size).map(NodeId) {
            let mut client = self.client(node);
            clients.push(self.simulator.spawn(async move {
                for key in (0..KEYS_PER_NODE).map(|number| Bytes::from(format!("{node}/{number}"))) {
                    if is_write {
                        client.put(key, Bytes::from(vec![7; 100]), Some(Level::Quorum), TIMEOUT).await.result.unwrap();
                    } else {
                        assert!(client.read(key, Some(Level::Quorum), TIMEOUT).await.result.unwrap().value().is_some());
                    }
                }
            }));
        }
        for client in clients {
            client.join().await.unwrap();
        }
    }

    async fn measure(&mut self, name: &str, work: impl AsyncFnOnce(&mut Self)) -> Phase {
        let simulator = self.simulator.clone();
        simulator.keep_messages(usize::MAX);
        let (began, cpu_before) = (simulator.now_micros(), thread_cpu_micros());
        work(self).await;
        let seconds = (simulator.now_micros() - began) as f64 / 1e6;
        let cpu_seconds = (thread_cpu_micros() - cpu_before) as f64 / 1e6;
        let mut phase = Phase { seconds, cpu_seconds, by_kind: BTreeMap::new(), by_sender: BTreeMap::new() };
        for message in simulator.take_messages().messages {
            *phase.by_kind.entry(message.what).or_default() += 1;
            *phase.by_sender.entry(message.from).or_default() += 1;
        }
        phase.print(self.size, name);
        phase
    }
}

impl Phase {
    fn messages(&self) -> f64 {
        self.by_kind.values().sum::<u64>() as f64
    }

    fn print(&self, size: u16, name: &str) {
        let Self { seconds, cpu_seconds, .. } = self;
        let (messages, busiest) = (self.messages(), self.by_sender.values().max().copied().unwrap_or(0) as f64);
        let (mean, busiest) = (messages / f64::from(size) / seconds, busiest / seconds);
        println!("{size:>5} {name:<14}{seconds:>9.1}{cpu_seconds:>8.1}{messages:>10}{mean:>14.1}{busiest:>14.1}");
        for (kind, count) in self.by_kind.iter().filter(|(_, count)| **count as f64 >= messages / 20.0) {
            println!("{:8}{kind:<29}{count:>10}", "");
        }
    }
}

async fn measure(simulator: Simulator, size: u16) {
    simulator.limit_time(3_600 * SECOND);
    let mut cluster = Cluster { simulator, size, machines: BTreeMap::new(), serving: Arc::default(), clients: 0 };
    (1..=size).for_each(|node| cluster.start(NodeId(node)));
    cluster.measure("bootstrap", async |cluster| cluster.until(|_| true).await).await;
    cluster.simulator.sleep_micros(10 * SECOND).await;
    for (name, is_write) in [("quorum puts", true), ("quorum gets", false)] {
        let phase = cluster.measure(name, async |cluster| cluster.load(is_write).await).await;
        println!(
            "{:8}{:<29}{:>10.2}",
            "",
            "per operation",
            phase.messages() / (KEYS_PER_NODE * u64::from(size)) as f64
        );
    }
    let idle = async |cluster: &mut Cluster| cluster.simulator.sleep_micros(IDLE_MICROS).await;
    cluster.measure("idle", idle).await;
    let (node, share) = (NodeId(size + 1), PARTITIONS as usize / usize::from(size + 1));
    cluster.start(node);
    let join = async |cluster: &mut Cluster| {
        cluster.command(Command::AddNode { node, address: address(node) }).await;
        cluster.command(Command::Balance(Balance { evenly: true, is_paused: false })).await;
        cluster.until(|placement| placement.owned_by(node).count() >= share).await;
    };
    cluster.measure("a node joins", join).await;
    cluster.simulator.sleep_micros(10 * SECOND).await;
    let drain = async |cluster: &mut Cluster| {
        cluster.command(Command::DrainNode { node: NodeId(2) }).await;
        cluster.until(|placement| placement.held_by(NodeId(2)).count() == 0).await;
    };
    cluster.measure("one is drained", drain).await;
    cluster.machines[&node].kill();
    cluster.measure("idle, one down", idle).await;
    // No key was lost on the way.
    cluster.load(false).await;
}

fn main() {
    let given = std::env::args().skip(1).filter(|argument| argument != "--bench");
    let sizes: Vec<u16> = given.map(|size| size.parse().expect("a number of nodes")).collect();
    println!("nodes phase           seconds   CPU s  messages  per node, /s   busiest, /s");
    for size in if sizes.is_empty() { vec![10, 30, 100] } else { sizes } {
        run_sealed(1, move |simulator| measure(simulator, size));
    }
}
