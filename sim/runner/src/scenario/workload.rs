//! The workload section of a plan: operation mix, keys, coordinators and consistency levels.
//!
//! Operations arrive at a fixed total rate, split among nodes in proportion to their initial clients. An arrival that finds no idle
//! session at its node opens a new one, so slow operations and down nodes do not reduce the load (no coordinated omission). A session
//! is closed after an `unknown` outcome. A scenario may instead list its operations explicitly, as the output of `storm shrink` does.
//! This file holds only the parameters; the clients are in `run::sessions`, and their operations in `run::workloads`.

use std::fmt;

use cluster::coordinator::Level;
use cluster::world::NodeId;

use super::background::KeyspaceKind;
use crate::history::OperationKind;
use crate::yaml::time_text;

/// What the clients do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkloadSettings {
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
    pub target: WorkloadKind,
    /// One client in this many reads at `all`, regardless of the read level; 0 for none.
    pub read_all_one_in: u32,
    /// Whether clients use session tokens, so that they never read a version older than one they have seen.
    pub remembers: bool,
    /// The most operations that arrive together, mostly for one key; at least 1.
    pub burst: u32,
    /// Whether a node's writes of a key may be held back while a client writes that key.
    pub races: bool,
    /// The explicit operations in time order; empty for a random workload. If non-empty, the mix holds the count of each kind.
    pub operations: Vec<ListedOperation>,
}

impl WorkloadSettings {
    /// A generous estimate of the number of operations in a random workload.
    pub fn arrivals_expected(&self) -> usize {
        let expected = u128::from(self.operations_per_second) * u128::from(self.duration_micros) / 1_000_000;
        // Arrivals are random, so allow for a few more than the mean.
        usize::try_from(expected + expected / 16).unwrap_or(usize::MAX).min(1 << 20)
    }
}

/// An explicitly listed operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ListedOperation {
    /// When the client receives it; before the end of the workload. A busy client sends it after its current operation, and a closed
    /// client never sends it.
    pub at_micros: u64,
    /// The session, below `client_count`.
    pub client: u32,
    /// The kind of operation.
    pub kind: OperationKind,
    /// The key's number, below `key_count`.
    pub key: u32,
    /// The value length of a write; 0 for other kinds.
    pub value_bytes: u32,
    /// The coordinator; `None` for the client's near node.
    pub through: Option<NodeId>,
}

/// One value for each kind of operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PerKind<T> {
    /// For reads.
    pub read: T,
    /// For writes.
    pub write: T,
    /// For deletes.
    pub delete: T,
}

impl<T: Copy> PerKind<T> {
    /// The value for `kind`.
    pub fn of(&self, kind: OperationKind) -> T {
        match kind {
            OperationKind::Read => self.read,
            OperationKind::Write => self.write,
            OperationKind::Delete => self.delete,
        }
    }
}

/// How often each key is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyDistribution {
    /// All keys are equally likely.
    Uniform,
    /// The probability of the k-th key is proportional to k to the power of minus the exponent.
    Zipf {
        /// 990 is 0.99; from 1 to 5,000.
        exponent_thousandths: u32,
    },
}

/// How a client chooses its coordinator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coordinators {
    /// The client's near node, whether or not it is a replica.
    Any,
    /// A node that holds the key.
    Owners,
    /// A node that does not hold the key.
    Outsiders,
}

/// What clients read and write. Add a new workload at the end, and its operations in `run::workloads`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadKind {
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

impl WorkloadKind {
    /// With their names in scenario files, in the order of their declaration.
    pub(crate) const ALL: &[(&'static str, Self)] = &[
        ("rows", Self::Rows),
        ("keyspace", Self::Keyspace),
        ("defaults", Self::Defaults),
        ("carts", Self::Carts),
        ("cells", Self::Cells),
        ("registers", Self::Registers),
        ("documents", Self::Documents),
        ("settings", Self::Settings),
    ];

    pub(crate) fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, target)| *target == self).expect("every target has a name").0
    }

    /// The kind of keyspace that holds its keys, which decides their guarantees; `None` for the metadata group.
    pub(crate) fn kind(self) -> Option<KeyspaceKind> {
        match self {
            Self::Rows | Self::Keyspace | Self::Defaults => Some(KeyspaceKind::Lww),
            Self::Carts => Some(KeyspaceKind::Siblings),
            Self::Cells => Some(KeyspaceKind::Wide),
            Self::Registers => Some(KeyspaceKind::Linearizable),
            Self::Documents => Some(KeyspaceKind::Document),
            Self::Settings => None,
        }
    }

    /// Whether its operations need a majority, whatever their level.
    pub fn uses_consensus(self) -> bool {
        matches!(self.kind(), None | Some(KeyspaceKind::Linearizable | KeyspaceKind::Document))
    }

    pub(crate) fn is_default_keyspace(self) -> bool {
        self == Self::Rows
    }
}

/// How a client reads a key. Both methods give the same guarantees, so every check applies to both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadBy {
    /// A point read.
    Get,
    /// A paged scan that starts before the key and stops once it has passed it.
    Scan,
}

/// A client's near node: client *n* is at node `n mod nodes`, counted from the first.
pub fn near_node(client: u32, node_count: u16) -> NodeId {
    NodeId((client % u32::from(node_count)) as u16 + 1)
}

/// Part of the workload's time: from (inclusive) until (exclusive).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Window {
    /// Microseconds.
    pub from_micros: u64,
    /// Microseconds; more than `from_micros`.
    pub until_micros: u64,
}

impl Window {
    /// Whether an operation invoked at this time belongs to the window.
    pub fn contains(self, micros: u64) -> bool {
        (self.from_micros..self.until_micros).contains(&micros)
    }
}

impl fmt::Display for Window {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}..{}", time_text(self.from_micros), time_text(self.until_micros))
    }
}
