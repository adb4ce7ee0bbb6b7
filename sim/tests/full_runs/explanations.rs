//! `storm explain` traces failures of different kinds to the faults and settings that cause them, and to no other.
//!
//! Each scenario also has a fault and a setting that do no harm.

use serde_json::Value;
use sim::explain::{Effort, explain};

use super::scenario;

/// Checks that the needed parts are exactly those that contain one of `causes` each. Returns the explanation's text.
fn assert_causes(settings: &str, faults: &[&str], expectation: &str, causes: &[&str]) -> String {
    let harmless = "{ at: 10ms, for: 100ms, duplicate: { message: client_get } }";
    let faults = [&[harmless], faults].concat().join(", ");
    let plan =
        scenario(&format!("{settings}\ndisk: {{ latency: 100us }}\nfaults: [{faults}]\nexpect: {{ {expectation} }}"));
    let explanation =
        explain(&plan, 1, &Effort { branches: 0, jobs: 1, deadline: None }, &|_| ()).expect("the run fails");
    let text = explanation.text();
    let json = serde_json::to_value(&explanation).expect("JSON");
    let parts = json["parts"].as_array().expect("a list").iter().filter(|part| part["need"] == "needed");
    let line = |part: &Value| format!("{}: {}", part["key"], part["value"]).replace('"', "");
    let needed: Vec<String> = parts.map(line).collect();
    let is_right = needed.len() == causes.len() && needed.iter().zip(causes).all(|(part, cause)| part.contains(cause));
    assert!(is_right, "{needed:?}\n{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    text
}

const SHORT: &str = "workload: { duration: 2s }";

#[test]
fn a_stale_read_is_traced_to_a_skewed_clock_and_shows_both_writes() {
    let settings = "
cluster: { nodes: 4, replication: 1, order: clock }
clocks: [{ node: n2, skew: -200ms }, { node: n3, skew: 1ms }]
workload:
  target: keyspace
  duration: 143ms
  operations:
    - { at: 0s, client: c3, kind: write, key: k0 }
    - { at: 70ms, client: c1, kind: write, key: k0 }
    - { at: 140ms, client: c3, kind: read, key: k0 }";
    let text = assert_causes(
        settings,
        &[],
        "stale_reads: 0",
        &["nodes: 4", "replication: 1", "order: clock", "clocks: { node: n2, skew: -200ms"],
    );
    for expected in ["* write v2: ok, timestamp -0.1", "write v1 of k0", "write v2 of k0", "read ends: v1"] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
}

#[test]
fn a_stale_read_is_traced_to_weak_levels() {
    let settings = "workload: { duration: 2s, consistency: { read: one, write: one }, operations: [\
        { at: 1s, client: c0, kind: write, key: k0 }, { at: 1200ms, client: c1, kind: read, key: k0 }] }";
    assert_causes(settings, &["{ at: 500ms, isolate: { node: n2 } }"], "stale_reads: 0", &["read: one", "isolate"]);
}

#[test]
fn a_lost_write_is_traced_to_a_power_cut_without_syncs() {
    let settings = format!("cluster: {{ nodes: 1, durability: none }}\n{SHORT}");
    let faults = ["{ at: 1s, crash: { node: n1, down: 10ms } }"];
    assert_causes(&settings, &faults, "ever_lost_writes: 0", &["nodes: 1", "durability: none", "power: lost"]);
}

#[test]
fn a_lost_write_is_traced_to_a_lost_disk_at_level_one() {
    let settings = "workload: { duration: 2s, consistency: { write: one } }";
    let faults = ["{ at: 500ms, for: 500ms, isolate: { node: n1 } }", "{ at: 1s, wipe: { node: n1, down: 10ms } }"];
    assert_causes(settings, &faults, "ever_lost_writes: 0", &["write: one", "isolate", "wipe"]);
}

#[test]
fn a_lost_write_is_traced_to_a_lying_disk() {
    let settings = format!("cluster: {{ nodes: 1 }}\n{SHORT}");
    let faults = ["{ at: 500ms, lying_sync: { node: n1, file: wal } }", "{ at: 1s, crash: { node: n1, down: 10ms } }"];
    assert_causes(&settings, &faults, "ever_lost_writes: 0", &["nodes: 1", "lying_sync", "power: lost"]);
}

#[test]
fn a_resurrection_is_traced_to_an_old_copy_of_the_disk() {
    let settings = "cluster: { nodes: 1 }\nworkload: { duration: 2s, operations: [\
        { at: 0s, client: c0, kind: write, key: k0 }, { at: 700ms, client: c0, kind: delete, key: k0 }] }";
    let faults = ["{ at: 1s, restore_backup: { node: n1, taken: 500ms, down: 10ms } }"];
    assert_causes(settings, &faults, "resurrections: 0", &["nodes: 1", "restore_backup"]);
}

#[test]
fn an_outage_is_traced_to_the_two_crashes_that_took_the_quorum() {
    let faults = ["{ at: 500ms, crash: { node: n2, down: 1s } }", "{ at: 600ms, crash: { node: n3, down: 1s } }"];
    let text =
        assert_causes(SHORT, &faults, "availability: { through: [n1], is: '>= 90%' }", &["node: n2", "node: n3"]);
    assert!(text.contains("requests failed") && text.contains("History of k"), "{text}");
}

#[test]
fn an_outage_is_traced_to_a_full_disk_at_level_all() {
    let settings = "workload: { duration: 2s, consistency: { write: all } }";
    let faults = ["{ at: 500ms, full_disk: { node: n3 } }"];
    assert_causes(settings, &faults, "availability: { through: [n1], is: '>= 90%' }", &["write: all", "full_disk"]);
}

#[test]
fn a_slow_request_is_traced_to_a_pause() {
    let faults = ["{ at: 1s, for: 300ms, pause: { node: n2 } }"];
    assert_causes(SHORT, &faults, "latency: { kind: read, percentile: max, is: '<= 100ms' }", &["pause"]);
}

#[test]
fn diverged_replicas_are_traced_to_a_dead_link() {
    let settings = "network: { links: [{ from: [n1, n2], to: [n3], loss: 100% }] }\nworkload: { duration: 500ms }";
    assert_causes(settings, &[], "converged: true", &["loss: 100%"]);
}

#[test]
fn a_peak_of_memory_is_traced_to_large_values() {
    let settings = "workload: { duration: 300ms, value_bytes: 64KiB }";
    assert_causes(settings, &[], "memory: '<= 100KiB'", &["value_bytes"]);
}

#[test]
fn a_fault_that_this_seed_needs_stays_although_another_seed_fails_without_it() {
    let settings = "workload: { duration: 6s, consistency: { read: one } }";
    let plan = scenario(&format!(
        "{settings}\nfaults: [{{ at: 2s, for: 2s, isolate: {{ node: n1 }} }}]\nexpect: {{ stale_reads: 0 }}"
    ));
    let calm = sim::scenario::Scenario { faults: Vec::new(), ..plan.clone() };
    let seed = (1..20).find(|seed| calm.run(*seed).facts.anomalies.is_empty()).expect("a seed without a race");
    let text =
        explain(&plan, seed, &Effort { branches: 0, jobs: 1, deadline: None }, &|_| ()).expect("it fails").text();
    assert!(text.contains("- faults: { at: 2s"), "{text}");
}
