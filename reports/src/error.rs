//! Errors in writing a report.
//!
//! File system errors name the path. The other errors indicate a bug.

use std::io;
use std::path::PathBuf;

/// Why a report was not written.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    /// The directory could not be created.
    #[error("cannot create the report directory {}: {source}", .path.display())]
    CreateDirectory {
        /// The directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file could not be written, for example because the disk is full or the file is read-only.
    #[error("cannot write {}: {source}", .path.display())]
    WriteFile {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A chart could not be drawn. This is a bug: please report it with the input.
    #[error("cannot draw {picture}: {detail}")]
    Draw {
        /// The chart's file name.
        picture: &'static str,
        /// The chart library's error message.
        detail: String,
    },
    /// The results could not be serialised to JSON. This is a bug: please report it.
    #[error("cannot serialize the report to JSON: {0}")]
    Json(#[from] serde_json::Error),
}
