//! Traffic beyond the 32 MiB receive budget of a node or a client, and the memory that it leaves behind.
//! Any state that keeps slices of its frames would exhaust that budget, and no further frame would be read.

use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::{ClusterFiles, quick_or_thorough, skip, stormglass, wait_until};

#[test]
fn every_kind_of_keyspace_serves_more_bytes_than_the_receive_budget() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 2, "");
    let (_servers, address) = ([files.serve(1), files.serve(2)], files.address(1));
    let ask =
        |line: &str| stormglass(&line.split(' ').chain(["--node", &address, "--timeout", "30s"]).collect::<Vec<_>>());
    let run = |line: String| {
        let printed = ask(&format!("{line} --json"));
        assert_eq!(printed.code, 0, "{line}: {printed:?}");
        serde_json::from_str::<Value>(&printed.out).unwrap()
    };
    wait_until("the cluster serves", || ask("scan --consistency all").code == 0);
    let kinds = [
        ("plain", "--conflict lww"),
        ("siblings", "--conflict siblings"),
        ("registers", "--conflict linearizable"),
        ("documents", "--kind document"),
        ("cells", "--kind wide --family f"),
    ];
    for (name, options) in kinds.into_iter().step_by(quick_or_thorough(3, 1)) {
        run(format!("keyspace create {name} {options}"));
        let (bench, ledger) = (format!("bench --keyspace {name}"), folder.path().join(name).display().to_string());
        let load = run(format!("{bench} --keys 0 --clients 2 --operations 40 --value-bytes 1000000 --acked {ledger}"));
        assert_eq!(load["ok"], 40, "{name}: {load}");
        assert_eq!(run(format!("{bench} --verify {ledger}"))["keys_scanned"], 40, "{name}");
    }
}

#[test]
fn a_node_returns_the_memory_of_large_values_without_further_requests() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "memory_bytes: 16MiB\n");
    let (server, address) = (files.serve(1), files.address(1));
    if server.anonymous_kib().is_none() {
        return skip("it needs Linux's /proc");
    }
    let ask =
        |line: &str| stormglass(&line.split(' ').chain(["--node", &address, "--timeout", "30s"]).collect::<Vec<_>>());
    wait_until("the node serves", || ask("scan").code == 0);
    for load in ["--clients 1 --reads 0 --operations 2", "--clients 32 --reads 100 --operations 64"] {
        let printed = ask(&format!("bench --keys 1 --value-bytes 4000000 {load}"));
        assert_eq!(printed.code, 0, "{printed:?}");
    }
    let ended = Instant::now();
    while let Some(kib) = server.anonymous_kib().filter(|kib| *kib > 32 << 10) {
        assert!(ended.elapsed() < Duration::from_secs(5), "{kib} KiB are still resident");
        std::thread::sleep(Duration::from_millis(50));
    }
}
