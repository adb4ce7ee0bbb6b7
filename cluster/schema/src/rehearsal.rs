//! A metered trial compilation. The compiler repeats a subschema for each order in which references can reach it, which can take
//! exponential time, and it has no limits of its own. It does call the factory of a custom keyword:
//!
//! ```text
//!   {"items": {"type": "string"}}  ─▶  {"!": true, "items": {"!": true, "type": "string"}}  ─▶  each `!` charges the budget
//! ```
//!
//! The result is discarded, because the added keyword would appear in messages and slow down validation.

use std::collections::BTreeSet;

use jsonschema::{Keyword, ValidationError};
use serde_json::{Map, Value};

use super::graph::{address, holds_subschemas};
use super::meter::{Budget, Metered, Reading, spend, within};
use super::patterns::Patterns;

/// Sorts before every other keyword, so a subschema is charged before its children are compiled.
const MARK: &str = "!";

/// The budget, in estimated bytes of the compiled schema.
const BYTES_MAX: u64 = 128 << 20;

/// Whether the compilation ends within the budget. `subschemas` are addresses in `schema`, and up to `applied` of them apply to a value.
pub(super) fn is_affordable(schema: &Value, subschemas: &BTreeSet<usize>, applied: u64, patterns: &Patterns) -> bool {
    let options = super::options(patterns).with_keyword(MARK, move |subschema, _, place| {
        spend(|_| cost(subschema, place.as_str().len() as u64, applied));
        Ok(Box::new(Mark) as Box<dyn for<'i> Keyword<'i, Metered>>)
    });
    let marked = marked(schema, subschemas);
    within(Budget { steps: BYTES_MAX, ..Budget::default() }, || drop(options.build(&marked))).is_some()
}

fn marked(value: &Value, subschemas: &BTreeSet<usize>) -> Value {
    match value {
        Value::Array(elements) => elements.iter().map(|element| marked(element, subschemas)).collect(),
        Value::Object(members) => {
            let mark = subschemas.contains(&address(value)).then(|| (MARK.to_string(), Value::Bool(true)));
            mark.into_iter()
                .chain(members.iter().map(|(name, value)| (name.clone(), marked(value, subschemas))))
                .collect()
        }
        scalar => scalar.clone(),
    }
}

/// The memory that compiling a subschema may take, without its children. Each keyword and child holds its own location.
fn cost(subschema: &Map<String, Value>, location_bytes: u64, applied: u64) -> u64 {
    let each = 512 + 2 * location_bytes;
    let of_keyword = |(keyword, value): (&String, &Value)| match value {
        // The compiler copies these values, and walks all subschemas that apply beside `unevaluated...`.
        _ if keyword == "not" || !holds_subschemas(keyword) => each + 16 * value.to_string().len() as u64,
        _ if keyword.starts_with("unevaluated") => each * applied,
        Value::Array(list) => each * (1 + list.len() as u64),
        Value::Object(named) => each + named.keys().map(|name| each + 4 * name.len() as u64).sum::<u64>(),
        _ => each,
    };
    subschema.iter().map(of_keyword).sum()
}

struct Mark;

impl<'i> Keyword<'i, Metered> for Mark {
    fn validate(&self, _: Reading<&'i Value>) -> Result<(), ValidationError<'i>> {
        Ok(())
    }

    fn is_valid(&self, _: Reading<&'i Value>) -> bool {
        true
    }
}
