//! The error of a request: its cause as a stable code, whether it may have been applied, and a message.
//! A write that times out after it was sent has an unknown outcome, which is never reported as not applied.

use std::fmt;

use super::{Cause, ErrorCode, Outcome};
use crate::limits::LimitError;
use crate::outcome::FailureKind;

/// A request that did not succeed.
///
/// Branch on [`Error::code`] and [`Error::outcome`]; messages may be reworded.
///
/// ```
/// use stormglass_model::outcome::{Error, ErrorCode, Outcome};
///
/// fn may_retry(error: &Error, is_idempotent: bool) -> bool {
///     !error.code.is_caller_error() && (is_idempotent || error.outcome == Outcome::NotApplied)
/// }
///
/// assert!(may_retry(&Error::not_applied(ErrorCode::Overloaded, "too many requests"), false));
/// assert!(!may_retry(&Error::unknown(ErrorCode::Timeout, "timed out"), false));
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Error {
    /// The cause.
    pub code: ErrorCode,
    /// Whether the request may have been applied, or may still be.
    pub outcome: Outcome,
    /// A description and a remedy, for people.
    pub message: String,
    /// Whether the request was invalid, was refused, or timed out. One code can have several kinds.
    pub kind: FailureKind,
    /// What lies behind a general code, if the node has said so.
    pub cause: Option<Cause>,
}

impl Error {
    /// The request was not applied, and never will be.
    pub fn not_applied(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, outcome: Outcome::NotApplied, message: message.into(), kind: FailureKind::of(code), cause: None }
    }

    /// The request may have been applied, or may still be.
    pub fn unknown(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { outcome: Outcome::Unknown, ..Self::not_applied(code, message) }
    }

    /// The request was rejected before it started, because of what it asks for.
    pub fn invalid(code: ErrorCode, message: impl ToString) -> Self {
        Self { kind: FailureKind::BadRequest, ..Self::not_applied(code, message.to_string()) }
    }

    /// The request is malformed, or an argument is out of range.
    pub fn invalid_request(message: impl ToString) -> Self {
        Self::invalid(ErrorCode::InvalidRequest, message)
    }

    /// Whether the request may have been applied, or may still be.
    pub fn is_unknown(&self) -> bool {
        self.outcome == Outcome::Unknown
    }

    /// The same error with another code.
    pub fn with_code(self, code: ErrorCode) -> Self {
        Self { code, ..self }
    }

    /// The same error with another cause.
    pub fn with_cause(self, cause: impl Into<Option<Cause>>) -> Self {
        Self { cause: cause.into(), ..self }
    }

    /// The same error with another outcome.
    pub fn with_outcome(self, outcome: Outcome) -> Self {
        Self { outcome, ..self }
    }

    /// The same error with another message.
    pub fn with_message(self, message: String) -> Self {
        Self { message, ..self }
    }

    /// Makes the outcome unknown if an earlier step may have applied the request.
    pub fn unknown_if(self, may_have_applied: bool) -> Self {
        if may_have_applied { Self { outcome: Outcome::Unknown, ..self } } else { self }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = if self.is_unknown() { "unknown whether applied" } else { "not applied" };
        write!(formatter, "{outcome}: {}", self.message)
    }
}

impl std::error::Error for Error {}

impl From<LimitError> for Error {
    fn from(error: LimitError) -> Self {
        match error {
            LimitError::ValueTooLong(_) => Self::invalid(ErrorCode::ValueTooLarge, error),
            LimitError::EmptyKey | LimitError::KeyTooLong(_) => Self::invalid_request(error),
        }
    }
}
