//! Runs every experiment at a small size through the real program, and checks its claim and its text and JSON output.
//! Those whose claims are about time are in `timings.rs`.

mod rows;

use serde_json::Value;

use self::rows::{number, rows_of};
use crate::support::stormglass;

#[test]
fn filters_save_reads_and_find_the_same_keys() {
    let rows = rows_of("filters --keys 20000 --queries 10000 --memtable 256KiB --cache 1MiB");
    let [none, even, monkey] = &rows[..] else { panic!("{rows:?}") };
    assert_eq!(number(none, "filters_asked"), 0.0);
    assert!(number(none, "runs") >= 2.0, "one run needs no filter: {none}");
    for filtered in [even, monkey] {
        assert!((8.0..12.0).contains(&number(filtered, "bits_per_key")), "{filtered}");
        assert!(number(filtered, "disk_reads") < number(none, "disk_reads") / 2.0, "{filtered} {none}");
        assert!(number(filtered, "false_positives") < 0.1, "{filtered}");
    }
}

#[test]
fn a_scan_empties_an_lru_cache_and_neither_of_the_mitigations() {
    let rows = rows_of("cache --data 32MiB --cache 4MiB --hot 2MiB --rate 4000");
    let phases: Vec<_> = rows.iter().map(|row| (row["mitigation"].as_str().unwrap(), &row["phase"])).collect();
    assert_eq!(phases.len(), 9, "{phases:?}");
    assert!(rows.iter().filter(|row| row["phase"] == "before").all(|row| number(row, "hit_rate_percent") > 99.0));
}

#[test]
#[ignore = "slow"]
fn memory_stays_within_its_limit_over_more_data_than_that() {
    let rows = rows_of("memory --gib 0.125 --memory 16MiB --memtable 2MiB --limit 96MiB --seconds 1");
    let last = rows.last().unwrap();
    assert!(number(last, "table_bytes") > 128e6, "{last}");
    assert!(number(last, "resident_bytes_most") > 16e6, "{last}");
    assert!(number(&last["blocks_a_read"], "min") >= 1.0, "{last}");
}

#[test]
#[ignore = "slow"]
fn the_engine_counts_what_the_kernel_counts() {
    let rows = rows_of("amplification --memtable 64KiB --sizes 10,20 --reads 1000");
    assert_eq!(rows.len(), 12);
    for row in &rows {
        assert!(number(row, "write_amplification") > 2.0, "the log and a table at least: {row}");
        assert!(number(row, "space_amplification") > 1.0, "{row}");
        assert!(number(row, "wchar_difference_percent").abs() <= 1.0, "{row}");
    }
}

#[test]
fn people_get_a_table_of_eighty_columns_and_a_sentence() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().join("fresh");
    let words = "experiment memory --gib 0.01 --seconds 1 --dir".split(' ').chain([folder.to_str().unwrap()]);
    let printed = stormglass(&words.collect::<Vec<_>>());
    assert_eq!(printed.code, 0, "{printed:?}");
    assert!(printed.out.lines().all(|line| line.chars().count() <= 80), "{}", printed.out);
    assert!(printed.out.lines().last().unwrap().ends_with('.'), "{}", printed.out);
    assert!(folder.join("data").is_dir(), "a folder that was named is kept");
    let again = stormglass(&["experiment", "memory", "--dir", folder.to_str().unwrap()]);
    assert!(again.code == 2 && again.err.contains("not empty"), "{again:?}");
}

#[test]
fn a_claim_that_does_not_hold_is_exit_code_1() {
    let words = "experiment memory --gib 0.01 --seconds 1 --limit 1MiB --memory 16MiB --memtable 1MiB";
    let printed = stormglass(&words.split(' ').collect::<Vec<_>>());
    assert!(printed.code == 1 && printed.out.contains("DOES NOT HOLD"), "{printed:?}");
}

#[test]
fn invalid_options_are_rejected_with_a_remedy() {
    for (words, remedy) in [
        ("filters --keys 0", "1"),
        ("filters --cache 5parsecs", "MiB"),
        ("memory --gib=-1", "more than 0"),
        ("memory --gib nan", "more than 0"),
        ("memory --memory 1MiB --memtable 2MiB --gib 0.001", "memtable"),
        ("cache --data 1MiB --hot 2MiB", "--hot"),
        ("cache --data 99999999GiB", "the maximum is 1024GiB"),
    ] {
        let words: Vec<&str> = "experiment".split(' ').chain(words.split(' ')).collect();
        let printed = stormglass(&words);
        assert!(printed.code == 2 && printed.err.contains(remedy), "{words:?}: {printed:?}");
        assert!(!printed.err.contains("panicked"), "{printed:?}");
    }
}

#[test]
#[ignore = "slow"]
fn metadata_stays_bounded_under_many_changes_and_a_lagging_node_catches_up() {
    let rows = rows_of("changes --changes 2000 --at-once 16");
    assert_eq!(rows.len(), 10, "{rows:?}");
    assert!(rows.iter().all(|row| number(row, "resident_bytes") > 1e6 && number(row, "disk_bytes") > 1e3), "{rows:?}");
}

#[test]
fn leader_failover_loses_no_acknowledged_change() {
    let rows = rows_of("failover --kills 3 --nodes 5 --writers 2");
    assert_eq!(rows.len(), 3, "{rows:?}");
    assert!(rows.windows(2).all(|pair| number(&pair[0], "epoch") < number(&pair[1], "epoch")), "{rows:?}");
    assert!(rows.iter().all(|row| row["killed"] != row["leader"]), "{rows:?}");
}

#[test]
#[ignore = "slow"]
fn data_moves_to_nodes_that_join_and_from_those_that_leave_or_die() {
    let rows = rows_of("movement --keys 300 --clients 4");
    assert_eq!(rows.len(), 4, "{rows:?}");
    assert!(rows[1..].iter().all(|row| number(row, "copied") > 50.0 && number(row, "requests") > 10.0), "{rows:?}");
}

/// Timings this short are noise, so the claim itself is not checked.
#[test]
#[ignore = "slow"]
fn a_rebuild_copies_every_row_with_one_keyspace_or_many() {
    let printed = stormglass(&["experiment", "--json", "rebuild", "--keyspaces", "20", "--keys", "300"]);
    let lines = printed.out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let rows = lines.filter(|line| line["line"] == "row").map(|row| (number(&row, "keys"), number(&row, "missing")));
    assert_eq!(rows.collect::<Vec<_>>(), [(80.0, 0.0), (80.0, 0.0), (300.0, 0.0), (3_000.0, 0.0)], "{printed:?}");
}
