//! Scenario files: a cluster, a workload, faults and expectations, written in YAML and replayed from a seed.
//!
//! ```text
//!   YAML text ──yaml──▶ raw::Scenario ──validate──▶ Plan ──schedule, seed──▶ [ScheduledFault]
//!             syntax, shape,          units, names,       times and `any` resolved
//!             unknown keys            contradictions
//!      ▲──────────────────────────────write────────────────────────▶ (serializes a plan as YAML that loads back to it)
//! ```
//!
//! [`parse`] does all validation. It reports every error at once, each with file, line, field and a suggested fix (`errors`).
//!
//! The header of `raw` lists the keys and their defaults, `scenarios/FAULTS.md` lists the faults, and the fields of [`Plan`] explain their
//! meaning. A fault still active when the workload ends is healed then, regardless of its `for`.
//!
//! This module runs nothing; the test harness executes the plan and its schedule.

mod budget;
mod expectation;
mod extras;
mod library;
mod plan;
mod raw;
mod validate;
mod workload;
mod write;

#[cfg(test)]
mod tests;

use std::path::Path;

use engine::world::Rng;
use stormglass_harness::file;

pub use budget::Budget;
pub(crate) use budget::{damage, note};
pub use expectation::{Comparison, Expectation, Operator, Selection, Unit};
pub(crate) use extras::{ColdKeyspace, DataModel, KeyspaceKind, SHORT_GC_GRACE_MICROS};
#[doc(hidden)]
pub use extras::{Extras, GC_GRACE_MICROS, OperatorPlan};
pub use library::{LibraryEntry, find, library, library_at_hand};
pub use plan::{
    ClockPlan, ClusterPlan, Compaction, DiskPlan, Durability, LinkPlan, NetworkPlan, Plan, Recoveries, Survival,
};
pub use stormglass_harness::errors::{PROBLEMS_SHOWN_MAX, Problem, Problems, ScenarioError};
pub use stormglass_harness::schedule::ScheduledFault;
pub use validate::with_operations;
pub use workload::{
    Coordinators, KeyDistribution, ListedOperation, PerKind, ReadBy, Target, Window, WorkloadPlan, near_node,
};
pub use write::write;

pub use crate::fault::{
    Action, Again, Damage, Event, FaultPlan, Happening, Injection, MessageVerdict, MetadataFault, NodeChoice, Power,
    Recrash, Times, Trigger, Turn, Victim, Victims, WayVerdict, after_crash, fault_text,
};
pub use crate::yaml::{
    Contradiction, FieldPath, Flaw, Latency, Member, TIME_MICROS_MAX, TimeRange, WHOLE_PPM, share_text,
    time_signed_text, time_text,
};
use crate::yaml::{Node, Note, load};

/// Reads and validates a scenario file.
pub fn load(path: &Path) -> Result<Plan, ScenarioError> {
    parse(&path.display().to_string(), &file::read(path)?)
}

/// Parses and validates a scenario's text. `file` is the name shown in errors and reports.
pub fn parse(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    file::parse(file, text, |tree| plan_of(file, tree))
}

/// All fault occurrences in time order. The same plan and seed give the same schedule; `rng` is not advanced.
pub fn schedule(plan: &Plan, rng: &Rng) -> Vec<ScheduledFault> {
    let nodes: Vec<_> = plan.cluster.nodes().collect();
    stormglass_harness::schedule::schedule(&plan.faults, &nodes, plan.workload.duration_micros, rng)
}

/// Whether a plan built in code is valid: it round-trips through YAML and validation unchanged.
pub fn is_valid(plan: &Plan) -> bool {
    let text = write(plan, &[]);
    load::tree(&text).is_ok_and(|tree| plan_of(&plan.file, &tree).is_ok_and(|loaded| loaded == *plan))
}

/// The plan's faults that are valid together with the accepted faults before them. The others conflict with an earlier fault (for
/// example, both set the same disk setting) or need a different cluster.
///
/// Equivalent to calling [`is_valid`] after adding each fault, but parses each fault only once.
pub fn possible_faults(plan: &Plan) -> Vec<FaultPlan> {
    let mut possible = Plan { faults: Vec::new(), ..plan.clone() };
    let Ok(Node::Map(others)) = load::tree(&write(&possible, &[])) else { return Vec::new() };
    let mut read = Vec::new();
    for fault in &plan.faults {
        let Ok(node) = load::tree(&fault_text(fault)) else { continue };
        read.push(node);
        possible.faults.push(fault.clone());
        let faults = ("faults".to_string(), Node::List(read.clone()));
        let tree = Node::Map(others.iter().cloned().chain([faults]).collect());
        if !plan_of(&plan.file, &tree).is_ok_and(|loaded| loaded == possible) {
            read.pop();
            possible.faults.pop();
        }
    }
    possible.faults
}

fn plan_of(file: &str, tree: &Node) -> Result<Plan, Vec<Note>> {
    file::validate(tree, |raw| validate::plan(file, raw))
}
