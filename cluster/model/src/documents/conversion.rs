//! Converts documents between the two schema versions of a migration, and never loses information.
//!
//! ```text
//!   old ── changes ──▶ new ── inverse changes ──▶ equal to old?   yes: converted     no: it stays as it is, with a reason
//! ```

use std::borrow::Cow;

use bytes::Bytes;

use super::json::{self, Json, Work};
use super::pointer::path_steps;
use super::shape::{Reshape, Syntax};

/// One of the two schema versions of a migration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Old,
    New,
}

impl Side {
    pub fn other(self) -> Self {
        if self == Self::Old { Self::New } else { Self::Old }
    }
}

/// What a document's content says about its schema version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inferred {
    /// It is the same in both versions.
    Either,
    Is(Side),
    /// Both versions are possible and differ, or neither is.
    Ambiguous,
}

/// The changes of a migration and their inverses.
#[derive(Debug, Clone)]
pub struct Conversion {
    forward: Vec<Reshape>,
    backward: Vec<Reshape>,
    syntax: Syntax,
}

impl Conversion {
    /// A conversion that applies these changes in order.
    pub fn new(changes: &[Reshape]) -> Self {
        Self::with_syntax(changes, Syntax::Arrays)
    }

    pub fn with_syntax(changes: &[Reshape], syntax: Syntax) -> Self {
        Self { forward: changes.to_vec(), backward: changes.iter().rev().map(Reshape::inverse).collect(), syntax }
    }

    /// Converts a document to the new version; `None` if that changes nothing.
    ///
    /// # Errors
    ///
    /// The reason why the result could not be converted back into the same document.
    pub fn apply(&self, document: &[u8]) -> Result<Option<Bytes>, String> {
        self.convert(document, Side::New)
    }

    /// Converts a document from the other version to `target`; `None` if that changes nothing.
    pub fn convert(&self, document: &[u8], target: Side) -> Result<Option<Bytes>, String> {
        let text = json::text(document).map_err(|error| error.to_string())?;
        let converted = self.run(text, target)?;
        let back = self.run(&converted, target.other());
        if !back.is_ok_and(|back| is_same(&back, text)) {
            return Err(match converted {
                Cow::Borrowed(_) => "it already has the target structure, so converting it back would change it",
                Cow::Owned(_) => "converting it back would not give the same document",
            }
            .to_string());
        }
        Ok((converted != text).then(|| converted.into_owned().into()))
    }

    /// Infers the version of a document that has no stored or stated one.
    pub fn infer(&self, document: &[u8]) -> Inferred {
        let Ok(text) = json::text(document) else { return Inferred::Either };
        let is_affected = |side: Side| !matches!(self.run(text, side.other()), Ok(Cow::Borrowed(_)));
        let converted = |side: Side| self.convert(document, side.other());
        match (is_affected(Side::Old), is_affected(Side::New)) {
            (false, false) => Inferred::Either,
            (true, false) => Inferred::Is(Side::Old),
            (false, true) => Inferred::Is(Side::New),
            (true, true) => match (converted(Side::Old), converted(Side::New)) {
                (Ok(Some(new)), Ok(_)) if are_same(&new, document) => Inferred::Either,
                (Ok(None), Ok(_)) => Inferred::Either,
                (Ok(_), Err(_)) => Inferred::Is(Side::Old),
                (Err(_), Ok(_)) => Inferred::Is(Side::New),
                _ => Inferred::Ambiguous,
            },
        }
    }

    /// Infers the version of the path in a filter.
    pub fn infer_path(&self, path: &str) -> Inferred {
        let Ok(steps) = path_steps(path) else { return Inferred::Either };
        let follow = |changes: &[Reshape]| {
            changes.iter().try_fold(steps.clone(), |steps, change| change.follow(steps, self.syntax))
        };
        match (follow(&self.forward), follow(&self.backward)) {
            (Some(_), None) => Inferred::Is(Side::Old),
            (None, Some(_)) => Inferred::Is(Side::New),
            (Some(new), Some(old)) if new != steps || old != steps => Inferred::Ambiguous,
            _ => Inferred::Either,
        }
    }

    /// Whether no path means one thing in the old version and another in the new one.
    pub fn is_self_describing(&self) -> bool {
        Reshape::check_disjoint(&self.forward).is_ok()
    }

    /// Applies the changes towards `target`. The result is borrowed if none of them found its value.
    fn run<'t>(&self, text: &'t str, target: Side) -> Result<Cow<'t, str>, String> {
        let (mut text, mut work) = (Cow::Borrowed(text), Work::default());
        for change in if target == Side::New { &self.forward } else { &self.backward } {
            if let Some(changed) = change.apply(&text, self.syntax, &mut work).map_err(|error| error.to_string())? {
                text = changed.into();
            }
        }
        Ok(text)
    }
}

/// Whether two documents are equal apart from member order and notation.
pub fn are_same(one: &[u8], other: &[u8]) -> bool {
    json::text(one).ok().zip(json::text(other).ok()).is_some_and(|(one, other)| is_same(one, other))
}

fn is_same(one: &str, other: &str) -> bool {
    one == other || Json::of(one).is_same(&mut Json::of(other), &mut Work::default()).unwrap_or(false)
}

#[cfg(test)]
#[path = "conversion_tests.rs"]
mod tests;
