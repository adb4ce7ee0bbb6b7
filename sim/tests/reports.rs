//! The CLI contract of `storm report`: generated pages, exit codes, error messages and JSON output.

use std::fs;

use crate::program::{refused, scenario, storm};

#[test]
fn a_run_is_shown_with_every_operation_and_the_messages_that_were_asked_for() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().to_str().unwrap();
    let file = scenario("network-minority-partition.yaml");
    let told =
        storm(&["report", "run", &file, "--seed", "42", "--out", out, "--messages", "5s..5100ms", "--json"], 0).json();
    let plain = storm(&["run", &file, "--seed", "42", "--json"], 0).json();
    assert_eq!(told["trace"], plain["trace"], "recording reports and messages must not change the run");
    let page = fs::read_to_string(told["page"].as_str().unwrap()).unwrap();
    for words in
        ["those sent in 5s..5.1s, as requested", "dropped by a partition", "replica put", "no response yet", "isolated"]
    {
        assert!(page.contains(words), "{words} is missing");
    }
    assert!(page.contains("operations are drawn"), "the page does not say which operations it shows");
}

#[test]
fn a_run_with_a_report_directory_has_a_page_too() {
    let folder = tempfile::tempdir().unwrap();
    let file = scenario("consistency-one-stale-reads.yaml");
    storm(&["run", &file, "--seed", "42", "--out", folder.path().to_str().unwrap()], 0);
    let page = fs::read_to_string(folder.path().join("report.html")).unwrap();
    assert!(page.contains("stale read") && page.contains("this one"), "the sub-history of an anomaly is missing");
    assert!(page.contains("around the first anomalies") || page.contains("of the first anomalies"));
}

#[test]
fn a_campaign_is_read_and_what_is_no_campaign_is_refused_with_its_line() {
    let folder = tempfile::tempdir().unwrap();
    let results = folder.path().join("results.jsonl");
    let line = |seed: u64, verdict: &str| {
        format!("{{\"scenario\":\"a.yaml\",\"seed\":{seed},\"verdict\":\"{verdict}\",\"cpu_micros\":5000}}\n")
    };
    fs::write(&results, line(1, "holds") + &line(2, "fails")).unwrap();
    let printed = storm(&["report", "campaign", folder.path().to_str().unwrap()], 0).stdout;
    assert!(printed.starts_with("2 runs, 1 did not pass"), "{printed}");
    let page = fs::read_to_string(folder.path().join("campaign.html")).unwrap();
    assert!(page.contains("storm run a.yaml --seed 2"), "the failure cannot be replayed from the page");
    fs::write(&results, line(1, "holds") + "rubbish\n" + &line(2, "fails")).unwrap();
    let errors = storm(&["report", "campaign", results.to_str().unwrap()], 2).stderr;
    assert!(errors.contains("results.jsonl") && errors.contains("line 2"), "{errors}");
    storm(&["report", "campaign", "/no/such/campaign"], 2);
}

#[test]
fn a_small_cap_report_is_made_twice_the_same_and_its_cells_can_be_replayed() {
    let folder = tempfile::tempdir().unwrap();
    let make = |name: &str, jobs: &str, more: &[&str]| {
        let out = folder.path().join(name);
        let cells = ["--cells", "n3-quorum-quorum-minority-cut-off", "--cells", "n3-one-one-minority-cut-off"];
        let arguments =
            ["report", "cap", "--runs", "2", "--duration", "4s", "--jobs", jobs, "--out", out.to_str().unwrap()];
        let output = storm(&[&arguments[..], &cells[..], more].concat(), 0);
        (out, output.stdout)
    };
    let (one, told) = make("one", "1", &[]);
    assert!(told.starts_with("4 runs of 2 cells in ") && told.contains(", 0 contradict theory"), "{told}");
    let (other, _) = make("other", "2", &["--resume"]);
    for name in ["cap.csv", "cap-stale.svg", "cap-unanswered.svg"] {
        assert_eq!(fs::read(one.join(name)).unwrap(), fs::read(other.join(name)).unwrap(), "{name}");
    }
    let page = fs::read_to_string(one.join("cap.html")).unwrap();
    assert!(page.contains("reads at quorum with writes at quorum were never stale"), "{page}");
    let (_, again) = make("one", "1", &["--resume", "--json"]);
    let again: serde_json::Value = serde_json::from_str(&again).unwrap();
    assert_eq!((&again["resumed"], &again["runs"]), (&4.into(), &4.into()));

    let runs = fs::read_to_string(one.join("runs.jsonl")).unwrap();
    let run: serde_json::Value = serde_json::from_str(runs.lines().nth(1).unwrap()).unwrap();
    let file = one.join("scenarios").join(format!("{}.yaml", run["cell"].as_str().unwrap()));
    let seed = run["measured"]["seed"].to_string();
    let facts = storm(&["run", file.to_str().unwrap(), "--seed", &seed, "--json"], 0).json();
    assert_eq!(facts["trace"], run["measured"]["trace"], "the scenario file does not reproduce the measured run");
}

#[test]
fn bad_usage_of_reports_ends_with_two_and_says_what_to_write() {
    refused(&["report", "cap", "--cells", "n4"], "n3-one-one-none");
    refused(&["report", "cap", "--duration", "1s"], "at least");
    refused(&["report", "run", "x.yaml", "--messages", "5s"], "5s..5200ms");
    refused(&["report", "run", "x.yaml", "--messages", "5s..4s"], "ends before it begins");
    refused(&["report", "run", "/no/such.yaml"], "/no/such.yaml");
}
