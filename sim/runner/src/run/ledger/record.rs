//! Takes the ledger's snapshots inside the simulation. It uses no tasks, timers or random numbers, so it does not change traces.
//!
//! ```text
//!   always        when a fault or an operator takes copies away, when a node with a corrupt disk crashes, and at the end
//!   rate-limited  soon after a placement change or a crash, when the next operation arrives
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cluster::metadata::{Answer, Command, Request};
use cluster::outcome::Error;
use cluster::ring::Placement;
use cluster::world::NodeId;
use parking_lot::{Mutex, MutexGuard};

use crate::check::ledger::{Cause, Clocks};
use crate::check::soundness::NodeAtRest;
use crate::run::nodes::Cluster;
use crate::scenario::{Durability, ResolvedFault, Scenario};
use crate::world::{DiskFault, DiskImage, FileKind, Simulator, Skew};

/// Nodes get this long to act on a change before their disks are imaged.
const DELAY_MICROS: u64 = 100_000;

/// Limits the rate of the snapshots that follow placement changes and crashes.
const SNAPSHOTS_PER_RUN: u64 = 10;

/// All disks at one moment.
#[derive(Debug, Clone)]
pub(in crate::run) struct Snapshot {
    /// Since the run began.
    pub(super) at_micros: u64,
    pub(super) disks: Vec<NodeAtRest>,
    /// The placements since the previous snapshot; the last is the current one.
    pub(super) placements: Vec<Arc<Placement>>,
    pub(super) corrupt: BTreeMap<NodeId, Cause>,
    pub(super) is_corrupt_node_running: bool,
    /// The node that loses copies right afterwards, and what is left of its disk.
    pub(super) loss: Option<(NodeId, Cause, Option<DiskImage>)>,
}

/// What a run leaves for the ledger.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Evidence {
    /// In time order.
    pub(super) snapshots: Vec<Snapshot>,
    pub(super) clocks: Clocks,
}

/// Collects the evidence of one run. Clones share it.
#[derive(Clone)]
pub(in crate::run) struct Recorder {
    simulator: Simulator,
    interval_micros: u64,
    syncs_every_write: bool,
    max_clock_offset_micros: u64,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    snapshots: Vec<Snapshot>,
    placements: Vec<Arc<Placement>>,
    corrupt: BTreeMap<NodeId, Cause>,
    due_micros: Option<u64>,
}

impl Recorder {
    pub(in crate::run) fn new(simulator: &Simulator, plan: &Scenario) -> Self {
        Self {
            simulator: simulator.clone(),
            interval_micros: plan.workload.duration_micros / SNAPSHOTS_PER_RUN,
            syncs_every_write: plan.cluster.durability == Durability::Always,
            max_clock_offset_micros: plan.cluster.max_clock_offset_micros,
            state: Arc::default(),
        }
    }

    /// Notices placement changes, and takes a snapshot if one is due.
    pub(in crate::run) fn poll(&self, cluster: &Cluster) {
        self.follow_placement(cluster);
        if self.lock().due_micros.take_if(|due| *due <= self.simulator.now_micros()).is_some() {
            self.keep(self.snapshot(cluster));
        }
    }

    /// Runs a fault that may destroy copies on a node.
    pub(in crate::run) fn destroy<T>(
        &self,
        cluster: &Cluster,
        node: NodeId,
        cause: Cause,
        fault: impl FnOnce() -> T,
    ) -> T {
        let before = self.snapshot(cluster);
        let result = fault();
        let left = cluster.member(node).machine.disk().image();
        self.keep(Snapshot { loss: Some((node, cause, Some(left))), ..before });
        self.schedule();
        result
    }

    /// Cuts a node's power. This excuses no loss if writes are synced before they are acknowledged.
    pub(in crate::run) fn power_loss(&self, cluster: &Cluster, node: NodeId) -> u64 {
        if !self.syncs_every_write {
            return self.destroy(cluster, node, Cause::Unsynced, || cluster.power_loss(node));
        }
        self.schedule();
        cluster.power_loss(node)
    }

    /// Notes a fault that is about to begin, if it corrupts a disk.
    pub(in crate::run) fn before_fault(&self, cluster: &Cluster, injection: &ResolvedFault) {
        let Some((node, cause)) = corruption(injection, self.syncs_every_write) else { return };
        if self.lock().corrupt.get(&node) < Some(&cause) {
            self.keep(self.snapshot(cluster));
            self.lock().corrupt.insert(node, cause);
        }
    }

    /// Notes a fault that has ended, if it corrupted a disk.
    pub(in crate::run) fn after_fault(&self, cluster: &Cluster, injection: &ResolvedFault) {
        if corruption(injection, self.syncs_every_write).is_some() {
            self.keep(self.snapshot(cluster));
        }
    }

    /// Notes a crash. A node with a corrupt disk may have had its only copies in memory.
    pub(in crate::run) fn after_crash(&self, cluster: &Cluster, node: NodeId) {
        if self.lock().corrupt.contains_key(&node) {
            self.keep(self.snapshot(cluster));
        }
    }

