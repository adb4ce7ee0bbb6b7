//! The WHERE clause.
//!
//! ```text
//!   condition = all {OR all}        all = test {AND test}        operand = path | value | size(operand)
//!   test = NOT test | (condition) | function(operands) | operand comparator operand | operand IS [NOT] (MISSING | NULL)
//!        | operand [NOT] BETWEEN operand AND operand | operand [NOT] IN [operands]
//! ```

use std::sync::Arc;

use super::parser::Parser;
use crate::error::{Error, Result};
use crate::expression::{Comparator, Condition, Operand, TYPE_NAMES};
use crate::value::Value;

const IN_OPERANDS_MAX: usize = 100;

pub(super) fn condition(parser: &mut Parser<'_>) -> Result<Condition> {
    let any = parser.separated("OR", |parser| Ok(joined(parser.separated("AND", test)?, Condition::All)))?;
    Ok(joined(any, Condition::Any))
}

fn joined(mut parts: Vec<Condition>, join: fn(Vec<Condition>) -> Condition) -> Condition {
    if parts.len() == 1 { parts.remove(0) } else { join(parts) }
}

fn negated_if(is_negated: bool, condition: Condition) -> Condition {
    if is_negated { Condition::Not(Box::new(condition)) } else { condition }
}

pub(super) fn wrong_operand(function: &str, value: &Value) -> Error {
    let kind = value.type_name();
    Error::invalid(format!(
        "Incorrect operand type for operator or function; operator or function: {function}, operand type: {kind}"
    ))
}

/// Refuses a constant of any other type.
fn require(function: &str, operands: [&Operand; 2], types: &[&str]) -> Result<()> {
    let wrong = operands.into_iter().filter_map(Operand::constant).find(|value| !types.contains(&value.type_name()));
    wrong.map_or(Ok(()), |value| Err(wrong_operand(function, value)))
}

fn operand(parser: &mut Parser<'_>) -> Result<Operand> {
    if parser.take_call("size") {
        Ok(Operand::Size(Box::new(parser.enclosed(operand)?)))
    } else if parser.is_at_name() {
        parser.path().map(Operand::Path)
    } else {
        Ok(Operand::Value(Arc::new(parser.value()?)))
    }
}

fn test(parser: &mut Parser<'_>) -> Result<Condition> {
    if parser.take("NOT") {
        Ok(Condition::Not(Box::new(parser.nested(test)?)))
    } else if parser.take("(") {
        parser.enclosed(condition)
    } else if parser.take_call("attribute_exists") {
        Ok(Condition::Exists(parser.enclosed(Parser::path)?, true))
    } else if parser.take_call("attribute_not_exists") {
        Ok(Condition::Exists(parser.enclosed(Parser::path)?, false))
    } else if parser.take_call("contains") {
        parser.arguments(operand, operand).map(|(whole, part)| Condition::Contains(whole, part))
    } else if parser.take_call("begins_with") {
        let (whole, prefix) = parser.arguments(operand, operand)?;
        require("begins_with", [&whole, &prefix], &["S", "B"])?;
        Ok(Condition::BeginsWith(whole, prefix))
    } else if parser.take_call("attribute_type") {
        let (subject, kind) = parser.arguments(operand, Parser::value)?;
        if !matches!(&kind, Value::String(name) if TYPE_NAMES.contains(&name.as_str())) {
            return Err(Error::invalid(format!(
                "Invalid attribute type name found; valid types: {{ {} }}",
                TYPE_NAMES.join(",")
            )));
        }
        Ok(Condition::HasType(subject, Operand::Value(Arc::new(kind))))
    } else {
        comparison(parser)
    }
}

fn comparison(parser: &mut Parser<'_>) -> Result<Condition> {
    let left = operand(parser)?;
    let mut symbols = Comparator::SYMBOLS.into_iter().chain([("!=", Comparator::NotEqual)]);
    if let Some((symbol, comparator)) = symbols.find(|(symbol, _)| parser.take(symbol)) {
        let right = operand(parser)?;
        if !matches!(comparator, Comparator::Equal | Comparator::NotEqual) {
            require(symbol, [&left, &right], &["S", "N", "B"])?;
        }
        return Ok(Condition::Compare(left, comparator, right));
    }
    let has_is = parser.take("IS");
    let is_negated = parser.take("NOT");
    let test = match left {
        Operand::Path(path) if has_is && parser.take("MISSING") => Condition::Exists(path, false),
        _ if has_is && parser.take("NULL") => {
            Condition::Compare(left, Comparator::Equal, Operand::Value(Arc::new(Value::Null)))
        }
        _ if has_is => return Err(parser.unexpected("MISSING or NULL")),
        _ if parser.take("BETWEEN") => between(parser, left)?,
        _ if parser.take("IN") => Condition::In(left, candidates(parser)?),
        _ => return Err(parser.unexpected("a comparison")),
    };
    Ok(negated_if(is_negated, test))
}

fn between(parser: &mut Parser<'_>, subject: Operand) -> Result<Condition> {
    let low = operand(parser)?;
    parser.expect("AND")?;
    let high = operand(parser)?;
    require("BETWEEN", [&low, &high], &["S", "N", "B"])?;
    let needed = match low.constant().zip(high.constant()).map(|(low, high)| low.compare(high)) {
        Some(None) => "same data type for lower and upper bounds",
        Some(Some(order)) if order.is_gt() => "upper bound to be greater than or equal to lower bound",
        _ => return Ok(Condition::Between(subject, low, high)),
    };
    Err(Error::invalid(format!("The BETWEEN operator requires {needed}")))
}

fn candidates(parser: &mut Parser<'_>) -> Result<Vec<Operand>> {
    let closing = if parser.take("(") { ")" } else { parser.expect("[").map(|()| "]")? };
    let all = parser.list(closing, operand)?;
    if !(1..=IN_OPERANDS_MAX).contains(&all.len()) {
        return Err(Error::invalid(format!(
            "The IN operator takes 1 to {IN_OPERANDS_MAX} operands; number of operands: {}",
            all.len()
        )));
    }
    Ok(all)
}
