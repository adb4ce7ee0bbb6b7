//! Tests `storm run --real`: a small scenario with real processes, rejected scenarios, and cleanup.
//!
//! ```text
//!   storm ─▶ proxy ─▶ three `stormglass serve` processes under TMPDIR     TMPDIR is empty afterwards
//! ```

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::program::{exits, storm_command, write};

/// One node is isolated, then another is killed twice, the second time too briefly to meet a request. No expectation depends on the speed of the machine.
const SCENARIO: &str = "name: three real nodes lose nothing
about: Once with a node cut off, and once with one killed.
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 1ms } }
workload: { clients: 6, duration: 6s, rate: 100/s, keys: { count: 8 }, mix: { read: 50, write: 50 } }
faults:
  - { at: 500ms, for: 1s, isolate: { node: n1 } }
  - { at: 2s, crash: { node: n2, power: kept, down: 300ms } }
  - { at: 2600ms, crash: { node: n2, power: kept, down: 1us } }
expect: { lost_writes: 0, ever_lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
";

fn storm(scenario: &str, temporary: &Path) -> Command {
    let mut storm = storm_command();
    storm.args(["--json", "run", "--real"]).arg(scenario).env("TMPDIR", temporary);
    storm
}

fn is_empty(folder: &Path) -> bool {
    fs::read_dir(folder).unwrap().next().is_none()
}

#[test]
fn a_scenario_holds_with_real_nodes_and_leaves_nothing_behind() {
    crate::program::build_stormglass();
    let (folder, temporary) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let scenario = write(&folder, "real.yaml", SCENARIO);

    let facts = exits(&mut storm(&scenario, temporary.path()), 0).json();
    assert_eq!(facts["verdict"], "holds", "{facts:#}");
    let faults = facts["faults"].as_array().unwrap();
    assert!(faults.len() == 3 && faults.iter().all(|fault| fault["met"].as_u64() > Some(0)), "{faults:?}");
    let rows = facts["expectations"].as_array().unwrap();
    let files = rows.iter().find(|row| row["name"] == "files are sound").unwrap();
    assert_eq!((&files["observed"], &files["held"]), (&"not examined with --real".into(), &"vacuous".into()));
    let lost = rows.iter().find(|row| row["name"] == "ever_lost_writes").unwrap();
    assert!(lost["note"].as_str().unwrap().contains("the disks were not examined"), "{lost}");
    assert!(is_empty(temporary.path()));

    let mut interrupted =
        storm(&scenario, temporary.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let began = Instant::now();
    while is_empty(temporary.path()) && began.elapsed() < Duration::from_secs(30) {
        sleep(Duration::from_millis(10));
    }
    sleep(Duration::from_millis(500));
    assert!(Command::new("kill").args(["-INT", &interrupted.id().to_string()]).status().unwrap().success());
    assert_eq!(interrupted.wait().unwrap().code(), Some(3));
    assert!(is_empty(temporary.path()), "an interrupted run left its directory behind");
}

#[test]
#[ignore = "slow"]
fn documents_and_cells_have_real_clients() {
    crate::program::build_stormglass();
    let (folder, temporary) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    for target in ["documents", "cells"] {
        let text = SCENARIO.replace("workload: {", &format!("workload: {{ target: {target},"));
        // Cells have no single value to check for linearizability.
        let text = text.replace("linearizable: true, ", "");
        let facts = exits(&mut storm(&write(&folder, "real.yaml", text), temporary.path()), 0).json();
        assert_eq!(facts["verdict"], "holds", "{target}: {facts:#}");
    }
}

#[test]
fn a_loss_that_only_the_disks_could_show_is_undecided() {
    crate::program::build_stormglass();
    let folder = tempfile::tempdir().unwrap();
    let text = "name: x\nabout: y\nat_least: { write: 1 }\n\
        workload: { duration: 4s, keys: { count: 1 }, mix: { write: 1 }, consistency: { write: one } }\n\
        faults: [{ at: 1s, wipe: { node: n1, down: 100ms } }]\nexpect: { ever_lost_writes: 0 }\n";
    exits(&mut storm(&write(&folder, "wiped.yaml", text), folder.path()), 4);
}

#[test]
fn a_scenario_about_disks_that_lie_is_refused_before_it_begins() {
    let (folder, temporary) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let lying = "name: x\nabout: y\nfaults: [{ at: 1s, lying_sync: { node: n1 } }]\nexpect: { lost_writes: 0 }\n";
    let refusal = exits(&mut storm(&write(&folder, "lying.yaml", lying), temporary.path()), 2).json();
    assert!(refusal["error"].as_str().unwrap().contains("no real disk"));
}
