//! The released scenario types, and the conversions of their parts.
//!
//! A workload or check that was added after the release has no counterpart here. `trailer` carries it instead.

use std::collections::BTreeMap;
use std::fmt;

use cluster::coordinator::Level;
use cluster::world::NodeId;

use super::super::plan::data_centre;
use super::super::{
    Check, ClockPlan, ClusterPlan, Comparison, Coordinators, DiskPlan, FaultPlan, Injection, KeyDistribution,
    ListedOperation, Metric, NetworkPlan, PerKind, ReadBy, Recoveries, Selection, Trigger, WorkloadKind,
    WorkloadSettings,
};

/// A whole scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The property or bug it shows, as a sentence.
    pub name: String,
    /// What the scenario demonstrates. Keys that have no field follow in a trailer, which [`Plan::description`] omits.
    pub about: String,
    /// Where it was read from, as named on the command line.
    pub file: String,
    /// The seed for every random choice of the run. The command line may override it.
    pub seed: u64,
    /// The nodes.
    pub cluster: ClusterPlan,
    /// Network behaviour in the absence of faults.
    pub network: NetworkPlan,
    /// Disk behaviour in the absence of faults.
    pub disk: DiskPlan,
    /// Nodes with clock skew or drift, each listed at most once.
    pub clocks: Vec<ClockPlan>,
    /// What the clients do.
    pub workload: WorkloadPlan,
    /// The faults, in file order. Any still active when the workload ends are healed then.
    pub faults: Vec<FaultPlan>,
    /// The expectations, in reporting order. Never empty.
    pub expect: Vec<Expectation>,
    /// The minimum successful operations of each kind, below which the run is vacuous; 0 for a kind that is never sent.
    pub at_least: PerKind<u64>,
    /// The minimum recoveries of each kind, below which the run is vacuous.
    pub at_least_recoveries: Recoveries,
}

/// What the clients do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkloadPlan {
    /// Sessions that are open from the start, `c0` to `c<count - 1>`; client *n* is near node `n mod nodes`.
    pub client_count: u32,
    /// How long operations are sent.
    pub duration_micros: u64,
    /// The total arrival rate.
    pub operations_per_second: u64,
    /// How long a client waits before it calls the outcome unknown.
    pub client_timeout_micros: u64,
    /// The number of distinct keys.
    pub key_count: u32,
    /// How often each is used.
    pub distribution: KeyDistribution,
    /// Relative weights; not all 0.
    pub mix: PerKind<u32>,
    /// How many replicas must answer.
    pub consistency: PerKind<Level>,
    /// The shortest value.
    pub value_bytes_least: u32,
    /// The longest value.
    pub value_bytes_most: u32,
    /// Whether values are compressible. If not, they are padded with random letters.
    pub compressible: bool,
    /// How clients choose a coordinator.
    pub coordinators: Coordinators,
    /// Whether reads use gets or scans.
    pub read_by: ReadBy,
    /// The kind of data that clients operate on.
    pub target: Target,
    /// One client in this many reads at `all`, regardless of the read level; 0 for none.
    pub read_all_one_in: u32,
    /// Whether clients use session tokens, so that they never read a version older than one they have seen.
    pub remembers: bool,
    /// The zone of each node that has one, such as `eu/a`. Zones determine placement and `local_quorum`.
    pub zones: BTreeMap<NodeId, String>,
    /// The explicit operations in time order; empty for a random workload. If non-empty, the mix holds the count of each kind.
    pub operations: Vec<ListedOperation>,
}

impl WorkloadPlan {
    /// A node's data centre; empty for nodes without a zone.
    pub fn data_centre(&self, node: NodeId) -> &str {
        data_centre(&self.zones, node)
    }

    /// A generous estimate of the number of operations in a random workload.
    pub fn arrivals_expected(&self) -> usize {
        self.working().arrivals_expected()
    }

