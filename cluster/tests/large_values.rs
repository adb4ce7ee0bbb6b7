//! Traffic beyond the 32 MiB receive budget of a node or a client.
//! Any state that keeps slices of its frames would exhaust that budget, and no further frame would be read.

use serde_json::Value;

use crate::support::{ClusterFiles, stormglass, wait_until};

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
    for (name, options) in [
        ("plain", "--conflict lww"),
        ("siblings", "--conflict siblings"),
        ("registers", "--conflict linearizable"),
        ("documents", "--kind document"),
        ("cells", "--kind wide --family f"),
    ] {
        run(format!("keyspace create {name} {options}"));
        let (bench, ledger) = (format!("bench --keyspace {name}"), folder.path().join(name).display().to_string());
        let load = run(format!("{bench} --keys 0 --clients 2 --operations 40 --value-bytes 1000000 --acked {ledger}"));
        assert_eq!(load["ok"], 40, "{name}: {load}");
        assert_eq!(run(format!("{bench} --verify {ledger}"))["keys_scanned"], 40, "{name}");
    }
}
