//! One cell of the CAP survey: a cluster size, a type of key, read and write consistency levels, and a fault.
//!
//! ```text
//!   0 s ─── no fault ─── 1/4 ══════ the fault is active ══════ 3/4 ─── no fault ─── duration
//!
//!   N = 3   n1 | n2 n3           minority | majority          n1 | n2 | n3           no majority anywhere
//!   N = 5   n1 n2 | n3 n4 n5                                  n1 n2 | n3 n4 | n5
//! ```
//!
//! Every node replicates every key, so availability depends only on the side of the partition. The exception is the rebalancing
//! cell, which has one more node than replicas. A cell is rendered as scenario text and its plan is parsed from that text, so
//! replaying the file runs exactly what was measured.

use std::fmt;
use std::ops::Range;

use cluster::coordinator::{Level, majority};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::scenario::{Scenario, ScenarioError, time_text};

/// The cluster sizes surveyed.
pub const SIZES: [u16; 2] = [3, 5];

/// The consistency levels surveyed.
pub const LEVELS: [Level; 3] = [Level::ONE, Level::Quorum, Level::All];

/// Upper bound on a cell's first seed, to keep seeds readable.
const FIRST_SEED_BELOW: u64 = 1_000_000_000;

/// Clock offset from true time. The sign alternates between nodes.
const SKEW_MICROS: u64 = 200_000;

/// How long a node is cut off before it loses its disk. Otherwise only the writes of the last millisecond would have no other copy.
const CUT_OFF_MICROS: u64 = 300_000;

/// What all cells have in common.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Settings {
    /// The base seed from which all run seeds are derived.
    pub seed: u64,
    /// Virtual time of each run's workload; at least [`Settings::DURATION_MICROS_MIN`].
    pub duration_micros: u64,
}

impl Settings {
    /// In a shorter run, a recurring fault might never fire.
    pub const DURATION_MICROS_MIN: u64 = 4_000_000;

    /// Operations per second.
    pub const RATE: u64 = 200;

    /// Number of keys. Kept small so that writes are soon read.
    pub const KEYS: u64 = 8;

    /// The interval in which the fault is active.
    pub fn fault_micros(&self) -> Range<u64> {
        self.duration_micros / 4..self.duration_micros / 4 * 3
    }
}

/// The fault injected in a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Condition {
    /// No fault.
    None,
    /// A minority is partitioned from the majority.
    MinorityCutOff,
    /// Three sides, none of them a majority.
    MajoritySplit,
    /// Messages from the minority are dropped; messages to it are delivered.
    OneWay,
    /// The minority is partitioned and reconnected twice per second.
    Flapping,
    /// One node's disk and network are slow.
    SlowNode,
    /// One node repeatedly loses power, including during recovery.
    CrashLoop,
    /// Clocks differ, within what the cluster tolerates.
    SkewedClocks,
    /// The same, in a keyspace that lets clocks order its writes.
    ClockOrder,
    /// The cluster has an extra node, and one node's data is moved away and back.
    MovingData,
    /// One node is cut off for a moment, and then restarts with an empty disk.
    LostDisk,
}

impl Condition {
    /// All of them, in the order of the report.
    pub const ALL: [Self; 11] = [
        Self::None,
        Self::MinorityCutOff,
        Self::MajoritySplit,
        Self::OneWay,
        Self::Flapping,
        Self::SlowNode,
        Self::CrashLoop,
        Self::SkewedClocks,
        Self::ClockOrder,
        Self::MovingData,
        Self::LostDisk,
    ];

    /// The name used in cell keys.
    pub fn key(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::MinorityCutOff => "minority-cut-off",
            Self::MajoritySplit => "majority-split",
            Self::OneWay => "one-way",
            Self::Flapping => "flapping",
            Self::SlowNode => "slow-node",
            Self::CrashLoop => "crash-loop",
            Self::SkewedClocks => "skewed-clocks",
            Self::ClockOrder => "clock-order",
            Self::MovingData => "moving-data",
            Self::LostDisk => "lost-disk",
        }
    }
}

/// What the clients of a cell read and write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keys {
    /// Last-write-wins rows.
    Rows,
    /// Carts in a keyspace that keeps siblings.
    Siblings,
    /// Linearizable registers (CASPaxos).
    Registers,
    /// Settings of the metadata group.
    Settings,
}

