//! Streaming rows to a replica: which sources to read, where to resume, and when the transfer is complete.
//!
//! ```text
//!   set.rs    one replica set: a cursor for each source, and whether the receiver may serve
//!   plan.rs   all sets of a node: what survives an epoch or a restart, and what to report to the metadata group
//! ```
//!
//! Pure: the node's `workers/streaming.rs` does the I/O.

mod plan;
mod set;

use std::fmt;

pub use plan::{Plan, Saved, SetId};
pub use set::{Cursor, Setback};

/// The progress of streaming to a disk.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Progress {
    /// Partitions to stream, counted once per keyspace.
    pub partitions: usize,
    /// Partitions completed.
    pub filled: usize,
    /// Rows that were missing.
    pub rows: usize,
    /// Bytes that were read.
    pub bytes: u64,
    /// Why streaming is blocked, if it is.
    pub obstacle: Option<String>,
    /// Whether it is blocked because too many disks are lost to recover every acknowledged write. An operator must decide.
    pub is_hopeless: bool,
}

impl fmt::Display for Progress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { partitions, filled, rows, bytes, obstacle, .. } = self;
        write!(formatter, "{filled} of {partitions} partitions, {rows} rows were missing, {bytes} bytes read")?;
        obstacle.iter().try_for_each(|obstacle| write!(formatter, "; blocked: {obstacle}"))
    }
}
