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
}

impl Metrics {
    pub(crate) fn add(counter: &AtomicU64, count: u64) {
        counter.fetch_add(count, Ordering::Relaxed);
    }
}
