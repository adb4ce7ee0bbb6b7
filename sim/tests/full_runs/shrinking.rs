//! Tests the shrinker's assumptions on real runs: a plan with explicit random choices or explicit operations gives the
//! same run, and a violation identifies the operations involved.

use sim::campaign::shrink::{Evidence, concrete, operations_of};
use sim::history::OperationKind;
use sim::run::Run;
use sim::scenario::{ListedOperation, Scenario};

/// A plan with these lines in addition to the required ones.
fn plan(lines: &str) -> Scenario {
    let text = format!("name: made up\nabout: For tests.\nexpect: {{ lost_writes: 0, converged: true }}\n{lines}");
    Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn a_run_of_the_concrete_plan_is_the_same_run() {
    let lines = "workload: { duration: 3s }\nat_least: { read: 1, write: 1 }\nfaults:\n\
        \x20 - { every: 500ms..1s, for: 100ms..200ms, isolate: { node: any } }\n\
        \x20 - { at: 1s, crash: { node: any, down: 200ms..900ms } }\n";
    let plan = plan(lines);
    let made = concrete(&plan);
    assert_eq!(plan.run(plan.seed).trace, made.run(plan.seed).trace);
}

#[test]
fn a_run_of_the_listed_operations_sends_them_again() {
    let lines = "workload: { duration: 2s, rate: 50/s, value_bytes: 40, mix: { read: 5, write: 4, delete: 1 } }\n\
                 at_least: { read: 1, write: 1, delete: 1 }\n";
    let drawn = plan(lines);
    let first = drawn.run(3);
    let operations = operations_of(&drawn, &first.history);
    assert!(operations.len() > 50);
    let listed = drawn.with_operations(operations.clone());
    assert!(listed.is_valid(), "{}", listed.to_yaml(&[]));
    let second = listed.run(3);
    assert_eq!(operations_of(&listed, &second.history), operations);
    // The same sessions, keys and times give the same run, except for waits after the last operation.
    let outcomes =
        |run: &Run| -> Vec<bool> { run.history.operations.iter().map(|operation| operation.outcome.is_ok()).collect() };
    assert_eq!(outcomes(&first), outcomes(&second));
}

#[test]
fn a_run_that_reads_old_values_names_the_read_and_the_writes() {
    let lines = "workload: { duration: 4s, rate: 200/s, keys: { count: 4 }, consistency: { read: one, write: one } }\n\
                 at_least: { read: 1, write: 1 }\nfaults:\n  - { at: 1s, for: 2s, isolate: { node: n1 } }\n";
    let mut plan = plan(lines);
    plan.expect = Scenario::parse("y.yaml", "name: y\nabout: y\nexpect: { stale_reads: 0 }\n")
        .expect("all required fields are set")
        .expect;
    let evidence = Evidence::of_run(&plan, &plan.run(1));
    let (reads, writes): (Vec<&ListedOperation>, Vec<&ListedOperation>) =
        evidence.operations.iter().partition(|operation| operation.kind == OperationKind::Read);
    assert!(reads.len() == 1 && !writes.is_empty() && evidence.keys.len() == 1, "{evidence:?}");
    assert!(evidence.at_micros.is_some_and(|micros| micros >= reads[0].at_micros));
}
