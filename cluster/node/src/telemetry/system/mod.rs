//! The metrics that a node records for its system tables: latencies, slow requests, and samples of the last hour.
//!
//! ```text
//!   a request ends ─▶ requests.rs   latency histograms, and the request itself if it was slow
//!                  ─▶ operations.rs counts by keyspace and operation
//!   every 5 s      ─▶ samples.rs    changes since the last sample, kept for an hour
//!   stormglass system TABLE, GET /v1/system/TABLE ─▶ service/system_tables.rs ─▶ rows
//! ```
//!
//! Recording a request takes four atomic additions. Everything else is computed on read.

mod operations;
mod requests;
mod samples;

pub use engine::latencies::LatencyHistogram;
pub use operations::OperationCount;
pub(crate) use operations::{OperationCounters, Operations};
pub(crate) use requests::{Ended, Requests, add_key};
pub use samples::Sample;
pub(crate) use samples::{Samples, Totals};

/// The names and descriptions of the system tables.
pub const SYSTEM_TABLES: &[(&str, &str)] = &[
    ("summary", "one-row node summary: state, write pressure, latest sample, hints, repair"),
    ("samples", "metrics for the last hour, one row every 5 seconds"),
    ("requests", "recent slow requests (100 ms or more), with per-replica timings"),
    ("pressure", "how close the engine is to a write stall, by cause"),
    ("levels", "LSM levels: sorted runs, tables, bytes, tombstones"),
    ("compactions", "recent compactions and their reasons"),
    ("tables_set_aside", "tables excluded from compaction after it failed on them"),
    ("engine", "counters and sizes of the storage engine"),
    ("counters", "node counters since startup"),
    ("hints", "hints stored for nodes that were down"),
    ("repair", "the last anti-entropy repair of each partition that this node leads"),
    ("hot", "the most requested keys and partitions"),
    ("partitions", "the partitions and their replicas"),
    ("history", "recent membership, keyspace, setting and rebalance changes, newest first"),
    ("explain", "the cost of reading one key on this node (needs a key)"),
    ("operations", "requests since startup, by keyspace and operation"),
    ("keyspaces", "each keyspace's kind, replication and levels"),
    ("indexes", "each index, and how far this node has built it"),
    ("migrations", "open migrations, and their progress on this node"),
    ("backups", "this node's backups: how many, the newest, and the one in progress"),
];
