//! The members of a request's JSON, and the constraints that DynamoDB's API model puts on them.
//!
//! A member of the wrong JSON type is a `SerializationException`. Violated constraints are collected, and reported together.

use std::fmt::Display;
use std::ops::RangeInclusive;

use serde_json::{Map, Value as Json};

use super::error::{Error, ErrorKind, Result};

const NAME_PATTERN: &str = "satisfy regular expression pattern: [a-zA-Z0-9_.-]+";
const VIOLATIONS_MAX: usize = 10;

/// A JSON object. A null member counts as absent.
#[derive(Debug, Clone, Copy)]
pub struct Members<'a>(pub &'a Map<String, Json>);

/// The error for a value that is not of this Java type.
pub fn mistyped(found: &Json, wanted: &str) -> Error {
    let token = match found {
        Json::Bool(true) => "TRUE_VALUE",
        Json::Bool(false) => "FALSE_VALUE",
        Json::Number(number) if number.is_f64() => "DECIMAL_VALUE",
        Json::Number(_) => "NUMBER_VALUE",
        _ => "STRING_VALUE",
    };
    let message = match found {
        Json::Object(_) => "Start of structure or map found where not expected".to_string(),
        Json::Array(_) => format!("Unrecognized collection type class java.lang.{wanted}"),
        _ if matches!(wanted, "Object" | "List") => "Unexpected field type".to_string(),
        _ => format!("{token} cannot be converted to {wanted}"),
    };
    Error::new(ErrorKind::Serialization, message)
}

pub fn text(json: &Json) -> Result<&str> {
    json.as_str().ok_or_else(|| mistyped(json, "String"))
}

pub fn list(json: &Json) -> Result<&[Json]> {
    json.as_array().map(Vec::as_slice).ok_or_else(|| mistyped(json, "List"))
}

pub fn flag(json: &Json) -> Result<bool> {
    match json.as_str().map(str::to_ascii_lowercase).as_deref() {
        Some("true" | "t" | "yes" | "y" | "1") => Ok(true),
        Some("false" | "f" | "no" | "n" | "0") => Ok(false),
        Some(_) => Err(Error::new(ErrorKind::Serialization, "Unexpected token received from parser")),
        None => json.as_bool().ok_or_else(|| mistyped(json, "Boolean")),
    }
}

impl<'a> Members<'a> {
    pub fn of(json: &'a Json) -> Result<Self> {
        json.as_object().map(Self).ok_or_else(|| mistyped(json, "Object"))
    }

    pub fn get(self, name: &str) -> Option<&'a Json> {
        self.0.get(name).filter(|json| !json.is_null())
    }

    pub fn has(self, name: &str) -> bool {
        self.get(name).is_some()
    }

    pub fn text(self, name: &str) -> Result<Option<&'a str>> {
        self.get(name).map(text).transpose()
    }

    pub fn flag(self, name: &str) -> Result<Option<bool>> {
        self.get(name).map(flag).transpose()
    }

    /// A fraction is cut off.
    pub fn integer(self, name: &str) -> Result<Option<i64>> {
        let read = |json: &Json| {
            json.as_i64().or(json.as_f64().map(|number| number as i64)).ok_or_else(|| mistyped(json, "Integer"))
        };
        self.get(name).map(read).transpose()
    }

    pub fn object(self, name: &str) -> Result<Option<Self>> {
        self.get(name).map(Self::of).transpose()
    }

    pub fn texts(self, name: &str) -> Result<Option<Vec<&'a str>>> {
        self.get(name).map(|json| list(json)?.iter().map(text).collect()).transpose()
    }

    pub fn objects(self, name: &str) -> Result<Option<Vec<Self>>> {
        self.get(name).map(|json| list(json)?.iter().map(Self::of).collect()).transpose()
    }

    /// The table's name, which may be given as its ARN.
    pub fn table_name(self) -> Result<Option<&'a str>> {
        Ok(self.text("TableName")?.map(|name| table_of_arn(name).unwrap_or(name)))
    }

    /// Refuses the first of these members that is present.
    pub fn refuse(self, unsupported: &[&str]) -> Result<()> {
        unsupported.iter().find(|name| self.has(name)).map_or(Ok(()), |name| Err(Error::unsupported(name)))
    }
}

/// What follows `table/` in an ARN.
fn resource_of_arn(arn: &str) -> Option<&str> {
    arn.strip_prefix("arn:aws:dynamodb:")?.splitn(3, ':').nth(2)?.strip_prefix("table/")
}

