//! The experiments whose claims are about time. They are a test program of their own, so that no nodes compete for the cores.
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "tests of real processes need the real world")]

mod rows;

use parking_lot::Mutex;
use rows::number;

/// Runs one experiment at a time, because the load of one would distort the times of another.
fn rows_of(arguments: &str) -> Vec<serde_json::Value> {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock();
    rows::rows_of(arguments)
}

#[test]
fn a_snapshot_is_stable_and_releasing_it_frees_old_versions() {
    let rows = rows_of("snapshots --seconds 2 --keys 5000 --memtable 512KiB");
    let (first, last) = (&rows[0], rows.last().unwrap());
    assert_eq!((number(first, "versions"), number(last, "versions")), (5_000.0, 5_000.0));
    let merged = rows.iter().find(|row| row["state"] == "merged").unwrap();
    assert!(number(merged, "versions") > 9_000.0, "nearly every key was overwritten: {merged}");
    assert!(number(last, "hashes") > 2.0 && number(last, "overwrites") > 5_000.0, "{last}");
    assert!(last["oldest_snapshot"].is_null(), "{last}");
}

#[test]
fn the_cost_of_accumulated_state_stays_within_its_limits() {
    let rows = rows_of("growth --scale 0.1");
    assert_eq!(rows.len(), 8, "{rows:?}");
    assert!(rows.chunks(2).all(|pair| number(&pair[0], "count") * 10.0 == number(&pair[1], "count")), "{rows:?}");
}
