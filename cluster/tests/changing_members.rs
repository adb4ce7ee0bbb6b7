//! Membership changes on real processes: initialization, adding and removing nodes, recovery from lost disks, and node identity.

use std::ops::Bound;
use std::path::Path;

use bytes::Bytes;
use engine::ScanLimits;
use serde_json::Value;

use crate::support::{Printed, STORMGLASS, Server, free_ports, stormglass, wait_until};

/// Nodes configured with only a name, a directory and an address.
struct Nodes<'f> {
    folder: &'f Path,
    ports: Vec<u16>,
}

impl<'f> Nodes<'f> {
    fn new(folder: &'f Path, count: usize) -> Self {
        let ports = free_ports(count);
        for (node, port) in (1..).zip(&ports) {
            let text = format!("node: n{node}\ndata: data-n{node}\nlisten: 127.0.0.1:{port}\n");
            std::fs::write(folder.join(format!("n{node}.yaml")), text).unwrap();
        }
        Self { folder, ports }
    }

    fn address(&self, node: usize) -> String {
        format!("127.0.0.1:{}", self.ports[node - 1])
    }

    fn serve(&self, node: usize) -> Server {
        let config = self.folder.join(format!("n{node}.yaml"));
        Server::start(std::process::Command::new(STORMGLASS).args(["serve", "--config"]).arg(config))
    }

    /// Starts a node from another directory, or with other address settings.
    fn serve_as(&self, node: usize, data: &str, addresses: &str) -> Server {
        let config = self.folder.join(format!("{data}.yaml"));
        std::fs::write(&config, format!("node: n{node}\ndata: {data}\n{addresses}\n")).unwrap();
        Server::start(std::process::Command::new(STORMGLASS).args(["serve", "--config"]).arg(config))
    }

    /// Copies the directory of a running node, as a snapshot of its volume does.
    fn snapshot(&self, node: usize, server: &Server, to: &str) {
        server.signal("STOP");
        let mut copy = std::process::Command::new("cp");
        assert!(copy.current_dir(self.folder).args(["-a", &format!("data-n{node}"), to]).status().unwrap().success());
        server.signal("CONT");
    }

    /// Whether the metadata has every node's current address.
    fn are_known(&self) -> bool {
        (1..=self.ports.len()).all(|node| self.document(&format!("member/n{node}"))["address"] == self.address(node))
    }

    fn found(&self, nodes: &[usize]) -> Printed {
        let members: Vec<String> = nodes.iter().map(|node| format!("n{node}={}", self.address(*node))).collect();
        let words: Vec<&str> = ["cluster", "init"].into_iter().chain(members.iter().map(String::as_str)).collect();
        stormglass(&words)
    }

    /// A command through the first node.
    fn ask(&self, words: &str) -> Printed {
        let address = self.address(1);
        stormglass(&words.split(' ').chain(["--node", &address]).collect::<Vec<_>>())
    }

    /// A metadata document, read from the first node.
    fn document(&self, name: &str) -> Value {
        let printed = self.ask(&format!("metadata get {name} --json"));
        let line = printed.out.lines().next().unwrap_or("null");
        serde_json::from_str::<Value>(line).unwrap()["document"].clone()
    }
}

#[track_caller]
fn done(printed: &Printed) {
    assert_eq!(printed.code, 0, "{printed:?}");
}

#[track_caller]
fn refused(printed: &Printed, code: i32, reason: &str) {
    assert_eq!(printed.code, code, "{printed:?}");
    assert!(printed.err.contains(reason), "{printed:?}");
}

