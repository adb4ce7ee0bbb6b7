//! Takes cluster backups during the workload and faults, and restores one into a new cluster at the end.
//!
//! ```text
//!   every few seconds   `cluster backup`, with `--without` now and then while a node is down                       this file
//!   at the end          all nodes stop ─▶ `cluster restore` ─▶ they start ─▶ keys are read, written and backed up     restore.rs
//!   after the run       every write acknowledged before the backup began is there; later ones may be               verdict.rs
//! ```
//!
//! Nothing is restored if a fault has damaged data, because the backup may be damaged too. After one wipe, later backups are restored.

mod reload;
mod restore;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cluster::backup::back_up_cluster;
use cluster::backup::{Coverage, Manifest};
use cluster::client::requester::Requester;
use cluster::config::NodeConfig;
use cluster::world::{ClientId, NodeId};
use engine::world::Rng;

pub(super) use self::restore::{Restored, restore};
pub(super) use self::verdict::judge;
use super::machine::{Machine, address};
use super::membership::Membership;
use super::nodes::Cluster;
use super::operators;
use super::setup::{config, settings};
use crate::scenario::{Check, DataModel, Metric, Scenario};
use crate::world::{SimulatedTask, Simulator};

/// The first client id of the backup operators.
const FIRST_CLIENT: u64 = 1 << 44;

/// The request timeout.
const TIMEOUT: Duration = Duration::from_millis(500);

/// The timeout for a whole backup.
const MAKING_MICROS: u64 = 20_000_000;

/// A started backup. Times count from the workload's start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Made {
    began_micros: u64,
    /// When the command succeeded; `None` if it did not.
    ended_micros: Option<u64>,
    /// The nodes that `--without` named, and what the backup claims to cover.
    excluded: BTreeSet<NodeId>,
    coverage: Vec<Coverage>,
    /// How many replicas of a write may have been lost before the backup.
    replicas_lost: usize,
}

impl Made {
    /// Combines two backups. Together they guarantee only the writes from before the earlier one began.
    fn and(self, other: Self) -> Self {
        let ended_micros = self.ended_micros.zip(other.ended_micros).map(|(one, other)| one.max(other));
        Self { began_micros: self.began_micros.min(other.began_micros), ended_micros, ..self }
    }
}

/// The operator who makes the backups.
pub(super) struct Keeper {
    simulator: Simulator,
    cluster: Cluster,
    plan: Arc<Scenario>,
    zero: u64,
    rng: Rng,
    clients: BTreeMap<NodeId, Requester>,
    /// Connected to a node of another cluster.
    foreign: Option<Requester>,
    /// By number.
    made: BTreeMap<u32, Made>,
    /// Whether a wipe has destroyed a part of the earlier backups.
    has_lost_backups: bool,
    /// Whether one backup from amid the transactions is restored, in both ways. No other shows that they are restored whole.
    aims_at_transactions: bool,
}

/// Takes backups until the workload ends, if the plan enables them. If the plan does not say, one run in four takes them, unless it
/// replaces machines or measures latency, write stalls or memory.
pub(super) fn begin(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Arc<Scenario>,
    zero: u64,
) -> Option<SimulatedTask<Keeper>> {
    let (mut rng, operator) = (simulator.rng("backups"), plan.operator);
    let is_measured = |one: &Check| {
        matches!(one, Check::Latency { .. } | Check::Bound(Metric::WritesHeldBack, _) | Check::Bound(Metric::Memory, _))
    };
    let may_be_drawn = operators::newcomer(simulator, plan).is_none() && !plan.expect.iter().any(is_measured);
    if !operator.backups.unwrap_or_else(|| may_be_drawn && rng.chance(1, 4)) {
        return None;
    }
    let client = |node: NodeId| {
        let world = simulator.client(ClientId(FIRST_CLIENT + u64::from(node.0)), Some(node));
        Requester::new(world, node).without_session()
    };
    let keeper = Keeper {
        simulator: simulator.clone(),
        cluster: cluster.clone(),
        plan: plan.clone(),
        zero,
        rng,
        clients: cluster.nodes().map(|node| (node, client(node))).collect(),
        foreign: operator.foreign_node.then(|| client(start_foreign_node(simulator, cluster, plan))),
        made: BTreeMap::new(),
        has_lost_backups: false,
        aims_at_transactions: meets_first_transaction(simulator, plan)
            || (plan.models.contains(&DataModel::Transactions)
                && simulator.rng("backups amid transactions").chance(3, 4)),
    };
    Some(simulator.spawn(keeper.keep_until(zero + plan.workload.duration_micros)))
}