    /// Awaits an operator's request. One that abandons a disk is recorded as a loss unless it definitely failed.
    pub(in crate::run) async fn operate(
        &self,
        cluster: &Cluster,
        request: &Request,
        answer: impl Future<Output = Option<Result<Answer, Error>>>,
    ) -> Option<Result<Answer, Error>> {
        let Request::Change(Command::AcceptLoss { node } | Command::RemoveNode { node }) = request else {
            return answer.await;
        };
        let is_too_early = || {
            matches!(request, Request::Change(Command::RemoveNode { .. }))
                && cluster.placement().members().contains(node)
        };
        let before = (!is_too_early()).then(|| self.snapshot(cluster));
        let answer = answer.await;
        // A removal takes effect only once the node owns no partition, so it abandons none of the rows that move first.
        let Some(before) = before.or_else(|| (!is_too_early()).then(|| self.snapshot(cluster))) else { return answer };
        if !matches!(&answer, Some(Err(failure)) if !failure.is_unknown()) {
            self.keep(Snapshot { loss: Some((*node, Cause::Operator, None)), ..before });
        }
        answer
    }

    /// The nodes on which a fault may have destroyed copies so far.
    pub(in crate::run) fn damaged_nodes(&self) -> BTreeSet<NodeId> {
        let state = self.lock();
        let losses = state.snapshots.iter().filter_map(|snapshot| snapshot.loss.as_ref());
        let destroyed = losses.filter(|(_, cause, _)| *cause != Cause::Operator).map(|(node, ..)| *node);
        destroyed.chain(state.corrupt.keys().copied()).collect()
    }

    /// Takes the last snapshot. The workload began at `zero_micros`.
    pub(in crate::run) fn finish(&self, cluster: &Cluster, zero_micros: u64) -> Evidence {
        let last = self.snapshot(cluster);
        let errors = |disk: &NodeAtRest| {
            let points = cluster.member(disk.node).machine.clock().skew_history();
            possible_errors(&points, zero_micros, self.max_clock_offset_micros)
        };
        let clocks = Clocks(last.disks.iter().flat_map(errors).collect());
        self.keep(last);
        let mut snapshots = std::mem::take(&mut self.lock().snapshots);
        snapshots.sort_by_key(|snapshot| snapshot.at_micros);
        Evidence { snapshots, clocks }
    }

    /// Epochs only rise here, even while the nodes that know the newest one are down.
    fn follow_placement(&self, cluster: &Cluster) {
        let known = self.lock().placements.last().map(|placement| placement.epoch());
        if known < Some(cluster.epoch()) {
            self.lock().placements.push(cluster.placement());
            if known.is_some() {
                self.schedule();
            }
        }
    }

    fn schedule(&self) {
        let mut state = self.lock();
        let earliest = state.snapshots.last().map_or(0, |last| last.at_micros + self.interval_micros);
        state.due_micros.get_or_insert(earliest.max(self.simulator.now_micros() + DELAY_MICROS));
    }

    fn snapshot(&self, cluster: &Cluster) -> Snapshot {
        self.follow_placement(cluster);
        let state = self.lock();
        let (placements, corrupt) = (state.placements.clone(), state.corrupt.clone());
        let is_corrupt_node_running = corrupt.keys().any(|node| cluster.member(*node).machine.is_running());
        Snapshot {
            is_corrupt_node_running,
            at_micros: self.simulator.now_micros(),
            disks: cluster.disks(),
            placements,
            corrupt,
            loss: None,
        }
    }

    fn keep(&self, snapshot: Snapshot) {
        let mut state = self.lock();
        let epoch = snapshot.placements.last().map_or(0, |current| current.epoch());
        state.placements.retain(|placement| placement.epoch() >= epoch);
        state.snapshots.push(snapshot);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// The disk that a fault corrupts. Checksums reveal a damaged table, but a damaged log may pass for one with a torn tail.
fn corruption(injection: &ResolvedFault, syncs_every_write: bool) -> Option<(NodeId, Cause)> {
    let (node, file) = match injection {
        ResolvedFault::BitRot { node, file, .. } => (node, file),
        ResolvedFault::Disk { node, fault, file, .. } => match fault {
            DiskFault::ReadError | DiskFault::ShortRead | DiskFault::MisdirectedRead | DiskFault::AppendError => {
                return None;
            }
            DiskFault::SyncError if syncs_every_write => return None,
            DiskFault::SyncError
            | DiskFault::LostWrite
            | DiskFault::MisdirectedWrite
            | DiskFault::LyingSync
            | DiskFault::LyingSyncDir
            | DiskFault::StaleBlock => (node, file),
        },
        // Its syncs fail too.
        ResolvedFault::ReadOnlyDisk { node } if !syncs_every_write => (node, &None),
        _ => return None,
    };
    Some((*node, if *file == Some(FileKind::Table) { Cause::Detectable } else { Cause::Silent }))
}

/// The errors that a node's time can have had: that of its wall clock, and from each step beyond `max_offset` on, the one that it has if
/// it ignores all further steps.
fn possible_errors(points: &[Skew], zero_micros: u64, max_offset: u64) -> Vec<Vec<(i64, i64)>> {
    let at = |point: &Skew| point.at as i64 - zero_micros as i64;
    let mut held = BTreeMap::new();
    for (place, pair) in points.windows(2).enumerate() {
        if pair[0].stepped.abs_diff(pair[1].stepped) > max_offset {
            held.entry(pair[0].stepped).or_insert(place);
        }
    }
    let line = |(kept, from): (i64, usize)| {
        points[from..].iter().map(|point| (at(point), point.error.saturating_sub(point.stepped - kept))).collect()
    };
    held.into_iter().map(line).chain([points.iter().map(|point| (at(point), point.error)).collect()]).collect()
}
