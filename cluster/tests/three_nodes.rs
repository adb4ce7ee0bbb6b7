//! Three real processes on loopback: quorum and `all` with a node down, and how that node catches up.

use serde_json::Value;

use crate::support::{ClusterFiles, Printed, stormglass, wait_until};

fn json(printed: &Printed) -> Value {
    serde_json::from_str(printed.out.lines().last().unwrap_or("")).unwrap_or_else(|_| panic!("no JSON: {printed:?}"))
}

#[test]
fn quorums_survive_one_down_node_and_read_repair_updates_it() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "durability: always\n");
    let (first, second, third) = (cluster.serve(1), cluster.serve(2), cluster.serve(3));
    let (n1, n2) = (cluster.address(1), cluster.address(2));

    let written = stormglass(&["put", "key", "old", "--node", &n1, "--consistency", "all", "--timeout", "5s"]);
    assert_eq!(written.code, 0, "{written:?}");

    third.kill();
    let written = stormglass(&["put", "key", "new", "--node", &n2, "--consistency", "quorum"]);
    assert_eq!(written.code, 0, "a quorum of two is there: {written:?}");
    let read = stormglass(&["get", "key", "--node", &n2, "--consistency", "quorum"]);
    assert_eq!((read.code, read.out.trim()), (0, "new"), "{read:?}");

    let refused = stormglass(&["get", "key", "--node", &n2, "--consistency", "all", "--report"]);
    assert_eq!(refused.code, 4, "level all is unavailable: {refused:?}");
    assert!(refused.err.contains("n3  did not answer"), "{refused:?}");
    let refused = stormglass(&["put", "other", "x", "--node", &n2, "--consistency", "all", "--json", "--report"]);
    assert_eq!(refused.code, 3, "it is not applied, because level all is unavailable: {refused:?}");

    // Only n2 knows what n3 has missed. Without n2, nothing but a read can repair n3, and every quorum includes n3.
    second.kill();
    let third = cluster.serve(3);
    let repairs = || -> u64 {
        let facts = json(&stormglass(&["status", "--node", &n1, "--json"]));
        let count = |name: &str| facts[name].as_str().unwrap().parse::<u64>().unwrap();
        count("read_repairs_late") + count("read_write_backs")
    };
    assert_eq!(repairs(), 0, "nothing was repaired while n3 was away");
    wait_until("a quorum read has repaired n3", || {
        let read = stormglass(&["get", "key", "--node", &n1, "--consistency", "quorum"]);
        // Until n1 has reconnected to n3, there is no quorum.
        assert!(matches!((read.code, read.out.trim()), (0, "new") | (4, _)), "{read:?}");
        read.code == 0 && repairs() > 0
    });
    wait_until("the repair has arrived at n3", || {
        let own = stormglass(&["inspect", "wal", cluster.data(3).to_str().unwrap()]);
        own.out.lines().filter(|line| line.contains("put") && line.contains("/key")).count() == 2
    });

    // n3 alone now holds the new value: with both others gone, its own copy answers.
    first.kill();
    let alone = stormglass(&["get", "key", "--node", &cluster.address(3), "--consistency", "one"]);
    assert_eq!((alone.code, alone.out.trim()), (0, "new"), "{alone:?}");
    assert!(third.stop().success(), "a stopped node closes its data and ends with 0");
}

