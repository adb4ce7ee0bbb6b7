//! Real processes whose replica sets change: hand-over, accepted losses, replication factors and truncation.
//! In each test every acknowledged write must survive unless the operator gave it up.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use cluster::backup::Manifest;
use cluster::world::NodeId;
use tempfile::TempDir;

use crate::support::{Printed, STORMGLASS, Server, free_ports, listed, quick_or_thorough, rot, stormglass, wait_until};

/// A load generator that ends with the test.
struct Load(Child);

impl Drop for Load {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct Cluster {
    servers: BTreeMap<usize, Server>,
    ports: Vec<u16>,
    folder: TempDir,
}

impl Cluster {
    fn new(founders: usize) -> Self {
        let mut cluster = Self { servers: BTreeMap::new(), ports: free_ports(6), folder: tempfile::tempdir().unwrap() };
        (1..=founders).for_each(|node| cluster.start(node));
        let members: Vec<String> = (1..=founders).map(|node| format!("n{node}={}", cluster.address(node))).collect();
        let init = format!("cluster init --partitions 8 {}", members.join(" "));
        assert_eq!(stormglass(&init.split(' ').collect::<Vec<_>>()).code, 0);
        cluster.eventually(1, "put a b --consistency all");
        cluster
    }

    fn address(&self, node: usize) -> String {
        format!("127.0.0.1:{}", self.ports[node - 1])
    }

    fn start(&mut self, node: usize) {
        let config = self.folder.path().join(format!("n{node}.yaml"));
        let text = format!("node: n{node}\ndata: n{node}\nlisten: {}\nwal_segment_bytes: 1MiB\n", self.address(node));
        std::fs::write(&config, text).unwrap();
        self.servers.insert(node, Server::start(Command::new(STORMGLASS).args(["serve", "--config"]).arg(config)));
    }

    fn kill(&mut self, node: usize) {
        self.servers.remove(&node).unwrap().kill();
    }

    fn add(&mut self, node: usize) {
        self.start(node);
        self.run(1, &format!("cluster add n{node} {}", self.address(node)));
    }

    fn ask(&self, node: usize, words: &str) -> Printed {
        stormglass(&words.split(' ').chain(["--node", &self.address(node)]).collect::<Vec<_>>())
    }

    #[track_caller]
    fn run(&self, node: usize, words: &str) -> String {
        let printed = self.ask(node, &format!("{words} --timeout 20s"));
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
        printed.out
    }

    fn eventually(&self, node: usize, words: &str) {
        wait_until(words, || self.ask(node, words).code == 0);
    }

