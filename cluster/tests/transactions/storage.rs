//! Transactions leave nothing behind once their tombstones are purged.
//! The node runs in this process, because only the library can shorten the GC grace period.

use std::time::{Duration, Instant};

use cluster::client::Transaction;
use cluster::config::NodeConfig;
use cluster::maintenance::MaintenanceTask;
use cluster::node::Node;
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use engine::world::real::RealWorld;
use engine::world::{Rng, World};

use super::{TIMEOUT, insist, transfer};
use crate::support::{ClusterFiles, PATIENCE, quick_or_thorough};

const CLIENTS: u64 = 50;
const ACCOUNTS: u64 = 1_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn storage_returns_to_its_level() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 1, "durability: none\n");
    let (file, address, world) = (cluster.config(1), cluster.address(1), RealWorld::new());
    let config = NodeConfig::parse(&file, &std::fs::read_to_string(&file).unwrap()).unwrap();
    let settings = TcpSettings::new(0, world.rng("reconnect"));
    let network =
        TcpNetwork::listen(config.node, address.parse().unwrap(), config.nodes.clone(), settings).await.unwrap();
    let node = Node::start_as_configured(RealClusterWorld::new(world, network), config, None).await.unwrap();
    node.keep_deletions_for(Duration::from_secs(8));
    let serving = node.clone();
    tokio::spawn(async move { serving.serve().await });
    insist(&address, "keyspace create accounts --kind document");
    insist(&address, "keyspace feed enable accounts --retention 1s");
    let run = async |count: u64| {
        let mut clients = tokio::task::JoinSet::new();
        for number in 0..CLIENTS {
            let (mut client, mut rng) = (node.requester(), Rng::from_seed(number + count));
            clients.spawn(async move {
                for turn in (number..count).step_by(CLIENTS as usize) {
                    let items = transfer(turn % ACCOUNTS, (turn + rng.within(1..ACCOUNTS)) % ACCOUNTS, 1);
                    let (transaction, began) = (Transaction::new(items), Instant::now());
                    while let Err(error) = client.transact(&transaction, TIMEOUT).await {
                        assert!(!error.code.is_caller_error() && began.elapsed() < PATIENCE, "{error}");
                    }
                }
            });
        }
        clients.join_all().await;
    };
    let mut operator = node.requester();
    let mut compacted = async || {
        operator.maintain(MaintenanceTask::Compact, TIMEOUT).await.unwrap();
        node.engine_statistics().table_bytes()
    };
    let count = quick_or_thorough(10_000, 1_000_000);
    run(count).await;
    let (peak, ended) = (compacted().await, Instant::now());
    // A row has a value, a short history and its last receipts. The tombstones of 10,000 records alone would exceed this.
    let level = ACCOUNTS * 450;
    while compacted().await > level {
        assert!(
            ended.elapsed() < quick_or_thorough(1, 10) * PATIENCE,
            "{} of {peak} bytes are left",
            compacted().await
        );
        crate::support::stormglass(&["repair", "--node", &address]);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    println!("{count} transactions: {peak} bytes at their end, and {} after {:?}", compacted().await, ended.elapsed());
}
