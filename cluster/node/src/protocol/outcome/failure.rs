//! Request failures. Clients must distinguish operations that were definitely not applied from those with an unknown outcome. A write
//! that times out after it was sent has an unknown outcome.

use super::ErrorCode;
use crate::limits::LimitError;
use crate::wire;

/// Why an operation did not succeed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// The request is invalid: for example an empty key, an impossible consistency level or an oversized value.
    BadRequest,
    /// Too few replicas responded in time.
    Timeout,
    /// Replicas rejected the request.
    Refused,
    /// The node is overloaded and did not start the request.
    Overloaded,
    /// A kind that this build does not know.
    Other,
}

/// An operation that did not succeed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {reason}", if *.unknown { "unknown whether applied" } else { "not applied" })]
pub struct Failure {
    /// True if the operation may have been applied or may still be. False if it was not and never will be.
    pub unknown: bool,
    /// The category of the failure.
    pub kind: FailureKind,
    /// A human-readable description and remedy. It may end with the [code](Failure::code) in square brackets.
    pub reason: String,
}

impl Failure {
    /// A failure of an operation that was not applied and never will be.
    pub fn not_applied(kind: FailureKind, reason: impl Into<String>) -> Self {
        Self { unknown: false, kind, reason: without_code(reason.into()) }
    }

    /// A failure of an operation that may have been applied or may still be.
    pub fn unknown(kind: FailureKind, reason: impl Into<String>) -> Self {
        Self { unknown: true, kind, reason: without_code(reason.into()) }
    }

    /// An invalid request.
    pub fn bad_request(reason: impl ToString) -> Self {
        Self::not_applied(FailureKind::BadRequest, reason.to_string())
    }

    /// This failure with a code that is more specific than its kind.
    #[must_use]
    pub fn with_code(self, code: ErrorCode) -> Self {
        Self { reason: code.attach(self.message()), ..self }
    }

    /// The stable code for programs to branch on. A node of an older version reports only the kind, which selects a general code.
    pub fn code(&self) -> ErrorCode {
        ErrorCode::detach(&self.reason).1.unwrap_or(match self.kind {
            FailureKind::BadRequest => ErrorCode::InvalidRequest,
            FailureKind::Timeout => ErrorCode::Timeout,
            FailureKind::Refused => ErrorCode::Unavailable,
            FailureKind::Overloaded => ErrorCode::Overloaded,
            FailureKind::Other => ErrorCode::Internal,
        })
    }

    /// The reason without its code.
    pub fn message(&self) -> &str {
        ErrorCode::detach(&self.reason).0
    }

    /// Converts to the wire format.
    pub fn to_wire(&self) -> wire::Failure {
        let kind = match self.kind {
            FailureKind::Other => 0,
            FailureKind::BadRequest => 1,
            FailureKind::Timeout => 2,
            FailureKind::Refused => 3,
            FailureKind::Overloaded => 4,
        };
        wire::Failure { certainly_not_applied: !self.unknown, kind, reason: self.reason.clone() }
    }

    /// Converts from the wire format.
    pub fn from_wire(failure: wire::Failure) -> Self {
        let kind = match failure.kind {
            1 => FailureKind::BadRequest,
            2 => FailureKind::Timeout,
            3 => FailureKind::Refused,
            4 => FailureKind::Overloaded,
            _ => FailureKind::Other,
        };
        Self { unknown: !failure.certainly_not_applied, kind, reason: failure.reason }
    }
}

impl From<LimitError> for Failure {
    fn from(error: LimitError) -> Self {
        match error {
            LimitError::ValueTooLong(_) => Self::bad_request(error).with_code(ErrorCode::ValueTooLarge),
            LimitError::EmptyKey | LimitError::KeyTooLong(_) => Self::bad_request(error),
        }
    }
}

/// A message may end with a user's text or a replica's error. Neither may set the code of this failure.
fn without_code(reason: String) -> String {
    match ErrorCode::detach(&reason) {
        (message, Some(code)) => format!("{message} ({code})"),
        (_, None) => reason,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_survives_the_wire_and_leaves_kind_and_message_unchanged() {
        for code in ErrorCode::ALL {
            let sent = Failure::not_applied(FailureKind::Refused, "why").with_code(ErrorCode::Timeout).with_code(*code);
            let received = Failure::from_wire(sent.to_wire());
            assert_eq!((received.code(), received.kind, received.message()), (*code, FailureKind::Refused, "why"));
        }
    }

    #[test]
    fn text_in_a_message_cannot_set_the_code() {
        assert_eq!(Failure::bad_request("unknown table x [overloaded]").code(), ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_missing_or_unknown_code_falls_back_to_the_kind() {
        for reason in ["why", "why [added_later]"] {
            let failure = Failure { unknown: true, kind: FailureKind::Timeout, reason: reason.to_string() };
            assert_eq!((failure.code(), failure.message()), (ErrorCode::Timeout, reason));
        }
    }
}
