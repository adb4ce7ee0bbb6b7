//! Maintenance that an operator starts on a running node: compaction and scrubbing.
//!
//! A request is idempotent by its id, and the client repeats it to poll.

use serde::{Deserialize, Serialize};

/// A maintenance task for a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MaintenanceTask {
    /// Merges all tables into the last level.
    Compact,
    /// Checks every table block, and rebuilds the corrupt ones from other replicas.
    Scrub,
    /// Like `Scrub`, but skips replicas that cannot be read. Acknowledged writes may be lost.
    ScrubAcceptingLoss,
}

/// The result of a [`MaintenanceTask`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MaintenanceReport {
    /// The size of the tables and WAL before the task.
    pub bytes_before: u64,
    /// Their size after the task.
    pub bytes_after: u64,
    /// Corrupt blocks that were removed while it ran.
    pub blocks_healed: u64,
    /// The corruption that remains, and why.
    pub corruption: Option<String>,
}

impl MaintenanceReport {
    pub fn new(bytes_before: u64, bytes_after: u64, blocks_healed: u64, corruption: Option<String>) -> Self {
        Self { bytes_before, bytes_after, blocks_healed, corruption }
    }
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct MaintenanceRequest {
    pub maintenance: MaintenanceTask,
    pub id: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MaintenanceReply {
    Working,
    Done(MaintenanceReport),
    Failed(String),
}
