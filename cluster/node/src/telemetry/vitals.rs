//! The figures by which an operator judges a node: quorums, its disk, corruption, rebuilds, repair and backups.
//! The server exports them as Prometheus metrics.

use std::time::Duration;

use engine::world::Space;

/// A node's state at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Vitals {
    /// The version of the program that runs, and its commit.
    pub build: &'static str,
    /// Whether the node serves its replicas and can write to the default keyspace.
    pub is_ready: bool,
    /// Partitions that this node cannot write at their keyspace's level, counted once per keyspace.
    pub partitions_without_quorum: usize,
    /// Whether it knows a metadata leader.
    pub has_metadata_leader: bool,
    /// The cluster version that it knows; 1 before it has joined a cluster.
    pub cluster_version: u32,
    /// Whether its storage engine and disk accept writes.
    pub accepts_writes: bool,
    /// How long the oldest write in progress has been waiting for the disk.
    pub disk_stalled_for: Duration,
    /// The space of the data directory's file system; `None` if the disk does not report it.
    pub disk_space: Option<Space>,
    /// How often this process has reopened its data after a disk failure.
    pub reopenings: u64,
    /// Corrupt blocks in quarantine.
    pub blocks_corrupt: usize,
    /// Corrupt blocks that were healed.
    pub blocks_healed: u64,
    /// Whether its disk is being rebuilt.
    pub is_rebuilding: bool,
    /// The longest time for which a partition whose repair this node leads has not been verified.
    pub repair_age: Duration,
    /// How far the wall clock is ahead of the time that the node uses. It is 0 unless a clock jump is being ignored.
    pub clock_jump_micros: i64,
    /// The complete backups in its backup folder; `None` until the folder has been read.
    pub backups: Option<usize>,
    /// The age of the newest of them.
    pub backup_age: Option<Duration>,
    /// Requests and connections that access control has refused.
    pub requests_denied: u64,
    /// Requests without a credential that a permissive node has served.
    pub requests_anonymous: u64,
    /// Requests that clients have sent in the encoding of 0.1.4 and earlier releases.
    pub requests_of_outdated_clients: u64,
    /// The unfinished transactions whose records this node holds, up to 128 for each partition.
    pub transactions_open: usize,
    /// The age of the oldest of those records.
    pub transaction_age: Duration,
    /// Its rows with changes that no feed has yet, up to 128 for each partition.
    pub rows_unpublished: usize,
    /// The time since the oldest of those rows was written.
    pub feed_lag: Duration,
}
