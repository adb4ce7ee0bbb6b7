//! A cluster with fixed latencies and unlimited machines, and the cost of some work on it.
//! What the cluster costs while it is idle for as long is subtracted.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use cluster::cells::{Family, Layout};
use cluster::client::requester::Requester;
use cluster::config::NodeConfig;
use cluster::documents::IndexDefinition;
use cluster::metadata::{CLUSTER_VERSION, Conflict, Keyspace, Kind};
use cluster::metadata::{Command, Request};
use cluster::node::Node;
use stormglass_client::Client;
use stormglass_runtime::{
    ClientWorld, DiskSettings, Latency, LinkSettings, NodeSettings, NodeWorld, Resources, SimulatedNode, Simulator,
};
use stormglass_world::{ClientId, NodeId, TaskHandle, Tasks, World};

pub(super) const SECOND_MICROS: u64 = 1_000_000;
const TIMEOUT: Duration = Duration::from_secs(10);

/// A sync is so much shorter than a round trip that a request's latency shows its serial rounds.
pub(super) const ROUND_TRIP_MICROS: u64 = 2_000;
const SYNC_MICROS: u64 = 50;

/// Time for what a request leaves behind, such as publishing its change.
const SETTLING_MICROS: u64 = SECOND_MICROS / 2;

/// The counts that a cost has, in its order.
pub(super) const COUNTS: [&str; 6] = ["messages", "sent", "written", "syncs", "allocations", "clocks"];

pub(super) type Cost = [f64; COUNTS.len()];

pub(super) struct Cluster {
    pub(super) simulator: Simulator,
    machines: Vec<SimulatedNode>,
    pub(super) first_node: Node,
    world: ClientWorld,
    pub(super) client: Client,
    operator: Requester,
}

impl Cluster {
    pub(super) async fn start(simulator: Simulator, nodes: u16, partitions: u32) -> Self {
        simulator.count_allocations();
        simulator.network().set_default_link(LinkSettings::reliable(Latency::fixed(ROUND_TRIP_MICROS / 2)));
        let addresses: Vec<String> = (1..=nodes).map(|number| format!("n{number}: \"n{number}:7101\"")).collect();
        let mut machines = Vec::new();
        let first_node = Arc::new(OnceLock::new());
        for number in 1..=nodes {
            let text = format!(
                "node: n{number}\ndata: /data\npartitions: {partitions}\nnodes: {{ {} }}\n",
                addresses.join(", ")
            );
            let config = NodeConfig::parse(Path::new("/node.yaml"), &text).unwrap();
            let disk = DiskSettings { sync: Latency::fixed(SYNC_MICROS), ..DiskSettings::default() };
            let machine = simulator.node(NodeId(number), NodeSettings { disk, ..NodeSettings::default() });
            machine.set_resources(Resources::default());
            let first_node = first_node.clone();
            machine.start(async move |world: NodeWorld| {
                let node = Node::start_at_version(world, config, BTreeMap::new(), CLUSTER_VERSION).await.unwrap();
                if number == 1 {
                    first_node.get_or_init(|| node.clone());
                }
                node.serve().await;
            });
            machines.push(machine);
        }
        simulator.sleep_micros(5 * SECOND_MICROS).await;
        let operator = Requester::new(simulator.client(ClientId(1), None), NodeId(1));
        let world = simulator.client(ClientId(2), None);
        let client = Client::builder().timeout(TIMEOUT).in_world(world.clone(), NodeId(1), &[]);
        Self { simulator, machines, first_node: first_node.get().unwrap().clone(), world, client, operator }
    }

    async fn change(&mut self, command: Command) {
        self.operator.administer(Request::Change(command), TIMEOUT).await.unwrap();
    }

    pub(super) async fn create(&mut self, name: &str, conflict: Conflict) {
        let keyspace = Keyspace { replication: 3, conflict, ..Keyspace::default() };
        self.change(Command::CreateKeyspace { name: name.into(), keyspace }).await;
    }

    /// With the index `by-n`.
    pub(super) async fn create_documents(&mut self, name: &str) {
        let keyspace = Keyspace { replication: 3, conflict: Conflict::Linearizable, ..Keyspace::default() };
        self.change(Command::CreateKeyspaceOfKind { name: name.into(), keyspace, kind: Kind::Document }).await;
        let on = IndexDefinition::new(&["n"], false, false).unwrap();
        self.change(Command::CreateIndex { keyspace: name.into(), name: "by-n".into(), on }).await;
    }

    /// With the family `f`.
    pub(super) async fn create_wide(&mut self, name: &str, family: Family) {
        let keyspace = Keyspace { replication: 3, ..Keyspace::default() };
        let layout = Layout { families: BTreeMap::from([("f".into(), family)]), splits: Vec::new() };
        self.change(Command::CreateKeyspaceOfKind { name: name.into(), keyspace, kind: Kind::Wide(layout) }).await;
    }

    pub(super) async fn create_with_feed(&mut self, name: &str) {
        self.create(name, Conflict::Linearizable).await;
        self.change(Command::SetFeed { keyspace: name.into(), retention_micros: Some(86_400 * SECOND_MICROS) }).await;
    }

    /// Repairs what the first node leads.
    pub(super) async fn repair(&mut self) {
        let begun = self.operator.repair(true, TIMEOUT).await.unwrap().begun;
        loop {
            self.simulator.sleep_micros(SECOND_MICROS).await;
            if self.operator.repair(false, TIMEOUT).await.unwrap().ended >= begun {
                return;
            }
        }
    }

    pub(super) fn spawn<F: Future<Output = ()> + Send + 'static>(&self, work: F) -> impl TaskHandle<()> + use<F> {
        self.world.tasks().spawn("client", work)
    }

    /// Runs the requests with the numbers below `count`, from this many clients.
    pub(super) async fn run<F>(&self, clients: u64, count: u64, request: impl Fn(Client, u64) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let mut tasks = Vec::new();
        for first in 0..clients {
            let numbers = (first..count).step_by(clients as usize);
            let requests: Vec<F> = numbers.map(|number| request(self.client.clone(), number)).collect();
            tasks.push(self.spawn(async move {
                for request in requests {
                    request.await;
                }
            }));
        }
        for task in tasks {
            task.join().await.unwrap();
        }
    }

    /// Everything that the nodes have used so far.
    pub(super) fn used(&self) -> Cost {
        let mut total = Cost::default();
        for meters in self.machines.iter().map(SimulatedNode::meters) {
            let sent = meters.bytes_sent.values().sum();
            let counts =
                [meters.messages, sent, meters.bytes_written, meters.syncs, meters.allocations, meters.clock_reads];
            total.iter_mut().zip(counts).for_each(|(total, count)| *total += count as f64);
        }
        total
    }

    pub(super) fn used_since(&self, before: Cost) -> Cost {
        let now = self.used();
        std::array::from_fn(|count| now[count] - before[count])
    }

    /// The cost of each of `count` requests, and the time that they take together.
    pub(super) async fn measure(&self, count: u64, requests: impl Future<Output = ()>) -> (Cost, u64) {
        self.simulator.sleep_micros(SETTLING_MICROS).await;
        let before = self.used();
        let began = self.simulator.now_micros();
        requests.await;
        let took_micros = self.simulator.now_micros() - began;
        self.simulator.sleep_micros(SETTLING_MICROS).await;
        let busy = self.used_since(before);
        let before = self.used();
        self.simulator.sleep_micros(took_micros + SETTLING_MICROS).await;
        let idle = self.used_since(before);
        (std::array::from_fn(|place| (busy[place] - idle[place]).max(0.0) / count as f64), took_micros)
    }
}
