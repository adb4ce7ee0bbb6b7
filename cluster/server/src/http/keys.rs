//! The key-value API: `/v1/keys/KEY` is a value's raw bytes, and `/v1/keys` lists keys.
//!
//! With `Accept: application/json`, a value is returned as `stormglass get --json` prints it. A key with several siblings returns 300, with
//! all of them and a causal context. A write that sends this context in `Stormglass-Context` replaces them.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{ACCEPT_RANGES, CONTENT_TYPE, ETAG, VARY};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;

use stormglass_client::{
    Client, Condition, ConsistencyReport, Detailed, Error, ErrorCode, Item, Rows, Search, Stamp, Versioned, Written,
};
use stormglass_node::documents::check;
use tokio::time::Instant;

use super::conditions::{Preconditions, differs};
use super::documents::refused;
use super::endpoint::{Api, Endpoint, Media};
use super::headers::{prefers_json, single};
use super::input::{Input, with_write_options};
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
use crate::parse::{context, token};
use crate::render::{context_text, fields_json, read_fields, report_json, row_json, time_text, with_expiry};

/// Carries the requested consistency report when the body is the raw value.
const REPORT_HEADER: HeaderName = HeaderName::from_static("stormglass-report");

/// Carries the causal context of a key with siblings.
const CONTEXT_HEADER: HeaderName = HeaderName::from_static("stormglass-context");

/// Carries the time at which a value with a TTL expires.
const EXPIRES_HEADER: HeaderName = HeaderName::from_static("stormglass-expires");

pub(super) fn routes(api: &mut Api) {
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

async fn get(served: Shared, input: Input) -> Reply {
    let media_type = (!prefers_json(&input.headers) && !input.wants_json_values).then_some(OCTETS);
    Ok(([(VARY, "Accept")], read(&served, &input, media_type).await).into_response())
}

/// Reads a key and returns its value with this media type, or without one as the fields of `get --json`.
pub(super) async fn read(served: &Served, input: &Input, media_type: Option<&'static str>) -> Reply {
    let key = input.parameters.bytes("key");
    let preconditions = Preconditions::of(&input.headers)?;
    let Detailed { result, report, .. } = input.client(served).entry(&key).level(input.level).detailed().await;
    let read = result.map_err(|error| Problem::of_read(error, report.as_ref()))?;
    let expires = read.expires;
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

async fn put(served: Shared, input: Input) -> Reply {
    change(&served, &input, Some(input.body.clone())).await
}

async fn delete(served: Shared, input: Input) -> Reply {
    if input.headers.get(CONTEXT_HEADER).is_none_or(HeaderValue::is_empty) {
        served.checked_keyspace(&input, Description::check_delete_without_context).await?;
    }
    change(&served, &input, None).await
}

async fn scan(served: Shared, input: Input) -> Reply {
    let parameters = &input.parameters;
    let (from, until) = parameters.range();
    let is_descending = parameters.switch("reverse")?;
    let search = Search::keys(from, until).descending(is_descending);
    let after = parameters.parsed("after", token)?.unwrap_or_default();
    let scan = input.client(&served).search(search).level(input.level).after(after).page_size(parameters.page_size()?);
    let Rows { rows, next, .. } = scan.page().await.map_err(|error| Problem::of_read(error, None))?;
    let mut fields = continuation(&input.uri, next.as_ref());
    // Released clients may take the next key from this URL.
    fields.extend(
        next.filter(|_| !is_descending).map(|next| ("next".to_string(), link(&input.uri, "from", &next).into())),
    );
    Ok(page(fields, "rows", rows.iter().map(|row| row_json(row, input.wants_json_values))))
}

/// Writes or deletes a key, subject to the request's conditional headers.
pub(super) async fn change(served: &Served, input: &Input, value: Option<Bytes>) -> Reply {
    let client = input.client(served);
    let key = input.parameters.bytes("key");
    let knowing = single(&input.headers, CONTEXT_HEADER)?.map(context).transpose().map_err(Problem::bad_request)?;
    let preconditions = Preconditions::of(&input.headers)?;
    let write = with_write_options!(client.write(key.clone(), value.clone()), input);
    let changed = if preconditions.is_empty() {
        // The keyspace has been checked for a delete without a context.
        write.context(knowing.unwrap_or_default()).detailed().await
    } else if knowing.is_some() {
        return Err(Problem::bad_request("a conditional header cannot be combined with Stormglass-Context"));
    } else if let Some(condition) = preconditions.as_condition() {
        write.condition(condition).detailed().await
    } else if input.idempotency_key.is_some() {
        let item = match value {
            Some(value) => Item::put(&input.keyspace, key.clone(), value),
            None => Item::delete(&input.keyspace, key.clone()),
        };
        let (version, item) = Box::pin(write_once(served, input, item, &preconditions)).await?;
        return Ok(([(ETAG, etag(version))], json(written(&key, version, None, item.warnings))).into_response());
    } else {
        let holds = |current: &Versioned| preconditions.matches(current) && preconditions.none_matches(current);
        let attempt = |version: Option<Stamp>, left| {
            write.clone().condition(version.map_or(Condition::Absent, Condition::Version)).timeout(left).detailed()
        };
        write_as_read(&client, &key, input, holds, attempt).await?
    };
    let (Written { version, warnings, .. }, report) = applied(changed, input)?;
    Ok(([(ETAG, etag(version))], json(written(&key, version, report, warnings))).into_response())
}

/// The result of a write, with its report if that was asked for.
pub(super) fn applied<T>(write: Detailed<T>, input: &Input) -> Result<(T, Option<ConsistencyReport>), Problem> {
    let Detailed { result, report, current, inapplicable, .. } = write;
    if let Some(current) = current {
        return Err(differs_in(input, &current, report));
    }
    if let Some(error) = inapplicable {
        return Err(refused(error));
    }
    let result = result.map_err(|error| Problem::of(error, report.as_ref()))?;
    Ok((result, if input.wants_report { report } else { None }))
}

fn differs_in(input: &Input, current: &Versioned, report: Option<ConsistencyReport>) -> Problem {
    differs(current, if input.wants_report { report.as_ref() } else { None })
}

/// Reads a key, and while a precondition `holds`, makes an `attempt` on the version that it has seen, with the time that is left.
pub(super) async fn write_as_read<T, F: Future<Output = Detailed<T>>>(
    client: &Client,
    key: &Bytes,
    input: &Input,
    holds: impl Fn(&Versioned) -> bool,
    attempt: impl Fn(Option<Stamp>, Duration) -> F,
) -> Result<Detailed<T>, Problem> {
    let started = Instant::now();
    let Detailed { result, mut report, .. } = client.entry(key).level(input.level).detailed().await;
    let entry = result.map_err(|error| Problem::of_read(error, report.as_ref()))?;
    let mut current = Versioned { value: entry.value().cloned(), version: entry.version };
    while holds(&current) {
        let left = input.timeout.saturating_sub(started.elapsed());
        if left.is_zero() {
            let reason = "timed out between reading the key and writing it; try again";
            return Err(Problem::of(Error::not_applied(ErrorCode::Timeout, reason), report.as_ref()));
        }
        let mut attempted = attempt(current.version, left).await;
        let Some(other) = attempted.current.take() else { return Ok(attempted) };
        current = other;
        report = attempted.report;
    }
    Err(differs_in(input, &current, report))
}
