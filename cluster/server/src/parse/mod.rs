//! Parsers for the parameters that HTTP and the command line share.
//! Errors are messages for the user.

mod cells;
mod query;
mod time;
mod transaction;

use std::str::FromStr;

use base64::Engine as _;
use bytes::Bytes;
use serde_json::Value;
use serde_json::value::RawValue;
use stormglass_client::Start;
use stormglass_node::cells::{Family, check_family_name};
use stormglass_node::config::parse_duration;
use stormglass_node::metadata::Feed;

pub use self::cells::{CellFilter, column, column_of_cell, deletion, place};
pub use self::query::{condition, refinement};
pub use self::time::{moment, timeout, timestamp, ttl};
pub(crate) use self::transaction::NewTransaction;
pub use self::transaction::transaction;
use crate::render::BASE64;

/// Parses a switch. One that is given without a value is on.
pub fn boolean(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "" | "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err(format!("invalid value `{text}`: expected true or false")),
    }
}

/// Parses a count of at least 1 that fits its type.
pub fn count<T: FromStr + Default + PartialOrd>(text: &str) -> Result<T, String> {
    let count = text.parse().ok().filter(|count| *count > T::default());
    count.ok_or_else(|| format!("invalid count `{text}`: expected a whole number from 1 that is not out of range"))
}

/// Parses a column family with its retention rules: `readings`, or `readings:versions=3,age=7d`.
pub fn family(text: &str) -> Result<(String, Family), String> {
    let (name, rules) = text.split_once(':').unwrap_or((text, ""));
    check_family_name(name).map_err(|error| error.to_string())?;
    let mut family = Family::default();
    for rule in rules.split(',').filter(|rule| !rule.is_empty()) {
        match rule.split_once('=') {
            Some(("versions", count)) if family.versions.is_none() => {
                family.versions = Some(count.parse().map_err(|_| format!("invalid number of versions `{count}`"))?);
            }
            Some(("age", age)) if family.age_micros.is_none() => family.age_micros = Some(age_micros(age)?),
            _ => {
                return Err(format!(
                    "invalid retention rule `{rule}`: expected versions=N or age=TIME, such as age=7d, each at most once"
                ));
            }
        }
    }
    Ok((name.to_string(), family))
}

/// Parses the age up to which a family retains cells.
pub(crate) fn age_micros(text: &str) -> Result<u64, String> {
    Ok(u64::try_from(parse_duration(text)?.as_micros()).unwrap_or(u64::MAX))
}

/// Converts an argument to JSON. Anything that is not valid JSON becomes a string.
pub fn typed_value(text: &str) -> String {
    match serde_json::from_str::<&RawValue>(text) {
        Ok(_) => text.to_string(),
        Err(_) => Value::from(text).to_string(),
    }
}

/// Like [`typed_value`], but refuses a string in the quotes of another language, which would match nothing.
pub fn value(text: &str) -> Result<String, String> {
    let json = typed_value(text);
    let is_quoted =
        ['\'', '"'].iter().any(|quote| text.len() > 1 && text.starts_with(*quote) && text.ends_with(*quote));
    if is_quoted && json != text {
        return Err(format!("invalid value {text}: write text without quotes, or as a JSON string in double quotes"));
    }
    Ok(json)
}

/// The part of a range that begins with `prefix`.
pub fn narrowed(from: Bytes, until: Bytes, prefix: &Bytes) -> (Bytes, Bytes) {
    let end = end_of_prefix(prefix);
    let until = if until.is_empty() || (!end.is_empty() && end < until) { end } else { until };
    (from.max(prefix.clone()), until)
}

/// The smallest key after all keys with `prefix`; empty if there is none.
fn end_of_prefix(prefix: &[u8]) -> Bytes {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            break;
        }
    }
    Bytes::from(end)
}

/// Decodes a causal context printed by `get`.
pub fn context(text: &str) -> Result<Bytes, String> {
    base64(text).map_err(|error| format!("invalid context ({error}): pass it exactly as it was returned"))
}

/// Decodes the token of a page. The URL of a next page has it in standard base64.
pub fn token(text: &str) -> Result<Bytes, String> {
    let standard = text.replace('-', "+").replace('_', "/");
    base64(&standard).map_err(|error| format!("invalid token ({error}): pass it exactly as it was returned"))
}

/// Decodes base64, with or without padding.
pub fn base64(text: &str) -> Result<Bytes, String> {
    BASE64.decode(text).map(Bytes::from).map_err(|error| error.to_string())
}

/// Bytes that are given as text in the field `name`, or in `name_base64`.
pub(crate) fn one_of(name: &str, text: Option<String>, encoded: Option<String>) -> Result<Bytes, String> {
    match (text, encoded) {
        (Some(text), None) => Ok(text.into()),
        (None, Some(encoded)) => base64(&encoded).map_err(|error| format!("invalid `{name}_base64`: {error}")),
        _ => Err(format!("expected exactly one of `{name}` and `{name}_base64`")),
    }
}

/// Parses how long a change feed keeps its changes.
pub fn retention(text: &str) -> Result<std::time::Duration, String> {
    let is_allowed = |time: &_| (Feed::RETENTION_MIN..=Feed::RETENTION_MAX).contains(time);
    Some(parse_duration(text)?)
        .filter(is_allowed)
        .ok_or_else(|| format!("invalid retention `{text}`: expected 1s to 365d"))
}

/// The size limit of a change feed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct SizeLimit {
    /// `None` for no limit.
    pub max_bytes: Option<u64>,
}

/// Parses a size such as `10GiB`, or `none`.
pub fn size_limit(text: &str) -> Result<SizeLimit, String> {
    if text.eq_ignore_ascii_case("none") {
        return Ok(SizeLimit { max_bytes: None });
    }
    match stormglass_world::quantity::bytes(text) {
        Ok(bytes) if bytes >= 1 << 20 => Ok(SizeLimit { max_bytes: Some(bytes) }),
        _ => Err(format!("invalid size limit `{text}`: expected 1MiB or more, such as `10GiB`, or `none`")),
    }
}

/// Parses where to begin in a feed without a cursor.
pub fn feed_start(text: &str) -> Result<Start, String> {
    match text {
        "now" => Ok(Start::Now),
        "oldest" => Ok(Start::Oldest),
        "rows" => Ok(Start::AllRows),
        _ => Err(format!("invalid start `{text}`: expected now, oldest or rows")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_family_has_optional_retention_rules() {
        let kept = |text: &str| family(text).unwrap().1;
        assert_eq!(kept("f"), Family::default());
        assert_eq!(kept("f:versions=3,age=2s"), Family { versions: Some(3), age_micros: Some(2_000_000) });
        for wrong in ["", "a b", "f:versions", "f:versions=x", "f:age=soon", "f:size=3", "f:age=1d,age=2d"] {
            assert!(family(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn invalid_json_becomes_a_string() {
        let typed =
            [("36", "36"), ("London", "\"London\""), ("\"36\"", "\"36\""), ("null", "null"), ("a\"b", "\"a\\\"b\"")];
        for (text, value) in typed {
            assert_eq!(typed_value(text), value, "{text}");
        }
    }

    #[test]
    fn a_prefix_ends_where_the_next_one_begins() {
        for (prefix, end) in [(&b"ab"[..], &b"ac"[..]), (b"a\xff", b"b"), (b"\xff\xff", b""), (b"", b"")] {
            assert_eq!(end_of_prefix(prefix), end, "{prefix:?}");
        }
    }
}
