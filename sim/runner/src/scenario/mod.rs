//! Scenario files: a cluster, a workload, faults and expectations, written in YAML and replayed from a seed.
//!
//! ```text
//!   YAML text ──yaml──▶ raw::Scenario ──validate──▶ Scenario ──schedule, seed──▶ [Occurrence]
//!             syntax, shape,          units, names,     │       times and `any` resolved
//!             unknown keys            contradictions    ╰──write──▶ YAML that loads back to it
//! ```
//!
//! [`Scenario::parse`] does all validation. It reports every error at once, each with file, line, field and a suggested fix (`errors`).
//!
//! The header of `raw` lists the keys and their defaults, `scenarios/FAULTS.md` lists the faults, and the fields of [`Scenario`] explain their
//! meaning. A fault still active when the workload ends is healed then, regardless of its `for`.
//!
//! This module runs nothing; the test harness executes the plan and its schedule.

mod background;
mod budget;
mod checks;
mod comparison;
mod library;
mod parts;
mod plan;
mod raw;
mod validate;
mod version;
mod workload;
mod write;

#[cfg(test)]
mod tests;

use std::path::Path;

use engine::world::Rng;
use stormglass_harness::file;

pub(crate) use background::{ColdKeyspace, Component, DataModel, KeyspaceKind, SHORT_GC_GRACE_MICROS};
pub use background::{GC_GRACE_MICROS, OperatorPlan};
pub use budget::Budget;
pub(crate) use budget::{damage, note};
pub use checks::{Check, Metric};
pub use comparison::{Comparison, Operator, Selection, Unit};
pub use library::{LibraryEntry, library, library_at_hand};
pub use parts::{Part, Parts};
pub use plan::Scenario;
pub use plan::{ClockPlan, ClusterPlan, Compaction, DiskPlan, Durability, LinkPlan, NetworkPlan, Recoveries, Survival};
pub use stormglass_harness::errors::{PROBLEMS_SHOWN_MAX, Problem, Problems, ScenarioError};
pub use stormglass_harness::schedule::Occurrence;
pub use version::{Upgrade, VersionPlan};
pub use workload::{Coordinators, KeyDistribution, ListedOperation, PerKind, ReadBy, Window, near_node};
pub use workload::{WorkloadKind, WorkloadSettings};

pub use crate::fault::{
    Again, Condition, Cue, Damage, Event, Fault, FaultEntry, MessageVerdict, MetadataFault, NodeChoice, Power, Recrash,
    ResolvedFault, Start, Turn, Victim, Victims, WayVerdict, after_crash,
};
pub use crate::yaml::{
    Contradiction, FieldPath, Flaw, Latency, Member, TIME_MICROS_MAX, TimeRange, WHOLE_PPM, share_text,
    time_signed_text, time_text,
};
use crate::yaml::{Node, Note, load};

impl Scenario {
    /// Loads a scenario by path or by library name.
    pub fn find(named: &Path) -> Result<Self, ScenarioError> {
        library::find(named)
    }

    /// Reads and validates a scenario file.
    pub fn load(path: &Path) -> Result<Self, ScenarioError> {
        Self::parse(&path.display().to_string(), &file::read(path)?)
    }

    /// Parses and validates a scenario's text. `file` is the name shown in errors and reports.
    pub fn parse(file: &str, text: &str) -> Result<Self, ScenarioError> {
        file::parse(file, text, |tree| Self::from_tree(file, tree))
    }

    /// Validates a file that is already parsed.
    pub fn from_tree(file: &str, tree: &Node) -> Result<Self, Vec<Note>> {
        file::validate(tree, |raw| validate::scenario(file, raw))
    }

    /// All fault occurrences in time order. The same scenario and seed give the same schedule; `rng` is not advanced.
    pub fn schedule(&self, rng: &Rng) -> Vec<Occurrence> {
        let nodes: Vec<_> = self.cluster.nodes().collect();
        stormglass_harness::schedule::schedule(&self.faults, &nodes, self.workload.duration_micros, rng)
    }

    /// Whether a scenario built in code is valid: it round-trips through YAML and validation unchanged.
    pub fn is_valid(&self) -> bool {
        let tree = load::tree(&self.to_yaml(&[]));
        tree.is_ok_and(|tree| Self::from_tree(&self.file, &tree).is_ok_and(|loaded| loaded == *self))
    }

    /// The faults that are valid together with the accepted faults before them. The others conflict with an earlier fault (for
    /// example, both set the same disk setting) or need a different cluster.
    ///
    /// Equivalent to calling [`Self::is_valid`] after adding each fault, but parses each fault only once.
    pub(crate) fn possible_faults(&self) -> Vec<FaultEntry> {
        let mut possible = Self { faults: Vec::new(), ..self.clone() };
        let Ok(Node::Map(others)) = load::tree(&possible.to_yaml(&[])) else { return Vec::new() };
        let mut read = Vec::new();
        for fault in &self.faults {
            let Ok(node) = load::tree(&fault.to_yaml()) else { continue };
            read.push(node);
            possible.faults.push(fault.clone());
            let faults = ("faults".to_string(), Node::List(read.clone()));
            let tree = Node::Map(others.iter().cloned().chain([faults]).collect());
            if !Self::from_tree(&self.file, &tree).is_ok_and(|loaded| loaded == possible) {
                read.pop();
                possible.faults.pop();
            }
        }
        possible.faults
    }
}
