//! The crash explorer simulates a power loss at every I/O boundary of an engine workload, and again during recovery, with the
//! outcomes that the disk allows. The recovered data must be a prefix of the writes that includes all durable ones.
//!
//! ```text
//!   plan        process lifetimes, generated from a seed        live         runs them on the real engine
//!   ledger      requests, acknowledgements and durability       disk_states  selects the post-crash disk states to test
//!   recover     opens and checks one state                      explore      all states of a seed
//!   reads       checks reads on a running engine                streams      checks change streams
//!   conditional checks conditional writes                       removal      removing a backup leaves the others intact
//!   restored    restores backups and writes to them             fifo         FIFO compaction drops only the oldest data
//!   read_only   read-only openers change nothing                trial        I/O errors during operation and recovery
//!   damage      corrupts synced data: expects correct reads or an error that names the file
//! ```
//!
//! The workload runs in the deterministic simulator, where latencies make I/O overlap. States are recovered in `SoloWorld`, on the
//! order of ten thousand per second.

mod conditional;
mod damage;
mod disk_states;
mod explore;
mod fifo;
mod ledger;
mod live;
mod plan;
mod read_only;
mod reads;
mod recover;
mod removal;
mod restored;
mod streams;
mod trial;

use std::fmt;

pub(crate) use stormglass_harness::panics::caught;

use crate::world::DiskSettings;

pub use self::explore::{Exploration, Hashes, explore};
pub(crate) use self::plan::strategy;
pub use self::trial::{Ending, try_faults};

/// Exploration limits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// Number of plans to run with sampled crashes before one plan is explored exhaustively.
    pub lives: u64,
    /// Maximum number of post-crash disk states per workload boundary.
    pub survivors_most: usize,
    /// Maximum number of post-crash disk states per boundary of an interrupted recovery.
    pub survivors_most_recovering: usize,
    /// For one in this many states, the recovery is also interrupted at each boundary.
    pub interrupt_one_in: u64,
    /// Exploration of a seed stops after this many violations.
    pub violations_most: usize,
    /// The workload's disk.
    pub disk: DiskSettings,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            lives: 100,
            survivors_most: 24,
            survivors_most_recovering: 8,
            interrupt_one_in: 200,
            violations_most: 3,
            disk: DiskSettings::default(),
        }
    }
}

/// When power was lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// During the workload, its own recoveries included.
    Normal,
    /// During recovery from an injected crash.
    Recovery,
}

impl fmt::Display for Phase {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Normal => "workload",
            Self::Recovery => "recovery",
        })
    }
}

/// The kind of file that a boundary concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// A segment of the write-ahead log.
    Segment,
    /// A torn tail that recovery removed from a segment.
    Tail,
    /// An SSTable, during a flush or compaction.
    Table,
    /// A manifest.
    Manifest,
    /// The pointer to the manifest.
    Current,
    /// The marker file or the space reserve file.
    Marker,
    /// The lock file.
    Lock,
    /// The data directory, or a boundary without a file.
    Folder,
    /// A file or directory of a checkpoint or backup in progress.
    Checkpoint,
}

impl FileKind {
    /// The kind of the file at a path of the workload's disk.
    pub(super) fn of(path: &str) -> Self {
        let Some(name) = path.strip_prefix(live::DIRECTORY) else {
            return if path.is_empty() { Self::Folder } else { Self::Checkpoint };
        };
        match name.trim_start_matches('/') {
            "" => Self::Folder,
            "LOCK" => Self::Lock,
            name if name.contains(".log.tail-") => Self::Tail,
            name if name.starts_with("wal-") => Self::Segment,
            name if name.starts_with("table-") => Self::Table,
            name if name.starts_with("manifest-") => Self::Manifest,
            name if name.starts_with("CURRENT") => Self::Current,
            _ => Self::Marker,
        }
    }
}

impl fmt::Display for FileKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(match self {
            Self::Segment => "segment",
            Self::Tail => "torn tail",
            Self::Table => "table",
            Self::Manifest => "manifest",
            Self::Current => "CURRENT",
            Self::Marker => "marker",
            Self::Lock => "lock",
            Self::Folder => "folder",
            Self::Checkpoint => "checkpoint",
        })
    }
}

/// A disk state that was checked.
#[derive(Debug, Clone, Copy)]
pub struct State {
    /// Its number within its seed, from 1.
    pub number: u64,
    /// When power was lost.
    pub phase: Phase,
    /// The I/O operation whose effect or completion is the crash point.
    pub operation: &'static str,
    /// The kind of file that it concerns.
    pub file: FileKind,
    /// A hash of all file names and contents.
    pub hash: u128,
}

/// An injected fault that the engine handled correctly.
#[derive(Debug, Clone, Copy)]
pub struct Trial {
    /// Its number within its seed, from 1.
    pub number: u64,
    /// Whether it hit the workload or a recovery.
    pub phase: Phase,
    /// A description of the fault.
    pub kind: &'static str,
    /// How it ended.
    pub ending: Ending,
}

/// A violation of the engine's guarantees.
#[derive(Debug, Clone)]
pub struct Violation {
    /// The seed.
    pub seed: u64,
    /// The state number, if a crash state failed.
    pub state: Option<u64>,
    /// The trial number, if a fault trial failed.
    pub trial: Option<u64>,
    /// When power was lost.
    pub phase: Phase,
    /// The boundary, from 0.
    pub boundary: usize,
    /// The I/O operation whose effect or completion is the crash point.
    pub operation: &'static str,
    /// The kind of file that it concerns.
    pub file: FileKind,
    /// Which unsynced data survived.
    pub survivor: String,
    /// The minimum and maximum number of writes expected.
    pub expected: (usize, usize),
    /// What was found instead.
    pub message: String,
    /// The disk's paths and file sizes before recovery.
    pub files: Vec<(String, Option<u64>)>,
}

impl Violation {
    fn of_workload(seed: u64, message: String) -> Self {
        Self {
            seed,
            state: None,
            trial: None,
            phase: Phase::Normal,
            boundary: 0,
            operation: "",
            file: FileKind::Folder,
            survivor: String::new(),
            expected: (0, 0),
            message,
            files: Vec::new(),
        }
    }
}
