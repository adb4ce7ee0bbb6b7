//! One machine of the cluster, and the test harness's view of the process on it.
//!
//! ```text
//!   spare ── starts with an empty disk, is added ──▶ member ── crashes, shuts down, restarts ── is removed ──▶ decommissioned
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cluster::config::NodeConfig;
use cluster::metadata::{GroupStatus, OpenError};
use cluster::node::{Node, StartError};
use cluster::world::NodeId;
use parking_lot::Mutex;

use super::judge::{Episode, Judge};
use super::membership::Membership;
use super::{credentials, reopening};
use crate::scenario::Recoveries;
use crate::world::{NodeWorld, SimulatedNode};

/// The port that nodes listen on at first.
const PORT: u16 = 7_101;

/// How far the ports of a host's second node are above those of its first.
const SECOND_NODE_PORTS: u16 = 1_000;

/// A node's address after `moves` address changes.
pub(super) fn address(node: NodeId, moves: u16) -> String {
    format!("{node}:{}", PORT + moves)
}

fn is_corruption(error: &StartError) -> bool {
    matches!(error, StartError::Engine(error) | StartError::Metadata(OpenError::Engine(error)) if error.is_corruption())
}

/// Spawns tasks in a node's process.
pub(super) type Companion = Arc<dyn Fn(&NodeWorld) + Send + Sync>;

/// The test harness's view of a node's current process.
#[derive(Default)]
pub(super) struct Slot {
    serving: Option<Arc<Node>>,
    /// Why the last start failed.
    pub(super) failure: Option<String>,
    /// Whether `failure` is a corrupt file.
    pub(super) is_corrupt: bool,
    /// How many disk faults had struck when the last process began.
    faults_before: u64,
    /// Counters of processes that have ended.
    pub(super) counters: BTreeMap<&'static str, u64>,
    /// Recovery counts over all its processes.
    pub(super) recoveries: Recoveries,
    /// Write counts of processes that have ended.
    pub(super) writes: EngineWrites,
    /// Whether the node is not a member: not yet added, or removed.
    pub(super) is_outside: bool,
    /// Whether an operator is shutting its process down, so that it refuses requests.
    pub(super) is_stopping: bool,
    /// How often it was started at another address.
    pub(super) moves: u16,
    /// Its address, in runs that route frames by address.
    pub(super) address: Option<String>,
    /// Whether it advertises the host of n1, which gives both a zone.
    pub(super) shares_host: bool,
    /// Whether its file lists no other node, as that of a node which began alone.
    pub(super) lists_only_itself: bool,
    /// Whether it recovers from disk failures by itself (`reopening.rs`).
    pub(super) reopens: bool,
    /// Whether it enforces access control (`access.rs`).
    pub(super) is_secured: bool,
    pub(super) judge: Option<Judge>,
    /// Set on a machine with finite memory.
    pub(super) request_memory: Option<usize>,
    /// Whether it has released its data for that.
    is_released: bool,
    /// The current process, and what each process runs beside the node.
    world: Option<NodeWorld>,
    companion: Option<Companion>,
}

impl Slot {
    /// Whether only a new process can serve here, and may succeed.
    pub(super) fn waits_for_restart(&self) -> bool {
        self.is_released || (self.failure.is_some() && !self.is_corrupt)
    }
}

/// Write counts of storage engines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct EngineWrites {
    /// Write batches committed.
    pub(super) committed: u64,
    /// Writes stalled because flushes or compactions were behind.
    pub(super) held_back: u64,
}

/// One machine of the cluster.
#[derive(Clone)]
pub(super) struct Machine {
    pub(super) machine: SimulatedNode,
    config: NodeConfig,
    membership: Membership,
    gc_grace: Duration,
    slot: Arc<Mutex<Slot>>,
}

impl Machine {
    pub(super) fn new(machine: SimulatedNode, config: NodeConfig, membership: Membership, gc_grace: Duration) -> Self {
        // No consensus protocol of Raft's family survives a disk that silently loses synced writes.
        machine.disk().protect(&config.data.join(cluster::metadata::FOLDER));
        let slot = Slot { is_outside: membership == Membership::Join, ..Slot::default() };
        Self { machine, config, membership, gc_grace, slot: Arc::new(Mutex::new(slot)) }
    }

    /// This node's configuration on another machine.
    pub(super) fn twin(&self, machine: SimulatedNode, address: String) -> Self {
        let slot = Slot { address: Some(address), ..Slot::default() };
        Self { machine, slot: Arc::new(Mutex::new(slot)), ..self.clone() }
    }

    /// Where its next process listens.
    pub(super) fn address(&self) -> String {
        let slot = self.lock();
        slot.address.clone().unwrap_or_else(|| match slot.shares_host {
            true => address(NodeId(1), SECOND_NODE_PORTS + slot.moves),
            false => address(self.config.node, slot.moves),
        })
    }

