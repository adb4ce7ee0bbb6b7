//! DynamoDB's JSON notation of values, such as `{"N": "1.5"}`.
//!
//! Reading validates. How a problem is worded depends on where the value stands, so the caller turns a [`Problem`] into an error.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value as Json};

use super::{DEPTH_MAX, Item, Number, Value, check_name_length};
use crate::items::error::{Error, ErrorKind};
use crate::items::request::{self, Members};

pub const NESTING_MESSAGE: &str =
    "Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit";

const TYPES: [&str; 10] = ["S", "N", "B", "BOOL", "NULL", "SS", "NS", "BS", "L", "M"];

/// DynamoDB words some problems in two ways.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Single,
    /// BatchWriteItem and transactions.
    Multiple,
}

/// What is wrong with a value.
#[derive(Debug, Clone, PartialEq)]
pub enum Problem {
    Malformed(Error),
    /// It has no type, or several.
    Types(&'static str),
    EmptySet(Error),
    NullIsFalse,
    Other(Error),
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        Self::Malformed(error)
    }
}

impl Problem {
    fn other(message: impl Into<String>) -> Self {
        Self::Other(Error::invalid(message))
    }

    /// For an attribute of an item.
    pub fn error(self) -> Error {
        match self {
            Self::Malformed(error) => error,
            Self::Types(problem) => Error::invalid(format!(
                "Supplied AttributeValue {problem}, must contain exactly one of the supported datatypes"
            )),
            Self::NullIsFalse => {
                Error::parameter("Null attribute value types must have the value of true").of_request()
            }
            Self::EmptySet(error) | Self::Other(error) => error.of_request(),
        }
    }

    /// For the value of a placeholder.
    pub fn of_placeholder(self, placeholder: &str, dialect: Dialect) -> Error {
        let is_named = match self {
            Self::Malformed(_) => false,
            Self::Types(_) | Self::EmptySet(_) => true,
            Self::NullIsFalse | Self::Other(_) => dialect == Dialect::Multiple,
        };
        let mut error = self.error();
        if is_named {
            error.message =
                format!("ExpressionAttributeValues contains invalid value: {} for key {placeholder}", error.message);
        }
        error
    }
}

pub fn read_item(item: Members<'_>, dialect: Dialect) -> Result<Item, Error> {
    read_map(item, dialect, 1).map_err(Problem::error)
}

pub fn read_key(key: Members<'_>, dialect: Dialect) -> Result<Item, Error> {
    read_map(key, dialect, 1)
        .map_err(|problem| if let Problem::EmptySet(bare) = problem { bare } else { problem.error() })
}

pub fn read_value(json: &Json, dialect: Dialect) -> Result<Value, Problem> {
    read(json, dialect, 1)
}

fn read_map(map: Members<'_>, dialect: Dialect, depth: usize) -> Result<Item, Problem> {
    let member = |(name, json): (&String, _)| {
        if name.is_empty() {
            return Err(Problem::other("Empty attribute name"));
        }
        check_name_length(name).map_err(Problem::Other)?;
        Ok((name.clone(), read(json, dialect, depth)?))
    };
    map.0.iter().map(member).collect()
}

fn read(json: &Json, dialect: Dialect, depth: usize) -> Result<Value, Problem> {
    if depth > DEPTH_MAX {
        return Err(Problem::other(NESTING_MESSAGE));
    }
    let members = Members::of(json)?.0.iter();
    let mut typed = members.filter(|(name, json)| TYPES.contains(&name.as_str()) && !json.is_null());
    let (kind, json) = typed.next().ok_or(Problem::Types("is empty"))?;
    if typed.next().is_some() {
        return Err(Problem::Types("has more than one datatypes set"));
    }
    Ok(match kind.as_str() {
        "S" | "N" | "B" => read_scalar(kind, json, dialect)?,
        "BOOL" => Value::Boolean(request::flag(json)?),
        "NULL" => request::flag(json)?.then_some(Value::Null).ok_or(Problem::NullIsFalse)?,
        "L" => Value::List(
            request::list(json)?.iter().map(|element| read(element, dialect, depth + 1)).collect::<Result<_, _>>()?,
        ),
        "M" => Value::Map(read_map(Members::of(json)?, dialect, depth + 1)?),
        _ => read_set(&kind[..1], request::list(json)?, dialect)?,
    })
}

