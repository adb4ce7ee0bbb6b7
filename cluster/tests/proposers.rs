//! Linearizable writes and pools on three real nodes, while a node that proposes for a third of the partitions is killed.
//! The simulator checks the time that this takes (`cas-proposer-killed.yaml`); a test machine may be too busy for that.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cluster::client::requester::{Patched, Pool, Requester, Routing};
use cluster::world::real::RealClusterWorld;
use serde_json::Value;

use crate::support::{ClusterFiles, stormglass, wait_until};

const TIMEOUT: Duration = Duration::from_secs(20);
const COUNTERS: u64 = 12;
const ROUNDS: u64 = 10;

fn create_counters(cluster: &ClusterFiles) {
    let node = cluster.address(1);
    let create = ["keyspace", "create", "counters", "--conflict", "linearizable", "--node", &node];
    wait_until("the keyspace exists", || {
        let created = stormglass(&create);
        created.code == 0 || created.err.contains("exists")
    });
}

/// Increments every counter once in each round. No outcome may be unknown.
async fn count(mut client: Requester, done: Arc<AtomicU64>) {
    for number in 0..ROUNDS * COUNTERS {
        let key = format!("k{}", number % COUNTERS);
        let result = client.add(key.into(), ("n", 1.into()), None, None, TIMEOUT).await.result;
        assert_matches!(result, Ok(Patched::Made { .. }));
        done.fetch_add(1, Ordering::Relaxed);
    }
}

#[test]
fn increments_through_the_survivors_sum_exactly_and_a_pool_reads_them_without_its_seed() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let (first, _second, _third) = (cluster.serve(1), cluster.serve(2), cluster.serve(3));
    create_counters(&cluster);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (world, seed) = RealClusterWorld::connect(&cluster.address(1)).await.unwrap();
        let mut reader = Pool::new(world, seed, &[], Routing::ByKey).requester().in_keyspace("counters");
        let (done, mut tasks) = (Arc::new(AtomicU64::new(0)), Vec::new());
        for node in [2, 3, 2, 3] {
            let (world, node) = RealClusterWorld::connect(&cluster.address(node)).await.unwrap();
            tasks.push(tokio::spawn(count(Requester::new(world, node).in_keyspace("counters"), done.clone())));
        }
        // The pool has found the other nodes once one of them coordinates a read.
        for number in 0.. {
            let report = reader.read(format!("k{number}").into(), None, TIMEOUT).await.report;
            if done.load(Ordering::Relaxed) >= 4 * COUNTERS && report.is_some_and(|report| report.coordinator != seed) {
                break;
            }
        }
        first.kill();
        for task in tasks {
            task.await.unwrap();
        }
        for number in 0..COUNTERS {
            let value = reader.read(format!("k{number}").into(), None, TIMEOUT).await.result.unwrap().values.remove(0);
            assert_eq!(serde_json::from_slice::<Value>(&value).unwrap()["n"], 4 * ROUNDS, "k{number}");
        }
    });
}

#[test]
fn a_pooled_bench_keeps_to_its_rate() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let servers = [cluster.serve(1), cluster.serve(2), cluster.serve(3)];
    create_counters(&cluster);
    let options =
        "bench --pool --clients 40 --rate 100 --operations 101 --keyspace counters --timeout 20s --json --node";
    let node = cluster.address(2);
    let printed = stormglass(&Vec::from_iter(options.split(' ').chain([node.as_str()])));
    let facts: Value = serde_json::from_str(&printed.out).unwrap_or_else(|_| panic!("{printed:?}"));
    assert_eq!(facts["ok"], 101, "{printed:?}");
    assert!(facts["seconds"].as_f64().unwrap() >= 1.0, "{printed:?}");
    assert!(!servers[1].log().contains("replaced by a newer connection"), "the seed was dialled twice");
}

#[test]
fn a_pool_of_one_node_waits_out_its_pause() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "");
    let server = cluster.serve(1);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (world, seed) = runtime.block_on(RealClusterWorld::connect(&cluster.address(1))).unwrap();
    let mut client = runtime.block_on(async { Pool::new(world, seed, &[], Routing::ByKey).requester() });
    runtime.block_on(client.put("storm".into(), "glass".into(), None, TIMEOUT)).result.unwrap();
    server.signal("STOP");
    let reading = runtime.spawn(async move { client.read("storm".into(), None, TIMEOUT).await.result });
    std::thread::sleep(Duration::from_secs(1));
    server.signal("CONT");
    assert_eq!(runtime.block_on(reading).unwrap().unwrap().values.remove(0), "glass");
}
