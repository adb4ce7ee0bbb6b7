//! Request failures. Clients must distinguish operations that were definitely not applied from those with an unknown outcome. A write
//! that times out after it was sent has an unknown outcome.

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
    /// A human-readable description and remedy.
    pub reason: String,
}

impl Failure {
    /// A failure of an operation that was not applied and never will be.
    pub fn not_applied(kind: FailureKind, reason: impl Into<String>) -> Self {
        Self { unknown: false, kind, reason: reason.into() }
    }

    /// A failure of an operation that may have been applied or may still be.
    pub fn unknown(kind: FailureKind, reason: impl Into<String>) -> Self {
        Self { unknown: true, kind, reason: reason.into() }
    }

    /// An invalid request.
    pub fn bad_request(reason: impl ToString) -> Self {
        Self::not_applied(FailureKind::BadRequest, reason.to_string())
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
