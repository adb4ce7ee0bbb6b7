//! A validated scenario: units are converted, names resolved, defaults filled in and contradictions rejected. Code that receives a
//! [`Scenario`] need not validate it again.
//!
//! Times are microseconds of virtual time counted from the workload's start; shares are parts per million. Nodes are
//! numbered from 1 (`n1`), clients from 0 (`c0`).

use std::collections::{BTreeMap, BTreeSet};

use cluster::coordinator::Level;
use cluster::metadata::WriteOrder;
use cluster::world::NodeId;
use stormglass_harness::load::{LoadCheck, LoadPlan};

use super::background::{ColdKeyspace, Component, DataModel, OperatorPlan};
use super::checks::{Check, Metric};
use super::version::VersionPlan;
use super::workload::{PerKind, WorkloadSettings};
use crate::fault::FaultEntry;
use crate::history::OperationKind;
use crate::yaml::{Latency, Member};

/// Whether a scenario with this name counts as generated unless it says otherwise.
pub(super) fn has_generated_name(name: &str) -> bool {
    name.starts_with("generated from seed ")
}

/// A whole scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scenario {
    /// The property or bug it shows, as a sentence.
    pub name: String,
    /// What the scenario demonstrates.
    pub about: String,
    /// Where it was read from, as named on the command line.
    pub file: String,
    /// The seed for every random choice of the run. The command line may override it.
    pub seed: u64,
    /// Whether it was generated, and possibly saved since. It then has no specific purpose, so it passes even if a fault has no effect.
    pub is_generated: bool,
    /// The nodes.
    pub cluster: ClusterPlan,
    /// The zone of each node that has one, such as `eu/a`. Zones determine placement and `local_quorum`.
    pub zones: BTreeMap<NodeId, String>,
    /// The first cluster version and its upgrades; `None` starts at the latest.
    pub version: Option<VersionPlan>,
    /// How long nodes keep tombstones; `None` leaves it to the seed.
    pub gc_grace_micros: Option<u64>,
    /// The active buggify sites; `None` leaves them to the seed.
    pub buggify_sites: Option<BTreeSet<String>>,
    /// Keyspaces in addition to the workload's.
    pub keyspaces: Vec<ColdKeyspace>,
    /// The data models that are compared with their reference models.
    pub models: BTreeSet<DataModel>,
    /// The parts of the node that are also tested alone.
    pub components: BTreeSet<Component>,
    /// What an operator does while the workload runs.
    pub operator: OperatorPlan,
    /// Network behaviour in the absence of faults.
    pub network: NetworkPlan,
    /// Disk behaviour in the absence of faults.
    pub disk: DiskPlan,
    /// Nodes with clock skew or drift, each listed at most once.
    pub clocks: Vec<ClockPlan>,
    /// What the clients do.
    pub workload: WorkloadSettings,
    /// Finite machines, spikes and retries.
    pub load: LoadPlan,
    /// The faults, in file order. Any still active when the workload ends are healed then.
    pub faults: Vec<FaultEntry>,
    /// The checks, in reporting order. Never empty.
    pub expect: Vec<Check>,
    /// The minimum successful operations of each kind, below which the run is vacuous; 0 for a kind that is never sent.
    pub at_least: PerKind<u64>,
    /// The minimum recoveries of each kind, below which the run is vacuous.
    pub at_least_recoveries: Recoveries,
}

/// Recoveries of a kind, counted over all nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Recoveries {
    /// Recoveries that found a torn WAL tail, saved it and truncated it.
    pub torn_tails: u64,
    /// Recoveries interrupted by another crash.
    pub interrupted: u64,
}

/// Cluster size and storage settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterPlan {
    /// The number of nodes, named `n1` to `n<count>`.
    pub node_count: u16,
    /// The replication factor, at most `node_count`.
    pub replication: u16,
    /// Equal partitions of the ring; a power of two.
    pub partition_count: u32,
    /// When a write is acknowledged.
    pub durability: Durability,
    /// How far a hybrid logical clock timestamp may be ahead of a node's clock.
    pub max_clock_offset_micros: u64,
    /// How long a coordinator waits for replicas.
    pub coordinator_timeout_micros: u64,
    /// The size at which the WAL rolls over to a new segment.
    pub wal_segment_bytes: u64,
    /// The size at which a memtable is flushed.
    pub memtable_bytes: u64,
    /// The engine's memory budget, raised to at least four memtables. The remainder is block cache.
    pub memory_bytes: u64,
    /// The compaction strategy.
    pub compaction: Compaction,
    /// What orders the writes of the workload's keyspace.
    pub order: WriteOrder,
    /// Whether buggify is on: nodes take legal but unusual paths at sites and times chosen by the seed.
    pub buggify: bool,
}

impl ClusterPlan {
    /// `n1`, `n2`, ...
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.node_count).map(NodeId)
    }
}

