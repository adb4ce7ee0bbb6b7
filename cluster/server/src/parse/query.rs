//! The filters and fields of an index query.
//! The command line and HTTP write them in the same way.

use stormglass_node::documents::{Comparison, DocumentError, Refinement};

use super::typed_value;

/// Splits a condition at its first operator.
pub fn condition(text: &str) -> Result<(String, Comparison, String), String> {
    let expected =
        || "expected a path, one of = != < <= > >= or eq ne lt le gt ge, and a value, such as 'age>=18'".to_string();
    let operators = [
        ("!=", Comparison::NotEqual),
        ("<=", Comparison::AtMost),
        (">=", Comparison::AtLeast),
        ("=", Comparison::Equal),
        ("<", Comparison::Less),
        (">", Comparison::Greater),
        (" eq ", Comparison::Equal),
        (" ne ", Comparison::NotEqual),
        (" lt ", Comparison::Less),
        (" le ", Comparison::AtMost),
        (" gt ", Comparison::Greater),
        (" ge ", Comparison::AtLeast),
    ];
    let found = operators.into_iter().filter_map(|(sign, comparison)| Some((text.split_once(sign)?, comparison)));
    let ((path, value), comparison) = found.min_by_key(|((path, _), _)| path.len()).ok_or_else(expected)?;
    let (path, value) = (path.trim(), value.trim());
    // `==`, `=>` and `<>` would otherwise compare with a string that begins with the second character.
    if path.is_empty() || value.is_empty() || value.starts_with(['=', '<', '>']) {
        return Err(expected());
    }
    let json = super::value(value)?;
    let is_comparison = |rest: &str| operators.iter().any(|(sign, _)| rest.contains(sign));
    if json != value && after_connective(value).is_some_and(|rest| is_comparison(&rest)) {
        return Err(format!(
            "`{text}` looks like several conditions: give each by itself, and all must hold; or write the value as a JSON string"
        ));
    }
    Ok((path.to_string(), comparison, json))
}

/// The text after `and`, `or`, `&&` or `||`, or after a value and a separator.
fn after_connective(value: &str) -> Option<String> {
    let value = value.to_ascii_lowercase();
    let worded = [" and ", " or ", "&&", "||"].iter().find_map(|word| value.split_once(word));
    let is_listed = |(first, _): &(&str, &str)| {
        // A URL or a connection string has a sign before its first separator.
        typed_value(first) == *first || !(first.contains(['=', ':', '/', '?']) || value[first.len()..].starts_with(' '))
    };
    let listed = || value.split_once([',', ';', '&', ' ']).filter(is_listed);
    worded.or_else(listed).map(|(_, rest)| rest.to_string())
}

/// Combines parsed conditions with the paths to return.
pub fn refinement(conditions: &[(String, Comparison, String)], fields: &[String]) -> Result<Refinement, DocumentError> {
    let filter =
        |all: Refinement, (path, comparison, value): &(String, _, String)| all.filter(path, *comparison, value);
    let filtered = conditions.iter().try_fold(Refinement::default(), filter)?;
    fields.iter().try_fold(filtered, |all, path| all.field(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_condition_is_understood_or_refused() {
        for (text, comparison, value) in [
            ("a ge 18", Comparison::AtLeast, "18"),
            ("a=Tom and Jerry", Comparison::Equal, r#""Tom and Jerry""#),
            (r#"a="1 and b=2""#, Comparison::Equal, r#""1 and b=2""#),
            ("a!=http://h/?x=1&y=2", Comparison::NotEqual, r#""http://h/?x=1&y=2""#),
            ("a=O'Neill", Comparison::Equal, r#""O'Neill""#),
        ] {
            assert_eq!(condition(text), Ok(("a".to_string(), comparison, value.to_string())));
        }
        for text in [
            "b=1 and s=Ada",
            "s=Ada OR b>1",
            "b=1&&s=x",
            "b=1,s=x",
            "s=Oslo,b=3",
            "b ge 1 and b lt 5",
            "s='Ada'",
            "b==1",
            "b",
        ] {
            assert!(condition(text).is_err(), "{text}");
        }
    }
}
