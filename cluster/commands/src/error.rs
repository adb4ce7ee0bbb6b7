//! Command failures: a stable error code, an exit code and a message.
//! Every library error is converted here. `cluster/docs/errors.md` documents the codes.

use std::io;
use std::process::ExitCode;

use serde_json::{Value, json};
use stormglass_node::documents::DocumentError;
use stormglass_node::limits::LimitError;
use stormglass_node::node::StartError;
use stormglass_node::outcome::{self, ErrorCode};

use crate::output::{is_unread, print, say, write_error};

const NEGATIVE: u8 = 1;
const INVALID: u8 = 2;
const UNAVAILABLE: u8 = 3;
const UNKNOWN: u8 = 4;

/// The exit code of an operation that was not applied.
fn exit_code_of(code: ErrorCode) -> u8 {
    match code {
        ErrorCode::ConditionFailed | ErrorCode::TransactionCancelled | ErrorCode::UniqueViolation => NEGATIVE,
        code if code.is_caller_error() => INVALID,
        _ => UNAVAILABLE,
    }
}

/// A command failure.
#[derive(Debug)]
pub(crate) struct Failed {
    code: ErrorCode,
    exit_code: u8,
    message: String,
}

impl Failed {
    /// A failure with the exit code that belongs to `code`.
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, exit_code: exit_code_of(code), message: message.into() }
    }

    /// The negative result of a lookup or a verification, which has exit code 1 whatever its cause.
    pub(crate) fn negative(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { exit_code: NEGATIVE, ..Self::new(code, message) }
    }

    /// A condition or a check failed.
    pub(crate) fn check(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::ConditionFailed, message)
    }

    /// Invalid input or usage.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::InvalidRequest, message)
    }

    /// A node, a disk or the operating system failed.
    pub(crate) fn environment(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::Unavailable, message)
    }

    /// The same failure with another message.
    pub(crate) fn reworded(self, reword: impl FnOnce(&str) -> String) -> Self {
        Self { message: reword(&self.message), ..self }
    }

    /// The message, without the code.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// The stable error code.
    pub(crate) fn code(&self) -> ErrorCode {
        self.code
    }

    pub(crate) fn exit_code(&self) -> ExitCode {
        ExitCode::from(self.exit_code)
    }

    /// Whether this is an environment failure, such as an unreachable node.
    pub(crate) fn is_of_environment(&self) -> bool {
        self.exit_code == UNAVAILABLE
    }

    pub(crate) fn is_not_applied(&self) -> bool {
        self.exit_code != UNKNOWN
    }

    fn to_json(&self) -> Value {
        json!({ "error": self.message, "code": self.code.as_str(), "exit_code": self.exit_code })
    }

    /// Prints the failure and returns the exit code.
    pub(crate) fn report(self, json: bool) -> ExitCode {
        if json && !is_unread() {
            print(&self.to_json().to_string());
        } else {
            say(&format!("stormglass: {}", self.message));
        }
        self.exit_code()
    }
}

/// Converts the failure of a read. The message does not say whether it was applied, because a read changes nothing.
pub(crate) fn not_read(failure: outcome::Error) -> Failed {
    let message = format!("not read: {}", failure.message);
    Failed { message, ..Failed::from(failure) }
}

/// Like [`not_read`], for the errors of queries that may involve several members.
pub(crate) fn query_failed(error: stormglass_server::Error) -> Failed {
    match error {
        stormglass_server::Error::Request(failure) => not_read(failure),
        other => other.into(),
    }
}

impl From<outcome::Error> for Failed {
    fn from(failure: outcome::Error) -> Self {
        let failed = Self::new(failure.code, failure.to_string());
        if failure.is_unknown() { Self { exit_code: UNKNOWN, ..failed } } else { failed }
    }
}

impl From<LimitError> for Failed {
    fn from(error: LimitError) -> Self {
        let failure = outcome::Error::from(error);
        Self::new(failure.code, failure.message)
    }
}

impl From<DocumentError> for Failed {
    fn from(error: DocumentError) -> Self {
        stormglass_server::Error::from(error).into()
    }
}

