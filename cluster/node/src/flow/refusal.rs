//! The errors with which a replica refuses a request.
//! Admission makes most refusals, and the replica adds those of its engine.

use crate::outcome::{Cause, Error, ErrorCode};

/// The replica cannot serve the request now, and has changed nothing.
pub(crate) fn unavailable(message: impl Into<String>) -> Error {
    Error::not_applied(ErrorCode::Unavailable, message)
}

/// Stored data is unreadable, which is also logged for the operator.
pub(crate) fn corrupt(message: impl Into<String>) -> Error {
    Error::not_applied(ErrorCode::CorruptData, message)
}

/// Admission control asks to repeat a write shortly. `replica/serve.rs` does so, and the coordinator never sees this error.
pub(crate) fn deferral() -> Error {
    Error::not_applied(ErrorCode::Overloaded, "the replica's disk is stalled")
}

/// A replica that sheds a write is [`unavailable`], so the code identifies a [`deferral`].
pub(crate) fn is_deferral(error: &Error) -> bool {
    error.code == ErrorCode::Overloaded
}

pub(crate) fn of_read(error: &engine::Error) -> Error {
    match error {
        engine::Error::Corrupt { .. } | engine::Error::Disk(_) => corrupt(error.to_string()),
        _ => unavailable(error.to_string()),
    }
}

pub(crate) fn of_write(error: &engine::Error) -> Error {
    let cause = matches!(error, engine::Error::Overloaded { .. }).then_some(Cause::Saturation);
    unavailable(error.to_string()).with_cause(cause).unknown_if(error.outcome() == engine::Outcome::Unknown)
}
