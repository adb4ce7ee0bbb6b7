//! Error responses as problem documents (RFC 9457), which also say whether the request was applied.
//!
//! ```text
//!   HTTP/1.1 503 Service Unavailable
//!   content-type: application/problem+json
//!
//!   {"title":"Service Unavailable","status":503,"code":"unavailable","detail":"...","outcome":"not_applied"}
//! ```
//!
//! `cluster/docs/errors.md` lists the codes and their statuses.

use axum::body::Body;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value};
use stormglass_node::coordinator::{ConsistencyReport, FailureKind};
use stormglass_node::outcome::{self, ErrorCode, Outcome};

use crate::Error;
use crate::render::{report_json, with_member};

/// The status of a request that was not applied.
fn status_of(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::KeyspaceNotFound | ErrorCode::NotFound => StatusCode::NOT_FOUND,
        ErrorCode::AlreadyExists | ErrorCode::InvalidState => StatusCode::CONFLICT,
        ErrorCode::UniqueViolation | ErrorCode::TransactionCancelled => StatusCode::CONFLICT,
        ErrorCode::CursorExpired => StatusCode::GONE,
        ErrorCode::IdempotencyKeyReused => StatusCode::UNPROCESSABLE_ENTITY,
        ErrorCode::Unauthenticated => StatusCode::UNAUTHORIZED,
        ErrorCode::PermissionDenied => StatusCode::FORBIDDEN,
        ErrorCode::ConditionFailed => StatusCode::PRECONDITION_FAILED,
        ErrorCode::ValueTooLarge => StatusCode::PAYLOAD_TOO_LARGE,
        code if code.is_caller_error() => StatusCode::BAD_REQUEST,
        _ => StatusCode::SERVICE_UNAVAILABLE,
    }
}

/// An error response; see the module documentation.
#[derive(Debug)]
pub(super) struct Problem {
    code: ErrorCode,
    status: StatusCode,
    detail: String,
    is_unknown: bool,
    more: Map<String, Value>,
    /// The items of a cancelled transaction, as JSON text.
    items: Option<Box<str>>,
    headers: Vec<(HeaderName, HeaderValue)>,
}

impl Problem {
    /// An error for a request that was definitely not applied.
    pub(super) fn new(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self {
            code,
            status: status_of(code),
            detail: detail.into(),
            is_unknown: false,
            more: Map::new(),
            items: None,
            headers: Vec::new(),
        }
    }

    pub(super) fn bad_request(detail: impl ToString) -> Self {
        Self::new(ErrorCode::InvalidRequest, detail.to_string())
    }

    /// The failure of a request to the cluster.
    pub(super) fn of(failure: outcome::Error, report: Option<&ConsistencyReport>) -> Self {
        let mut problem = Self { is_unknown: failure.is_unknown(), ..Self::new(failure.code, failure.message) };
        if problem.is_unknown {
            problem.status = StatusCode::GATEWAY_TIMEOUT;
        } else if failure.kind == FailureKind::BadRequest && problem.status.is_server_error() {
            // The node has classified the request as invalid, so clients must not be told to retry it.
            problem.status = StatusCode::BAD_REQUEST;
        }
        problem.with_report(report)
    }

    /// The failure of a metadata change.
    pub(super) fn of_change(error: Error) -> Self {
        match error {
            Error::Request(failure) => Self::of(failure, None),
            Error::Incomplete(_) => Self::from(error).into_unknown(),
            other => other.into(),
        }
    }

    /// The failure of a request that has already committed the change `entry`; 0 if it has not.
    pub(super) fn after_entry(self, entry: u64) -> Self {
        if entry == 0 { self } else { self.with("entry", entry) }
    }

    fn into_unknown(self) -> Self {
        Self { is_unknown: true, status: StatusCode::GATEWAY_TIMEOUT, ..self }
    }

    pub(super) fn code(&self) -> ErrorCode {
        self.code
    }

    pub(super) fn with_report(self, report: Option<&ConsistencyReport>) -> Self {
        report.into_iter().fold(self, |problem, report| problem.with("report", report_json(report)))
    }

    /// Adds a response header, whose value is printable ASCII.
    pub(super) fn with_header(mut self, name: HeaderName, value: &str) -> Self {
        self.headers.extend(HeaderValue::from_str(value).map(|value| (name, value)));
        self
    }

    /// Like `of`, for a read. A read changes nothing, so its outcome is never unknown.
    pub(super) fn of_read(failure: outcome::Error, report: Option<&ConsistencyReport>) -> Self {
        Self::of(failure.with_outcome(Outcome::NotApplied), report)
    }

    /// Overrides the status, where HTTP defines a more specific one than the code's.
    pub(super) fn with_status(self, status: StatusCode) -> Self {
        Self { status, ..self }
    }

    pub(super) fn with_items(self, items: String) -> Self {
        Self { items: Some(items.into()), ..self }
    }

    /// The body, on one line.
    pub(super) fn into_json(self) -> String {
        let Self { code, status, detail, is_unknown, more: mut fields, items, .. } = self;
        fields.insert("title".to_string(), status.canonical_reason().unwrap_or("failed").into());
        fields.insert("status".to_string(), status.as_u16().into());
        fields.insert("code".to_string(), code.as_str().into());
        fields.insert("detail".to_string(), detail.into());
        fields.insert("outcome".to_string(), if is_unknown { "unknown" } else { "not_applied" }.into());
        match items {
            Some(items) => with_member(fields, "items", &items),
            None => Value::Object(fields).to_string(),
        }
    }

    /// Adds an extension field.
    pub(super) fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.more.insert(name.to_string(), value.into());
        self
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        match error {
            Error::Request(failure) => Self::of_read(failure, None),
            other => Self::new(other.code(), other.to_string()),
        }
    }
}

impl IntoResponse for Problem {
    fn into_response(mut self) -> Response {
        let (status, more_headers) = (self.status, std::mem::take(&mut self.headers));
        let mut response = Response::new(Body::from(self.into_json() + "\n"));
        *response.status_mut() = status;
        let headers = response.headers_mut();
        headers.extend(more_headers);
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if status == StatusCode::SERVICE_UNAVAILABLE {
            headers.insert(RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_lists_every_code_with_its_status() {
        for code in ErrorCode::ALL {
            let row =
                include_str!("../../../docs/errors.md").lines().find(|line| line.starts_with(&format!("| `{code}` |")));
            let cells: Vec<&str> = row.unwrap_or_else(|| panic!("{code} is not in errors.md")).split(" | ").collect();
            assert_eq!(cells[3], status_of(*code).as_str(), "{code}");
        }
    }

    #[tokio::test]
    async fn a_problem_has_the_code_in_its_own_field_and_an_unknown_outcome_decides_the_status() {
        let failure = outcome::Error::not_applied(ErrorCode::KeyspaceNotFound, "why");
        let body =
            axum::body::to_bytes(Problem::of(failure.clone(), None).into_response().into_body(), 1_024).await.unwrap();
        let expected = serde_json::json!({
            "code": "keyspace_not_found", "detail": "why", "outcome": "not_applied", "status": 404, "title": "Not Found",
        });
        assert_eq!(serde_json::from_slice::<Value>(&body).unwrap(), expected);
        assert_eq!(Problem::of(failure.with_outcome(Outcome::Unknown), None).status, 504);
        assert_eq!(
            Problem::of(outcome::Error::invalid_request("why").with_code(ErrorCode::NoCluster), None).status,
            400
        );
    }
}
