//! Parses a request's query string and conditional headers.
//!
//! ```text
//!   /v1/keys/caf%C3%A9?keyspace=users&consistency=one&timeout=2s&report
//!            ╰ bytes    ╰ as --keyspace, --consistency, --timeout and --report of the command line
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use axum::http::header::{IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName, Uri};
use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, percent_decode, percent_encode};
use stormglass_node::client::{Client, Condition};
use stormglass_node::config::parse_duration;
use stormglass_node::coordinator::Level;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;
use stormglass_node::world::ClusterWorld;

use super::Served;
use super::problem::Problem;

/// Parameters that every data request accepts.
const COMMON: [&str; 4] = ["keyspace", "consistency", "timeout", "report"];

/// The default request timeout.
const USUAL_TIMEOUT: Duration = Duration::from_secs(5);

/// A request's parsed query parameters.
#[derive(Debug)]
pub(super) struct Query {
    pub(super) keyspace: String,
    pub(super) level: Option<Level>,
    pub(super) timeout: Duration,
    /// Whether the response includes the consistency report.
    pub(super) wants_report: bool,
    /// Endpoint-specific parameters.
    more: BTreeMap<String, Bytes>,
}

impl Query {
    /// Parses the query string. `more` lists the parameters accepted in addition to the common ones.
    pub(super) fn of(uri: &Uri, more: &[&str]) -> Result<Self, Problem> {
        let mut said: BTreeMap<String, Bytes> = BTreeMap::new();
        for part in uri.query().unwrap_or_default().split('&').filter(|part| !part.is_empty()) {
            let (name, value) = part.split_once('=').unwrap_or((part, ""));
            if !COMMON.contains(&name) && !more.contains(&name) {
                let known = COMMON.iter().chain(more).copied().collect::<Vec<_>>().join(", ");
                return Err(Problem::bad_request(format!("unknown parameter `{name}`: expected one of {known}")));
            }
            let value = percent_decode(value.replace('+', " ").as_bytes()).collect::<Vec<u8>>();
            if said.insert(name.to_string(), value.into()).is_some() {
                return Err(Problem::bad_request(format!("duplicate parameter `{name}`")));
            }
        }
        let mut text = |name: &str| match said.remove(name).map(|value| String::from_utf8(value.to_vec())) {
            Some(Err(_)) => Err(Problem::bad_request(format!("parameter `{name}` is not valid UTF-8"))),
            Some(Ok(value)) => Ok(Some(value)),
            None => Ok(None),
        };
        let keyspace = text("keyspace")?.unwrap_or_default();
        let level = text("consistency")?.map(|level| level.parse::<Level>()).transpose();
        let level = level.map_err(|error| Problem::new(ErrorCode::InvalidConsistencyLevel, error.to_string()))?;
        let timeout = text("timeout")?.map(|timeout| parse_duration(&timeout)).transpose();
        let timeout = timeout.map_err(Problem::bad_request)?.unwrap_or(USUAL_TIMEOUT);
        let wants_report = text("report")?.is_some_and(|wants| wants != "false");
        Ok(Self { keyspace, level, timeout, wants_report, more: said })
    }

    /// An endpoint-specific parameter; empty if absent.
    pub(super) fn bytes(&self, name: &str) -> Bytes {
        self.more.get(name).cloned().unwrap_or_default()
    }

    /// An endpoint-specific parameter as text; `None` if absent.
    pub(super) fn text(&self, name: &str) -> Result<Option<String>, Problem> {
        let text = self.more.get(name).map(|said| String::from_utf8(said.to_vec()));
        text.transpose().map_err(|_| Problem::bad_request(format!("parameter `{name}` is not valid UTF-8")))
    }

    /// Whether a parameter is present, with or without a value.
    pub(super) fn has(&self, name: &str) -> bool {
        self.more.contains_key(name)
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<usize>, Problem> {
        let Some(said) = self.more.get(name) else { return Ok(None) };
        let number = std::str::from_utf8(said).ok().and_then(|text| text.parse().ok());
        number
            .map(Some)
            .ok_or_else(|| Problem::bad_request(format!("parameter `{name}` must be a non-negative integer")))
    }

    /// A client for the keyspace. It has no session: HTTP clients state what they have seen in their own headers.
    pub(super) fn client<W: ClusterWorld>(&self, served: &Served<W>) -> Client<W> {
        Client::within(&served.node).in_keyspace(&self.keyspace).without_session()
    }
}

/// The decoded part of the path after the prefix `before`.
pub(super) fn rest_of_path(uri: &Uri, before: &str) -> Bytes {
    let rest = uri.path().strip_prefix(before).unwrap_or_default();
    percent_decode(rest.as_bytes()).collect::<Vec<u8>>().into()
}

/// Percent-encodes bytes as a path segment.
pub(super) fn part_of_path(bytes: &[u8]) -> PercentEncode<'_> {
    const ESCAPED: AsciiSet = NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    percent_encode(bytes, &ESCAPED)
}

