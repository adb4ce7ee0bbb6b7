//! The demo's nodes: one process each, connected through a proxy that can cut and delay links.
//!
//! ```text
//!   clients, dashboards ─────────────▶ n1's own ports          a node that is cut off still answers its clients
//!   n2 ─▶ n1's proxy port ─▶ link n2 - n1 ─▶ n1's own port     members know each other by their proxy ports
//! ```
//!
//! Every injected fault is recorded, so that `scenario` can write it to a file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use stormglass_node::launcher::{self, NodeProcess, Signal};
use stormglass_node::metadata::{Balance, Command, Request};
use stormglass_node::world::real::{Link, Proxy};
use stormglass_node::world::{NodeId, Peer};
use stormglass_server::members::members;

use super::Looks;
use super::scenario::{Fault, Record};
use crate::cluster::arguments::Init;
use crate::cluster::{added, found_cluster};
use crate::connection::connect;
use crate::error::Failed;

/// Timeout for a node to start, or for a metadata change.
const PATIENCE: Duration = Duration::from_secs(30);

/// Timeout of one attempt in a retry loop.
const ATTEMPT: Duration = Duration::from_secs(2);

/// Timeout for a graceful shutdown.
const CLOSING: Duration = Duration::from_secs(10);

/// The most nodes there can be.
pub(super) const NODES_MOST: u16 = 9;

/// The state of a node's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Condition {
    Up,
    Paused,
    Killed,
}

/// A node as the page shows it.
#[derive(Debug, Clone, Serialize)]
pub(super) struct NodeView {
    pub(super) node: NodeId,
    pub(super) condition: Condition,
    /// Its client address, which link faults do not affect.
    pub(super) address: String,
    /// Its dashboard address.
    pub(super) http: String,
}

/// Both directions of the link between two nodes.
#[derive(Debug, Serialize)]
pub(super) struct LinkView {
    between: (NodeId, NodeId),
    is_cut: bool,
    delay_ms: u64,
}

#[derive(Debug)]
struct Process {
    address: String,
    http: String,
    /// `None` once the process has exited.
    child: Option<NodeProcess>,
    is_paused: bool,
}

pub(super) struct Cluster {
    folder: PathBuf,
    proxy: Proxy,
    processes: Mutex<BTreeMap<NodeId, Process>>,
    record: Mutex<Record>,
    began: Instant,
    /// Accessed under the `processes` lock, so that no process starts after shutdown.
    is_over: AtomicBool,
}

