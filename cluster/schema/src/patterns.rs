//! The regular expressions of a schema: their memory, estimated before they are compiled, and the worst-case cost of a match.
//!
//! ```text
//!   ^[a-z]{1,64}$     anchored: one live state            steps = bytes
//!   a[ab]{100}c       102 live states                     steps = 102 × bytes
//!   ^(?!x-).*         look-around: backtracks             steps = states × bytes × backtracks; the limit rises until it suffices
//! ```
//!
//! `pattern` replaces the library's keyword, so that a match is charged for its own expression before it runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use fancy_regex::{Assertion, Expr, Regex, RegexBuilder};
use jsonschema::{Keyword, ValidationError};
use serde_json::Value;

use super::meter::{Metered, Reading, spend};

/// The maximum length of one expression. Translating it from ECMA 262 takes quadratic time.
const PATTERN_BYTES_MAX: usize = 4 << 10;

/// The estimated memory of all compiled expressions of a schema.
const MEMORY_BYTES_MAX: u64 = 32 << 20;

/// The cache of one compiled expression in one thread.
pub(super) const CACHE_BYTES: usize = 64 << 10;

/// The backtracking limits that a match tries in turn.
const BACKTRACKS: [usize; 3] = [16, 512, 16_384];

/// The backtracking limit for a member name, which the library matches.
pub(super) const NAME_BACKTRACKS: usize = 256;

/// Properties of an expression that bound its cost.
#[derive(Debug, Clone, Copy, Default)]
struct Size {
    /// Characters and classes, with counted repetitions written out.
    states: u64,
    bytes: u64,
    backtracks: bool,
    /// How many repetitions nest around a construct that backtracks. Each can multiply the work by the length of the text.
    loops: u32,
}

impl Size {
    fn of(expr: &Expr) -> Result<Self, String> {
        let mut size = Self::default();
        for child in expr.children_iter() {
            let child = Self::of(child)?;
            size.states = size.states.saturating_add(child.states);
            size.bytes = size.bytes.saturating_add(child.bytes);
            size.backtracks |= child.backtracks;
            size.loops = size.loops.max(child.loops);
        }
        let state = |bytes: usize| Self { states: 1, bytes: bytes as u64, ..size };
        Ok(match expr {
            Expr::Empty | Expr::Concat(_) | Expr::Alt(_) | Expr::Group(_) => {
                Self { bytes: size.bytes.saturating_add(32), states: size.states.max(1), ..size }
            }
            Expr::Literal { val, .. } => state(64 * val.len()),
            Expr::Any { .. } => state(512),
            Expr::Delegate { inner, .. } => {
                let is_unicode = ["\\p", "\\P", "\\w", "\\W"].iter().any(|class| inner.contains(class));
                state(if is_unicode { 32 << 10 } else { 256 } + 16 * inner.len())
            }
            Expr::Assertion(Assertion::StartText | Assertion::EndText) => state(64),
            Expr::Repeat { lo, hi, .. } => {
                let copies = if *hi == usize::MAX { *lo } else { *hi }.max(1) as u64;
                let (states, bytes) = (size.states.saturating_mul(copies), size.bytes.saturating_mul(copies));
                Self { states, bytes, loops: size.loops + u32::from(size.backtracks && *hi > 1), ..size }
            }
            Expr::Assertion(_)
            | Expr::LookAround(..)
            | Expr::AtomicGroup(_)
            | Expr::Backref { .. }
            | Expr::BackrefExistsCondition { .. }
            | Expr::Conditional { .. } => {
                Self { states: size.states.max(1), bytes: size.bytes.saturating_add(4 << 10), backtracks: true, ..size }
            }
            _ => return Err("it uses a construct that ECMA 262 does not have".to_string()),
        })
    }

    /// Like [`Size::of`], but counts one state for the start of an anchored expression: up to and including the first repetition of
    /// variable length, each byte has a single place in it.
    fn of_whole(expr: &Expr) -> Result<Self, String> {
        let whole = Self::of(expr)?;
        let Expr::Concat(parts) = expr else { return Ok(whole) };
        let [Expr::Assertion(Assertion::StartText), rest @ ..] = &parts[..] else { return Ok(whole) };
        let is_single = |expr: &Expr| matches!(expr, Expr::Literal { .. } | Expr::Any { .. } | Expr::Delegate { .. });
        let mut states = whole.states;
        for part in rest {
            let is_fixed = match part {
                Expr::Repeat { child, lo, hi, .. } if is_single(child) => lo == hi,
                part if is_single(part) => true,
                _ => break,
            };
            states = states.saturating_sub(Self::of(part)?.states);
            if !is_fixed {
                break;
            }
        }
        Ok(Self { states: states.max(1), ..whole })
    }