/// The name in the ARN of a table; `None` for that of an index, a stream or a backup.
pub fn table_of_arn(arn: &str) -> Option<&str> {
    resource_of_arn(arn).filter(|name| is_name(name))
}

/// The table's name and the label in the ARN of a stream.
pub fn stream_of_arn(arn: &str) -> Option<(&str, &str)> {
    resource_of_arn(arn)?.split_once("/stream/").filter(|(name, _)| is_name(name))
}

fn has_name_letters(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
}

/// Whether a table or an index can have this name.
pub fn is_name(name: &str) -> bool {
    (3..=255).contains(&name.len()) && has_name_letters(name)
}

/// The constraints that a request violates, in the order in which they are checked.
#[derive(Debug, Default)]
pub struct Constraints(Vec<String>);

impl Constraints {
    pub fn add(&mut self, violation: impl Into<String>) {
        if self.0.len() < VIOLATIONS_MAX {
            self.0.push(violation.into());
        }
    }

    pub fn violate(&mut self, path: &str, value: impl Display, rule: impl Display) {
        self.add(format!("Value '{value}' at '{path}' failed to satisfy constraint: Member must {rule}"));
    }

    /// Some operations do not quote the value.
    pub fn violate_unquoted(&mut self, path: &str, rule: impl Display) {
        self.add(format!("Value at '{path}' failed to satisfy constraint: Member must {rule}"));
    }

    pub fn required<T>(&mut self, path: &str, value: Option<T>) -> Option<T> {
        if value.is_none() {
            self.add(format!("Value null at '{path}' failed to satisfy constraint: Member must not be null"));
        }
        value
    }

    pub fn one_of<'v>(&mut self, path: &str, value: Option<&'v str>, allowed: &[&str]) -> Option<&'v str> {
        if let Some(value) = value.filter(|value| !allowed.contains(value)) {
            self.violate(path, value, format!("satisfy enum value set: [{}]", allowed.join(", ")));
        }
        value
    }

    /// The rule that a length or a value outside `range` breaks.
    pub fn bound(what: &str, found: i64, range: RangeInclusive<i64>) -> Option<String> {
        match found {
            _ if found < *range.start() => Some(format!("have {what} greater than or equal to {}", range.start())),
            _ if found > *range.end() => Some(format!("have {what} less than or equal to {}", range.end())),
            _ => None,
        }
    }

    pub fn within(&mut self, path: &str, value: Option<i64>, range: RangeInclusive<i64>) -> Option<i64> {
        if let Some((value, rule)) = value.and_then(|value| Some((value, Self::bound("value", value, range)?))) {
            self.violate(path, value, rule);
        }
        value
    }

    pub fn length(&mut self, path: &str, shown: impl Display, length: usize, range: RangeInclusive<i64>) {
        if let Some(rule) = Self::bound("length", length as i64, range) {
            self.violate(path, shown, rule);
        }
    }

    pub fn name_letters(&mut self, path: &str, name: &str) {
        if !has_name_letters(name) {
            self.violate(path, name, NAME_PATTERN);
        }
    }

    /// The name of a table or an index.
    pub fn name<'v>(&mut self, path: &str, name: Option<&'v str>) -> &'v str {
        let Some(name) = self.required(path, name) else { return "" };
        self.name_letters(path, name);
        self.length(path, name, name.len(), 3..=255);
        name
    }

    /// The table of an operation on items, for which only the first violation is reported. An empty name hides all others.
    pub fn item_table<'v>(&mut self, request: Members<'v>) -> Result<&'v str> {
        let Some(name) = self.required("tableName", request.table_name()?) else { return Ok("") };
        if name.is_empty() {
            self.violate_unquoted("TableName", "have length greater than or equal to 1");
            self.finish()?;
        } else if (3..=255).contains(&name.len()) {
            self.name_letters("tableName", name);
        } else {
            self.length("tableName", name, name.len(), 3..=255);
        }
        Ok(name)
    }

    /// Like [`Constraints::finish`], with the first violation alone as the message.
    pub fn finish_bare(&self) -> Result<()> {
        self.0.first().map_or(Ok(()), |violation| Err(Error::invalid(violation)))
    }

    pub fn finish(&self) -> Result<()> {
        if self.0.is_empty() { Ok(()) } else { Err(Error::constraints(&self.0)) }
    }
}
