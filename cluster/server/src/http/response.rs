//! Building blocks of successful responses: JSON bodies, entity tags and links.
//! Failures are in `problem.rs`.

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderValue, Uri};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, percent_encode};
use serde_json::{Map, Value};
use stormglass_node::coordinator::ConsistencyReport;
use stormglass_node::versioning::Stamp;

use super::problem::Problem;
use crate::render::{object_of_key, report_json, token_text, with_member};

pub(super) const JSON: &str = "application/json";

pub(super) const OCTETS: &str = "application/octet-stream";

/// What a handler returns.
pub(super) type Reply = Result<Response, Problem>;

pub(super) fn json(body: impl Into<Value>) -> Response {
    ([(CONTENT_TYPE, JSON)], body.into().to_string() + "\n").into_response()
}

/// A response whose body is this JSON text.
pub(super) fn json_text(body: String) -> Response {
    ([(CONTENT_TYPE, JSON)], body + "\n").into_response()
}

/// A page: its fields, and its rows under `name`.
pub(super) fn page(fields: Map<String, Value>, name: &str, rows: impl Iterator<Item = String>) -> Response {
    json_text(with_member(fields, name, &format!("[{}]", Vec::from_iter(rows).join(","))))
}

/// The fields that continue a page: a URL, and a token for the parameter `after`.
pub(super) fn continuation(uri: &Uri, next: Option<&Bytes>) -> Map<String, Value> {
    let token = next.map(|next| token_text(next));
    let url = token.as_ref().map(|token| link(uri, "after", token.as_bytes()));
    Map::from_iter([("next".to_string(), url.into()), ("after".to_string(), token.into())])
}

/// The response fields for a successful write.
pub(super) fn written(
    key: &[u8],
    version: Stamp,
    report: Option<ConsistencyReport>,
    warnings: Vec<String>,
) -> Map<String, Value> {
    let mut fields = object_of_key(key);
    fields.insert("version".to_string(), version.to_string().into());
    fields.extend(report.map(|report| ("report".to_string(), report_json(&report))));
    fields.extend((!warnings.is_empty()).then(|| ("warnings".to_string(), warnings.into())));
    fields
}

/// A version as an entity tag.
pub(super) fn etag(version: Stamp) -> HeaderValue {
    header(&format!("\"{version}\""))
}

/// A header value from text that we generated, which is printable ASCII.
pub(super) fn header(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or_else(|_| HeaderValue::from_static("?"))
}

/// Percent-encodes bytes as a path segment.
pub(super) fn segment(bytes: &[u8]) -> PercentEncode<'_> {
    const ESCAPED: AsciiSet = NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    percent_encode(bytes, &ESCAPED)
}

/// The link to the next page: the same request with the parameter `name` set to `from`.
pub(super) fn link(uri: &Uri, name: &str, from: &[u8]) -> String {
    let is_other = |part: &&str| !part.is_empty() && part.split('=').next() != Some(name);
    let others = uri.query().unwrap_or_default().split('&').filter(is_other);
    let from = format!("{name}={}", segment(from));
    format!("{}?{}", uri.path(), others.chain([&from[..]]).collect::<Vec<_>>().join("&"))
}

/// Escapes JSON so that it is valid in a header.
pub(super) fn in_ascii(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for letter in json.chars() {
        match letter {
            ' '..='~' => text.push(letter),
            _ => letter.encode_utf16(&mut [0; 2]).iter().for_each(|unit| text.push_str(&format!("\\u{unit:04x}"))),
        }
    }
    text
}