/// Whether a backup begins at once, before the nodes know that they need a hold. Only keys that share no replica can show the result.
fn meets_first_transaction(simulator: &Simulator, plan: &Scenario) -> bool {
    plan.models.contains(&DataModel::Transactions)
        && plan.operator.backups == Some(true)
        && plan.cluster.node_count >= 2 * plan.model_replication()
        && simulator.rng("backup amid the first transaction").chance(1, 3)
}

/// How long the data models wait for such a backup to reach every node.
pub(super) fn head_start_micros(simulator: &Simulator, plan: &Scenario) -> Option<u64> {
    meets_first_transaction(simulator, plan).then_some(80_000)
}

/// Starts an unrelated single-node cluster.
fn start_foreign_node(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> NodeId {
    let node = NodeId(plan.cluster.node_count + 2);
    let config = NodeConfig { nodes: [(node, address(node, 0))].into(), replication: 1, ..config(plan, node) };
    let machine = simulator.node(node, settings(plan, node));
    Machine::new(machine, config, Membership::of_plain_founders(), cluster.gc_grace).start();
    node
}

impl Keeper {
    async fn keep_until(mut self, end: u64) -> Self {
        if meets_first_transaction(&self.simulator, &self.plan) {
            // A later backup would be restored in its place.
            let began = self.simulator.now_micros();
            if self.back_up_without(&[]).await.is_ok() {
                self.cluster.activity.note_feature(super::Feature::Backup, began..self.simulator.now_micros());
                return self;
            }
        }
        let pause_micros_max = match self.aims_at_transactions {
            true => self.plan.workload.duration_micros.clamp(1_000_000, 4_000_000),
            false => 4_000_000,
        };
        loop {
            self.simulator.sleep_micros(self.rng.within(500_000..pause_micros_max)).await;
            if self.simulator.now_micros() >= end {
                return self;
            }
            let down: Vec<NodeId> =
                self.cluster.nodes().filter(|node| self.cluster.member(*node).serving().is_none()).collect();
            let began = self.simulator.now_micros();
            // A backup that fails is not repeated; the next one is tried.
            if self.foreign.is_some() && self.rng.chance(1, 3) {
                self.back_up_with_foreign_node().await;
            } else if down.len() < self.clients.len() {
                drop(self.back_up_without(&down).await);
            } else {
                drop(self.back_up_without(&[]).await);
            }
            self.cluster.activity.note_feature(super::Feature::Backup, began..self.simulator.now_micros());
        }
    }

    /// The foreign node answers at the address of the last member.
    async fn back_up_with_foreign_node(&mut self) {
        let Some((foreign, (node, own))) = self.foreign.take().zip(self.clients.pop_last()) else { return };
        self.clients.insert(node, foreign);
        // With one node there is no member left that could name the cluster.
        if self.clients.len() > 1 {
            drop(self.back_up_without(&[]).await);
        }
        self.foreign = self.clients.insert(node, own);
    }

    /// Takes the next backup on all nodes except `without`. The error says why it is incomplete.
    async fn back_up_without(&mut self, without: &[NodeId]) -> Result<u32, String> {
        let began_micros = self.simulator.now_micros() - self.zero;
        let left_out: Vec<_> = without.iter().filter_map(|node| self.clients.remove_entry(node)).collect();
        let backup = async {
            let first = self.clients.values_mut().next().expect("at least one node is included");
            let cluster = first.topology(TIMEOUT, true).await?.cluster();
            back_up_cluster(cluster, &mut self.clients, without, TIMEOUT, |_, _| ()).await
        };
        let made = tokio::select! {
            biased;
            made = backup => made.map_err(|failure| failure.to_reason()),
            () = self.simulator.sleep_micros(MAKING_MICROS) => Err("the backup timed out".to_string()),
        };
        self.clients.extend(left_out);
        let made = made?;
        let defect = made.manifest.defect();
        let Manifest { number, excluded, coverage, .. } = made.manifest;
        let ended_micros = defect.is_none().then(|| self.simulator.now_micros() - self.zero);
        self.made.insert(number, Made { began_micros, ended_micros, excluded, coverage, replicas_lost: 0 });
        let failed = made.nodes.iter().find(|(_, state)| !state.failure.is_empty());
        failed.map(|(node, state)| format!("{node}: {}", state.failure)).or(defect).map_or(Ok(number), Err)
    }
}
