//! Counts what flow control refuses, drops and repeats, and what becomes of transactions and feeds.
//! The released `Metrics` cannot gain a field.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

macro_rules! counters {
    ($($name:ident: $description:literal,)*) => {
        #[derive(Default)]
        pub(crate) struct Counters {
            $(pub(crate) $name: AtomicU64,)*
            logged: Logged,
        }

        impl Counters {
            /// Every counter with its name and description.
            pub(crate) fn described(&self, frames_dropped: u64, moves_deferred: u64) -> Vec<(&'static str, &'static str, u64)> {
                vec![
                    $((stringify!($name), $description, self.$name.load(Relaxed)),)*
                    ("frames_dropped", "Frames that expired in a send queue, or did not fit.", frames_dropped),
                    ("moves_deferred", "Epochs of a rebalance that this metadata leader deferred during an overload.", moves_deferred),
                ]
            }
        }
    };
}

counters! {
    requests_queued: "Requests that waited for admission.",
    requests_shed: "Requests refused after waiting for admission or memory.",
    reads_enlarged: "Replica reads repeated with a larger memory reservation.",
    inquiries: "Questions to another node about an unanswered request.",
    requests_resent: "Requests that were sent to another node again, because they were lost or found no memory there.",
    slow_nodes_found: "Times that this node found a node much slower than the rest.",
    elided_bytes: "Bytes of values that were not sent to a node that had them.",
    feed_segments_evicted: "Segments that a feed's size limit removed before their retention.",
    feed_retention_failures: "Failed attempts to remove the old segments of a feed shard.",
    tombstones_skipped: "Tombstones that scans passed by their digest, without comparing them.",
    feed_polls_shared: "Polls of an idle feed shard that another reader's poll answered.",
    transactions_committed: "Transactions that this node has committed as their coordinator.",
    transactions_cancelled: "Transactions that a condition, a unique index or a conflict has cancelled.",
    transactions_aborted: "Attempts of transactions that a competing request has aborted.",
    transactions_recovered: "Transactions that this node has finished because their coordinator was dead or slow.",
    background_failures: "Failed steps of background jobs, which are retried; the log names them.",
    hint_replays_paused: "Pauses of a replay of hints, because client requests were queued for a link.",
    stamp_bound_questions: "Questions for the replicas' highest timestamps, each shared by the writes that waited.",
    stamps_asked_by_key: "Writes that read their key to find its highest timestamp, because a replica's bound did not serve.",
    file_copies: "Whether this process has started on a copy of the node's files.",
    intents_met: "Times that a request found its key held by a transaction.",
}

/// The values that the log has reported.
#[derive(Default)]
struct Logged {
    evicted: AtomicU64,
    retention_failures: AtomicU64,
    shed: AtomicU64,
    dropped: AtomicU64,
    recovered: AtomicU64,
    paused: AtomicU64,
}

impl Counters {
    /// Logs the losses since the last call.
    pub(crate) fn log(&self, frames_dropped: u64) {
        let since = |logged: &AtomicU64, total: u64| total.saturating_sub(logged.swap(total, Relaxed));
        let shed = since(&self.logged.shed, self.requests_shed.load(Relaxed));
        if shed > 0 {
            tracing::warn!("overloaded: {shed} requests were refused, because they could not have finished in time");
        }
        let evicted = since(&self.logged.evicted, self.feed_segments_evicted.load(Relaxed));
        if evicted > 0 {
            tracing::info!("change feeds at their size limits removed {evicted} segments before their retention");
        }
        let failures = since(&self.logged.retention_failures, self.feed_retention_failures.load(Relaxed));
        if failures > 0 {
            tracing::warn!(
                "{failures} attempts to remove old changes from a feed failed; check that its replicas are up and have space"
            );
        }
        let recovered = since(&self.logged.recovered, self.transactions_recovered.load(Relaxed));
        if recovered > 0 {
            tracing::info!("finished {recovered} transactions of coordinators that were dead or slow");
        }
        if since(&self.logged.paused, self.hint_replays_paused.load(Relaxed)) > 0 {
            tracing::info!("the replay of hints is slowed down, because client requests are queued for a link");
        }
        let dropped = since(&self.logged.dropped, frames_dropped);
        if dropped > 0 {
            tracing::warn!(
                "{dropped} frames were dropped from send queues, because a peer is down or its link is too slow"
            );
        }
    }
}
