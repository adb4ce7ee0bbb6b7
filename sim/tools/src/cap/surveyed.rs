//! Extends the survey beyond R and W to conflict modes other than last-write-wins.
//!
//! ```text
//!   n3-quorum-one-flapping    last-write-wins rows, with R and W as named
//!   n3-siblings-flapping      carts that clients add to; concurrent writes become siblings; R and W are quorum
//!   n3-registers-flapping     compare-and-set keys, with per-key consensus
//!   n3-group-flapping         Raft group settings: every read and write needs a majority of the group
//! ```
//!
//! Each of these modes needs a quorum, so it uses the sides, faults and seeds of the quorum/quorum cell.

use std::fmt;

use cluster::coordinator::Level;
use reports::cap::CapRun;

use super::cell::{Cell, Fault, SIZES, Settings, cells};
use super::measure::{measure, measure_plan};
use crate::scenario::Scenario;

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
        let cell = self.cell();
        match self.word() {
            None => cell.fmt(formatter),
            Some(word) => write!(formatter, "n{}-{word}-{}", cell.nodes, cell.fault.key()),
        }
    }
}

/// Everything that is surveyed, in the order of the report.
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
        match self {
            Self::Newest(_) => None,
            Self::Siblings(_) => Some("siblings"),
            Self::Registers(_) => Some("registers"),
            Self::Group(_) => Some("group"),
        }
    }

    /// Whether clock skew can cause lost writes or stale reads, which is the case only when timestamps order writes.
    pub fn believes_clocks(&self) -> bool {
        matches!(self, Self::Newest(_))
    }

    /// The cell as a scenario, for its `run`-th run.
    pub fn text(&self, settings: &Settings, run: u64) -> String {
        let cell = self.cell();
        let text = cell.text(settings, run);
        let (target, about) = match self {
            Self::Newest(_) => return text,
            Self::Siblings(_) => ("carts", "Clients add to sets in a keyspace that keeps siblings."),
            Self::Registers(_) => ("registers", "Clients compare and set keys of a linearizable keyspace."),
            Self::Group(_) => ("settings", "Clients read and write settings of the metadata group."),
        };
        let text = text.replacen(&format!("CAP cell {cell}"), &format!("CAP cell {self}"), 1);
        let text = text.replacen("One cell of the CAP report.", &format!("One cell of the CAP report. {about}"), 1);
        // The rebalancing cell already has a metadata group.
        let text = if cell.fault == Fault::MovingData {
            text
        } else {
            text.replacen(", partitions: 16", ", partitions: 16, metadata: true", 1)
        };
        let text = text.replacen("workload:\n", &format!("workload:\n  target: {target}\n"), 1);
        // These modes must tolerate clock skew, so add the expectations that the base cell omits.
        match cell.in_step() {
            true => text,
            false => text.replacen("expect:\n", "expect:\n  stale_reads: 0\n  lost_writes: 0\n", 1),
        }
    }

    /// Runs it once and measures it.
    ///
    /// # Panics
    /// If its scenario text is invalid, which is a bug.
    pub fn measure(&self, settings: &Settings, run: u64) -> CapRun {
        if let Self::Newest(cell) = self {
            return measure(cell, settings, run);
        }
        let plan = Scenario::parse(&format!("{self}.yaml"), &self.text(settings, run));
        let plan = plan.unwrap_or_else(|error| panic!("cell {self} is not a valid scenario: {error}"));
        measure_plan(self.cell(), settings, self.cell().seed(settings, run), &plan)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::WorkloadKind;

    #[test]
    fn whatever_is_surveyed_is_a_scenario_of_its_own_kind() {
        let settings = Settings { seed: 1, duration_micros: Settings::DURATION_MICROS_MIN };
        let all = surveyed();
        assert_eq!(all.len(), 162 + 54);
        for one in all.iter().filter(|one| one.word().is_some()) {
            let plan =
                Scenario::parse("cell.yaml", &one.text(&settings, 0)).unwrap_or_else(|error| panic!("{one}: {error}"));
            let target = match one {
                Surveyed::Group(_) => WorkloadKind::Settings,
                Surveyed::Registers(_) => WorkloadKind::Registers,
                _ => WorkloadKind::Carts,
            };
            assert_eq!((plan.workload.target, plan.cluster.metadata), (target, true), "{one}");
            assert!(plan.name.ends_with(&one.to_string()), "{}", plan.name);
        }
    }
}
