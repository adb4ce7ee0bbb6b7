//! Tests `storm transactions`: campaigns on the engine, and checks of external histories.

use std::path::Path;

use crate::program::{Printed, exits, refused, storm_command, write};

#[track_caller]
fn storm(arguments: &[&str], code: i32) -> Printed {
    exits(storm_command().arg("transactions").args(arguments), code)
}

fn path(folder: &Path, name: &str) -> String {
    folder.join(name).to_str().unwrap().to_string()
}

const WRITE_SKEW: &str = r#"
{:type :invoke, :f :txn, :value [[:r 1 nil] [:append 2 10]], :process 0, :time 1, :index 0}
{:type :invoke, :f :txn, :value [[:r 2 nil] [:append 1 20]], :process 1, :time 2, :index 1}
{:type :ok, :f :txn, :value [[:r 1 nil] [:append 2 10]], :process 0, :time 3, :index 2}
{:type :ok, :f :txn, :value [[:r 2 nil] [:append 1 20]], :process 1, :time 4, :index 3}
{:type :invoke, :f :txn, :value [[:r 1 nil] [:r 2 nil]], :process 0, :time 5, :index 4}
{:type :ok, :f :txn, :value [[:r 1 [20]] [:r 2 [10]]], :process 0, :time 6, :index 5}
"#;

#[test]
fn write_skew_is_not_serializable_and_is_reported_with_a_minimal_example() {
    let folder = tempfile::tempdir().unwrap();
    let file = write(&folder, "skew.edn", WRITE_SKEW);
    let printed = storm(&["check", &file, "--model", "list-append"], 1).stdout;
    assert!(printed.starts_with("FAILS serializable") && printed.contains("1 G2-item, forbidden"), "{printed}");
    assert!(printed.contains("T0 read key 1 while it was empty, before T1 appended 20"), "{printed}");
    assert!(printed.contains("T1: r 2 nothing, append 1 20; committed, process 1, line 3"), "{printed}");
    assert!(
        printed.contains("this rules out serializable, strong-session-serializable, strict-serializable"),
        "{printed}"
    );
    storm(&["check", &file, "--isolation", "strong-snapshot"], 0);
    let told = storm(&["check", &file, "--isolation", "strict-serializable", "--json"], 1).json();
    assert!(told["verdict"] == "fails" && told["report"]["counts"]["G2-item"] == 1, "{told}");
    assert_eq!(told["report"]["anomalies"][0]["transactions"], serde_json::json!([0, 1]));
}

#[test]
fn an_invalid_history_exits_with_two_and_names_the_line() {
    let folder = tempfile::tempdir().unwrap();
    let file = write(&folder, "history.edn", WRITE_SKEW.replace(":process 1, :time 4", ":process 7, :time 4"));
    refused(&["transactions", "check", &file], "history.edn: line 5: process 7 completes");
    std::fs::write(&file, WRITE_SKEW).unwrap();
    refused(&["transactions", "check", &file, "--model", "rw-register"], "use --model list-append");
    refused(&["transactions", "check", "/no/such/history"], "/no/such/history");
    storm(&["check", &file, "--isolation", "repeatable"], 2);
    storm(&["--seeds", "9..1"], 2);
}

#[test]
fn a_generated_history_holds_and_one_that_shows_nothing_is_vacuous() {
    let folder = tempfile::tempdir().unwrap();
    let file = path(folder.path(), "generated.jsonl");
    for model in ["list-append", "rw-register"] {
        storm(&["generate", &file, "--model", model, "--transactions", "2000"], 0);
        let printed = storm(&["check", &file, "--isolation", "strict-serializable", "--model", model], 0).stdout;
        assert!(printed.starts_with("HOLDS strict-serializable"), "{printed}");
    }
    std::fs::write(&file, WRITE_SKEW.lines().take(2).collect::<String>()).unwrap();
    let printed = storm(&["check", &file], 1).stdout;
    assert!(printed.starts_with("VACUOUS"), "{printed}");
}

#[test]
fn a_campaign_counts_what_it_did_and_its_histories_can_be_judged_again() {
    let output = storm(&["--seeds", "1..20", "--jobs", "2", "--json"], 0);
    assert_eq!(output.stderr, "");
    let told = output.json();
    assert!(told["seeds"] == 20 && told["failed"] == 0, "{told}");
    let of = |isolation: &str| told["by_isolation"][isolation]["tally"]["committed"].as_u64().unwrap();
    assert!(of("snapshot") > 100 && of("serializable") > 100, "{told}");

    let folder = tempfile::tempdir().unwrap();
    let file = path(folder.path(), "seed.jsonl");
    let printed = storm(&["--seeds", "3", "--isolation", "serializable", "--history", &file], 0).stdout;
    assert!(printed.contains("1 seeds in"), "{printed}");
    storm(&["check", &file, "--isolation", "strict-serializable"], 0);
}

#[test]
fn an_incomplete_search_is_undecided_and_ends_with_four() {
    let folder = tempfile::tempdir().unwrap();
    let file = path(folder.path(), "registers.jsonl");
    storm(&["generate", &file, "--model", "rw-register", "--transactions", "500"], 0);
    let printed = storm(&["check", &file, "--search-steps", "10"], 4).stdout;
    assert!(printed.starts_with("UNDECIDED serializable"), "{printed}");
    assert!(printed.contains("found no anomaly") && printed.contains("the search was incomplete"), "{printed}");
    let result = storm(&["check", &file, "--search-steps", "10", "--json"], 4).json();
    assert!(result["verdict"] == "undecided" && result["search"]["complete"] == false, "{result}");
    storm(&["check", &file], 0);
}
