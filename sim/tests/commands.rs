//! The CLI contract of `storm`: exit codes, error messages, JSON output and report files.

use crate::program::{scenario, storm, write};
use crate::quick_or_thorough;

/// Writes a scenario that has stale reads and expects none.
fn hopeful(folder: &tempfile::TempDir) -> String {
    let text = std::fs::read_to_string(scenario("consistency-one-stale-reads.yaml")).unwrap();
    write(folder, "hopeful.yaml", text.replace("stale_reads: \">= 1\"", "stale_reads: 0"))
}

#[test]
fn bad_scenarios_are_refused_with_file_line_field_and_the_nearest_key() {
    let folder = tempfile::tempdir().unwrap();
    let refused = |lines: &str, words: &[&str]| {
        let file = write(&folder, "x.yaml", format!("name: x\nabout: x\n{lines}expect: {{ lost_writes: 0 }}\n"));
        let errors = storm(&["run", &file], 2).stderr;
        assert!(words.iter().all(|word| errors.contains(word)), "{words:?}: {errors}");
    };
    refused("cluster: { nodes: 3 }\nworkloud: { clients: 3 }\n", &["x.yaml:4", "workloud", "workload"]);
    let partition = "cluster: { nodes: 3 }\nfaults:\n  - { at: 1s, for: 1s, partition: [[n1], [n9]] }\n";
    refused(partition, &["x.yaml:5", "n9", "n1 to n3"]);
    refused("cluster: { nodes: 3, replication: 5 }\n", &["x.yaml:3", "replication"]);
}

#[test]
fn missing_files_and_bad_usage_end_with_two() {
    for arguments in [
        &["run", "/no/such/scenario.yaml"][..],
        &["run"],
        &["run", "x.yaml", "--seed", "many"],
        &["fuzz", "--seeds", "9..1"],
        &["list", "/no/such/folder"],
        &["frobnicate"],
    ] {
        storm(arguments, 2);
    }
}

#[test]
fn the_commands_for_developers_say_where_they_have_moved() {
    crate::program::refused(&["museum", "--check"], "run `cargo museum` in a checkout");
    crate::program::refused(&["coverage"], "run `cargo coverage` in a checkout");
}

#[test]
fn a_run_whose_expectation_fails_ends_with_one_and_says_what_was_seen() {
    let folder = tempfile::tempdir().unwrap();
    let printed = storm(&["run", &hopeful(&folder), "--seed", "42"], 1).stdout;
    assert!(printed.starts_with("FAILS") && printed.contains("stale read: read of"), "{printed}");
}

#[test]
fn a_run_in_which_nothing_happened_is_vacuous() {
    let folder = tempfile::tempdir().unwrap();
    // Clients never talk to each other, so a partition between two of them has no hits.
    let text = "name: x\nabout: x\nworkload: { duration: 4s, rate: 200/s }\nfaults:\n  - { at: 1s, for: 1s, partition: \
                [[c0], [c1]] }\nexpect: { lost_writes: 0 }\n";
    let printed = storm(&["run", &write(&folder, "idle.yaml", text)], 1).stdout;
    assert!(printed.starts_with("VACUOUS") && printed.contains("faults[0] met no traffic"), "{printed}");
}

#[test]
fn the_last_line_gives_virtual_over_wall_time_and_json_has_it_too() {
    let file = scenario("network-minority-partition.yaml");
    let printed = storm(&["run", &file, "--seed", "42"], 0).stdout;
    let last = printed.lines().last().unwrap();
    let words: Vec<&str> = last.split(' ').collect();
    assert_eq!(
        (words[0], &words[1..3], &words[4..5], words[7]),
        ("20.0", &["s", "in"][..], &["s:"][..], "real"),
        "{last}"
    );
    let facts = storm(&["run", &file, "--seed", "42", "--json"], 0).json();
    assert!(facts["speed_ratio"].as_f64().unwrap() > 0.0);
    assert!(printed.contains(facts["trace"].as_str().unwrap()), "text and JSON output have the same trace");
}

