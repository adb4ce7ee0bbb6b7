//! A request's input, checked against its endpoint's declaration. What is not declared is refused.
//!
//! ```text
//!   /v1/keys/caf%C3%A9?keyspace=users&consistency=one&timeout=2s&report
//!            ╰ bytes    ╰ as --keyspace, --consistency, --timeout and --report of the command line
//! ```

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, Uri};
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde::de::DeserializeOwned;
use stormglass_node::client::{Client, Expiry, Item};
use stormglass_node::coordinator::Level;
use stormglass_node::limits::{MAX_SCAN_ROWS, MAX_TIMEOUT_MICROS, MAX_VALUE_BYTES};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::text;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use super::access::{Identity, Rule};
use super::connection::Connection;
use super::endpoint::Endpoint;
use super::parameters::{Place, Shape};
use super::problem::Problem;
use super::{Served, headers};
use crate::admin::Admin;
use crate::parse;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);

const DEFAULT_PAGE_SIZE: usize = 100;

/// The checked input of one request.
#[derive(Debug)]
pub(super) struct Input {
    pub(super) identity: Identity,
    pub(super) uri: Uri,
    pub(super) headers: HeaderMap,
    pub(super) parameters: Parameters,
    /// Empty for the default keyspace.
    pub(super) keyspace: String,
    pub(super) level: Option<Level>,
    pub(super) timeout: Duration,
    /// Whether the response includes the consistency report.
    pub(super) wants_report: bool,
    pub(super) schema_version: Option<u32>,
    pub(super) expiry: Option<Expiry>,
    pub(super) keeps_expiry: bool,
    /// Set if it is honoured.
    pub(super) idempotency_key: Option<Bytes>,
    /// Whether values that are JSON are returned as such, instead of as strings.
    pub(super) wants_json_values: bool,
    pub(super) body: Bytes,
    /// The body's share of the memory budget, held until the request ends.
    _memory: Option<OwnedSemaphorePermit>,
}

/// Gives a write the options of an [`Input`]. The calls of the client share these methods, but no trait.
macro_rules! with_write_options {
    ($call:expr, $input:expr) => {
        $call
            .level($input.level)
            .expiry($input.expiry)
            .keep_ttl($input.keeps_expiry)
            .schema_version($input.schema_version)
            .set_idempotency_key($input.idempotency_key.clone())
    };
}

pub(super) use with_write_options;

impl Input {
    pub(super) async fn read(endpoint: &Endpoint, request: Request, served: &Served) -> Result<Self, Problem> {
        let (head, body) = request.into_parts();
        if head.extensions.get().is_some_and(|connection: &Connection| connection.is_in_reserve) && !endpoint.is_probe {
            return Err(Problem::new(
                ErrorCode::Overloaded,
                "the node has too many HTTP connections; reuse or close some",
            ));
        }
        let identity = served.identify(endpoint, &head)?;
        let parameters = Parameters::of(endpoint, &head.uri)?;
        let keyspace = parameters.text("keyspace")?.unwrap_or_default();
        endpoint.need(&keyspace).map_or(Ok(()), |need| served.authorize(&identity, need, endpoint.name))?;
        headers::check(endpoint, &head.headers)?;
        let level = parameters.text("consistency")?.map(|level| level.parse::<Level>()).transpose();
        let level = level.map_err(|error| Problem::new(ErrorCode::InvalidConsistencyLevel, error.to_string()))?;
        let timeout = parameters.parsed("timeout", parse::timeout)?.unwrap_or(DEFAULT_TIMEOUT);
        let timeout = timeout.min(Duration::from_micros(MAX_TIMEOUT_MICROS));
        let version = |text: &str| text.parse().map_err(|_| format!("expected a schema version, not `{text}`"));
        let schema_version = parameters.parsed("schema_version", version)?;
        let expiry = parameters.parsed("ttl", parse::ttl)?;
        let keeps_expiry = parameters.switch("keep_ttl")?;
        let wants_json_values = parameters.switch("json_values")?;
        let wants_report = parameters.switch("report")?;
        // A public endpoint must not hold the memory budget.
        let (body, _memory) = match endpoint.rule == Rule::Public && !body.is_end_stream() {
            true => return Err(Problem::bad_request("this request takes no body; its parameters go in the URL")),
            false => read_body(body, &served.bodies, timeout).await?,
        };
        if endpoint.bodies.is_empty() && !body.is_empty() {
            return Err(Problem::bad_request("this request takes no body; its parameters go in the URL"));
        }
        Ok(Self {
            identity,
            uri: head.uri,
            headers: head.headers,
            parameters,
            keyspace,
            level,
            timeout,
            wants_report,
            schema_version,
            expiry,
            keeps_expiry,
            idempotency_key: None,
            wants_json_values,
            body,
            _memory,
        })
    }