    /// The steps of a match in the worst case.
    fn steps(&self, bytes: usize, backtracks: usize) -> u64 {
        let bytes = bytes as u64 + 1;
        let passes =
            if self.backtracks { bytes.saturating_pow(self.loops).saturating_add(backtracks as u64) } else { 1 };
        self.states.saturating_mul(bytes).saturating_mul(passes)
    }
}

/// The expressions of one schema.
#[derive(Clone, Default)]
pub(super) struct Patterns {
    for_values: BTreeMap<String, Pattern>,
    bytes: u64,
    /// The steps that all `patternProperties` together take for a byte of a name.
    pub(super) per_name_byte: u64,
}

impl Patterns {
    /// Compiles the expression of a `pattern` keyword.
    pub(super) fn add(&mut self, text: &str) -> Result<(), String> {
        if self.for_values.contains_key(text) {
            return Ok(());
        }
        let (translated, size) = self.admit(text)?;
        let limits = &BACKTRACKS[..if size.backtracks { BACKTRACKS.len() } else { 1 }];
        let compile = |limit: &usize| {
            RegexBuilder::new(&translated).backtrack_limit(*limit).delegate_dfa_size_limit(CACHE_BYTES).build()
        };
        let compiled = limits.iter().map(compile).collect::<Result<_, _>>().map_err(|error| invalid(text, error))?;
        self.for_values.insert(text.to_string(), Pattern { text: text.into(), size, compiled });
        Ok(())
    }

    /// Accounts for an expression of `patternProperties`.
    pub(super) fn add_for_names(&mut self, text: &str) -> Result<(), String> {
        let (_, size) = self.admit(text)?;
        if size.loops > 1 {
            return Err(invalid(text, "in `patternProperties`, a look-around cannot be inside nested repetitions"));
        }
        self.per_name_byte = self.per_name_byte.saturating_add(size.steps(0, NAME_BACKTRACKS));
        Ok(())
    }

    fn admit(&mut self, text: &str) -> Result<(String, Size), String> {
        if text.len() > PATTERN_BYTES_MAX {
            return Err(invalid(text, format!("it is longer than {PATTERN_BYTES_MAX} bytes")));
        }
        let translated =
            jsonschema_regex::to_rust_regex(text).map_err(|()| invalid(text, "expected ECMA 262 syntax"))?;
        let tree = Expr::parse_tree(&translated).map_err(|error| invalid(text, error))?;
        let size = Size::of_whole(&tree.expr).map_err(|why| invalid(text, why))?;
        let copies = if size.backtracks { BACKTRACKS.len() as u64 } else { 1 };
        self.bytes = self.bytes.saturating_add(size.bytes.saturating_add(CACHE_BYTES as u64).saturating_mul(copies));
        if self.bytes > MEMORY_BYTES_MAX {
            let most = MEMORY_BYTES_MAX >> 20;
            return Err(invalid(
                text,
                format!("the schema's patterns need over {most} MiB; use fewer or smaller ones"),
            ));
        }
        Ok((translated.into_owned(), size))
    }

    /// The validator of a `pattern` keyword with this value.
    pub(super) fn keyword(&self, text: &Value) -> Option<Pattern> {
        self.for_values.get(text.as_str()?).cloned()
    }
}

fn invalid(pattern: &str, why: impl std::fmt::Display) -> String {
    format!("pattern `{}`: {why}", super::excerpt(pattern, 80))
}

/// The `regex` format, which parses a string of the document.
pub(super) fn is_regex(text: &str) -> bool {
    spend(|_| (text.len() as u64 + 256).pow(2) / 8);
    jsonschema_regex::is_valid_ecma_regex(text)
}

/// A `pattern` keyword.
#[derive(Clone)]
pub(super) struct Pattern {
    text: Arc<str>,
    size: Size,
    /// One for each backtracking limit that applies.
    compiled: Arc<[Regex]>,
}

impl<'i> Keyword<'i, Metered> for Pattern {
    fn validate(&self, value: Reading<&'i Value>) -> Result<(), ValidationError<'i>> {
        if self.is_valid(value) {
            return Ok(());
        }
        // The message and the error each hold a copy of the string.
        spend(|budget| budget.per_error + 8 * value.0.as_str().map_or(0, str::len) as u64);
        Err(ValidationError::custom(format!("{} does not match \"{}\"", value.0, self.text)))
    }

    fn is_valid(&self, value: Reading<&'i Value>) -> bool {
        spend(|_| 0);
        let Some(text) = value.0.as_str() else { return true };
        for (regex, backtracks) in self.compiled.iter().zip(BACKTRACKS) {
            spend(|_| self.size.steps(text.len(), backtracks));
            if let Ok(is_match) = regex.is_match(text) {
                return is_match;
            }
        }
        // Undecided: end the validation.
        spend(|_| u64::MAX);
        false
    }
}
