//! The results of a stress test, under their released name.
//!
//! Other code calls them `StressResults`.

/// The statistics and result of a stress test.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Seen {
    /// Rounds run, each with its own options.
    pub rounds: u64,
    /// Batches that were acknowledged.
    pub writes: u64,
    /// Gets and scans checked.
    pub reads: u64,
    /// Memtable flushes.
    pub flushes: u64,
    /// Compactions.
    pub compactions: u64,
    /// The first violation, with its round number and options.
    pub violation: Option<String>,
}
