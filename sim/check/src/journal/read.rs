//! Entry points for reading a history, and the options that the command line or a library caller can set: the key style, the
//! model, and the semantics of calls.

use std::io::{self, Read};
use std::path::Path;

use super::join::Joiner;
use super::{Journal, ModelName};
use crate::events::{self, Dialect, Failure, Fault};

/// Where a call's key is found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyStyle {
    /// Inferred from the first invocation.
    Auto,
    /// In the field `key`.
    Field,
    /// In the value, as Jepsen's independent keys are: `[key value]`.
    Tuple,
    /// Nowhere: there is one object.
    None,
}

/// The meaning of a read that returned nil.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum NilReads {
    /// For EDN (Jepsen), the value is unknown, as in Knossos, unless the history has deletes or nil writes. For JSON, the key
    /// was absent.
    #[default]
    Auto,
    /// The key was absent.
    Absent,
    /// The client did not learn the value.
    Unknown,
}

/// Options for reading a history.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// The object model.
    pub model: ModelName,
    /// Where keys are found.
    pub keys: KeyStyle,
    /// Whether a failed CAS means that the comparison failed.
    pub failed_cas_differed: bool,
    /// Number of parser threads.
    pub jobs: usize,
}

/// Additional options. Construct with `Details::default()`.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Details {
    /// The initial value of each object, in the history's syntax; absent by default.
    pub initial: Option<String>,
    /// The meaning of a read that returned nil.
    pub nil_reads: NilReads,
    /// Whether any process may release a lock (Knossos's mutex).
    pub has_no_owner: bool,
    /// Whether the calls are transactions, `[[:read :x nil] [:write :y 1]]`, over several keys of one register (Knossos's
    /// multi-register).
    pub spans_keys: bool,
}

/// A journal, and how much was read for it.
#[derive(Debug)]
pub struct Reading {
    /// What was read.
    pub journal: Journal,
    /// The length of the file.
    pub bytes: u64,
}

/// A history that could not be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file could not be read.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The history is malformed.
    #[error("{line}:{column}: {fault}")]
    At {
        /// The line, counted from 1.
        line: u64,
        /// The byte of the line, counted from 1.
        column: u64,
        /// What is wrong with it.
        fault: Fault,
    },
}

impl From<Failure<Fault>> for ReadError {
    fn from(failure: Failure<Fault>) -> Self {
        match failure {
            Failure::Io(error) => Self::Io(error),
            Failure::At { line, column, fault } => Self::At { line, column, fault },
        }
    }
}

/// Reads a file.
pub fn read_file(path: &Path, options: &Options) -> Result<Reading, ReadError> {
    read_file_with(path, options, &Details::default())
}

/// Reads from a stream.
pub fn read(input: impl Read, options: &Options) -> Result<Reading, ReadError> {
    read_with(input, options, &Details::default())
}

/// Reads a file with additional options.
pub fn read_file_with(path: &Path, options: &Options, details: &Details) -> Result<Reading, ReadError> {
    finish(events::read_file(path, options.jobs, |dialect| Joiner::new(options, details, dialect))?)
}

/// Reads from a stream with additional options.
pub fn read_with(input: impl Read, options: &Options, details: &Details) -> Result<Reading, ReadError> {
    finish(events::read(input, |dialect: Dialect| Joiner::new(options, details, dialect))?)
}

fn finish((joiner, bytes): (Joiner, u64)) -> Result<Reading, ReadError> {
    let journal = joiner.finish().map_err(|(line, fault)| ReadError::At { line: u64::from(line), column: 1, fault })?;
    Ok(Reading { journal, bytes })
}