    /// Starts a process on this machine, which must have none.
    pub(super) fn start(&self) {
        let (mut config, membership, slot) = (self.config.clone(), self.membership.clone(), self.slot.clone());
        let mut own = self.lock();
        (own.failure, own.is_corrupt, own.is_released) = (None, false, false);
        own.is_stopping = false;
        own.faults_before = self.machine.counters().disk.faults_injected;
        let is_secured = own.is_secured;
        let judge = own.judge.clone();
        let request_memory = own.request_memory;
        let id = config.node;
        own.address.iter().for_each(|address| self.machine.listen_at(address.clone()));
        if own.lists_only_itself {
            config.nodes.clear();
            config.replication = 1;
        }
        drop(own);
        config.nodes.insert(config.node, self.address());
        let gc_grace = self.gc_grace;
        drop(self.machine.start(move |world| async move {
            let own = world.clone();
            let companion = {
                let mut slot = slot.lock();
                slot.world = Some(world.clone());
                slot.companion.clone()
            };
            companion.iter().for_each(|companion| companion(&world));
            match membership.start(world, config).await {
                Ok(node) => {
                    node.keep_deletions_for(gc_grace);
                    if let Some(bytes) = request_memory {
                        node.keep_requests_within(bytes);
                    }
                    if let Some(judge) = judge {
                        node.intercept(judge.at(id));
                        judge.end(Episode::Restart(id));
                    }
                    if is_secured {
                        credentials::secure(&node);
                    }
                    let node = Arc::new(node);
                    {
                        let mut slot = slot.lock();
                        slot.recoveries.torn_tails += u64::from(node.recovery().torn_tail.is_some());
                        slot.serving = Some(node.clone());
                    }
                    let lock = || slot.lock();
                    let recover = async {
                        if lock().reopens {
                            reopening::until_released(&own, &node).await;
                            lock().is_released = true;
                        }
                    };
                    tokio::join!(biased; node.serve(), recover);
                }
                Err(error) => {
                    let mut slot = slot.lock();
                    (slot.is_corrupt, slot.failure) = (is_corruption(&error), Some(error.to_string()));
                }
            }
        }));
    }

    /// Runs `companion` in the current process, and in every later one.
    pub(super) fn accompany(&self, companion: Companion) {
        let world = self.lock().world.clone();
        world.iter().for_each(|world| companion(world));
        self.lock().companion = Some(companion);
    }

    /// The node that serves here, if one does.
    pub(super) fn serving(&self) -> Option<Arc<Node>> {
        self.lock().serving.clone()
    }

    /// Marks the start of a graceful shutdown, during which the node refuses requests.
    pub(super) fn begin_stopping(&self) {
        let mut slot = self.lock();
        slot.is_stopping = true;
        if let Some(judge) = &slot.judge {
            judge.begin(Episode::Restart(self.config.node));
        }
    }

    /// Releases a process that is about to crash, counting an interrupted recovery if it was still starting.
    pub(super) fn strike(&self) {
        let recovers = |slot: &Slot| slot.serving.is_none() && slot.failure.is_none();
        let interrupted = self.machine.is_running() && recovers(&self.lock());
        self.lock().recoveries.interrupted += u64::from(interrupted);
        if let Some(judge) = &self.lock().judge {
            judge.begin(Episode::Restart(self.config.node));
        }
        self.forget();
    }

    /// Releases the node handle and accumulates its counters.
    pub(super) fn forget(&self) {
        let mut slot = self.lock();
        slot.world = None;
        if let Some(node) = slot.serving.take() {
            for (name, _, count) in node.counters() {
                *slot.counters.entry(name).or_default() += count;
            }
            let engine = node.engine_statistics();
            slot.writes.committed += engine.batches_committed;
            slot.writes.held_back += engine.delayed_writes;
        }
    }

    /// Why a member is still starting; `None` if it serves or its start failed.
    pub(super) fn starting(&self, node: NodeId) -> Option<String> {
        self.trouble(node).filter(|_| self.lock().failure.is_none())
    }

    /// Whether its last start failed, and met an injected disk fault.
    pub(super) fn has_start_met_a_fault(&self) -> bool {
        let slot = self.lock();
        slot.failure.is_some() && self.machine.counters().disk.faults_injected > slot.faults_before
    }

    /// Why a member does not serve.
    pub(super) fn trouble(&self, node: NodeId) -> Option<String> {
        let slot = self.lock();
        match (&slot.failure, &slot.serving) {
            _ if slot.is_outside => None,
            (Some(failure), _) => Some(format!("{node} does not start: {failure}")),
            (None, None) => Some(format!("{node} has not finished starting")),
            (None, Some(_)) => None,
        }
    }

    /// Whether its transfer waits for `accept-loss`.
    pub(super) fn asks_to_accept_loss(&self) -> bool {
        self.serving().and_then(|node| node.filling()).is_some_and(|progress| progress.is_hopeless)
    }

    /// What the node knows of the metadata group, for the report of a failure.
    pub(super) fn describe(&self, node: NodeId) -> String {
        let view = self.serving().map(|serving| serving.group().view());
        let Some(view) = view else {
            return self.trouble(node).unwrap_or_else(|| format!("{node} does not serve"));
        };
        let GroupStatus { role, term, applied, last, voters, learners, stopped, .. } = &view.status;
        let names = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        let state = stopped.as_ref().map_or(role.clone(), |reason| format!("stopped ({reason})"));
        format!(
            "{node}: {state}, term {term}, entry {applied} of {last}, voters [{}], learners [{}]",
            names(voters),
            names(learners)
        )
    }

    pub(super) fn lock(&self) -> parking_lot::MutexGuard<'_, Slot> {
        self.slot.lock()
    }
}
