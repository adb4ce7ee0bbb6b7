//! Reversible document transformations, the building blocks of a migration.
//!
//! ```text
//!   {"move": {"from": "town", "to": "address.city"}}                          {"town": "Oslo"}      <─▶ {"address": {"city": "Oslo"}}
//!   {"wrap": {"at": "phone"}}                                                 {"phone": "1"}        <─▶ {"phone": ["1"]}
//!   {"split": {"at": "name", "by": " ", "into": ["first", "last"]}}           {"name": "Ada Byron"} <─▶ {"name": {"first": "Ada", "last": "Byron"}}
//! ```
//!
//! A document's shape can be recognized from its content, so a transformation can be applied to either shape. Old and new writers can
//! coexist, and an interrupted migration can restart anywhere. A document that a transformation does not fit is left unchanged.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::DocumentError;
use super::json::{self, Json, Name, Work};
use super::pointer::Pointer;

/// Maximum number of transformations in one migration step.
const CHANGES_MAX: usize = 16;

/// How many objects and arrays a document may nest: the limit of the JSON parser.
const DEPTH_MAX: usize = 127;

/// A reversible transformation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Reshape {
    /// Moves a value, creating missing parent objects and removing those left empty.
    Move {
        /// The old path.
        from: String,
        /// The new path.
        to: String,
    },
    /// Wraps a value in a one-element array.
    Wrap {
        /// The value's path.
        at: String,
    },
    /// Replaces a one-element array with its element. Other arrays are unchanged.
    Unwrap {
        /// The value's path.
        at: String,
    },
    /// Splits a string into an object of named parts. The last part gets the remainder.
    Split {
        /// The value's path.
        at: String,
        /// The separator.
        by: String,
        /// The names of the parts.
        into: Vec<String>,
    },
    /// Joins an object of strings into one string.
    Join {
        /// The value's path.
        at: String,
        /// The separator.
        by: String,
        /// The names of the parts. An object with other members is unchanged.
        of: Vec<String>,
    },
}

impl Reshape {
    /// Parses and validates the transformations of a step.
    pub fn read(text: &str) -> Result<Vec<Self>, DocumentError> {
        let malformed = |why: String| DocumentError::Malformed(why);
        let changes: Vec<Self> = serde_json::from_str(text).map_err(|error| {
            malformed(format!(
                "invalid migration: expected a list of changes, such as [{{\"move\": {{\"from\": \"a\", \
                     \"to\": \"b\"}}}}]: {error}"
            ))
        })?;
        Self::check_new(&changes).map(|()| changes)
    }

    /// Validates a step before it is proposed. A step is reapplied on every read, so one change must not consume the result of another.
    ///
    /// These rules are not part of [`Self::check`], which members run on committed entries and must decide alike in every version.
    pub(crate) fn check_new(changes: &[Self]) -> Result<(), DocumentError> {
        Self::check(changes)?;
        let mut earlier: Vec<(usize, &str, Pointer)> = Vec::new();
        for (number, change) in (1..).zip(changes) {
            for path in change.paths() {
                let pointer = Pointer::of_path(path)?;
                // The other changes put a container at the path, or their inverse does.
                let depth = pointer.steps().len() + usize::from(!matches!(change, Self::Move { .. }));
                if depth > DEPTH_MAX {
                    return Err(DocumentError::Malformed(format!(
                        "change {number} needs {depth} levels of nesting; a document has at most {DEPTH_MAX}"
                    )));
                }
                let conflict = earlier
                    .iter()
                    .find(|(first, _, other)| other.overlaps(&pointer) && !change.wraps_target_of(&changes[first - 1]));
                if let Some((first, other, _)) = conflict {
                    return Err(DocumentError::Malformed(format!(
                        "changes {first} and {number} have overlapping paths (`{other}` and `{path}`), which \
                             can destroy values; run them as separate migrations, and close each before the next"
                    )));
                }
                earlier.push((number, path, pointer));
            }
        }
        Ok(())
    }

