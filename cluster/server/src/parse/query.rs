//! The filters and fields of an index query.
//! The command line and HTTP write them in the same way.

use stormglass_node::documents::{Comparison, DocumentError, Refinement};

use super::typed_value;

/// Splits a condition at its first operator.
pub fn condition(text: &str) -> Result<(String, Comparison, String), String> {
    let expected = || "expected a path, one of = != < <= > >=, and a value, such as 'age>=18'".to_string();
    let operators = [
        ("!=", Comparison::NotEqual),
        ("<=", Comparison::AtMost),
        (">=", Comparison::AtLeast),
        ("=", Comparison::Equal),
        ("<", Comparison::Less),
        (">", Comparison::Greater),
    ];
    let found = operators.into_iter().filter_map(|(sign, comparison)| Some((text.split_once(sign)?, comparison)));
    let ((path, value), comparison) = found.min_by_key(|((path, _), _)| path.len()).ok_or_else(expected)?;
    let (path, value) = (path.trim(), value.trim());
    // `==`, `=>` and `<>` would otherwise compare with a string that begins with the second character.
    if path.is_empty() || value.is_empty() || value.starts_with(['=', '<', '>']) {
        return Err(expected());
    }
    Ok((path.to_string(), comparison, typed_value(value)))
}

/// Combines parsed conditions with the paths to return.
pub fn refinement(conditions: &[(String, Comparison, String)], fields: &[String]) -> Result<Refinement, DocumentError> {
    let filter =
        |all: Refinement, (path, comparison, value): &(String, _, String)| all.filter(path, *comparison, value);
    let filtered = conditions.iter().try_fold(Refinement::default(), filter)?;
    fields.iter().try_fold(filtered, |all, path| all.field(path))
}
