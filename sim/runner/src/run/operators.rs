//! Routine operator work during the workload, in clusters with a metadata Raft group and buggify.
//!
//! ```text
//!   data        n3 gets weight 250% ─▶ n3 dies halfway through a move ─▶ the move is aborted ─▶ n3 returns for the next one
//!   machines    n6 joins with an empty disk ─▶ n2 is drained, removed, stopped ─▶ n2 rejoins as a new node, or never returns
//!   replicas    the keyspace gets 5 replicas ─▶ then 1, perhaps before the first change has ended
//!   restarts    n4 shuts down gracefully, loses power and restarts, sometimes at a new address ─▶ n1 ...
//! ```
//!
//! Each run gets a random subset, chosen from a separate random stream. A scenario with `at_least` minimums or listed operations gets
//! none, because its own faults might hit a node that an operator has just stopped.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use cluster::coordinator::Level;
use cluster::metadata::{Balance, Command};
use cluster::world::NodeId;
use engine::world::{Rng, TaskHandle as _};

use super::members::Operator;
use super::nodes::{Cluster, LOOK_MICROS};
use super::workloads;
use super::{handover, transfers};
use crate::history::OperationKind;
use crate::scenario::{Fault, FaultEntry, MetadataFault, Scenario, damage};
use crate::world::{SimulatedTask, Simulator};

/// Workloads with larger values get no operators.
const VALUE_BYTES_MAX: u32 = 64 << 10;

/// The timeout for the first partition of a move to arrive.
const FILLED_MICROS: u64 = 1_000_000;

/// The timeout for draining a member.
const EMPTY_MICROS: u64 = 5_000_000;

/// How long after the workload operators may take to finish their work.
const LATE_MICROS: u64 = 30_000_000;

const EVENLY: Command = Command::Balance(Balance { evenly: true, is_paused: false });
const PAUSED: Command = Command::Balance(Balance { evenly: true, is_paused: true });

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Chore {
    Data,
    Machines,
    Restarts,
    Replication,
}

/// Whether a run has operators at all.
fn has_operators(plan: &Scenario) -> bool {
    let asks_nothing = OperationKind::ALL.iter().all(|kind| plan.at_least.of(*kind) == 0);
    // Large values cost run time mostly through copying, and a move copies them all.
    let is_light = plan.workload.value_bytes_most <= VALUE_BYTES_MAX;
    plan.cluster.buggify && plan.workload.operations.is_empty() && asks_nothing && is_light
}

/// What the operators of a run do.
fn chores(simulator: &Simulator, plan: &Scenario) -> Vec<Chore> {
    if !has_operators(plan) || plan.operator.skips_chores {
        return Vec::new();
    }
    // The guarantees of `local_quorum` depend on the nodes' zones, and a restore needs the machines of its backup.
    let may_join = plan.workload.consistency.read != Level::LocalQuorum
        && plan.operator.backups != Some(true)
        && plan.operator.joins_micros.is_none();
    let may_move = plan.workload.target.kind().is_some() && plan.cluster.replication < plan.cluster.node_count;
    let mut rng = simulator.rng("operators");
    let possible = [
        (Chore::Data, may_move),
        (Chore::Machines, may_join),
        (Chore::Restarts, true),
        (Chore::Replication, may_resize(plan)),
    ];
    possible.into_iter().filter(|(_, may_be)| rng.chance(1, 2) && *may_be).map(|(chore, _)| chore).collect()
}

/// Whether a plan's expectations hold for every replication factor.
fn may_resize(plan: &Scenario) -> bool {
    let levels = plan.workload.consistency;
    let always_intersect = match (levels.read, levels.write) {
        (Level::Quorum, Level::Quorum) | (Level::All, Level::ONE) => true,
        // With one replica such reads are expected to be linearizable too.
        (Level::ONE, Level::All) => plan.cluster.replication > 1,
        _ => false,
    };
    let is_undamaged = plan.faults.iter().all(|fault| damage(plan, &fault.action).is_none());
    let has_own_levels = super::workloads::of(plan).has_own_levels();
    always_intersect && levels.delete == levels.write && is_undamaged && !has_own_levels
}

/// The machine that joins the cluster of a run, if one does.
pub(super) fn newcomer(simulator: &Simulator, plan: &Scenario) -> Option<NodeId> {
    (plan.operator.joins_micros.is_some() || chores(simulator, plan).contains(&Chore::Machines))
        .then(|| NodeId(plan.cluster.node_count + 1))
}

