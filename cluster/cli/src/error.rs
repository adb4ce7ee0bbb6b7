//! Command failures and their exit codes.
//! Every library error is converted here.

use std::io;
use std::process::ExitCode;

use serde_json::json;
use stormglass_node::coordinator::{Failure, FailureKind};
use stormglass_node::node::StartError;

use crate::output::{is_unread, print, say, write_error};

/// A command failure, with its exit code.
#[derive(Debug)]
pub(crate) struct Failed {
    code: u8,
    message: String,
}

impl Failed {
    /// 1: a check failed, or nothing was found.
    pub(crate) fn check(message: impl Into<String>) -> Self {
        Self { code: 1, message: message.into() }
    }

    /// 2: bad input or usage.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self { code: 2, message: message.into() }
    }

    /// 3: the environment failed.
    pub(crate) fn environment(message: impl Into<String>) -> Self {
        Self { code: 3, message: message.into() }
    }

    /// What went wrong.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// Its exit code.
    pub(crate) fn code(&self) -> ExitCode {
        ExitCode::from(self.code)
    }

    /// Whether this is an environment failure, such as an unreachable node.
    pub(crate) fn is_of_environment(&self) -> bool {
        self.code == 3
    }

    /// Prints the message and gives the exit code.
    pub(crate) fn report(self, json: bool) -> ExitCode {
        if json && !is_unread() {
            print(&json!({ "error": self.message, "exit_code": self.code }).to_string());
        } else {
            say(&format!("stormglass: {}", self.message));
        }
        ExitCode::from(self.code)
    }
}

/// Converts the failure of a read. The message does not say whether it was applied, because a read changes nothing.
pub(crate) fn not_read(failure: Failure) -> Failed {
    let message = format!("not read: {}", failure.reason);
    Failed { message, ..Failed::from(failure) }
}

impl From<Failure> for Failed {
    fn from(failure: Failure) -> Self {
        let code = match failure.kind {
            _ if failure.unknown => 4,
            FailureKind::BadRequest => 2,
            _ => 3,
        };
        Self { code, message: failure.to_string() }
    }
}

impl From<engine::Error> for Failed {
    fn from(error: engine::Error) -> Self {
        use engine::Error;
        let code = match &error {
            Error::Disk(disk) if is_a_wrong_path(disk.kind) => 2,
            Error::NotOurs { .. }
            | Error::NotThis { .. }
            | Error::BadOptions { .. }
            | Error::EmptyKey
            | Error::KeyTooLong { .. }
            | Error::ValueTooLong { .. }
            | Error::BatchTooLarge { .. }
            | Error::Missing { .. }
            | Error::NotALog { .. }
            | Error::NewerFormat { .. } => 2,
            _ if error.outcome() == engine::Outcome::Unknown => 4,
            _ => 3,
        };
        Self { code, message: error.to_string() }
    }
}

/// Whether the error means that the user gave a wrong path.
fn is_a_wrong_path(kind: engine::world::DiskErrorKind) -> bool {
    use engine::world::DiskErrorKind::{AlreadyExists, IsADirectory, NotADirectory, NotFound};
    matches!(kind, NotFound | NotADirectory | IsADirectory | AlreadyExists)
}

/// Converts an engine error for a command that verifies data: corruption counts as a failed check.
pub(crate) fn checked(error: engine::Error) -> Failed {
    match error {
        engine::Error::Corrupt { .. } | engine::Error::MarkerDamaged { .. } => Failed::check(error.to_string()),
        other => other.into(),
    }
}

impl From<stormglass_server::Error> for Failed {
    fn from(error: stormglass_server::Error) -> Self {
        match error {
            stormglass_server::Error::Invalid(reason) => Self::usage(reason),
            stormglass_server::Error::Request(failure) => failure.into(),
            other => Self::environment(other.to_string()),
        }
    }
}

impl From<StartError> for Failed {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Engine(error) => error.into(),
            other => Self::usage(other.to_string()),
        }
    }
}

/// The final exit code of a completed command: 3 if its output was lost.
pub(crate) fn conclude(code: ExitCode) -> Result<ExitCode, Failed> {
    match write_error() {
        Some(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failed::environment(format!("done, but standard output did not take all of the answer: {error}")))
        }
        _ => Ok(code),
    }
}
