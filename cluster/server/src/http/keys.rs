//! The key-value API: `/v1/keys/KEY` is a value's raw bytes, and `/v1/keys` lists keys.
//!
//! With `Accept: application/json`, a value is returned as `stormglass get --json` prints it. A key with several siblings returns 300, with
//! all of them and a causal context. A write that sends this context in `Stormglass-Context` replaces them.

use axum::body::Body;
use axum::http::header::{ACCEPT_RANGES, CONTENT_TYPE, ETAG, VARY};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;

use stormglass_node::client::{Changed, Client, Condition, Entry, Item, Rows, Search, Values, Versioned};
use stormglass_node::coordinator::{Completed, Failure, FailureKind};
use stormglass_node::documents::check;
use stormglass_node::outcome::ErrorCode;
use tokio::time::Instant;

use super::conditions::{Preconditions, differs};
use super::endpoint::{Api, Endpoint, Media};
use super::headers::{prefers_json, single};
use super::input::Input;
use super::parameters::{
    COMMON, CONDITIONS, CONSISTENCY, CONTEXT, IDEMPOTENCY_KEY, JSON_VALUES, KEEP_TTL, KEY, KEYSPACE, PAGING, RANGE,
    TIMEOUT, TTL,
};
use super::problem::Problem;
use super::response::{
    JSON, OCTETS, Reply, continuation, etag, header, in_ascii, json, json_text, link, page, written,
};
use super::transactions::write_once;
use super::{Served, Shared, schemas};
use crate::admin::Description;
use crate::members::Dial;
use crate::parse::{context, token};
use crate::render::{context_text, fields_json, read_fields, report_json, row_json, time_text, with_expiry};

/// Carries the requested consistency report when the body is the raw value.
const REPORT_HEADER: HeaderName = HeaderName::from_static("stormglass-report");

/// Carries the causal context of a key with siblings.
const CONTEXT_HEADER: HeaderName = HeaderName::from_static("stormglass-context");

/// Carries the time at which a value with a TTL expires.
const EXPIRES_HEADER: HeaderName = HeaderName::from_static("stormglass-expires");

pub(super) fn routes<W: Dial>(api: &mut Api<W>) {
    api.tag = "keys";
    let of_key = |method, name, summary| {
        Endpoint::new(method, "/v1/keys/{*key}", name, summary).takes(&[KEY, KEYSPACE]).takes(COMMON).takes(CONDITIONS)
    };
    let write = |method, name, summary| {
        of_key(method, name, summary).takes(&[CONTEXT, IDEMPOTENCY_KEY]).returns(
            200,
            "Applied.",
            [Media::json::<schemas::Written>()],
        )
    };
    let fields = Media::json::<schemas::KeyValues>;
    api.add(
        of_key(Method::GET, "get_key", "Read a key")
            .takes(&[JSON_VALUES])
            .returns(200, "The value, with its version in `ETag`.", [Media::bytes(), fields()])
            .returns(300, "The key has several siblings.", [fields()])
            .returns(304, "The version in `If-None-Match` is current.", []),
        get,
    );
    api.add(write(Method::PUT, "put_key", "Write a key").takes(&[TTL, KEEP_TTL]).body(Media::bytes()), put);
    api.add(write(Method::DELETE, "delete_key", "Delete a key"), delete);
    api.add(
        Endpoint::new(Method::GET, "/v1/keys", "scan_keys", "List keys and values in key order")
            .takes(RANGE)
            .takes(PAGING)
            .takes(&[JSON_VALUES, KEYSPACE, CONSISTENCY, TIMEOUT])
            .returns(200, "One page.", [Media::json::<schemas::KeyPage>()]),
        scan,
    );
}

async fn get<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    let media_type = (!prefers_json(&input.headers) && !input.wants_json_values).then_some(OCTETS);
    Ok(([(VARY, "Accept")], read(&served, &input, media_type).await).into_response())
}

/// Reads a key and returns its value with this media type, or without one as the fields of `get --json`.
pub(super) async fn read<W: Dial>(served: &Served<W>, input: &Input, media_type: Option<&'static str>) -> Reply {
    let key = input.parameters.bytes("key");
    let preconditions = Preconditions::of(&input.headers)?;
    let mut client = input.client(served);
    let Completed { result, report } = client.read(key.clone(), input.level, input.timeout).await.into();
    let entry: Entry = result.map_err(|failure| Problem::of_read(failure, report.as_ref()))?;
    let expires = entry.expires;
    let read = Values::from(entry);
    let report = report.filter(|_| input.wants_report);
    let mut headers = HeaderMap::from_iter([(ACCEPT_RANGES, HeaderValue::from_static("none"))]);
    headers.extend(read.version.map(|version| (ETAG, etag(version))));
    if !read.context.is_empty() {
        headers.insert(CONTEXT_HEADER, header(&context_text(&read.context)));
    }
    headers.extend(expires.map(|time| (EXPIRES_HEADER, header(&time_text(time.micros)))));
    let fields = || {
        json_text(fields_json(with_expiry(read_fields(&key, &read, report.as_ref()), expires), input.wants_json_values))
    };
    // Preconditions apply only to what would be a 200 (RFC 9110, section 13.2.1).
    let value = match &read.values[..] {
        [] => {
            let problem = Problem::new(ErrorCode::NotFound, "the key has no value").with_report(report.as_ref());
            let problem =
                read.version.iter().fold(problem, |problem, version| problem.with("version", version.to_string()));
            return Ok((headers, problem).into_response());
        }
        [value] => value.clone(),
        _ => return Ok((StatusCode::MULTIPLE_CHOICES, headers, fields()).into_response()),
    };
    let current = Versioned { value: Some(value.clone()), version: read.version };
    if !preconditions.matches(&current) {
        return Err(differs(&current, report.as_ref()));
    }
    if !preconditions.none_matches(&current) {
        return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
    }
    let Some(media_type) = media_type else { return Ok((headers, fields()).into_response()) };
    // A key-value keyspace may hold anything under a document's path.
    let media_type = if media_type == JSON && check(&value).is_err() { OCTETS } else { media_type };
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.extend(report.map(|report| (REPORT_HEADER, header(&in_ascii(&report_json(&report).to_string())))));
    Ok((headers, Body::from(value)).into_response())
}

