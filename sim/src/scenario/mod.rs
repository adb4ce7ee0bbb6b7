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
mod errors;
mod expectation;
mod extras;
mod library;
mod plan;
mod raw;
mod schedule;
mod validate;
mod workload;
mod write;

#[cfg(test)]
mod tests;

use std::fs;
use std::path::Path;

pub use budget::Budget;
pub(crate) use budget::{damage, note};
pub use errors::{PROBLEMS_SHOWN_MAX, Problem, Problems, ScenarioError};
pub use expectation::{Comparison, Expectation, Operator, Selection, Unit};
pub(crate) use extras::{ColdKeyspace, DataModel, GC_GRACE_MICROS, KeyspaceKind, SHORT_GC_GRACE_MICROS};
#[cfg(feature = "tools")]
pub(crate) use extras::{Extras, OperatorPlan};
pub use library::{LibraryEntry, find, library, library_at_hand};
pub use plan::{
    ClockPlan, ClusterPlan, Compaction, DiskPlan, Durability, LinkPlan, NetworkPlan, Plan, Recoveries, Survival,
};
pub use schedule::{ScheduledFault, schedule};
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
use crate::yaml::{Node, Note, PlacedFlaw, load, read};

/// The maximum size of a scenario file, about thirty times a typical one. YAML parsing is quadratic in nesting depth, and this
/// limit keeps the worst case to a second or two.
const FILE_BYTES_MAX: usize = 64 * 1024;

/// Reads and validates a scenario file.
pub fn load(path: &Path) -> Result<Plan, ScenarioError> {
    let file = path.display().to_string();
    match fs::read(path) {
        Err(source) => Err(ScenarioError::Unreadable { file, source }),
        Ok(bytes) => match cluster::text::decode(bytes) {
            Ok(text) => parse(&file, &text),
            Err(message) => Err(refused(&file, vec![(None, FieldPath::root(), Flaw::Syntax { message })], 0)),
        },
    }
}

/// Parses and validates a scenario's text. `file` is the name shown in errors and reports.
pub fn parse(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    if text.len() > FILE_BYTES_MAX {
        let flaw = Flaw::TooBig { bytes: text.len(), bytes_max: FILE_BYTES_MAX };
        return Err(refused(file, vec![(None, FieldPath::root(), flaw)], 0));
    }
    parse_of_any_length(file, text)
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

fn parse_of_any_length(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    let tree = load::tree(text).map_err(|placed| refused(file, vec![*placed], 0))?;
    plan_of(file, &tree).map_err(|notes| refused_notes(file, text, notes))
}

fn plan_of(file: &str, tree: &Node) -> Result<Plan, Vec<Note>> {
    let (raw, mut notes) = read(tree);
    let plan = raw.map_or_else(|| Err(Vec::new()), |raw| validate::plan(file, &raw));
    if let Err(more) = &plan {
        notes.extend(more.iter().cloned());
    }
    // A value of the wrong shape was read as empty, so the other errors may be consequences of it.
    if notes.iter().any(|(_, flaw)| flaw.is_of_shape()) {
        notes.retain(|(_, flaw)| flaw.is_of_shape());
    }
    if notes.is_empty() { plan } else { Err(notes) }
}

/// Finds line numbers for the errors shown. Each lookup rescans the text, so their number is limited.
fn refused_notes(file: &str, text: &str, mut notes: Vec<Note>) -> ScenarioError {
    let hidden_count = notes.len().saturating_sub(PROBLEMS_SHOWN_MAX);
    notes.truncate(PROBLEMS_SHOWN_MAX);
    let placed = notes.into_iter().map(|(path, flaw)| (load::line_of(text, &path), path, flaw)).collect();
    refused(file, placed, hidden_count)
}

fn refused(file: &str, placed: Vec<PlacedFlaw>, hidden_count: usize) -> ScenarioError {
    let mut problems: Vec<Problem> =
        placed.into_iter().map(|(line, path, flaw)| Problem { line, path, flaw }).collect();
    problems.sort_by_key(|problem| problem.line);
    ScenarioError::Refused(Problems { file: file.to_string(), problems, hidden_count })
}