    /// Whether this wraps the value that `earlier` moves. That pair is idempotent, and so is its inverse.
    fn wraps_target_of(&self, earlier: &Self) -> bool {
        matches!((earlier, self), (Self::Move { to, .. }, Self::Wrap { at }) if to == at)
    }

    /// Rejects a step that could not be undone.
    pub fn check(changes: &[Self]) -> Result<(), DocumentError> {
        let refuse = |why: &str| Err(DocumentError::Malformed(why.to_string()));
        if changes.is_empty() || changes.len() > CHANGES_MAX {
            return refuse("a migration needs 1 to 16 changes");
        }
        for change in changes {
            let paths = change.paths().into_iter().map(Pointer::of_path).collect::<Result<Vec<_>, _>>()?;
            if let [from, to] = &paths[..]
                && from.overlaps(to)
            {
                return refuse("cannot move a value into itself");
            }
            if let Self::Split { by, into: parts, .. } | Self::Join { by, of: parts, .. } = change
                && (by.is_empty()
                    || parts.len() < 2
                    || parts.iter().enumerate().any(|(place, part)| parts[..place].contains(part)))
            {
                return refuse("a split or join needs at least two distinct parts and a non-empty separator");
            }
        }
        Ok(())
    }

    /// The paths whose values change.
    pub(crate) fn paths(&self) -> Vec<&str> {
        match self {
            Self::Move { from, to } => vec![from, to],
            Self::Wrap { at } | Self::Unwrap { at } | Self::Split { at, .. } | Self::Join { at, .. } => vec![at],
        }
    }

    pub(crate) fn inverse(&self) -> Self {
        match self.clone() {
            Self::Move { from, to } => Self::Move { from: to, to: from },
            Self::Wrap { at } => Self::Unwrap { at },
            Self::Unwrap { at } => Self::Wrap { at },
            Self::Split { at, by, into } => Self::Join { at, by, of: into },
            Self::Join { at, by, of } => Self::Split { at, by, into: of },
        }
    }

    /// The transformed value; `None` if it already has the new shape, or has neither shape.
    fn value(&self, value: &str) -> Option<String> {
        match self {
            Self::Move { .. } => Some(value.to_string()),
            Self::Wrap { .. } => (!value.starts_with('[')).then(|| format!("[{value}]")),
            Self::Unwrap { .. } => {
                let elements: Vec<&serde_json::value::RawValue> = serde_json::from_str(value).ok()?;
                // Nested arrays stay wrapped, or the two shapes could no longer be distinguished.
                let [element] = elements[..] else { return None };
                (!element.get().starts_with('[')).then(|| element.get().to_string())
            }
            Self::Split { by, into, .. } => {
                let text: String = serde_json::from_str(value).ok()?;
                let parts = into.iter().zip(text.splitn(into.len(), by.as_str()));
                Some(
                    serde_json::Value::Object(parts.map(|(name, part)| (name.clone(), part.into())).collect())
                        .to_string(),
                )
            }
            Self::Join { by, of, .. } => {
                let parts: serde_json::Map<String, serde_json::Value> = serde_json::from_str(value).ok()?;
                // The parts must be a prefix of the names, or joining would lose information.
                let known: Option<Vec<&str>> =
                    of.iter().take(parts.len()).map(|name| parts.get(name)?.as_str()).collect();
                Some(serde_json::Value::from(known.filter(|known| !known.is_empty())?.join(by)).to_string())
            }
        }
    }

