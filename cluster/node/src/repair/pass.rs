//! The result of each partition's last repair: when its replicas were last verified to be in sync, and the cost.
//!
//! Results are persisted periodically (`system/0/repaired/...`), so that a restarted node resumes with the least recently repaired
//! partition. Correctness does not depend on them being current.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::ring::PartitionId;

/// One repair pass over a whole partition.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Pass {
    /// When it ended, in microseconds since 1970.
    pub(crate) ended_micros: u64,
    /// All writes before this time are known to be on all replicas; 0 if never verified.
    pub(crate) equal_micros: u64,
    /// Rows that the leader has.
    pub(crate) rows: u64,
    /// The bytes that a full copy to all other replicas would have sent.
    pub(crate) naive_bytes: u64,
    /// The bytes actually sent, in both directions.
    pub(crate) sent_bytes: u64,
    /// Rows repaired, counted once per replica.
    pub(crate) healed_rows: u64,
    /// Tombstones old enough to purge once all replicas have them, which the next pass ensures.
    pub(crate) old_deletions: u64,
    /// Why the pass could not verify the replicas; empty if they are all in sync.
    pub(crate) obstacle: String,
    /// The time spent waiting for replies that never came.
    #[serde(skip)]
    pub(crate) waited: Duration,
}

/// The last pass of each partition, by keyspace.
pub(crate) type Passes = BTreeMap<(u32, PartitionId), Pass>;
