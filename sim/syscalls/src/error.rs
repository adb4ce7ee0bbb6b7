//! Why a crash test could not run. None of these errors is a finding about the program under test.
//! Each message says what to change.

use std::io;
use std::path::{Path, PathBuf};

/// Why a crash test has no verdict.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An option has an unusable value.
    #[error("invalid {option}: {reason}")]
    Option {
        /// The command-line name of the option.
        option: &'static str,
        /// What is wrong with it.
        reason: String,
    },
    /// The input exceeds one of the [`limits`](crate::limits).
    #[error("{what} exceeds the limit of {limit} {unit}; use a smaller directory or workload")]
    TooLarge {
        /// What is too large.
        what: &'static str,
        /// The limit.
        limit: usize,
        /// The unit of the limit.
        unit: &'static str,
    },
    /// The workload did not exit with status 0.
    #[error("the workload {outcome}{log}")]
    Workload {
        /// How it ended.
        outcome: String,
        /// The end of its output and error output.
        log: String,
    },
    /// The check rejects a state that no crash has affected.
    #[error("the check must pass without a crash, but it {outcome} on {state}{log}")]
    Baseline {
        /// The rejected state.
        state: &'static str,
        /// How the check ended.
        outcome: String,
        /// The end of its output.
        log: String,
    },
    /// A line of the trace is malformed, or is a call that cannot be modelled.
    #[error("cannot model line {line} of the trace ({call}): {reason}")]
    Unsupported {
        /// The line, from 1.
        line: u32,
        /// The name of the system call.
        call: String,
        /// What cannot be modelled.
        reason: String,
    },
    /// Replaying the trace does not reproduce the directory that the workload left.
    #[error(
        "the recorded system calls do not reproduce `{}`, so crash states would be wrong; the usual causes are a writer \
         that the workload did not start, writes to one file that race with each other, and a process killed during a write",
        .path.display()
    )]
    Diverged {
        /// The first path that differs.
        path: PathBuf,
    },
    /// The user's directory changed during the test.
    #[error(
        "{} changed during the test; its original contents are saved in {}. Both commands run in a copy, and must use \
         relative paths or $STORM_DIR",
        .changed.display(), .saved.display()
    )]
    DirectoryChanged {
        /// The first path that differs.
        changed: PathBuf,
        /// A copy of the directory as it was before the test.
        saved: PathBuf,
    },
    /// strace is missing or is not permitted to trace.
    #[error("cannot run strace (on Debian: apt-get install strace; a container must allow ptrace): {reason}")]
    Strace {
        /// The error from starting strace, or its output.
        reason: String,
    },
    /// A file operation failed.
    #[error("{}: {source}", .path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The error.
        source: io::Error,
    },
    /// The caller cancelled the test.
    #[error("interrupted")]
    Interrupted,
    /// The operating system is not Linux.
    #[error("tracing and supervising a command needs Linux; run this in a Linux container or virtual machine")]
    Platform,
}

impl Error {
    /// Whether the machine is at fault rather than the input.
    pub fn is_environment(&self) -> bool {
        matches!(self, Self::Strace { .. } | Self::Io { .. } | Self::Interrupted | Self::Platform)
    }

    /// Only Linux has strace and subreapers.
    pub(crate) fn require_linux() -> Result<(), Self> {
        if cfg!(target_os = "linux") { Ok(()) } else { Err(Self::Platform) }
    }

    /// For `map_err`: attaches a path to an I/O error.
    pub(crate) fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Io { path: path.to_path_buf(), source }
    }
}
