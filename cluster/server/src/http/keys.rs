//! The key-value API: `/v1/keys/KEY` is a value's raw bytes, and `/v1/keys` lists keys.
//!
//! ```text
//!   GET     200 the value, ETag its version       304 it matches If-None-Match      404 no value
//!   PUT     200 {"key", "version"}                412 If-Match or If-None-Match failed; the body has the current state
//!   DELETE  200 the same
//!   GET /v1/keys?prefix=a&limit=2                 200 {"rows": [{"key", "value"}, ...], "next": "/v1/keys?from=..."}
//! ```
//!
//! With `Accept: application/json`, a value is returned as `stormglass get --json` prints it. A key with several siblings returns 300, with
//! all of them and a causal context. A write that sends this context in `Stormglass-Context` replaces them.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, ETAG};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde_json::{Map, Value};
use stormglass_node::client::{Changed, Client, Condition, Versioned};
use stormglass_node::coordinator::{Completed, ConsistencyReport};
use stormglass_node::limits::{MAX_SCAN_ROWS, MAX_VALUE_BYTES};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;
use stormglass_node::world::ClusterWorld;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout_at};

use super::problem::Problem;
use super::query::{Precondition, Query, etag, is_known, part_of_path, precondition, rest_of_path, single};
use super::{Served, Shared};
use crate::parse::{context, narrowed};
use crate::render::{add_bytes, context_text, object_of_key, read_fields, report_json};

const PATH: &str = "/v1/keys/";

/// Carries the requested consistency report when the body is the raw value.
const REPORT: HeaderName = HeaderName::from_static("stormglass-report");

/// Carries the causal context of a key with siblings.
const CONTEXT: HeaderName = HeaderName::from_static("stormglass-context");

/// The default page size.
const USUAL_ROWS: usize = 100;

pub(super) async fn get<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let query = Query::of(&uri, &[])?;
    read(&served, &headers, query, rest_of_path(&uri, PATH), "application/octet-stream").await
}

/// Reads a key and returns its value with the content type `kind`.
pub(super) async fn read<W: ClusterWorld>(
    served: &Served<W>,
    headers: &HeaderMap,
    query: Query,
    key: Bytes,
    kind: &'static str,
) -> Result<Response, Problem> {
    let Completed { result, report } = query.client(served).get_all(key.clone(), query.level, query.timeout).await;
    let read = result.map_err(|failure| Problem::of_read(failure, report.as_ref()))?;
    let report = report.filter(|_| query.wants_report);
    let mut more = HeaderMap::new();
    if let Some(version) = read.version {
        more.insert(ETAG, header(&etag(version)));
        if !read.values.is_empty() && is_known(headers, version)? {
            return Ok((StatusCode::NOT_MODIFIED, more).into_response());
        }
    }
    if !read.context.is_empty() {
        more.insert(CONTEXT, header(&context_text(&read.context)));
    }
    let wants_fields = |accept: &HeaderValue| accept.as_bytes().starts_with(b"application/json");
    // A document is already JSON.
    let wants_json = kind != "application/json" && headers.get_all(ACCEPT).iter().any(wants_fields);
    match &read.values[..] {
        [] => {
            let problem = Problem::new(ErrorCode::NotFound, "the key has no value");
            let problem = match read.version {
                Some(version) => problem.with("version", version.to_string()),
                None => problem,
            };
            let problem = match &report {
                Some(report) => problem.with("report", report_json(report)),
                None => problem,
            };
            Ok((more, problem).into_response())
        }
        [value] if !wants_json => {
            more.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
            if let Some(report) = &report {
                more.insert(REPORT, header(&in_ascii(&report_json(report).to_string())));
            }
            Ok((more, Body::from(value.clone())).into_response())
        }
        values => {
            let status = if values.len() > 1 { StatusCode::MULTIPLE_CHOICES } else { StatusCode::OK };
            let fields = read_fields(&key, &read, report.as_ref());
            Ok((status, more, json(fields)).into_response())
        }
    }
}

pub(super) async fn put<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Problem> {
    let query = Query::of(&uri, &[])?;
    let (value, _room) = read_body(&served, &headers, body, query.timeout).await?;
    change(&served, &headers, query, rest_of_path(&uri, PATH), Some(value)).await
}

