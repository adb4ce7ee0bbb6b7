//! `stormglass bench` on a node.
//! Its records stay valid across runs, and no option is ignored silently.

use std::fs;

use serde_json::Value;

use crate::support::{ClusterFiles, Printed, stormglass};

/// Gives `test` a way to run commands on one node, and a folder.
fn with_node(test: impl FnOnce(&dyn Fn(&str) -> Printed, &str)) {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let (_server, node) = (cluster.serve(1), cluster.address(1));
    let run = |words: &str| stormglass(&Vec::from_iter(words.split(' ').chain(["--timeout", "30s", "--node", &node])));
    test(&run, folder.path().to_str().unwrap());
}

#[test]
fn a_history_has_no_values_of_earlier_runs() {
    with_node(|run, folder| {
        for reads in [0, 100] {
            assert_eq!(run(&format!("bench --operations 20 --keys 2 --reads {reads} --history {folder}/h")).code, 0);
        }
        let history = fs::read_to_string(format!("{folder}/h")).unwrap();
        let is_nil = |line: &&str| serde_json::from_str::<Value>(line).unwrap()["value"].is_null();
        assert_eq!(history.lines().filter(is_nil).count(), 40, "{history}");
    });
}

#[test]
fn options_that_do_not_apply_are_refused() {
    with_node(|run, folder| {
        assert_eq!(run(&format!("bench --operations 5 --clients 2 --acked {folder}/a")).err, "");
        let cases = [
            (run("bench --operations 5 --workload c"), "--workload has no effect without --data"),
            (run("bench --operations 5 --memory 8MiB"), "--memory has no effect without --data"),
            (run(&format!("bench --verify {folder}/a --keys 3")), "--keys has no effect with --verify"),
            (
                stormglass(&["bench", "--data", &format!("{folder}/d"), "--operations", "5", "--clients", "2"]),
                "--clients has no effect with --data",
            ),
        ];
        let no_node = stormglass(&["bench", "--verify", &format!("{folder}/missing"), "--workload", "c"]);
        assert!(no_node.err.contains("--workload has no effect"), "{no_node:?}");
        for (printed, complaint) in cases {
            assert!(printed.code == 2 && printed.err.contains(complaint), "{printed:?}");
        }
    });
}

#[test]
fn a_load_that_cannot_be_recorded_is_an_error() {
    with_node(|run, folder| {
        assert_eq!(run(&format!("bench --acked {folder}/a --history {folder}/a")).code, 2);
        for option in ["--acked", "--history"] {
            let full = run(&format!("bench --operations 5 {option} /dev/full"));
            assert!(full.code == 3 && full.err.contains("/dev/full") && !full.err.contains("panic"), "{full:?}");
        }
    });
}
