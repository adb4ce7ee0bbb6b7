//! A change that is computed from the current value: a patch, or an atomic increment.
//!
//! ```text
//!   41 ── by 1 ──▶ 42          {"seen": {"times": 7}} ── seen.times by -2 ──▶ {"seen": {"times": 5}}          a missing value counts as 0
//! ```

use bytes::Bytes;

use super::json::{self, DEPTH_MAX, Json, Work};
use super::pointer::Pointer;
use super::shape::place;
use super::{Decimal, DocumentError, Patch};

/// See the module.
#[derive(Debug, Clone)]
pub enum Modification {
    Patch(Patch),
    /// Adds to the number at a path; the empty path is the whole value.
    Increment {
        path: String,
        by: Decimal,
    },
}

impl Modification {
    /// Rejects what is malformed regardless of the current value.
    pub fn check(&self) -> Result<(), DocumentError> {
        match self {
            Self::Patch(patch) => patch.check(),
            Self::Increment { path, .. } => pointer(path).map(drop),
        }
    }

    pub fn apply(&self, current: Option<&[u8]>) -> Result<Bytes, DocumentError> {
        match self {
            Self::Patch(patch) => patch.apply(current),
            Self::Increment { path, by } => increment(current, path, *by),
        }
    }
}

fn pointer(path: &str) -> Result<Pointer, DocumentError> {
    let pointer = if path.is_empty() { Pointer::parse(path) } else { Pointer::of_input(path) }?;
    if pointer.steps().len() > DEPTH_MAX {
        return Err(DocumentError::Malformed(format!("invalid path: a document nests at most {DEPTH_MAX} levels")));
    }
    Ok(pointer)
}

fn increment(current: Option<&[u8]>, path: &str, by: Decimal) -> Result<Bytes, DocumentError> {
    let (pointer, mut work) = (pointer(path)?, Work::default());
    let conflict = |problem: &str| {
        let value = if path.is_empty() { "the value".to_string() } else { format!("`{path}`") };
        DocumentError::Conflict(format!("cannot increment {value}: {problem}"))
    };
    let current = current.unwrap_or(if path.is_empty() { b"0" } else { b"{}" });
    json::check(current).map_err(|_| conflict("it is not a number"))?;
    let sum;
    let mut root = Json::of(json::text(current)?);
    match pointer.find(&mut root, &mut work) {
        Ok(there) => {
            let number = there.to_text(&mut work)?.parse::<Decimal>();
            let number = number.map_err(|_| conflict("it is not a number of up to 38 digits"))?;
            let exact = number.checked_add(by).ok_or_else(|| conflict("the result exceeds 38 digits"))?;
            if number.as_integer().and(by.as_integer()).is_some() && exact.as_integer().is_none() {
                return Err(conflict("the result exceeds 64 bits"));
            }
            sum = exact.to_string();
            *there = Json::Text(&sum);
        }
        Err(DocumentError::Conflict(_)) => {
            sum = by.to_string();
            if !place(&mut root, pointer.steps(), Json::Text(&sum), &mut work)? {
                return Err(conflict("a value on its path is not an object"));
            }
        }
        Err(error) => return Err(error),
    }
    Ok(root.to_text(&mut work)?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_increment_adds_to_an_integer_and_creates_a_missing_one() {
        for (current, path, by, expected) in [
            (None, "", 5, "5"),
            (Some(" 41\n"), "", 1, "42"),
            (Some("1.50"), "", 1, "2.50"),
            (None, "a.b", -2, r#"{"a":{"b":-2}}"#),
            (Some(r#"{"x":1.0,"a":{"b":7}}"#), "a.b", -9, r#"{"x":1.0,"a":{"b":-2}}"#),
            (Some(r#"{"l":[1,2]}"#), "l.1", 1, r#"{"l":[1,3]}"#),
        ] {
            assert_eq!(increment(current.map(str::as_bytes), path, Decimal::from(by)), Ok(Bytes::from(expected)));
        }
    }

    #[test]
    fn anything_else_is_refused() {
        for (current, path) in [
            ("text", ""),
            ("1e99", ""),
            ("\"1\"", ""),
            ("9223372036854775807", ""),
            (r#"{"a":1}"#, "a.b"),
            ("[1]", "1"),
        ] {
            assert!(
                matches!(increment(Some(current.as_bytes()), path, 1.into()), Err(DocumentError::Conflict(_))),
                "{current}"
            );
        }
    }
}
