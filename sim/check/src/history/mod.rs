//! Operation histories as observed by clients: each operation's invocation time, completion time and outcome.
//!
//! ```text
//!   session 3   ──[ write k1 v17 ]──────[ read k1 = v17 ]───[ delete k1 ···········    (never completed: unknown)
//!   session 4   ────────[ read k1 = v12 ]───────────────────────
//!                       ▲ invoked      ▲ completed             true virtual time, microseconds ─▶
//! ```
//!
//! The checkers draw their conclusions from the history, so it records three things precisely: true time (never a
//! node's clock), unique values (so that a read identifies the write it saw), and outcomes that distinguish *failed* (not applied, and
//! never will be) from *unknown* (may have been applied, or may still be). This follows Jepsen's histories of
//! `:invoke`, `:ok`, `:fail` and `:info`, and so does the file format of [`read_json_lines`] and [`write_json_lines`].
//!
//! The checkers themselves are in `check`.

mod json_lines;
mod recorder;
pub mod specimen;
#[cfg(test)]
mod tests;
pub mod transactions;

pub use json_lines::{
    ErrorCodes, HistoryReadError, LineFault, read_json_lines, write_json_lines, write_json_lines_with_codes,
};
pub use recorder::{HistoryFault, Invocation, OperationId, Recorder};

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason given for an operation that had not completed when the history ended.
pub const NEVER_COMPLETED: &str = "never completed";

/// The type of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OperationKind {
    /// Returns the key's value, or that it is absent.
    Read,
    /// Sets the key's value.
    Write,
    /// Deletes the key.
    Delete,
}

impl OperationKind {
    /// Every kind, in the order of reports.
    pub const ALL: [Self; 3] = [Self::Read, Self::Write, Self::Delete];

    /// The name used in scenarios and history files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Delete => "delete",
        }
    }
}

impl fmt::Display for OperationKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// The outcome of an operation, as observed by its client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// Acknowledged.
    Ok {
        /// What a read returned; `None` when the key was absent, and for writes and deletes.
        value: Option<String>,
    },
    /// Failed: it was not applied and never will be.
    Fail {
        /// The error message.
        reason: String,
    },
    /// It may have been applied, and may still be.
    Unknown {
        /// The error message.
        reason: String,
    },
}

impl Outcome {
    /// The acknowledgement of a write or delete.
    pub fn acknowledged() -> Self {
        Self::Ok { value: None }
    }

    /// Whether the operation was acknowledged.
    pub fn is_ok(&self) -> bool {
        matches!(self, Self::Ok { .. })
    }
}

/// One client operation, with its invocation and completion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    /// Its position in the history, by invocation.
    pub id: u32,
    /// The client session (a Jepsen process), which has at most one operation in flight.
    pub session: u32,
    /// The node that received the request.
    pub coordinator: String,
    /// The key.
    pub key: String,
    /// The type of operation.
    pub kind: OperationKind,
    /// The value that a write writes, unique in its history; `None` for reads and deletes.
    pub written: Option<String>,
    /// The requested consistency level, as written in the scenario.
    pub consistency: String,
    /// True time of the invocation, in microseconds since the run began.
    pub invoked_micros: u64,
    /// True time of the completion; `None` when it never completed.
    pub completed_micros: Option<u64>,
    /// How it ended.
    pub outcome: Outcome,
}

/// All operations of a run, ordered by invocation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct History {
    /// The operations; each one's `id` is its index here.
    pub operations: Vec<Operation>,
}
