//! The released error types. They cannot gain a field, so the code of an [`Error`] is a suffix of their text.
//!
//! ```text
//!   keyspace `users` does not exist [keyspace_not_found]
//! ```
//!
//! Older nodes forward the suffix unchanged. Text without one has the general code of its [`FailureKind`].

use stormglass_model::limits::LimitError;

use crate::outcome::{ConsistencyReport, Error, ErrorCode, Outcome, Reported, Said};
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

impl FailureKind {
    /// The kind of an error that is not about the request itself.
    #[doc(hidden)]
    pub fn of(code: ErrorCode) -> Self {
        match code {
            ErrorCode::Timeout => Self::Timeout,
            ErrorCode::Overloaded => Self::Overloaded,
            ErrorCode::Internal => Self::Other,
            _ => Self::Refused,
        }
    }

    #[doc(hidden)]
    pub fn to_wire(self) -> u32 {
        match self {
            Self::Other => 0,
            Self::BadRequest => 1,
            Self::Timeout => 2,
            Self::Refused => 3,
            Self::Overloaded => 4,
        }
    }

    #[doc(hidden)]
    pub fn from_wire(number: u32) -> Self {
        match number {
            1 => Self::BadRequest,
            2 => Self::Timeout,
            3 => Self::Refused,
            4 => Self::Overloaded,
            _ => Self::Other,
        }
    }

    pub(crate) fn general_code(self) -> ErrorCode {
        match self {
            Self::BadRequest => ErrorCode::InvalidRequest,
            Self::Timeout => ErrorCode::Timeout,
            Self::Refused => ErrorCode::Unavailable,
            Self::Overloaded => ErrorCode::Overloaded,
            Self::Other => ErrorCode::Internal,
        }
    }
}

/// An operation that did not succeed. It converts to [`Error`] and back.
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
        ErrorCode::detach(&self.reason).1.unwrap_or(self.kind.general_code())
    }

    /// The reason without its code.
    pub fn message(&self) -> &str {
        ErrorCode::detach(&self.reason).0
    }

    /// Converts to the wire format.
    pub fn to_wire(&self) -> wire::Failure {
        let kind = self.kind.to_wire();
        wire::Failure { certainly_not_applied: !self.unknown, kind, reason: self.reason.clone() }
    }

    /// Converts from the wire format.
    pub fn from_wire(failure: wire::Failure) -> Self {
        let kind = FailureKind::from_wire(failure.kind);
        Self { unknown: !failure.certainly_not_applied, kind, reason: failure.reason }
    }
}

impl From<LimitError> for Failure {
    fn from(error: LimitError) -> Self {
        Error::from(error).into()
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self { unknown: error.is_unknown(), kind: error.kind, reason: error.to_reason() }
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        let outcome = if failure.unknown { Outcome::Unknown } else { Outcome::NotApplied };
        Self { code: failure.code(), outcome, message: failure.message().to_string(), kind: failure.kind, cause: None }
    }
}

impl Error {
    /// The message, with the code unless the kind implies it.
    #[doc(hidden)]
    pub fn to_reason(&self) -> String {
        let message = without_code(self.message.clone());
        if self.code == self.kind.general_code() { message } else { self.code.attach(&message) }
    }

    /// Reads the text of a refusal.
    #[doc(hidden)]
    pub fn of_reason(reason: &str) -> Self {
        Failure { unknown: false, kind: FailureKind::Refused, reason: reason.to_string() }.into()
    }

    #[doc(hidden)]
    pub fn to_wire(&self) -> wire::Failure {
        Failure::from(self.clone()).to_wire()
    }

    #[doc(hidden)]
    pub fn from_wire(failure: wire::Failure) -> Self {
        Failure::from_wire(failure).into()
    }
}

impl ErrorCode {
    /// The code at the end of a reason that is available only as text, such as a replica's refusal in a consistency report.
    pub fn of_reason(reason: &str) -> Option<Self> {
        Self::detach(reason).1
    }

    /// Appends this code to a message.
    #[doc(hidden)]
    pub fn attach(self, message: &str) -> String {
        format!("{message} [{self}]")
    }

    /// Splits a reason into its message and the attached code, if this build knows it.
    fn detach(reason: &str) -> (&str, Option<Self>) {
        let attached = reason
            .strip_suffix(']')
            .and_then(|rest| rest.rsplit_once(" ["))
            .and_then(|(message, name)| Some((message, Self::named(name)?)));
        attached.map_or((reason, None), |(message, code)| (message, Some(code)))
    }
}

impl Said {
    /// A replica's refusal, for a consistency report.
    #[doc(hidden)]
    pub fn refusal(error: &Error) -> Self {
        Self::Refused(error.to_reason())
    }

    /// The message of a refusal, without its code.
    #[doc(hidden)]
    pub fn refusal_message(&self) -> Option<&str> {
        let Self::Refused(reason) = self else { return None };
        Some(ErrorCode::detach(reason).0)
    }
}

/// The outcome of an operation on one key.
#[derive(Debug, Clone)]
pub struct Completed<T> {
    /// The result.
    pub result: Result<T, Failure>,
    /// The replicas contacted and their responses; `None` if none was contacted.
    pub report: Option<ConsistencyReport>,
}

impl<T> Completed<T> {
    #[doc(hidden)]
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Completed<U> {
        Completed { result: self.result.map(convert), report: self.report }
    }

    #[doc(hidden)]
    pub fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, Failure>) -> Completed<U> {
        Completed { result: self.result.and_then(convert), report: self.report }
    }
}

impl<T> From<Reported<T>> for Completed<T> {
    fn from(Reported { result, report }: Reported<T>) -> Self {
        Self { result: result.map_err(Failure::from), report }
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
    fn every_error_survives_its_released_form() {
        for code in ErrorCode::ALL {
            for error in [Error::not_applied(*code, "why"), Error::unknown(*code, "why"), Error::invalid(*code, "why")]
            {
                assert_eq!(Error::from_wire(error.to_wire()), error);
            }
        }
        let released = Failure::from(Error::not_applied(ErrorCode::KeyspaceNotFound, "gone"));
        assert_eq!((released.kind, released.reason.as_str()), (FailureKind::Refused, "gone [keyspace_not_found]"));
    }

    #[test]
    fn text_in_a_message_cannot_set_the_code() {
        assert_eq!(Failure::bad_request("unknown table x [overloaded]").code(), ErrorCode::InvalidRequest);
        let error = Error::invalid_request("unknown table x [overloaded]");
        assert_eq!(Error::from_wire(error.to_wire()).code, ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_missing_or_unknown_code_falls_back_to_the_kind() {
        for reason in ["why", "why [added_later]"] {
            let failure = Failure { unknown: true, kind: FailureKind::Timeout, reason: reason.to_string() };
            assert_eq!((failure.code(), failure.message()), (ErrorCode::Timeout, reason));
        }
    }
}