impl From<engine::Error> for Failed {
    fn from(error: engine::Error) -> Self {
        use engine::Error;
        use engine::world::DiskErrorKind;
        let code = match &error {
            Error::Disk(disk) => match disk.kind {
                DiskErrorKind::NotFound => ErrorCode::NotFound,
                DiskErrorKind::AlreadyExists => ErrorCode::AlreadyExists,
                DiskErrorKind::NotADirectory | DiskErrorKind::IsADirectory => ErrorCode::InvalidRequest,
                _ => ErrorCode::Unavailable,
            },
            Error::Missing { .. } => ErrorCode::NotFound,
            Error::ValueTooLong { .. } | Error::BatchTooLarge { .. } => ErrorCode::ValueTooLarge,
            Error::NewerFormat { .. } => ErrorCode::UnsupportedOperation,
            Error::NotOurs { .. }
            | Error::NotThis { .. }
            | Error::BadOptions { .. }
            | Error::EmptyKey
            | Error::KeyTooLong { .. }
            | Error::NotALog { .. } => ErrorCode::InvalidRequest,
            Error::Corrupt { .. } | Error::MarkerDamaged { .. } => ErrorCode::CorruptData,
            Error::Overloaded { .. } => ErrorCode::Overloaded,
            _ => ErrorCode::Unavailable,
        };
        let advice = match &error {
            Error::Disk(disk) if disk.kind == DiskErrorKind::PermissionDenied && disk.operation == "lock" => {
                "; this command writes to the directory: make it writable, or work on a copy"
            }
            _ => "",
        };
        let failed = Self::new(code, format!("{error}{advice}"));
        let is_unknown = !code.is_caller_error() && error.outcome() == engine::Outcome::Unknown;
        if is_unknown { Self { exit_code: UNKNOWN, ..failed } } else { failed }
    }
}

/// Converts an engine error for a command that verifies data: corruption is a negative result.
pub(crate) fn checked(error: engine::Error) -> Failed {
    match Failed::from(error) {
        Failed { code: code @ ErrorCode::CorruptData, message, .. } => Failed::negative(code, message),
        other => other,
    }
}

impl From<stormglass_server::Error> for Failed {
    fn from(error: stormglass_server::Error) -> Self {
        match error {
            stormglass_server::Error::Request(failure) => failure.into(),
            other => Self::new(other.code(), other.to_string()),
        }
    }
}

impl From<stormglass_server::archive::Error> for Failed {
    fn from(error: stormglass_server::archive::Error) -> Self {
        match error {
            stormglass_server::archive::Error::Folder(error) => checked(error),
            stormglass_server::archive::Error::Damaged { .. } => {
                Self::negative(ErrorCode::CorruptData, error.to_string())
            }
            _ => Self::environment(error.to_string()),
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
            Err(Failed::environment(format!("the command completed, but writing to standard output failed: {error}")))
        }
        _ => Ok(code),
    }
}

#[cfg(test)]
mod tests {
    use stormglass_node::outcome::Outcome;

    use super::*;

    #[test]
    fn the_manual_lists_every_code_with_its_exit_code() {
        for code in ErrorCode::ALL {
            let row =
                include_str!("../../docs/errors.md").lines().find(|line| line.starts_with(&format!("| `{code}` |")));
            let cells: Vec<&str> = row.unwrap_or_else(|| panic!("{code} is not in errors.md")).split(" | ").collect();
            assert_eq!(cells[2], exit_code_of(*code).to_string(), "{code}");
        }
    }

    #[test]
    fn json_has_the_code_in_its_own_field_and_an_unknown_outcome_decides_the_exit_code() {
        let failure = outcome::Error::not_applied(ErrorCode::KeyspaceNotFound, "why");
        let expected = |error: &str, exit_code: u8| json!({ "error": error, "code": "keyspace_not_found", "exit_code": exit_code });
        assert_eq!(Failed::from(failure.clone()).to_json(), expected("not applied: why", 2));
        assert_eq!(not_read(failure.clone()).to_json(), expected("not read: why", 2));
        assert_eq!(
            Failed::from(failure.with_outcome(Outcome::Unknown)).to_json(),
            expected("unknown whether applied: why", 4)
        );
    }
}
