//! Reversible document transformations, the building blocks of a migration.
//!
//! ```text
//!   {"move": {"from": "town", "to": "address.city"}}                          {"town": "Oslo"}      <─▶ {"address": {"city": "Oslo"}}
//!   {"wrap": {"at": "phone"}}                                                 {"phone": "1"}        <─▶ {"phone": ["1"]}
//!   {"split": {"at": "name", "by": " ", "into": ["first", "last"]}}           {"name": "Ada Byron"} <─▶ {"name": {"first": "Ada", "last": "Byron"}}
//!   {"move": {"from": "items[].n", "to": "items[].count"}}                    {"items": [{"n": 2}]} <─▶ {"items": [{"count": 2}]}
//! ```
//!
//! A transformation leaves a document unchanged if the value is missing or of another type. `conversion.rs` checks that nothing is lost.

use serde::{Deserialize, Serialize};

use super::DocumentError;
use super::json::{self, DEPTH_MAX, Json, Name, Work};
use super::pointer::{self, Pointer};
use crate::limits::MAX_VALUE_BYTES;

/// Maximum number of transformations in one migration step.
const CHANGES_MAX: usize = 16;

/// How a dotted path is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Syntax {
    /// Below cluster version 3: `[]` is part of a name.
    Plain,
    /// `[]` stands for every element of an array.
    Arrays,
}

/// A path through any number of arrays.
#[derive(Debug)]
struct Path {
    /// Each leads to an array, from an element of the previous one.
    arrays: Vec<Pointer>,
    /// From an element of the last array to the value.
    rest: Pointer,
}

impl Path {
    fn parse(text: &str, syntax: Syntax) -> Result<Self, DocumentError> {
        if syntax == Syntax::Plain || text.starts_with('/') || !text.contains("[]") {
            return Ok(Self { arrays: Vec::new(), rest: Pointer::of_path(text)? });
        }
        let part = |(place, part): (usize, &str)| match (place, part.strip_prefix('.')) {
            _ if part.is_empty() => Pointer::parse(""),
            (0, _) => Pointer::of_path(part),
            (_, Some(part)) if !part.starts_with('/') => Pointer::of_path(part),
            _ => Err(DocumentError::Malformed(format!("invalid path `{text}`: expected `.` and a name after `[]`"))),
        };
        let mut arrays = text.split("[]").enumerate().map(part).collect::<Result<Vec<_>, _>>()?;
        let rest = arrays.pop().expect("a split has at least one part");
        Ok(Self { arrays, rest })
    }

    /// How many of a filter's steps lead to this path; `None` if they lead elsewhere. A filter may omit positions in arrays.
    fn steps_taken(&self, steps: &[String]) -> Option<usize> {
        let mut rest = steps;
        for array in &self.arrays {
            rest = rest.strip_prefix(array.steps())?;
            if rest.first().is_some_and(|step| pointer::place(step).is_some()) {
                rest = &rest[1..];
            }
        }
        Some(steps.len() - rest.strip_prefix(self.rest.steps())?.len())
    }

