//! Multiplies one thing by ten, and fails if a cost doubles without a stated reason.
//! A reason whose cost no longer grows fails too, so the list stays true.

use cluster::metadata::Conflict;
use stormglass_client::{Client, Start};
use stormglass_runtime::{Simulator, run_sealed};

use super::cluster::{COUNTS, Cluster, Cost, SECOND_MICROS};
use super::operations::{Operation, key};

const GROWTH_MAX: f64 = 2.0;

/// Smaller differences for one request are those of the background work that is subtracted.
const NOISE: Cost = [0.5, 100.0, 100.0, 0.2, 10.0, 10.0];

const REQUESTS: u64 = 64;

/// Compares the costs at the scales 1 and 10. `reasons` has the counts that may grow.
#[track_caller]
pub(super) fn assert_level<F>(cost: fn(Simulator, u64) -> F, reasons: &[(&[&str], &str)])
where
    F: Future<Output = Cost> + 'static,
{
    let [small, large] = [1, 10].map(|scale| run_sealed(1, move |simulator| cost(simulator, scale)).value);
    for (place, count) in COUNTS.iter().enumerate() {
        let has_grown = large[place] > GROWTH_MAX * small[place] + NOISE[place];
        let reason = reasons.iter().find(|(counts, _)| counts.contains(count)).map(|(_, reason)| reason);
        assert_eq!(has_grown, reason.is_some(), "{count}, reason {reason:?}\n{COUNTS:?}\n{small:.1?}\n{large:.1?}");
    }
}

async fn fill(cluster: &Cluster, keyspace: &'static str, rows: u64, value_bytes: usize) {
    let put = move |client: Client, number| async move {
        client.keyspace(keyspace).put(key(number), vec![b'x'; value_bytes]).await.unwrap();
    };
    cluster.run(64, rows, put).await;
}

/// The mean cost of some operations, each of which runs alone.
async fn cost_of(cluster: &Cluster, operations: &[Operation]) -> Cost {
    let operation = |number| operations[number as usize % operations.len()];
    cluster.measure(REQUESTS, cluster.run(1, REQUESTS, |client, number| operation(number).run(client, number))).await.0
}

/// The cost of a second, with everything that the cluster does by itself. Repair passes once a minute.
async fn cost_of_idling(cluster: &Cluster, seconds: u64) -> Cost {
    cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
    let before = cluster.used();
    cluster.simulator.sleep_micros(seconds * SECOND_MICROS).await;
    cluster.used_since(before).map(|count| count / seconds as f64)
}

async fn with_feeds(simulator: Simulator, count: u64) -> Cluster {
    let mut cluster = Cluster::start(simulator, 3, 8).await;
    for number in 0..count {
        cluster.create_with_feed(&format!("orders{number}")).await;
    }
    cluster
}

#[test]
fn rows_do_not_make_gets_puts_or_scans_cost_more() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = Cluster::start(simulator, 3, 8).await;
        fill(&cluster, "", 256 * scale, 100).await;
        cost_of(&cluster, &[Operation::Get, Operation::Put, Operation::Scan]).await
    }
    assert_level(cost, &[]);
}

#[test]
fn tombstones_do_not_make_the_first_row_cost_more() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = Cluster::start(simulator, 3, 8).await;
        fill(&cluster, "", 50 * scale + 1, 100).await;
        cluster.run(16, 50 * scale, async |client, number| _ = client.delete(key(number)).await.unwrap()).await;
        let head = async |client: Client, _| assert_eq!(client.scan().page_size(1).page().await.unwrap().rows.len(), 1);
        // Each coordinator compares them once, when they have settled.
        cluster.simulator.sleep_micros(2 * SECOND_MICROS).await;
        cluster.run(1, 12, head).await;
        cluster.measure(8, cluster.run(1, 8, head)).await.0
    }
    assert_level(cost, &[]);
}