/// No process outlives a demo that ends early.
impl Drop for Cluster {
    fn drop(&mut self) {
        self.end();
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

fn end(process: &mut Process) {
    process.child = None;
    process.is_paused = false;
}

impl Cluster {
    /// Starts `count` nodes in `folder` and initializes a cluster.
    pub(super) async fn start(count: u16, folder: &Path) -> Result<Self, Failed> {
        let cluster = Self {
            folder: folder.to_path_buf(),
            proxy: Proxy::default(),
            processes: Mutex::default(),
            record: Mutex::default(),
            began: Instant::now(),
            is_over: AtomicBool::new(false),
        };
        let mut doors = Vec::new();
        for node in (1..=count).map(NodeId) {
            doors.push((node, cluster.create(node).await?));
        }
        for (node, _) in &doors {
            cluster.answers(*node).await?;
        }
        let init = Init { members: doors, zones: Vec::new(), replication: Some(3), partitions: 64, timeout: PATIENCE };
        found_cluster(&init).await?;
        (0..count).for_each(|_| cluster.note(|record, _| record.join()));
        Ok(cluster)
    }

    /// Starts a node that is not a member of a cluster yet, and returns its address for other nodes.
    async fn create(&self, node: NodeId) -> Result<String, Failed> {
        let failed = |error: std::io::Error| Failed::environment(format!("cannot create {node}: {error}"));
        let free = launcher::free_addresses(2).map_err(failed)?;
        let address = free[0].to_string();
        let http = free[1].to_string();
        let text = format!("node: {node}\ndata: data-{node}\nlisten: {address}\n");
        std::fs::write(self.folder.join(format!("{node}.yaml")), text).map_err(failed)?;
        let door = self.proxy.open(node, address.clone()).await.map_err(failed)?;
        self.processes().insert(node, Process { address, http, child: None, is_paused: false });
        self.begin(node)?;
        Ok(door.to_string())
    }

    /// Starts the process of a node that has none.
    fn begin(&self, node: NodeId) -> Result<(), Failed> {
        use std::os::unix::process::CommandExt as _;
        let failed = |error: std::io::Error| Failed::environment(format!("cannot start {node}: {error}"));
        let mut processes = self.processes();
        if self.is_over.load(Ordering::Relaxed) {
            return Err(Failed::environment("the demo is shutting down"));
        }
        let process = processes.get_mut(&node).ok_or_else(|| unknown(node))?;
        let log = std::fs::File::options().create(true).append(true).open(self.log(node)).map_err(failed)?;
        let program = std::env::current_exe().map_err(failed)?;
        let mut command = launcher::serve(&program, &self.folder.join(format!("{node}.yaml")));
        // Use a separate process group, so that Ctrl-C reaches only the demo, which then stops its nodes.
        command.args(["--http", &process.http]).stderr(log).process_group(0);
        process.child = Some(NodeProcess::spawn(&mut command).map_err(failed)?);
        Ok(())
    }

    fn log(&self, node: NodeId) -> PathBuf {
        self.folder.join(format!("{node}.log"))
    }

    /// Waits until a node answers its clients.
    async fn answers(&self, node: NodeId) -> Result<(), Failed> {
        let looks = Looks::within(PATIENCE);
        loop {
            let seen = self.seen(node)?;
            if let Ok(Ok(_)) = tokio::time::timeout(ATTEMPT, connect(&seen.address)).await {
                return Ok(());
            }
            if seen.condition == Condition::Killed || !looks.again().await {
                break;
            }
        }
        let log = std::fs::read_to_string(self.log(node)).unwrap_or_default();
        let last = log.lines().next_back().unwrap_or("its log is empty");
        Err(Failed::environment(format!("{node} failed to start: {last}")))
    }

    fn processes(&self) -> MutexGuard<'_, BTreeMap<NodeId, Process>> {
        locked(&self.processes)
    }

    fn note(&self, change: impl FnOnce(&mut Record, Duration)) {
        change(&mut locked(&self.record), self.began.elapsed());
    }

    /// How long the demo has been running.
    pub(super) fn age(&self) -> Duration {
        self.began.elapsed()
    }

    /// The current state of all nodes. One that exited by itself counts as killed.
    pub(super) fn nodes(&self) -> Vec<NodeView> {
        let mut ended = Vec::new();
        let see = |(node, process): (&NodeId, &mut Process)| {
            if process.child.as_mut().is_some_and(|child| child.exit_status().is_some()) {
                end(process);
                ended.push(*node);
            }
            let condition = match &process.child {
                None => Condition::Killed,
                Some(_) if process.is_paused => Condition::Paused,
                Some(_) => Condition::Up,
            };
            let (address, http) = (process.address.clone(), format!("http://{}/", process.http));
            NodeView { node: *node, condition, address, http }
        };
        let seen = self.processes().iter_mut().map(see).collect();
        for node in ended {
            self.note(|record, now| record.begin(Fault::Killed(node), now));
        }
        seen
    }

    pub(super) fn seen(&self, node: NodeId) -> Result<NodeView, Failed> {
        self.nodes().into_iter().find(|seen| seen.node == node).ok_or_else(|| unknown(node))
    }

    pub(super) fn links(&self) -> Vec<LinkView> {
        let pairs = pairs(&self.names());
        let see = |(a, b)| {
            let link = self.proxy.link(Peer::Node(a), Peer::Node(b));
            LinkView { between: (a, b), is_cut: link.is_cut, delay_ms: link.delay.as_millis() as u64 }
        };
        pairs.into_iter().map(see).collect()
    }

    fn names(&self) -> Vec<NodeId> {
        self.processes().keys().copied().collect()
    }

    /// Whether all nodes are up and no link is cut or delayed.
    fn is_whole(&self) -> bool {
        self.is_up() && self.links().iter().all(|link| !link.is_cut && link.delay_ms == 0)
    }

    /// Whether all nodes are up.
    pub(super) fn is_up(&self) -> bool {
        self.nodes().iter().all(|seen| seen.condition == Condition::Up)
    }

    /// Changes links in both directions, all at the same moment.
    fn change(&self, links: &[(NodeId, NodeId)], change: impl Fn(&mut Link), fault: impl Fn(NodeId, NodeId) -> Fault) {
        self.note(|record, now| {
            for (a, b) in links {
                for (from, to) in [(*a, *b), (*b, *a)].map(|(a, b)| (Peer::Node(a), Peer::Node(b))) {
                    let mut link = self.proxy.link(from, to);
                    change(&mut link);
                    self.proxy.set(from, to, link);
                }
                record.begin(fault(*a, *b), now);
            }
        });
    }

    /// Cuts the link between two nodes.
    pub(super) fn cut(&self, between: (NodeId, NodeId)) -> Result<(), Failed> {
        self.change(&[self.link(between)?], |link| link.is_cut = true, Fault::Cut);
        Ok(())
    }

    /// Cuts all links of a node to other nodes.
    pub(super) fn isolate(&self, node: NodeId) -> Result<(), Failed> {
        self.change(&self.links_of(node)?, |link| link.is_cut = true, Fault::Cut);
        Ok(())
    }

    fn links_of(&self, node: NodeId) -> Result<Vec<(NodeId, NodeId)>, Failed> {
        self.seen(node)?;
        Ok(pairs(&self.names()).into_iter().filter(|(a, b)| *a == node || *b == node).collect())
    }

    /// Adds a delay to the link between two nodes.
    pub(super) fn slow(&self, between: (NodeId, NodeId), delay: Duration) -> Result<(), Failed> {
        let link = self.link(between)?;
        let is_slow =
            move |fault: &Fault| matches!(fault, Fault::Slow(a, b, before) if (*a, *b) == link && *before != delay);
        self.note(|record, now| record.end(now, is_slow));
        self.change(&[link], |link| link.delay = delay, |a, b| Fault::Slow(a, b, delay));
        Ok(())
    }

    /// Restores one link.
    pub(super) fn mend(&self, between: (NodeId, NodeId)) -> Result<(), Failed> {
        self.mend_all(&[self.link(between)?]);
        Ok(())
    }

    /// Restores all links of a node.
    pub(super) fn reconnect(&self, node: NodeId) -> Result<(), Failed> {
        self.mend_all(&self.links_of(node)?);
        Ok(())
    }

    fn mend_all(&self, links: &[(NodeId, NodeId)]) {
        for (from, to) in links.iter().flat_map(|(a, b)| [(*a, *b), (*b, *a)]) {
            self.proxy.set(Peer::Node(from), Peer::Node(to), Link::default());
        }
        let is_meant =
            |fault: &Fault| matches!(fault, Fault::Cut(a, b) | Fault::Slow(a, b, _) if links.contains(&(*a, *b)));
        self.note(|record, now| record.end(now, is_meant));
    }

    /// Restores all links.
    pub(super) fn heal(&self) {
        self.proxy.heal();
        self.note(|record, now| record.end(now, Fault::is_of_network));
    }

    /// Validates a pair of nodes and orders it, lower id first.
    fn link(&self, (a, b): (NodeId, NodeId)) -> Result<(NodeId, NodeId), Failed> {
        self.seen(a)?;
        self.seen(b)?;
        match a == b {
            true => Err(Failed::usage(format!("{a} has no link to itself"))),
            false => Ok((a.min(b), a.max(b))),
        }
    }

    /// Suspends a process, like a long pause of its machine.
    pub(super) fn pause(&self, node: NodeId) -> Result<(), Failed> {
        self.stand_still(node, Condition::Up, (true, Signal::STOP))?;
        self.note(|record, now| record.begin(Fault::Paused(node), now));
        Ok(())
    }

    /// Resumes a paused process.
    pub(super) fn resume(&self, node: NodeId) -> Result<(), Failed> {
        self.stand_still(node, Condition::Paused, (false, Signal::CONT))?;
        self.note(|record, now| record.end(now, |fault| *fault == Fault::Paused(node)));
        Ok(())
    }

    fn stand_still(&self, node: NodeId, needed: Condition, (is_paused, signal): (bool, Signal)) -> Result<(), Failed> {
        check(&self.seen(node)?, needed)?;
        if let Some(process) = self.processes().get_mut(&node)
            && let Some(child) = &mut process.child
        {
            child.signal(signal).map_err(|error| Failed::environment(format!("cannot signal {node}: {error}")))?;
            process.is_paused = is_paused;
        }
        Ok(())
    }

    /// Kills a process. Its unsynced writes survive in the page cache.
    pub(super) fn kill(&self, node: NodeId) -> Result<(), Failed> {
        if self.seen(node)?.condition == Condition::Killed {
            return Err(Failed::usage(format!("{node} was already killed")));
        }
        self.processes().get_mut(&node).into_iter().for_each(end);
        self.note(|record, now| {
            record.end(now, |fault| *fault == Fault::Paused(node));
            record.begin(Fault::Killed(node), now);
        });
        Ok(())
    }

    /// Starts a killed node again, and waits until it answers.
    pub(super) async fn restart(&self, node: NodeId) -> Result<(), Failed> {
        check(&self.seen(node)?, Condition::Killed)?;
        self.begin(node)?;
        self.answers(node).await?;
        self.note(|record, now| record.end(now, |fault| *fault == Fault::Killed(node)));
        Ok(())
    }

    /// Starts a new node, adds it to the cluster and rebalances.
    pub(super) async fn add(&self) -> Result<NodeId, Failed> {
        let nodes = self.names();
        let node = NodeId(nodes.len() as u16 + 1);
        if node.0 > NODES_MOST {
            return Err(Failed::usage(format!("the demo is limited to {NODES_MOST} nodes")));
        }
        if !self.is_whole() {
            return Err(Failed::usage("a node can join when all others are up and all links are healed"));
        }
        let asked = self.seen(nodes[0])?.address;
        let joined = async {
            let door = self.create(node).await?;
            self.answers(node).await?;
            let client = connect(&asked).await?;
            client.admin().timeout(PATIENCE).metadata(Request::Change(added(node, &door, ""))).await?;
            let looks = Looks::within(PATIENCE);
            while members(&client, ATTEMPT).await?.get(&node).is_none_or(|member| member.disk == 0) {
                if !looks.again().await {
                    return Err(Failed::environment(format!("{node} was added, but has not joined yet")));
                }
            }
            let evenly = Command::Balance(Balance { evenly: true, is_paused: false });
            client.admin().timeout(PATIENCE).metadata(Request::Change(evenly)).await?;
            self.note(|record, _| record.join());
            Ok(node)
        };
        joined.await.inspect_err(|_| {
            // Clean up, so that the add can be retried.
            self.processes().remove(&node).iter_mut().for_each(end);
        })
    }

    /// The number of past and active faults.
    pub(super) fn faults(&self) -> usize {
        locked(&self.record).count()
    }

    /// All faults so far, as a scenario.
    pub(super) fn scenario(&self) -> String {
        locked(&self.record).scenario(self.age())
    }

    /// Kills all processes.
    pub(super) fn end(&self) {
        let mut processes = self.processes();
        self.is_over.store(true, Ordering::Relaxed);
        processes.values_mut().for_each(end);
    }

    /// Shuts all nodes down gracefully.
    pub(super) async fn close(&self) {
        for process in self.processes().values_mut() {
            for signal in [Signal::CONT, Signal::TERM] {
                let _ = process.child.as_mut().map(|child| child.signal(signal));
            }
        }
        let looks = Looks::within(CLOSING);
        while self.nodes().iter().any(|seen| seen.condition != Condition::Killed) && looks.again().await {}
    }
}

fn pairs(nodes: &[NodeId]) -> Vec<(NodeId, NodeId)> {
    let behind = |(place, a): (usize, &NodeId)| nodes[place + 1..].iter().map(|b| (*a, *b)).collect::<Vec<_>>();
    nodes.iter().enumerate().flat_map(behind).collect()
}

fn unknown(node: NodeId) -> Failed {
    Failed::usage(format!("there is no node {node}"))
}

/// Fails unless the node is in the `needed` state.
fn check(seen: &NodeView, needed: Condition) -> Result<(), Failed> {
    let node = seen.node;
    match (seen.condition, needed) {
        (is, needed) if is == needed => Ok(()),
        (Condition::Up, _) => Err(Failed::usage(format!("{node} is up"))),
        (Condition::Paused, _) => Err(Failed::usage(format!("{node} is paused: resume it first"))),
        (Condition::Killed, _) => Err(Failed::usage(format!("{node} is killed: restart it first"))),
    }
}
