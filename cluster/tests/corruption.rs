//! Real nodes with corrupt table blocks, and the maintenance commands.
//!
//! Tables are damaged in place while their nodes run.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use engine::{ScanLimits, all_keys};

use crate::support::{ClusterFiles, Printed, Server, listed, rot, stormglass, wait_until};

fn run(files: &ClusterFiles, node: usize, words: &str) -> Printed {
    stormglass(&words.split(' ').chain(["--node", &files.address(node)]).collect::<Vec<_>>())
}

fn succeed(files: &ClusterFiles, node: usize, words: &str) -> String {
    let printed = run(files, node, words);
    assert_eq!(printed.code, 0, "{words}: {printed:?}");
    printed.out
}

fn start(files: &ClusterFiles) -> Vec<Server> {
    let servers = (1..=files.ports.len()).map(|node| files.serve(node)).collect();
    wait_until("all nodes serve", || run(files, 1, "get ready --consistency all").code == 1);
    servers
}

fn verify(data: &Path) -> Printed {
    stormglass(&["verify", data.to_str().unwrap()])
}

/// Rows and index entries, without system records and promises.
fn contents(data: &Path) -> BTreeMap<Bytes, Bytes> {
    let db = engine::open(data).unwrap();
    let page = db.scan(all_keys(), ScanLimits { entries: usize::MAX, bytes: usize::MAX }, &db.snapshot()).unwrap();
    db.close().unwrap();
    let kept = page.entries.into_iter().filter(|(key, _)| key[..4] != [0; 4] && key[0] < 128);
    kept.map(|(key, entry)| (key, entry.value)).collect()
}

#[test]
fn rows_indexes_and_system_records_are_rebuilt_exactly() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let servers = start(&files);
    for keyspace in ["carts --conflict siblings", "locks --conflict linearizable", "users --kind document"] {
        succeed(&files, 1, &format!("keyspace create {keyspace}"));
    }
    succeed(&files, 1, "keyspace index create users by-city --on city");
    succeed(&files, 1, "bench --operations 200 --consistency all --timeout 10s");
    for key in 0..10 {
        succeed(&files, 2, &format!("put k{key} v --keyspace carts --timeout 10s"));
        succeed(&files, 2, &format!("put k{key} v --keyspace locks --if-absent --timeout 10s"));
        succeed(&files, 2, &format!("document put k{key} {{\"city\":\"Oslo\"}} --keyspace users --timeout 10s"));
    }
    // First the end of the data, with the index entries, then the whole table.
    for percentages in [60..85, 0..100] {
        succeed(&files, 2, "compact");
        rot(&files.data(2), "table-", percentages);
        succeed(&files, 2, "scrub");
        let query = "document query by-city --equals Oslo --keyspace users --consistency all";
        wait_until("the index is complete", || run(&files, 2, query).out.matches("Oslo").count() == 10);
    }
    assert_eq!(run(&files, 2, "put k1 w --keyspace locks --if-absent --timeout 10s").code, 1);
    wait_until("replicas are equal", || run(&files, 1, "repair").code == 0);
    servers.into_iter().for_each(|server| assert!(server.stop().success()));
    assert_eq!(verify(&files.data(2)).code, 0);
    assert_eq!(contents(&files.data(2)), contents(&files.data(1)));
    drop(start(&files));
}

#[test]
fn two_nodes_heal_by_themselves_unless_both_lost_the_same_keys() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let _servers = start(&files);
    let acknowledged = folder.path().join("acknowledged").display().to_string();
    succeed(&files, 1, &format!("bench --operations 1500 --consistency all --timeout 10s --acked {acknowledged}"));
    let damage = |node, percentages: Vec<u64>| {
        succeed(&files, node, "compact");
        rot(&files.data(node), "table-", percentages);
    };
    damage(1, vec![20, 60]);
    damage(2, vec![40, 80]);
    wait_until("a backup succeeds", || run(&files, 3, "cluster backup").code == 0);
    succeed(&files, 1, &format!("bench --verify {acknowledged} --consistency all --timeout 10s"));

    for node in [1, 2] {
        succeed(&files, node, "compact");
    }
    for node in [1, 2] {
        rot(&files.data(node), "table-", 40..60);
    }
    // Unless one of them healed from the other's block cache.
    if run(&files, 1, "scrub").code != 0 {
        assert!(succeed(&files, 3, "cluster status").contains("corrupt block"));
        succeed(&files, 1, "scrub --accept-loss");
    }
    succeed(&files, 2, "scrub");
    succeed(&files, 1, &format!("bench --verify {acknowledged} --consistency all --timeout 10s"));
}

#[test]
fn the_only_replica_stays_refused_across_a_crash_until_the_loss_is_accepted() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let servers = start(&files);
    succeed(&files, 1, "bench --operations 500 --timeout 10s");
    succeed(&files, 1, "compact");
    rot(&files.data(1), "table-", [50]);
    assert_eq!(run(&files, 1, "scrub").code, 1);
    for command in ["status", "cluster status", "top --once"] {
        assert!(run(&files, 1, command).out.contains("1 corrupt block"), "{command}");
    }
    servers.into_iter().for_each(Server::kill);
    let _servers = start(&files);
    assert!(run(&files, 1, "scan --all --timeout 10s").err.contains("corrupt"));
    succeed(&files, 1, "scrub --accept-loss");
    assert!((400..500).contains(&succeed(&files, 1, "scan --all --timeout 10s").lines().count()));
}

#[test]
fn an_accepted_loss_of_a_block_expires_the_cursors_of_its_feed() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let _servers = start(&files);
    succeed(&files, 1, "keyspace create locks --conflict linearizable");
    succeed(&files, 1, "keyspace feed enable locks");
    succeed(&files, 1, "bench --operations 500 --keyspace locks --timeout 10s");
    let watch = "watch --keyspace locks --start rows --no-follow --timeout 10s";
    let resume = format!("{watch} --cursor-file {}", folder.path().join("cursor").display());
    succeed(&files, 1, &resume);
    succeed(&files, 1, "compact");
    rot(&files.data(1), "table-", [20, 70]);
    succeed(&files, 1, "scrub --accept-loss");
    assert!(run(&files, 1, &resume).err.contains("loss of data"));
    wait_until("the new feed is built", || run(&files, 1, watch).code == 0);
}

#[test]
fn a_dropped_keyspace_leaves_the_disk_and_verify_reads_the_metadata() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let servers = start(&files);
    succeed(&files, 1, "keyspace create big");
    for key in 0..20 {
        succeed(&files, 1, &format!("put k{key} {} --keyspace big --timeout 10s", "v".repeat(100_000)));
    }
    let used = || listed(&files.data(1), "wal-").iter().map(|(bytes, _)| bytes).sum::<u64>();
    assert!(used() > 2_000_000);
    succeed(&files, 1, "keyspace drop big");
    wait_until("the log is released", || used() < 500_000);
    servers.into_iter().for_each(|server| assert!(server.stop().success()));
    assert_eq!(verify(&files.data(1)).code, 0);
    rot(&files.data(1).join("metadata"), "wal-", [50]);
    let damaged = verify(&files.data(1));
    assert!(damaged.code == 1 && damaged.out.contains("metadata/wal-"), "{damaged:?}");
}
