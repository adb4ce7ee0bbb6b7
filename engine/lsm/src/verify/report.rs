//! The result of verification: corrupt ranges with advice, harmless findings, and totals.
//!
//! ```text
//!   CORRUPT in data/table-00000000000000000003.sst at offset 4120, 4088 bytes: bad checksum: ...
//!     restore this file from a backup ...
//!   harmless: data/table-00000000000000000009.sst: no part of the database: opening removes it
//!   3 tables in 2 runs: 94.0 KiB, 14 blocks, 4200 entries; manifest ...; log ...
//!   SOUND
//! ```

use std::fmt;
use std::path::PathBuf;

use serde::Serialize;

use crate::error::Error;
use crate::format::Fault;
use crate::quantity::format_bytes;

/// A corrupt byte range.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// The file.
    pub file: PathBuf,
    /// Offset of the range.
    pub offset: u64,
    /// Length of the range.
    pub length_bytes: u64,
    /// What is wrong.
    pub what: String,
    /// What to do.
    pub advice: &'static str,
}

/// A finding that needs no action, such as an orphaned file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Harmless {
    /// The file.
    pub file: PathBuf,
    /// What it is.
    pub what: String,
}

/// The result of verifying a data directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Report {
    /// What is wrong, in the order in which it was found.
    pub problems: Vec<Problem>,
    /// What is unusual and harmless.
    pub harmless: Vec<Harmless>,
    /// Tables that were read.
    pub tables: u64,
    /// Sorted runs.
    pub runs: u64,
    /// Total size of the intact tables.
    pub table_bytes: u64,
    /// Their data blocks and partitions.
    pub blocks: u64,
    /// Their entries.
    pub entries: u64,
    /// Manifest edits plus damaged manifest ranges.
    pub edits: u64,
    /// Bytes of the manifest.
    pub manifest_bytes: u64,
    /// Segments of the log that recovery would read.
    pub log_segments: u64,
    /// Their total size.
    pub log_bytes: u64,
    /// Writes in them.
    pub log_writes: u64,
}

impl Report {
    /// Whether nothing is wrong.
    pub fn is_sound(&self) -> bool {
        self.problems.is_empty()
    }

    /// Adds a problem, unless the same place is in the report already.
    pub(super) fn add(&mut self, problem: Problem) {
        let is_same = |known: &Problem| known.file == problem.file && known.offset == problem.offset;
        if !self.problems.iter().any(is_same) {
            self.problems.push(problem);
        }
    }

    pub(super) fn problem(
        &mut self,
        file: PathBuf,
        (offset, length_bytes): (u64, u64),
        fault: &Fault,
        advice: &'static str,
    ) {
        self.add(Problem { file, offset, length_bytes, what: fault.to_string(), advice });
    }

    /// Records a corruption error as a problem; returns any other error.
    pub(super) fn note(&mut self, error: Error) -> Result<(), Error> {
        match error {
            Error::Corrupt { file, offset, length, fault, advice } => {
                self.problem(file, (offset, length), &fault, advice);
            }
            Error::MarkerDamaged { path } => self.add(Problem {
                file: path,
                offset: 0,
                length_bytes: 0,
                what: "the data directory marker is corrupt".to_string(),
                advice: "the data may be intact; restore this file from a backup, or copy it from another directory",
            }),
            other => return Err(other),
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Problem { file, offset, length_bytes, what, advice } in &self.problems {
            let file = file.display();
            writeln!(formatter, "CORRUPT in {file} at offset {offset}, {length_bytes} bytes: {what}\n  {advice}")?;
        }
        for Harmless { file, what } in &self.harmless {
            writeln!(formatter, "harmless: {}: {what}", file.display())?;
        }
        let Self { tables, runs, table_bytes, blocks, entries, .. } = self;
        let size = format_bytes(*table_bytes);
        writeln!(formatter, "{tables} tables in {runs} runs: {size}, {blocks} blocks, {entries} entries")?;
        let Self { edits, manifest_bytes, log_segments, log_bytes, log_writes, .. } = self;
        let (manifest, log) = (format_bytes(*manifest_bytes), format_bytes(*log_bytes));
        writeln!(
            formatter,
            "manifest: {edits} edits, {manifest}; log: {log_segments} segments, {log}, {log_writes} writes"
        )?;
        match self.problems.len() {
            0 => formatter.write_str("sound"),
            1 => formatter.write_str("DAMAGED in 1 place"),
            count => write!(formatter, "DAMAGED in {count} places"),
        }
    }
}
