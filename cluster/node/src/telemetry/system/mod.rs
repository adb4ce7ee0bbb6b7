//! The metrics that a node records for its system tables: latencies, slow requests, and samples of the last hour.
//!
//! ```text
//!   a request ends ─▶ requests.rs   latency histograms, and the request itself if it was slow
//!   every 5 s      ─▶ samples.rs    changes since the last sample, kept for an hour
//!   stormglass system TABLE, GET /v1/system/TABLE ─▶ node/catalogue.rs ─▶ rows
//! ```
//!
//! Recording a request takes two atomic additions. Everything else is computed on read.

mod latencies;
mod requests;
mod samples;

pub use latencies::LatencyHistogram;
pub(crate) use requests::{Ended, Requests, add_key};
pub use samples::Sample;
pub(crate) use samples::{Samples, Totals};

/// The names and descriptions of the system tables.
pub const TABLES: [(&str, &str); 15] = [
    ("summary", "the node in one row: state, pressure, the latest sample, hints, repair"),
    ("samples", "figures of the last hour, one row every 5 seconds"),
    ("requests", "the latest slow requests (100 ms and longer), with the part of each replica"),
    ("pressure", "how near the engine is to slowing writers down, by cause"),
    ("levels", "the levels of the LSM tree: sorted runs, tables, bytes, tombstones"),
    ("compactions", "the latest compactions, each with its reason"),
    ("tables_set_aside", "tables that compaction leaves alone because it failed on them"),
    ("engine", "counters and sizes of the storage engine"),
    ("counters", "counters of the node, since it was started"),
    ("hints", "writes kept for nodes that were away"),
    ("repair", "the last comparison of each partition that this node leads"),
    ("hot", "the keys and partitions that clients ask for most"),
    ("partitions", "the partitions and their replicas"),
    ("history", "the latest changes of members, keyspaces, settings and moves, the newest first"),
    ("explain", "what reading one key costs on this node (needs a key)"),
];
