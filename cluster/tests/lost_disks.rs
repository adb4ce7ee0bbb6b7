//! Real processes that lose their disks: writes acknowledged by a quorum stay readable, whichever node returns empty.

use crate::support::{ClusterFiles, Server, free_ports, stormglass, wait_until};

fn status(address: &str) -> String {
    stormglass(&["cluster", "status", "--node", address]).out
}

#[test]
fn an_empty_disk_and_a_stale_replica_hide_no_acknowledged_write() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let mut servers = [1, 2, 3].map(|node| Some(cluster.serve(node)));
    let acked = folder.path().join("acked.tsv");
    let acked = acked.to_str().unwrap();
    let (n1, n3) = (cluster.address(1), cluster.address(3));
    wait_until("all three belong to a cluster", || {
        stormglass(&["put", "k", "v", "--node", &n1, "--consistency", "all"]).code == 0
    });

    // n3 misses the acknowledged writes; then n1 returns with an empty disk.
    servers[2].take().into_iter().for_each(Server::kill);
    let load = ["bench", "--node", &n1, "--operations", "200", "--clients", "4", "--timeout", "30s", "--acked", acked];
    assert_eq!(stormglass(&load).code, 0);
    servers[2] = Some(cluster.serve(3));
    servers[0].take().into_iter().for_each(Server::kill);
    std::fs::remove_dir_all(cluster.data(1)).unwrap();
    servers[0] = Some(cluster.serve(1));

    let verify = |node: &str| stormglass(&["bench", "--node", node, "--timeout", "30s", "--verify", acked]);
    let while_it_fills = verify(&n3);
    assert!(while_it_fills.code == 0 && while_it_fills.out.contains("0 violations"), "{while_it_fills:?}");
    wait_until("n1 is rebuilt", || {
        let history = stormglass(&["metadata", "history", "--node", &n3]).out;
        history.contains("finished rebuilding n1")
    });
    wait_until("all three serve", || status(&n3).matches("well").count() == 3);

    // n1 was fully rebuilt: with n2 down, the quorum is n1 and the node that missed every write.
    servers[1].take().into_iter().for_each(Server::kill);
    let afterwards = verify(&n1);
    assert!(afterwards.code == 0 && afterwards.out.contains("0 violations"), "{afterwards:?}");
}

#[test]
fn the_survivor_of_two_nodes_recovers_and_rebuilds_the_other() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 2, "");
    let mut servers = [1, 2].map(|node| Some(cluster.serve(node)));
    let (n1, n2) = (cluster.address(1), cluster.address(2));
    wait_until("there is a cluster", || stormglass(&["put", "k", "v", "--node", &n1]).code == 0);
    wait_until("a leader is elected", || {
        stormglass(&["cluster", "recover", "--node", &n1]).err.contains("does not need recovery")
    });

    // The first one has the only vote.
    servers[0].take().into_iter().for_each(Server::kill);
    std::fs::remove_dir_all(cluster.data(1)).unwrap();
    servers[0] = Some(cluster.serve(1));
    let alone = stormglass(&["get", "k", "--node", &n1, "--timeout", "2s"]);
    assert!(alone.code == 3 && alone.err.contains("`stormglass cluster recover` on n2"), "{alone:?}");
    wait_until("n2 resumed", || stormglass(&["cluster", "recover", "--node", &n2]).code == 0);
    wait_until("n1 is rebuilt", || {
        let read = stormglass(&["get", "k", "--node", &n1, "--consistency", "all"]);
        (read.code, read.out.as_str()) == (0, "v")
    });
    assert_eq!(stormglass(&["put", "k", "w", "--node", &n1, "--consistency", "all", "--timeout", "5s"]).code, 0);
}

#[test]
fn a_member_that_returns_empty_at_another_address_founds_no_second_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let [_n1, _n2, n3] = [1, 2, 3].map(|node| cluster.serve(node));
    let (n1, moved) = (cluster.address(1), format!("127.0.0.1:{}", free_ports(1)[0]));
    wait_until("there is a cluster", || {
        stormglass(&["put", "k", "v", "--node", &n1, "--consistency", "all"]).code == 0
    });
    n3.kill();
    std::fs::remove_dir_all(cluster.data(3)).unwrap();
    let config = std::fs::read_to_string(cluster.config(3)).unwrap();
    std::fs::write(cluster.config(3), config.replace(&cluster.address(3), &moved)).unwrap();
    let _n3 = cluster.serve(3);

    let read = || stormglass(&["get", "k", "--node", &moved, "--consistency", "all", "--timeout", "1s"]);
    wait_until("n3 names the remedy", || read().err.contains("cluster move n3"));
    let init = stormglass(&["cluster", "init", &format!("n3={moved}")]);
    assert!(init.code != 0 && init.err.contains("knows n3 as a member"), "{init:?}");
    wait_until("n3 is moved", || stormglass(&["cluster", "move", "n3", &moved, "--node", &n1]).code == 0);
    wait_until("n3 is rebuilt", || read().out == "v");
}

#[test]
fn an_empty_twin_with_an_outdated_file_neither_founds_a_cluster_nor_displaces_the_member() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let _servers = [1, 2, 3].map(|node| cluster.serve(node));
    let (n1, other) = (cluster.address(1), format!("127.0.0.1:{}", free_ports(1)[0]));
    let all_serve = || stormglass(&["put", "k", "v", "--node", &n1, "--consistency", "all"]).code == 0;
    wait_until("there is a cluster", all_serve);
    let config = std::fs::read_to_string(cluster.config(3)).unwrap().replace("data-n3", "twin");
    std::fs::write(cluster.config(3), format!("{config}listen: {other}\n")).unwrap();
    let _twin = cluster.serve(3);

    let init = stormglass(&["cluster", "init", &format!("n3={other}")]);
    assert!(init.code != 0 && init.err.contains("knows n3 as a member"), "{init:?}");
    let moved = stormglass(&["cluster", "move", "n3", &other, "--node", &n1]);
    assert!(moved.code != 0 && moved.err.contains("n3 still runs"), "{moved:?}");
    wait_until("the member still serves", all_serve);
}

#[test]
fn an_empty_node_whose_file_lists_only_others_founds_no_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 2, "");
    let (n1, n2) = (cluster.address(1), cluster.address(2));
    std::fs::write(cluster.config(2), format!("node: n2\ndata: empty\nlisten: {n2}\nnodes:\n  n1: {n1}\n")).unwrap();
    let _n2 = cluster.serve(2);

    let init = stormglass(&["cluster", "init", &format!("n2={n2}")]);
    assert!(init.code != 0 && init.err.contains("lists other initial members"), "{init:?}");
}

/// It sends them no message, so they send it no notice: the same as in a cluster below version 4.
#[test]
fn an_empty_member_learns_of_its_cluster_by_asking_the_nodes_of_its_file() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 2, "");
    let [_n1, n2] = [1, 2].map(|node| cluster.serve(node));
    let (n1, moved) = (cluster.address(1), format!("127.0.0.1:{}", free_ports(1)[0]));
    wait_until("there is a cluster", || stormglass(&["put", "k", "v", "--node", &n1]).code == 0);
    n2.kill();
    std::fs::write(cluster.config(2), format!("node: n2\ndata: empty\nlisten: {moved}\nnodes:\n  n1: {n1}\n")).unwrap();
    let _n2 = cluster.serve(2);

    wait_until("n2 knows", || {
        stormglass(&["cluster", "init", &format!("n2={moved}")]).err.contains("knows n2 as a member")
    });
}
