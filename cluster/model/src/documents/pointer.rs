//! JSON Pointer (RFC 6901).
//!
//! ```text
//!   /tags/0   the first of tags      /a~1b   the name a/b      /m~0n   the name m~n      empty: the whole document
//! ```

use super::json::{Json, Work, position};
use super::{DocumentError, excerpt};

/// Member names and array indexes, outermost first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pointer(Vec<String>);

impl Pointer {
    pub(super) fn parse(text: &str) -> Result<Self, DocumentError> {
        if text.is_empty() {
            return Ok(Self(Vec::new()));
        }
        let wrong = |why: &str| DocumentError::Malformed(format!("invalid JSON pointer `{}`: {why}", excerpt(text)));
        let rest = text
            .strip_prefix('/')
            .ok_or_else(|| wrong("it must start with `/`, or be empty for the whole document"))?;
        let step = |step: &str| {
            let is_escaped = step.split('~').skip(1).all(|rest| rest.starts_with(['0', '1']));
            is_escaped.then(|| step.replace("~1", "/").replace("~0", "~"))
        };
        let steps: Option<Vec<String>> = rest.split('/').map(step).collect();
        steps.map(Self).ok_or_else(|| wrong("escape `~` as `~0`, and `/` in a name as `~1`"))
    }

    /// Parses a dotted path such as `address.city`, or a pointer if a name contains dots.
    pub(super) fn of_path(path: &str) -> Result<Self, DocumentError> {
        match path {
            "" => Err(DocumentError::Malformed(
                "invalid path: expected a path to a value, such as address.city".to_string(),
            )),
            path if path.starts_with('/') => Self::parse(path),
            path => Ok(Self(path.split('.').map(ToString::to_string).collect())),
        }
    }

    /// Like [`Self::of_path`], for a path that a user has just written. It refuses the notations of other systems, which would be read as
    /// names that match nothing. Stored paths are not checked again.
    pub(super) fn of_input(path: &str) -> Result<Self, DocumentError> {
        let pointer = Self::of_path(path)?;
        let is_subscript = |rest: &str| {
            let inside = rest.split_once(']').map(|(inside, _)| inside.trim_start_matches('-'));
            inside.is_some_and(|it| {
                it == "*" || it.starts_with(['\'', '"']) || it.bytes().all(|byte| byte.is_ascii_digit())
            })
        };
        let remedy = match () {
() if path.starts_with('/') => return Ok(pointer),
() if path.contains("[]") => {
format!("only migrations use `[]`; write `{}`, for an index with `--each`", excerpt(&path.replace("[]", "")))
}
() if path.split('[').skip(1).any(is_subscript) || path.starts_with("$.") => {
"write names and positions with dots, as in `items.0.name`; a name with brackets needs a pointer, such as `/a[0]`".to_string()
}
() if pointer.0.iter().any(String::is_empty) => "a name is empty; one with dots needs a pointer, such as `/a.`".to_string(),
() => return Ok(pointer),
};
        Err(DocumentError::Malformed(format!("invalid path `{}`: {remedy}", excerpt(path))))
    }

    pub(super) fn steps(&self) -> &[String] {
        &self.0
    }

    /// The parent pointer and the last step; `None` for the root.
    pub(super) fn split(&self) -> Option<(Self, &str)> {
        let (last, before) = self.0.split_last()?;
        Some((Self(before.to_vec()), last))
    }

    /// Whether `other` is a strict descendant of this pointer.
    pub(super) fn holds(&self, other: &Self) -> bool {
        other.0.len() > self.0.len() && other.0.starts_with(&self.0)
    }

    /// Whether the pointers are equal, or one is an ancestor of the other.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.0.starts_with(&other.0) || other.0.starts_with(&self.0)
    }

    /// Resolves the pointer in a document.
    pub(super) fn find<'j, 'a>(
        &self,
        root: &'j mut Json<'a>,
        work: &mut Work,
    ) -> Result<&'j mut Json<'a>, DocumentError> {
        let mut there = root;
        for step in &self.0 {
            let missing = || missing(step);
            there = match there.open(work)? {
                Json::Object(members) => {
                    let place = position(members, step, work)?.ok_or_else(missing)?;
                    &mut members[place].1
                }
                Json::Array(elements) => {
                    let place = place(step).ok_or_else(missing)?;
                    elements.get_mut(place).ok_or_else(missing)?
                }
                Json::Text(_) => return Err(missing()),
            };
        }
        Ok(there)
    }
}

impl std::fmt::Display for Pointer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.iter().try_for_each(|step| write!(formatter, "/{}", step.replace('~', "~0").replace('/', "~1")))
    }
}

/// The member names and array positions of a path, such as `items.0.name` or `/items/0/name`.
pub fn path_steps(path: &str) -> Result<Vec<String>, DocumentError> {
    Pointer::of_input(path).map(|pointer| pointer.0)
}

/// Parses an array index: digits without a leading zero.
pub(super) fn place(step: &str) -> Option<usize> {
    let is_number = step.bytes().all(|digit| digit.is_ascii_digit()) && (step == "0" || !step.starts_with('0'));
    is_number.then(|| step.parse().ok()).flatten()
}

pub(super) fn missing(step: &str) -> DocumentError {
    DocumentError::Conflict(format!("`{}` in the patch path does not exist", excerpt(step)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_notations_of_other_systems_are_refused() {
        for path in ["items[0].n", "items[].n", "items[*]", "items[-1]", "a['b']", "$.a", "a..b", "a.", ".a", ""] {
            assert!(path_steps(path).is_err(), "{path}");
        }
        for (path, steps) in [("items.0.n", 3), ("/items[0]/n", 2), ("price[usd]", 1), ("_id.$oid", 2)] {
            assert_eq!(path_steps(path).map(|steps| steps.len()), Ok(steps), "{path}");
        }
    }
}