/// A version as an ETag.
pub(super) fn etag(version: Stamp) -> String {
    format!("\"{version}\"")
}

/// The precondition of a write.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Precondition {
    /// The key has a value.
    Present,
    /// A condition that the cluster checks itself.
    Of(Condition),
}

/// Parses a write's `If-Match` and `If-None-Match` headers.
pub(super) fn precondition(headers: &HeaderMap) -> Result<Option<Precondition>, Problem> {
    let both = (single(headers, IF_MATCH)?, single(headers, IF_NONE_MATCH)?);
    match both {
        (None, None) => Ok(None),
        (Some("*"), None) => Ok(Some(Precondition::Present)),
        (Some(tag), None) => Ok(Some(Precondition::Of(Condition::Version(version(tag)?)))),
        (None, Some("*")) => Ok(Some(Precondition::Of(Condition::Absent))),
        (None, Some(_)) => {
            Err(Problem::bad_request("If-None-Match on a write must be `*`, which requires that the key has no value"))
        }
        (Some(_), Some(_)) => Err(Problem::bad_request("If-Match cannot be combined with If-None-Match")),
    }
}

/// Whether `If-None-Match` names this version.
pub(super) fn is_known(headers: &HeaderMap, present: Stamp) -> Result<bool, Problem> {
    let tags = single(headers, IF_NONE_MATCH)?.unwrap_or_default();
    let present = etag(present);
    Ok(tags.split(',').map(|tag| tag.trim().trim_start_matches("W/")).any(|tag| tag == "*" || tag == present))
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

fn version(tag: &str) -> Result<Stamp, Problem> {
    let version = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"')).and_then(|tag| tag.parse().ok());
    version.ok_or_else(|| {
        Problem::bad_request(format!("invalid If-Match {tag}: expected an ETag such as \"1790000000.123456+0@n1\""))
    })
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn uri(text: &str) -> Uri {
        text.parse().unwrap()
    }

    #[test]
    fn query_parameters_match_the_command_line_flags() {
        let query =
            Query::of(&uri("/v1/keys?keyspace=a%26b&consistency=one&timeout=250ms&report&from=%FF+x"), &["from"]);
        let query = query.unwrap();
        assert_eq!((&query.keyspace[..], query.level), ("a&b", Some("one".parse().unwrap())));
        assert_eq!((query.timeout, query.wants_report), (Duration::from_millis(250), true));
        assert_eq!(query.bytes("from"), &b"\xff x"[..]);
        for wrong in ["keyspaces=a", "keyspace=%FF", "consistency=most", "timeout=soon", "report&report", "from=a"] {
            assert!(Query::of(&uri(&format!("/v1/keys?{wrong}")), &[]).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_key_is_whatever_bytes_the_path_writes() {
        assert_eq!(rest_of_path(&uri("/v1/keys/a%2Fb/c%00%ff"), "/v1/keys/"), &b"a/b/c\x00\xff"[..]);
    }

    #[test]
    fn etags_are_versions_and_conditions() {
        let stamp: Stamp = "1790000000.123456+0@n1".parse().unwrap();
        let with =
            |name: HeaderName, value: &'static str| HeaderMap::from_iter([(name, HeaderValue::from_static(value))]);
        let of = |headers: HeaderMap| precondition(&headers);
        assert_eq!(of(HeaderMap::new()).unwrap(), None);
        assert_eq!(of(with(IF_MATCH, "*")).unwrap(), Some(Precondition::Present));
        let wanted = Precondition::Of(Condition::Version(stamp));
        assert_eq!(of(with(IF_MATCH, "\"1790000000.123456+0@n1\"")).unwrap(), Some(wanted));
        assert_eq!(of(with(IF_NONE_MATCH, "*")).unwrap(), Some(Precondition::Of(Condition::Absent)));
        assert!(of(with(IF_MATCH, "1790000000.123456+0@n1")).is_err(), "no quotes");
        assert!(of(with(IF_NONE_MATCH, "\"a\"")).is_err());
        assert!(is_known(&with(IF_NONE_MATCH, "\"x\", W/\"1790000000.123456+0@n1\""), stamp).unwrap());
        assert!(!is_known(&with(IF_NONE_MATCH, "\"x\""), stamp).unwrap());
    }
}