    fn depth(&self) -> usize {
        self.arrays.iter().map(|array| array.steps().len() + 1).sum::<usize>() + self.rest.steps().len()
    }
}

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
        /// The names of the parts. A document with other members there is not converted.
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
        // A restore proposes stored changes again, so only new text is held to the notation.
        for path in changes.iter().flat_map(Self::paths).filter(|path| !path.starts_with("[]")) {
            Pointer::of_input(&path.replace("[]", ""))?;
        }
        Self::check_new(&changes).map(|()| changes)
    }

    /// Validates a step before it is proposed.
    ///
    /// These rules are not part of [`Self::check`], which members run on committed entries and must decide alike in every version.
    pub fn check_new(changes: &[Self]) -> Result<(), DocumentError> {
        Self::check(changes)?;
        for (number, change) in (1..).zip(changes) {
            let refuse = |why: String| Err(DocumentError::Malformed(format!("change {number} {why}")));
            let paths = change.parsed_paths(Syntax::Arrays)?;
            // The other changes put a container at the path, or their inverse does.
            let container = usize::from(!matches!(change, Self::Move { .. }));
            if let Some(depth) = paths.iter().map(|path| path.depth() + container).find(|depth| *depth > DEPTH_MAX) {
                return refuse(format!("needs {depth} levels of nesting; a document has at most {DEPTH_MAX}"));
            }
            if let [from, to] = &paths[..]
                && (from.arrays != to.arrays || from.rest.overlaps(&to.rest))
            {
                return refuse("must move a member within the same array element, as in `a[].x` to `a[].y`".into());
            }
        }
        Ok(())
    }

    /// Checks that no change touches the paths of another, so that a document's content tells its version.
    pub(crate) fn check_disjoint(changes: &[Self]) -> Result<(), DocumentError> {
        let mut earlier: Vec<(usize, &str, Pointer)> = Vec::new();
        for (number, change) in (1..).zip(changes) {
            for path in change.paths() {
                let pointer = Pointer::of_path(&path.replace("[]", ".[]"))?;
                let conflict = earlier
                    .iter()
                    .find(|(first, _, other)| other.overlaps(&pointer) && !change.wraps_target_of(&changes[first - 1]));
                if let Some((first, other, _)) = conflict {
                    return Err(DocumentError::Malformed(format!(
                        "changes {first} and {number} have overlapping paths (`{other}` and `{path}`)"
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
    pub fn paths(&self) -> Vec<&str> {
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

    /// The transformed value; `None` if it is of another type.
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

    fn parsed_paths(&self, syntax: Syntax) -> Result<Vec<Path>, DocumentError> {
        self.paths().into_iter().map(|path| Path::parse(path, syntax)).collect()
    }

    /// Where the scalar at a filter's path is after this transformation; `None` if the documents that it transforms have none there.
    pub(super) fn follow(&self, mut steps: Vec<String>, syntax: Syntax) -> Option<Vec<String>> {
        let paths = self.parsed_paths(syntax).ok()?;
        let Some(taken) = paths[0].steps_taken(&steps) else {
            let is_destination = paths.get(1).is_some_and(|to| to.steps_taken(&steps).is_some());
            return (!is_destination).then_some(steps);
        };
        let is_below = taken < steps.len();
        let is_element = is_below && pointer::place(&steps[taken]).is_some();
        match self {
            Self::Move { .. } => {
                steps.splice(taken - paths[0].rest.steps().len()..taken, paths[1].rest.steps().iter().cloned());
            }
            Self::Wrap { .. } if is_element => return None,
            Self::Unwrap { .. } if is_element => drop(steps.remove(taken)),
            Self::Split { .. } if is_below => return None,
            Self::Split { into, .. } => steps.extend(into.first().cloned()),
            Self::Join { .. } if is_below => steps.truncate(taken),
            Self::Join { .. } => return None,
            Self::Wrap { .. } | Self::Unwrap { .. } => {}
        }
        Some(steps)
    }

    /// Transforms a document; `None` if there is nothing to transform.
    pub(super) fn apply(&self, text: &str, syntax: Syntax, work: &mut Work) -> Result<Option<String>, DocumentError> {
        let too_deep = || DocumentError::TooLarge(format!("the document would nest more than {DEPTH_MAX} levels"));
        let paths = self.parsed_paths(syntax)?;
        if paths.iter().any(|path| path.depth() > DEPTH_MAX) {
            return Err(too_deep());
        }
        match self.apply_within(text, &paths[0].arrays, &paths, work)? {
            // A document that an earlier version made too deep can still be changed back.
            Some(changed) if is_too_deep(&changed) && !is_too_deep(text) => Err(too_deep()),
            changed => Ok(changed),
        }
    }

    /// Transforms every element of the first of `arrays`, or the value itself if there is none.
    fn apply_within(
        &self,
        text: &str,
        arrays: &[Pointer],
        paths: &[Path],
        work: &mut Work,
    ) -> Result<Option<String>, DocumentError> {
        let [array, inner @ ..] = arrays else { return self.apply_here(text, paths, work) };
        let mut changed = Vec::new();
        let mut root = Json::of(text);
        let Some(there) = found(array.find(&mut root, work))? else { return Ok(None) };
        let Json::Array(elements) = there.open(work)? else { return Ok(None) };
        let mut bytes = 0;
        for element in elements.iter() {
            let new = self.apply_within(&element.to_text(work)?, inner, paths, work)?;
            bytes += new.as_ref().map_or(0, String::len);
            if bytes > MAX_VALUE_BYTES {
                return Err(DocumentError::TooLarge(format!("the document would exceed {MAX_VALUE_BYTES} bytes")));
            }
            changed.push(new);
        }
        if changed.iter().all(Option::is_none) {
            return Ok(None);
        }
        for (element, changed) in elements.iter_mut().zip(&changed) {
            changed.iter().for_each(|changed| *element = Json::Text(changed));
        }
        root.to_text(work).map(Some)
    }

    fn apply_here(&self, text: &str, paths: &[Path], work: &mut Work) -> Result<Option<String>, DocumentError> {
        let mut root = Json::of(text);
        let Some(there) = found(paths[0].rest.find(&mut root, work))? else { return Ok(None) };
        let Some(new) = self.value(&there.to_text(work)?) else { return Ok(None) };
        let (Self::Move { to: name, .. }, [from, to]) = (self, paths) else {
            *there = Json::Text(&new);
            return root.to_text(work).map(Some);
        };
        let conflict = |why: String| Err(DocumentError::Conflict(why));
        if found(to.rest.find(&mut root, work))?.is_some() {
            return conflict(format!("`{name}` already exists"));
        }
        if !place(&mut root, to.rest.steps(), Json::Text(&new), work)? {
            return conflict(format!("a value on the path `{name}` is not an object"));
        }
        if !take(&mut root, from.rest.steps(), work)? {
            return conflict(format!("cannot move an element out of its array to `{name}`"));
        }
        root.to_text(work).map(Some)
    }
}

/// The part of a path before its first `[]`.
pub fn outside_arrays(path: &str) -> &str {
    if path.starts_with('/') { path } else { path.split("[]").next().unwrap_or(path) }
}

/// Distinguishes a missing value from an exceeded limit.
fn found<T>(result: Result<T, DocumentError>) -> Result<Option<T>, DocumentError> {
    match result {
        Err(DocumentError::Conflict(_)) => Ok(None),
        result => result.map(Some),
    }
}

/// Whether otherwise valid JSON nests deeper than a document may. Counting brackets first spares most documents the parser.
fn is_too_deep(text: &str) -> bool {
    text.bytes().filter(|byte| matches!(byte, b'[' | b'{')).count() > DEPTH_MAX && json::check(text.as_bytes()).is_err()
}

/// Stores a value at a path, creating missing objects. Returns `false` if a scalar is in the way, or an array lacks the element.
pub(super) fn place<'a>(
    there: &mut Json<'a>,
    steps: &[String],
    value: Json<'a>,
    work: &mut Work,
) -> Result<bool, DocumentError> {
    let [step, rest @ ..] = steps else {
        *there = value;
        return Ok(true);
    };
    let next = match there.open(work)? {
        Json::Object(members) => {
            work.spend(members.len())?;
            let found = members.iter().position(|(name, _)| name.read() == *step);
            let found = found.unwrap_or_else(|| {
                members.push((Name::new(step), Json::Object(Vec::new())));
                members.len() - 1
            });
            Some(&mut members[found].1)
        }
        Json::Array(elements) => pointer::place(step).and_then(|place| elements.get_mut(place)),
        Json::Text(_) => None,
    };
    next.map_or(Ok(false), |next| place(next, rest, value, work))
}

/// Removes the member at a path, and any members left empty. Returns `false` if the path names no member.
fn take(there: &mut Json<'_>, steps: &[String], work: &mut Work) -> Result<bool, DocumentError> {
    let [step, rest @ ..] = steps else { return Ok(false) };
    match there.open(work)? {
        Json::Object(members) => {
            let Some(found) = members.iter().position(|(name, _)| name.read() == *step) else { return Ok(false) };
            let within = &mut members[found].1;
            let is_taken = rest.is_empty() || take(within, rest, work)?;
            if rest.is_empty() || matches!(within, Json::Object(left) if left.is_empty()) {
                members.remove(found);
            }
            Ok(is_taken)
        }
        Json::Array(elements) => {
            let element = pointer::place(step).and_then(|place| elements.get_mut(place));
            element.map_or(Ok(false), |element| take(element, rest, work))
        }
        Json::Text(_) => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::documents::Conversion;

    fn moved(from: &str, to: &str) -> Reshape {
        Reshape::Move { from: from.to_string(), to: to.to_string() }
    }

    #[test]
    fn overlapping_changes_and_array_paths_need_stored_versions() {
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
            assert!(Reshape::check_disjoint(&step).is_err(), "{step:?}");
            assert!(Reshape::check_new(&step).is_ok(), "{step:?}");
        }
        assert!(Reshape::check_new(&[moved("l[].a", "l[].b")]).is_ok());
        assert!(Reshape::check_disjoint(&[moved("a", "x.a"), moved("ab", "x.ab")]).is_ok());
    }

    #[test]
    fn a_path_is_refused_exactly_when_its_result_is_too_deep_for_a_document() {
        for (depth, fits) in [(DEPTH_MAX, true), (DEPTH_MAX + 1, false)] {
            let step = [moved("a", &vec!["b"; depth].join("."))];
            assert_eq!(Conversion::new(&step).apply(br#"{"a":1}"#).is_ok(), fits);
            assert!(Conversion::new(&step).apply(br#"{"a":[1]}"#).is_err());
            assert_eq!(Reshape::check_new(&step).is_ok(), fits);
            assert_eq!(Reshape::check_new(&[step[0].inverse()]).is_ok(), fits);
            assert_eq!(Reshape::check_new(&[Reshape::Wrap { at: "/b".repeat(depth - 1) }]).is_ok(), fits);
        }
    }

    #[test]
    fn what_could_not_be_undone_is_refused() {
        for wrong in [
            "[]",
            r#"{"move": {}}"#,
            r#"[{"move": {"from": "a", "to": "a.b"}}]"#,
            r#"[{"move": {"from": "a[].b", "to": "c"}}]"#,
            r#"[{"move": {"from": "a[]", "to": "a[].b"}}]"#,
            r#"[{"split": {"at": "a", "by": "", "into": ["b", "c"]}}]"#,
            r#"[{"split": {"at": "a", "by": " ", "into": ["b", "b"]}}]"#,
            r#"[{"wrap": {"at": ""}}]"#,
            r#"[{"wrap": {"at": "a[]b"}}]"#,
        ] {
            assert!(Reshape::read(wrong).is_err(), "{wrong}");
        }
    }
}
