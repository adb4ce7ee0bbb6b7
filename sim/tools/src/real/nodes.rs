//! The nodes of a real-process run: one process each, on loopback, reached only through the proxy.
//!
//! ```text
//!   folder/n1.yaml, n1.log, data-n1            n1 listens on its own port
//!   clients, n2, n3 ─▶ n1's proxy port ─▶ n1   the cluster is bootstrapped with the proxy ports as member addresses
//! ```
//!
//! Dropping `Nodes` kills every process.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::launcher::{self, NodeProcess, Signal};
use cluster::metadata::{Answer, Founding, GroupStatus, Member, Request};
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use cluster::world::{ClientId, NodeId};
use engine::world::World as _;
use engine::world::real::RealWorld;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, sleep};

use super::Failure;
use super::links::Links;
use crate::run::workloads;
use crate::scenario::{Compaction, Durability, Scenario};

/// Startup timeout for a new cluster.
const START: Duration = Duration::from_secs(30);

/// Timeout for one request from the test harness.
pub(super) const ANSWER: Duration = Duration::from_secs(2);

/// The test harness's polling interval.
pub(super) const LOOK: Duration = Duration::from_millis(20);

/// The first client id used by the test harness, above those of workload sessions.
const FIRST_OPERATOR: u64 = 1 << 40;

/// The processes of a cluster.
pub(super) struct Nodes {
    program: PathBuf,
    folder: PathBuf,
    world: RealWorld,
    /// The proxy address of each node.
    doors: BTreeMap<NodeId, String>,
    state: Mutex<State>,
    operators: AtomicU64,
}

#[derive(Default)]
struct State {
    running: BTreeMap<NodeId, NodeProcess>,
    /// Nodes that a fault has stopped and will restart.
    away: BTreeSet<NodeId>,
    /// Whether the run has ended, so that no process may start.
    is_over: bool,
}

impl Nodes {
    /// Starts the plan's nodes in `folder` and bootstraps the cluster.
    pub(super) async fn start(program: &Path, folder: &Path, plan: &Scenario, links: &Links) -> Result<Self, Failure> {
        let addresses = launcher::free_addresses(plan.cluster.node_count.into()).map_err(Failure::environment)?;
        let mut doors = BTreeMap::new();
        for (node, address) in plan.cluster.nodes().zip(addresses) {
            let address = address.to_string();
            fs::write(folder.join(format!("{node}.yaml")), configuration(plan, node, &address))
                .map_err(Failure::environment)?;
            let door = links.proxy().open(node, address).await.map_err(Failure::environment)?;
            doors.insert(node, door.to_string());
        }
        let nodes = Self {
            program: program.to_path_buf(),
            folder: folder.to_path_buf(),
            world: RealWorld::new(),
            doors,
            state: Mutex::default(),
            operators: AtomicU64::new(FIRST_OPERATOR),
        };
        for node in plan.cluster.nodes() {
            nodes
                .begin(node)
                .map_err(|error| Failure::Environment(format!("cannot run {}: {error}", nodes.program.display())))?;
        }
        let deadline = Instant::now() + START;
        nodes.found(plan, deadline).await?;
        nodes.create_keyspace(plan, deadline).await?;
        Ok(nodes)
    }

    /// All of them, in order.
    pub(super) fn all(&self) -> impl Iterator<Item = NodeId> {
        self.doors.keys().copied()
    }

    /// A client with this id that can connect to every node.
    pub(super) fn client(&self, identity: ClientId, node: NodeId) -> (Requester, RealClusterWorld) {
        let settings = TcpSettings::new(0, self.world.rng("reconnect").fork(&identity.0.to_string()));
        let network = TcpNetwork::client(identity, self.doors.clone(), settings);
        let world = RealClusterWorld::new(self.world.clone(), network);
        (Requester::new(world.clone(), node), world)
    }

    /// A client for the test harness.
    pub(super) fn operator(&self, node: NodeId) -> Requester {
        self.client(ClientId(self.operators.fetch_add(1, Ordering::Relaxed)), node).0
    }

    /// A node's view of the metadata group.
    pub(super) async fn status(&self, node: NodeId) -> Option<GroupStatus> {
        match self.operator(node).administer(Request::Status, ANSWER).await {
            Ok(Answer::Status(status)) => Some(*status),
            _ => None,
        }
    }

    /// The node that claims metadata leadership with the highest term.
    pub(super) async fn leader(&self) -> Option<NodeId> {
        let mut leaders = BTreeMap::new();
        for node in self.all().filter(|node| self.is_running(*node)) {
            if let Some(status) = self.status(node).await.filter(|status| status.role == "leader") {
                leaders.insert(status.term, node);
            }
        }
        leaders.pop_last().map(|(_, node)| node)
    }

    /// Retries a metadata request through each running node until it succeeds. Returns false on rejection or timeout.
    pub(super) async fn operate(&self, request: &Request, deadline: Instant) -> bool {
        loop {
            for node in self.all().filter(|node| self.is_running(*node)) {
                match self.operator(node).administer(request.clone(), ANSWER).await {
                    Ok(_) => return true,
                    Err(failure)
                        if !failure.is_unknown() && failure.kind == cluster::coordinator::FailureKind::Refused =>
                    {
                        return false;
                    }
                    Err(_) if Instant::now() >= deadline => return false,
                    Err(_) => {}
                }
            }
            sleep(LOOK).await;
        }
    }

