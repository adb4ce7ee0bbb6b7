//! Scenario errors and their format: file, line, field, problem and suggested fix.
//!
//! ```text
//!   scenarios/x.yaml:14: faults[0].partition[1][0]: node n9 does not exist; the cluster has n1 to n5
//!   └─────file─────┘ line └─────────path─────────┘  └──────────────────flaw─────────────────────────┘
//! ```
//!
//! The error kinds are in `yaml::flaw`. Validation reports every error, so the author can fix them in one pass. All of these are user
//! errors and exit with code 2.

use std::fmt;
use std::io;

use crate::yaml::{FieldPath, Flaw};

/// The maximum number of errors shown. Further errors are only counted.
pub const PROBLEMS_SHOWN_MAX: usize = 50;

/// Why a scenario cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioError {
    /// The file or directory cannot be read.
    #[error("{file}: cannot be read: {source}")]
    Unreadable {
        /// The path as given on the command line.
        file: String,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The file is not a valid scenario.
    #[error("{0}")]
    Refused(Problems),
}

/// All errors in one file, sorted by line. Never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problems {
    /// The path as given on the command line.
    pub file: String,
    /// At most [`PROBLEMS_SHOWN_MAX`].
    pub problems: Vec<Problem>,
    /// The number of errors not shown.
    pub hidden_count: usize,
}

/// One validation error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The line number, from 1; `None` if the error concerns the whole file.
    pub line: Option<usize>,
    /// The field.
    pub path: FieldPath,
    /// What is wrong with it.
    pub flaw: Flaw,
}

impl fmt::Display for Problems {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, problem) in self.problems.iter().enumerate() {
            let separator = if position == 0 { "" } else { "\n" };
            write!(formatter, "{separator}{}:", self.file)?;
            if let Some(line) = problem.line {
                write!(formatter, "{line}:")?;
            }
            // An unknown-key error already includes its path.
            if !problem.path.is_root() && !matches!(problem.flaw, Flaw::UnknownKey { .. }) {
                write!(formatter, " {}:", problem.path)?;
            }
            write!(formatter, " {}", problem.flaw)?;
        }
        if self.hidden_count > 0 {
            write!(formatter, "\n{}: and {} more", self.file, self.hidden_count)?;
        }
        Ok(())
    }
}