    fn apply(&self, text: &str) -> Result<Option<String>, DocumentError> {
        let (mut work, mut root) = (Work::default(), Json::of(text));
        let paths = self.paths().into_iter().map(Pointer::of_path).collect::<Result<Vec<_>, _>>()?;
        let Ok(there) = paths[0].find(&mut root, &mut work) else { return Ok(None) };
        let Some(new) = self.value(&there.to_text(&mut work)?) else { return Ok(None) };
        let mut root = Json::of(text);
        match &paths[..] {
            [from, to] => {
                if !place(&mut root, to.steps(), Json::Text(&new), &mut work)? {
                    return Ok(None);
                }
                take(&mut root, from.steps(), &mut work)?;
            }
            _ => *paths[0].find(&mut root, &mut work)? = Json::Text(&new),
        }
        let changed = root.to_text(&mut work)?;
        // A document that an earlier version made too deep can still be changed back.
        Ok((!is_too_deep(&changed) || is_too_deep(text)).then_some(changed))
    }
}

/// Whether otherwise valid JSON nests deeper than a document may. Counting brackets first spares most documents the parser.
fn is_too_deep(text: &str) -> bool {
    text.bytes().filter(|byte| matches!(byte, b'[' | b'{')).count() > DEPTH_MAX && json::check(text.as_bytes()).is_err()
}

/// Stores a value at a path, creating missing objects. Returns `false` if a non-object is in the way.
fn place<'a>(there: &mut Json<'a>, steps: &[String], value: Json<'a>, work: &mut Work) -> Result<bool, DocumentError> {
    let [step, rest @ ..] = steps else {
        *there = value;
        return Ok(true);
    };
    let Json::Object(members) = there.open(work)? else { return Ok(false) };
    work.spend(members.len())?;
    let found = members.iter().position(|(name, _)| name.read() == *step);
    let found = found.unwrap_or_else(|| {
        members.push((Name::new(step), Json::Object(Vec::new())));
        members.len() - 1
    });
    place(&mut members[found].1, rest, value, work)
}

/// Removes the value at a path, and any objects left empty.
fn take(there: &mut Json<'_>, steps: &[String], work: &mut Work) -> Result<(), DocumentError> {
    let ([step, rest @ ..], Json::Object(members)) = (steps, there.open(work)?) else { return Ok(()) };
    if let Some(found) = members.iter().position(|(name, _)| name.read() == *step) {
        let is_gone = rest.is_empty() || {
            let within = &mut members[found].1;
            take(within, rest, work)?;
            matches!(within, Json::Object(left) if left.is_empty())
        };
        if is_gone {
            members.remove(found);
        }
    }
    Ok(())
}

