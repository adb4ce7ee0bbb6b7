//! The released types of the survey, which are exhaustive and lack later faults, and the functions that take them.
//!
//! Each converts to a `Case`, which does the work.

use std::fmt;

use cluster::coordinator::Level;
use reports::cap::{CapFacts, CapRun};

use super::cell::{Case, Condition, Keys, LEVELS, SIZES, Settings};
use super::facts::facts_of_cases;
use super::survey::{Done, survey_cases};
use crate::scenario::{Plan, ScenarioError};

/// The fault injected in a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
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
    /// The cluster has an extra node, and one node's data is moved away and back.
    MovingData,
}

impl Fault {
    /// All of them, in the order of the report.
    pub const ALL: [Self; 9] = [
        Self::None,
        Self::MinorityCutOff,
        Self::MajoritySplit,
        Self::OneWay,
        Self::Flapping,
        Self::SlowNode,
        Self::CrashLoop,
        Self::SkewedClocks,
        Self::MovingData,
    ];

    /// The name used in cell keys.
    pub fn key(self) -> &'static str {
        self.working().key()
    }

    fn working(self) -> Condition {
        match self {
            Self::None => Condition::None,
            Self::MinorityCutOff => Condition::MinorityCutOff,
            Self::MajoritySplit => Condition::MajoritySplit,
            Self::OneWay => Condition::OneWay,
            Self::Flapping => Condition::Flapping,
            Self::SlowNode => Condition::SlowNode,
            Self::CrashLoop => Condition::CrashLoop,
            Self::SkewedClocks => Condition::SkewedClocks,
            Self::MovingData => Condition::MovingData,
        }
    }
}

/// One cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cell {
    /// Nodes, and replicas of each key.
    pub nodes: u16,
    /// The read consistency level.
    pub read: Level,
    /// The write consistency level.
    pub write: Level,
    /// The injected fault.
    pub fault: Fault,
}

/// Every cell, in the order of the report.
pub fn cells() -> Vec<Cell> {
    let mut cells = Vec::new();
    for fault in Fault::ALL {
        for nodes in SIZES {
            for read in LEVELS {
                cells.extend(LEVELS.map(|write| Cell { nodes, read, write, fault }));
            }
        }
    }
    cells
}

impl fmt::Display for Cell {
    /// `n3-quorum-one-flapping`: N, R, W, fault.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.working().fmt(formatter)
    }
}

impl Cell {
    /// R and W.
    pub fn replicas(&self) -> (usize, usize) {
        self.working().replicas()
    }

    /// Whether read and write quorums intersect (R + W > N).
    pub fn quorums_meet(&self) -> bool {
        self.working().quorums_meet()
    }

    /// Whether clocks are synchronized.
    pub fn in_step(&self) -> bool {
        self.working().fault != Condition::SkewedClocks
    }

    /// The seed of the `run`-th run.
    pub fn seed(&self, settings: &Settings, run: u64) -> u64 {
        self.working().seed(settings, run)
    }

    /// The sides of a lasting partition, as 0-based node indexes; a single side if there is no partition.
    pub fn sides(&self) -> Vec<Vec<usize>> {
        self.working().sides()
    }

    /// The nodes that the fault targets; empty if it affects all nodes equally.
    pub fn struck(&self) -> Vec<usize> {
        self.working().struck()
    }

    /// The cell as a scenario, for its `run`-th run.
    pub fn text(&self, settings: &Settings, run: u64) -> String {
        self.working().text(settings, run)
    }

    /// The plan parsed from the cell's scenario text. An error indicates a bug in that text.
    pub fn plan(&self, settings: &Settings, run: u64) -> Result<Plan, ScenarioError> {
        self.working().scenario(settings, run).map(|scenario| scenario.to_plan())
    }

    fn working(&self) -> Case {
        Case { nodes: self.nodes, read: self.read, write: self.write, fault: self.fault.working(), keys: Keys::Rows }
    }
}