#[test]
fn a_cluster_is_initialized_once_grows_and_readmits_a_node_that_lost_its_disk() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 4);
    let mut servers: Vec<Server> = (1..=4).map(|node| nodes.serve(node)).collect();
    refused(&nodes.ask("put a b"), 3, "is not a member of a cluster yet");
    refused(&nodes.ask("system explain --key a"), 2, "is not a member of a cluster yet");
    done(&nodes.found(&[1, 2, 3]));
    refused(&nodes.found(&[4, 1]), 2, "n1 belongs to cluster");
    refused(&nodes.found(&[4, 4]), 2, "n4 is listed twice");
    done(&nodes.ask("put a b"));

    // Invalid changes are rejected with a reason.
    refused(&nodes.ask("cluster add n2 127.0.0.1:1"), 2, "n2 is already a member");
    refused(&nodes.ask("cluster remove n2"), 2, "n2 holds 64 partitions");
    refused(&nodes.ask("cluster remove n9"), 2, "n9 is not a member");
    refused(&nodes.ask("keyspace create users --replication 9"), 2, "invalid replication factor 9: expected 1 to 3");
    done(&nodes.ask("keyspace create users"));
    refused(&nodes.ask("keyspace create users"), 2, "keyspace `users` already exists");
    refused(&nodes.ask("metadata set x 1 --if-value 0"), 1, "setting `x` is not set; expected the value `0`");
    for command in ["migration close", "migration status", "index list"] {
        refused(&nodes.ask(&format!("keyspace {command} nope")), 2, "keyspace `nope` does not exist");
    }
    refused(&nodes.ask("keyspace migration close users"), 2, "keyspace `users` has no open migration");
    done(&nodes.ask("keyspace migration status users"));
    refused(&nodes.ask("why a --keyspace nope"), 2, "not read: ");
    refused(&nodes.ask("metadata get x"), 1, "settings are under setting/");

    // A node is added only if it responds at the address and belongs to no other cluster.
    let nowhere = format!("127.0.0.1:{}", free_ports(1)[0]);
    refused(&nodes.ask(&format!("cluster add n4 {nowhere}")), 3, "nothing was changed. Start n4 there first");
    refused(&nodes.ask(&format!("cluster add n5 {}", nodes.address(4))), 2, "n4 answers at");
    assert!(nodes.document("member/n4").is_null() && nodes.document("member/n5").is_null());

    // A node added later becomes a learner, and can be removed again.
    done(&nodes.ask(&format!("cluster add n4 {}", nodes.address(4))));
    wait_until("n4 was met", || nodes.document("member/n4")["disk"].as_u64().is_some_and(|disk| disk != 0));
    wait_until("n4 knows the cluster", || {
        let own = stormglass(&["metadata", "get", "keyspace/", "--stale", "--node", &nodes.address(4)]);
        own.out.contains("users")
    });
    // The placement is in the metadata, so the configured node is queried.
    let config = folder.path().join("n4.yaml");
    let explained = stormglass(&["ring", "explain", "a", "--config", config.to_str().unwrap()]);
    done(&explained);
    for node in 1..=3 {
        assert!(explained.out.contains(&format!("n{node} at {}", nodes.address(node))), "{explained:?}");
    }
    done(&nodes.ask("cluster drain n4"));
    done(&nodes.ask("cluster drain n4 --abort"));
    done(&nodes.ask("cluster remove n4"));

    // A node that lost its disk is readmitted with a new one, and rebuilt before it serves reads.
    let before = nodes.document("member/n3")["disk"].clone();
    servers.remove(2).kill();
    std::fs::remove_dir_all(folder.path().join("data-n3")).unwrap();
    servers.push(nodes.serve(3));
    done(&nodes.ask("cluster readmit n3 --timeout 30s"));
    assert_ne!(nodes.document("member/n3")["disk"], before);
    wait_until("n3 serves again", || stormglass(&["get", "a", "--node", &nodes.address(3)]).code == 0);
    refused(&nodes.ask("cluster readmit n2"), 2, "has not lost its disk");
    wait_until("n3 is rebuilt", || nodes.document("placement-disk/n3")["instead_of"] == 0);
    refused(&nodes.ask("cluster accept-loss n3"), 2, "is not being rebuilt");

    // Whichever node is the leader, the second command transfers leadership.
    done(&nodes.ask("cluster transfer-leader n1"));
    done(&nodes.ask("cluster transfer-leader n2"));
    done(&nodes.ask("cluster transfer-leader n2"));
    let status = nodes.ask("cluster status");
    assert!(
        status.out.contains("n2 leads") && status.out.replace('\n', " ").contains("leadership was transferred to it"),
        "{status:?}"
    );
    assert!(nodes.ask("metadata history").out.contains("n3 rejoined with a new disk"));
}

