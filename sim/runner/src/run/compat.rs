//! The released functions that run a [`Plan`], and the released name of `Observations`.
//!
//! Each function converts the plan, and calls the method of `Scenario` that does the work.

use cluster::world::NodeId;
use reports::RunDetail;

use super::{Choice, FAULTS, Progress, Run, setup};
use crate::check::lost_writes::FinalValues;
use crate::check::removals::Rewrites;
use crate::history::History;
use crate::scenario::{Plan, Scenario, ScheduledFault, schedule};
use crate::world::{Recording, TraceHash, simulator_rng};

/// A run's observations, for callers that apply their own checks.
#[derive(Debug, Clone)]
pub struct Seen {
    /// What the clients saw.
    pub history: History,
    /// The cart contents that each cart update read.
    pub rewrites: Rewrites,
    /// The final value of each key that could be read.
    pub final_values: FinalValues,
    /// When the final reads were done.
    pub settled_micros: u64,
    /// Convergence failures and remaining node errors; empty if the cluster is healthy.
    pub unsettled: Vec<String>,
    /// The hash of everything that happened.
    pub trace: TraceHash,
}

/// Runs `plan` with `seed` in a new simulation and checks the result.
pub fn run(plan: &Plan, seed: u64) -> Run {
    Scenario::from(plan).run(seed)
}

/// Like [`run`], but updates `progress` (virtual microseconds of the workload) and keeps the last `trace_tail` events.
pub fn run_watched(plan: &Plan, seed: u64, progress: &Progress, trace_tail: usize) -> Run {
    run_recording(plan, seed, progress, Recording::last(trace_tail))
}

/// Like [`run`], but updates `progress` and records events.
pub fn run_recording(plan: &Plan, seed: u64, progress: &Progress, recording: Recording) -> Run {
    Scenario::from(plan).run_recording(seed, progress, recording)
}

/// Like [`run_recording`], but also returns report details for every operation and for the messages that `choice` selects.
pub fn run_in_detail(
    plan: &Plan,
    seed: u64,
    progress: &Progress,
    recording: Recording,
    choice: Choice,
) -> (Run, RunDetail) {
    Scenario::from(plan).run_in_detail(seed, progress, recording, choice)
}

/// Runs `plan` with `seed` in a new simulation, without checking the result.
pub fn run_unjudged(plan: &Plan, seed: u64) -> Seen {
    Scenario::from(plan).observe(seed)
}

/// The fault schedule that a run of `plan` with `seed` uses.
pub fn fault_schedule(plan: &Plan, seed: u64) -> Vec<ScheduledFault> {
    schedule(plan, &simulator_rng(seed).fork(FAULTS))
}

/// A node's engine options in runs of `plan`, for models that predict its behaviour.
pub fn engine_options(plan: &Plan, node: NodeId) -> engine::Options {
    setup::config(&Scenario::from(plan), node).engine_options()
}
