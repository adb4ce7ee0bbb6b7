//! Tests campaigns through the CLI: resuming after a kill, rejecting another campaign's directory, shrinking and
//! diffing.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use sim::campaign::Outcome;

use crate::program::storm;

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// A short network partition scenario with the given consistency levels and expectations.
fn short(folder: &Path, levels: &str, expect: &str) -> String {
    let file = folder.join("short.yaml");
    let text = format!(
        "name: short\nabout: A cut, and what is expected of it.\ncluster: {{ nodes: 5 }}\n\
         workload: {{ duration: 3s, rate: 150/s, clients: 6, keys: {{ count: 8 }}, consistency: {levels} }}\n\
         faults:\n  - {{ at: 500ms, for: 2s, partition: [[n1, n2], [n3, n4, n5]] }}\n\
         \x20 - {{ every: 400ms..600ms, for: 100ms, slow_disk: {{ node: any, by: 9 }} }}\nexpect: {expect}\n"
    );
    std::fs::write(&file, text).unwrap();
    file.to_str().unwrap().to_string()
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
    let arguments =
        |out: &Path| ["fuzz", &file, "--seeds", "1..12", "--out", out.to_str().unwrap()].map(str::to_string).to_vec();
    let run = |out: &Path| Command::new(env!("CARGO_BIN_EXE_storm")).args(arguments(out)).output().unwrap();
    let output = run(&whole);
    assert_eq!(output.status.code(), Some(0), "{} {}", text(&output.stdout), text(&output.stderr));

    let mut child =
        Command::new(env!("CARGO_BIN_EXE_storm")).args(arguments(&killed)).stdout(Stdio::null()).spawn().unwrap();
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
    let output = run(&killed);
    assert_eq!(output.status.code(), Some(0), "{} {}", text(&output.stdout), text(&output.stderr));
    assert_eq!(results(&killed), results(&whole));
    assert_eq!(results(&whole).len(), 12);

    let refused = storm(&["fuzz", &file, "--seeds", "1..13", "--out", killed.to_str().unwrap()]);
    assert_eq!(refused.status.code(), Some(2), "{}", text(&refused.stderr));
    assert!(
        text(&refused.stderr).contains("another campaign (seeds 1..12 in the directory"),
        "{}",
        text(&refused.stderr)
    );
    let blocked = storm(&["fuzz", &file, "--seeds", "1..2", "--out", "/proc/nowhere"]);
    assert_eq!(blocked.status.code(), Some(3), "{}", text(&blocked.stderr));
}

