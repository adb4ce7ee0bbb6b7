//! Settings of a simulated disk, and the reports of a kill or power loss.
//!
//! ```text
//!   latencies      read 10 us │ append 5 us (into the page cache) │ sync median 80 us, p99 2 ms │ metadata 5 us
//!   slow           a factor on all latencies; bandwidth limits
//!   faults         read, append and sync error rates │ short or misdirected reads │ lying syncs │ a quota
//!   power loss     unsynced data: random outcome │ all lost │ all kept
//! ```

use crate::latency::Latency;

/// How a disk behaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskSettings {
    /// How long a read takes.
    pub read: Latency,
    /// How long an append into the page cache takes.
    pub append: Latency,
    /// How long a sync of a file or a folder takes.
    pub sync: Latency,
    /// How long a directory, length or lock operation takes.
    pub metadata: Latency,
    /// Multiplies all latencies; 1 is normal speed.
    pub slow_factor: u64,
    /// Disk capacity in bytes.
    pub quota_bytes: u64,
    /// Write bandwidth; 0 is unlimited.
    pub append_bytes_per_second: u64,
    /// Read bandwidth; 0 is unlimited. Reads, appends and syncs share one queue.
    pub read_bytes_per_second: u64,
    /// Reads that fail with `InputOutput`, in parts per million.
    pub read_error_ppm: u32,
    /// Appends that fail with `InputOutput` after any part of their bytes, in parts per million.
    pub append_error_ppm: u32,
    /// Syncs of files that fail with `InputOutput` and lose what they should have written, in parts per million.
    pub sync_error_ppm: u32,
    /// Short reads, in parts per million. These violate the contract of the I/O abstraction.
    pub short_read_ppm: u32,
    /// Reads that return bytes from another offset of the file, in parts per million.
    pub misdirected_read_ppm: u32,
    /// File syncs report success and do nothing.
    pub sync_lies: bool,
    /// Syncs of files with this name prefix report success and do nothing.
    pub sync_lies_of: Option<&'static str>,
    /// Directory syncs report success and do nothing.
    pub sync_dir_lies: bool,
    /// Mounted read-only: every modification fails.
    pub read_only: bool,
}

impl Default for DiskSettings {
    fn default() -> Self {
        Self {
            read: Latency::fixed(10),
            append: Latency::fixed(5),
            sync: Latency::quantiles(80, 2_000),
            metadata: Latency::fixed(5),
            slow_factor: 1,
            quota_bytes: 1 << 40,
            append_bytes_per_second: 0,
            read_bytes_per_second: 0,
            read_error_ppm: 0,
            append_error_ppm: 0,
            sync_error_ppm: 0,
            short_read_ppm: 0,
            misdirected_read_ppm: 0,
            sync_lies: false,
            sync_lies_of: None,
            sync_dir_lies: false,
            read_only: false,
        }
    }
}

/// What a power loss does to unsynced data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Survival {
    /// Each sector is independently kept, lost or torn, and each directory change is kept or lost.
    #[default]
    Random,
    /// Files and directories revert to their last synced state.
    Nothing,
    /// All unsynced data survives.
    Everything,
}

/// The unsynced data at a power loss, and its outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PowerLoss {
    /// Files with bytes or lengths that were not synced.
    pub files_unsynced: u64,
    /// 512-byte sectors that hold unsynced bytes and kept all of them.
    pub sectors_kept: u64,
    /// Sectors whose unsynced bytes are gone.
    pub sectors_lost: u64,
    /// Partially written sectors, possibly with garbage.
    pub sectors_torn: u64,
    /// Files that ended shorter or longer than the process had left them.
    pub lengths_changed: u64,
    /// Unsynced creations, renames, links and removals that survived.
    pub names_kept: u64,
    /// Unsynced directory changes that were lost.
    pub names_lost: u64,
}

/// The work in progress when a process was killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Casualties {
    /// Tasks that existed.
    pub tasks: u64,
    /// Unread frames in the inbox.
    pub frames_unread: u64,
    /// Bytes in files that were not synced.
    pub bytes_unsynced: u64,
}
