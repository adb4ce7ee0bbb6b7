//! Parsers for the parameters that HTTP and the command line share.
//! Errors are messages for the user.

use std::time::SystemTime;

use base64::Engine as _;
use bytes::Bytes;
use serde_json::Value;
use serde_json::value::RawValue;
use stormglass_node::cells::{Column, Resume, check_family_name};
use stormglass_node::config::parse_duration;

use crate::render::BASE64;

/// FAMILY or FAMILY:QUALIFIER.
pub fn column(text: &str) -> Result<Column, String> {
    let (family, qualifier) = match text.split_once(':') {
        Some((family, qualifier)) => (family, Some(Bytes::from(qualifier.to_string()))),
        None => (text, None),
    };
    check_family_name(family).map_err(|error| error.to_string())?;
    Ok(Column { family: family.to_string(), qualifier })
}

/// Parses the column of a single cell, which needs a qualifier.
pub fn column_of_cell(text: &str) -> Result<Column, String> {
    column(text).and_then(|column| match column.qualifier {
        Some(_) => Ok(column),
        None => {
            Err(format!("column `{text}` has no qualifier: expected {text}:QUALIFIER, or {text}: for an empty one"))
        }
    })
}

/// Parses microseconds since 1970, an RFC 3339 timestamp or an age into microseconds since 1970.
pub fn moment(text: &str) -> Result<u64, String> {
    if let Ok(micros) = text.parse() {
        return Ok(micros);
    }
    let since_1970 = |time: SystemTime| time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let time = match parse_duration(text) {
        Ok(age) => since_1970(SystemTime::now()).saturating_sub(age),
        Err(_) => since_1970(humantime::parse_rfc3339_weak(text).map_err(|_| {
            format!(
                "invalid time `{text}`: expected 2026-12-22T12:00:00Z, an age such as 5m, or microseconds since 1970"
            )
        })?),
    };
    Ok(time.as_micros() as u64)
}

/// Parses the position at which a read of cells resumes.
pub fn place(text: &str) -> Result<Resume, String> {
    let place = context(text).ok().and_then(|bytes| Resume::of_bytes(&bytes));
    place.ok_or_else(|| format!("invalid resume position `{text}`: use the one that the previous read returned"))
}

/// Converts an argument to JSON. Anything that is not valid JSON becomes a string.
pub fn typed_value(text: &str) -> String {
    match serde_json::from_str::<&RawValue>(text) {
        Ok(_) => text.to_string(),
        Err(_) => Value::from(text).to_string(),
    }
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

/// Decodes base64, with or without padding.
pub fn base64(text: &str) -> Result<Bytes, String> {
    BASE64.decode(text).map(Bytes::from).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_a_number_a_date_or_an_age() {
        assert_eq!(moment("17"), Ok(17));
        assert_eq!(moment("1970-01-01T00:00:02Z"), Ok(2_000_000));
        assert!(moment("1h").unwrap() > moment("2h").unwrap());
        assert!(moment("soon").is_err());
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