#[test]
fn a_node_of_another_cluster_is_not_added() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 2);
    let _servers: Vec<Server> = (1..=2).map(|node| nodes.serve(node)).collect();
    refused(&nodes.ask("ring explain a"), 3, "is not a member of a cluster yet");
    done(&nodes.found(&[1]));
    done(&nodes.found(&[2]));
    refused(&nodes.ask(&format!("cluster add n2 {}", nodes.address(2))), 2, "belongs to cluster");
}

#[test]
fn a_keyspace_isolates_its_keys_and_dropping_it_deletes_them() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 3);
    let _servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    done(&nodes.ask("put ada outside"));
    refused(&nodes.ask("put ada inside --keyspace users"), 2, "keyspace `users` does not exist; create it with");
    done(&nodes.ask("keyspace create users --write all --read one"));
    // Any node can be used at once, even if it has not applied the creation yet.
    for node in 1..=3 {
        let address = nodes.address(node);
        let ask = |words: &str| stormglass(&words.split(' ').chain(["--node", &address]).collect::<Vec<_>>());
        let written = ask("put ada inside --keyspace users --report");
        done(&written);
        assert!(written.err.contains("all"), "a write that names no level has that of the keyspace: {written:?}");
        let read = ask("get ada --keyspace users --report");
        assert_eq!((read.code, read.out.trim()), (0, "inside"), "{read:?}");
        assert!(read.err.contains("one"), "{read:?}");
        assert_eq!(ask("get ada").out.trim(), "outside");
        assert_eq!(ask("scan --keyspace users").out.trim(), "ada\tinside");
    }
    done(&nodes.ask("keyspace alter users --read all"));
    let document = nodes.document("keyspace/users");
    assert_eq!((document["read"].as_str(), document["write"].as_str()), (Some("all"), Some("all")), "{document}");

    done(&nodes.ask("keyspace drop users"));
    refused(&nodes.ask("get ada --keyspace users"), 2, "keyspace `users` was dropped");
    assert_eq!(nodes.ask("get ada").out.trim(), "outside");
    let data = folder.path().join("data-n2");
    let log = || stormglass(&["inspect", "wal", data.to_str().unwrap()]);
    wait_until("n2 has deleted the keys", || log().out.contains("keyspace 3"));

    done(&nodes.ask("keyspace create users"));
    let reused = nodes.ask("scan --keyspace users");
    assert_eq!((reused.code, reused.out.trim()), (0, ""), "{reused:?}");
}

#[test]
fn a_node_of_another_cluster_rejects_rows_and_is_not_readmitted() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 3);
    let mut servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    done(&nodes.ask("put a b --consistency all --timeout 5s"));
    // Reinitialize the third node as another cluster, at the same address and epoch.
    servers.pop().unwrap().kill();
    std::fs::rename(folder.path().join("data-n3"), folder.path().join("original")).unwrap();
    // It must not be readmitted before that.
    servers.drain(..).for_each(Server::kill);
    servers.push(nodes.serve(3));
    done(&nodes.found(&[3]));
    servers.extend([1, 2].map(|node| nodes.serve(node)));
    wait_until("the others lead", || nodes.ask("metadata set x 1").code == 0);
    wait_until("n3 has refused", || {
        let written = nodes.ask("put a c --consistency all --timeout 200ms");
        assert_ne!(written.code, 0, "n3 has taken a row of another cluster: {written:?}");
        // It may not know where to send its refusal.
        let facts = stormglass(&["status", "--json", "--node", &nodes.address(3)]).out;
        serde_json::from_str::<Value>(&facts).unwrap()["replica_epoch_refused"] != "0"
    });
    let own = stormglass(&["get", "a", "--node", &nodes.address(3)]);
    assert_eq!(own.code, 1, "it has no such row: {own:?}");
    wait_until("the others know", || nodes.ask("cluster status").out.contains("belongs to cluster"));
    refused(&nodes.ask("cluster readmit n3"), 2, "has not lost its disk");

    // The member kept its vote, and is well as soon as it has its address back.
    servers.remove(0).kill();
    servers.push(nodes.serve_as(3, "original", &format!("listen: {}", nodes.address(3))));
    wait_until("n3 is well", || nodes.ask("cluster status").out.matches("well").count() == 3);
}

