//! The key condition of a query: a condition that tests each key attribute at most once, against constants.
//! `table/ranges.rs` matches it with a key schema.

use std::sync::Arc;

use super::condition::begins_with;
use super::{Comparator, Condition, Operand};
use crate::items::error::{Error, Result};
use crate::items::value::Value;

#[derive(Debug, Clone)]
pub enum KeyTest {
    Compare(Comparator, Arc<Value>),
    Between(Arc<Value>, Arc<Value>),
    BeginsWith(Arc<Value>),
}

/// The test of each attribute.
#[derive(Debug, Clone)]
pub struct KeyCondition(pub Vec<(String, KeyTest)>);

impl KeyTest {
    pub fn equal_to(&self) -> Option<&Value> {
        if let Self::Compare(Comparator::Equal, value) = self { Some(value) } else { None }
    }

    /// The first constant. Another has the same type.
    pub fn constant(&self) -> &Value {
        let (Self::Compare(_, value) | Self::Between(value, _) | Self::BeginsWith(value)) = self;
        value
    }

    pub fn holds(&self, value: &Value) -> bool {
        let compare = |comparator: Comparator, other: &Value| comparator.holds(Some(value), Some(other));
        match self {
            Self::Compare(comparator, other) => compare(*comparator, other),
            Self::Between(low, high) => compare(Comparator::AtLeast, low) && compare(Comparator::AtMost, high),
            Self::BeginsWith(prefix) => begins_with(value, prefix),
        }
    }
}

impl KeyCondition {
    pub fn of_expression(condition: Condition) -> Result<Self> {
        let mut all = Self(Vec::new());
        all.add(condition, |operator| format!("Invalid operator used in KeyConditionExpression: {operator}"))?;
        Ok(all)
    }

    pub fn of_legacy(tests: Vec<Condition>) -> Result<Self> {
        let mut all = Self(Vec::new());
        all.add(Condition::All(tests), |_| {
            "Attempted conditional constraint is not an indexable operation".to_string()
        })?;
        Ok(all)
    }

    pub fn of(&self, attribute: &str) -> Option<&KeyTest> {
        self.0.iter().find(|(name, _)| name == attribute).map(|(_, test)| test)
    }

    fn add(&mut self, condition: Condition, refusal: fn(&str) -> String) -> Result<()> {
        use Comparator::{AtLeast, AtMost, Equal, Greater, Less, NotEqual};
        let invalid = |problem: &str| Error::invalid(format!("Invalid KeyConditionExpression: {problem}"));
        let constant = |operand: Operand| {
            let several = "Invalid condition in KeyConditionExpression: Multiple attribute names used in one condition";
            operand.constant().cloned().ok_or_else(|| Error::invalid(several))
        };
        let refuse = |operator| Err(Error::invalid(refusal(operator)));
        let (subject, test) = match condition {
            Condition::All(parts) => return parts.into_iter().try_for_each(|part| self.add(part, refusal)),
            Condition::Compare(_, NotEqual, _) => return refuse("<>"),
            Condition::Compare(Operand::Value(value), comparator, subject) => {
                let mirrored = [(Less, Greater), (Greater, Less), (AtMost, AtLeast), (AtLeast, AtMost)];
                let mirrored =
                    mirrored.into_iter().find(|(given, _)| *given == comparator).map_or(Equal, |(_, mirror)| mirror);
                (subject, KeyTest::Compare(mirrored, value))
            }
            Condition::Compare(subject, comparator, other) => (subject, KeyTest::Compare(comparator, constant(other)?)),
            Condition::Between(subject, low, high) => (subject, KeyTest::Between(constant(low)?, constant(high)?)),
            Condition::BeginsWith(subject, prefix) => (subject, KeyTest::BeginsWith(constant(prefix)?)),
            Condition::In(..) => return refuse("IN"),
            Condition::Exists(_, true) => return refuse("attribute_exists"),
            Condition::Exists(_, false) => return refuse("attribute_not_exists"),
            Condition::HasType(..) => return refuse("attribute_type"),
            Condition::Contains(..) => return refuse("contains"),
            Condition::Any(_) => return refuse("OR"),
            Condition::Not(_) => return refuse("NOT"),
        };
        match subject {
            Operand::Path(path) if !path.steps.is_empty() => {
                Err(invalid("KeyConditionExpressions cannot have conditions on nested attributes"))
            }
            Operand::Path(path) if self.of(&path.attribute).is_some() => {
                Err(invalid("KeyConditionExpressions must only contain one condition per key"))
            }
            Operand::Path(path) => {
                self.0.push((path.attribute, test));
                Ok(())
            }
            Operand::Size(_) => Err(Error::invalid("KeyConditionExpressions cannot contain nested operations")),
            Operand::Value(_) => {
                Err(Error::invalid("Invalid condition in KeyConditionExpression: No key attribute specified"))
            }
        }
    }
}
