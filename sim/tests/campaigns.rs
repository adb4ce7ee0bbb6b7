//! Tests campaigns through the CLI: resuming after a kill, rejecting another campaign's directory, shrinking and
//! diffing.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use sim::campaign::Outcome;

use crate::program::{exits, refused, storm, storm_command, write};

/// A short network partition scenario with the given consistency levels and expectations.
fn short(folder: &Path, levels: &str, expect: &str) -> String {
    let text = format!(
        "name: short\nabout: A cut, and what is expected of it.\ncluster: {{ nodes: 5 }}\n\
         workload: {{ duration: 3s, rate: 150/s, clients: 6, keys: {{ count: 8 }}, consistency: {levels} }}\n\
         faults:\n  - {{ at: 500ms, for: 2s, partition: [[n1, n2], [n3, n4, n5]] }}\n\
         \x20 - {{ every: 400ms..600ms, for: 100ms, slow_disk: {{ node: any, by: 9 }} }}\nexpect: {expect}\n"
    );
    write(folder, "short.yaml", text)
}

const ONE: &str = "{ read: one, write: one }";
const QUORUM: &str = "{ read: quorum, write: quorum }";

/// The results in a directory, without machine-dependent fields.
fn results(out: &Path) -> Vec<Outcome> {
    let text = std::fs::read_to_string(out.join("results.jsonl")).unwrap();
    let outcomes = text.lines().map(|line| serde_json::from_str::<Outcome>(line).unwrap());
    outcomes.map(|outcome| Outcome { wall_micros: 0, cpu_micros: 0, ..outcome }).collect()
}

#[test]
fn a_campaign_that_was_killed_goes_on_and_ends_as_if_it_had_not_been() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), QUORUM, "{ linearizable: true }");
    let (whole, killed) = (scratch.path().join("whole"), scratch.path().join("killed"));
    let fuzz = ["fuzz", &file, "--seeds", "1..12", "--out"];
    exits(storm_command().args(fuzz).arg(&whole), 0);

    let mut child = storm_command().args(fuzz).arg(&killed).stdout(Stdio::null()).spawn().unwrap();
    // Kill the campaign at an arbitrary point after its first result.
    while std::fs::metadata(killed.join("results.jsonl")).map_or(0, |file| file.len()) == 0 {
        assert!(
            child.try_wait().unwrap().is_none_or(|status| status.success()),
            "the campaign finished before it was killed"
        );
        std::thread::yield_now();
    }
    child.kill().unwrap();
    child.wait().unwrap();
    // Simulate a torn last line.
    use std::io::Write;
    let mut half = std::fs::OpenOptions::new().append(true).open(killed.join("results.jsonl")).unwrap();
    half.write_all(b"{\"scenario\":\"").unwrap();
    drop(half);
    exits(storm_command().args(fuzz).arg(&killed), 0);
    assert_eq!(results(&killed), results(&whole));
    assert_eq!(results(&whole).len(), 12);

    let more_seeds = ["fuzz", &file, "--seeds", "1..13", "--out", killed.to_str().unwrap()];
    refused(&more_seeds, "another campaign (seeds 1..12 in the directory");
    storm(&["fuzz", &file, "--seeds", "1..2", "--out", "/proc/nowhere"], 3);
}

#[test]
#[ignore = "slow"]
fn what_fails_is_shrunk_to_a_scenario_that_fails_in_another_process() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), ONE, "{ stale_reads: 0, converged: true }");
    let out = scratch.path().join("out");
    let out_text = out.to_str().unwrap();
    let output = storm(&["fuzz", &file, "--seeds", "1..2", "--out", out_text, "--shrink-time", "20s", "--json"], 1);
    let summary: Value = serde_json::from_str(output.stdout.lines().last().unwrap()).unwrap();
    assert_eq!((&summary["runs"], &summary["failures"]), (&2.into(), &2.into()), "{summary}");
    assert_eq!(summary["causes"][0]["signature"], "stale_reads", "{summary}");
    let shrunk = out.join(summary["causes"][0]["file"].as_str().unwrap());

    assert_eq!(storm(&["run", shrunk.to_str().unwrap(), "--json"], 1).json()["verdict"], "fails");
    let plan = sim::scenario::Scenario::load(&shrunk).unwrap();
    let operations = plan.workload.operations.len();
    assert!((2..45).contains(&operations) && plan.faults.len() <= 1, "{}", std::fs::read_to_string(&shrunk).unwrap());

    let junit = std::fs::read_to_string(out.join("junit.xml")).unwrap();
    let document = roxmltree::Document::parse(&junit).unwrap();
    assert_eq!(document.descendants().filter(|node| node.has_tag_name("failure")).count(), 2);
}

