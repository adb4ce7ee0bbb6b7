//! Per-node counters. They are monotonic, so readers compute deltas. `stormglass status` shows them, and the simulator sums them in
//! its reports.

use std::sync::atomic::{AtomicU64, Ordering};

macro_rules! counters {
    ($($(#[doc = $doc:literal])+ $name:ident,)+) => {
        /// One node's counters.
        #[derive(Debug, Default)]
        pub struct Metrics {
            $($(#[doc = $doc])+ pub $name: AtomicU64,)+
        }

        impl Metrics {
            /// Every counter with its name.
            pub fn all(&self) -> Vec<(&'static str, u64)> {
                vec![$((stringify!($name), self.$name.load(Ordering::Relaxed)),)+]
            }

            /// Every counter with its name and description.
            pub fn described(&self) -> Vec<(&'static str, &'static str, u64)> {
                vec![$((stringify!($name), concat!($($doc),+).trim_ascii(), self.$name.load(Ordering::Relaxed)),)+]
            }
        }
    };
}

counters! {
    /// Client requests started.
    client_requests,
    /// Duplicate client requests dropped.
    client_duplicates,
    /// Client requests rejected because too many were in progress.
    client_overloaded,
    /// Operations that succeeded.
    operations_ok,
    /// Operations that failed and were definitely not applied.
    operations_not_applied,
    /// Operations whose outcome is unknown.
    operations_unknown,
    /// Operations retried in a newer epoch.
    operations_begun_again,
    /// Coordinator requests served by this replica.
    replica_requests,
    /// Duplicate coordinator puts dropped.
    replica_duplicates,
    /// Coordinator requests rejected because of their epoch.
    replica_epoch_refused,
    /// Coordinator requests rejected because too many were in progress or the disk fell behind.
    replica_overloaded,
    /// CASPaxos proposals preempted by a higher ballot.
    proposals_beaten,
    /// Reads that wrote the newest version back before responding.
    read_write_backs,
    /// Replicas updated by read repair after the read had responded.
    read_repairs_late,
    /// Pages of rows that this node compared during anti-entropy repair.
    repair_pages,
    /// Missing or stale rows fixed by anti-entropy repair.
    repair_rows_healed,
    /// Hints stored for writes that another node missed.
    hints_kept,
    /// Hints replayed, or found to be no longer needed.
    hints_given,
    /// Hints dropped because the quota was full; repair covers their partitions instead.
    hints_beyond_room,
    /// Tombstones purged from this node after every replica had received them.
    deletions_purged,
    /// Expired or deleted cells removed from this node's disk.
    cells_reclaimed,
    /// Frames that could not be decoded.
    frames_malformed,
    /// Replies that arrived after their request had ended.
    replies_late,
    /// Requests that waited for admission.
    requests_queued,
    /// Requests refused after waiting for admission or memory.
    requests_shed,
    /// Replica reads repeated with a larger memory reservation.
    reads_enlarged,
    /// Questions to another node about an unanswered request.
    inquiries,
    /// Requests that were sent to another node again, because they were lost or found no memory there.
    requests_resent,
    /// Times that this node found a node much slower than the rest.
    slow_nodes_found,
    /// Bytes of values that were not sent to a node that had them.
    elided_bytes,
    /// Segments that a feed's size limit removed before their retention.
    feed_segments_evicted,
    /// Failed attempts to remove the old segments of a feed shard.
    feed_retention_failures,
    /// Tombstones that scans passed by their digest, without comparing them.
    tombstones_skipped,
    /// Polls of an idle feed shard that another reader's poll answered.
    feed_polls_shared,
    /// Transactions that this node has committed as their coordinator.
    transactions_committed,
    /// Transactions that a condition, a unique index or a conflict has cancelled.
    transactions_cancelled,
    /// Attempts of transactions that a competing request has aborted.
    transactions_aborted,
    /// Transactions that this node has finished because their coordinator was dead or slow.
    transactions_recovered,
    /// Failed steps of background jobs, which are retried; the log names them.
    background_failures,
    /// Pauses of a replay of hints, because client requests were queued for a link.
    hint_replays_paused,
    /// Questions for the replicas' highest timestamps, each shared by the writes that waited.
    stamp_bound_questions,
    /// Writes that read their key to find its highest timestamp, because a replica's bound did not serve.
    stamps_asked_by_key,
    /// Whether this process has started on a copy of the node's files.
    file_copies,
    /// Times that a request found its key held by a transaction.
    intents_met,
}

impl Metrics {
    pub(crate) fn add(counter: &AtomicU64, count: u64) {
        counter.fetch_add(count, Ordering::Relaxed);
    }
}
