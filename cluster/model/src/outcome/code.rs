//! Stable error codes. Programs branch on the code, so that messages can be reworded.
//! A new code is a variant here, with its entries in `ALL` and `as_str`.

use std::fmt;

/// The cause of a failure. The name of a code never changes; later versions may add codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorCode {
    /// The request is malformed, or an argument is out of range.
    InvalidRequest,
    /// The consistency level is unknown or exceeds the replication factor.
    InvalidConsistencyLevel,
    /// The value is not a valid JSON document.
    InvalidDocument,
    /// The document does not match the keyspace's schema.
    SchemaViolation,
    /// The keyspace does not accept the stated schema version, or the document cannot be converted to it.
    SchemaVersionMismatch,
    /// During a migration, the write could be meant for either schema version.
    AmbiguousSchemaVersion,
    /// The value exceeds the size limit.
    ValueTooLarge,
    /// A row has too many cells for one page of a reverse read.
    RowTooLarge,
    /// The keyspace's data model or conflict mode does not support the operation.
    UnsupportedOperation,
    /// The credential is missing, unknown, expired or revoked.
    Unauthenticated,
    /// The principal lacks a grant that the request needs.
    PermissionDenied,
    /// The keyspace does not exist or was dropped.
    KeyspaceNotFound,
    /// The keyspace has no such index.
    IndexNotFound,
    /// The key has no value, or the named node or other object does not exist.
    NotFound,
    /// A keyspace, index or member with that name or address exists.
    AlreadyExists,
    /// The condition of a conditional change does not hold.
    ConditionFailed,
    /// Another document has the same value in a unique index.
    UniqueViolation,
    /// One or more items of a transaction failed. Each has a code of its own.
    TransactionCancelled,
    /// The idempotency key was recently used for a different request.
    IdempotencyKeyReused,
    /// The change feed no longer has all changes after the cursor.
    CursorExpired,
    /// The command is not allowed until the operator changes something else, such as draining a node before removing it.
    InvalidState,
    /// Concurrent changes prevented the operation. A retry may succeed.
    Conflict,
    /// The operation needs a newer version on this or another node.
    UpgradeRequired,
    /// The node is not a member of a cluster yet.
    NoCluster,
    /// Too few replicas, or no metadata leader, could serve the request.
    Unavailable,
    /// The coordinator's clock disagrees with those of the other nodes.
    ClockSkew,
    /// The node rejected the request before starting it, to shed load.
    Overloaded,
    /// The timeout expired.
    Timeout,
    /// Stored data failed its checksum or cannot be decoded.
    CorruptData,
    /// A bug, or a reply that this build cannot interpret.
    Internal,
}

impl ErrorCode {
    /// Every code of this build.
    pub const ALL: &[Self] = &[
        Self::InvalidRequest,
        Self::InvalidConsistencyLevel,
        Self::InvalidDocument,
        Self::SchemaViolation,
        Self::SchemaVersionMismatch,
        Self::AmbiguousSchemaVersion,
        Self::ValueTooLarge,
        Self::RowTooLarge,
        Self::UnsupportedOperation,
        Self::Unauthenticated,
        Self::PermissionDenied,
        Self::KeyspaceNotFound,
        Self::IndexNotFound,
        Self::NotFound,
        Self::AlreadyExists,
        Self::ConditionFailed,
        Self::UniqueViolation,
        Self::TransactionCancelled,
        Self::IdempotencyKeyReused,
        Self::CursorExpired,
        Self::InvalidState,
        Self::Conflict,
        Self::UpgradeRequired,
        Self::NoCluster,
        Self::Unavailable,
        Self::ClockSkew,
        Self::Overloaded,
        Self::Timeout,
        Self::CorruptData,
        Self::Internal,
    ];

    /// The name used on the wire, in JSON output and in HTTP problem documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::InvalidRequest => "invalid_request",
            Self::InvalidConsistencyLevel => "invalid_consistency_level",
            Self::InvalidDocument => "invalid_document",
            Self::SchemaViolation => "schema_violation",
            Self::SchemaVersionMismatch => "schema_version_mismatch",
            Self::AmbiguousSchemaVersion => "ambiguous_schema_version",
            Self::ValueTooLarge => "value_too_large",
            Self::RowTooLarge => "row_too_large",
            Self::UnsupportedOperation => "unsupported_operation",
            Self::Unauthenticated => "unauthenticated",
            Self::PermissionDenied => "permission_denied",
            Self::KeyspaceNotFound => "keyspace_not_found",
            Self::IndexNotFound => "index_not_found",
            Self::NotFound => "not_found",
            Self::AlreadyExists => "already_exists",
            Self::ConditionFailed => "condition_failed",
            Self::UniqueViolation => "unique_violation",
            Self::TransactionCancelled => "transaction_cancelled",
            Self::IdempotencyKeyReused => "idempotency_key_reused",
            Self::CursorExpired => "cursor_expired",
            Self::InvalidState => "invalid_state",
            Self::Conflict => "conflict",
            Self::UpgradeRequired => "upgrade_required",
            Self::NoCluster => "no_cluster",
            Self::Unavailable => "unavailable",
            Self::ClockSkew => "clock_skew",
            Self::Overloaded => "overloaded",
            Self::Timeout => "timeout",
            Self::CorruptData => "corrupt_data",
            Self::Internal => "internal",
        }
    }

    /// The code with this name, if this build knows it.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.as_str() == name)
    }

    /// Whether the caller lacks a valid credential or a grant.
    pub fn is_denial(self) -> bool {
        matches!(self, Self::Unauthenticated | Self::PermissionDenied)
    }

    /// Whether the request itself is at fault, so that repeating it unchanged will fail again.
    pub fn is_caller_error(self) -> bool {
        !matches!(
            self,
            Self::Conflict
                | Self::UpgradeRequired
                | Self::NoCluster
                | Self::Unavailable
                | Self::ClockSkew
                | Self::Overloaded
                | Self::Timeout
                | Self::CorruptData
                | Self::Internal
        )
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}