#[test]
fn shrinking_a_passing_run_is_rejected_with_a_remedy() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), QUORUM, "{ linearizable: true }");
    refused(&["shrink", &file, "--seed", "3"], "passes with seed 3; specify a failing seed");
}

#[test]
fn a_trace_is_printed_whole_and_two_runs_are_compared_event_by_event() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), QUORUM, "{ linearizable: true }");
    let printed = storm(&["run", &file, "--seed", "1", "--trace"], 0).stdout;
    let one = write(&scratch, "one.txt", &printed);
    let events = printed.lines().filter(|line| sim::campaign::diff::is_event(line)).count();
    let facts = storm(&["run", &file, "--seed", "1", "--json"], 0).json();
    let counted =
        facts["counters"].as_array().unwrap().iter().find(|one| one["name"] == "events in the trace").unwrap();
    assert_eq!(counted["value"], events as u64, "every event is printed");

    let same = storm(&["diff", &one, &file, "--seed-b", "1"], 0).stdout;
    assert!(same.starts_with(&format!("identical: {events} events")), "{same}");

    // One event changed in the middle.
    let mut changed: Vec<String> = printed.lines().map(String::from).collect();
    changed[1_000] += " beef";
    let two = write(&scratch, "two.txt", changed.join("\n"));
    let told = storm(&["diff", &one, &two, "--context", "2"], 1).stdout;
    assert!(told.starts_with("the runs diverge after 1000 events\n"), "{told}");
    assert_eq!((told.lines().count(), told.lines().nth(5).unwrap().ends_with(" beef")), (7, true), "{told}");

    assert_eq!(storm(&["diff", &file, "--seed", "1", "--seed-b", "2", "--json"], 1).json()["equal"], false);
}

#[test]
fn a_file_that_is_neither_trace_nor_scenario_is_rejected() {
    let scratch = tempfile::tempdir().unwrap();
    let garbage = &write(&scratch, "garbage.txt", vec![0xff; 1 << 20]);
    let empty = &write(&scratch, "empty.txt", "nothing happened\n");
    for arguments in
        [&["diff", garbage, empty][..], &["diff", empty, empty], &["diff", empty], &["diff", "/no/such", empty]]
    {
        storm(arguments, 2);
    }
    for shard in ["0/4", "5/4", "half"] {
        refused(&["fuzz", "--shard", shard], "1/4 (the first of four)");
    }
}

/// The last line of a command's JSON output, without its duration.
fn totals(arguments: &[&str]) -> serde_json::Value {
    let printed = exits(storm_command().args(arguments).arg("--json"), 0).stdout;
    let mut totals: serde_json::Value = serde_json::from_str(printed.lines().last().unwrap()).unwrap();
    totals.as_object_mut().unwrap().remove("seconds");
    totals
}

#[test]
fn consensus_and_transactions_shard_resume_and_write_junit() {
    for command in ["consensus", "transactions"] {
        let folder = tempfile::tempdir().unwrap();
        let arguments = [command, "--seeds", "1..8", "--shard", "2/2", "--out", folder.path().to_str().unwrap()];
        let whole = totals(&arguments);
        assert_eq!(whole["seeds"], 4, "{command}");
        let results = folder.path().join("results.jsonl");
        let lines = std::fs::read_to_string(&results).unwrap();
        std::fs::write(&results, &lines[..lines.len() / 2]).unwrap();
        assert_eq!(totals(&arguments), whole, "{command}");
        let junit = std::fs::read_to_string(folder.path().join("junit.xml")).unwrap();
        assert_eq!(junit.matches("<testcase ").count(), 4, "{junit}");
    }
}

#[test]
#[ignore = "slow"]
fn a_shard_of_crash_states_has_only_its_seeds() {
    assert_eq!(totals(&["crashes", "--only", "faults", "--seeds", "4", "--shard", "1/4"])["seeds"], 1);
}