/// The compaction strategy. Levels are kept small so that a run creates several.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compaction {
    /// Nodes use different strategies, so that one run covers them all.
    Mixed,
    /// One sorted run per level.
    Leveled,
    /// Several sorted runs per level.
    Tiered,
    /// Several sorted runs per level, but one in the last.
    LazyLeveled,
}

/// When a replica acknowledges a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Durability {
    /// After it was synced.
    Always,
    /// At once; a sync follows within this time.
    Interval {
        /// Microseconds between syncs.
        micros: u64,
    },
    /// Immediately, without scheduling a sync.
    None,
}

/// Network latency, loss and duplication.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetworkPlan {
    /// One-way latency. Variation reorders frames.
    pub latency: Latency,
    /// Frames lost, in parts per million.
    pub loss_ppm: u32,
    /// Frames duplicated, in parts per million.
    pub duplicate_ppm: u32,
    /// Per-link overrides. A later entry takes precedence.
    pub links: Vec<LinkPlan>,
}

/// Overrides for the directed links from each sender to each receiver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkPlan {
    /// Senders.
    pub from: Vec<Member>,
    /// Receivers, disjoint from the senders.
    pub to: Vec<Member>,
    /// One-way latency. Here and below, `None` inherits the network's setting.
    pub latency: Option<Latency>,
    /// Frames lost, in parts per million.
    pub loss_ppm: Option<u32>,
    /// Frames duplicated, in parts per million.
    pub duplicate_ppm: Option<u32>,
}

/// Disk latency and power-loss behaviour.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiskPlan {
    /// Sync latency.
    pub latency: Latency,
    /// Per-node sync latency, each node listed at most once.
    pub nodes: Vec<(NodeId, Latency)>,
    /// What a power loss does to unsynced writes and directory changes.
    pub survival: Survival,
}

/// What a power loss does to unsynced data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Survival {
    /// Each write is kept, lost or torn, independently.
    Random,
    /// All of it is lost.
    Nothing,
    /// All of it is kept.
    Everything,
}

/// One node's clock error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockPlan {
    /// The node.
    pub node: NodeId,
    /// The initial offset from true time; positive is ahead.
    pub skew_micros: i64,
    /// The drift in parts per million; positive is fast.
    pub drift_ppm: i64,
}

impl Scenario {
    /// The consistency level that a session uses for a kind of operation.
    pub fn level(&self, session: u32, kind: OperationKind) -> Level {
        let reads_all = self.workload.read_all_one_in > 0 && session.is_multiple_of(self.workload.read_all_one_in);
        if reads_all && kind == OperationKind::Read { Level::All } else { self.workload.consistency.of(kind) }
    }

    /// A node's data centre; empty for nodes without a zone.
    pub fn data_centre(&self, node: NodeId) -> &str {
        data_centre(&self.zones, node)
    }

    /// Whether it has a bound on this metric.
    pub(crate) fn bounds(&self, metric: Metric) -> bool {
        self.expect.iter().any(|check| matches!(check, Check::Bound(bounded, _) if *bounded == metric))
    }

    pub(crate) fn load_checks(&self) -> Vec<LoadCheck> {
        self.expect.iter().filter_map(Check::of_load).collect()
    }

    /// The time of its `recovers_within` check, if it has one.
    pub(crate) fn recovers_within_micros(&self) -> Option<u64> {
        self.expect.iter().find_map(|check| match check {
            Check::RecoversWithin { micros } => Some(*micros),
            _ => None,
        })
    }

    /// The replication factor of the data models' keyspaces.
    pub(crate) fn model_replication(&self) -> u16 {
        self.cluster.node_count.min(3)
    }

    /// Whether a keyspace with one replica loses nothing: no disk is damaged, and no node is removed or left out of a backup.
    pub(crate) fn keeps_single_replicas(&self) -> bool {
        let has_chores = self.cluster.buggify && !self.operator.skips_chores;
        let is_undamaged = self.faults.iter().all(|fault| super::damage(self, &fault.action).is_none());
        is_undamaged && !has_chores && self.operator.backups == Some(false) && !self.operator.disasters
    }

    /// Removes everything that happens beside the workload and the faults, or leaves it to the seed.
    pub fn clear_background(&mut self) {
        self.version = None;
        self.gc_grace_micros = None;
        self.buggify_sites = None;
        self.keyspaces.clear();
        self.models.clear();
        self.load = LoadPlan::default();
        self.expect.retain(|check| !matches!(check, Check::Load(_)));
        self.components.clear();
        self.workload.races = false;
        self.operator = OperatorPlan::default();
    }
}

pub(crate) fn data_centre(zones: &BTreeMap<NodeId, String>, node: NodeId) -> &str {
    let zone = zones.get(&node).map_or("", String::as_str);
    zone.split_once('/').map_or(zone, |(centre, _)| centre)
}