impl Keys {
    /// What stands for the consistency levels where they are always `quorum`.
    pub(super) fn label(self) -> Option<&'static str> {
        match self {
            Self::Rows => None,
            Self::Siblings => Some("siblings"),
            Self::Registers => Some("registers"),
            Self::Settings => Some("group"),
        }
    }

    /// The workload's `target`.
    fn target(self) -> &'static str {
        match self {
            Self::Rows => "rows",
            Self::Siblings => "carts",
            Self::Registers => "registers",
            Self::Settings => "settings",
        }
    }
}

/// One cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Case {
    /// Nodes, and replicas of each key.
    pub nodes: u16,
    /// The read consistency level.
    pub read: Level,
    /// The write consistency level.
    pub write: Level,
    /// The injected fault.
    pub fault: Condition,
    pub keys: Keys,
}

impl fmt::Display for Case {
    /// N, R, W and the fault, as in `n3-quorum-one-flapping` or `n3-siblings-flapping`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let levels = self.keys.label().map_or_else(|| format!("{}-{}", self.read, self.write), String::from);
        write!(formatter, "n{}-{levels}-{}", self.nodes, self.fault.key())
    }
}

impl Case {
    /// Every cell, in the order of the report.
    pub fn all() -> Vec<Self> {
        let mut rows = Vec::new();
        let mut others = Vec::new();
        for fault in Condition::ALL {
            for nodes in SIZES {
                for read in LEVELS {
                    rows.extend(LEVELS.map(|write| Self { nodes, read, write, fault, keys: Keys::Rows }));
                }
                if fault != Condition::ClockOrder {
                    let at_quorum = |keys| Self { nodes, read: Level::Quorum, write: Level::Quorum, fault, keys };
                    others.extend([Keys::Siblings, Keys::Registers, Keys::Settings].map(at_quorum));
                }
            }
        }
        [rows, others].concat()
    }

    /// R and W.
    pub fn replicas(&self) -> (usize, usize) {
        let nodes = usize::from(self.nodes);
        let of = |level: Level| level.required(nodes).expect("one, quorum and all are valid levels in every cluster");
        (of(self.read), of(self.write))
    }

    /// Whether read and write quorums intersect (R + W > N).
    pub fn quorums_meet(&self) -> bool {
        let (read, write) = self.replicas();
        read + write > usize::from(self.nodes)
    }

    /// Whether theory allows it to lose an acknowledged write.
    pub(super) fn may_lose_writes(&self) -> bool {
        let (_, write) = self.replicas();
        match self.fault {
            Condition::ClockOrder => true,
            Condition::SkewedClocks | Condition::LostDisk => write == 1,
            _ => false,
        }
    }

    /// The seed of the `run`-th run. All types of key meet the same faults.
    pub fn seed(&self, settings: &Settings, run: u64) -> u64 {
        let name = Self { keys: Keys::Rows, ..*self }.to_string();
        xxh3_64_with_seed(name.as_bytes(), settings.seed) % FIRST_SEED_BELOW + run
    }

    /// The sides of a lasting partition, as 0-based node indexes; a single side if there is no partition. `OneWay` also has two
    /// sides, because either the requests or the responses between them are lost.
    pub fn sides(&self) -> Vec<Vec<usize>> {
        let nodes = usize::from(self.nodes);
        let minority = nodes - majority(nodes);
        match self.fault {
            Condition::MinorityCutOff | Condition::OneWay => vec![(0..minority).collect(), (minority..nodes).collect()],
            Condition::MajoritySplit => {
                vec![(0..minority).collect(), (minority..2 * minority).collect(), (2 * minority..nodes).collect()]
            }
            _ => vec![(0..nodes).collect()],
        }
    }

    /// The nodes that the fault targets; empty if it affects all nodes equally.
    pub fn struck(&self) -> Vec<usize> {
        let nodes = usize::from(self.nodes);
        match self.fault {
            Condition::None
            | Condition::MajoritySplit
            | Condition::SkewedClocks
            | Condition::ClockOrder
            | Condition::MovingData => Vec::new(),
            Condition::MinorityCutOff | Condition::OneWay | Condition::Flapping => {
                (0..nodes - majority(nodes)).collect()
            }
            Condition::SlowNode | Condition::CrashLoop | Condition::LostDisk => vec![0],
        }
    }

