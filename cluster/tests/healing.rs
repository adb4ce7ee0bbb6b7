//! Anti-entropy repair, hinted handoff and hot key reports on real nodes.

use std::ops::Bound;

use bytes::Bytes;
use engine::blocking::BlockingDb;
use engine::{Batch, Entry, ScanLimits};
use serde_json::Value;

use crate::support::{ClusterFiles, Server, stormglass, wait_until};

fn told(words: &str, address: &str) -> Value {
    let printed = stormglass(&words.split(' ').chain(["--json", "--node", address]).collect::<Vec<_>>());
    serde_json::from_str(printed.out.lines().next().unwrap_or_default()).unwrap_or_else(|_| panic!("{printed:?}"))
}

/// The user rows in a stopped node's directory.
fn rows(data: &BlockingDb) -> Vec<(Bytes, Entry)> {
    let of_users = (Bound::Included(Bytes::from_static(&[0, 0, 0, 1])), Bound::Unbounded);
    data.scan(of_users, ScanLimits { entries: 1_000, bytes: 1 << 20 }, &data.snapshot()).unwrap().entries
}

#[test]
fn rows_that_a_disk_has_lost_come_back_without_being_read() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let mut servers: Vec<Server> = (1..=3).map(|node| files.serve(node)).collect();
    let address = files.address(1);
    let written = stormglass(&["bench", "--node", &address, "--operations", "200", "--clients", "8", "--keys", "0"]);
    assert_eq!(written.code, 0, "{written:?}");
    assert!(servers.remove(1).stop().success());
    let away = stormglass(&["repair", "--node", &address]);
    assert!(away.code == 1 && away.out.contains("n2: no response"), "{away:?}");

    let data = engine::open(files.data(2)).unwrap();
    let lost = rows(&data).into_iter().step_by(2);
    data.write(lost.fold(Batch::new(), |batch, (key, _)| batch.delete(key))).unwrap();
    assert_eq!(rows(&data).len(), 100);
    data.close().unwrap();
    servers.push(files.serve(2));
    let mut again = Value::Null;
    wait_until("nothing is left to heal", || {
        again = told("repair", &address);
        again["equal"] == again["partitions"] && again["healed_rows"] == 0
    });
    assert!(again["sent_bytes"].as_u64() < again["full_copy_bytes"].as_u64().map(|bytes| bytes / 10), "{again}");
    let status = told("repair status", &address);
    assert_eq!((status["passes"].as_array().unwrap().len(), &status["rows"]), (16, &200.into()), "{status}");
    assert!(servers.pop().unwrap().stop().success());
    assert_eq!(rows(&engine::open(files.data(2)).unwrap()).len(), 200);
}

#[test]
fn a_hot_key_is_reported_with_advice() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let _server = files.serve(1);
    let address = files.address(1);
    let few = stormglass(&["hot", "--node", &address]);
    assert!(few.code == 0 && few.out.contains("too few requests"), "{few:?}");
    for keys in ["1", "500"] {
        let words = ["bench", "--node", &address, "--operations", "4000", "--clients", "16", "--keys", keys];
        assert_eq!(stormglass(&words).code, 0);
    }
    let hot = told("hot", &address);
    assert!(hot["keys"][0]["share"].as_f64().unwrap() > 0.3, "{hot}");
    assert!(hot["advice"][0].as_str().unwrap().contains("no placement can spread one key"), "{hot}");
    let explained = told("ring explain no-such-key", &address);
    assert_eq!((&explained["held"]["n1"]["version"], &explained["answers"]["all"]), (&Value::Null, &true.into()));
}

#[test]
fn hints_are_replayed_and_requests_do_not_wait_for_down_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let mut servers: Vec<Server> = (1..=3).map(|node| files.serve(node)).collect();
    let address = files.address(1);
    assert_eq!(stormglass(&["put", "k", "v", "--node", &address]).code, 0);
    assert!(servers.pop().unwrap().stop().success());
    let written = stormglass(&["bench", "--node", &address, "--operations", "200", "--clients", "8", "--keys", "0"]);
    assert_eq!(written.code, 0, "{written:?}");
    let hints = || told("status", &address)["hints_for"].clone();
    let count = |name: &str| told("status", &address)[name].as_str().unwrap().parse::<u64>().unwrap();
    // A write that is still being retried would reach the restarted node without a hint.
    wait_until("every write has a hint", || count("hints_kept") >= 200);
    assert!(hints().as_str().is_some_and(|of| of.starts_with("n3 (")));
    servers.push(files.serve(3));
    wait_until("everything was given", || hints().is_null() && count("hints_given") >= 200);

    let first = servers.remove(0);
    servers.into_iter().for_each(|server| assert!(server.stop().success()));
    assert_eq!(rows(&engine::open(files.data(3)).unwrap()).len(), 201);
    let mut refused = stormglass(&["get", "k", "--node", &address]);
    wait_until("it is known that nobody else is there", || {
        refused = stormglass(&["get", "k", "--node", &address]);
        refused.err.contains("cannot be reached")
    });
    assert!(refused.err.contains("n2") && refused.err.contains("n3"), "{refused:?}");
    let one = stormglass(&["get", "k", "--consistency", "one", "--node", &address]);
    assert_eq!((one.code, one.out.trim()), (0, "v"), "{one:?}");
    first.kill();
}