#[test]
fn copies_of_a_member_displace_nothing_until_it_is_gone() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = Nodes::new(folder.path(), 3);
    let mut servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    done(&nodes.ask("cluster transfer-leader n1"));
    done(&nodes.ask("put a old --consistency all --timeout 5s"));
    wait_until("every start is known", || nodes.ask("metadata get start/").out.lines().count() == 3);
    done(&nodes.ask("cluster backup"));
    ["copy", "snapshot"].into_iter().for_each(|to| nodes.snapshot(3, &servers[2], to));
    let (cluster, member) = (nodes.document("cluster"), nodes.document("member/n3"));

    // A copy of n3 runs beside it, and a backup of n2 is recovered as a cluster of its own.
    let ports = free_ports(3);
    let [of_copy, of_drill, of_snapshot] = [0, 1, 2].map(|place| format!("127.0.0.1:{}", ports[place]));
    let copy = nodes.serve_as(3, "copy", &format!("listen: {of_copy}"));
    let [backups, drill] = ["backups/n2", "drill"].map(|name| folder.path().join(name));
    done(&stormglass(&["restore", backups.to_str().unwrap(), drill.to_str().unwrap()]));
    let drill = nodes.serve_as(2, "drill", &format!("listen: {of_drill}"));
    done(&stormglass(&["cluster", "recover", "--node", &of_drill]));
    wait_until("both were noticed", || {
        let log = servers[0].log();
        log.contains(&format!("ignoring a second n3 at {of_copy}")) && log.contains("if it is a restore drill")
    });
    done(&nodes.ask("put a new --consistency all --timeout 5s"));
    done(&nodes.ask("metadata set motd hello"));
    assert_eq!((nodes.document("cluster"), nodes.document("member/n3")), (cluster, member.clone()));
    [copy, drill].into_iter().for_each(Server::kill);

    // n3 is rolled back to its snapshot, on another machine. It lacks an entry that it acknowledged, and so it is rebuilt,
    // but only once an operator has said that the original is gone.
    wait_until("n3 has acknowledged every entry", || {
        let status: Value = serde_json::from_str(&nodes.ask("cluster status --json").out).unwrap();
        status["asked"]["held"]["n3"] == status["asked"]["last"]
    });
    servers.pop().unwrap().kill();
    nodes.ports[2] = ports[2];
    servers.push(nodes.serve_as(3, "snapshot", &format!("listen: {of_snapshot}")));
    let advice = format!("cluster move n3 {of_snapshot}");
    wait_until("the snapshot asks for the address", || servers[2].log().contains(&advice));
    assert_eq!(nodes.document("member/n3"), member);
    done(&nodes.ask(&advice));
    wait_until("n3 is rebuilt", || {
        let read = stormglass(&["get", "a", "--consistency", "one", "--timeout", "200ms", "--node", &of_snapshot]);
        assert!(read.code != 0 || read.out == "new", "{read:?}");
        nodes.document("placement-disk/n3")["instead_of"] == 0
    });
    assert!(nodes.are_known() && nodes.document("member/n3")["disk"] != member["disk"]);
    wait_until("n3 votes again", || nodes.ask("cluster transfer-leader n3").code == 0);
}

#[test]
fn a_removal_that_would_lose_the_quorum_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 5);
    let mut servers: Vec<Server> = (1..=5).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    for node in [4, 5] {
        done(&nodes.ask(&format!("cluster add n{node} {}", nodes.address(node))));
    }
    wait_until("five vote", || nodes.ask("cluster status").out.matches("voter").count() == 4);
    servers.drain(1..3).for_each(Server::kill);
    wait_until("their silence was noticed", || {
        let status: Value = serde_json::from_str(&nodes.ask("cluster status --json").out).unwrap();
        status["nodes"].as_object().unwrap().values().any(|node| node["silent"] == serde_json::json!(["n2", "n3"]))
    });
    // Three of five voters are up. Removing one would leave two of four, which is not a quorum.
    refused(&nodes.ask("cluster remove n4 --timeout 10s"), 3, "would lose the metadata quorum");
    assert!(nodes.ask("metadata get member/n4").out.contains("n4"), "nothing was changed");
}

