//! The released scenario API: [`Plan`], which is exhaustive and never changes, and the functions that take or return one.
//!
//! ```text
//!   Plan ──From──▶ Scenario ──to_plan──▶ Plan          types: the released shapes        trailer: what they have no field for
//! ```
//!
//! Each function converts, and calls the method of `Scenario` that does the work.

mod trailer;
mod types;

use std::collections::BTreeMap;
use std::path::Path;

use cluster::coordinator::Level;
use cluster::world::NodeId;
use engine::world::Rng;

pub(super) use self::trailer::{has_generated_name, is_reserved_text};
pub use self::types::{Expectation, Plan, ScheduledFault, Target, WorkloadPlan};
use super::{Budget, Damage, FaultEntry, FaultPlan, ListedOperation, Occurrence, Scenario, ScenarioError};
use crate::history::OperationKind;

/// Loads a scenario by path or by library name. For a library name, the directory and extension are optional.
pub fn find(named: &Path) -> Result<Plan, ScenarioError> {
    Ok(Scenario::find(named)?.to_plan())
}

/// Reads and validates a scenario file.
pub fn load(path: &Path) -> Result<Plan, ScenarioError> {
    Ok(Scenario::load(path)?.to_plan())
}

/// Parses and validates a scenario's text. `file` is the name shown in errors and reports.
pub fn parse(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    Ok(Scenario::parse(file, text)?.to_plan())
}

/// The YAML for a plan, with `comments` at the top. Loading it gives an equal plan, except for the file name.
pub fn write(plan: &Plan, comments: &[String]) -> String {
    Scenario::from(plan).to_yaml(comments)
}

/// The occurrences of `plan.faults` in time order. The same plan and seed give the same schedule; `rng` is not advanced.
pub fn schedule(plan: &Plan, rng: &Rng) -> Vec<ScheduledFault> {
    let scenario = Scenario::from(plan);
    let released = |Occurrence { fault, at_micros, when, lasts_micros, until_micros, injection, name }| {
        scenario.faults[fault].released()?;
        let when = when.and_then(super::Condition::released);
        let injection = injection.released()?;
        let fault = scenario.faults[..fault].iter().filter_map(FaultEntry::released).count();
        Some(ScheduledFault { fault, at_micros, when, lasts_micros, until_micros, injection, name })
    };
    scenario.schedule(rng).into_iter().filter_map(released).collect()
}

/// Whether a plan built in code is valid: it round-trips through YAML and validation unchanged.
pub fn is_valid(plan: &Plan) -> bool {
    Scenario::from(plan).is_valid()
}

/// The plan's faults that are valid together with the accepted faults before them. The others conflict with an earlier fault (for
/// example, both set the same disk setting) or need a different cluster.
pub fn possible_faults(plan: &Plan) -> Vec<FaultPlan> {
    Scenario::from(plan).possible_faults().iter().filter_map(FaultEntry::released).collect()
}

/// A copy of the plan that sends exactly `operations`, which must be non-empty and in time order.
pub fn with_operations(plan: &Plan, operations: Vec<ListedOperation>) -> Plan {
    Scenario::from(plan).with_operations(operations).to_plan()
}

impl Plan {
    /// The consistency level that a session uses for a kind of operation.
    pub fn level(&self, session: u32, kind: OperationKind) -> Level {
        Scenario::from(self).level(session, kind)
    }

    /// Whether all clocks stay accurate throughout the run, which last-write-wins depends on.
    pub fn clocks_in_step(&self) -> bool {
        Scenario::from(self).clocks_in_step()
    }
}

impl Budget {
    /// The worst that the plan's faults can do, whatever the seed.
    pub fn of(plan: &Plan) -> Self {
        Scenario::from(plan).budget()
    }

    /// The budget for a given set of damaged nodes.
    pub fn of_damage(plan: &Plan, nodes: &BTreeMap<NodeId, Damage>) -> Self {
        Scenario::from(plan).budget_with(nodes)
    }
}
