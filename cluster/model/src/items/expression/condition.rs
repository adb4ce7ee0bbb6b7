//! Conditions and filters.
//!
//! ```text
//!   condition = all {OR all}        all = test {AND test}        operand = path | :value | size(path | :value)
//!   test = NOT test | (condition) | function(operands) | operand comparator operand | operand BETWEEN operand AND operand | operand IN (operands)
//! ```

use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Path;
use super::parser::{Parsed, Parser};
use crate::items::value::{Item, Value};

/// The functions that are true or false.
pub(super) const PREDICATES: [&str; 5] =
    ["attribute_exists", "attribute_not_exists", "attribute_type", "begins_with", "contains"];
const IN_OPERANDS_MAX: usize = 100;
pub const TYPE_NAMES: [&str; 10] = ["B", "NULL", "SS", "BOOL", "L", "BS", "N", "NS", "S", "M"];

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Operand {
    Path(Path),
    Value(#[serde(with = "crate::items::value::shared")] Arc<Value>),
    Size(Box<Operand>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparator {
    Equal,
    NotEqual,
    Less,
    AtMost,
    Greater,
    AtLeast,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Condition {
    Compare(Operand, Comparator, Operand),
    Between(Operand, Operand, Operand),
    In(Operand, Vec<Operand>),
    Exists(Path, bool),
    HasType(Operand, Operand),
    BeginsWith(Operand, Operand),
    Contains(Operand, Operand),
    All(Vec<Condition>),
    Any(Vec<Condition>),
    Not(Box<Condition>),
}

impl Comparator {
    pub const SYMBOLS: [(&str, Self); 6] = [
        ("=", Self::Equal),
        ("<>", Self::NotEqual),
        ("<", Self::Less),
        ("<=", Self::AtMost),
        (">", Self::Greater),
        (">=", Self::AtLeast),
    ];

    pub fn holds(self, one: Option<&Value>, other: Option<&Value>) -> bool {
        let order = || one?.compare(other?);
        match self {
            Self::Equal => one.is_some() && one == other,
            Self::NotEqual => one.is_none() || one != other,
            Self::Less => order().is_some_and(Ordering::is_lt),
            Self::AtMost => order().is_some_and(Ordering::is_le),
            Self::Greater => order().is_some_and(Ordering::is_gt),
            Self::AtLeast => order().is_some_and(Ordering::is_ge),
        }
    }
}

impl Operand {
    fn parse(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        match parser.peek_call() {
            Some("size") => {
                let [operand] = parser.call(Self::parse)?;
                let Some(value) = operand.constant() else {
                    return Ok(Self::Size(Box::new(Self::Path(operand.into_path("size")?))));
                };
                if size(value).is_none() {
                    parser.note_operand_type("size", value);
                }
                Ok(Self::Size(Box::new(operand)))
            }
            Some(name) => Err(misplaced(name)),
            None => parser.value().map_or_else(|| parser.path().map(Self::Path), |value| Ok(Self::Value(value))),
        }
    }

    fn into_path(self, function: &str) -> Parsed<Path> {
        match self {
            Self::Path(path) => Ok(path),
            _ => Err(format!("Operator or function requires a document path; operator or function: {function}")),
        }
    }

    pub fn constant(&self) -> Option<&Arc<Value>> {
        if let Self::Value(value) = self { Some(value) } else { None }
    }

    fn evaluate<'v>(&'v self, item: &'v Item) -> Option<Cow<'v, Value>> {
        match self {
            Self::Path(path) => path.find(item).map(Cow::Borrowed),
            Self::Value(value) => Some(Cow::Borrowed(value)),
            Self::Size(operand) => Some(Cow::Owned(Value::Number((size(&*operand.evaluate(item)?)? as u64).into()))),
        }
    }

    fn path(&self) -> Option<&Path> {
        match self {
            Self::Path(path) => Some(path),
            Self::Value(_) => None,
            Self::Size(operand) => operand.path(),
        }
    }
}

fn size(value: &Value) -> Option<usize> {
    match value {
        Value::String(text) => Some(text.encode_utf16().count()),
        Value::Binary(bytes) => Some(bytes.len()),
        Value::Set(members) => Some(members.len()),
        Value::List(elements) => Some(elements.len()),
        Value::Map(members) => Some(members.len()),
        _ => None,
    }
}

fn misplaced(function: &str) -> String {
    match function {
        _ if PREDICATES.contains(&function) => {
            format!("The function is not allowed to be used this way in an expression; function: {function}")
        }
        _ => format!("Invalid function name; function: {function}"),
    }
}

/// Notes a constant whose type has no order.
fn require_ordered(parser: &mut Parser<'_, '_>, operator: &str, operands: [&Operand; 2]) {
    if let Some(value) = operands.into_iter().filter_map(Operand::constant).find(|value| value.sort_bytes().is_none()) {
        parser.note_operand_type(operator, value);
    }
}

impl Condition {
    pub(super) fn parse(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        parser.check_parentheses()?;
        Self::parse_any(parser)
    }

    fn parse_any(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        let joined =
            |mut parts: Vec<Self>, join: fn(_) -> Self| if parts.len() == 1 { parts.remove(0) } else { join(parts) };
        let mut any = Vec::new();
        while any.is_empty() || parser.take_operator("OR") {
            let mut all = Vec::new();
            while all.is_empty() || parser.take_operator("AND") {
                all.push(Self::parse_test(parser)?);
            }
            any.push(joined(all, Self::All));
        }
        Ok(joined(any, Self::Any))
    }

    fn parse_test(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        if parser.take_operator("NOT") {
            return parser.nested(Self::parse_test).map(|inner| Self::Not(Box::new(inner)));
        }
        if parser.take("(") {
            let inner = parser.nested(Self::parse_any)?;
            return parser.expect(")").map(|()| inner);
        }
        match parser.peek_call().filter(|name| *name != "size") {
            Some(name) => Self::parse_function(parser, name),
            None => Self::parse_comparison(parser),
        }
    }

    fn parse_function(parser: &mut Parser<'_, '_>, name: &str) -> Parsed<Self> {
        if matches!(name, "attribute_exists" | "attribute_not_exists") {
            let [path] = parser.call(Operand::parse)?;
            return Ok(Self::Exists(path.into_path(name)?, name == "attribute_exists"));
        }
        if !PREDICATES.contains(&name) {
            return Err(misplaced(name));
        }
        let [first, second] = parser.call(Operand::parse)?;
        match (name, second.constant().map(|value| &**value), &first) {
            ("attribute_type", Some(Value::String(kind)), _) if !TYPE_NAMES.contains(&kind.as_str()) => parser.note(
                format!("Invalid attribute type name found; type: {kind}, valid types: {{ {} }}", TYPE_NAMES.join(",")),
            ),
            ("attribute_type", Some(Value::String(_)), _)
            | ("begins_with", Some(Value::String(_) | Value::Binary(_)), _) => {}
            ("attribute_type" | "begins_with", Some(other), _) => parser.note_operand_type(name, other),
            ("attribute_type", None, _) => parser.note(format!(
                "Incorrect operand type for operator or function; operator or function: {name}, operand type: {{{}}}",
                TYPE_NAMES.join(",")
            )),
            ("contains", _, Operand::Path(path)) if first == second => parser.note(format!(
                "The first operand must be distinct from the remaining operands for this operator or function; \
                 operator: contains, first operand: {path}"
            )),
            _ => {}
        }
        Ok(match name {
            "attribute_type" if first.constant().is_some() => Self::HasType(first, second),
            "attribute_type" => Self::HasType(Operand::Path(first.into_path(name)?), second),
            "begins_with" => Self::BeginsWith(first, second),
            _ => Self::Contains(first, second),
        })
    }

    fn parse_comparison(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        let left = Operand::parse(parser)?;
        if parser.take_operator("BETWEEN") {
            let low = Operand::parse(parser)?;
            parser.expect("AND")?;
            let high = Operand::parse(parser)?;
            if let Some((low, high)) = low.constant().zip(high.constant()) {
                let bounds =
                    || format!("lower bound operand: {}, upper bound operand: {}", low.quoted(), high.quoted());
                let needed = match low.compare(high) {
                    None => {
                        (low.type_name() != high.type_name()).then_some("same data type for lower and upper bounds")
                    }
                    Some(order) => order.is_gt().then_some("upper bound to be greater than or equal to lower bound"),
                };
                if let Some(needed) = needed {
                    parser.note(format!("The BETWEEN operator requires {needed}; {}", bounds()));
                }
            }
            require_ordered(parser, "BETWEEN", [&low, &high]);
            return Ok(Self::Between(left, low, high));
        }
        if parser.take_operator("IN") {
            parser.expect("(")?;
            let candidates = parser.list(Operand::parse)?;
            if candidates.len() > IN_OPERANDS_MAX {
                parser.note(format!(
                    "The IN operator is provided with too many operands; number of operands: {}",
                    candidates.len()
                ));
            }
            return parser.expect(")").map(|()| Self::In(left, candidates));
        }
        let found = Comparator::SYMBOLS.into_iter().find(|(symbol, _)| parser.take_operator(symbol));
        let (symbol, comparator) = found.ok_or_else(|| parser.syntax_error())?;
        let right = Operand::parse(parser)?;
        if !matches!(comparator, Comparator::Equal | Comparator::NotEqual) {
            require_ordered(parser, symbol, [&left, &right]);
        }
        Ok(Self::Compare(left, comparator, right))
    }

    pub fn holds(&self, item: &Item) -> bool {
        let compare = |one: &Operand, comparator: Comparator, other: &Operand| {
            comparator.holds(one.evaluate(item).as_deref(), other.evaluate(item).as_deref())
        };
        let both = |one: &Operand, other: &Operand, test: fn(&Value, &Value) -> bool| {
            one.evaluate(item).zip(other.evaluate(item)).is_some_and(|(one, other)| test(&one, &other))
        };
        match self {
            Self::Compare(one, comparator, other) => compare(one, *comparator, other),
            Self::Between(subject, low, high) => {
                compare(subject, Comparator::AtLeast, low) && compare(subject, Comparator::AtMost, high)
            }
            Self::In(subject, candidates) => {
                candidates.iter().any(|candidate| compare(subject, Comparator::Equal, candidate))
            }
            Self::Exists(path, is_wanted) => path.find(item).is_some() == *is_wanted,
            Self::HasType(subject, kind) => {
                both(subject, kind, |value, kind| matches!(kind, Value::String(kind) if value.type_name() == kind))
            }
            Self::BeginsWith(whole, prefix) => both(whole, prefix, begins_with),
            Self::Contains(whole, part) => both(whole, part, contains),
            Self::All(parts) => parts.iter().all(|part| part.holds(item)),
            Self::Any(parts) => parts.iter().any(|part| part.holds(item)),
            Self::Not(inner) => !inner.holds(item),
        }
    }

    /// Every path that it reads.
    pub fn paths(&self) -> Vec<&Path> {
        let (path, operands): (Option<&Path>, Vec<&Operand>) = match self {
            Self::Compare(one, _, other) | Self::BeginsWith(one, other) | Self::Contains(one, other) => {
                (None, vec![one, other])
            }
            Self::Between(subject, low, high) => (None, vec![subject, low, high]),
            Self::In(subject, candidates) => (None, [subject].into_iter().chain(candidates).collect()),
            Self::Exists(path, _) => (Some(path), Vec::new()),
            Self::HasType(subject, kind) => (None, vec![subject, kind]),
            Self::All(parts) | Self::Any(parts) => return parts.iter().flat_map(Self::paths).collect(),
            Self::Not(inner) => return inner.paths(),
        };
        path.into_iter().chain(operands.into_iter().filter_map(Operand::path)).collect()
    }
}

pub(super) fn begins_with(whole: &Value, prefix: &Value) -> bool {
    match (whole, prefix) {
        (Value::String(whole), Value::String(prefix)) => whole.starts_with(prefix),
        (Value::Binary(whole), Value::Binary(prefix)) => whole.starts_with(prefix),
        _ => false,
    }
}

fn contains(whole: &Value, part: &Value) -> bool {
    match (whole, part) {
        (Value::String(whole), Value::String(part)) => whole.contains(part),
        (Value::Binary(whole), Value::Binary(part)) => memchr::memmem::find(whole, part).is_some(),
        (Value::Set(members), part) => members.contains(part),
        (Value::List(elements), part) => elements.contains(part),
        _ => false,
    }
}