    /// The cell as a scenario, for its `run`-th run.
    pub fn text(&self, settings: &Settings, run: u64) -> String {
        let Self { nodes, read, write, fault, keys } = self;
        let (read_replicas, write_replicas) = self.replicas();
        let sign = if self.quorums_meet() { ">" } else { "<=" };
        let clients = 10 * nodes;
        let members = nodes + u16::from(*fault == Condition::MovingData);
        let (target, order) = match fault {
            Condition::ClockOrder => ("keyspace", "clock"),
            _ => (keys.target(), "quorum"),
        };
        let (duration, rate) = (time_text(settings.duration_micros), Settings::RATE);
        let mut text = format!(
            "name: CAP cell {self}\n\
             about: >-\n  \
             One cell of the CAP report. N is {nodes}, reads ask {read_replicas} and writes {write_replicas} replicas, \
             and R + W {sign} N.\n\
             seed: {}\n\
             cluster: {{ nodes: {members}, replication: {nodes}, partitions: 64, order: {order}, durability: always,\n  \
             timeout: 1s, max_clock_offset: 500ms, memtable_bytes: 64MiB, memory_bytes: 256MiB, compaction: leveled }}\n\
             operator: {{ backups: false, reopens: true }}\n\
             network: {{ latency: {{ median: 1ms, p99: 10ms }} }}\n\
             disk: {{ latency: {{ median: 80us, p99: 2ms }} }}\n",
            self.seed(settings, run)
        );
        if matches!(fault, Condition::SkewedClocks | Condition::ClockOrder) {
            text.push_str(&self.clocks());
        }
        text.push_str(&format!(
            "workload:\n  \
             target: {target}\n  \
             clients: {clients}\n  \
             duration: {duration}\n  \
             rate: {rate}/s\n  \
             timeout: 2s\n  \
             keys: {{ count: {}, distribution: uniform }}\n  \
             mix: {{ read: 50, write: 50 }}\n  \
             consistency: {{ read: {read}, write: {write} }}\n",
            Settings::KEYS
        ));
        let faults = self.faults(settings);
        if !faults.is_empty() {
            text.push_str(&format!("faults:\n{faults}"));
        }
        text.push_str("expect:\n");
        if self.quorums_meet() && !self.may_lose_writes() {
            text.push_str("  stale_reads: 0\n");
        }
        if !self.may_lose_writes() {
            text.push_str("  lost_writes: 0\n");
        }
        text.push_str("  converged: true\nat_least: { read: 0, write: 0 }\n");
        text
    }

    /// The scenario parsed from the cell's scenario text. An error indicates a bug in that text.
    pub(super) fn scenario(&self, settings: &Settings, run: u64) -> Result<Scenario, ScenarioError> {
        Scenario::parse(&format!("{self}.yaml"), &self.text(settings, run))
    }

    /// Skews one or two pairs of clocks in opposite directions, leaving the last node accurate. No node exceeds the maximum offset
    /// from a majority.
    fn clocks(&self) -> String {
        let mut text = "clocks:\n".to_string();
        for node in 1..self.nodes {
            let sign = if node % 2 == 1 { "-" } else { "" };
            text.push_str(&format!("  - {{ node: n{node}, skew: {sign}{} }}\n", time_text(SKEW_MICROS)));
        }
        text
    }

