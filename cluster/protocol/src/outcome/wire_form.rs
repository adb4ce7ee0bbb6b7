//! An [`Error`] between nodes: a kind, and a text that ends with the code unless the kind implies it.
//!
//! ```text
//!   keyspace `users` does not exist [keyspace_not_found]
//! ```
//!
//! Consistency reports and refused connections carry the text alone.

use crate::outcome::{Error, ErrorCode, Outcome, Said};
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

    /// Converts to the wire format.
    pub(crate) fn to_wire(&self) -> wire::EncodedRefusal {
        wire::EncodedRefusal {
            certainly_not_applied: !self.is_unknown(),
            kind: self.kind.to_wire(),
            reason: self.to_reason(),
        }
    }

    /// Converts from the wire format.
    pub(crate) fn from_wire(failure: wire::EncodedRefusal) -> Self {
        let outcome = if failure.certainly_not_applied { Outcome::NotApplied } else { Outcome::Unknown };
        Self::of_parts(outcome, FailureKind::from_wire(failure.kind), &failure.reason)
    }

    fn of_parts(outcome: Outcome, kind: FailureKind, reason: &str) -> Self {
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
    fn every_error_survives_the_wire() {
        for code in ErrorCode::ALL {
            let recoded = Error::not_applied(ErrorCode::Unavailable, "why").with_code(*code);
            for error in
                [Error::not_applied(*code, "why"), Error::unknown(*code, "why"), Error::invalid(*code, "why"), recoded]
            {
                assert_eq!(Error::from_wire(error.to_wire()), error);
            }
        }
        let sent = Error::not_applied(ErrorCode::KeyspaceNotFound, "gone").to_wire();
        assert_eq!((sent.kind, sent.reason.as_str()), (FailureKind::Refused.to_wire(), "gone [keyspace_not_found]"));
    }

    #[test]
    fn text_in_a_message_cannot_set_the_code() {
        let error = Error::invalid_request("unknown table x [overloaded]");
        assert_eq!(Error::from_wire(error.to_wire()).code, ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_missing_or_unknown_code_falls_back_to_the_kind() {
        for reason in ["why", "why [added_later]"] {
            let kind = FailureKind::Timeout.to_wire();
            let error = Error::from_wire(wire::EncodedRefusal {
                certainly_not_applied: false,
                kind,
                reason: reason.to_string(),
            });
            assert_eq!((error.code, error.message.as_str()), (ErrorCode::Timeout, reason));
        }
    }
}
