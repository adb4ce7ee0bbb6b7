//! Records when each fault and each feature was really active, and which nodes were in working order.
//!
//! ```text
//!   faults     reported by their injectors ──┬─▶ overlaps, for a campaign's matrix
//!   features   sampled from the nodes ───────╯
//!   samples    running processes, placement, voters ─▶ with the faults, the liveness check
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use cluster::ring::Placement;
use cluster::world::NodeId;
use parking_lot::{Mutex, MutexGuard};

use super::nodes::Cluster;
use crate::scenario::{DataModel, KeyspaceKind, Scenario};
use crate::world::Simulator;

const SAMPLE_MICROS: u64 = 100_000;

/// What a cluster can be doing when a fault hits it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    LastWriteWins,
    Siblings,
    Linearizable,
    Documents,
    Cells,
    Ttl,
    Migration,
    Backup,
    Move,
    Rebuild,
    Election,
    Hints,
    Repair,
    TombstoneGc,
    Compaction,
}

impl Feature {
    /// With their names in reports.
    pub const ALL: [(&'static str, Self); 15] = [
        ("lww", Self::LastWriteWins),
        ("siblings", Self::Siblings),
        ("CAS", Self::Linearizable),
        ("documents", Self::Documents),
        ("cells", Self::Cells),
        ("TTL", Self::Ttl),
        ("migration", Self::Migration),
        ("backup", Self::Backup),
        ("move", Self::Move),
        ("rebuild", Self::Rebuild),
        ("election", Self::Election),
        ("hints", Self::Hints),
        ("repair", Self::Repair),
        ("GC", Self::TombstoneGc),
        ("compaction", Self::Compaction),
    ];

    /// Whether a run with only the default keyspace and no operators can have it.
    pub fn is_basic(self) -> bool {
        use Feature::{Backup, Compaction, Election, Hints, LastWriteWins, Repair, TombstoneGc};
        matches!(self, LastWriteWins | Backup | Election | Hints | Repair | TombstoneGc | Compaction)
    }
}

/// The nodes that a fault may keep from working.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Reach {
    Nodes(BTreeSet<NodeId>),
    All,
}

/// One occurrence of a fault. Times count from the start of the run.
#[derive(Debug, Clone)]
pub(super) struct Disturbance {
    /// The fault's key in scenario files.
    pub(super) key: &'static str,
    pub(super) during: Range<u64>,
    pub(super) reach: Reach,
    /// Whether it damaged data, which may keep its nodes from working for the rest of the run.
    pub(super) damages: bool,
    pub(super) has_hit: bool,
}

/// The cluster at one moment.
#[derive(Debug, Clone)]
pub(super) struct Sample {
    pub(super) at_micros: u64,
    /// The members that serve, have an accurate clock and wait for no slowed disk call, each with the number of its process.
    pub(super) running: BTreeMap<NodeId, u64>,
    pub(super) placement: Arc<Placement>,
    /// The voters of every configuration that a node believes in.
    pub(super) voters: BTreeSet<Vec<NodeId>>,
}

/// Everything recorded in a run.
#[derive(Debug, Clone, Default)]
pub(super) struct Timeline {
    pub(super) disturbances: Vec<Disturbance>,
    features: Vec<(Feature, Range<u64>)>,
    pub(super) samples: Vec<Sample>,
}

/// The pairs of a fault's key and a feature that were active at the same time.
pub type Overlaps = BTreeSet<(&'static str, Feature)>;

impl Timeline {
    pub(super) fn periods_of(&self, wanted: Feature) -> impl Iterator<Item = &Range<u64>> {
        self.features.iter().filter(move |(feature, _)| *feature == wanted).map(|(_, during)| during)
    }

    pub(super) fn overlaps(&self) -> Overlaps {
        let faults = self.disturbances.iter().filter(|fault| fault.has_hit);
        let pairs = faults.flat_map(|fault| {
            let meets = |during: &Range<u64>| during.start <= fault.during.end && fault.during.start <= during.end;
            self.features.iter().filter(move |(_, during)| meets(during)).map(|(feature, _)| (fault.key, *feature))
        });
        pairs.collect()
    }
}

/// Collects a run's timeline. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct Activity(Arc<Mutex<Timeline>>);

impl Activity {
    fn lock(&self) -> MutexGuard<'_, Timeline> {
        self.0.lock()
    }

    pub(super) fn note_fault(&self, disturbance: Disturbance) {
        self.lock().disturbances.push(disturbance);
    }

    pub(super) fn note_feature(&self, feature: Feature, during: Range<u64>) {
        self.lock().features.push((feature, during));
    }

    pub(super) fn take(&self) -> Timeline {
        std::mem::take(&mut self.lock())
    }
}