pub(super) async fn delete<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let query = Query::of(&uri, &[])?;
    change(&served, &headers, query, rest_of_path(&uri, PATH), None).await
}

pub(super) async fn scan<W: ClusterWorld>(State(served): Shared<W>, uri: Uri) -> Result<Response, Problem> {
    let query = Query::of(&uri, &["from", "until", "prefix", "limit"])?;
    let (from, until) = narrowed(query.bytes("from"), query.bytes("until"), &query.bytes("prefix"));
    let limit = rows_of(&query)?;
    let Completed { result, report } = query.client(&served).scan(from, until, limit, query.level, query.timeout).await;
    let page = result.map_err(|failure| Problem::of_read(failure, report.as_ref()))?;
    let row = |(key, value): &(Bytes, Bytes)| {
        let mut row = object_of_key(key);
        add_bytes(&mut row, "value", value);
        Value::Object(row)
    };
    let mut fields = Map::new();
    fields.insert("rows".to_string(), page.rows.iter().map(row).collect());
    fields.insert("next".to_string(), page.next.map(|next| link(&uri, "from", &next)).into());
    let report = report.filter(|_| query.wants_report);
    fields.extend(report.map(|report| ("report".to_string(), report_json(&report))));
    Ok(json(fields))
}

/// The page size of a request.
pub(super) fn rows_of(query: &Query) -> Result<usize, Problem> {
    match query.number("limit")?.unwrap_or(USUAL_ROWS) {
        limit if (1..=MAX_SCAN_ROWS).contains(&limit) => Ok(limit),
        _ => Err(Problem::bad_request(format!("invalid `limit`: expected 1 to {MAX_SCAN_ROWS}"))),
    }
}

/// The link to the next page: the same request with the parameter `name` set to `from`.
pub(super) fn link(uri: &Uri, name: &str, from: &[u8]) -> String {
    let name = format!("{name}=");
    let others = uri.query().unwrap_or_default().split('&').filter(|part| !part.is_empty() && !part.starts_with(&name));
    let from = format!("{name}{}", part_of_path(from));
    format!("{}?{}", uri.path(), others.chain([&from[..]]).collect::<Vec<_>>().join("&"))
}

/// Writes or deletes a key, subject to the request's conditional headers.
pub(super) async fn change<W: ClusterWorld>(
    served: &Served<W>,
    headers: &HeaderMap,
    query: Query,
    key: Bytes,
    value: Option<Bytes>,
) -> Result<Response, Problem> {
    let mut client = query.client(served);
    let knowing = single(headers, CONTEXT)?.map(context).transpose().map_err(Problem::bad_request)?;
    let completed = match (precondition(headers)?, knowing) {
        (Some(_), Some(_)) => {
            return Err(Problem::bad_request("a conditional header cannot be combined with Stormglass-Context"));
        }
        (Some(Precondition::Of(condition)), None) => {
            client.put_or_delete_if(key.clone(), value, condition, query.level, query.timeout).await
        }
        (Some(Precondition::Present), None) => change_present(&mut client, &key, value, &query).await,
        (None, knowing) => {
            let knowing = knowing.unwrap_or_default();
            let written = match value {
                Some(value) => client.put_knowing(key.clone(), value, knowing, query.level, query.timeout).await,
                None => client.delete_knowing(key.clone(), knowing, query.level, query.timeout).await,
            };
            Completed { result: written.result.map(Changed::Made), report: written.report }
        }
    };
    let Completed { result, report } = completed;
    match result.map_err(|failure| Problem::of(failure, report.as_ref()))? {
        Changed::Made(version) => {
            let mut fields = object_of_change(&key, version, report.filter(|_| query.wants_report));
            add_warnings(&mut fields, &mut client);
            Ok(([(ETAG, header(&etag(version)))], json(fields)).into_response())
        }
        Changed::Differs(there) => Ok(differs(there, report.filter(|_| query.wants_report).as_ref().map(report_json))),
    }
}

