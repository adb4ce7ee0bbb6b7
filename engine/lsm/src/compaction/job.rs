//! A chosen compaction: its inputs, its output level and its reason.
//!
//! ```text
//!   inputs   level 0 │ 17 │ level 0 │ 15 │ level 5 │ 3 4 5 │     one entry per run, newest first
//!   output   level 5, place; tables split by size and to limit overlap with the level below
//!   kind     merge, trivial move (only the manifest changes), drop (nothing is read)
//! ```

use std::fmt;

use bytes::Bytes;

use crate::quantity::format_bytes;
use crate::shape::{Place, TableFacts};

/// Tables of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Input {
    /// The level of the run.
    pub level: usize,
    /// Numbers of the tables, in key order.
    pub tables: Vec<u64>,
}

/// What is done with the inputs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// They are read, merged and rewritten.
    Merge,
    /// They move to another level without being rewritten.
    TrivialMove,
    /// They are deleted unread.
    Drop,
}

/// Why a compaction was chosen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    /// Level 0 has enough runs for a merge into the level below.
    Level0Runs {
        /// Number of runs in level 0.
        runs: usize,
        /// Number of runs that triggers a compaction.
        trigger: usize,
    },
    /// Intra-L0 compaction: level 0 has many runs and the level below is busy.
    Level0Crowded {
        /// Number of runs to merge.
        runs: usize,
    },
    /// A level exceeds its target size.
    LevelBytes {
        /// The level.
        level: usize,
        /// Its size.
        bytes: u64,
        /// Its target size.
        target_bytes: u64,
    },
    /// A level above the base level has data, from another strategy or because the base level moved.
    AboveBase {
        /// The level.
        level: usize,
        /// Its size.
        bytes: u64,
        /// The base level.
        base: usize,
    },
    /// A level has too many runs.
    LevelRuns {
        /// The level.
        level: usize,
        /// Its number of runs.
        runs: usize,
        /// The maximum allowed.
        runs_most: usize,
    },
    /// The last level exceeds its size limit and moves down one level.
    LastLevelBytes {
        /// The level.
        level: usize,
        /// Its size.
        bytes: u64,
        /// Its size limit.
        most_bytes: u64,
    },
    /// Half of a table or more is tombstones that no snapshot needs.
    Tombstones {
        /// The table.
        table: u64,
        /// Its tombstones.
        tombstones: u64,
        /// Its entries.
        entries: u64,
    },
    /// Everything in a table has expired.
    Expired {
        /// The table.
        table: u64,
    },
    /// FIFO: the total size exceeds the limit.
    FifoBytes {
        /// The total size.
        bytes: u64,
        /// The size limit.
        most_bytes: u64,
    },
    /// A manual full compaction.
    Asked,
    /// FIFO: a table has reached the age limit.
    FifoAge {
        /// The age limit.
        most_micros: u64,
    },
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Level0Runs { runs, trigger } => {
                write!(formatter, "level 0 has {runs} runs, trigger is {trigger}")
            }
            Self::Level0Crowded { runs } => {
                write!(formatter, "intra-level-0 compaction of {runs} runs, next level is busy")
            }
            Self::LevelBytes { level, bytes, target_bytes } => {
                write!(
                    formatter,
                    "level {level} has {}, target is {}",
                    format_bytes(*bytes),
                    format_bytes(*target_bytes)
                )
            }
            Self::AboveBase { level, bytes, base } => {
                write!(formatter, "level {level} has {}, but the base level is {base}", format_bytes(*bytes))
            }
            Self::LevelRuns { level, runs, runs_most } => {
                write!(formatter, "level {level} has {runs} runs, limit is {runs_most}")
            }
            Self::LastLevelBytes { level, bytes, most_bytes } => {
                write!(
                    formatter,
                    "last level {level} has {}, limit is {}",
                    format_bytes(*bytes),
                    format_bytes(*most_bytes)
                )
            }
            Self::Tombstones { table, tombstones, entries } => {
                write!(formatter, "{tombstones} of {entries} entries of table {table} are tombstones")
            }
            Self::Expired { table } => write!(formatter, "all entries in table {table} have expired"),
            Self::FifoBytes { bytes, most_bytes } => {
                write!(
                    formatter,
                    "total size is {}, dropping the oldest tables beyond {}",
                    format_bytes(*bytes),
                    format_bytes(*most_bytes)
                )
            }
            Self::Asked => formatter.write_str("full compaction requested"),
            Self::FifoAge { most_micros } => {
                write!(formatter, "dropping tables older than {} s", most_micros / 1_000_000)
            }
        }
    }
}

