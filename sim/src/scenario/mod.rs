//! Scenario files: a cluster, a workload, faults and expectations, as YAML that a person writes and a seed replays.
//!
//! ```text
//!   YAML text ──yaml──▶ raw::Scenario ──validate──▶ Plan ──schedule, seed──▶ [ScheduledFault]
//!             syntax, shape,          units, names,       times and `any` drawn
//!             unknown keys            contradictions
//!      ▲──────────────────────────────write────────────────────────▶ (from a plan to a text that loads to it)
//! ```
//!
//! After [`parse`] nothing checks again. Errors name file, line, field and what to write instead, all at once (`errors`).
//!
//! Which keys there are, with their defaults, is at the head of `raw`, and for faults in `scenarios/FAULTS.md`; what they mean is
//! said at the fields of [`Plan`]. A fault that still goes on when the workload ends is healed then, whatever its `for` says.
//!
//! What it does not do: run anything. The laboratory takes a plan and a schedule and carries them out.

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
pub(crate) use extras::{ColdKeyspace, Extras, GC_GRACE_MICROS, KeyspaceKind, OperatorPlan, SHORT_GC_GRACE_MICROS};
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

/// No scenario file is longer: thirty times what a person writes, and little enough that the YAML reader, whose time grows
/// with the square of the depth of maps in maps, is done with the worst of them in a second or two.
const FILE_BYTES_MAX: usize = 64 * 1024;

/// Reads a scenario file and makes its plan.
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

/// Makes the plan of a scenario's text; `file` is what errors and reports call it.
pub fn parse(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    if text.len() > FILE_BYTES_MAX {
        let flaw = Flaw::TooBig { bytes: text.len(), bytes_max: FILE_BYTES_MAX };
        return Err(refused(file, vec![(None, FieldPath::root(), flaw)], 0));
    }
    parse_of_any_length(file, text)
}

/// Whether a plan that was made from another by hand is one that a file could have: none of its parts contradict.
pub fn is_valid(plan: &Plan) -> bool {
    let text = write(plan, &[]);
    load::tree(&text).is_ok_and(|tree| plan_of(&plan.file, &tree).is_ok_and(|loaded| loaded == *plan))
}

/// Of the faults of a plan, those that can be beside the ones before them. The others contradict one of these (two that own one
/// setting of one disk), or need another cluster.
///
/// The same as to ask [`is_valid`] again with every fault, but each is read only once.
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
    // A value of the wrong shape was read as an empty one: what else is wrong may follow from that alone.
    if notes.iter().any(|(_, flaw)| flaw.is_of_shape()) {
        notes.retain(|(_, flaw)| flaw.is_of_shape());
    }
    if notes.is_empty() { plan } else { Err(notes) }
}

/// Finds the lines of what is shown: each costs a reading of the text, so the number is bounded.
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