#[test]
fn a_failure_is_explained_and_a_run_that_holds_is_not() {
    let scratch = tempfile::tempdir().unwrap();

    let scenario = "name: lost\nabout: A power loss without syncs.\ncluster: { nodes: 1, replication: 1, durability: none }\n\
        disk: { survival: nothing }\nworkload: { duration: 1s, rate: 100/s, clients: 2, keys: { count: 40 } }\n\
        faults: [{ at: 600ms, crash: { node: n1, power: lost, down: 10ms } }]\nexpect: { lost_writes: 0 }\n\
        at_least: { read: 0, write: 0 }\n";
    let file = write(&scratch, "lost.yaml", scenario);
    let page = scratch.path().join("why.html");
    let arguments = ["explain", &file, "--replays", "8", "--json", "--out", page.to_str().unwrap()];
    let explanation = storm(&arguments, 0).json();
    let moments = explanation["moments"].as_array().unwrap();
    let (first, last) = (&moments[0], moments.last().unwrap());
    assert!(first["failing"].as_u64() < Some(8) && last["failing"] == 8, "{explanation}");
    assert!(std::fs::read_to_string(&page).unwrap().contains("<svg"));

    std::fs::write(&file, scenario.replace("durability: none", "durability: always")).unwrap();
    storm(&arguments, 2);
}

#[test]
fn the_report_of_a_short_campaign_fails_on_the_probes_that_it_never_hit() {
    let scratch = tempfile::tempdir().unwrap();
    let out = scratch.path().to_str().unwrap();
    storm(&["fuzz", "swarm", "--seeds", "1..4", "--out", out], 0);
    let printed = storm(&["report", "campaign", out, "--check-probes"], 1).stdout;
    assert!(printed.contains("command: AddNodeInZone") && !printed.contains("request: Put\n"), "{printed}");
}

/// Seeds that are multiples of 31 are large worlds, whose runs take CPU seconds.
#[test]
fn printing_a_generated_scenario_does_not_run_it() {
    for seed in (1..=10).map(|cycle| cycle * 31) {
        let script = format!("ulimit -t 1 && exec \"$0\" run swarm --seed {seed} --print");
        let output = exits(Command::new("bash").args(["-c", &script, env!("CARGO_BIN_EXE_storm")]), 0);
        assert_eq!(output.stdout.trim_end(), sim::scenario::Scenario::generate(seed).to_yaml(&[]).trim_end());
    }
}

#[test]
fn with_runs_only_the_seeds_that_have_the_features_and_resumes() {
    let has_raft = |seed: &u64| sim::scenario::Scenario::generate(*seed).features().contains("raft");
    let seeds: Vec<u64> = (1..1_000).filter(has_raft).take(2).collect();
    let scratch = tempfile::tempdir().unwrap();
    let range = format!("1..{}", seeds[1]);
    let arguments = ["fuzz", "swarm", "--seeds", &range, "--out", scratch.path().to_str().unwrap(), "--with", "raft"];
    for _ in 0..2 {
        assert_eq!(totals(&arguments)["skipped"], seeds[1] - 2);
        assert_eq!(results(scratch.path()).iter().map(|outcome| outcome.seed).collect::<Vec<_>>(), seeds);
    }
    assert_eq!(totals(&["run", "swarm", "--with", "raft"])["trace"], results(scratch.path())[0].trace);
    refused(&arguments[..6], "another campaign");
    refused(&["fuzz", "swarm", "--with", "rafts"], "possible values");
    refused(&["fuzz", "swarm", "--with", "raft,disasters"], "no seed in 1..20");
    refused(&["run", "standard", "--with", "raft"], "only to generated");
}

#[test]
fn a_generated_run_is_vacuous_only_if_it_judged_nothing() {
    let scratch = tempfile::tempdir().unwrap();

    for (fault, verdict) in
        [("for: 1us, slow_disk: { node: n1, by: 2 }", "holds"), ("for: 1s, drop: { share: 100% }", "vacuous")]
    {
        let scenario = format!(
            "name: idle\nabout: One fault.\ngenerated: true\nworkload: {{ duration: 1s, rate: 200/s }}\n\
             expect: {{ stale_reads: 0 }}\nfaults: [{{ at: 0s, {fault} }}]\n"
        );
        let file = write(&scratch, "idle.yaml", scenario);
        let facts = totals(&["run", &file]);
        assert!(facts["expectations"].as_array().unwrap().iter().any(|row| row["held"] == "vacuous"), "{fault}");
        assert_eq!(facts["verdict"], verdict, "{fault}");
    }
}
