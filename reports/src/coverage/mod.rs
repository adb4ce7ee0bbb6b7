//! The code coverage report of a campaign: unreached functions, largest first.
//!
//! ```text
//!   CoverageFacts ─┬─ files       executable and executed lines
//!                  ├─ functions   those with unreached lines, with the reason if they are exempt
//!                  ├─ stale       exemptions that no longer apply
//!                  ╰─ not_held    commands that failed
//!                          └─▶ tables ─▶ coverage_text, coverage_page
//! ```
//!
//! The caller finds the functions and their exemptions; this module renders them.

mod page;
mod tables;

use serde::{Deserialize, Serialize};

pub use page::coverage_page;
pub use tables::coverage_text;

/// The results of a coverage campaign.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CoverageFacts {
    /// The command that reproduces the report.
    pub command: String,
    /// Commands of the campaign that were run.
    pub runs: u64,
    /// Commands skipped for lack of time.
    pub left_out: u64,
    /// Commands that failed.
    pub not_held: Vec<String>,
    /// An unreached function of at least this many lines fails the check unless it is exempt.
    pub lines_most: u64,
    /// The files, by name.
    pub files: Vec<FileFact>,
    /// Functions with lines that no run reached, the most such lines first.
    pub functions: Vec<FunctionFact>,
    /// Exemptions that no longer apply.
    pub stale: Vec<StaleFact>,
}

/// One file of the source tree.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileFact {
    /// The path, relative to the repository root.
    pub file: String,
    /// Executable lines.
    pub lines: u64,
    /// Executed lines.
    pub reached: u64,
}

/// One function with lines that no run reached.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FunctionFact {
    /// Its file, from the root of the repository.
    pub file: String,
    /// Its first line number.
    pub line: u64,
    /// `Type::name`, or `name`.
    pub name: String,
    /// Executable lines.
    pub lines: u64,
    /// Lines never executed.
    pub unreached: u64,
    /// The reason for its exemption, if it has one.
    pub reason: Option<String>,
}

impl FunctionFact {
    /// Whether none of its lines ran.
    pub fn is_unreached(&self) -> bool {
        self.unreached == self.lines
    }
}

/// An exemption that no longer applies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaleFact {
    /// The code that it names.
    pub code: String,
    /// What is wrong.
    pub why: String,
}

impl CoverageFacts {
    /// Unreached functions without an exemption.
    pub fn unexplained(&self) -> impl Iterator<Item = &FunctionFact> {
        self.functions.iter().filter(|function| function.is_unreached() && function.reason.is_none())
    }

    /// Unreached functions without an exemption that have at least `lines_most` lines.
    pub fn too_large(&self) -> impl Iterator<Item = &FunctionFact> {
        self.unexplained().filter(|function| function.lines >= self.lines_most)
    }

    /// Whether the check passes: every large function is reached or exempt, and no exemption is stale.
    pub fn holds(&self) -> bool {
        self.too_large().next().is_none() && self.stale.is_empty()
    }
}
