//! `lost_writes` counts exactly the writes that were lost, although their keys are written again and never read in between.
//!
//! `lost_final_writes` sees none of them.

use reports::facts::Held;

use super::{row, scenario};

const EXPECT: &str = "expect: { lost_final_writes: 0, lost_writes: 0 }";

/// A write at 1 s, and one that replaces it at 5 s.
const OVERWRITTEN: &[(u32, &str, &str)] = &[(1_000, "c0", "write"), (5_000, "c0", "write")];

/// The count in a run with these operations on one key, at level one: milliseconds, client and kind.
fn ever_lost(lines: &str, operations: &[(u32, &str, &str)]) -> u32 {
    let listed = operations
        .iter()
        .map(|(at, client, kind)| format!("{{ at: {at}ms, client: {client}, kind: {kind}, key: k0 }}"));
    let listed = listed.collect::<Vec<_>>().join(", ");
    let target = if lines.contains("order: clock") { "keyspace" } else { "rows" };
    let workload = format!(
        "workload: {{ target: {target}, duration: 6s, consistency: {{ write: one }}, operations: [{listed}] }}"
    );
    let facts = scenario(&format!(
        "{lines}\n{workload}\noperator: {{ backups: false }}\ndisk: {{ survival: nothing }}\n{EXPECT}"
    ))
    .run(1)
    .facts;
    let ever = row(&facts, "lost_writes");
    let at_the_end = row(&facts, "lost_final_writes");
    assert_eq!(ever.examined, operations.len() as u64, "{lines}");
    assert_eq!(at_the_end.held, Held::Yes, "{lines}");
    ever.observed.parse().expect("a count")
}

#[test]
fn a_write_is_lost_when_a_fault_destroys_its_last_copy() {
    let lying = "{ at: 500ms, for: 2s, lying_sync: { node: n1, file: wal } }";
    for (cluster, faults, expected) in [
        ("durability: none", "{ at: 2s, crash: { node: all, down: 10ms } }", 1),
        ("durability: none", "{ at: 2s, crash: { node: n1, down: 10ms } }", 0),
        ("durability: none", "{ at: 2s, crash: { node: all, power: kept, down: 10ms } }", 0),
        ("durability: always", "{ at: 2s, crash: { node: all, down: 10ms } }", 0),
        ("nodes: 1", "{ at: 2s, wipe: { node: n1, down: 10ms } }", 1),
        ("nodes: 1", "{ at: 2s, restore_backup: { node: n1, taken: 500ms, down: 10ms } }", 1),
        ("nodes: 1", "{ at: 2s, for: 1s, unmount: { node: n1 } }", 0),
        ("nodes: 1", &format!("{lying}, {{ at: 2s, crash: {{ node: n1, down: 10ms }} }}"), 1),
        ("nodes: 1", lying, 0),
    ] {
        let lines = format!("cluster: {{ {cluster} }}\nfaults: [{faults}]");
        assert_eq!(ever_lost(&lines, OVERWRITTEN), expected, "{lines}");
    }
}

#[test]
fn a_write_that_was_overwritten_is_not_lost_while_its_disk_is_away() {
    let operations = [(200, "c0", "write"), (200, "c1", "write"), (5_000, "c0", "write")];
    assert_eq!(
        ever_lost("cluster: { nodes: 1 }\nfaults: [{ at: 2s, for: 1s, unmount: { node: n1 } }]", &operations),
        0
    );
}

#[test]
fn a_delete_is_lost_when_its_value_returns() {
    let operations = [(200, "c0", "write"), (1_000, "c0", "delete"), (5_000, "c0", "write")];
    let lost = |fault| ever_lost(&format!("cluster: {{ nodes: 1 }}\nfaults: [{{ at: 2s, {fault} }}]"), &operations);
    assert_eq!(lost("restore_backup: { node: n1, taken: 500ms, down: 10ms }"), 1);
    assert_eq!(lost("wipe: { node: n1, down: 10ms }"), 0);
}