    pub(super) fn working(&self) -> WorkloadSettings {
        WorkloadSettings {
            client_count: self.client_count,
            duration_micros: self.duration_micros,
            operations_per_second: self.operations_per_second,
            client_timeout_micros: self.client_timeout_micros,
            key_count: self.key_count,
            distribution: self.distribution,
            mix: self.mix,
            consistency: self.consistency,
            value_bytes_least: self.value_bytes_least,
            value_bytes_most: self.value_bytes_most,
            compressible: self.compressible,
            coordinators: self.coordinators,
            read_by: self.read_by,
            read_all_one_in: self.read_all_one_in,
            remembers: self.remembers,
            burst: 1,
            races: false,
            target: self.target.working(),
            operations: self.operations.clone(),
        }
    }

    pub(super) fn of(workload: &WorkloadSettings, target: Target, zones: &BTreeMap<NodeId, String>) -> Self {
        Self {
            client_count: workload.client_count,
            duration_micros: workload.duration_micros,
            operations_per_second: workload.operations_per_second,
            client_timeout_micros: workload.client_timeout_micros,
            key_count: workload.key_count,
            distribution: workload.distribution,
            mix: workload.mix,
            consistency: workload.consistency,
            value_bytes_least: workload.value_bytes_least,
            value_bytes_most: workload.value_bytes_most,
            compressible: workload.compressible,
            coordinators: workload.coordinators,
            read_by: workload.read_by,
            read_all_one_in: workload.read_all_one_in,
            remembers: workload.remembers,
            target,
            zones: zones.clone(),
            operations: workload.operations.clone(),
        }
    }
}

/// What clients read and write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// Rows of the default keyspace.
    Rows,
    /// Rows of a newly created keyspace, which some nodes may not know yet.
    Keyspace,
    /// The same, using the keyspace's default consistency levels, which are altered repeatedly.
    Defaults,
    /// Sets that clients add to and remove from, in a keyspace that keeps siblings.
    Carts,
    /// Cells of a wide keyspace, of which the latest few are read.
    Cells,
    /// Linearizable registers, including compare-and-set.
    Registers,
    /// Linearizable documents, including patches and index queries.
    Documents,
    /// Settings in the metadata Raft group. Every operation goes through consensus.
    Settings,
}

impl Target {
    /// Whether its operations need a majority, whatever their level.
    pub fn uses_consensus(self) -> bool {
        self.working().uses_consensus()
    }

    fn working(self) -> WorkloadKind {
        match self {
            Self::Rows => WorkloadKind::Rows,
            Self::Keyspace => WorkloadKind::Keyspace,
            Self::Defaults => WorkloadKind::Defaults,
            Self::Carts => WorkloadKind::Carts,
            Self::Cells => WorkloadKind::Cells,
            Self::Registers => WorkloadKind::Registers,
            Self::Documents => WorkloadKind::Documents,
            Self::Settings => WorkloadKind::Settings,
        }
    }

    pub(super) fn of(kind: WorkloadKind) -> Option<Self> {
        let all = [
            Self::Rows,
            Self::Keyspace,
            Self::Defaults,
            Self::Carts,
            Self::Cells,
            Self::Registers,
            Self::Documents,
            Self::Settings,
        ];
        all.into_iter().find(|target| target.working() == kind)
    }
}

/// One line of the verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Expectation {
    /// Acknowledged writes and deletes that are missing after healing.
    LostWrites(Comparison),
    /// Reads that returned a value older than a write acknowledged before they began.
    StaleReads(Comparison),
    /// Deleted values that reappeared, in a read or in the final state.
    Resurrections(Comparison),
    /// Reads of a session that returned something older than the same session had read.
    MonotonicReads(Comparison),
    /// Reads of a session that returned something older than the same session had written.
    ReadYourWrites(Comparison),
    /// Reads of a session that had seen a write, and returned something older than its writer had written before.
    MonotonicWrites(Comparison),
    /// Reads of a session that had seen a write, and returned something older than its writer had read before.
    WritesFollowReads(Comparison),
    /// Whether each key's history is linearizable as a register.
    Linearizable(bool),
    /// All replicas of every key hold equal rows after healing.
    Converged,
    /// The share of selected operations that succeeded.
    Availability {
        /// Which operations.
        of: Selection,
        /// The required share.
        is: Comparison,
    },
    /// The latency of the selected operations that succeeded.
    Latency {
        /// Which operations; always of one kind.
        of: Selection,
        /// The percentile in parts per million: 990,000 is p99, and 1,000,000 is the maximum.
        percentile_ppm: u32,
        /// The latency bound.
        is: Comparison,
    },
    /// The share of writes stalled because flushes or compactions were behind.
    WritesHeldBack(Comparison),
    /// Peak memory of any node: memtables, cached blocks and rows of in-flight requests.
    Memory(Comparison),
    /// Keys whose replicas still differ after healing and anti-entropy repair.
    Unhealed(Comparison),
    /// Rows that anti-entropy repair had to send because nothing else, such as hinted handoff, had delivered them.
    MissingRows(Comparison),
}