/// The 412 response for a failed condition, with the current state.
pub(super) fn differs(there: Versioned, report: Option<Value>) -> Response {
    let problem = Problem::new(ErrorCode::ConditionFailed, "the condition does not hold: nothing was changed");
    let problem = problem.with("version", there.version.map(|version| version.to_string()));
    let problem = match report {
        Some(report) => problem.with("report", report),
        None => problem,
    };
    let mut more = HeaderMap::new();
    more.extend(there.version.map(|version| (ETAG, header(&etag(version)))));
    (more, problem).into_response()
}

/// Changes a key only if it has a value: reads it, then writes on condition that it is unchanged.
async fn change_present<W: ClusterWorld>(
    client: &mut Client<W>,
    key: &Bytes,
    value: Option<Bytes>,
    query: &Query,
) -> Completed<Changed> {
    let started = Instant::now();
    let read = client.get(key.clone(), query.level, query.timeout).await;
    let (mut there, mut report) = match read.result {
        Ok(there) => (there, read.report),
        Err(failure) => return Completed { result: Err(failure), report: read.report },
    };
    while let Versioned { value: Some(_), version: Some(version) } = there {
        let left = query.timeout.saturating_sub(started.elapsed());
        let condition = Condition::Version(version);
        let changed = client.put_or_delete_if(key.clone(), value.clone(), condition, query.level, left).await;
        match changed.result {
            Ok(Changed::Differs(other)) => (there, report) = (other, changed.report),
            _ => return changed,
        }
    }
    Completed { result: Ok(Changed::Differs(there)), report }
}

/// The response fields for a successful write.
pub(super) fn object_of_change(key: &[u8], version: Stamp, report: Option<ConsistencyReport>) -> Map<String, Value> {
    let mut fields = object_of_key(key);
    fields.insert("version".to_string(), version.to_string().into());
    fields.extend(report.map(|report| ("report".to_string(), report_json(&report))));
    fields
}

/// Adds the schema validation warnings for the document just written.
pub(super) fn add_warnings<W: ClusterWorld>(fields: &mut Map<String, Value>, client: &mut Client<W>) {
    let warnings = client.take_warnings();
    if !warnings.is_empty() {
        fields.insert("warnings".to_string(), warnings.into());
    }
}

/// Reads a request body once it fits in the memory budget.
pub(super) async fn read_body<W: ClusterWorld>(
    served: &Served<W>,
    headers: &HeaderMap,
    body: Body,
    timeout: Duration,
) -> Result<(Bytes, OwnedSemaphorePermit), Problem> {
    let too_long = || {
        let why = format!("the body exceeds {MAX_VALUE_BYTES} bytes: split the value over several keys");
        Problem::new(ErrorCode::ValueTooLarge, why)
    };
    // Without a Content-Length, reserve the maximum size.
    let said = single(headers, CONTENT_LENGTH)?.and_then(|length| length.parse().ok());
    let length: usize = said.unwrap_or(MAX_VALUE_BYTES);
    if length > MAX_VALUE_BYTES {
        return Err(too_long());
    }
    let until = Instant::now() + timeout;
    let late = || {
        Problem::new(ErrorCode::Timeout, "timed out reading the request body; nothing was changed")
            .with_status(StatusCode::REQUEST_TIMEOUT)
    };
    let busy = || Problem::new(ErrorCode::Overloaded, "the memory budget for request bodies is exhausted; retry later");
    let room = timeout_at(until, served.bodies.clone().acquire_many_owned(length as u32)).await.map_err(|_| busy())?;
    let value = timeout_at(until, to_bytes(body, MAX_VALUE_BYTES)).await.map_err(|_| late())?;
    let value = value.map_err(|_| too_long())?;
    Ok((value, room.expect("the semaphore is never closed")))
}

pub(super) fn json(fields: Map<String, Value>) -> Response {
    ([(CONTENT_TYPE, "application/json")], Value::Object(fields).to_string() + "\n").into_response()
}

/// A header value from text that we generated, which is printable ASCII.
pub(super) fn header(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or_else(|_| HeaderValue::from_static("?"))
}

/// Escapes JSON so that it is valid in a header.
fn in_ascii(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for letter in json.chars() {
        match letter {
            ' '..='~' => text.push(letter),
            _ => letter.encode_utf16(&mut [0; 2]).iter().for_each(|unit| text.push_str(&format!("\\u{unit:04x}"))),
        }
    }
    text
}