#[test]
fn what_fails_is_shrunk_to_a_scenario_that_fails_in_another_process() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), ONE, "{ stale_reads: 0, converged: true }");
    let out = scratch.path().join("out");
    let out_text = out.to_str().unwrap();
    let output = storm(&["fuzz", &file, "--seeds", "1..2", "--out", out_text, "--shrink-time", "20s", "--json"]);
    assert_eq!(output.status.code(), Some(1), "{} {}", text(&output.stdout), text(&output.stderr));
    let summary: Value = serde_json::from_str(text(&output.stdout).lines().last().unwrap()).unwrap();
    assert_eq!((&summary["runs"], &summary["failures"]), (&2.into(), &2.into()), "{summary}");
    assert_eq!(summary["causes"][0]["signature"], "stale_reads", "{summary}");
    let shrunk = out.join(summary["causes"][0]["file"].as_str().unwrap());

    let replayed = storm(&["run", shrunk.to_str().unwrap(), "--json"]);
    assert_eq!(replayed.status.code(), Some(1), "{}", text(&replayed.stderr));
    let facts: Value = serde_json::from_slice(&replayed.stdout).unwrap();
    assert_eq!(facts["verdict"], "fails");
    let plan = sim::scenario::load(&shrunk).unwrap();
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
    let refused = storm(&["shrink", &file, "--seed", "3"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(text(&refused.stderr).contains("passes with seed 3; specify a failing seed"), "{}", text(&refused.stderr));
}

#[test]
fn a_trace_is_printed_whole_and_two_runs_are_compared_event_by_event() {
    let scratch = tempfile::tempdir().unwrap();
    let file = short(scratch.path(), QUORUM, "{ linearizable: true }");
    let printed = storm(&["run", &file, "--seed", "1", "--trace"]);
    let (one, two) = (scratch.path().join("one.txt"), scratch.path().join("two.txt"));
    std::fs::write(&one, &printed.stdout).unwrap();
    let printed = text(&printed.stdout);
    let events = printed.lines().filter(|line| sim::campaign::diff::is_event(line)).count();
    let facts: Value = serde_json::from_slice(&storm(&["run", &file, "--seed", "1", "--json"]).stdout).unwrap();
    let counted =
        facts["counters"].as_array().unwrap().iter().find(|one| one["name"] == "events in the trace").unwrap();
    assert_eq!(counted["value"], events as u64, "every event is printed");

    let (one, two) = (one.to_str().unwrap(), two.to_str().unwrap());
    let same = storm(&["diff", one, &file, "--seed-b", "1"]);
    assert_eq!(same.status.code(), Some(0), "{} {}", text(&same.stdout), text(&same.stderr));
    assert!(text(&same.stdout).starts_with(&format!("identical: {events} events")), "{}", text(&same.stdout));

    // One event changed in the middle.
    let changed: Vec<String> = printed
        .lines()
        .enumerate()
        .map(|(number, line)| if number == 1_000 { format!("{line} beef") } else { line.to_string() })
        .collect();
    std::fs::write(two, changed.join("\n")).unwrap();
    let parts = storm(&["diff", one, two, "--context", "2"]);
    assert_eq!(parts.status.code(), Some(1));
    let told = text(&parts.stdout);
    assert!(told.starts_with("the runs diverge after 1000 events\n"), "{told}");
    assert_eq!((told.lines().count(), told.lines().nth(5).unwrap().ends_with(" beef")), (7, true), "{told}");

    let seeds = storm(&["diff", &file, "--seed", "1", "--seed-b", "2", "--json"]);
    let told: Value = serde_json::from_slice(&seeds.stdout).unwrap();
    assert_eq!((seeds.status.code(), &told["equal"]), (Some(1), &false.into()), "{told}");
}

#[test]
fn a_file_that_is_neither_trace_nor_scenario_is_rejected() {
    let scratch = tempfile::tempdir().unwrap();
    let garbage = scratch.path().join("garbage.txt");
    std::fs::write(&garbage, vec![0xff; 1 << 20]).unwrap();
    let empty = scratch.path().join("empty.txt");
    std::fs::write(&empty, "nothing happened\n").unwrap();
    let (garbage, empty) = (garbage.to_str().unwrap(), empty.to_str().unwrap());
    for arguments in
        [&["diff", garbage, empty][..], &["diff", empty, empty], &["diff", empty], &["diff", "/no/such", empty]]
    {
        let refused = storm(arguments);
        assert_eq!(refused.status.code(), Some(2), "{arguments:?} {}", text(&refused.stderr));
    }
    for shard in ["0/4", "5/4", "half"] {
        let refused = storm(&["fuzz", "--shard", shard]);
        assert_eq!(refused.status.code(), Some(2), "{}", text(&refused.stderr));
        assert!(text(&refused.stderr).contains("1/4 (the first of four)"), "{}", text(&refused.stderr));
    }
}

/// The last line of a command's JSON output, without its duration.
fn totals(arguments: &[&str]) -> serde_json::Value {
    let output = Command::new(env!("CARGO_BIN_EXE_storm")).args(arguments).arg("--json").output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(0), "{arguments:?}: {printed}");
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
fn a_shard_of_crash_states_has_only_its_seeds() {
    assert_eq!(totals(&["crashes", "--only", "faults", "--seeds", "4", "--shard", "1/4"])["seeds"], 1);
}

#[test]
fn a_failure_is_explained_and_a_run_that_holds_is_not() {
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("lost.yaml");
    let scenario = "name: lost\nabout: A power loss without syncs.\ncluster: { nodes: 1, replication: 1, durability: none }\n\
        disk: { survival: nothing }\nworkload: { duration: 1s, rate: 100/s, clients: 2, keys: { count: 40 } }\n\
        faults: [{ at: 600ms, crash: { node: n1, power: lost, down: 10ms } }]\nexpect: { lost_writes: 0 }\n\
        at_least: { read: 0, write: 0 }\n";
    std::fs::write(&file, scenario).unwrap();
    let page = scratch.path().join("why.html");
    let arguments = ["explain", file.to_str().unwrap(), "--replays", "8", "--json", "--out", page.to_str().unwrap()];
    let explained = storm(&arguments);
    assert!(explained.status.success(), "{}", text(&explained.stderr));
    let explanation: Value = serde_json::from_slice(&explained.stdout).unwrap();
    let moments = explanation["moments"].as_array().unwrap();
    let (first, last) = (&moments[0], moments.last().unwrap());
    assert!(first["failing"].as_u64() < Some(8) && last["failing"] == 8, "{explanation}");
    assert!(std::fs::read_to_string(&page).unwrap().contains("<svg"));

    std::fs::write(&file, scenario.replace("durability: none", "durability: always")).unwrap();
    assert_eq!(storm(&arguments).status.code(), Some(2));
}

#[test]
fn the_report_of_a_short_campaign_fails_on_the_probes_that_it_never_hit() {
    let scratch = tempfile::tempdir().unwrap();
    let out = scratch.path().to_str().unwrap();
    assert!(storm(&["fuzz", "swarm", "--seeds", "1..4", "--out", out]).status.success());
    let report = storm(&["report", "campaign", out, "--check-probes"]);
    let printed = text(&report.stdout);
    assert_eq!(report.status.code(), Some(1), "{printed}");
    assert!(printed.contains("command: AddReplacement") && !printed.contains("request: Put\n"), "{printed}");
}

/// Seeds that are multiples of 31 are large worlds, whose runs take CPU seconds.
#[test]
fn printing_a_generated_scenario_does_not_run_it() {
    for seed in (1..=10).map(|cycle| cycle * 31) {
        let script = format!("ulimit -t 1 && exec \"$0\" run swarm --seed {seed} --print");
        let output = Command::new("bash").args(["-c", &script, env!("CARGO_BIN_EXE_storm")]).output().unwrap();
        assert!(output.status.success(), "seed {seed}: {output:?}");
        assert_eq!(text(&output.stdout).trim_end(), sim::scenario::Scenario::generate(seed).to_yaml(&[]).trim_end());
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
    for (arguments, message) in [
        (&arguments[..6], "another campaign"),
        (&["fuzz", "swarm", "--with", "rafts"], "possible values"),
        (&["fuzz", "swarm", "--with", "raft,disasters"], "no seed in 1..20"),
        (&["run", "standard", "--with", "raft"], "only to generated"),
    ] {
        let refused = storm(arguments);
        assert!(refused.status.code() == Some(2) && text(&refused.stderr).contains(message), "{refused:?}");
    }
}

#[test]
fn a_generated_run_is_vacuous_only_if_it_judged_nothing() {
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("idle.yaml");
    for (fault, verdict) in
        [("for: 1us, slow_disk: { node: n1, by: 2 }", "holds"), ("for: 1s, drop: { share: 100% }", "vacuous")]
    {
        let scenario = format!(
            "name: idle\nabout: One fault.\ngenerated: true\nworkload: {{ duration: 1s, rate: 200/s }}\n\
             expect: {{ stale_reads: 0 }}\nfaults: [{{ at: 0s, {fault} }}]\n"
        );
        std::fs::write(&file, scenario).unwrap();
        let facts = totals(&["run", file.to_str().unwrap()]);
        assert!(facts["expectations"].as_array().unwrap().iter().any(|row| row["held"] == "vacuous"), "{fault}");
        assert_eq!(facts["verdict"], verdict, "{fault}");
    }
}