/// Samples the cluster until the workload's last operation has ended.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) {
    let end = zero + plan.workload.duration_micros;
    of_plan(plan).into_iter().for_each(|feature| cluster.activity.note_feature(feature, zero..end));
    let (own, cluster) = (simulator.clone(), cluster.clone());
    let (until, skew_max) = (end + plan.workload.client_timeout_micros, plan.cluster.max_clock_offset_micros / 8);
    drop(simulator.spawn(async move {
        let mut counts = BTreeMap::new();
        while own.now_micros() <= until {
            let now = own.now_micros();
            for feature in active(&cluster, &mut counts) {
                cluster.activity.note_feature(feature, now.saturating_sub(SAMPLE_MICROS)..now);
            }
            let sample = sample(&cluster, now, skew_max);
            cluster.activity.lock().samples.push(sample);
            own.sleep_micros(SAMPLE_MICROS).await;
        }
    }));
}

/// The features that clients use throughout the workload.
fn of_plan(plan: &Scenario) -> Vec<Feature> {
    let kinds = plan.workload.target.kind().into_iter().chain(plan.keyspaces.iter().map(|cold| cold.kind));
    let keyspaces = kinds.map(|kind| match kind {
        KeyspaceKind::Lww => Feature::LastWriteWins,
        KeyspaceKind::Siblings => Feature::Siblings,
        KeyspaceKind::Linearizable => Feature::Linearizable,
        KeyspaceKind::Document => Feature::Documents,
        KeyspaceKind::Wide => Feature::Cells,
    });
    let models = plan.models.iter().map(|model| match model {
        DataModel::Keys => Feature::Ttl,
        DataModel::Documents => Feature::Documents,
        DataModel::Cells => Feature::Cells,
        DataModel::Counters | DataModel::Transactions | DataModel::Tables => Feature::Linearizable,
    });
    keyspaces.chain(models).collect()
}

/// The features that are active now, or whose counter on some node has risen above that in `counts`.
fn active(cluster: &Cluster, counts: &mut BTreeMap<(NodeId, Feature), u64>) -> BTreeSet<Feature> {
    let mut active = BTreeSet::new();
    for (node, serving) in cluster.machines().iter().filter_map(|(node, machine)| Some((*node, machine.serving()?))) {
        let metrics = serving.metrics().all();
        let count = |wanted| metrics.iter().find(|(name, _)| *name == wanted).expect("the counter exists").1;
        let counters = [
            (Feature::Hints, count("hints_kept") + count("hints_given")),
            (Feature::Repair, count("repair_pages")),
            (Feature::TombstoneGc, count("deletions_purged") + count("cells_reclaimed")),
            (Feature::Compaction, serving.engine_statistics().compactions.jobs),
            (Feature::Election, serving.group().view().status.term),
        ];
        for (feature, count) in counters {
            active.extend(counts.insert((node, feature), count).filter(|before| *before < count).map(|_| feature));
        }
        let keyspaces = serving.keyspaces();
        active.extend(keyspaces.names().find_map(|name| keyspaces.migration(name)).map(|_| Feature::Migration));
    }
    if let Some(placement) = cluster.newest() {
        active.extend((placement.is_moving() || !placement.pending_sources().is_empty()).then_some(Feature::Move));
        active.extend(placement.new_disks().values().any(|new| new.instead_of != 0).then_some(Feature::Rebuild));
    }
    active
}

fn sample(cluster: &Cluster, at_micros: u64, skew_max: u64) -> Sample {
    let (mut running, mut voters) = (BTreeMap::new(), BTreeSet::new());
    for node in cluster.nodes() {
        let member = cluster.member(node);
        let Some(serving) = member.serving() else { continue };
        let known = serving.group().view().status.voters.clone();
        if !known.is_empty() {
            voters.extend([known]);
        }
        let is_slowed = member.machine.disk().slowed_until_micros() > at_micros;
        if !is_slowed && !member.lock().is_stopping && member.machine.clock().skew_micros().unsigned_abs() <= skew_max {
            running.insert(node, member.machine.starts());
        }
    }
    // A removed node may run on until the operator learns of the removal.
    let views = cluster.nodes().filter_map(|node| Some(cluster.member(node).serving()?.group().view()));
    if let Some(newest) = views.max_by_key(|view| view.status.applied).filter(|view| view.status.applied > 0) {
        running.retain(|node, _| newest.status.disks.contains_key(node));
    }
    Sample { at_micros, running, placement: cluster.placement(), voters }
}