    /// A client for the keyspace. It has no session: HTTP clients state what they have seen in their own headers.
    pub(super) fn client(&self, served: &Served) -> Client {
        served.node.client(self.identity.origin.clone(), &self.keyspace).with_timeout(self.timeout)
    }

    /// Gives an item of a transaction the options of this request.
    pub(super) fn with_options(&self, item: Item) -> Item {
        let item = item.at_level(self.level).with_schema_version(self.schema_version);
        item.with_expiry(self.expiry).with_kept_expiry(self.keeps_expiry)
    }

    pub(super) fn admin(&self, served: &Served) -> Admin {
        Admin::new(served.node.client(self.identity.origin.clone(), ""), self.timeout)
    }

    /// The body as a JSON object. Serde would also take an array, as the fields in their order.
    pub(super) fn json<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let invalid = |reason: String| Problem::bad_request(format!("invalid body: {reason}"));
        let body = text::decode(self.body.to_vec()).map_err(invalid)?;
        if !body.trim_start().starts_with('{') {
            return Err(invalid("expected a JSON object".to_string()));
        }
        serde_json::from_str(&body).map_err(|error| invalid(error.to_string()))
    }
}

/// The path and query parameters of a request, still percent-encoded.
#[derive(Debug)]
pub(super) struct Parameters(Vec<(&'static str, String)>);

impl Parameters {
    fn of(endpoint: &Endpoint, uri: &Uri) -> Result<Self, Problem> {
        let templates = endpoint.path.split('/');
        let segments = templates.clone().zip(uri.path().splitn(templates.count(), '/'));
        let name_of = |template: &'static str| Some(template.strip_prefix('{')?.trim_matches(['*', '}']));
        let mut given: Vec<_> =
            segments.filter_map(|(template, segment)| Some((name_of(template)?, segment.to_string()))).collect();
        if let Some((name, _)) = given.iter().find(|(_, segment)| segment.is_empty()) {
            return Err(Problem::bad_request(format!("the {name} in the path is empty")));
        }
        let query = uri.query().filter(|_| !endpoint.is_file).unwrap_or_default();
        for part in query.split('&').filter(|part| !part.is_empty()) {
            let (name, value) = part.split_once('=').unwrap_or((part, ""));
            let Some(declared) = endpoint.declared(Place::Query).find(|declared| declared.name == name) else {
                let known = endpoint.declared(Place::Query).map(|known| known.name).collect::<Vec<_>>().join(", ");
                let known = if known.is_empty() { "none" } else { &known };
                return Err(Problem::bad_request(format!("unknown parameter `{name}`: this request takes {known}")));
            };
            if declared.shape != Shape::Texts && given.iter().any(|(other, _)| *other == name) {
                return Err(Problem::bad_request(format!("duplicate parameter `{name}`")));
            }
            given.push((declared.name, value.replace('+', " ")));
        }
        let given = Self(given);
        match endpoint.declared(Place::Query).find(|declared| declared.is_required && !given.has(declared.name)) {
            Some(missing) => {
                Err(Problem::bad_request(format!("missing parameter `{}`. {}", missing.name, missing.meaning)))
            }
            None => Ok(given),
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.encoded(name).next().is_some()
    }

    /// Every value of a parameter, as it was sent.
    pub(super) fn encoded(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(given, _)| *given == name).map(|(_, value)| value.as_str())
    }

    /// A parameter's bytes; empty if it is absent.
    pub(super) fn bytes(&self, name: &str) -> Bytes {
        percent_decode_str(self.encoded(name).next().unwrap_or_default()).collect::<Vec<u8>>().into()
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<String>, Problem> {
        self.parsed(name, |text| Ok(text.to_string()))
    }

    /// Parses a parameter that is present. An empty value is parsed like any other.
    pub(super) fn parsed<T>(
        &self,
        name: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, Problem> {
        let parsed = self.encoded(name).next().map(|value| parse(&decoded(value)?));
        parsed.transpose().map_err(|reason| Problem::bad_request(format!("parameter `{name}`: {reason}")))
    }

    /// Parses every value of a parameter that can be repeated.
    pub(super) fn all<T>(&self, name: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, Problem> {
        let parsed = self.encoded(name).map(|value| parse(&decoded(value)?)).collect::<Result<_, _>>();
        parsed.map_err(|reason| Problem::bad_request(format!("parameter `{name}`: {reason}")))
    }

    pub(super) fn switch(&self, name: &str) -> Result<bool, Problem> {
        Ok(self.parsed(name, parse::boolean)?.unwrap_or(false))
    }

    pub(super) fn page_size(&self) -> Result<usize, Problem> {
        let size = self.parsed("limit", |text| {
            let size = parse::count(text).ok().filter(|size| *size <= MAX_SCAN_ROWS);
            size.ok_or_else(|| format!("invalid page size `{text}`: expected 1 to {MAX_SCAN_ROWS}"))
        });
        Ok(size?.unwrap_or(DEFAULT_PAGE_SIZE))
    }

    /// The keys that `from`, `until` and `prefix` select.
    pub(super) fn range(&self) -> (Bytes, Bytes) {
        parse::narrowed(self.bytes("from"), self.bytes("until"), &self.bytes("prefix"))
    }
}

/// Decodes percent-encoded text.
pub(super) fn decoded(encoded: &str) -> Result<String, String> {
    percent_decode_str(encoded).decode_utf8().map(String::from).map_err(|_| "the value is not valid UTF-8".to_string())
}

/// Reads a request body once it fits in the memory budget.
async fn read_body(
    body: Body,
    budget: &Arc<Semaphore>,
    timeout: Duration,
) -> Result<(Bytes, Option<OwnedSemaphorePermit>), Problem> {
    let too_long = || {
        let why = format!("the body exceeds {MAX_VALUE_BYTES} bytes: split the value over several keys");
        Problem::new(ErrorCode::ValueTooLarge, why)
    };
    // Without a Content-Length, reserve the maximum size.
    let length = match body.size_hint().exact().unwrap_or(MAX_VALUE_BYTES as u64) {
        0 => return Ok((Bytes::new(), None)),
        length if length > MAX_VALUE_BYTES as u64 => return Err(too_long()),
        length => length as u32,
    };
    let until = Instant::now() + timeout;
    let late = || {
        Problem::new(ErrorCode::Timeout, "timed out reading the request body; nothing was changed")
            .with_status(StatusCode::REQUEST_TIMEOUT)
    };
    let busy = || Problem::new(ErrorCode::Overloaded, "the memory budget for request bodies is exhausted; retry later");
    let Ok(memory) = tokio::time::timeout(timeout / 3, budget.clone().acquire_many_owned(length)).await else {
        // A client that is still sending would see a broken connection instead of the refusal.
        let mut body = http_body_util::Limited::new(body, MAX_VALUE_BYTES);
        while let Ok(Some(Ok(_))) = timeout_at(until, http_body_util::BodyExt::frame(&mut body)).await {}
        return Err(busy());
    };
    let read = timeout_at(until, to_bytes(body, MAX_VALUE_BYTES)).await.map_err(|_| late())?;
    let body = read.map_err(|error| match error.into_inner().is::<http_body_util::LengthLimitError>() {
        true => too_long(),
        false => Problem::bad_request("the request body is incomplete or malformed"),
    })?;
    Ok((body, Some(memory.expect("the semaphore is never closed"))))
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test]
    async fn a_body_that_finds_no_memory_is_read_before_it_is_refused() {
        let (reader, reads) = std::sync::mpsc::channel();
        let body = Body::from("value").map_frame(move |frame| {
            reader.send(()).unwrap();
            frame
        });
        let result = read_body(Body::new(body), &Arc::new(Semaphore::new(0)), Duration::from_millis(30)).await;
        assert!(result.is_err() && reads.try_recv().is_ok());
    }
}