async fn put<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    change(&served, &input, Some(input.body.clone())).await
}

async fn delete<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    if input.headers.get(CONTEXT_HEADER).is_none_or(HeaderValue::is_empty) {
        served.checked_keyspace(&input, Description::check_delete_without_context).await?;
    }
    change(&served, &input, None).await
}

async fn scan<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    let parameters = &input.parameters;
    let (from, until) = parameters.range();
    let is_descending = parameters.switch("reverse")?;
    let search = Search::keys(from, until).descending(is_descending);
    let after = parameters.parsed("after", token)?.unwrap_or_default();
    let found = input.client(&served).search(&search, after, parameters.page_size()?, input.level, input.timeout).await;
    let Rows { rows, next, .. } = found.result.map_err(|error| Problem::of_read(error.into(), None))?;
    let mut fields = continuation(&input.uri, next.as_ref());
    // Released clients may take the next key from this URL.
    fields.extend(
        next.filter(|_| !is_descending).map(|next| ("next".to_string(), link(&input.uri, "from", &next).into())),
    );
    Ok(page(fields, "rows", rows.iter().map(|row| row_json(row, input.wants_json_values))))
}

/// Writes or deletes a key, subject to the request's conditional headers.
pub(super) async fn change<W: Dial>(served: &Served<W>, input: &Input, value: Option<Bytes>) -> Reply {
    let mut client = input.client(served);
    let key = input.parameters.bytes("key");
    let knowing = single(&input.headers, CONTEXT_HEADER)?.map(context).transpose().map_err(Problem::bad_request)?;
    let preconditions = Preconditions::of(&input.headers)?;
    let Completed { result, report } = if preconditions.is_empty() {
        let knowing = knowing.unwrap_or_default();
        let written = match value {
            Some(value) => client.put_knowing(key.clone(), value, knowing, input.level, input.timeout).await,
            None => client.delete_knowing(key.clone(), knowing, input.level, input.timeout).await,
        };
        Completed { result: written.result.map(Changed::Made), report: written.report }
    } else if knowing.is_some() {
        return Err(Problem::bad_request("a conditional header cannot be combined with Stormglass-Context"));
    } else if let Some(condition) = preconditions.as_condition() {
        client.put_or_delete_if(key.clone(), value, condition, input.level, input.timeout).await
    } else if input.idempotency_key.is_some() {
        let item = match value {
            Some(value) => Item::put(&input.keyspace, key.clone(), value),
            None => Item::delete(&input.keyspace, key.clone()),
        };
        let (version, item) = Box::pin(write_once(served, input, item, &preconditions)).await?;
        return Ok(([(ETAG, etag(version))], json(written(&key, version, None, item.warnings))).into_response());
    } else {
        change_as_read(&mut client, (&key, value), &preconditions, input).await
    };
    let changed = result.map_err(|failure| Problem::of(failure, report.as_ref()))?;
    let report = report.filter(|_| input.wants_report);
    match changed {
        Changed::Made(version) => {
            Ok(([(ETAG, etag(version))], json(written(&key, version, report, client.take_warnings()))).into_response())
        }
        Changed::Differs(current) => Err(differs(&current, report.as_ref())),
    }
}

/// Reads a key, evaluates the preconditions, and writes on condition that the key is unchanged.
async fn change_as_read<W: Dial>(
    client: &mut Client<W>,
    (key, value): (&Bytes, Option<Bytes>),
    preconditions: &Preconditions,
    input: &Input,
) -> Completed<Changed> {
    let started = Instant::now();
    let Completed { result, mut report } = client.get(key.clone(), input.level, input.timeout).await;
    let mut current = match result {
        Ok(current) => current,
        Err(failure) => return Completed { result: Err(Failure { unknown: false, ..failure }), report },
    };
    while preconditions.matches(&current) && preconditions.none_matches(&current) {
        let left = input.timeout.saturating_sub(started.elapsed());
        if left.is_zero() {
            return Completed { result: Err(overtaken()), report };
        }
        let condition = current.version.map_or(Condition::Absent, Condition::Version);
        let changed = client.put_or_delete_if(key.clone(), value.clone(), condition, input.level, left).await;
        match changed.result {
            Ok(Changed::Differs(other)) => (current, report) = (other, changed.report),
            _ => return changed,
        }
    }
    Completed { result: Ok(Changed::Differs(current)), report }
}

/// The failure of a conditional write that other writers kept overtaking.
pub(super) fn overtaken() -> Failure {
    Failure::not_applied(FailureKind::Timeout, "timed out between reading the key and writing it; try again")
}
