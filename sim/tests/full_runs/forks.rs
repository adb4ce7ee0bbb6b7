//! A rolled-back voter and a lagging one form a majority, while the only voter that knows better is away.
//!
//! The two cannot notice it, so they serve without what the rollback destroyed, and the metadata forks. When the third returns, its
//! rows have ballots of a higher epoch. They must not replace what was written meanwhile.

use reports::facts::{ExpectationFact, Held};

const CRASH: &str = "{ at: 9s, crash: { node: n1, down: 7s } }";
const PARTITION: &str = "{ at: 9s, for: 7s, partition: [[n1], [n2, n3]] }";
/// The other two reach the same epoch number meanwhile.
const EQUAL_EPOCHS: &str = "{ at: 14s, metadata: new_epoch }";
/// The snapshot is from after n3 has stopped, so that n3 is no witness.
const ROLLBACK: &str = "{ at: 9s, restore_backup: { node: n2, taken: 3100ms, down: 100ms } }";
const LOST_CHANGE: &str = "{ at: 5s, metadata: new_epoch }";

/// Runs `faults` on a cluster whose n3 is down from 3 s to 9.5 s.
fn run(faults: &[&str], expect: &str, compacts: bool, seed: u64) -> Vec<ExpectationFact> {
    let sites = if compacts {
        r#"buggify_sites: ["the metadata's log is cut early, and its states often compared"]"#
    } else {
        ""
    };
    let text = format!(
        "name: a\nabout: b\ncluster: {{ nodes: 3, replication: 3, partitions: 8, buggify: {compacts} }}\n{sites}\n\
         network: {{ latency: {{ median: 1ms, p99: 5ms }} }}\n\
         workload: {{ clients: 10, duration: 22s, rate: 100/s, target: registers,\n\
           keys: {{ count: 200, distribution: uniform }}, mix: {{ read: 50, write: 50 }} }}\n\
         faults: [{{ at: 3s, crash: {{ node: n3, down: 6500ms }} }}, {}]\nexpect: {{ {expect} }}\n",
        faults.join(", ")
    );
    sim::scenario::Scenario::parse("x.yaml", &text).expect("a valid scenario").run(seed).facts.expectations
}

fn assert_only_metadata_forks(faults: &[&str], compacts: bool, seed: u64) {
    let rows = run(faults, "converged: true", compacts, seed);
    let failed: Vec<_> = rows.iter().filter(|row| row.held != Held::Yes).map(|row| row.name.as_str()).collect();
    assert_eq!(failed, ["metadata agrees"], "{faults:?}, seed {seed}: {rows:#?}");
}

#[test]
fn the_returning_voter_replaces_no_later_write() {
    let cases = [
        (CRASH, None, 1),
        (PARTITION, None, 4),
        (PARTITION, Some(EQUAL_EPOCHS), 14),
        (PARTITION, Some(EQUAL_EPOCHS), 62),
    ];
    for (away, meanwhile, seed) in cases {
        let runbook = "{ at: 20s, wipe: { node: n1, down: 100ms } }";
        assert_only_metadata_forks(
            &[&[LOST_CHANGE, away, ROLLBACK], meanwhile.as_slice(), &[runbook]].concat(),
            false,
            seed,
        );
    }
}

#[test]
fn neither_a_restart_of_the_majority_nor_log_compaction_hides_the_fork() {
    let faults = [
        LOST_CHANGE,
        "{ at: 9s, for: 9s, partition: [[n1], [n2, n3]] }",
        ROLLBACK,
        "{ at: 12s, metadata: new_epoch }",
        "{ at: 15500ms, crash: { node: n2, down: 100ms } }",
        "{ at: 15500ms, crash: { node: n3, down: 100ms } }",
        "{ at: 21s, wipe: { node: n1, down: 100ms } }",
    ];
    for (compacts, seed) in [(false, 73), (false, 79), (true, 2), (true, 4)] {
        assert_only_metadata_forks(&faults, compacts, seed);
    }
}

#[test]
fn a_returning_voter_with_a_higher_term_does_not_stop_the_serving_majority() {
    let elections = "{ every: 500ms, from: 4s, until: 8s, for: 100ms, metadata: transfer_leader }";
    let faults = [elections, LOST_CHANGE, CRASH, ROLLBACK, "{ at: 21s, wipe: { node: n1, down: 100ms } }"];
    for (compacts, seed) in [(false, 5), (false, 6), (true, 9)] {
        let rows = run(&faults, r#"availability: [{ during: 18s..21s, is: ">= 40%" }]"#, compacts, seed);
        let mut others = rows.iter().filter(|row| row.name != "metadata agrees");
        assert!(others.all(|row| row.held == Held::Yes), "seed {seed}: {rows:#?}");
    }
}

/// Here n2 and n3 restart with disks of the same age as after the rollback, and hear as little from n1. So no rule can stop them there
/// without stopping them here.
#[test]
fn the_same_two_disks_must_serve_after_a_power_loss() {
    let expect = r#"lost_writes: 0, linearizable: true, availability: [{ during: 13s..16s, is: ">= 50%" }]"#;
    let rows = run(&["{ at: 3100ms, crash: { node: n2, down: 6s } }", CRASH], expect, false, 1);
    assert!(rows.iter().all(|row| row.held == Held::Yes), "{rows:#?}");
}