/// A compaction to be done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Job {
    /// The inputs, newest run first.
    pub inputs: Vec<Input>,
    /// The output level; for a drop, the level of the inputs.
    pub output_level: usize,
    /// Position of the output within that level.
    pub place: Place,
    /// Why the job was chosen.
    pub reason: Reason,
    /// Merge, trivial move or drop.
    pub kind: Kind,
    /// Size at which an output table is closed.
    pub target_table_bytes: u64,
    /// Keys before which an output table is also closed, to limit its overlap with the level below.
    pub cut_at: Vec<Bytes>,
    /// Whether the job is bottommost: no older data overlaps the inputs, so tombstones and expired values that no snapshot needs
    /// can be dropped.
    pub drop_tombstones: bool,
    /// The first key of all inputs.
    pub smallest: Bytes,
    /// Exclusive upper bound of the inputs' keys.
    pub end: Bytes,
    /// Bytes of the inputs by level.
    pub bytes_by_level: Vec<(usize, u64)>,
    /// The level's next round-robin position; see [`super::Cursors::advance`].
    pub cursor: Option<(usize, Bytes)>,
}

impl Job {
    /// Bytes of all inputs.
    pub fn input_bytes(&self) -> u64 {
        self.bytes_by_level.iter().map(|(_, bytes)| bytes).sum()
    }

    /// Level and number of every input table, in the form that an edit removes.
    pub fn removed(&self) -> Vec<(usize, u64)> {
        self.inputs.iter().flat_map(|input| input.tables.iter().map(|number| (input.level, *number))).collect()
    }

    /// The tables and key range that the job reserves while it runs.
    pub fn claim(&self) -> Claim {
        let mut tables: Vec<u64> = self.inputs.iter().flat_map(|input| input.tables.iter().copied()).collect();
        tables.sort_unstable();
        Claim {
            tables,
            output: (self.kind != Kind::Drop).then_some((self.output_level, self.place)),
            smallest: self.smallest.clone(),
            end: self.end.clone(),
            bytes_by_level: self.bytes_by_level.clone(),
        }
    }
}

/// The reservation of a running job: its input tables and its output's key range in the output level.
///
/// Two jobs may run concurrently if they share no input and their outputs cannot overlap in one run. This suffices to preserve version
/// order: a job includes every older overlapping table on the way to its output, so jobs whose data could pass each other share an input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// Numbers of the inputs, ascending.
    pub(super) tables: Vec<u64>,
    /// Level and place of the output; `None` when there is none.
    pub(super) output: Option<(usize, Place)>,
    pub(super) smallest: Bytes,
    pub(super) end: Bytes,
    pub(super) bytes_by_level: Vec<(usize, u64)>,
}

impl Claim {
    /// Reserves one table, like a job without an output.
    pub(crate) fn of_table(level: usize, facts: &TableFacts) -> Self {
        Self {
            tables: vec![facts.number],
            output: None,
            smallest: facts.smallest.clone(),
            end: facts.end.clone(),
            bytes_by_level: vec![(level, facts.bytes)],
        }
    }

    /// Also reserves this key range of a level for output.
    pub(crate) fn with_output(self, level: usize, smallest: Bytes, end: Bytes) -> Self {
        Self { output: Some((level, Place::InPlace)), smallest, end, ..self }
    }

    /// Whether a table is an input of the job.
    pub fn uses(&self, number: u64) -> bool {
        self.tables.binary_search(&number).is_ok()
    }

    /// Whether the two claims prevent their jobs from running concurrently.
    pub fn conflicts(&self, other: &Claim) -> bool {
        let meet = match (self.output, other.output) {
            // Each output becomes a separate new run, so they may overlap.
            (Some((_, Place::Newest)), Some((_, Place::Newest))) => false,
            (Some((level, _)), Some((other_level, _))) => {
                level == other_level && self.smallest < other.end && other.smallest < self.end
            }
            _ => false,
        };
        meet || self.tables.iter().any(|number| other.uses(*number))
    }
}
