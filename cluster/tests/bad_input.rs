//! Invalid arguments, files and network input: each must give a clear error and the right exit code, without data loss or a panic.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

use cluster::ring::Placement;
use cluster::versioning::{Row, Stamp};
use cluster::world::NodeId;

use crate::support::{ClusterFiles, Printed, free_ports, stormglass, wait_until};

fn says(printed: &Printed, code: i32, words: &[&str]) {
    assert_eq!(printed.code, code, "{printed:?}");
    for word in words {
        assert!(printed.err.contains(word), "no `{word}` in {printed:?}");
    }
    assert!(!printed.err.contains("panicked"), "{printed:?}");
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn a_configuration_with_a_mistake_names_file_line_and_remedy() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "replicaton: 1\n");
    says(&cluster.refuse(1), 2, &["n1.yaml:6", "replicaton", "did you mean `replication`"]);
    let cluster = ClusterFiles::new(folder.path(), 2, "replication: 3\n");
    says(&cluster.refuse(1), 2, &["n1.yaml:7", "replication factor 3", "2 node(s)"]);
    says(&stormglass(&["serve", "--config", "/no/such/node.yaml"]), 2, &["/no/such/node.yaml"]);
}

#[test]
fn a_port_in_use_is_an_environment_failure() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let _taken = std::net::TcpListener::bind(cluster.address(1)).unwrap();
    says(&cluster.refuse(1), 3, &["cannot listen on", "in use"]);
}

#[test]
fn a_disk_that_may_not_be_mounted_gets_no_new_folders() {
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("n1.yaml");
    std::fs::write(&config, "node: n1\ndata: disk/n1\nlisten: 127.0.0.1:7101\n").unwrap();
    says(&stormglass(&["serve", "--config", text(&config)]), 3, &["disk does not exist", "mount its disk"]);
    assert!(!folder.path().join("disk").exists());
}

#[test]
fn a_directory_that_is_not_ours_is_left_alone() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    std::fs::create_dir(cluster.data(1)).unwrap();
    std::fs::write(cluster.data(1).join("thesis.tex"), "years of work").unwrap();
    says(&cluster.refuse(1), 2, &["data-n1", "thesis.tex"]);
    assert_eq!(std::fs::read_to_string(cluster.data(1).join("thesis.tex")).unwrap(), "years of work");
    assert_eq!(std::fs::read_dir(cluster.data(1)).unwrap().count(), 1, "nothing was added");
    says(&stormglass(&["put", "k", "v", "--data", text(&cluster.data(1))]), 2, &["thesis.tex"]);
}

#[test]
fn a_directory_in_use_is_refused_and_goes_on_working_for_its_owner() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let server = cluster.serve(1);
    let data = cluster.data(1);
    says(&stormglass(&["get", "k", "--data", text(&data)]), 3, &["data-n1", "in use"]);
    let written = stormglass(&["put", "k", "v", "--node", &cluster.address(1)]);
    assert_eq!(written.code, 0, "{written:?}");
    assert!(server.stop().success());
    says(&stormglass(&["get", "k", "--data", text(&data)]), 2, &["holds the data of n1"]);
}

#[test]
fn a_directory_of_another_node_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 2, "");
    drop(cluster.serve(1));
    let config = std::fs::read_to_string(cluster.config(2)).unwrap().replace("data-n2", "data-n1");
    std::fs::write(cluster.config(2), config).unwrap();
    says(&cluster.refuse(2), 2, &["holds the data of n1", "not of n2"]);
}

/// Two nodes with half of the keys each, as written by versions with fixed membership. Their files now list a third node.
fn grown(folder: &Path) -> (ClusterFiles, [String; 2]) {
    let cluster = ClusterFiles::new(folder, 3, "replication: 1\n");
    let third = format!("  n3: {}\n", cluster.address(3));
    let before = [1, 2].map(|node| std::fs::read_to_string(cluster.config(node)).unwrap().replace(&third, ""));
    for node in [1, 2] {
        let placement = Placement::new(1, &[NodeId(1), NodeId(2)], 1, 16).unwrap();
        let data = engine::open(cluster.data(node)).unwrap();
        data.put(b"\0\0\0\0\0\0owner", format!("n{node} on a ring of 16 partitions")).unwrap();
        for key in (0..40).map(|key| format!("k{key}")) {
            let partition = placement.partition_of(key.as_bytes());
            if placement.replicas(partition) == [NodeId(node as u16)] {
                let engine_key = [&[0, 0, 0, 1][..], &partition.0.to_be_bytes(), key.as_bytes()].concat();
                let stamp = Stamp { time: 1 << 40, node: NodeId(1) };
                data.put(engine_key, Row { stamp, value: Some("v".into()) }.encode()).unwrap();
            }
        }
    }
    (cluster, before)
}

