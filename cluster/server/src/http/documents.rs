//! The document API: `/v1/documents/KEYSPACE/ID` is a JSON document, and `PATCH` changes part of it.
//!
//! ```text
//!   GET     200 the document as it was written, ETag its version           304, 404 as for keys
//!   PUT     200 {"key", "version"}                                         400 invalid JSON
//!   PATCH   200 {"key", "version", "cost"}    409 the patch does not apply   415 neither JSON Patch nor merge patch
//!   GET     /v1/documents/KEYSPACE?on=PATH&equals=VALUE: 200 {"documents": [{"key", "document"}, ...], "next"}
//!   POST    /v1/documents/KEYSPACE: 201, with the generated id in Location
//! ```

use axum::body::Body;
use axum::extract::State;
use axum::http::header::{CONTENT_TYPE, ETAG, LOCATION};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use percent_encoding::percent_decode;
use serde_json::Value;
use stormglass_node::client::{Changed, Condition, Found, Patched, Wanted};
use stormglass_node::coordinator::Completed;
use stormglass_node::documents::{DocumentError, Patch, check};
use stormglass_node::world::ClusterWorld;

use super::Shared;
use super::keys::{add_warnings, change, differs, header, json, link, object_of_change, read, read_body, rows_of};
use super::problem::Problem;
use super::query::{Precondition, Query, etag, part_of_path, precondition, single};
use crate::parse::{context, typed_value};
use crate::render::{context_text, document_json, patch_cost_json, query_cost_json, report_json};

const PATH: &str = "/v1/documents/";

const OPERATIONS: &str = "application/json-patch+json";

const MERGE: &str = "application/merge-patch+json";

/// The keyspace and key of a path.
fn addressed(uri: &Uri) -> Result<(Query, Bytes), Problem> {
    addressed_with(uri, &[])
}

/// Like `addressed`, for a request that accepts the extra parameters `more`.
fn addressed_with(uri: &Uri, more: &[&str]) -> Result<(Query, Bytes), Problem> {
    let mut query = Query::of(uri, more)?;
    if !query.keyspace.is_empty() {
        return Err(Problem::bad_request(
            "the `keyspace` parameter is not allowed here: the keyspace is part of the path",
        ));
    }
    let rest = uri.path().strip_prefix(PATH).unwrap_or_default();
    let (keyspace, key) = rest.split_once('/').unwrap_or((rest, ""));
    let keyspace = percent_decode(keyspace.as_bytes()).decode_utf8();
    query.keyspace = keyspace.map_err(|_| Problem::bad_request("the keyspace name is not valid UTF-8"))?.into_owned();
    Ok((query, percent_decode(key.as_bytes()).collect::<Vec<u8>>().into()))
}

pub(super) async fn get<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (query, key) = addressed(&uri)?;
    read(&served, &headers, query, key, "application/json").await
}

pub(super) async fn query<W: ClusterWorld>(State(served): Shared<W>, uri: Uri) -> Result<Response, Problem> {
    let (query, _) = addressed_with(&uri, &["on", "equals", "from", "until", "after", "limit"])?;
    let limit = rows_of(&query)?;
    let value = |name: &str| query.text(name).map(|value| value.map(|value| typed_value(&value)));
    let Some(on) = query.text("on")? else {
        return Err(Problem::bad_request("missing parameter `on`: for example ?on=address.city&equals=London"));
    };
    let wanted = Wanted { on, equals: value("equals")?, from: value("from")?, until: value("until")? };
    let after = context(&query.text("after")?.unwrap_or_default()).map_err(Problem::bad_request)?;
    let found = query.client(&served).query(&wanted, after, limit, query.level, query.timeout).await;
    let Found { documents, next, cost } = found.result.map_err(|failure| Problem::of_read(failure, None))?;
    let documents: Vec<String> = documents.iter().map(|(key, document)| document_json(key, document)).collect();
    let next = Value::from(next.map(|next| link(&uri, "after", context_text(&next).as_bytes())));
    let cost = if query.wants_report { format!(",\"cost\":{}", query_cost_json(&cost, 1)) } else { String::new() };
    let text = format!("{{\"documents\":[{}],\"next\":{next}{cost}}}\n", documents.join(","));
    Ok(([(CONTENT_TYPE, "application/json")], text).into_response())
}

