//! The metrics of what a request can wait for: syncs, other nodes, open transactions and change feeds.
//! The round trips are measured during the scrape.

use std::time::Duration;

use stormglass_node::node::Node;
use stormglass_node::vitals::Vitals;

use super::{Metric, Values, counter, gauge, label, one};

const ROUND_TRIP_MAX: Duration = Duration::from_secs(1);

pub(super) async fn of(node: &Node, vitals: &Vitals) -> [Metric; 7] {
    let round_trips = node.round_trips(ROUND_TRIP_MAX).await;
    [
        Metric {
            name: "sync_seconds".to_string(),
            help: "Latency of the syncs of the write-ahead log.",
            values: Values::Histogram(vec![(Vec::new(), node.engine().sync_latencies())]),
        },
        counter(
            "compaction_paused_seconds",
            "Time that compactions and flushes have paused, because commits were waiting for the disk.",
            one(node.engine().compaction_pauses().as_secs_f64()),
        ),
        gauge(
            "peer_round_trip_seconds",
            "The time that each member took to answer a probe, up to 1; absent for one that is down.",
            round_trips.iter().map(|(peer, took)| (label("peer", peer), took.as_secs_f64())).collect(),
        ),
        gauge(
            "transactions_open",
            "Transactions that may have intents, and whose records this node holds; at most 128 for each partition.",
            one(vitals.transactions_open as f64),
        ),
        gauge(
            "transaction_age_seconds",
            "Age of the oldest of those records.",
            one(vitals.transaction_age.as_secs_f64()),
        ),
        gauge(
            "feed_unpublished_rows",
            "Rows on this node with changes that their feed lacks; at most 128 for each partition.",
            one(vitals.rows_unpublished as f64),
        ),
        gauge(
            "feed_lag_seconds",
            "Time since the oldest of those rows was written.",
            one(vitals.feed_lag.as_secs_f64()),
        ),
    ]
}
