//! Transactions, idempotency keys and change feeds on real nodes.
//! With `THOROUGH`, they have the sizes of `cluster/docs/benchmarks.md`, and `--nocapture` shows their figures.

mod kills;
mod storage;

use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::client::{Item, Transaction};
use cluster::limits::MAX_VALUE_BYTES;
use cluster::outcome::ErrorCode;
use cluster::world::real::RealClusterWorld;
use serde_json::Value;

use crate::support::{ClusterFiles, stormglass, wait_until};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Repeats a command until it has succeeded once.
fn insist(address: &str, words: &str) {
    wait_until(words, || {
        let printed = stormglass(&Vec::from_iter(words.split(' ').chain(["--node", address])));
        printed.code == 0 || printed.err.contains("exists")
    });
}

async fn connect(address: &str) -> Requester {
    let (world, node) = RealClusterWorld::connect(address).await.unwrap();
    Requester::new(world, node)
}

fn balance(document: Option<&[u8]>) -> i64 {
    document.map_or(0, |document| serde_json::from_slice::<Value>(document).unwrap()["n"].as_i64().unwrap())
}

fn transfer(from: u64, to: u64, amount: i64) -> [Item; 2] {
    [(from, -amount), (to, amount)].map(|(account, by)| Item::increment("accounts", account.to_string(), "n", by))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_largest_transactions_commit_and_reach_the_feed() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let _servers = [1, 2, 3].map(|node| cluster.serve(node));
    insist(&cluster.address(1), "keyspace create large --conflict linearizable");
    insist(&cluster.address(1), "keyspace feed enable large");
    let mut client = connect(&cluster.address(2)).await.in_keyspace("large");
    let puts = |count: usize, bytes: usize| {
        Transaction::new((0..count).map(|key| Item::put("large", key.to_string(), vec![count as u8; bytes])))
    };
    for (count, bytes) in [(1, MAX_VALUE_BYTES), (1, MAX_VALUE_BYTES), (100, MAX_VALUE_BYTES / 100)] {
        client.transact(&puts(count, bytes), TIMEOUT).await.unwrap().committed().unwrap();
    }
    for _ in 0..2 {
        client.put("plain".into(), vec![0; MAX_VALUE_BYTES].into(), None, TIMEOUT).await.result.unwrap();
    }
    for (count, bytes, code) in [(101, 1, ErrorCode::InvalidRequest), (2, MAX_VALUE_BYTES, ErrorCode::ValueTooLarge)] {
        assert_eq!(client.transact(&puts(count, bytes), TIMEOUT).await.unwrap_err().code, code);
    }
    let reads = Transaction::new((0..100).map(|key| Item::get("large", key.to_string())));
    let read = client.transact(&reads, TIMEOUT).await.unwrap().committed().unwrap();
    assert!(read.iter().all(|item| item.value.as_ref().unwrap()[..] == vec![100; MAX_VALUE_BYTES / 100]));
    let watch = ["watch", "--keyspace", "large", "--start", "oldest", "--no-follow", "--node", &cluster.address(3)];
    wait_until("the feed has every change", || stormglass(&watch).out.lines().count() == 104);
}