/// Changes the listen addresses of these nodes for their next start.
fn move_to_other_ports(nodes: &mut Nodes<'_>, moved: &[usize], extra: impl Fn(&[u16]) -> String) {
    for (node, port) in moved.iter().zip(free_ports(moved.len())) {
        nodes.ports[node - 1] = port;
    }
    for node in moved {
        let text =
            format!("node: n{node}\ndata: data-n{node}\n{}", extra(&nodes.ports).replace("OWN", &nodes.address(*node)));
        std::fs::write(nodes.folder.join(format!("n{node}.yaml")), text).unwrap();
    }
}

#[test]
fn members_that_come_back_at_other_addresses_are_found_there() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = Nodes::new(folder.path(), 3);
    let mut servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    done(&nodes.ask("put a b --consistency all"));
    wait_until("every start is known", || nodes.ask("metadata get start/").out.lines().count() == 3);

    // One node moves, and catches up from the others.
    assert!(servers.pop().unwrap().stop().success());
    move_to_other_ports(&mut nodes, &[3], |_| "listen: OWN\n".to_string());
    servers.push(nodes.serve(3));
    wait_until("n3 is known at its new address", || nodes.document("member/n3")["address"] == nodes.address(3));
    wait_until("n3 serves there", || {
        let read = stormglass(&["get", "a", "--node", &nodes.address(3), "--consistency", "all"]);
        read.out.starts_with('b')
    });

    // All nodes move, and find each other through the addresses in their files.
    servers.into_iter().for_each(|server| assert!(server.stop().success()));
    move_to_other_ports(&mut nodes, &[1, 2, 3], |ports| {
        let members: String = (1..).zip(ports).map(|(node, port)| format!("  n{node}: 127.0.0.1:{port}\n")).collect();
        format!("nodes:\n{members}")
    });
    let mut servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    wait_until("all have new addresses", || nodes.are_known());
    done(&nodes.ask("put a c --consistency all"));

    // Two nodes swap addresses, which leaves n1's file out of date. One of them listens at an alias of the address that it advertises.
    servers.drain(1..).for_each(Server::kill);
    nodes.ports.swap(1, 2);
    let alias = format!("listen: 127.1:{}\nadvertise: {}", nodes.ports[1], nodes.address(2));
    servers.push(nodes.serve_as(2, "data-n2", &alias));
    servers.push(nodes.serve_as(3, "data-n3", &format!("listen: {}", nodes.address(3))));
    wait_until("both are known at their new addresses", || nodes.are_known());
    wait_until("all serve", || nodes.ask("put a d --consistency all").code == 0);
    refused(&nodes.ask(&format!("cluster move n3 {}", nodes.address(2))), 2, "already used by n2");

    // An operator can set an address that is in no file.
    done(&nodes.ask("cluster move n3 elsewhere.example:7101"));
    assert_eq!(nodes.document("member/n3")["address"], "elsewhere.example:7101");
    refused(&nodes.ask("cluster move n3 nowhere"), 2, "expected host:port");
}

#[test]
fn a_corrected_advertised_address_replaces_one_that_the_node_never_saw_recorded() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 5);
    let mut servers: Vec<Server> = (1..=4).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3, 4]));
    wait_until("every start is known", || nodes.ask("metadata get start/").out.lines().count() == 4);

    // First the learner, then a voter. Nothing listens at the fifth address.
    for node in [4, 3] {
        let recorded = || nodes.document(&format!("member/n{node}"))["address"].clone();
        servers.remove(node - 1).kill();
        wait_until("the wrong address is recorded", || {
            nodes.ask(&format!("cluster move n{node} {}", nodes.address(5)));
            recorded() == nodes.address(5)
        });
        let addresses = format!("listen: {0}\nadvertise: {0}", nodes.address(node));
        servers.push(nodes.serve_as(node, &format!("data-n{node}"), &addresses));
        wait_until("the advertised address is recorded", || recorded() == nodes.address(node));
    }
}