#[test]
fn data_written_with_fixed_membership_bootstraps_a_cluster_from_its_configuration() {
    let folder = tempfile::tempdir().unwrap();
    let (cluster, before) = grown(folder.path());
    says(
        &cluster.refuse(1),
        2,
        &["different members (it has rows in partition", "the configuration that it was created with"],
    );
    let now = [1, 2].map(|node| std::fs::read_to_string(cluster.config(node)).unwrap());
    let read_all = || {
        for key in 0..40 {
            let read = stormglass(&["get", &format!("k{key}"), "--node", &cluster.address(2), "--timeout", "30s"]);
            assert_eq!((read.code, read.out.as_str()), (0, "v"), "k{key}: {read:?}");
        }
    };
    // The files list the same nodes, but with different addresses.
    let elsewhere = cluster.address(1).replace("127.0.0.1", "localhost");
    std::fs::write(cluster.config(1), &before[0]).unwrap();
    std::fs::write(cluster.config(2), before[1].replace(&cluster.address(1), &elsewhere)).unwrap();
    let servers = [1, 2].map(|node| cluster.serve(node));
    read_all();
    let knows_all = |node| {
        let status = stormglass(&["cluster", "status", "--node", &cluster.address(node)]);
        // Each node is registered at the address in the other's file.
        status.out.contains(&elsewhere) && status.out.contains(&cluster.address(2))
    };
    wait_until("both nodes know where they are", || knows_all(1) && knows_all(2));
    servers.into_iter().for_each(|server| assert!(server.stop().success()));

    // The metadata now defines the members, so an extra name in the files is only a seed address.
    for node in [1, 2] {
        std::fs::write(cluster.config(node), &now[node - 1]).unwrap();
    }
    let servers = [1, 2, 3].map(|node| cluster.serve(node));
    read_all();
    let alone = stormglass(&["get", "k1", "--node", &cluster.address(3), "--timeout", "2s"]);
    says(&alone, 3, &["belongs to a cluster, but n3 does not", "stormglass cluster add n3"]);
    drop(servers);
}

#[test]
fn keys_values_and_levels_beyond_the_limits_are_refused_before_anything_is_sent() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let _server = cluster.serve(1);
    let node = cluster.address(1);
    says(&stormglass(&["put", "", "v", "--node", &node]), 2, &["the key is empty"]);
    says(&stormglass(&["get", "", "--node", &node]), 2, &["the key is empty"]);
    says(&stormglass(&["put", &"k".repeat(32 * 1024 + 1), "v", "--node", &node]), 2, &["32769 bytes"]);
    says(
        &stormglass(&["get", "k", "--node", &node, "--consistency", "2"]),
        2,
        &["requires 2 replicas", "replication factor is 1"],
    );
    says(&stormglass(&["get", "k", "--node", &node, "--consistency", "most"]), 2, &["invalid consistency level"]);
    let unknown = stormglass(&["get", "k", "--node", &node, "--consistency", "most", "--json"]);
    assert!(unknown.out.contains(r#""code":"invalid_consistency_level""#), "{unknown:?}");
    says(&stormglass(&["system", "nope", "--node", &node]), 2, &["not read: unknown system table"]);
    let empty = folder.path().join("embedded");
    says(&stormglass(&["put", "", "v", "--data", text(&empty)]), 2, &["the key is empty"]);
    assert!(!empty.exists(), "a refused write makes no directory");
}

#[test]
fn a_value_above_the_limit_is_refused_and_the_node_goes_on() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let _server = cluster.serve(1);
    let (node, value) = (cluster.address(1), folder.path().join("value"));
    std::fs::write(&value, vec![b'v'; cluster::limits::MAX_VALUE_BYTES + 1]).unwrap();
    says(
        &stormglass(&["put", "k", "--file", text(&value), "--node", &node]),
        2,
        &["more than 4194304 bytes", "split it"],
    );
    assert_eq!(stormglass(&["get", "k", "--node", &node]).code, 1, "nothing was written");
    let data = folder.path().join("embedded");
    says(&stormglass(&["put", "k", "--file", text(&value), "--data", text(&data)]), 2, &["more than 4194304 bytes"]);

    std::fs::write(&value, vec![b'v'; cluster::limits::MAX_VALUE_BYTES]).unwrap();
    let largest = stormglass(&["put", "k", "--file", text(&value), "--node", &node, "--timeout", "30s"]);
    assert_eq!(largest.code, 0, "the largest value passes: {largest:?}");
    let read = stormglass(&["get", "k", "--node", &node, "--timeout", "30s"]);
    assert_eq!((read.code, read.out.trim().len()), (0, cluster::limits::MAX_VALUE_BYTES));
}

#[test]
fn an_unreachable_node_is_an_environment_failure() {
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    says(&stormglass(&["get", "k", "--node", &address]), 3, &["cannot connect to a node at", &address]);
    says(&stormglass(&["status", "--node", &address]), 3, &["cannot connect to a node at", &address]);
}

#[test]
fn foreign_protocols_are_disconnected_without_affecting_other_clients() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let mut server = cluster.serve(1);
    let node = cluster.address(1);
    assert_eq!(stormglass(&["put", "k", "v", "--node", &node]).code, 0);

    let mut garbage = TcpStream::connect(&node).unwrap();
    garbage.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    garbage.write_all(b"GET / HTTP/1.1\r\nHost: stormglass\r\n\r\n").unwrap();
    let mut answer = Vec::new();
    // The node closes the connection: the read ends with EOF or a reset, never a timeout.
    if let Err(error) = garbage.read_to_end(&mut answer) {
        assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset, "{error}");
    }

    // A connection that ends inside its first frame.
    let mut truncated = TcpStream::connect(&node).unwrap();
    truncated.write_all(b"SGNT").unwrap();
    drop(truncated);

    let silent = TcpStream::connect(&node).unwrap();
    let read = stormglass(&["get", "k", "--node", &node]);
    assert_eq!((read.code, read.out.trim()), (0, "v"), "{read:?}");
    assert!(server.is_running());
    drop(silent);
}

#[test]
fn damaged_and_foreign_files_are_told_apart_by_inspect() {
    let folder = tempfile::tempdir().unwrap();
    let foreign = folder.path().join("notes.txt");
    std::fs::write(&foreign, "not a log at all, but long enough to be taken for one by a careless reader").unwrap();
    let inspected = stormglass(&["inspect", "wal", text(&foreign)]);
    assert_eq!(inspected.code, 2, "{inspected:?}");
    assert!(inspected.err.contains("notes.txt"), "{inspected:?}");
    let missing = stormglass(&["inspect", "wal", text(&folder.path().join("nothing"))]);
    assert_eq!(missing.code, 2, "{missing:?}");
}