#[test]
fn a_write_that_is_still_in_a_message_is_not_lost() {
    // n3 coordinates, and only the disk of n1 has the write when it is wiped.
    let lost = |fault| {
        let lines = format!(
            "faults:\n\
             - {{ at: 500ms, for: 1s, read_only_disk: {{ node: n3 }} }}\n\
             - {{ at: 500ms, for: 1s, {fault}: {{ from: [n3], to: [n2] }} }}\n\
             - {{ at: 1200ms, wipe: {{ node: n1, down: 10ms }} }}"
        );
        ever_lost(&lines, &[(1_000, "c2", "write"), (1_600, "c1", "write"), (5_000, "c1", "write")])
    };
    assert_eq!(lost("clog"), 0);
    assert_eq!(lost("partition_one_way"), 1);
}

#[test]
fn a_write_is_lost_when_an_earlier_one_has_a_higher_timestamp() {
    let lines = "cluster: { nodes: 4, replication: 1, order: clock }\nclocks: [{ node: n2, skew: -200ms }]";
    for (first, second, at, expected) in [
        ("write", "write", 1_070, 1),
        ("write", "delete", 1_070, 1),
        ("delete", "write", 1_070, 1),
        ("delete", "delete", 1_070, 0),
        ("write", "write", 1_000, 0),
        ("write", "write", 1_300, 0),
    ] {
        let operations = [(1_000, "c3", first), (at, "c1", second), (5_000, "c3", "write")];
        assert_eq!(ever_lost(lines, &operations), expected, "{operations:?}");
    }
}

#[test]
fn a_lost_disk_loses_writes_of_every_kind_of_keyspace_unless_they_are_replicated() {
    for target in ["rows", "carts", "cells", "registers", "documents"] {
        for (replication, expected) in [(3, Held::Yes), (1, Held::No)] {
            let lines = format!(
                "cluster: {{ replication: {replication}, partitions: 8 }}\noperator: {{ accepts_loss: true }}\n\
                 workload: {{ target: {target}, duration: 6s }}\n\
                 faults: [{{ at: 1s, wipe: {{ node: n2, down: 100ms }} }}]\n{EXPECT}"
            );
            assert_eq!(row(&scenario(&lines).run(1).facts, "lost_writes").held, expected, "{lines}");
        }
    }
}

#[test]
fn an_undone_delete_of_a_set_is_lost_even_if_it_is_repeated() {
    let again = "{ at: 2200ms, client: c0, kind: delete, key: k0 }";
    for (target, later) in [("carts", ""), ("carts", again), ("cells", ""), ("cells", again)] {
        let lines = format!(
            "cluster: {{ nodes: 1 }}\nworkload: {{ target: {target}, duration: 3s, operations: [\
             {{ at: 0s, client: c0, kind: write, key: k0 }}, {{ at: 400ms, client: c0, kind: delete, key: k0 }}, {later}] }}\n\
             faults: [{{ at: 500ms, restore_backup: {{ node: n1, taken: 300ms, down: 10ms }} }}]\n{EXPECT}"
        );
        assert_eq!(row(&scenario(&lines).run(1).facts, "lost_writes").observed, "1", "{lines}");
    }
}

#[test]
fn a_write_that_a_node_with_a_corrupt_disk_may_still_serve_is_in_doubt() {
    let lines = "cluster: { nodes: 1 }\nworkload: { duration: 2s }\nfaults: [{ at: 1s, bit_rot: { node: n1, file: current, bytes: 8 } }]";
    let facts = scenario(&format!("{lines}\n{EXPECT}")).run(1).facts;
    assert_eq!(row(&facts, "lost_writes").held, Held::Undecided);
}

#[test]
fn wrong_clocks_excuse_only_cells_with_an_age_limit() {
    let plan = scenario(
        "generated: true\nclocks: [{ node: n1, skew: 200ms }]\nfaults: [{ at: 1s, for: 2s, isolate: { node: n1 } }]\n\
         workload: { target: cells, duration: 4s, keys: { count: 4 }, consistency: { read: one, write: one } }\n\
         expect: { stale_reads: 0 }",
    );
    assert_eq!(row(&plan.run(1).facts, "stale_reads").held, Held::No);
}
