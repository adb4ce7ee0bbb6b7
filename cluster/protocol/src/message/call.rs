//! A request and its reply on the wire, before `api` decodes them.
//! A request names its type with a tag.

use bytes::Bytes;
use stormglass_model::outcome::{Cause, Error, ErrorCode, FailureKind};

use crate::wire::Report;

/// A request.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Call {
    /// The request's tag in the table of `api`.
    #[prost(uint32, tag = "1")]
    pub tag: u32,
    #[prost(uint64, tag = "2")]
    pub timeout_micros: u64,
    #[prost(bytes = "bytes", tag = "3")]
    pub payload: Bytes,
}

impl Call {
    /// Its size on the wire, without the header.
    pub fn encoded_len(&self) -> usize {
        prost::Message::encoded_len(self)
    }
}

/// The reply to a [`Call`].
#[derive(Clone, PartialEq, prost::Message)]
pub struct Return {
    #[prost(message, optional, tag = "1")]
    error: Option<EncodedError>,
    #[prost(bytes = "bytes", tag = "2")]
    payload: Bytes,
    #[prost(message, optional, tag = "3")]
    pub report: Option<Report>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedError {
    /// The name of an [`ErrorCode`].
    #[prost(string, tag = "1")]
    code: String,
    /// False if the outcome is unknown, so that a missing field is safe.
    #[prost(bool, tag = "2")]
    is_not_applied: bool,
    #[prost(string, tag = "3")]
    message: String,
    /// Stands in for a code that the receiver does not know.
    #[prost(uint32, tag = "4")]
    kind: u32,
    #[prost(uint32, tag = "5")]
    cause: u32,
}

impl From<EncodedError> for Error {
    fn from(EncodedError { code, is_not_applied, message, kind, cause }: EncodedError) -> Self {
        let kind = FailureKind::from_wire(kind);
        let code = ErrorCode::named(&code).unwrap_or(kind.general_code());
        let mut error = Self::not_applied(code, message).unknown_if(!is_not_applied);
        error.kind = kind;
        error.with_cause(Cause::from_wire(cause))
    }
}

impl Return {
    pub fn new(result: Result<Bytes, Error>, report: Option<Report>) -> Self {
        let encoded = |error: Error| EncodedError {
            code: error.code.as_str().to_string(),
            is_not_applied: !error.is_unknown(),
            message: error.message,
            kind: error.kind.to_wire(),
            cause: Cause::to_wire(error.cause),
        };
        match result {
            Ok(payload) => Self { error: None, payload, report },
            Err(error) => Self { error: Some(encoded(error)), payload: Bytes::new(), report },
        }
    }

    pub fn into_result(self) -> Result<Bytes, Error> {
        match self.error {
            None => Ok(self.payload),
            Some(error) => Err(error.into()),
        }
    }
}
