//! The error of this program.
//! Any failure ends the comparison, so only its message matters.

pub(crate) type Failed = Box<dyn std::error::Error + Send + Sync>;
