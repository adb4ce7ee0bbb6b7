//! Why a replica refuses a request.
//! Admission makes most refusals, and the replica adds those of its engine.

use crate::outcome::{Cause, ErrorCode};

/// Why a replica rejected a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// Whether the row may have been stored anyway.
    pub(crate) may_have_applied: bool,
    /// Whether stored data is unreadable, which is also logged for the operator.
    pub(crate) is_damage: bool,
    /// Whether admission control asks to repeat the request shortly. `serve.rs` does so, and the coordinator never sees this refusal.
    pub(crate) is_deferral: bool,
    /// Set if the request itself is at fault.
    pub(crate) code: Option<ErrorCode>,
    /// Set if the replica works, and refuses because of other requests.
    pub(crate) cause: Option<Cause>,
    /// A human-readable description.
    pub(crate) reason: String,
}

impl Refusal {
    pub(crate) fn definite(reason: impl Into<String>) -> Self {
        Self {
            may_have_applied: false,
            is_damage: false,
            is_deferral: false,
            code: None,
            cause: None,
            reason: reason.into(),
        }
    }

    pub(crate) fn invalid(code: ErrorCode, reason: impl Into<String>) -> Self {
        Self { code: Some(code), ..Self::definite(reason) }
    }

    pub(crate) fn with_cause(self, cause: Cause) -> Self {
        Self { cause: Some(cause), ..self }
    }

    pub(crate) fn of_read(error: &engine::Error) -> Self {
        let is_damage = matches!(error, engine::Error::Corrupt { .. } | engine::Error::Disk(_));
        Self { is_damage, ..Self::definite(error.to_string()) }
    }

    pub(crate) fn of_write(error: &engine::Error) -> Self {
        let may_have_applied = error.outcome() == engine::Outcome::Unknown;
        let cause = matches!(error, engine::Error::Overloaded { .. }).then_some(Cause::Saturation);
        Self { may_have_applied, cause, ..Self::definite(error.to_string()) }
    }
}