#[test]
fn any_node_serves_any_key_and_scans_merge_all_partitions_in_order() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "replication: 2\n");
    let _servers = [cluster.serve(1), cluster.serve(2), cluster.serve(3)];
    for number in 0..12 {
        let node = cluster.address(number % 3 + 1);
        let (key, value) = (format!("key{number:02}"), format!("value{number}"));
        let written = stormglass(&["put", &key, &value, "--node", &node, "--timeout", "5s"]);
        assert_eq!(written.code, 0, "{written:?}");
    }
    let deleted = stormglass(&["delete", "key05", "--node", &cluster.address(2)]);
    assert_eq!(deleted.code, 0, "{deleted:?}");
    let scanned = stormglass(&["scan", "--node", &cluster.address(1), "--from", "key01", "--until", "key11"]);
    let expected: Vec<String> =
        (1..11).filter(|number| *number != 5).map(|number| format!("key{number:02}\tvalue{number}")).collect();
    assert_eq!(scanned.out.lines().collect::<Vec<_>>(), expected, "{scanned:?}");
    let limited = stormglass(&["scan", "--node", &cluster.address(3), "--limit", "3"]);
    assert_eq!(limited.out.lines().count(), 3, "{limited:?}");
    let gone = stormglass(&["get", "key05", "--node", &cluster.address(3)]);
    assert_eq!(gone.code, 1, "{gone:?}");
    let status = stormglass(&["status", "--node", &cluster.address(1), "--json"]);
    assert_eq!(json(&status)["node"], "n1", "{status:?}");
    assert_eq!(json(&status)["members"], "n1 n2 n3", "{status:?}");
}

#[test]
fn an_explained_key_lives_on_the_nodes_that_answer_for_it() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "replication: 2\n");
    let _servers = [cluster.serve(1), cluster.serve(2), cluster.serve(3)];
    let config = cluster.config(2);
    let explained = json(&stormglass(&["ring", "explain", "somebody", "--config", config.to_str().unwrap(), "--json"]));
    let mut expected: Vec<String> =
        explained["replicas"].as_array().unwrap().iter().map(|node| node.as_str().unwrap().to_string()).collect();
    expected.sort();
    let read = stormglass(&["get", "somebody", "--node", &cluster.address(3), "--json", "--report", "--timeout", "5s"]);
    assert_eq!(read.code, 1, "nothing was written: {read:?}");
    let answers = json(&read)["report"]["answers"].clone();
    let asked: Vec<&str> = answers.as_array().unwrap().iter().map(|answer| answer["node"].as_str().unwrap()).collect();
    assert_eq!(asked, expected);
}

#[test]
fn only_one_of_two_clients_gets_a_lock_even_with_a_node_down() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let (_first, _second, third) = (cluster.serve(1), cluster.serve(2), cluster.serve(3));
    let [n1, n2, n3] = [1, 2, 3].map(|node| cluster.address(node));
    let ask = |words: &str, node: &str| {
        let common = ["--keyspace", "locks", "--timeout", "5s", "--node", node];
        stormglass(&words.split(' ').chain(common).collect::<Vec<_>>())
    };
    wait_until("there is a cluster", || {
        stormglass(&["keyspace", "create", "locks", "--conflict", "linearizable", "--node", &n1]).code == 0
    });
    assert_eq!(ask("put leader n1 --if-absent", &n1).code, 0);
    let refused = ask("put leader n2 --if-absent --json", &n2);
    let there = json(&refused);
    assert_eq!(
        (refused.code, &there["changed"], &there["value"]),
        (1, &Value::Bool(false), &"n1".into()),
        "{refused:?}"
    );
    let version = there["version"].as_str().unwrap();

    third.kill();
    let taken = ask(&format!("put leader n2 --if-version {version} --json"), &n2);
    assert_eq!(taken.code, 0, "two of three are enough: {taken:?}");
    let late = ask(&format!("put leader n1 --if-version {version}"), &n1);
    assert!(late.code == 1 && late.err.contains("not changed: leader has version"), "{late:?}");

    let _third = cluster.serve(3);
    wait_until("n3 serves", || ask("get leader", &n3).out == "n2");
    assert_eq!(ask("delete leader --if-value n1", &n3).code, 1);
    assert_eq!(ask("delete leader --if-value n2", &n3).code, 0);
    assert_eq!(ask("get leader", &n1).code, 1, "it was deleted");

    let fixed = stormglass(&["keyspace", "alter", "locks", "--conflict", "lww", "--node", &n1]);
    assert!(fixed.code != 0 && fixed.err.contains("cannot be changed; create a new keyspace"), "{fixed:?}");
    let elsewhere = stormglass(&["put", "leader", "n1", "--if-absent", "--node", &n1]);
    assert!(elsewhere.code == 2 && elsewhere.err.contains("--conflict linearizable"), "{elsewhere:?}");
}
