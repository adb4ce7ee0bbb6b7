//! The released functions for real nodes, which take a [`Plan`].
//!
//! Each converts, and calls the function that works on a `Scenario`.

use std::collections::BTreeMap;
use std::path::Path;

use reports::RunDetail;

use super::{Failure, RealScenario, run_scenario};
use crate::run::{Progress, Run};
use crate::scenario::{Plan, Scenario};

/// The part of a scenario that can run on real processes.
#[derive(Debug, Clone)]
pub struct Feasible {
    /// The scenario without its unsupported parts.
    pub plan: Plan,
    /// The omitted parts, each with the reason.
    pub left_out: Vec<String>,
    /// The approximated parts, each with its substitute.
    pub instead: Vec<String>,
    places: BTreeMap<usize, usize>,
    whole: Scenario,
}

/// Splits a scenario into the parts that real processes support and those that they do not.
///
/// # Errors
///
/// The reason why the scenario would be meaningless with real processes.
pub fn feasible(whole: &Plan) -> Result<Feasible, String> {
    let RealScenario { plan, left_out, instead, places, whole } = RealScenario::of(&Scenario::from(whole))?;
    Ok(Feasible { plan: plan.to_plan(), left_out, instead, places, whole })
}

/// Runs the feasible part of a scenario on real nodes and checks the result.
///
/// # Errors
///
/// When the nodes do not start, or when the run is interrupted.
pub fn run(feasible: &Feasible, seed: u64, program: &Path, progress: &Progress) -> Result<(Run, RunDetail), Failure> {
    let Feasible { plan, left_out, instead, places, whole } = feasible.clone();
    let scenario = RealScenario { plan: Scenario::from(&plan), left_out, instead, places, whole };
    run_scenario(&scenario, seed, program, progress)
}