#[test]
fn a_report_is_written_as_markdown_pictures_json_and_history() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("out");
    let file = scenario("network-minority-partition.yaml");
    storm(&["run", &file, "--seed", "42", "--out", out.to_str().unwrap()], 0);
    for name in ["report.md", "report.json", "timeline.svg", "latency.svg", "history.jsonl"] {
        assert!(std::fs::metadata(out.join(name)).unwrap().len() > 500, "{name} is missing or empty");
    }
    let history = std::fs::read(out.join("history.jsonl")).unwrap();
    let history = sim::history::read_json_lines(history.as_slice()).unwrap();
    assert!(history.operations.len() > 1_000);
    storm(&["run", &file, "--out", "/proc/nowhere/out"], 3);
}

#[test]
fn a_campaign_names_the_seeds_that_do_not_hold() {
    let folder = tempfile::tempdir().unwrap();
    let printed = storm(&["fuzz", &hopeful(&folder), "--seeds", "1..2"], 1).stdout;
    assert!(printed.contains("0/2 hold") && printed.contains("seed 1 fails: stale_reads"), "{printed}");
    assert!(printed.contains("\n2 runs in ") && !printed.contains(" earlier,"), "{printed}");
}

#[test]
fn the_library_is_listed_by_topic_within_80_columns() {
    let printed = storm(&["list"], 0).stdout;
    assert!(printed.starts_with("Baselines\n  standard "), "{printed}");
    assert!(printed.lines().all(|line| line.chars().count() <= 80), "{printed}");
    for scenario in scenarios::LIBRARY {
        assert_eq!(printed.matches(&format!("\n  {}  ", scenario.name)).count(), 1, "{}", scenario.name);
    }
}

#[test]
fn a_directory_is_listed_as_one_json_object_per_scenario() {
    let printed = storm(&["list", &scenario(""), "--json"], 0).stdout;
    let entries: Vec<serde_json::Value> = printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(entries.len(), scenarios::LIBRARY.len(), "{printed}");
    let entry = entries.iter().find(|entry| entry["file"] == scenario("hints-handoff.yaml")).unwrap();
    assert_eq!(entry["topic"], "hints");
    assert!(entry["name"].is_string() && entry["summary"].is_string(), "{entry}");
}

/// In this seed, a WAL segment loses its preallocated end between the opening and the first read of a change stream.
#[test]
fn a_change_stream_begins_while_its_segment_shrinks() {
    let output = storm(&["crashes", "--only", "states", "--states", "1", "--jobs", "1", "--seed", "14000001"], 0);
    assert!(output.stdout.ends_with(" 0 violations\n"), "{output:?}");
}

#[test]
fn crash_states_are_counted_replayed_and_reported_as_json() {
    let output = storm(&["crashes", "--states", "300", "--jobs", "1", "--seed", "5", "--time", "1h"], 0);
    assert_eq!(output.stdout.lines().last(), Some("300 crash states, 0 violations"), "{output:?}");
    assert!(output.stderr.is_empty(), "progress was shown in a pipe");

    let printed = storm(&["crashes", "--seed", "5", "--state", "299"], 0).stdout;
    assert!(printed.contains("seed 5, state 299"), "{printed}");
    assert_eq!(storm(&["crashes", "--seed", "5", "--trial", "3", "--json"], 0).json()["trial"], 3);
}

#[test]
#[ignore = "slow"]
fn fault_trials_are_reported_as_json_and_a_number_beyond_the_last_is_refused() {
    let summary =
        storm(&["crashes", "--seed", "1", "--seeds", "1", "--only", "faults", "--time", "1h", "--json"], 0).json();
    assert_eq!(summary["states"], 0);
    assert!(!summary["trials"].as_array().expect("a list").is_empty());
    // A number is known to be too high only after all states or trials of the seed.
    storm(&["crashes", "--seed", "1", quick_or_thorough("--trial", "--state"), "99999999"], 2);
}

#[test]
#[ignore = "slow"]
fn a_count_of_crash_states_is_exact_in_json() {
    let jobs = quick_or_thorough("1", "2");
    let summary = storm(&["crashes", "--states", "300", "--jobs", jobs, "--time", "1h", "--json"], 0).json();
    assert!(summary["states"] == 300 && summary["violations"] == 0, "{summary}");
}
