//! A scenario and seed give the same run within a process and across processes, and another seed gives a different run.
//!
//! These tests cover a sample of the library; `.ci/night` covers all of it, and compares optimised and unoptimised builds.
//! `sim/runner/src/world/tests/determinism.rs` shows that nondeterminism (an address, a static counter, real time) is
//! detected.

use std::path::Path;

use sim::run::Progress;
use sim::scenario::{self, Scenario};
use sim::world::Recording;
use stormglass_harness::campaign::{Driver, map_in_parallel};

use crate::program::{root, storm};
use crate::quick_or_thorough;

/// The quick tests leave out the scenarios with many operations.
fn library() -> Vec<Scenario> {
    let entries = scenario::library(&root().join("scenarios")).unwrap();
    assert!(entries.len() >= 10, "the library has only {} scenarios", entries.len());
    let plans = entries.into_iter().map(|entry| Scenario::load(Path::new(&entry.unwrap().file)).unwrap());
    plans.filter(|plan| quick_or_thorough(operations(plan) <= 2_000, true)).collect()
}

fn operations(plan: &Scenario) -> u64 {
    plan.workload.operations_per_second * plan.workload.duration_micros / 1_000_000
}

#[test]
fn a_scenario_gives_the_same_trace_twice_in_one_process_and_in_another() {
    map_in_parallel(library().iter().step_by(quick_or_thorough(32, 3)), Driver::default_jobs(), |plan| {
        let first = plan.run(42);
        let second = plan.run(42);
        assert_eq!(first.trace, second.trace, "{}: two runs in one process differ", plan.file);
        assert_eq!(first.history, second.history, "{}: same trace, but different histories", plan.file);

        let facts = storm(&["run", "--seed", "42", "--json", &plan.file], 0).json();
        assert_eq!(facts["trace"], first.trace.to_string(), "{}: another process differs", plan.file);
    });
}

#[test]
fn another_seed_gives_other_events_and_not_only_another_hash() {
    for plan in library().into_iter().step_by(quick_or_thorough(20, 4)) {
        let [one, two] = [1, 2].map(|seed| plan.run_recording(seed, &Progress::default(), Recording::last(200)));
        assert_ne!(one.trace, two.trace, "{}: two seeds gave the same trace", plan.file);
        assert_ne!(one.history, two.history, "{}: two seeds gave the same history", plan.file);
        assert_ne!(one.trace_tail, two.trace_tail, "{}: two seeds end in the same events", plan.file);
    }
}
