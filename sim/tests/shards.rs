//! `storm report campaign` merges shards, and does not pass a part of a campaign for the whole.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::program::{exits, storm_command, write};

/// Writes a finished shard of two, with one run. Both shards reach state 0.
fn write_shard(directory: &Path, number: u64, verdict: &str, program: &str) {
    let shard = format!("{number}/2");
    let identity =
        json!({ "program": program, "scenarios": ["swarm"], "fingerprint": "0", "seeds": "1..2", "shard": shard });
    let run = json!({ "scenario": "swarm", "seed": number, "verdict": verdict, "new_states": [0, number] });
    write(directory, "campaign.json", identity.to_string());
    write(directory, "results.jsonl", format!("{run}\n"));
    write(directory, "junit.xml", "");
}

fn two_shards() -> tempfile::TempDir {
    let out = tempfile::tempdir().unwrap();
    write_shard(&out.path().join("a"), 1, "holds", "build");
    write_shard(&out.path().join("b"), 2, "holds", "build");
    out
}

#[track_caller]
fn report(out: &Path, arguments: &str, exit_code: i32) -> Value {
    let arguments = ["report", "campaign", "--json"].into_iter().chain(arguments.split(' '));
    exits(storm_command().args(arguments).current_dir(out), exit_code).json()
}

#[test]
fn each_run_and_each_state_counts_once() {
    let out = two_shards();
    for arguments in [". --check", "a b/results.jsonl ./a --check --out report"] {
        let totals = report(out.path(), arguments, 0);
        assert_eq!(totals["runs"], 2);
        assert_eq!(totals["coverage"], 3);
    }
    write_shard(&out.path().join("copy"), 2, "holds", "build");
    assert!(report(out.path(), ".", 2)["error"].to_string().contains("the same shard"));
}

#[test]
fn the_check_has_the_exit_code_of_the_worst_run() {
    let out = two_shards();
    write_shard(&out.path().join("a"), 1, "undecided", "build");
    assert_eq!(report(out.path(), ". --check", 4)["not_held"], 1);
    write_shard(&out.path().join("b"), 2, "fails", "build");
    assert_eq!(report(out.path(), ". --check", 1)["not_held"], 2);
    assert_eq!(report(out.path(), ".", 0)["not_held"], 2);
}

#[test]
fn a_killed_shard_keeps_its_runs_and_fails_the_check() {
    let out = two_shards();
    fs::remove_file(out.path().join("a/junit.xml")).unwrap();
    let results = out.path().join("a/results.jsonl");
    fs::write(&results, fs::read_to_string(&results).unwrap() + "{\"scena").unwrap();
    let totals = report(out.path(), ". --check", 1);
    assert_eq!(totals["runs"], 2);
    assert_eq!(totals["incomplete"], json!(["./a/results.jsonl is unfinished"]));
    assert!(fs::read_to_string(out.path().join("campaign.html")).unwrap().contains("is unfinished"));
}

#[test]
fn shards_of_two_builds_fail_the_check() {
    let out = two_shards();
    write_shard(&out.path().join("b"), 2, "holds", "another build");
    assert_eq!(report(out.path(), ". --check", 1)["incomplete"], json!(["the results are from 2 different builds"]));
}

#[test]
fn a_directory_without_results_is_a_usage_error() {
    let out = two_shards();
    fs::create_dir(out.path().join("empty")).unwrap();
    assert!(report(out.path(), "a empty --out report", 2)["error"].to_string().contains("empty: no results.jsonl"));
    assert!(report(out.path(), "a b", 2)["error"].to_string().contains("--out"));
}
