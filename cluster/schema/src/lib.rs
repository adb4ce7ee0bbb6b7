//! JSON Schema validation, with which a keyspace rejects or warns about documents.
//!
//! ```text
//!   {"properties": {"age": {"type": "integer"}}}      {"age": "x"} ─▶ /age: "x" is not of type "integer"
//! ```
//!
//! `$schema` selects a draft from 4 to 2020-12; the default is 2020-12. External references are rejected, so no node fetches a schema
//! from the network. The validator compares integers exactly up to 64 bits, and other numbers as floats.
//!
//! Of the modules, `graph`, `patterns` and `rehearsal` reject a schema that is too costly to compile, and `meter` ends a validation that
//! exceeds its budget. The caller limits the size of schemas and documents.
//!
//! `jsonschema` is generic and large, so this package compiles it apart from the node. It is not a stable API: use
//! `cluster::documents::Schema`.

mod graph;
mod meter;
mod patterns;
mod rehearsal;
#[cfg(test)]
mod tests;

use std::fmt::{Formatter, Result as FmtResult};
use std::sync::Arc;

use jsonschema::{Keyword, PatternOptions, Retrieve, ValidationError, ValidationOptions, Validator};
use serde_json::Value;

use self::meter::{Budget, Metered, Reading, within};
use self::patterns::{CACHE_BYTES, NAME_BACKTRACKS, Patterns};

/// Maximum number of violations reported per document.
const FAULTS_MAX: usize = 5;

/// Maximum length of a violation message, in characters. Messages quote the document.
const FAULT_CHARS_MAX: usize = 200;

/// The budget for deciding whether a document is valid: about a second.
const STEPS_MAX: u64 = 200_000_000;

/// The budget for describing violations. An error costs as many steps as it may take bytes, so this also bounds their memory.
const STEPS_MAX_DESCRIBING: u64 = 64 << 20;

/// The cost of an exact division of decimal numbers.
const STEPS_DIVISION: u64 = 500;

/// A compiled JSON Schema.
pub struct Schema {
    validator: Validator<Metered>,
    budget: Budget,
    /// The length of its text. An error holds a copy of a part of it.
    bytes: u64,
}

impl std::fmt::Debug for Schema {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> FmtResult {
        write!(formatter, "Schema({:?})", self.validator.draft())
    }
}

impl Schema {
    /// Compiles a schema.
    ///
    /// # Errors
    ///
    /// Why the schema is invalid, refers to an external one, or is too costly to apply.
    pub fn new(text: &str) -> Result<Self, String> {
        let schema: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let outline = graph::outline(&schema)?;
        let mut patterns = Patterns::default();
        outline.patterns.iter().try_for_each(|pattern| patterns.add(pattern))?;
        outline.name_patterns.iter().try_for_each(|pattern| patterns.add_for_names(pattern))?;
        let budget = Budget {
            steps: STEPS_MAX,
            per_value: outline.applied / 4,
            per_name_byte: patterns.per_name_byte.saturating_add(1),
            per_number: if outline.divides { STEPS_DIVISION } else { 0 },
            per_error: 0,
        };
        if !rehearsal::is_affordable(&schema, &outline.subschemas, outline.applied, &patterns) {
            let why = "it is too costly to compile; nest it less deeply, or use fewer references between `$id`s";
            return Err(why.to_string());
        }
        let built = options(&patterns).build(&schema);
        let validator = built.map_err(|error| told(&error, "the schema"))?;
        Ok(Self { validator, budget, bytes: text.len() as u64 })
    }

    /// The document's first few violations, each with its path. Empty if it is valid. A document that cannot be validated within the
    /// limits counts as invalid.
    pub fn faults(&self, document: &str) -> Vec<String> {
        self.describe(document).unwrap_or_else(|why| vec![why])
    }

    fn describe(&self, text: &str) -> Result<Vec<String>, String> {
        let document: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let root = Reading(&document);
        // Most documents are valid, and checking is faster than collecting errors.
        let is_valid = within(self.budget, || self.validator.is_valid(root));
        if is_valid.ok_or("the document: too costly to validate; simplify the schema or split the document")? {
            return Ok(Vec::new());
        }
        // An error holds its path in the document, its path through the schema, and a parsed part of the schema.
        let per_error = 512 + longest_path(&document) + self.bytes * (16 + depth(&document));
        let per_name_byte = self.budget.per_name_byte.max(32);
        let budget = Budget { steps: STEPS_MAX_DESCRIBING, per_error, per_name_byte, ..self.budget };
        let told = |fault| told(&fault, "the document");
        let all = || self.validator.iter_errors(root).take(FAULTS_MAX).map(told).collect();
        let first = || self.validator.validate(root).err().into_iter().map(told).collect();
        let faults: Option<Vec<String>> = within(budget, all).or_else(|| within(budget, first));
        let faults = faults.filter(|faults| !faults.is_empty());
        Ok(faults.ok_or("the document: does not match the schema, in too many ways to list")?)
    }
}

fn options<'s>(patterns: &Patterns) -> ValidationOptions<'s, Arc<dyn Retrieve>, Metered> {
    let for_names = PatternOptions::fancy_regex().backtrack_limit(NAME_BACKTRACKS).dfa_size_limit(CACHE_BYTES);
    let options = jsonschema::options_for::<Metered>().offline().with_pattern_options(for_names);
    let patterns = patterns.clone();
    options.with_format("regex", patterns::is_regex).with_keyword("pattern", move |_, text, _| {
        let pattern = patterns.keyword(text).ok_or_else(|| ValidationError::schema("`pattern` is not a string"))?;
        Ok(Box::new(pattern) as Box<dyn for<'i> Keyword<'i, Metered>>)
    })
}

/// A violation with its path; `whole` stands for the empty path.
fn told(fault: &ValidationError<'_>, whole: &str) -> String {
    let cut = |text: &str| excerpt(text, FAULT_CHARS_MAX);
    let place = fault.instance_path().as_str();
    format!("{}: {}", cut(if place.is_empty() { whole } else { place }), cut(&fault.to_string()))
}

/// The first characters of a text that a message quotes.
fn excerpt(text: &str, chars_max: usize) -> String {
    text.char_indices().nth(chars_max).map_or_else(|| text.to_string(), |(end, _)| format!("{}...", &text[..end]))
}

/// An upper bound on the length of a pointer into the value.
fn longest_path(value: &Value) -> u64 {
    let below = match value {
        Value::Array(elements) => elements.iter().map(longest_path).max(),
        Value::Object(members) => members.iter().map(|(name, value)| 2 * name.len() as u64 + longest_path(value)).max(),
        _ => None,
    };
    below.map_or(0, |below| below + 8)
}

/// How deeply arrays and objects nest in the value.
fn depth(value: &Value) -> u64 {
    match value {
        Value::Array(elements) => 1 + elements.iter().map(depth).max().unwrap_or(0),
        Value::Object(members) => 1 + members.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}
