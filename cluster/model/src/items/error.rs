//! DynamoDB's errors. Applications branch on their types and sometimes on their messages, so those are DynamoDB's, typos included.
//!
//! An error that a node reports keeps the node's reason.

use serde_json::{Map, Value as Json, json};

use crate::outcome::{self, ErrorCode};

pub type Result<T> = std::result::Result<T, Error>;

/// The type of an [`Error`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    Validation,
    Serialization,
    UnknownOperation,
    AccessDenied,
    UnrecognizedClient,
    InvalidSignature,
    IncompleteSignature,
    MissingAuthenticationToken,
    ResourceNotFound,
    ResourceInUse,
    LimitExceeded,
    ConditionalCheckFailed,
    TransactionCanceled,
    TransactionConflict,
    IdempotentParameterMismatch,
    ProvisionedThroughputExceeded,
    ExpiredIterator,
    TrimmedDataAccess,
    /// A write may have been applied.
    InternalServerError,
    /// Nothing was applied.
    ServiceUnavailable,
    DuplicateItem,
    TableNotFound,
    PolicyNotFound,
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq)]
pub struct Error {
    pub kind: ErrorKind,
    pub message: String,
    /// Whether PutItem, UpdateItem and DeleteItem put the message in the envelope of [`Error::constraints`].
    is_of_request: bool,
    /// A further member of the response.
    detail: Option<Box<(&'static str, Json)>>,
}

impl Error {
    /// An error of any type.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), is_of_request: false, detail: None }
    }

    /// Its type.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Validation, message)
    }

    pub fn parameter(problem: impl AsRef<str>) -> Self {
        Self::invalid(format!("One or more parameter values were invalid: {}", problem.as_ref()))
    }

    pub fn constraints(violations: &[String]) -> Self {
        let plural = if violations.len() == 1 { "" } else { "s" };
        Self::invalid(format!("{} validation error{plural} detected: {}", violations.len(), violations.join("; ")))
    }

    pub fn unsupported(what: &str) -> Self {
        Self::invalid(format!("Stormglass does not support {what}"))
    }

    pub fn not_found(what: Option<String>) -> Self {
        let what = what.map(|what| format!(": {what} not found")).unwrap_or_default();
        Self::new(ErrorKind::ResourceNotFound, format!("Requested resource not found{what}"))
    }

    pub fn corrupt(what: &str) -> Self {
        Self::new(ErrorKind::InternalServerError, format!("cannot decode {what}"))
    }

    /// Marks what is wrong with the request alone, whatever the table holds.
    pub fn of_request(self) -> Self {
        Self { is_of_request: self.kind == ErrorKind::Validation, ..self }
    }

    /// As a write of one item reports it.
    pub fn of_single_write(self) -> Self {
        if self.is_of_request { Self::constraints(&[self.message]) } else { self }
    }

    pub fn with(self, name: &'static str, value: Option<Json>) -> Self {
        Self { detail: value.map(|value| Box::new((name, value))), ..self }
    }

    /// Whether another attempt may succeed, and this one has changed nothing.
    pub fn is_transient(&self) -> bool {
        matches!(self.kind, ErrorKind::ProvisionedThroughputExceeded | ErrorKind::ServiceUnavailable)
    }

    pub fn status(&self) -> u16 {
        match self.kind {
            ErrorKind::InternalServerError => 500,
            ErrorKind::ServiceUnavailable => 503,
            _ => 400,
        }
    }

    /// As one of the reasons of a cancelled transaction, or the error of one statement of a batch.
    pub fn into_reason(self) -> Json {
        let code = match self.kind {
            ErrorKind::Validation => "ValidationError".to_string(),
            ErrorKind::ServiceUnavailable => "ThrottlingError".to_string(),
            kind => format!("{kind:?}"),
        };
        let mut reason = json!({ "Code": code, "Message": self.message });
        self.detail.into_iter().for_each(|detail| reason[detail.0] = detail.1);
        reason
    }

    pub fn into_json(self) -> Json {
        use ErrorKind as Kind;
        let namespace = match self.kind {
            Kind::Validation => "com.amazon.coral.validate",
            Kind::ServiceUnavailable => "com.amazon.coral.availability",
            Kind::Serialization
            | Kind::UnknownOperation
            | Kind::UnrecognizedClient
            | Kind::InvalidSignature
            | Kind::IncompleteSignature
            | Kind::MissingAuthenticationToken => "com.amazon.coral.service",
            _ => "com.amazonaws.dynamodb.v20120810",
        };
        let suffix = if self.kind == Kind::InternalServerError { "" } else { "Exception" };
        let mut body = Map::from_iter([("__type".into(), format!("{namespace}#{:?}{suffix}", self.kind).into())]);
        let name =
            if matches!(self.kind, Kind::Serialization | Kind::TransactionCanceled) { "Message" } else { "message" };
        if !self.message.is_empty() {
            body.insert(name.to_string(), self.message.into());
        }
        body.extend(self.detail.map(|detail| (detail.0.to_string(), detail.1)));
        body.into()
    }
}

impl From<outcome::Error> for Error {
    fn from(error: outcome::Error) -> Self {
        let kind = match error.code {
            _ if error.is_unknown() => ErrorKind::InternalServerError,
            ErrorCode::KeyspaceNotFound => return Self::not_found(None),
            ErrorCode::Unauthenticated => ErrorKind::UnrecognizedClient,
            ErrorCode::PermissionDenied => ErrorKind::AccessDenied,
            ErrorCode::AlreadyExists => ErrorKind::ResourceInUse,
            ErrorCode::Conflict => ErrorKind::TransactionConflict,
            ErrorCode::IdempotencyKeyReused => ErrorKind::IdempotentParameterMismatch,
            ErrorCode::CursorExpired => ErrorKind::TrimmedDataAccess,
            ErrorCode::Overloaded => ErrorKind::ProvisionedThroughputExceeded,
            ErrorCode::CorruptData | ErrorCode::Internal => ErrorKind::InternalServerError,
            code if code.is_caller_error() || code == ErrorCode::UpgradeRequired => ErrorKind::Validation,
            _ => ErrorKind::ServiceUnavailable,
        };
        // Advice about consistency levels is for the node's own clients.
        Self::new(kind, error.message.split("; try again").next().unwrap_or_default())
    }
}
