//! Request headers that change what a request means (RFC 9110).
//!
//! A header that the endpoint cannot honour is refused. On a read, `Range`, `If-Range` and `If-Modified-Since` only ask for a shorter
//! response, so the whole representation with status 200 answers them.

use axum::http::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, TRANSFER_ENCODING};
use axum::http::{HeaderMap, HeaderName, Method, StatusCode};
use stormglass_node::outcome::ErrorCode;

use super::endpoint::Endpoint;
use super::parameters::Place;
use super::problem::Problem;
use super::response::{JSON, OCTETS};

/// Refuses the headers that the endpoint would have to ignore.
pub(super) fn check(endpoint: &Endpoint, headers: &HeaderMap) -> Result<(), Problem> {
    let is_read = endpoint.method == Method::GET;
    for (name, value) in headers {
        let reason = match name.as_str() {
            name if endpoint.declared(Place::Header).any(|declared| declared.name.eq_ignore_ascii_case(name)) => {
                continue;
            }
            // The resource has no ETag, so no listed one matches, and the condition holds.
            "if-none-match" if is_read && value != "*" => continue,
            "range" | "if-range" | "if-modified-since" if is_read => continue,
            // If-Match takes its place (section 13.1.4).
            "if-unmodified-since" if headers.contains_key("if-match") => continue,
            "if-match" | "if-none-match" => "this request cannot be conditional",
            "if-modified-since" | "if-unmodified-since" => {
                "there are no modification dates; keys and documents have ETags"
            }
            "range" | "if-range" | "content-range" => "a value is written as a whole",
            name if name.starts_with("stormglass-") => "it has no meaning for this request",
            _ => continue,
        };
        return Err(Problem::new(ErrorCode::UnsupportedOperation, format!("unsupported header {name}: {reason}")));
    }
    if let Some(coding) = members(headers, CONTENT_ENCODING).find(|coding| coding != "identity") {
        let problem = Problem::bad_request(format!("unsupported Content-Encoding `{coding}`: send the body as it is"));
        return Err(problem.with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE).with_header(ACCEPT_ENCODING, "identity"));
    }
    match members(headers, TRANSFER_ENCODING).find(|coding| coding != "chunked") {
        Some(coding) => {
            Err(Problem::bad_request(format!("unsupported Transfer-Encoding `{coding}`: expected chunked")))
        }
        None => Ok(()),
    }
}

/// A header that may occur at most once.
pub(super) fn single(headers: &HeaderMap, name: HeaderName) -> Result<Option<&str>, Problem> {
    let mut values = headers.get_all(&name).iter();
    let (first, second) = (values.next(), values.next());
    match (first.map(|value| value.to_str()), second) {
        (None, _) => Ok(None),
        (Some(Ok(value)), None) => Ok(Some(value.trim())),
        (Some(_), _) => {
            Err(Problem::bad_request(format!("invalid header {name}: expected one value in printable ASCII")))
        }
    }
}

/// The body's media type in lower case, without parameters; empty if it has none.
pub(super) fn media_type(headers: &HeaderMap) -> Result<String, Problem> {
    let value = single(headers, CONTENT_TYPE)?.unwrap_or_default();
    Ok(value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase())
}

/// Whether `Accept` prefers JSON to raw bytes: by weight, then by naming it, then by naming it first.
pub(super) fn prefers_json(headers: &HeaderMap) -> bool {
    let ranges: Vec<String> = members(headers, ACCEPT).collect();
    let rank = |media_type: &str| {
        let most_specific = [media_type, "application/*", "*/*"].into_iter().find_map(|wanted| {
            ranges.iter().position(|range| range.split(';').next().map(str::trim) == Some(wanted)).zip(Some(wanted))
        });
        let (place, range) = most_specific?;
        let weight = ranges[place].split(';').find_map(|parameter| parameter.trim().strip_prefix("q=")?.parse().ok());
        Some((weight.unwrap_or(1.0_f32), range == media_type, std::cmp::Reverse(place))).filter(|rank| rank.0 > 0.0)
    };
    rank(JSON) > rank(OCTETS)
}

/// The members of a list of case-insensitive tokens, over all lines of the header.
fn members(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = String> {
    let members = headers.get_all(name).into_iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b','));
    members
        .map(|member| String::from_utf8_lossy(member).trim().to_ascii_lowercase())
        .filter(|member| !member.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_chooses_by_weight_and_then_by_specificity() {
        for (accept, is_json) in [
            ("*/*", false),
            ("text/plain", false),
            ("application/json-seq", false),
            ("application/json;q=0", false),
            ("application/json;q=0.5, */*", false),
            ("application/octet-stream, application/json", false),
            ("Application/JSON; charset=utf-8", true),
            ("application/json, text/plain, */*", true),
            ("*/*, application/json", true),
            ("application/octet-stream;q=0, */*", true),
        ] {
            assert_eq!(prefers_json(&HeaderMap::from_iter([(ACCEPT, accept.parse().unwrap())])), is_json, "{accept}");
        }
    }
}
