//! Error responses as problem documents (RFC 9457), which also say whether the request was applied.
//!
//! ```text
//!   HTTP/1.1 503 Service Unavailable
//!   content-type: application/problem+json
//!
//!   {"title":"Service Unavailable","status":503,"detail":"...","outcome":"not_applied"}
//! ```
//!
//! | status | when |
//! |--:|---|
//! | 400 | invalid request: an impossible consistency level, a key that is too long |
//! | 404, 405 | no value, no such path, no such method there |
//! | 412 | a condition failed |
//! | 413 | a value or document above the limit |
//! | 503 | not applied; a retry may succeed |
//! | 504 | unknown whether it was applied |

use axum::body::Body;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value};
use stormglass_node::coordinator::{ConsistencyReport, Failure, FailureKind};

use crate::render::report_json;

/// An error response; see the module documentation.
#[derive(Debug)]
pub(super) struct Problem {
    status: StatusCode,
    detail: String,
    is_unknown: bool,
    more: Map<String, Value>,
}

impl Problem {
    /// An error for a request that was definitely not applied.
    pub(super) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self { status, detail: detail.into(), is_unknown: false, more: Map::new() }
    }

    pub(super) fn bad_request(detail: impl ToString) -> Self {
        Self::new(StatusCode::BAD_REQUEST, detail.to_string())
    }

    /// The failure of a request to the cluster.
    pub(super) fn of(failure: Failure, report: Option<&ConsistencyReport>) -> Self {
        let status = match failure.kind {
            _ if failure.unknown => StatusCode::GATEWAY_TIMEOUT,
            FailureKind::BadRequest => StatusCode::BAD_REQUEST,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        let problem = Self { is_unknown: failure.unknown, ..Self::new(status, failure.reason) };
        match report {
            Some(report) => problem.with("report", report_json(report)),
            None => problem,
        }
    }

    /// Like `of`, for a read. A read changes nothing, so its outcome is never unknown.
    pub(super) fn of_read(failure: Failure, report: Option<&ConsistencyReport>) -> Self {
        Self::of(Failure { unknown: false, ..failure }, report)
    }

    /// Adds an extension field.
    pub(super) fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.more.insert(name.to_string(), value.into());
        self
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let Self { status, detail, is_unknown, more: mut fields } = self;
        fields.insert("title".to_string(), status.canonical_reason().unwrap_or("failed").into());
        fields.insert("status".to_string(), status.as_u16().into());
        fields.insert("detail".to_string(), detail.into());
        fields.insert("outcome".to_string(), if is_unknown { "unknown" } else { "not_applied" }.into());
        let mut response = Response::new(Body::from(Value::Object(fields).to_string() + "\n"));
        *response.status_mut() = status;
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if status == StatusCode::SERVICE_UNAVAILABLE {
            headers.insert(RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}
