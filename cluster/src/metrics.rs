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
    /// Client requests that were begun.
    client_requests,
    /// Copies of client requests that were dropped.
    client_duplicates,
    /// Client requests that were refused because too many were in progress.
    client_overloaded,
    /// Operations that ended in success.
    operations_ok,
    /// Operations that certainly were not applied.
    operations_not_applied,
    /// Operations whose outcome is unknown.
    operations_unknown,
    /// Operations that began again in a newer epoch.
    operations_begun_again,
    /// Requests of coordinators that this replica served.
    replica_requests,
    /// Copies of coordinators' puts that were dropped.
    replica_duplicates,
    /// Requests of coordinators that were refused because of their epoch.
    replica_epoch_refused,
    /// Requests of coordinators that were refused because too many were in progress.
    replica_overloaded,
    /// Proposals for keys whose writes are agreed on that another proposer was ahead of.
    proposals_beaten,
    /// Reads that had to write the newest version back before they answered.
    read_write_backs,
    /// Replicas brought up to date after a read had answered.
    read_repairs_late,
    /// Pages of rows that this node has compared with those of other replicas.
    repair_pages,
    /// Rows that a replica lacked, found by these comparisons.
    repair_rows_healed,
    /// Writes that another node has missed, kept until it is there again.
    hints_kept,
    /// Those that it has been given, or had meanwhile.
    hints_given,
    /// Those for which there was no room: the node's partitions are compared instead.
    hints_beyond_room,
    /// Deletions that left this node's disk, because every replica had had them.
    deletions_purged,
    /// Cells that left this node's disk because retention or a deletion had dropped them.
    cells_reclaimed,
    /// Frames that were no message.
    frames_malformed,
    /// Replies that nobody waited for any more.
    replies_late,
}

impl Metrics {
    pub(crate) fn add(counter: &AtomicU64, count: u64) {
        counter.fetch_add(count, Ordering::Relaxed);
    }
}