impl Expectation {
    pub(super) fn working(&self) -> Check {
        match self.clone() {
            Self::LostWrites(is) => Check::Bound(Metric::LostWrites, is),
            Self::StaleReads(is) => Check::Bound(Metric::StaleReads, is),
            Self::Resurrections(is) => Check::Bound(Metric::Resurrections, is),
            Self::MonotonicReads(is) => Check::Bound(Metric::MonotonicReads, is),
            Self::ReadYourWrites(is) => Check::Bound(Metric::ReadYourWrites, is),
            Self::MonotonicWrites(is) => Check::Bound(Metric::MonotonicWrites, is),
            Self::WritesFollowReads(is) => Check::Bound(Metric::WritesFollowReads, is),
            Self::WritesHeldBack(is) => Check::Bound(Metric::WritesHeldBack, is),
            Self::Memory(is) => Check::Bound(Metric::Memory, is),
            Self::Unhealed(is) => Check::Bound(Metric::Unhealed, is),
            Self::MissingRows(is) => Check::Bound(Metric::MissingRows, is),
            Self::Linearizable(is) => Check::Linearizable(is),
            Self::Converged => Check::Converged,
            Self::Availability { of, is } => Check::Availability { of, is },
            Self::Latency { of, percentile_ppm, is } => {
                Check::Latency { of, percentile_ppm, includes_failed: true, is }
            }
        }
    }

    pub(super) fn of(check: &Check) -> Option<Self> {
        Some(match check.clone() {
            Check::Bound(Metric::LostWrites, is) => Self::LostWrites(is),
            Check::Bound(Metric::StaleReads, is) => Self::StaleReads(is),
            Check::Bound(Metric::Resurrections, is) => Self::Resurrections(is),
            Check::Bound(Metric::MonotonicReads, is) => Self::MonotonicReads(is),
            Check::Bound(Metric::ReadYourWrites, is) => Self::ReadYourWrites(is),
            Check::Bound(Metric::MonotonicWrites, is) => Self::MonotonicWrites(is),
            Check::Bound(Metric::WritesFollowReads, is) => Self::WritesFollowReads(is),
            Check::Bound(Metric::WritesHeldBack, is) => Self::WritesHeldBack(is),
            Check::Bound(Metric::Memory, is) => Self::Memory(is),
            Check::Bound(Metric::Unhealed, is) => Self::Unhealed(is),
            Check::Bound(Metric::MissingRows, is) => Self::MissingRows(is),
            Check::Linearizable(is) => Self::Linearizable(is),
            Check::Converged => Self::Converged,
            Check::Availability { of, is } => Self::Availability { of, is },
            Check::Latency { of, percentile_ppm, includes_failed: true, is } => {
                Self::Latency { of, percentile_ppm, is }
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Expectation {
    /// Formats in scenario file terms: `stale_reads: >= 1`, `availability through n1 during 6s..14s: <= 0%`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.working().fmt(formatter)
    }
}

/// One concrete occurrence of a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScheduledFault {
    /// Its index in `plan.faults`, used to attribute hit counts to declared faults.
    pub fault: usize,
    /// The start time, in microseconds of the workload. For a triggered fault, the earliest start.
    pub at_micros: u64,
    /// The trigger, if any.
    pub when: Option<Trigger>,
    /// The duration; `None` if it lasts until the workload ends or is permanent.
    pub lasts_micros: Option<u64>,
    /// When it is undone or the last crashed node restarts. `None` if it is healed at the end of the workload, is permanent (a clock
    /// step), or is triggered.
    pub until_micros: Option<u64>,
    /// What it does.
    pub injection: Injection,
    /// The display name, such as `faults[0] partition n1 n2 | n3 n4 n5`.
    pub name: String,
}