/// The running operator task, if any.
#[derive(Default)]
pub(super) struct Operators {
    task: Option<SimulatedTask<Vec<String>>>,
    faults_ended: Arc<AtomicBool>,
}

impl Operators {
    /// Waits for the operators to finish and returns the violations found. Call it once all faults have ended.
    pub(super) async fn finish(self) -> Vec<String> {
        self.faults_ended.store(true, Ordering::Relaxed);
        match self.task {
            Some(task) => task.join().await.unwrap_or_default(),
            None => Vec::new(),
        }
    }

    /// Whether operators may move data or restart nodes, in addition to the declared faults.
    pub(super) fn are_at_work(&self) -> bool {
        self.task.is_some()
    }
}

/// Runs `accept-loss` soon after a rebuild asks for it.
async fn accept_losses(simulator: Simulator, cluster: Cluster, end: u64) {
    let mut rng = simulator.rng("accepted losses");
    while simulator.now_micros() < end {
        simulator.sleep_micros(rng.within(100_000..1_000_000)).await;
        transfers::accept_losses(&cluster).await;
    }
}

/// Starts the operators, who work until the workload ends.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Operators {
    if plan.operator.accepts_loss {
        drop(simulator.spawn(accept_losses(simulator.clone(), cluster.clone(), zero + plan.workload.duration_micros)));
    }
    let chores = chores(simulator, plan);
    let moves =
        |fault: &FaultEntry| matches!(fault.action, Fault::Metadata(MetadataFault::Drain | MetadataFault::Rebalance));
    if chores.is_empty()
        && plan.operator.joins_micros.is_none()
        && !(has_operators(plan) && plan.faults.iter().any(moves))
    {
        return Operators::default();
    }
    let (own_simulator, cluster, plan) = (simulator.clone(), cluster.clone(), plan.clone());
    let mut operators = Operators::default();
    let faults_ended = operators.faults_ended.clone();
    operators.task = Some(simulator.spawn(async move {
        let (simulator, end) = (&own_simulator, zero + plan.workload.duration_micros);
        let operator = Operator { simulator, cluster: &cluster };
        let rng = simulator.rng("chores");
        let mut shift = Shift { simulator, cluster: &cluster, plan: &plan, operator, end, rng, faults_ended };
        tokio::join!(handover::watch(simulator, &cluster, &plan, end), shift.work(chores)).0
    }));
    operators
}

struct Shift<'l> {
    simulator: &'l Simulator,
    cluster: &'l Cluster,
    plan: &'l Scenario,
    operator: Operator<'l>,
    faults_ended: Arc<AtomicBool>,
    end: u64,
    rng: Rng,
}