pub(super) async fn put<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Problem> {
    let (query, key) = addressed(&uri)?;
    let (document, _room) = read_body(&served, &headers, body, query.timeout).await?;
    check(&document).map_err(refused)?;
    change(&served, &headers, query, key, Some(document)).await
}

pub(super) async fn delete<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (query, key) = addressed(&uri)?;
    change(&served, &headers, query, key, None).await
}

pub(super) async fn post<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Problem> {
    let (query, _) = addressed(&uri)?;
    let (document, _room) = read_body(&served, &headers, body, query.timeout).await?;
    check(&document).map_err(refused)?;
    let key = Bytes::from(served.new_identity());
    let mut client = query.client(&served);
    let completed = client.put_if(key.clone(), document, Condition::Absent, query.level, query.timeout).await;
    let Completed { result, report } = completed;
    match result.map_err(|failure| Problem::of(failure, report.as_ref()))? {
        Changed::Made(version) => {
            let mut fields = object_of_change(&key, version, report.filter(|_| query.wants_report));
            add_warnings(&mut fields, &mut client);
            let [keyspace, id] = [query.keyspace.as_bytes(), &key].map(part_of_path);
            let place = header(&format!("{PATH}{keyspace}/{id}"));
            Ok((StatusCode::CREATED, [(LOCATION, place), (ETAG, header(&etag(version)))], json(fields)).into_response())
        }
        Changed::Differs(there) => Ok(differs(there, None)),
    }
}

pub(super) async fn patch<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Problem> {
    let (query, key) = addressed(&uri)?;
    let kind = single(&headers, CONTENT_TYPE)?.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    let patch = match kind {
        OPERATIONS => Patch::Operations,
        MERGE => Patch::Merge,
        other => {
            let why = format!("unsupported content type `{other}`: expected {OPERATIONS} or {MERGE}");
            let problem = Problem::bad_request(why).with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE);
            let accepted = HeaderValue::from_static("application/json-patch+json, application/merge-patch+json");
            return Ok(([("accept-patch", accepted)], problem).into_response());
        }
    };
    let version = match precondition(&headers)? {
        None => None,
        // JSON Patch already requires an existing document; a merge patch would create one.
        Some(Precondition::Present) if kind == OPERATIONS => None,
        Some(Precondition::Of(Condition::Version(version))) => Some(version),
        Some(Precondition::Present | Precondition::Of(_)) => {
            return Err(Problem::bad_request(
                "unsupported precondition: PATCH accepts If-Match with a version, and a JSON Patch also If-Match: *",
            ));
        }
    };
    let (text, _room) = read_body(&served, &headers, body, query.timeout).await?;
    let (patch, mut client) = (patch(text), query.client(&served));
    let completed = client.patch(key.clone(), &patch, version, query.level, query.timeout).await;
    let Completed { result, report } = completed;
    match result.map_err(|failure| Problem::of(failure, report.as_ref()))? {
        Patched::Made { version, document, begun_again } => {
            let mut fields = object_of_change(&key, version, report.filter(|_| query.wants_report));
            fields.insert("cost".to_string(), patch_cost_json(&patch, &document, begun_again));
            add_warnings(&mut fields, &mut client);
            Ok(([(ETAG, header(&etag(version)))], json(fields)).into_response())
        }
        Patched::Differs(there) => Ok(differs(there, report.filter(|_| query.wants_report).as_ref().map(report_json))),
        Patched::Refused(error) => Err(refused(error)),
    }
}

fn refused(error: DocumentError) -> Problem {
    let is_conflict = matches!(error, DocumentError::Conflict(_));
    let problem = Problem::from(crate::Error::from(error));
    // RFC 5789 asks for 409 when a patch does not apply; 412 is for conditional headers.
    if is_conflict { problem.with_status(StatusCode::CONFLICT) } else { problem }
}
