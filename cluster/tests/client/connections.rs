//! Seeds, routing and failover.
//! A listener that never accepts stands for a node that hangs.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::time::{Duration, Instant};

use cluster::outcome::Cause;
use stormglass_client::{Client, Error, ErrorCode, NodeId, Outcome};
use tokio::task::JoinSet;

use super::{Nodes, refusal};
use crate::support::{ClusterFiles, PATIENCE, free_ports};

async fn coordinators(client: &Client) -> BTreeSet<NodeId> {
    let mut nodes = BTreeSet::new();
    for number in 0..40 {
        nodes.extend(client.get(format!("k{number}")).detailed().await.report.map(|report| report.coordinator));
    }
    nodes
}

async fn wait_for_coordinators(client: &Client, count: usize) {
    let started = Instant::now();
    while coordinators(client).await.len() != count {
        assert!(started.elapsed() < PATIENCE, "the client does not use {count} nodes");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Until it has the placement of its keyspace, a client uses the nodes in turn, and does not repeat writes.
async fn wait_for_placement(client: &Client) {
    let started = Instant::now();
    loop {
        let mut nodes = BTreeSet::new();
        for _ in 0..10 {
            nodes.insert(client.get("k0").detailed().await.report.unwrap().coordinator);
        }
        if nodes.len() == 1 {
            return;
        }
        assert!(started.elapsed() < PATIENCE, "the client sends one key to {nodes:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test]
async fn malformed_and_unreachable_addresses_are_named() {
    for address in ["", "localhost", "http://localhost:1", "localhost:65536", ":1"] {
        assert_eq!(refusal(Client::connect(address).await), ErrorCode::InvalidRequest, "{address}");
    }
    assert_eq!(refusal(Client::connect([""; 0]).await), ErrorCode::InvalidRequest);
    let hung = TcpListener::bind("127.0.0.1:0").unwrap();
    let addresses = [hung.local_addr().unwrap().to_string(), format!("127.0.0.1:{}", free_ports(1)[0])];
    let error = Client::builder().connect_timeout(Duration::from_millis(100)).connect(&addresses).await.unwrap_err();
    assert_eq!(error.code, ErrorCode::Unavailable);
    assert!(addresses.iter().all(|address| error.message.contains(address)), "{error}");
}

#[tokio::test]
async fn a_hung_or_repeated_seed_does_not_disturb_a_client() {
    let nodes = Nodes::start(1);
    let hung = TcpListener::bind("127.0.0.1:0").unwrap();
    let addresses = format!("{}, {node}, {node}", hung.local_addr().unwrap(), node = nodes.files.address(1));
    let connecting = Client::builder().connect_timeout(Duration::MAX).timeout(PATIENCE).connect(addresses);
    let client = tokio::time::timeout(PATIENCE, connecting).await.unwrap().unwrap();
    for number in 0..20 {
        client.put("k", [number]).await.unwrap();
    }
    assert_eq!(client.get("k").await.unwrap().unwrap(), vec![19]);
}

#[tokio::test]
async fn a_seed_of_another_cluster_gets_no_request() {
    let own = Nodes::start(1);
    let other = Nodes::start(2);
    other.servers[1].signal("STOP");
    let client =
        Client::builder().timeout(PATIENCE).connect([own.files.address(1), other.files.address(2)]).await.unwrap();
    other.servers[1].signal("CONT");
    for _ in 0..30 {
        assert_eq!(client.scan().await.unwrap(), []);
        other.client().await.put("foreign", "v").await.unwrap();
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test]
async fn a_seed_without_a_cluster_does_not_start_a_routed_client() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let _waiting_for_the_others = files.serve(1);
    let addresses = [files.address(1), files.address(1)];
    Client::builder().connect_timeout(PATIENCE).pinned().connect(&addresses).await.unwrap();
    let routed = Client::builder().connect_timeout(Duration::from_millis(200)).connect(&addresses).await;
    assert_eq!(refusal(routed), ErrorCode::Unavailable);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clones_count_exactly_while_their_only_seed_is_killed() {
    let mut nodes = Nodes::start(3);
    let counters = nodes.keyspace("--conflict linearizable").await;
    let pinned = Client::builder().pinned().connect(nodes.files.address(1)).await.unwrap();
    wait_for_coordinators(&counters, 3).await;
    wait_for_placement(&counters).await;
    assert_eq!(coordinators(&pinned).await, BTreeSet::from([NodeId(1)]));
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..8 {
        let counters = counters.clone();
        tasks.spawn(async move {
            for number in 0..60 {
                counters.increment(format!("k{}", number % 12), 1).await.unwrap();
            }
        });
    }
    while counters.get("k5").await.unwrap().is_none() {}
    nodes.servers.remove(0).kill();
    tasks.join_all().await;
    let plain = counters.keyspace("");
    for number in 0..12 {
        assert_eq!(counters.get(format!("k{number}")).await.unwrap().unwrap(), "40");
        plain.put(format!("k{number}"), "v").await.unwrap();
    }
    let error = pinned.put("k", "v").timeout(Duration::from_millis(50)).await.unwrap_err();
    assert_eq!((error.code, error.outcome), (ErrorCode::Timeout, Outcome::Unknown));
    nodes.servers.push(nodes.files.serve(1));
    wait_for_coordinators(&counters, 3).await;
    wait_for_coordinators(&pinned, 1).await;
}

#[tokio::test]
async fn an_idle_client_avoids_a_killed_node_and_reads_leave_a_hung_one() {
    let mut nodes = Nodes::start(3);
    let client = nodes.client().await;
    wait_for_coordinators(&client, 3).await;
    nodes.servers[1].signal("STOP");
    for _ in 0..3 {
        assert!(client.get_batch(["k"]).await.unwrap()[0].is_ok());
    }
    nodes.servers[1].signal("CONT");
    wait_for_coordinators(&client, 3).await;
    nodes.servers.remove(0).kill();
    tokio::time::sleep(Duration::from_millis(100)).await;
    for number in 0..40 {
        client.put(format!("k{number}"), "v").await.unwrap();
    }
}

#[tokio::test]
async fn a_seed_that_answers_late_is_used() {
    // The placement does not lead a client to another data centre.
    let mut nodes = Nodes::in_three_data_centres();
    nodes.servers.remove(2).kill();
    let client = Client::connect([nodes.files.address(3), nodes.files.address(1)]).await.unwrap();
    assert_eq!(coordinators(&client).await, BTreeSet::from([NodeId(1)]));
    nodes.servers.push(nodes.files.serve(3));
    wait_for_coordinators(&client, 2).await;
    assert!(!coordinators(&client).await.contains(&NodeId(2)));
}

/// This runtime has one thread, so all requests are made before the first frame leaves.
#[tokio::test]
async fn more_concurrent_bytes_than_a_send_queue_holds_are_all_answered() {
    let nodes = Nodes::start(1);
    let client = nodes.client().await;
    let value = vec![7; 1 << 20];
    let puts: JoinSet<_> = (0..48).map(|number| client.put(format!("k{number}"), &value).into_future()).collect();
    let failures: Vec<_> = puts.join_all().await.into_iter().filter_map(Result::err).collect();
    let is_shed = |error: &Error| error.code == ErrorCode::Overloaded || error.cause == Some(Cause::Saturation);
    assert!(failures.len() < 48 && failures.iter().all(is_shed), "{failures:?}");
}
