//! Administrative messages: backups, anti-entropy repair and hot keys.
//!
//! As in `messages.rs`, tags are never reused.

use bytes::Bytes;

/// Starts a backup of a node, or polls its progress.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientBackup {
    /// The number of the new backup, the same on all nodes; 0 to poll only.
    #[prost(uint32, tag = "1")]
    pub number: u32,
}

/// The backup status of a node.
#[derive(Clone, PartialEq, prost::Message)]
pub struct BackupState {
    /// The number of the latest backup; 0 for none.
    #[prost(uint32, tag = "1")]
    pub last: u32,
    /// The backup directory on the node's machine.
    #[prost(string, tag = "2")]
    pub folder: String,
    /// The number of the backup in progress; 0 for none.
    #[prost(uint32, tag = "3")]
    pub making: u32,
    /// Table bytes processed so far.
    #[prost(uint64, tag = "4")]
    pub bytes_done: u64,
    /// Total table bytes in the backup.
    #[prost(uint64, tag = "5")]
    pub bytes_total: u64,
    /// Table bytes copied because no earlier backup had them.
    #[prost(uint64, tag = "6")]
    pub bytes_copied: u64,
    /// Why the last requested backup failed; empty if it did not.
    #[prost(string, tag = "7")]
    pub failure: String,
}

/// Starts a repair of all partitions that a node leads, or polls its progress.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ClientRepair {
    /// Whether to start an unthrottled repair now.
    #[prost(bool, tag = "1")]
    pub begin: bool,
}

/// The repair status of the partitions that a node leads.
#[derive(Clone, PartialEq, prost::Message)]
pub struct RepairState {
    /// Repairs requested by clients since the node started.
    #[prost(uint64, tag = "1")]
    pub begun: u64,
    /// How many of these have ended.
    #[prost(uint64, tag = "2")]
    pub ended: u64,
    /// Partitions in the current pass, counted separately for each keyspace.
    #[prost(uint32, tag = "3")]
    pub partitions: u32,
    /// Partitions completed in the current pass.
    #[prost(uint32, tag = "4")]
    pub done: u32,
    /// The last repair of each partition.
    #[prost(message, repeated, tag = "5")]
    pub passes: Vec<RepairPass>,
}

/// The result of one repair pass over a partition.
#[derive(Clone, PartialEq, prost::Message)]
pub struct RepairPass {
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "1")]
    pub keyspace: String,
    /// The partition's number.
    #[prost(uint32, tag = "2")]
    pub partition: u32,
    /// When it ended, in microseconds since 1970; 0 for never.
    #[prost(uint64, tag = "3")]
    pub ended_micros: u64,
    /// All writes before this time are known to be on all replicas; 0 if never verified.
    #[prost(uint64, tag = "4")]
    pub equal_micros: u64,
    /// Rows that the node has.
    #[prost(uint64, tag = "5")]
    pub rows: u64,
    /// The bytes that a full copy to all other replicas would have sent.
    #[prost(uint64, tag = "6")]
    pub naive_bytes: u64,
    /// The bytes actually sent, in both directions.
    #[prost(uint64, tag = "7")]
    pub sent_bytes: u64,
    /// Rows repaired, counted once per replica.
    #[prost(uint64, tag = "8")]
    pub healed_rows: u64,
    /// Why the pass could not verify the replicas; empty if they are all in sync.
    #[prost(string, tag = "9")]
    pub obstacle: String,
}

/// Requests a node's hot keys and partitions.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct ClientHot {}

/// A node's hot keys and partitions, sampled over the last one to two minutes.
#[derive(Clone, PartialEq, prost::Message)]
pub struct HotState {
    /// The length of the sampling period, in microseconds.
    #[prost(uint64, tag = "1")]
    pub period_micros: u64,
    /// The number of sampled requests.
    #[prost(uint64, tag = "2")]
    pub counted: u64,
    /// The sampling interval: one request in this many is counted.
    #[prost(uint64, tag = "3")]
    pub counted_one_in: u64,
    /// The keys and partitions.
    #[prost(message, repeated, tag = "4")]
    pub most: Vec<HotCount>,
}

/// The request counts of a key or partition.
#[derive(Clone, PartialEq, prost::Message)]
pub struct HotCount {
    /// The keyspace name; empty for the default keyspace.
    #[prost(string, tag = "1")]
    pub keyspace: String,
    /// The key; absent in a partition's entry.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub key: Option<Bytes>,
    /// The partition. Also set in a key's entry.
    #[prost(uint32, tag = "3")]
    pub partition: u32,
    /// Sampled reads.
    #[prost(uint64, tag = "4")]
    pub reads: u64,
    /// Sampled writes and deletes.
    #[prost(uint64, tag = "5")]
    pub writes: u64,
}