impl Shift<'_> {
    async fn work(&mut self, mut chores: Vec<Chore>) {
        if let Some((micros, node)) = self.plan.operator.joins_micros.zip(newcomer(self.simulator, self.plan)) {
            self.simulator.sleep_micros(micros).await;
            self.join(node).await;
        }
        loop {
            self.pause(100_000..1_500_000).await;
            let Some(chore) = self.rng.pick(&chores).copied().filter(|_| !self.is_over()) else { return };
            match chore {
                Chore::Data => self.change_their_mind().await,
                Chore::Restarts => self.restart_in_turn().await,
                Chore::Replication => self.resize().await,
                Chore::Machines => {
                    chores.retain(|chore| *chore != Chore::Machines);
                    self.replace_a_machine().await;
                }
            }
        }
    }

    fn is_over(&self) -> bool {
        self.simulator.now_micros() >= self.end
    }

    async fn pause(&mut self, micros: std::ops::Range<u64>) {
        self.simulator.sleep_micros(self.rng.within(micros)).await;
    }

    fn any_node(&mut self) -> NodeId {
        *self.rng.pick(&self.cluster.nodes().collect::<Vec<_>>()).expect("a cluster has nodes")
    }

    /// Starts a rebalance, usually aborts it partway, and starts another.
    async fn change_their_mind(&mut self) {
        let (cluster, end) = (self.cluster, self.end);
        self.weigh().await;
        self.operator.ask(EVENLY, end).await;
        let percent = self.rng.below(100) as usize;
        if let Some(node) = self.filled_in_part(percent).await {
            let (is_struck, is_given_up) = (self.rng.chance(3, 4) && cluster.leaves(node), self.rng.chance(3, 4));
            // The node is killed either before the abort or as soon as it learns of it.
            let dies_first = !is_given_up || self.rng.chance(1, 3);
            if is_struck && dies_first {
                cluster.kill(node);
            }
            // Without a majority, the group cannot respond until the node is back.
            let soon = self.simulator.now_micros() + FILLED_MICROS;
            if is_given_up && self.rng.chance(2, 3) {
                self.operator.ask(PAUSED, soon).await;
            }
            let (epoch, after) = (cluster.epoch(), self.rng.below(500));
            let give_up = async { is_given_up && self.operator.ask(Command::GiveUpMoving, soon).await };
            if is_struck && !dies_first {
                tokio::join!(give_up, self.kill_when_it_hears(node, epoch, after));
            } else {
                give_up.await;
            }
            self.pause(1_000..300_000).await;
            if is_struck {
                cluster.member(node).start();
                cluster.is_back(node);
            }
            self.pause(1_000..500_000).await;
            if self.rng.chance(1, 3) {
                self.weigh().await;
            }
        }
        self.operator.ask(EVENLY, end + LATE_MICROS).await;
        self.pause(100_000..2_000_000).await;
    }

    /// Gives the clients' keyspace another replication factor.
    async fn resize(&mut self) {
        let name = workloads::of(self.plan).keyspace();
        let id = match name {
            "" => Some(u64::from(self.cluster.placement().keyspace())),
            name => {
                let document = format!("keyspace/{name}");
                self.operator.read(&document, self.end).await.get(&document).and_then(|found| found["id"].as_u64())
            }
        };
        let Some(id) = id else { return };
        self.cluster.follow_keyspace(id as u32);
        let replication = 1 + self.rng.below(self.cluster.nodes().count() as u64) as usize;
        self.operator.ask(Command::SetReplication { keyspace: name.to_string(), replication }, self.end).await;
    }

    /// Kills a node `after_micros` after it learns of an epoch newer than `epoch`, or after a timeout.
    async fn kill_when_it_hears(&self, node: NodeId, epoch: u64, after_micros: u64) {
        let deadline = self.simulator.now_micros() + FILLED_MICROS / 2;
        let serving = self.cluster.member(node).serving();
        let has_heard = || serving.as_ref().is_none_or(|node| node.group().placement().epoch() > epoch);
        while !has_heard() && self.simulator.now_micros() < deadline {
            self.simulator.sleep_micros(100).await;
        }
        self.simulator.sleep_micros(after_micros).await;
        self.cluster.kill(node);
    }

    /// Gives a random node a random weight.
    async fn weigh(&mut self) {
        let (node, percent) =
            (self.any_node(), *self.rng.pick(&[10, 50, 100, 300, 900]).expect("the list of weights is not empty"));
        self.operator.ask(Command::Weigh { node, percent }, self.end).await;
    }

    /// Waits for a node that has received at least `percent` of its incoming partitions, but not all.
    async fn filled_in_part(&self, percent: usize) -> Option<NodeId> {
        let deadline = self.simulator.now_micros() + FILLED_MICROS;
        let is_filled_in_part = |node: &NodeId| {
            let filling = self.cluster.member(*node).serving().and_then(|serving| serving.filling());
            let is_part = |filled, all| filled > 0 && filled < all && filled * 100 >= all * percent;
            filling.is_some_and(|filling| is_part(filling.filled, filling.partitions))
        };
        while self.simulator.now_micros() < deadline {
            if let Some(node) = self.cluster.nodes().find(is_filled_in_part) {
                return Some(node);
            }
            self.simulator.sleep_micros(LOOK_MICROS / 10).await;
        }
        None
    }

    /// Restarts nodes one after the other, as for an upgrade.
    async fn restart_in_turn(&mut self) {
        let mut nodes: Vec<NodeId> = self.cluster.nodes().collect();
        self.rng.shuffle(&mut nodes);
        for node in nodes {
            if self.is_over() {
                return;
            }
            if !self.cluster.leaves(node) {
                continue;
            }
            self.cluster.shut_down(node).await;
            self.pause(1_000..300_000).await;
            let member = self.cluster.member(node);
            member.lock().moves += u16::from(self.rng.chance(1, 4));
            member.start();
            self.cluster.is_back(node);
            self.wait_until_serving(node).await;
            self.pause(1_000..300_000).await;
        }
    }

    async fn wait_until_serving(&self, node: NodeId) {
        let (member, deadline) = (self.cluster.member(node), self.simulator.now_micros() + EMPTY_MICROS);
        while member.serving().is_none() && self.simulator.now_micros() < deadline {
            self.simulator.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// A machine joins, and another one leaves.
    async fn replace_a_machine(&mut self) {
        let Some(newcomer) = newcomer(self.simulator, self.plan) else { return };
        self.join(newcomer).await;
        self.pause(1_000..2_000_000).await;
        let node = self.any_node();
        let has_left = self.leaves(node).await;
        self.pause(1_000..1_000_000).await;
        // A delayed request may still have removed the node.
        if has_left || self.is_removed(node).await {
            self.retire(node).await;
            // The sole initial node would bootstrap a new cluster instead of rejoining.
            if self.rng.chance(1, 2) && self.plan.cluster.node_count > 1 {
                self.cluster.member(node).machine.disk().replace(None);
                self.join(node).await;
                self.cluster.is_back(node);
            }
        }
    }

    /// Starts a node with an empty disk, adds it to the cluster, and rebalances.
    async fn join(&mut self, node: NodeId) {
        let member = self.cluster.member(node);
        member.start();
        self.wait_until_serving(node).await;
        let (address, zones) = (member.address(), &self.plan.zones);
        let zone = self.rng.pick(&zones.values().collect::<Vec<_>>()).map(|zone| zone.to_string());
        let add = match zone {
            Some(zone) => Command::AddNodeInZone { node, address, zone },
            None => Command::AddNode { node, address },
        };
        member.lock().is_outside = false;
        let mut deadline = self.end;
        // A node that failed to start is restarted only after all faults have ended, so the group may be down until then.
        loop {
            let is_last = self.faults_ended.load(Ordering::Relaxed);
            deadline += LATE_MICROS;
            // Rejected if an earlier attempt succeeded and its response was lost, or if the leader's disk is full.
            while !self.operator.ask(add.clone(), deadline).await && self.is_absent(node, deadline).await {
                self.simulator.sleep_micros(10 * LOOK_MICROS).await;
            }
            if is_last || self.simulator.now_micros() < deadline {
                break;
            }
        }
        self.operator.ask(EVENLY, deadline).await;
    }

    /// Drains and removes a member. Returns `false` if it stays in the cluster.
    async fn leaves(&mut self, node: NodeId) -> bool {
        if !self.operator.ask(Command::DrainNode { node }, self.end).await {
            // Rejected if too few nodes would remain, or if an earlier attempt succeeded and its response was lost.
            self.operator.ask(Command::ResumeNode { node }, self.end + LATE_MICROS).await;
            return false;
        }
        let empty = self.end.min(self.simulator.now_micros() + EMPTY_MICROS);
        while self.simulator.now_micros() < empty {
            // Rejected while the node still holds data.
            if self.may_remove(node) && self.operator.ask(Command::RemoveNode { node }, empty).await {
                return true;
            }
            self.simulator.sleep_micros(10 * LOOK_MICROS).await;
        }
        // Also refused when it was removed by a request whose answer was lost.
        !self.operator.ask(Command::ResumeNode { node }, self.end + LATE_MICROS).await && self.is_removed(node).await
    }

    /// Removing a node that is down abandons the data that it has not handed over. That is safe only for clients that use quorums.
    fn may_remove(&self, node: NodeId) -> bool {
        let uses_quorums =
            OperationKind::ALL.iter().all(|kind| self.plan.workload.consistency.of(*kind) == Level::Quorum);
        let placement = self.cluster.placement();
        uses_quorums || !(placement.members().contains(&node) || placement.pending_sources().contains_key(&node))
    }

    /// Whether the metadata group confirms that a node is not a member.
    async fn is_removed(&self, node: NodeId) -> bool {
        self.is_absent(node, self.end + LATE_MICROS).await
    }

    async fn is_absent(&self, node: NodeId, deadline: u64) -> bool {
        let members = self.operator.read("member/", deadline).await;
        !members.is_empty() && !members.contains_key(&format!("member/{node}"))
    }

    /// Shuts a removed node down, as soon as no fault has claimed it.
    async fn retire(&self, node: NodeId) {
        self.cluster.member(node).lock().is_outside = true;
        while !self.cluster.leaves(node) {
            self.simulator.sleep_micros(LOOK_MICROS).await;
        }
        self.cluster.shut_down(node).await;
    }
}