/// A cell of the report, by type of key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Surveyed {
    /// Last-write-wins rows.
    Newest(Cell),
    /// Carts in a keyspace that keeps siblings.
    Siblings(Cell),
    /// Linearizable registers (CASPaxos).
    Registers(Cell),
    /// Settings of the metadata group.
    Group(Cell),
}

impl From<Cell> for Surveyed {
    fn from(cell: Cell) -> Self {
        Self::Newest(cell)
    }
}

impl fmt::Display for Surveyed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.working().fmt(formatter)
    }
}

/// Every cell with a [`Fault`] and any type of key, in the order of the report.
pub fn surveyed() -> Vec<Surveyed> {
    let mut all: Vec<Surveyed> = cells().into_iter().map(Surveyed::Newest).collect();
    for fault in Fault::ALL {
        for nodes in SIZES {
            let cell = Cell { nodes, read: Level::Quorum, write: Level::Quorum, fault };
            all.extend([Surveyed::Siblings(cell), Surveyed::Registers(cell), Surveyed::Group(cell)]);
        }
    }
    all
}

impl Surveyed {
    /// The underlying cluster size, consistency levels and fault.
    pub fn cell(&self) -> &Cell {
        match self {
            Self::Newest(cell) | Self::Siblings(cell) | Self::Registers(cell) | Self::Group(cell) => cell,
        }
    }

    /// The label shown instead of the consistency levels, for modes in which they are fixed.
    pub fn word(&self) -> Option<&'static str> {
        self.working().keys.label()
    }

    /// Whether clock skew can cause lost writes or stale reads, which is the case only when timestamps order writes.
    pub fn believes_clocks(&self) -> bool {
        matches!(self, Self::Newest(_))
    }

    /// The cell as a scenario, for its `run`-th run.
    pub fn text(&self, settings: &Settings, run: u64) -> String {
        self.working().text(settings, run)
    }

    /// Runs it once and measures it. Panics if its scenario text is invalid, which is a bug.
    pub fn measure(&self, settings: &Settings, run: u64) -> CapRun {
        self.working().measure(settings, run)
    }

    fn working(&self) -> Case {
        let keys = match self {
            Self::Newest(_) => Keys::Rows,
            Self::Siblings(_) => Keys::Siblings,
            Self::Registers(_) => Keys::Registers,
            Self::Group(_) => Keys::Settings,
        };
        Case { keys, ..self.cell().working() }
    }
}

/// Runs a cell once and measures it. Panics if its scenario text is invalid, which is a bug.
pub fn measure(cell: &Cell, settings: &Settings, run: u64) -> CapRun {
    cell.working().measure(settings, run)
}

/// Executes `runs` runs of each cell, `jobs` at a time, skipping those in `done`. `hear` receives each new run, on any thread.
/// Returns each cell's runs in order.
pub fn survey<C: Into<Surveyed> + Copy + Sync>(
    cells: &[C],
    settings: &Settings,
    runs: u64,
    jobs: usize,
    done: &Done,
    hear: &(dyn Fn(&C, u64, &CapRun) + Sync),
) -> Vec<Vec<CapRun>> {
    survey_cases(&working(cells), settings, runs, jobs, done, &|index, run, measured| {
        hear(&cells[index], run, measured)
    })
}

/// Builds the report data. `folder` holds the cells' scenario files, and `command` regenerates the report.
pub fn facts<C: Into<Surveyed> + Copy>(
    cells: &[C],
    runs: Vec<Vec<CapRun>>,
    settings: &Settings,
    folder: &str,
    command: String,
) -> CapFacts {
    facts_of_cases(&working(cells), runs, settings, folder, command)
}

fn working<C: Into<Surveyed> + Copy>(cells: &[C]) -> Vec<Case> {
    cells.iter().map(|cell| (*cell).into().working()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_released_cells_are_those_without_a_lost_disk() {
        let mut expected = Case::all();
        expected.retain(|case| ![Condition::LostDisk, Condition::ClockOrder].contains(&case.fault));
        assert_eq!(working(&surveyed()), expected);
        assert_eq!((cells().len(), expected.len()), (162, 216));
    }
}