#[test]
fn a_restore_finds_the_backups_that_the_configuration_names() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 1);
    let settings = format!("listen: {}\nbackups: elsewhere", nodes.address(1));
    let server = nodes.serve_as(1, "data-n1", &settings);
    done(&nodes.found(&[1]));
    done(&nodes.ask("put a b"));
    done(&nodes.ask("cluster backup"));
    server.kill();
    std::fs::remove_dir_all(folder.path().join("data-n1")).unwrap();
    done(&stormglass(&["cluster", "restore", folder.path().join("data-n1.yaml").to_str().unwrap()]));
    let _server = nodes.serve_as(1, "data-n1", &settings);
    wait_until("the value is back", || nodes.ask("get a").out.starts_with('b'));
}

#[test]
fn a_new_member_catches_up_from_a_leader_whose_disk_and_address_it_does_not_know_yet() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = Nodes::new(folder.path(), 4);
    let mut servers: Vec<Server> = (1..=3).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    wait_until("every start is known", || nodes.ask("metadata get start/").out.lines().count() == 3);
    servers.pop().unwrap().kill();
    move_to_other_ports(&mut nodes, &[3], |_| "listen: OWN\n".to_string());
    let moved = nodes.serve(3);
    wait_until("n3 is known at its new address", || nodes.document("member/n3")["address"] == nodes.address(3));
    let disk = nodes.document("member/n3")["disk"].clone();
    moved.kill();
    std::fs::remove_dir_all(folder.path().join("data-n3")).unwrap();
    servers.extend([nodes.serve(3), nodes.serve(4)]);
    wait_until("n3 is readmitted", || {
        nodes.document("member/n3")["disk"].as_u64() > Some(0) && nodes.document("member/n3")["disk"] != disk
    });
    wait_until("n3 leads", || nodes.ask("cluster transfer-leader n3").code == 0);

    // The first entry that n4 gets has n3's first disk and address.
    done(&nodes.ask(&format!("cluster add n4 {}", nodes.address(4))));
    wait_until("n4 has joined", || nodes.ask("metadata get start/").out.lines().count() == 4);
}

#[test]
fn a_node_joins_and_gets_its_share_and_another_leaves_without_a_row_missing() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 4);
    let mut servers: Vec<Server> = (1..=4).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    done(&nodes.ask("keyspace create users"));
    for key in 0..30 {
        done(&nodes.ask(&format!("put k{key} v{key}")));
        done(&nodes.ask(&format!("put k{key} u{key} --keyspace users")));
    }
    let has_all = |node: usize| {
        for key in 0..30 {
            for (keyspace, letter) in [("", 'v'), ("users", 'u')] {
                let words = ["get", &format!("k{key}"), "--consistency", "all", "--keyspace", keyspace];
                let read = stormglass(
                    &[&words[..if keyspace.is_empty() { 4 } else { 6 }], &["--node", &nodes.address(node)]].concat(),
                );
                assert_eq!(read.out, format!("{letter}{key}"), "{read:?}");
            }
        }
    };
    done(&nodes.ask(&format!("cluster add n4 {}", nodes.address(4))));
    wait_until("n4 was met", || nodes.document("member/n4")["disk"].as_u64().is_some_and(|disk| disk != 0));
    let plan: Value = serde_json::from_str(&nodes.ask("cluster rebalance --plan --json").out).unwrap();
    assert_eq!((&plan["replicas"], &plan["nodes"]["n4"]["arrive"]), (&48.into(), &48.into()), "{plan}");
    let moved = nodes.ask("cluster rebalance --timeout 30s");
    assert!(moved.code == 0 && moved.out.contains("n1 48, n2 48, n3 48, n4 48"), "{moved:?}");
    has_all(4);

    done(&nodes.ask("cluster drain n3"));
    wait_until("n3 may go", || nodes.ask("cluster remove n3").code == 0);
    has_all(1);
    refused(&nodes.ask("cluster drain n4"), 2, "would leave 2 nodes for replication factor 3");

    // Moved data is deleted from its previous owner.
    let rows = |node: usize| {
        let data = engine::open(folder.path().join(format!("data-n{node}"))).unwrap();
        let of_users = (Bound::Included(Bytes::from_static(&[0, 0, 0, 1])), Bound::Unbounded);
        data.scan(of_users, ScanLimits { entries: 100, bytes: 1 << 20 }, &data.snapshot()).unwrap().entries.len()
    };
    assert!(servers.remove(2).stop().success() && servers.remove(0).stop().success());
    assert_eq!((rows(1), rows(3)), (60, 0));
}

