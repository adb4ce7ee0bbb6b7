//! The parameters from before expressions: `Expected`, `QueryFilter`, `ScanFilter`, `KeyConditions` and `AttributeUpdates`.
//! They become the same trees as expressions do.

use std::sync::Arc;

use serde_json::Value as Json;

use super::update::{Action, Term};
use super::{Comparator, Condition, Operand, Path, Update};
use crate::items::error::{Error, Result};
use crate::items::request::{self, Constraints, Members};
use crate::items::value::{Dialect, Problem, Value, check_name_length, read_value};

fn value(json: &Json) -> Result<Arc<Value>> {
    read_value(json, Dialect::Single).map(Arc::new).map_err(Problem::error)
}

fn values(entry: Members<'_>) -> Result<Option<Vec<Arc<Value>>>> {
    entry.get("AttributeValueList").map(|list| request::list(list)?.iter().map(value).collect()).transpose()
}

/// The entries of a map from attribute names.
fn entries<'a>(request: Members<'a>, member: &str) -> Result<Vec<(&'a str, Members<'a>)>> {
    let entry = |(name, entry): (&'a String, _)| {
        check_name_length(name)?;
        Ok((name.as_str(), Members::of(entry)?))
    };
    request.object(member)?.into_iter().flat_map(|map| map.0).map(entry).collect()
}

fn test(name: &str, operator: &str, values: Vec<Arc<Value>>) -> Result<Condition> {
    let (count, types): (_, &[&str]) = match operator {
        "NULL" | "NOT_NULL" => (0..=0, &[]),
        "EQ" | "NE" => (1..=1, &[]),
        "LE" | "LT" | "GE" | "GT" => (1..=1, &["S", "N", "B"]),
        "CONTAINS" | "NOT_CONTAINS" => (1..=1, &["S", "N", "B", "BOOL", "NULL"]),
        "BEGINS_WITH" => (1..=1, &["S", "B"]),
        "BETWEEN" => (2..=2, &["S", "N", "B"]),
        "IN" => (1..=usize::MAX, &["S", "N", "B"]),
        _ => return Err(Error::parameter("Invalid comparison operator")),
    };
    if !count.contains(&values.len()) {
        return Err(Error::parameter(format!("Invalid number of argument(s) for the {operator} ComparisonOperator")));
    }
    let kinds: Vec<_> = values.iter().map(|value| value.type_name()).collect();
    if let Some(kind) = kinds.iter().find(|kind| !types.is_empty() && !types.contains(kind)) {
        return Err(Error::parameter(format!(
            "ComparisonOperator {operator} is not valid for {kind} AttributeValue type"
        )));
    }
    if kinds.iter().any(|kind| *kind != kinds[0]) {
        return Err(Error::parameter("AttributeValues inside AttributeValueList must be of same type"));
    }
    if operator == "BETWEEN" && values[0].compare(&values[1]).is_some_and(|order| order.is_gt()) {
        return Err(Error::invalid(
            "The BETWEEN condition was provided a range where the lower bound is greater than the upper bound",
        ));
    }
    let path = Operand::Path(Path::of(name));
    let operands: Vec<_> = values.into_iter().map(Operand::Value).collect();
    let comparator = match operator {
        "NULL" | "NOT_NULL" => return Ok(Condition::Exists(Path::of(name), operator == "NOT_NULL")),
        "IN" => return Ok(Condition::In(path, operands)),
        "BETWEEN" => return Ok(Condition::Between(path, operands[0].clone(), operands[1].clone())),
        "BEGINS_WITH" => return Ok(Condition::BeginsWith(path, operands[0].clone())),
        "CONTAINS" => return Ok(Condition::Contains(path, operands[0].clone())),
        "NOT_CONTAINS" => return Ok(Condition::Not(Box::new(Condition::Contains(path, operands[0].clone())))),
        "EQ" => Comparator::Equal,
        "NE" => Comparator::NotEqual,
        "LE" => Comparator::AtMost,
        "LT" => Comparator::Less,
        "GE" => Comparator::AtLeast,
        _ => Comparator::Greater,
    };
    Ok(Condition::Compare(path, comparator, operands[0].clone()))
}

/// How the tests in `member` are joined.
fn joiner(request: Members<'_>, member: &str) -> Result<fn(Vec<Condition>) -> Condition> {
    let problem = match (request.text("ConditionalOperator")?, entries(request, member)?.len()) {
        (None, _) | (Some("AND"), 2..) => return Ok(Condition::All),
        (Some("OR"), 2..) => return Ok(Condition::Any),
        (_, 0) => "ConditionalOperator cannot be used without Filter or Expected",
        (_, 1) => "ConditionalOperator can only be used when Filter or Expected has two or more elements",
        _ => "Failed to satisfy constraint: Member must satisfy enum value set: [ALL, OR]",
    };
    Err(Error::invalid(problem).of_request())
}

