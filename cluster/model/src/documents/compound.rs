//! Compound indexes: the values at several paths form one indexed value, which sorts by the first, then by the second, and so on.
//!
//! ```text
//!   on /city, /age       {"city": "Oslo", "age": 36}   ─▶   "Oslo" 00 01 │ 36 00 01        each part `ordered`, 00 escaped as 00 ff
//!   equals ["Oslo"]      from ["Oslo", 18] until ["Oslo", 65]
//! ```

use serde_json::value::RawValue;

use super::index::{escaped, query_value, scalar_bounds};
use super::{DocumentError, check};

/// The most paths of one index.
pub(super) const PATHS_MAX: usize = 8;

const END: [u8; 2] = [0, 1];

/// Stands for a path without a value, and sorts before every value.
const ABSENT: [u8; 1] = [0x03];

/// The indexed value of a document; `None` if it lacks the first part. A query for a prefix finds it without the others.
pub(super) fn value(parts: Vec<Option<Vec<u8>>>) -> Option<Vec<u8>> {
    parts.first()?.as_ref()?;
    Some(parts.iter().flat_map(|part| closed(part.as_deref().unwrap_or(&ABSENT))).collect())
}

fn closed(part: &[u8]) -> Vec<u8> {
    [&escaped(part)[..], &END].concat()
}

/// The half-open range of indexed values for a query of an index with this many paths. Values are JSON arrays of leading parts.
pub(super) fn bounds(
    paths: usize,
    equals: Option<&str>,
    from: Option<&str>,
    until: Option<&str>,
) -> Result<(Vec<u8>, Vec<u8>), DocumentError> {
    let [equals, from, until] =
        [equals, from, until].map(|json| json.map(|json| Tuple::parse(json, paths)).transpose());
    let equals = equals?;
    let from = from?;
    let until = until?;
    let given = Vec::from_iter([&equals, &from, &until].into_iter().flatten());
    if given.windows(2).any(|pair| pair[0].prefix != pair[1].prefix) {
        let why = r#"the range bounds may differ only in their last value, as in ["Oslo", 18] and ["Oslo", 65]"#;
        return Err(DocumentError::Malformed(why.to_string()));
    }
    let prefix = given.first().map_or(&[][..], |tuple| &tuple.prefix);
    if let Some(whole) = equals.as_ref().filter(|tuple| tuple.length == paths) {
        let value = [prefix, &closed(&query_value(whole.last)?)].concat();
        return Ok((value.clone(), [value, vec![0]].concat()));
    }
    let [equals, from, until] = [&equals, &from, &until].map(|tuple| tuple.as_ref().map(|tuple| tuple.last));
    let (from, until) = scalar_bounds(equals, from, until)?;
    Ok(([prefix, &escaped(&from)].concat(), [prefix, &escaped(&until)].concat()))
}

/// A value of a query.
struct Tuple<'a> {
    length: usize,
    /// All parts but the last, encoded.
    prefix: Vec<u8>,
    last: &'a str,
}

impl<'a> Tuple<'a> {
    /// A scalar stands for an array of one.
    fn parse(json: &'a str, paths: usize) -> Result<Self, DocumentError> {
        check(json.as_bytes())?;
        // Front ends pass what is not JSON as a string, and a mistyped list would then match other rows.
        if json.trim_start().starts_with("\"[") || json.trim_start().starts_with("\"(") {
            let why = r#"invalid list of values: expected JSON with double quotes, such as ["Oslo", 18]"#;
            return Err(DocumentError::Malformed(why.to_string()));
        }
        let parts: Result<Vec<&RawValue>, _> = serde_json::from_str(json);
        let parts = parts.map_or_else(|_| vec![json], |parts| parts.into_iter().map(RawValue::get).collect());
        let Some((last, before)) = parts.split_last().filter(|_| parts.len() <= paths) else {
            return Err(DocumentError::Malformed(format!("expected an array of 1 to {paths} values for this index")));
        };
        let before = before.iter().map(|part| Ok(closed(&query_value(part)?)));
        Ok(Self { length: parts.len(), prefix: before.collect::<Result<Vec<_>, DocumentError>>()?.concat(), last })
    }
}