/// Applies the transformations; `None` if the document is unchanged.
pub(crate) fn reshaped(document: &Bytes, changes: &[Reshape]) -> Option<Bytes> {
    let mut text = std::borrow::Cow::Borrowed(json::text(document).ok()?);
    for change in changes {
        if let Ok(Some(changed)) = change.apply(&text) {
            text = changed.into();
        }
    }
    match text {
        std::borrow::Cow::Owned(text) if text.as_bytes() != &document[..] => Some(text.into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn undone(changes: &[Reshape]) -> Vec<Reshape> {
        changes.iter().rev().map(Reshape::inverse).collect()
    }

    fn shape(document: &str, changes: &[Reshape]) -> String {
        let document = Bytes::from(document.to_string());
        String::from_utf8(reshaped(&document, changes).unwrap_or(document).to_vec()).unwrap()
    }

    #[test]
    fn a_step_changes_old_documents_leaves_new_ones_and_is_undone() {
        for (step, old, new) in [
            (
                r#"[{"move": {"from": "town", "to": "address.city"}}]"#,
                r#"{"n":1.0,"town":"Oslo"}"#,
                r#"{"n":1.0,"address":{"city":"Oslo"}}"#,
            ),
            (
                r#"[{"move": {"from": "phone", "to": "phones"}}, {"wrap": {"at": "phones"}}]"#,
                r#"{"phone":"1"}"#,
                r#"{"phones":["1"]}"#,
            ),
            (
                r#"[{"split": {"at": "name", "by": " ", "into": ["first", "last"]}}]"#,
                r#"{"name":"Ada King Byron"}"#,
                r#"{"name":{"first":"Ada","last":"King Byron"}}"#,
            ),
        ] {
            let step = Reshape::read(step).unwrap();
            assert_eq!(shape(old, &step), new);
            assert_eq!(reshaped(&Bytes::from(new), &step), None);
            assert_eq!(shape(new, &undone(&step)), old);
            assert_eq!(reshaped(&Bytes::from(old), &undone(&step)), None);
        }
    }

    #[test]
    fn an_old_writer_of_a_document_with_both_shapes_is_the_last_one() {
        let step = Reshape::read(r#"[{"move": {"from": "town", "to": "address.city"}}]"#).unwrap();
        assert_eq!(
            shape(r#"{"address":{"city":"Oslo","zip":1},"town":"Rome"}"#, &step),
            r#"{"address":{"city":"Rome","zip":1}}"#
        );
        assert_eq!(
            shape(r#"{"address":"none","town":"Rome"}"#, &step),
            r#"{"address":"none","town":"Rome"}"#,
            "it does not fit"
        );
    }

    fn moved(from: &str, to: &str) -> Reshape {
        Reshape::Move { from: from.to_string(), to: to.to_string() }
    }

    #[test]
    fn overlapping_changes_cannot_be_proposed_but_committed_ones_still_apply() {
        let wrap = |at: &str| Reshape::Wrap { at: at.to_string() };
        for step in [
            vec![moved("name", "login"), moved("full", "name")],
            vec![moved("a", "t"), moved("b", "a"), moved("t", "b")],
            vec![moved("a", "c"), moved("b", "c")],
            vec![moved("a.b", "x"), moved("y", "/a/b")],
            vec![moved("a", "b.c"), wrap("b")],
            vec![wrap("b"), moved("a", "b")],
            vec![moved("a", "b"), wrap("b"), wrap("b")],
        ] {
            assert!(Reshape::check_new(&step).unwrap_err().to_string().contains("overlapping paths"), "{step:?}");
            assert!(Reshape::check(&step).is_ok(), "{step:?}");
        }
        assert!(Reshape::check_new(&[moved("a", "x.a"), moved("ab", "x.ab")]).is_ok());
    }

    #[test]
    fn a_path_is_refused_exactly_when_its_result_is_too_deep_for_a_document() {
        for (depth, fits) in [(DEPTH_MAX, true), (DEPTH_MAX + 1, false)] {
            let step = [moved("a", &vec!["b"; depth].join("."))];
            assert_eq!(reshaped(&Bytes::from(r#"{"a":1}"#), &step).is_some(), fits);
            assert_eq!(Reshape::check_new(&step).is_ok(), fits);
            assert_eq!(Reshape::check_new(&undone(&step)).is_ok(), fits);
            assert_eq!(Reshape::check_new(&[Reshape::Wrap { at: "/b".repeat(depth - 1) }]).is_ok(), fits);
        }
    }

    #[test]
    fn a_document_that_would_become_too_deep_stays_as_it_is() {
        let step = [moved("a", &vec!["b"; DEPTH_MAX].join("."))];
        assert_eq!(shape(r#"{"a":[1]}"#, &step), r#"{"a":[1]}"#);
        let too_deep = shape(r#"{"a":1}"#, &step).replace('1', "[1]");
        assert_eq!(shape(&too_deep, &undone(&step)), r#"{"a":[1]}"#);
    }

    #[test]
    fn what_could_not_be_undone_is_refused() {
        for wrong in [
            "[]",
            r#"{"move": {}}"#,
            r#"[{"move": {"from": "a", "to": "a.b"}}]"#,
            r#"[{"split": {"at": "a", "by": "", "into": ["b", "c"]}}]"#,
            r#"[{"split": {"at": "a", "by": " ", "into": ["b", "b"]}}]"#,
            r#"[{"wrap": {"at": ""}}]"#,
        ] {
            assert!(Reshape::read(wrong).is_err(), "{wrong}");
        }
    }
}