#[test]
fn a_row_among_skipped_tombstones_is_found() {
    run_sealed(1, async |simulator| {
        let cluster = Cluster::start(simulator, 3, 8).await;
        fill(&cluster, "", 201, 100).await;
        cluster.run(16, 200, async |client, number| _ = client.delete(key(number)).await.unwrap()).await;
        let head_is = async |expected: u64| {
            cluster.simulator.sleep_micros(2 * SECOND_MICROS).await;
            let check = move |client: Client, _| async move {
                assert_eq!(client.scan().page_size(1).page().await.unwrap().rows[0].key, key(expected));
            };
            cluster.run(1, 12, check).await;
        };
        for number in [150, 0, 199] {
            head_is(200).await;
            cluster.run(1, 1, move |client, _| async move { _ = client.put(key(number), "back").await.unwrap() }).await;
            head_is(number).await;
            cluster.run(1, 1, move |client, _| async move { _ = client.delete(key(number)).await.unwrap() }).await;
        }
    });
}

#[test]
fn larger_values_cost_only_their_bytes() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let mut cluster = Cluster::start(simulator, 3, 8).await;
        cluster.create_with_feed("orders").await;
        fill(&cluster, "orders", REQUESTS, 100).await;
        cluster.measure(REQUESTS, fill(&cluster, "orders", REQUESTS, 800 * scale as usize)).await.0
    }
    assert_level(cost, &[(&["sent", "written"], "each replica needs the value")]);
}

#[test]
fn partitions_do_not_make_gets_or_puts_cost_more() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = Cluster::start(simulator, 3, (4 * scale as u32).next_power_of_two()).await;
        fill(&cluster, "", REQUESTS, 100).await;
        cost_of(&cluster, &[Operation::Get, Operation::Put]).await
    }
    assert_level(cost, &[]);
}

#[test]
fn nodes_do_not_make_gets_or_puts_cost_more() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = Cluster::start(simulator, 3 * scale as u16, 32).await;
        fill(&cluster, "", REQUESTS, 100).await;
        // The first repair ends.
        cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
        let operation = |number: u64| if number.is_multiple_of(2) { Operation::Get } else { Operation::Put };
        let requests = cluster.run(8, 1_024, |client, number| operation(number / 8).run(client, number % REQUESTS));
        cluster.measure(1_024, requests).await.0
    }
    assert_level(cost, &[]);
}

#[test]
fn keyspaces_with_feeds_do_not_make_idling_cost_more() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        cost_of_idling(&with_feeds(simulator, 5 * scale).await, 60).await
    }
    assert_level(cost, &[]);
}

#[test]
fn empty_keyspaces_cost_a_repair_no_messages() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let mut cluster = with_feeds(simulator, 2 * scale).await;
        cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
        let before = cluster.used();
        cluster.repair().await;
        cluster.used_since(before)
    }
    assert_level(cost, &[]);
}

#[test]
fn idle_watchers_share_their_reads() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = with_feeds(simulator, 1).await;
        for _ in 0..3 * scale {
            let mut feed = cluster.client.keyspace("orders0").watch(Start::Now).without_barrier();
            drop(cluster.spawn(async move {
                loop {
                    feed.page().await.unwrap();
                }
            }));
        }
        cost_of_idling(&cluster, 10).await
    }
    assert_level(cost, &[]);
}

#[test]
fn a_new_feed_does_not_make_a_scan_of_another_keyspace_write() {
    run_sealed(1, async |simulator| {
        let mut cluster = Cluster::start(simulator, 3, 8).await;
        cluster.create("registers", Conflict::Linearizable).await;
        fill(&cluster, "registers", 256, 100).await;
        cluster.create_with_feed("orders").await;
        let [_, _, written, ..] = cost_of(&cluster, &[Operation::LinearizableScan, Operation::LinearizableGet]).await;
        assert!(written < 20.0, "a read writes {written} bytes");
    });
}
