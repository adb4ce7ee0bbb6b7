//! Failures that HTTP and the command line share.
//! HTTP converts them to problem documents, and the command line to exit codes.

use stormglass_node::documents::DocumentError;
use stormglass_node::outcome::{self, ErrorCode};

/// A failure to reach or query a member, or invalid input. It displays without its code.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An address, a node name, an option or a file is invalid.
    #[error("{0}")]
    Invalid(String),
    /// The expected node does not respond, its reply cannot be used, or a file cannot be read.
    #[error("{0}")]
    Unavailable(String),
    /// The request was refused before anything was changed.
    #[error("{1}")]
    Refused(ErrorCode, String),
    /// A change was made, but a step that must follow it failed.
    #[error("{0}")]
    Incomplete(String),
    /// The node reported a failure.
    #[error("{}", .0.message)]
    Request(#[from] outcome::Error),
    /// A document or a patch was rejected.
    #[error(transparent)]
    Document(#[from] DocumentError),
}

impl Error {
    /// The stable error code.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Invalid(_) => ErrorCode::InvalidRequest,
            Self::Unavailable(_) | Self::Incomplete(_) => ErrorCode::Unavailable,
            Self::Refused(code, _) => *code,
            Self::Request(failure) => failure.code,
            Self::Document(DocumentError::Malformed(_)) => ErrorCode::InvalidDocument,
            Self::Document(DocumentError::Conflict(_)) => ErrorCode::ConditionFailed,
            Self::Document(DocumentError::TooLarge(_)) => ErrorCode::ValueTooLarge,
        }
    }
}
