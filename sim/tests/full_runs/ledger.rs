//! The durability ledger reads the disks of real runs.
//!
//! Its rules are tested on hand-written snapshots, in `sim/runner/src/check/ledger`.

#[test]
fn a_wipe_excuses_writes_only_where_it_takes_their_last_copy() {
    for target in ["rows", "carts", "cells", "registers", "documents"] {
        for (replication, expected) in [(3, "0 lost, 0 excused"), (1, "excused (fault: ")] {
            let text = format!(
                "name: a\nabout: b\ncluster: {{ replication: {replication}, partitions: 8 }}\n\
                 workload: {{ target: {target}, duration: 3s, rate: 100/s }}\n\
                 faults: [{{ at: 2s, wipe: {{ node: n2, down: 100ms }} }}]\nexpect: {{ converged: true }}\n"
            );
            let run = sim::scenario::Scenario::parse("x.yaml", &text).expect("a valid scenario").run(1);
            let row = run.facts.expectations.iter().find(|row| row.name == "durability").expect("the run stores rows");
            let is_right = row.observed.starts_with("0 lost") && row.observed.contains(expected);
            assert!(row.examined > 0 && is_right, "{target}, {replication} replicas: {row:?}");
        }
    }
}