/// Reports the entries without a `ComparisonOperator`. `path` is the member's name in the API model.
pub fn require_operators(request: Members<'_>, member: &str, path: &str, constraints: &mut Constraints) -> Result<()> {
    for (name, entry) in entries(request, member)? {
        constraints.required(&format!("{path}.{name}.member.comparisonOperator"), entry.get("ComparisonOperator"));
    }
    Ok(())
}

pub fn tests(request: Members<'_>, member: &str) -> Result<Vec<Condition>> {
    // A malformed value is reported before any test's mistake.
    let mut read = Vec::new();
    for (name, entry) in entries(request, member)? {
        read.push((name, entry.text("ComparisonOperator")?.unwrap_or_default(), values(entry)?.unwrap_or_default()));
    }
    read.into_iter().map(|(name, operator, values)| test(name, operator, values)).collect()
}

/// `QueryFilter` or `ScanFilter`.
pub fn filter(request: Members<'_>, member: &str) -> Result<Option<Condition>> {
    let join = joiner(request, member)?;
    Ok(Some(tests(request, member)?).filter(|tests| !tests.is_empty()).map(join))
}

pub fn expected(request: Members<'_>) -> Result<Option<Condition>> {
    let join = joiner(request, "Expected")?;
    let tests = entries(request, "Expected")?.into_iter().map(|(name, entry)| expectation(name, entry));
    let tests = tests.collect::<Result<Vec<_>>>()?;
    Ok(Some(tests).filter(|tests| !tests.is_empty()).map(join))
}

fn expectation(name: &str, entry: Members<'_>) -> Result<Condition> {
    if name.is_empty() {
        return Err(Error::invalid("Empty attribute name").of_request());
    }
    let single = entry.get("Value").map(value).transpose()?;
    let problem = match (entry.text("ComparisonOperator")?, entry.flag("Exists")?, single, values(entry)?) {
        (Some(_), Some(_), ..) => "Exists and ComparisonOperator cannot be used together".to_string(),
        (_, _, Some(_), Some(_)) => "Value and AttributeValueList cannot be used together".to_string(),
        (None, _, _, Some(_)) => "AttributeValueList can only be used with a ComparisonOperator".to_string(),
        (
            Some(
                operator @ ("EQ" | "NE" | "LE" | "LT" | "GE" | "GT" | "CONTAINS" | "NOT_CONTAINS" | "BEGINS_WITH"
                | "BETWEEN" | "IN"),
            ),
            _,
            None,
            None,
        ) => {
            format!("Value or AttributeValueList must be used with ComparisonOperator: {operator}")
        }
        (Some(operator), _, single, list) => {
            let test = test(name, operator, list.unwrap_or_else(|| single.into_iter().collect()))
                .map_err(Error::of_request)?;
            if operator == "NOT_CONTAINS" {
                return Ok(Condition::All(vec![Condition::Exists(Path::of(name), true), test]));
            }
            return Ok(test);
        }
        (None, Some(false), None, _) => return Ok(Condition::Exists(Path::of(name), false)),
        (None, Some(false), Some(_), _) => "Value cannot be used when Exists is false".to_string(),
        (None, _, Some(value), _) => return test(name, "EQ", vec![value]),
        (None, exists, None, _) => {
            format!("Value must be provided when Exists is {}", exists.map_or("null", |_| "true"))
        }
    };
    Err(Error::parameter(format!("{problem} for Attribute: {name}")).of_request())
}

pub fn attribute_updates(request: Members<'_>) -> Result<Update> {
    let entry = |(name, entry): (&str, Members<'_>)| {
        if name.is_empty() {
            return Err(Error::invalid("Empty attribute name").of_request());
        }
        let given = entry.get("Value").map(value).transpose()?;
        let kind = given.as_ref().map_or("", |value| value.type_name());
        let action = match (entry.text("Action")?.unwrap_or("PUT"), given) {
            ("DELETE", None) => Action::Remove,
            ("PUT" | "ADD", None) => {
                return Err(Error::parameter("Only DELETE action is allowed when no attribute value is specified"));
            }
            ("PUT", Some(value)) => Action::Set(Term::Value(value)),
            ("ADD", Some(value)) if matches!(*value, Value::Number(_) | Value::Set(_) | Value::List(_)) => {
                Action::Add(value)
            }
            ("DELETE", Some(value)) if matches!(*value, Value::Set(_)) => Action::Delete(value),
            ("ADD", _) => return Err(Error::parameter(format!("ADD action is not supported for the type {kind}"))),
            ("DELETE", _) => {
                return Err(Error::parameter(format!("DELETE action with value is not supported for the type {kind}")));
            }
            _ => {
                return Err(
                    Error::invalid("Member must satisfy enum value set: [ADD, DELETE, PUT]' for Action").of_request()
                );
            }
        };
        Ok((Path::of(name), action))
    };
    let actions = entries(request, "AttributeUpdates")?.into_iter().map(entry).collect::<Result<_>>()?;
    Ok(Update { actions, is_legacy: true })
}
