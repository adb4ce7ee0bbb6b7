//! Full runs with one fault each: every fault has hits, a fault without hits makes the run vacuous, and a node that
//! refuses to start is reported instead of awaited.

use reports::facts::{Held, Verdict};
use sim::run::Run;

use super::row;

fn run_of(lines: &str) -> Run {
    let text = format!(
        "name: x\nabout: y\ncluster: {{ nodes: 5, memtable_bytes: 4096 }}\n\
         workload: {{ duration: 4s, rate: 200/s, value_bytes: 100..300 }}\nexpect: {{ converged: true }}\n\
         at_least: {{ read: 10, write: 10 }}\n{lines}"
    );
    let plan = sim::scenario::Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}"));
    plan.run(5)
}

/// Fault variants that the example in the fault's declaration does not cover.
const VARIANTS: [&str; 3] = [
    "disk_error: { node: n1, operation: append, file: table, count: 1 }",
    "disk_error: { node: n1, operation: read, file: table, share: 20% }",
    "lying_sync: { node: n1, file: folders }",
];

#[test]
fn every_fault_has_hits_and_changes_the_trace() {
    let calm = run_of("").trace;
    let examples = sim::fault::all().map(|declared| {
        let lasts = if declared.lasts_as_said() { "for: 1s, " } else { "" };
        format!("{lasts}{}: {}", declared.key, declared.example)
    });
    let variants = VARIANTS.iter().map(|variant| format!("for: 1s, {variant}"));
    for fault in examples.chain(variants) {
        let run = run_of(&format!("faults: [{{ at: 1s, {fault} }}]\n"));
        let met: Vec<u64> = run.facts.faults.iter().map(|fault| fault.met).collect();
        assert!(met.len() == 1 && met[0] > 0, "{fault}: hits {met:?}; see its injection in sim/harness/src/inject/");
        assert_ne!(run.trace, calm, "{fault} had no effect; see its injection in sim/harness/src/inject/");
        assert_eq!(row(&run.facts, "phantom_reads").held, Held::Yes, "{fault}");
        assert_eq!(run.facts.failure, None, "{fault}");
    }
}

#[test]
fn a_node_that_crashes_again_at_the_moment_it_is_back_is_started_once_each_time() {
    let crash = "crash: { node: n1, power: lost, down: 100ms, again: { after: 0s, times: 3 } }";
    let run = run_of(&format!("faults: [{{ at: 2s, {crash} }}]\n"));
    assert_eq!((run.facts.failure.as_ref(), run.facts.verdict), (None, Verdict::Holds));
}

#[test]
fn a_fault_waits_for_what_its_trigger_names_and_happens_at_that_moment() {
    let run = run_of(
        "faults:\n  - { at: 1s, for: 500ms, isolate: { node: n1 } }\n  \
         - { when: { message: write_back, after: heal }, for: 500ms, slow_disk: { node: n2, by: 3 } }\n  \
         - { when: { node: n3, operation: sync, file: wal, count: 20 }, from: 2s, crash: { node: n3, down: 100ms } }\n  \
         - { when: { event: restart, node: n3 }, crash: { node: n4, down: 100ms } }\n",
    );
    let at = |name: &str| {
        let fault = run.facts.faults.iter().find(|fault| fault.name == name).unwrap_or_else(|| panic!("no {name}"));
        assert!(fault.met > 0);
        fault.at_micros
    };
    assert!(at("disk 3 x slower") >= 1_500_000, "the first write-back after the heal");
    let crashes: Vec<_> = run.facts.faults.iter().filter(|fault| fault.name == "power lost").collect();
    let [first, second] = crashes[..] else { panic!("{crashes:?}") };
    assert_eq!([&first.targets, &second.targets], ["n3", "n4"]);
    assert_eq!(second.at_micros - first.at_micros, 100_000, "n4 crashes when n3 restarts");
}

#[test]
fn a_trigger_that_never_fires_and_a_rule_that_strikes_nothing_make_a_run_vacuous() {
    let faults = "faults: [{ when: { message: client_scan }, pause: { node: n1 } }, \
                  { at: 1s, for: 1s, drop: { message: client_scan } }]\n";
    let run = run_of(faults);
    assert_eq!(run.facts.verdict, Verdict::Vacuous);
    assert_eq!(row(&run.facts, "enough happened").note, "faults[0] never fired; faults[1] met no traffic");
}

#[test]
fn a_node_with_a_corrupt_current_file_refuses_to_start_and_is_reported_not_awaited() {
    let run = run_of(
        "faults:\n  - { at: 1s, bit_rot: { node: n2, file: current, bytes: 20 } }\n  \
         - { at: 2s, crash: { node: n2, power: kept, down: 100ms } }\n",
    );
    let rest = row(&run.facts, "comes to rest");
    assert_eq!((rest.observed.as_str(), rest.held), ("yes, without n2", Held::Yes), "{}", rest.note);
    assert!(rest.note.starts_with("n2 does not start: "), "{}", rest.note);
    let budget = row(&run.facts, "within the fault budget");
    assert_eq!(budget.observed, "1 of 3 copies damaged: n2 may lose data");
    assert_eq!(budget.held, Held::Yes);
}

#[test]
fn a_node_that_stopped_writing_is_opened_again_when_the_faults_are_over() {
    let run = run_of("faults: [{ at: 1s, for: 1s, disk_error: { node: n2, operation: sync, file: wal, count: 1 } }]\n");
    assert_eq!(row(&run.facts, "comes to rest").observed, "yes");
    assert_eq!(run.facts.verdict, Verdict::Holds, "{:#?}", run.facts.expectations);
}