#[test]
fn a_new_node_takes_the_place_of_a_dead_one() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 4);
    let mut servers: Vec<Server> = (1..=4).map(|node| nodes.serve(node)).collect();
    done(&nodes.found(&[1, 2, 3]));
    for key in 0..30 {
        done(&nodes.ask(&format!("put k{key} v{key}")));
    }
    servers.remove(2).kill();
    let replace = format!("cluster replace n3 n4 {} --timeout 30s", nodes.address(4));
    refused(&nodes.ask(&replace.replace("n3", "n9")), 2, "n9 is not a member");
    let replaced = nodes.ask(&replace);
    assert!(replaced.code == 0 && replaced.out.contains("replaced n3 with n4"), "{replaced:?}");
    assert!(nodes.document("member/n3").is_null());
    for key in 0..30 {
        let read = stormglass(&["get", &format!("k{key}"), "--consistency", "all", "--node", &nodes.address(4)]);
        assert_eq!(read.out, format!("v{key}"), "{read:?}");
    }
    let explained = nodes.ask("ring explain k1 --json").out;
    assert_eq!(serde_json::from_str::<Value>(&explained).unwrap()["replicas"].as_array().unwrap().len(), 3);
    assert!(explained.contains("\"n4\"") && !explained.contains("\"n3\""), "{explained}");
}

#[test]
fn zones_decide_placement_and_local_quorum_needs_one_data_centre() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = Nodes::new(folder.path(), 4);
    let mut servers: Vec<Server> = (1..=4).map(|node| nodes.serve(node)).collect();
    let members: Vec<String> = (1..=3).map(|node| format!("n{node}={}", nodes.address(node))).collect();
    let found = |zones: &str| {
        let words = format!("cluster init {} {zones}", members.join(" "));
        stormglass(&words.split(' ').collect::<Vec<_>>())
    };
    refused(&found("--zone n1=eu/a/b"), 2, "invalid zone `eu/a/b`");
    refused(&found("--zone n4=eu"), 2, "--zone names n4, which is not among the members");
    done(&found("--zone n1=eu/a --zone n2=eu/b --zone n3=us"));
    refused(&nodes.ask("cluster zone n2 us"), 2, "cannot change the zone while n2 holds 64 partitions");
    done(&nodes.ask(&format!("cluster add n4 {} --zone us", nodes.address(4))));
    assert_eq!(nodes.document("member/n4")["zone"], "us");
    assert!(nodes.ask("cluster status").out.contains("eu/b"));

    // The zone us has one replica of each key, which n3 and n4 share.
    wait_until("n4 was met", || nodes.document("member/n4")["disk"].as_u64().is_some_and(|disk| disk != 0));
    let moved = nodes.ask("cluster rebalance");
    assert!(moved.out.contains("n1 64, n2 64, n3 32, n4 32"), "{moved:?}");

    // With `us` down, the two replicas in `eu` satisfy local_quorum but not all.
    servers.truncate(2);
    done(&nodes.ask("put a b --consistency local_quorum"));
    assert_eq!(nodes.ask("get a --consistency local_quorum").out, "b");
    assert_ne!(nodes.ask("put a c --consistency all --timeout 1s").code, 0);
}
