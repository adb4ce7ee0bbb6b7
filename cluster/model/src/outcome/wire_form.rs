//! An [`Error`] between nodes: a kind, and a text that ends with the code unless the kind implies it.
//!
//! ```text
//!   keyspace `users` does not exist [keyspace_not_found]
//! ```
//!
//! Consistency reports and refused connections carry the text alone.

use crate::outcome::{Error, ErrorCode, Outcome, Said};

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
    pub fn of(code: ErrorCode) -> Self {
        match code {
            ErrorCode::Timeout => Self::Timeout,
            ErrorCode::Overloaded => Self::Overloaded,
            ErrorCode::Internal => Self::Other,
            _ => Self::Refused,
        }
    }

    pub fn to_wire(self) -> u32 {
        match self {
            Self::Other => 0,
            Self::BadRequest => 1,
            Self::Timeout => 2,
            Self::Refused => 3,
            Self::Overloaded => 4,
        }
    }

    pub fn from_wire(number: u32) -> Self {
        match number {
            1 => Self::BadRequest,
            2 => Self::Timeout,
            3 => Self::Refused,
            4 => Self::Overloaded,
            _ => Self::Other,
        }
    }

    /// The code of a failure that names none.
    pub fn general_code(self) -> ErrorCode {
        match self {
            Self::BadRequest => ErrorCode::InvalidRequest,
            Self::Timeout => ErrorCode::Timeout,
            Self::Refused => ErrorCode::Unavailable,
            Self::Overloaded => ErrorCode::Overloaded,
            Self::Other => ErrorCode::Internal,
        }
    }
}

impl Error {
    /// The message, with the code unless the kind implies it.
    pub fn to_reason(&self) -> String {
        let message = without_code(self.message.clone());
        if self.code == self.kind.general_code() { message } else { self.code.attach(&message) }
    }

    /// Reads the text of a refusal.
    pub fn of_reason(reason: &str) -> Self {
        Self::of_parts(Outcome::NotApplied, FailureKind::Refused, reason)
    }

    /// Reads the text of a failure of this kind.
    pub fn of_parts(outcome: Outcome, kind: FailureKind, reason: &str) -> Self {
        let (message, code) = ErrorCode::detach(reason);
        Self { code: code.unwrap_or(kind.general_code()), outcome, message: message.to_string(), kind, cause: None }
    }
}

impl ErrorCode {
    /// The code at the end of a reason that is available only as text, such as a replica's refusal in a consistency report.
    pub fn of_reason(reason: &str) -> Option<Self> {
        Self::detach(reason).1
    }

    /// Appends this code to a message.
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
    pub fn refusal(error: &Error) -> Self {
        Self::Refused(error.to_reason())
    }

    /// The message of a refusal, without its code.
    pub fn refusal_message(&self) -> Option<&str> {
        let Self::Refused(reason) = self else { return None };
        Some(ErrorCode::detach(reason).0)
    }
}

/// A message may end with a user's text or a replica's error. Neither may set the code of this failure.
fn without_code(reason: String) -> String {
    match ErrorCode::detach(&reason) {
        (message, Some(code)) => format!("{message} ({code})"),
        (_, None) => reason,
    }
}