    fn wait_for_status(&self, text: &str) {
        wait_until(text, || self.ask(1, "cluster status").out.contains(text));
    }
}

#[test]
fn a_node_drained_while_down_hands_over_the_only_copies_when_it_returns() {
    let mut cluster = Cluster::new(4);
    cluster.eventually(4, "scan --consistency all");
    (1..=3).for_each(|node| cluster.kill(node));
    let is_acknowledged =
        |key: &u32| cluster.ask(4, &format!("put k{key} v --consistency one --timeout 500ms")).code == 0;
    let keys: Vec<u32> = (0..12).filter(is_acknowledged).collect();
    assert!(!keys.is_empty());
    cluster.kill(4);
    (1..=3).for_each(|node| cluster.start(node));
    cluster.run(1, "cluster drain n4");
    wait_until("n4 is drained", || !cluster.run(1, "metadata get placement").contains("n4"));
    cluster.wait_for_status("n4 has yet to hand over");
    let blocked = cluster.ask(1, &format!("get k{} --consistency all --timeout 5s", keys[0]));
    assert!(blocked.code == 3 && blocked.err.contains("requires n4"), "{blocked:?}");
    assert_eq!(cluster.run(1, "get a"), "b");
    assert!(cluster.run(1, "cluster backup --without n4").contains("only writes acknowledged by 2 of 3"));

    cluster.start(4);
    wait_until("n4 has handed over", || !cluster.run(1, "cluster status").contains("hand over"));
    cluster.kill(4);
    for key in keys {
        assert_eq!(cluster.run(1, &format!("get k{key} --consistency all")), "v");
    }
}

#[test]
fn accepting_the_loss_of_a_single_replica_keeps_the_locks_of_another_keyspace() {
    let mut cluster = Cluster::new(3);
    cluster.run(1, "keyspace create cache --replication 1");
    cluster.run(1, "keyspace create locks --conflict linearizable");
    cluster.kill(2);
    for lock in 1..=3 {
        cluster.run(3, &format!("put lock{lock} alice --keyspace locks --if-absent"));
    }
    cluster.kill(3);
    std::fs::remove_dir_all(cluster.folder.path().join("n3")).unwrap();
    (2..=3).for_each(|node| cluster.start(node));
    cluster.wait_for_status("accept-loss n3");
    assert_eq!(cluster.ask(1, "cluster accept-loss n1").code, 2, "n1 has lost nothing");
    cluster.run(1, "cluster accept-loss n3");
    cluster.eventually(2, "scan --consistency all");
    cluster.kill(1);
    for lock in 1..=3 {
        assert_eq!(cluster.run(2, &format!("get lock{lock} --keyspace locks")), "alice");
    }
}

#[test]
fn a_dead_node_with_single_replicas_is_replaced_once_their_loss_is_accepted() {
    let mut cluster = Cluster::new(3);
    cluster.run(1, "keyspace create cache --replication 1");
    cluster.kill(3);
    cluster.add(4);
    cluster.run(1, "cluster drain n3");
    cluster.wait_for_status("accept-loss n3");
    for command in ["cluster remove n3", "cluster zone n3 a"] {
        let early = cluster.ask(1, command);
        assert!(early.code == 2 && early.err.contains("n3 is being drained"), "{early:?}");
    }
    cluster.eventually(1, "cluster accept-loss n3");
    cluster.run(1, &format!("cluster replace n3 n4 {}", cluster.address(4)));
    cluster.eventually(1, "get a --consistency all");
}

#[test]
fn a_node_that_was_given_up_and_returns_offers_its_rows() {
    let mut cluster = Cluster::new(4);
    cluster.run(1, "keyspace create cache --replication 1");
    (0..16).for_each(|key| drop(cluster.run(1, &format!("put k{key} v --keyspace cache"))));
    let rows = |cluster: &Cluster| cluster.ask(1, "scan --keyspace cache").out.lines().count();
    cluster.kill(4);
    cluster.run(1, "cluster drain n4");
    cluster.eventually(1, "cluster accept-loss n4");
    wait_until("n4 is drained", || !cluster.run(1, "metadata get placement").contains("n4"));
    assert!(rows(&cluster) < 16);
    cluster.start(4);
    wait_until("its rows are back", || rows(&cluster) == 16);
}

#[test]
fn one_node_grows_to_three_replicas_under_load_and_shrinks_again() {
    let mut cluster = Cluster::new(1);
    cluster.run(1, "keyspace create locks --conflict linearizable");
    cluster.run(1, "put lock alice --keyspace locks");
    assert!(cluster.ask(1, "cluster replication 3").err.contains("each replica needs its own node"));
    (2..=3).for_each(|node| cluster.add(node));
    let acked = cluster.folder.path().join("acked.tsv").display().to_string();
    let count = quick_or_thorough(1_000, 3_000);
    let load =
        format!("bench --operations {count} --clients 2 --timeout 20s --acked {acked} --node {}", cluster.address(1));
    let load = std::thread::spawn(move || stormglass(&load.split(' ').collect::<Vec<_>>()));
    cluster.run(1, "cluster replication 3");
    cluster.run(1, "keyspace alter locks --replication 3");
    cluster.run(1, "cluster rebalance");
    assert_eq!(load.join().unwrap().code, 0);

    let verify = |cluster: &Cluster| {
        assert!(cluster.run(2, &format!("bench --verify {acked}")).contains("\n0 violations"));
        cluster.eventually(2, "get lock --keyspace locks");
    };
    cluster.eventually(2, "scan --consistency 3 --keyspace locks");
    cluster.kill(1);
    verify(&cluster);
    cluster.start(1);
    cluster.run(2, "cluster replication 1");
    cluster.run(2, "keyspace alter locks --replication 2");
    verify(&cluster);
}

#[test]
fn no_step_follows_a_stopped_rebalance() {
    let mut cluster = Cluster::new(3);
    cluster.run(1, "cluster rebalance --stop");
    cluster.add(4);
    wait_until("n4 has joined", || cluster.ask(4, "get a").code == 0);
    cluster.kill(4);
    for _ in 0..quick_or_thorough(3, 30) {
        cluster.run(1, "cluster rebalance --detach");
        wait_until("a step begins", || cluster.run(1, "metadata get placement").contains("n4"));
        cluster.run(1, "cluster rebalance --stop");
        let history = cluster.run(1, "metadata history");
        let position = |event| history.rfind(event).unwrap_or_else(|| panic!("{event}: {history}"));
        let aborted = position("aborted the partition moves");
        assert!(position("paused rebalancing") < aborted && position("started moving") < aborted, "{history}");
    }
}

#[test]
#[ignore = "slow"]
fn a_cluster_that_grows_rots_and_is_backed_up_during_a_drain_keeps_every_write() {
    let mut cluster = Cluster::new(1);
    let path = |name: &str| cluster.folder.path().join(name).display().to_string();
    let (acked, before_backup, backups) = (path("acked.tsv"), path("before-backup.tsv"), path("backups"));
    let ledger = || std::fs::read_to_string(&acked).unwrap_or_default();
    let load = format!("bench --time 10m --clients 2 --timeout 20s --acked {acked} --node {}", cluster.address(1));
    let load = Load(Command::new(STORMGLASS).args(load.split(' ')).stdout(Stdio::null()).spawn().unwrap());
    wait_until("there is data", || ledger().matches("acked").count() > 2_000);
    (2..=3).for_each(|node| cluster.add(node));
    cluster.run(1, "cluster replication 3");
    (4..=6).for_each(|node| cluster.add(node));
    cluster.run(1, "cluster rebalance");

    for (node, percent) in [(2, 30), (5, 70)] {
        assert_eq!(cluster.ask(node, "compact").code, 0);
        rot(&cluster.folder.path().join(format!("n{node}")), "table-", [percent]);
    }
    for node in [2, 5] {
        wait_until("the block is healed", || cluster.ask(node, "scrub").code == 0);
    }

    let acknowledged = ledger();
    let mut attempts = 0;
    wait_until("a backup is taken before the drain has ended", || {
        attempts += 1;
        // On a busy machine, every move can restart the checkpoint until the drain has ended.
        if attempts > 2 {
            cluster.run(1, "cluster rebalance --pause");
        }
        cluster.run(1, "cluster drain n3");
        let is_complete = cluster.ask(1, "cluster backup").code == 0;
        cluster.run(1, "cluster rebalance --detach");
        let manifest = listed(&Path::new(&backups).join("n1"), "cluster-").into_iter().map(|(_, path)| path).max();
        let manifest = manifest.map(|path| serde_json::from_slice::<Manifest>(&std::fs::read(path).unwrap()).unwrap());
        let overlaps = is_complete && manifest.unwrap().owners.contains(&NodeId(3));
        if !overlaps {
            cluster.run(1, "cluster drain n3 --abort");
            cluster.run(1, "cluster rebalance");
        }
        overlaps
    });
    wait_until("n3 is drained", || !cluster.run(1, "metadata get placement").contains("n3"));
    drop(load);
    assert!(cluster.run(4, &format!("bench --verify {acked}")).contains("\n0 violations"));
    cluster.servers.clear();

    // Later writes may be in the backup or not.
    let lines = |text: &str, kind| {
        text.split_inclusive('\n').filter(|line| line.starts_with(kind) && line.ends_with('\n')).collect::<String>()
    };
    std::fs::write(&before_backup, lines(&ledger(), "sent") + &lines(&acknowledged, "acked")).unwrap();
    let other = Cluster::new(3);
    let restore = ["cluster", "restore", "--into", &other.address(1), "--backups", &backups, "--existing", "keep"];
    let restored = stormglass(&restore);
    assert_eq!(restored.code, 0, "{restored:?}");
    let verified = other.run(2, &format!("bench --verify {before_backup}"));
    assert!(verified.contains("\n0 violations"), "{verified}");
    println!("{}{verified}", restored.out);
}

#[test]
fn truncation_and_name_reuse_empty_a_keyspace_and_need_all_nodes() {
    let mut cluster = Cluster::new(3);
    cluster.run(1, "keyspace create users");
    for commands in [&["keyspace truncate users"][..], &["keyspace drop users", "keyspace create users"]] {
        cluster.run(2, "put old v --keyspace users");
        commands.iter().for_each(|command| drop(cluster.run(1, command)));
        cluster.run(3, "put new v --keyspace users");
        assert_eq!(cluster.run(2, "scan --keyspace users --consistency all").trim(), "new\tv");
    }
    assert_eq!(cluster.ask(1, "keyspace alter users --kind document").code, 2);
    cluster.run(1, "keyspace alter users --kind kv");
    cluster.kill(3);
    cluster.run(1, "metadata set has-leader yes");
    let refused = cluster.ask(1, "keyspace truncate users --timeout 2s");
    assert!(refused.code == 3 && refused.err.contains("nothing was truncated"), "{refused:?}");
    assert_eq!(cluster.run(1, "get new --keyspace users"), "v");
}