    async fn found(&self, plan: &Scenario, deadline: Instant) -> Result<(), Failure> {
        let mut members = BTreeMap::new();
        for (node, door) in &self.doors {
            let status = loop {
                if let Some(status) = self.status(*node).await {
                    break status;
                }
                if let Some(ended) = self.ended().first() {
                    return Err(Failure::Environment(ended.clone()));
                }
                if Instant::now() >= deadline {
                    return Err(Failure::Environment(format!("{node} does not answer: {}", self.last_words(*node))));
                }
                sleep(LOOK).await;
            };
            let zone = plan.zones.get(node).cloned().unwrap_or_default();
            let (disk, speaks) = (status.disk, status.speaks);
            members.insert(*node, Member { address: door.clone(), disk, speaks, zone, ..Member::default() });
        }
        let founding = Founding {
            cluster: self.world.rng("cluster").next_u64().max(1),
            members,
            replication: usize::from(plan.cluster.replication),
            follows_nodes: false,
            partitions: plan.cluster.partition_count,
        };
        for node in self.all() {
            let founded = self.operator(node).administer(Request::Bootstrap(founding.clone()), ANSWER).await;
            founded.map_err(|failure| {
                Failure::Environment(format!("{node} did not bootstrap a cluster: {}", failure.message))
            })?;
        }
        for node in self.all() {
            // A node knows its placement a moment after there is a leader.
            while self.status(node).await.is_none_or(|status| status.leader.is_none() || status.epoch == 0) {
                if Instant::now() >= deadline {
                    return Err(Failure::Environment(format!("{node} has no leader: {}", self.last_words(node))));
                }
                sleep(LOOK).await;
            }
        }
        Ok(())
    }

    async fn create_keyspace(&self, plan: &Scenario, deadline: Instant) -> Result<(), Failure> {
        let workload = workloads::of(plan);
        for change in workload.create_keyspace(plan).into_iter().chain(workload.first_commands()) {
            let told = format!("{change:?}");
            if !self.operate(&Request::Change(change), deadline).await {
                return Err(Failure::Environment(format!("the metadata group did not commit {told}")));
            }
        }
        Ok(())
    }

    /// Starts the process of a node that has none.
    pub(super) fn begin(&self, node: NodeId) -> io::Result<()> {
        let mut state = self.lock();
        if state.is_over || state.running.contains_key(&node) {
            return Ok(());
        }
        let log = File::options().create(true).append(true).open(self.folder.join(format!("{node}.log")))?;
        let mut command = launcher::serve(&self.program, &self.folder.join(format!("{node}.yaml")));
        state.running.insert(node, NodeProcess::spawn(command.stderr(log))?);
        Ok(())
    }

    /// Kills the process of a node, if it has one.
    pub(super) fn kill(&self, node: NodeId) {
        self.lock().running.remove(&node);
    }

    /// Pauses or resumes a node's process.
    pub(super) fn pause(&self, node: NodeId, stands_still: bool) {
        if let Some(process) = self.lock().running.get_mut(&node) {
            // The process may be exiting.
            let _ = process.signal(if stands_still { Signal::STOP } else { Signal::CONT });
        }
    }

    /// Where a node keeps its data.
    pub(super) fn data(&self, node: NodeId) -> PathBuf {
        self.folder.join(format!("data-{node}"))
    }

    /// Reserves a node for a fault that will restart it. Returns false if another fault has reserved it.
    pub(super) fn leaves(&self, node: NodeId) -> bool {
        self.lock().away.insert(node)
    }

    /// Releases a fault's reservation of a node.
    pub(super) fn is_back(&self, node: NodeId) {
        self.lock().away.remove(&node);
    }

    fn is_running(&self, node: NodeId) -> bool {
        self.lock().running.contains_key(&node)
    }

    /// Describes the processes that exited unexpectedly, each with its last log line.
    pub(super) fn ended(&self) -> Vec<String> {
        let mut ended = Vec::new();
        self.lock().running.retain(|node, process| {
            let Some(status) = process.exit_status() else { return true };
            ended.push(format!("{node} exited ({status}): {}", self.last_words(*node)));
            false
        });
        ended
    }

    /// The last line of a node's log.
    pub(super) fn last_words(&self, node: NodeId) -> String {
        let log = fs::read(self.folder.join(format!("{node}.log"))).unwrap_or_default();
        let text = String::from_utf8_lossy(&log);
        text.lines().last().unwrap_or("no output").to_string()
    }

    /// Kills every process and prevents restarts.
    pub(super) fn end(&self) {
        let mut state = self.lock();
        state.is_over = true;
        state.running.clear();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// The `node.yaml` of a node of this plan.
fn configuration(plan: &Scenario, node: NodeId, address: &str) -> String {
    let cluster = &plan.cluster;
    let durability = match cluster.durability {
        Durability::Always => "always".to_string(),
        Durability::Interval { micros } => format!("interval {micros}us"),
        Durability::None => "none".to_string(),
    };
    let compaction = match (cluster.compaction, node.0 % 3) {
        (Compaction::Leveled, _) | (Compaction::Mixed, 1) => "leveled",
        (Compaction::Tiered, _) | (Compaction::Mixed, 2) => "tiered",
        (Compaction::LazyLeveled | Compaction::Mixed, _) => "lazy-leveled",
    };
    let lines = [
        format!("node: {node}"),
        format!("data: data-{node}"),
        format!("listen: {address}"),
        format!("durability: {durability}"),
        format!("wal_segment_bytes: {}", cluster.wal_segment_bytes),
        format!("memory_bytes: {}", cluster.memory_bytes.max(cluster.memtable_bytes * 4)),
        format!("memtable_bytes: {}", cluster.memtable_bytes),
        format!("compaction: {compaction}"),
        format!("max_clock_offset: {}us", cluster.max_clock_offset_micros),
        format!("request_timeout: {}us", cluster.coordinator_timeout_micros),
    ];
    lines.join("\n") + "\n"
}
