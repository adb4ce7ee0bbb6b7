//! A scenario and seed give the same run within a process and across processes, and another seed gives a different run.
//!
//! These tests cover a sample of the library; `.ci/night` covers all of it, and compares optimised and unoptimised builds.
//! `sim/runner/src/world/tests/determinism.rs` shows that nondeterminism (an address, a static counter, real time) is
//! detected.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use sim::run::{Progress, run, run_watched};
use sim::scenario::{self, Plan};

use crate::quick_or_thorough;

/// The quick tests leave out the scenarios with many operations.
fn library() -> Vec<(PathBuf, Plan)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios");
    let entries = scenario::library(&folder).unwrap();
    assert!(entries.len() >= 10, "the library has only {} scenarios", entries.len());
    entries
        .into_iter()
        .map(|entry| {
            let file = PathBuf::from(entry.unwrap().file);
            let plan = scenario::load(&file).unwrap();
            (file, plan)
        })
        .filter(|(_, plan)| quick_or_thorough(operations(plan) <= 2_000, true))
        .collect()
}

fn operations(plan: &Plan) -> u64 {
    plan.workload.operations_per_second * plan.workload.duration_micros / 1_000_000
}

#[test]
fn a_scenario_gives_the_same_trace_twice_in_one_process_and_in_another() {
    let (library, jobs) = (library(), thread::available_parallelism().map_or(1, usize::from));
    let same_trace = |(file, plan): &(PathBuf, Plan)| {
        let first = run(plan, 42);
        let second = run(plan, 42);
        assert_eq!(first.trace, second.trace, "{}: two runs in one process differ", file.display());
        assert_eq!(first.history, second.history, "{}: same trace, but different histories", file.display());

        let output = Command::new(env!("CARGO_BIN_EXE_storm"))
            .args(["run", "--seed", "42", "--json"])
            .arg(file)
            .output()
            .unwrap();
        assert!(output.status.success(), "{}: {}", file.display(), String::from_utf8_lossy(&output.stderr));
        let facts: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(facts["trace"], first.trace.to_string(), "{}: another process differs", file.display());
    };
    thread::scope(|scope| {
        for job in 0..jobs {
            let part = library.iter().step_by(quick_or_thorough(16, 3)).skip(job).step_by(jobs);
            scope.spawn(move || part.for_each(same_trace));
        }
    });
}

#[test]
fn another_seed_gives_other_events_and_not_only_another_hash() {
    for (file, plan) in library().into_iter().step_by(quick_or_thorough(20, 4)) {
        let (one, two) =
            (run_watched(&plan, 1, &Progress::default(), 200), run_watched(&plan, 2, &Progress::default(), 200));
        assert_ne!(one.trace, two.trace, "{}: two seeds gave the same trace", file.display());
        assert_ne!(one.history, two.history, "{}: two seeds gave the same history", file.display());
        assert_ne!(one.trace_tail, two.trace_tail, "{}: two seeds end in the same events", file.display());
    }
}
