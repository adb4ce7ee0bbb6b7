//! The error codes and causes of a history's failed operations.
//! A history is independent of the database and its codes, so they are kept beside it, by operation id.

use std::collections::BTreeMap;

use cluster::outcome::{Cause, ErrorCode};

use crate::history::Outcome;

/// By operation id.
pub(super) type Errors = BTreeMap<u32, RecordedError>;

/// Why an operation did not succeed.
#[derive(Debug, Clone, Copy)]
pub(super) struct RecordedError {
    pub(super) code: ErrorCode,
    pub(super) cause: Option<Cause>,
}

impl RecordedError {
    /// `last` is the error of the operation's last failed request. If none has failed, the workload may have given a code itself.
    pub(super) fn of(outcome: &Outcome, last: Option<(ErrorCode, Option<Cause>)>) -> Option<Self> {
        let (Outcome::Fail { reason } | Outcome::Unknown { reason }) = outcome else { return None };
        let (code, cause) = last.or_else(|| Some((ErrorCode::of_reason(reason)?, None)))?;
        Some(Self { code, cause })
    }
}
