//! Failures to reach or query a member.
//! HTTP converts them to problem documents, and the command line to exit codes.

use stormglass_node::outcome::Failure;

/// A failure to reach or query a member.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The address or node name is invalid.
    #[error("{0}")]
    Invalid(String),
    /// The expected node does not respond, or its reply cannot be used.
    #[error("{0}")]
    Unavailable(String),
    /// The node reported a failure.
    #[error(transparent)]
    Request(#[from] Failure),
}