fn read_scalar(kind: &str, json: &Json, dialect: Dialect) -> Result<Value, Problem> {
    let text = request::text(json)?;
    let not_base64 = |error| Error::new(ErrorKind::Serialization, format!("Invalid Base64: {error}"));
    match kind {
        "S" => Ok(Value::String(text.to_string())),
        "B" if text.len() % 4 != 0 => Err(Problem::Malformed(Error::new(
            ErrorKind::Serialization,
            format!("Base64 encoded length is expected a multiple of 4 bytes but found: {}", text.len()),
        ))),
        "B" => Ok(Value::Binary(STANDARD.decode(text).map_err(not_base64)?)),
        _ if text.is_empty() && dialect == Dialect::Multiple => {
            Err(Problem::other("The parameter cannot be converted to a numeric value"))
        }
        _ => Number::parse(text).map(Value::Number).map_err(Problem::other),
    }
}

fn read_set(kind: &str, members: &[Json], dialect: Dialect) -> Result<Value, Problem> {
    let mut set = BTreeSet::new();
    for (place, member) in members.iter().enumerate() {
        if !set.insert(read_scalar(kind, member, dialect)?) {
            let sorted = set.iter().map(scalar_json);
            return Err(Problem::Other(match dialect {
                Dialect::Single => duplicates(
                    kind,
                    sorted.chain(members[place..].iter().cloned()).map(|member| member.to_string()),
                    dialect,
                ),
                Dialect::Multiple => {
                    duplicates(kind, members.iter().filter_map(Json::as_str).map(str::to_string), dialect)
                }
            }));
        }
    }
    let problem = match kind {
        _ if !set.is_empty() => return Ok(Value::Set(set)),
        "S" => "An string set  may not be empty",
        "N" => "An number set  may not be empty",
        _ => "Binary sets should not be empty",
    };
    Err(Problem::EmptySet(Error::parameter(problem)))
}

fn duplicates(kind: &str, shown: impl Iterator<Item = String>, dialect: Dialect) -> Error {
    let shown = shown.collect::<Vec<_>>().join(if (kind, dialect) == ("B", Dialect::Single) { "," } else { ", " });
    match (kind, dialect) {
        ("S", _) => Error::parameter(format!("Input collection [{shown}] contains duplicates.")),
        ("B", _) => Error::parameter(format!("Input collection [{shown}]of type BS contains duplicates.")),
        (_, Dialect::Single) => Error::parameter("Input collection contains duplicates."),
        (_, Dialect::Multiple) => Error::invalid("Input collection contains duplicates"),
    }
}

/// Without its type.
fn scalar_json(value: &Value) -> Json {
    match value {
        Value::String(text) => text.as_str().into(),
        Value::Number(number) => number.to_string().into(),
        Value::Binary(bytes) => STANDARD.encode(bytes).into(),
        Value::Boolean(flag) => (*flag).into(),
        Value::Null => true.into(),
        Value::Set(members) => members.iter().map(scalar_json).collect(),
        Value::List(elements) => elements.iter().map(Value::json).collect(),
        Value::Map(members) => item_json(members),
    }
}

impl Value {
    pub fn json(&self) -> Json {
        Map::from_iter([(self.type_name().to_string(), scalar_json(self))]).into()
    }

    /// As an error message quotes it.
    pub fn quoted(&self) -> String {
        let json = scalar_json(self);
        format!(
            "AttributeValue: {{{}:{}}}",
            self.type_name(),
            json.as_str().map_or_else(|| json.to_string(), str::to_string)
        )
    }
}

pub fn item_json(item: &Item) -> Json {
    item.iter().map(|(name, value)| (name.clone(), value.json())).collect::<Map<_, _>>().into()
}
