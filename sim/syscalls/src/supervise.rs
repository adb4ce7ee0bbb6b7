//! Lends the supervision of a user's commands to other parts of `storm`.
//! Not a stable API.

use std::fs::File;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

pub use crate::describe::printable;
use crate::error::Error;
use crate::process::{self, Bounds, Outcome};

const LOG_BYTES_MAX: usize = 1 << 30;

/// Runs the program and arguments of `program` so that [`run`] can end all of its processes.
pub fn command(program: &Command) -> Command {
    crate::descendants::supervised(program)
}

/// Runs what [`command`] has made. Returns how it failed, if it did, and the end of its output if that is captured.
///
/// # Errors
///
/// It cannot be started or killed, or `cancel` was set.
pub fn run(
    command: &mut Command,
    captures: bool,
    time: Duration,
    cancel: &AtomicBool,
) -> Result<(Option<String>, String), Error> {
    run_logged(command, captures, time, cancel).map(|(failure, tail, _)| (failure, tail))
}

/// Like [`run`], and also returns a file with all the captured output.
///
/// # Errors
///
/// Those of [`run`].
pub fn run_logged(
    command: &mut Command,
    captures: bool,
    time: Duration,
    cancel: &AtomicBool,
) -> Result<(Option<String>, String, File), Error> {
    Error::require_linux()?;
    let failed = Error::io(Path::new("a temporary file"));
    let log = tempfile::NamedTempFile::new().map_err(&failed)?;
    if captures {
        command.stdout(log.as_file().try_clone().map_err(&failed)?).stderr(log.as_file().try_clone().map_err(&failed)?);
    }
    let failure = match process::run(command, &Bounds { time, files: &[(log.path(), LOG_BYTES_MAX)], cancel })? {
        Outcome::PASSED => None,
        Outcome::Exited(127) => Some("was not found (status 127)".to_string()),
        outcome => Some(outcome.to_string()),
    };
    Ok((failure, process::tail(log.path()), log.into_file()))
}
