//! What a caller knows about an operation that failed.
//! The engine and the cluster protocol both state it with every error.

/// Whether a failed operation may have taken effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The operation was not applied and never will be.
    NotApplied,
    /// The operation may or may not be present after the engine is reopened.
    Unknown,
}