    fn faults(&self, settings: &Settings) -> String {
        let window = settings.fault_micros();
        let (at, lasts) = (time_text(window.start), time_text(window.end - window.start));
        let names =
            |places: &[usize]| places.iter().map(|place| format!("n{}", place + 1)).collect::<Vec<_>>().join(", ");
        let sides =
            |sides: &[Vec<usize>]| sides.iter().map(|side| format!("[{}]", names(side))).collect::<Vec<_>>().join(", ");
        let all: Vec<usize> = (0..usize::from(self.nodes)).collect();
        let (one, others) = (names(&all[..1]), names(&all[1..]));
        match self.fault {
            Condition::None | Condition::SkewedClocks | Condition::ClockOrder => String::new(),
            Condition::MinorityCutOff | Condition::MajoritySplit => {
                format!("  - {{ at: {at}, for: {lasts}, partition: [{}] }}\n", sides(&self.sides()))
            }
            Condition::MovingData => format!("  - {{ at: {at}, for: {lasts}, metadata: rebalance }}\n"),
            Condition::OneWay => {
                let (from, to) = (names(&self.sides()[0]), names(&self.sides()[1]));
                format!("  - {{ at: {at}, for: {lasts}, partition_one_way: {{ from: [{from}], to: [{to}] }} }}\n")
            }
            Condition::Flapping => {
                let struck = self.struck();
                let rest = all[struck.len()..].to_vec();
                let until = time_text(window.end - 300_000);
                format!(
                    "  - {{ every: 400ms..600ms, from: {at}, until: {until}, for: 100ms..300ms, partition: [{}] }}\n",
                    sides(&[struck, rest])
                )
            }
            Condition::SlowNode => {
                let slow = "latency: { median: 50ms, p99: 200ms }";
                format!(
                    "  - {{ at: {at}, for: {lasts}, slow_disk: {{ node: {one}, by: 50 }} }}\n  \
                     - {{ at: {at}, for: {lasts}, slow_link: {{ from: [{one}], to: [{others}], {slow} }} }}\n  \
                     - {{ at: {at}, for: {lasts}, slow_link: {{ from: [{others}], to: [{one}], {slow} }} }}\n"
                )
            }
            Condition::LostDisk => {
                let cut_off = time_text(CUT_OFF_MICROS);
                let lost_at = time_text(window.start + CUT_OFF_MICROS);
                format!(
                    "  - {{ at: {at}, for: {cut_off}, isolate: {{ node: {one} }} }}\n  \
                     - {{ at: {lost_at}, wipe: {{ node: {one}, down: 500ms }} }}\n"
                )
            }
            Condition::CrashLoop => {
                let until = time_text(window.end - 600_000);
                format!(
                    "  - {{ every: 800ms..1s, from: {at}, until: {until}, crash: {{ node: {one}, power: lost, \
                     down: 100ms..200ms, again: {{ after: 20ms..60ms, times: 2 }} }} }}\n"
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const SETTINGS: Settings = Settings { seed: 1, duration_micros: 10_000_000 };

    #[test]
    fn every_cell_is_a_scenario_with_the_settings_of_the_cell() {
        let cells = Case::all();
        assert_eq!(cells.len(), 2 * ((9 + 3) * 10 + 9));
        for duration_micros in [Settings::DURATION_MICROS_MIN, 10_000_000] {
            for cell in &cells {
                let settings = Settings { seed: 1, duration_micros };
                let plan = cell.scenario(&settings, 3).unwrap_or_else(|error| panic!("{cell}: {error}"));
                let more = u16::from(cell.fault == Condition::MovingData);
                assert_eq!((plan.cluster.node_count, plan.cluster.replication), (cell.nodes + more, cell.nodes));
                assert_eq!((plan.workload.consistency.read, plan.workload.consistency.write), (cell.read, cell.write));
                assert_eq!((plan.seed, plan.workload.duration_micros), (cell.seed(&settings, 3), duration_micros));
                let is_skewed = matches!(cell.fault, Condition::SkewedClocks | Condition::ClockOrder);
                assert_eq!(plan.faults.is_empty(), is_skewed || cell.fault == Condition::None, "{cell}");
                assert_eq!(plan.clocks.is_empty(), !is_skewed, "{cell}");
                assert_eq!(
                    plan.workload.target.uses_consensus(),
                    matches!(cell.keys, Keys::Registers | Keys::Settings)
                );
                assert!(plan.name.ends_with(&cell.to_string()), "{cell}");
            }
        }
    }

    #[test]
    fn cells_have_names_and_seeds_of_their_own() {
        let names: BTreeSet<String> = Case::all().iter().map(Case::to_string).collect();
        let seeds: BTreeSet<u64> = Case::all().iter().map(|cell| cell.seed(&SETTINGS, 0)).collect();
        assert_eq!((names.len(), seeds.len()), (258, 198));
        assert!(names.contains("n5-quorum-one-flapping"), "{names:?}");
    }

    #[test]
    fn a_partition_leaves_a_majority_on_one_side_or_on_none() {
        let cell = |nodes, fault| Case { nodes, read: Level::ONE, write: Level::ONE, fault, keys: Keys::Rows };
        let sizes = |nodes, fault| cell(nodes, fault).sides().iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!((sizes(3, Condition::MinorityCutOff), sizes(5, Condition::OneWay)), (vec![1, 2], vec![2, 3]));
        assert_eq!(
            (sizes(3, Condition::MajoritySplit), sizes(5, Condition::MajoritySplit)),
            (vec![1, 1, 1], vec![2, 2, 1])
        );
    }
}
