//! A page of a feed with many shards takes few round trips, and loses no change by that.

use std::collections::BTreeSet;

use stormglass_client::calls::Feed;
use stormglass_client::{Change, Client, Event, Start};
use stormglass_runtime::{Simulator, run_sealed};

use super::cluster::{Cluster, ROUND_TRIP_MICROS, SECOND_MICROS};
use super::operations::key;

async fn with_128_shards(simulator: Simulator) -> Cluster {
    let mut cluster = Cluster::start(simulator, 3, 128).await;
    cluster.create_with_feed("orders").await;
    cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
    cluster
}

async fn read_to_the_end(feed: &mut Feed) -> Vec<Change> {
    let mut changes = Vec::new();
    loop {
        for event in feed.page().await.unwrap() {
            if let Event::Change(change) = event {
                changes.push(change);
            }
        }
        if feed.is_at_end() {
            return changes;
        }
    }
}

#[test]
fn the_end_of_128_shards_takes_few_round_trips() {
    run_sealed(1, async |simulator| {
        let cluster = with_128_shards(simulator).await;
        let read = async |client: Client, _| {
            assert!(read_to_the_end(&mut client.keyspace("orders").watch(Start::Oldest)).await.is_empty());
        };
        let (_, took_micros) = cluster.measure(1, cluster.run(1, 1, read)).await;
        let round_trips = took_micros / ROUND_TRIP_MICROS;
        assert!(round_trips <= 24, "{round_trips} round trips");
    });
}

#[test]
fn changes_in_many_shards_after_idle_ones_all_arrive() {
    run_sealed(1, async |simulator| {
        let cluster = with_128_shards(simulator).await;
        let write_and_read = async |client: Client, _| {
            let orders = client.keyspace("orders");
            let mut feed = orders.watch(Start::Oldest);
            for number in 0..200 {
                orders.put(key(number), "first").await.unwrap();
            }
            let first = read_to_the_end(&mut feed).await;
            let keys: BTreeSet<_> = first.into_iter().filter(|it| it.shard < 48).map(|it| it.key).collect();
            assert!(keys.len() > 50);
            // Each page begins at another shard.
            for _ in 0..8 {
                for key in &keys {
                    orders.put(key.clone(), "again").await.unwrap();
                }
                let mut changed: Vec<_> = read_to_the_end(&mut feed).await.into_iter().map(|it| it.key).collect();
                changed.sort();
                assert_eq!(changed, Vec::from_iter(keys.clone()));
            }
        };
        cluster.run(1, 1, write_and_read).await;
    });
}

#[test]
fn the_backlog_of_one_hot_key_takes_few_pages() {
    run_sealed(1, async |simulator| {
        let cluster = with_128_shards(simulator).await;
        let write_and_read = async |client: Client, _| {
            let orders = client.keyspace("orders");
            for number in 0..600_u32 {
                orders.put("hot", number.to_le_bytes().repeat(256)).await.unwrap();
            }
            let mut feed = orders.watch(Start::Oldest);
            let (mut changes, mut pages) = (0, 0);
            while pages == 0 || !feed.is_at_end() {
                changes += feed.page().await.unwrap().iter().filter(|event| matches!(event, Event::Change(_))).count();
                pages += 1;
            }
            assert_eq!(changes, 600);
            assert!(pages <= 4, "{pages} pages");
        };
        cluster.run(1, 1, write_and_read).await;
    });
}
