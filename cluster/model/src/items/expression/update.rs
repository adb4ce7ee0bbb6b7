//! Updates. Every action reads the item as it was before the update, and so do the indexes of lists.
//!
//! ```text
//!   SET path = term [+|- term], ...    REMOVE path, ...    ADD path :value, ...    DELETE path :set, ...
//!   term = path | :value | if_not_exists(path, term) | list_append(term, term) | (term [+|- term])
//! ```

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::condition::PREDICATES;
use super::parser::{Parsed, Parser};
use super::path::{Step, check_disjoint};
use super::{Path, Projection};
use crate::items::error::{Error, Result};
use crate::items::value::{self, DEPTH_MAX, ITEM_BYTES_MAX, Item, Number, Value};

const SECTIONS: [&str; 4] = ["SET", "REMOVE", "ADD", "DELETE"];

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Term {
    Path(Path),
    Value(#[serde(with = "crate::items::value::shared")] Arc<Value>),
    IfNotExists(Path, Box<Term>),
    Append(Box<[Term; 2]>),
    /// The flag makes it a difference.
    Sum(Box<[Term; 2]>, bool),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Action {
    Set(Term),
    Remove,
    Add(#[serde(with = "crate::items::value::shared")] Arc<Value>),
    Delete(#[serde(with = "crate::items::value::shared")] Arc<Value>),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Update {
    pub(super) actions: Vec<(Path, Action)>,
    /// Whether it comes from `AttributeUpdates`.
    pub(super) is_legacy: bool,
}

fn wrong_type() -> Error {
    Error::invalid("An operand in the update expression has an incorrect data type")
}

fn too_large() -> Error {
    Error::invalid("Item size to update has exceeded the maximum allowed size")
}

/// Keeps the first result that no number can hold. That is reported after the mistakes in paths and types.
#[derive(Default)]
struct Arithmetic(Option<Error>);

impl Arithmetic {
    fn add(&mut self, one: &Number, other: &Number, subtracts: bool) -> Value {
        Value::Number(one.add(other, subtracts).unwrap_or_else(|problem| {
            self.0.get_or_insert(Error::invalid(problem));
            one.clone()
        }))
    }
}

impl Term {
    fn parse_sum(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        let left = Self::parse(parser)?;
        let Some(sign) = ["+", "-"].into_iter().find(|sign| parser.take_operator(sign)) else { return Ok(left) };
        let terms = [left, Self::parse(parser)?];
        Self::require(parser, sign, &terms, "N");
        Ok(Self::Sum(Box::new(terms), sign == "-"))
    }

    fn parse(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        match parser.peek_call() {
            Some(name @ "if_not_exists") => match parser.call(Self::parse)? {
                [Self::Path(path), otherwise] => Ok(Self::IfNotExists(path, Box::new(otherwise))),
                _ => Err(format!("Operator or function requires a document path; operator or function: {name}")),
            },
            Some(name @ "list_append") => {
                let lists = parser.call(Self::parse)?;
                Self::require(parser, name, &lists, "L");
                Ok(Self::Append(Box::new(lists)))
            }
            Some(name) if name == "size" || PREDICATES.contains(&name) => {
                Err(format!("The function is not allowed in an update expression; function: {name}"))
            }
            Some(name) => Err(format!("Invalid function name; function: {name}")),
            None if parser.take("(") => {
                let inner = parser.nested(Self::parse_sum)?;
                parser.expect(")").map(|()| inner)
            }
            None => parser.value().map_or_else(|| parser.path().map(Self::Path), |value| Ok(Self::Value(value))),
        }
    }

    fn require(parser: &mut Parser<'_, '_>, function: &str, terms: &[Self], kind: &str) {
        for term in terms {
            if let Self::Value(value) = term
                && value.type_name() != kind
            {
                parser.note_operand_type(function, value);
            }
        }
    }

    fn evaluate<'v>(&'v self, item: &'v Item, arithmetic: &mut Arithmetic) -> Result<Cow<'v, Value>> {
        let missing =
            || Error::invalid("The provided expression refers to an attribute that does not exist in the item");
        let (terms, subtracts) = match self {
            Self::Path(path) => return path.find(item).map(Cow::Borrowed).ok_or_else(missing),
            Self::Value(value) => return Ok(Cow::Borrowed(value)),
            Self::IfNotExists(path, otherwise) => {
                return path
                    .find(item)
                    .map_or_else(|| otherwise.evaluate(item, arithmetic), |found| Ok(Cow::Borrowed(found)));
            }
            Self::Append(terms) => (terms, None),
            Self::Sum(terms, subtracts) => (terms, Some(*subtracts)),
        };
        let one = terms[0].evaluate(item, arithmetic)?;
        let other = terms[1].evaluate(item, arithmetic)?;
        match (&*one, &*other, subtracts) {
            (Value::Number(one), Value::Number(other), Some(subtracts)) => {
                Ok(Cow::Owned(arithmetic.add(one, other, subtracts)))
            }
            (Value::List(_), Value::List(_), None) if one.size() + other.size() > 2 * ITEM_BYTES_MAX => {
                Err(too_large())
            }
            (Value::List(one), Value::List(other), None) => Ok(Cow::Owned(Value::List([&one[..], other].concat()))),
            _ => Err(wrong_type()),
        }
    }

    fn charge(&self) -> usize {
        let read = |path: &Path| 15 + charge(path, 14);
        match self {
            Self::Path(path) => read(path),
            Self::Value(value) => value.size(),
            Self::IfNotExists(path, otherwise) => 39 + read(path) + otherwise.charge(),
            Self::Append(terms) | Self::Sum(terms, true) => 37 + terms[0].charge() + terms[1].charge(),
            Self::Sum(terms, false) => 34 + terms[0].charge() + terms[1].charge(),
        }
    }
}

fn charge(path: &Path, per_step: usize) -> usize {
    let step = |step: &Step| match step {
        Step::Name(name) => per_step + name.len(),
        Step::Index(index) => per_step + index.to_string().len(),
    };
    path.attribute.len() + path.steps.iter().map(step).sum::<usize>()
}

impl Action {
    fn parse(parser: &mut Parser<'_, '_>, section: &str) -> Parsed<Self> {
        if section == "SET" {
            parser.expect("=")?;
            return Term::parse_sum(parser).map(Self::Set);
        } else if section == "REMOVE" {
            return Ok(Self::Remove);
        }
        let value = parser.value().ok_or_else(|| parser.syntax_error())?;
        let refused = match &*value {
            Value::Set(_) => None,
            Value::Number(_) => (section == "DELETE").then_some("NUMBER"),
            Value::String(_) => Some("STRING"),
            Value::Binary(_) => Some("Binary"),
            Value::List(_) => Some("LIST"),
            Value::Map(_) => Some("MAP"),
            other => Some(other.type_name()),
        };
        if let Some(kind) = refused {
            parser.note(format!(
                "Incorrect operand type for operator or function; operator: {section}, operand type: {kind}, typeSet: ALLOWED_FOR_ADD_OPERAND"
            ));
        }
        Ok(if section == "ADD" { Self::Add(value) } else { Self::Delete(value) })
    }

    /// ADD and DELETE need an attribute of their operand's type, or none.
    fn fits(&self, held: Option<&Value>) -> bool {
        match (self, held) {
            (Self::Add(given) | Self::Delete(given), Some(held)) => given.type_name() == held.type_name(),
            _ => true,
        }
    }

    /// The new value at `path`, which it fits, or `None` to remove it.
    fn result(&self, path: &Path, item: &Item, arithmetic: &mut Arithmetic) -> Result<Option<Value>> {
        let (given, held) = match (self, path.find(item)) {
            (Self::Set(term), _) => return term.evaluate(item, arithmetic).map(|value| Some(value.into_owned())),
            (Self::Remove, _) | (Self::Delete(_), None) => return Ok(None),
            (Self::Add(given), None) => return Ok(Some(Value::clone(given))),
            (Self::Add(given) | Self::Delete(given), Some(held)) => (&**given, held),
        };
        Ok(match (held, given, self) {
            (Value::Number(held), Value::Number(given), _) => Some(arithmetic.add(held, given, false)),
            (Value::List(held), Value::List(given), _) => Some(Value::List([&held[..], given].concat())),
            (Value::Set(held), Value::Set(given), Self::Add(_)) => Some(Value::Set(held | given)),
            (Value::Set(held), Value::Set(given), _) => {
                Some(held - given).filter(|rest| !rest.is_empty()).map(Value::Set)
            }
            _ => return Err(wrong_type()),
        })
    }
}

impl Update {
    pub(super) fn parse(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        let mut sections: [Vec<(Path, Action)>; 4] = Default::default();
        while !parser.peek().is_empty() || sections.iter().all(Vec::is_empty) {
            let place =
                SECTIONS.iter().position(|section| parser.take(section)).ok_or_else(|| parser.syntax_error())?;
            let section = SECTIONS[place];
            if !sections[place].is_empty() {
                return Err(format!("The \"{section}\" section can only be used once in an update expression;"));
            }
            sections[place] = parser.list(|parser| Ok((parser.path()?, Action::parse(parser, section)?)))?;
        }
        let update = Self { actions: sections.into_iter().flatten().collect(), is_legacy: false };
        parser.note_overlap(&update.paths().collect::<Vec<_>>());
        Ok(update)
    }

    pub fn of_actions(actions: Vec<(Path, Action)>) -> Result<Self> {
        let update = Self { actions, is_legacy: false };
        update.check_disjoint().map(|()| update)
    }

    pub(crate) fn check_disjoint(&self) -> Result<()> {
        check_disjoint(&self.paths().collect::<Vec<_>>()).map_err(Error::invalid)
    }

    /// Whether it has actions, and all of them take something away. It then creates no item.
    pub fn only_removes(&self) -> bool {
        !self.actions.is_empty()
            && self.actions.iter().all(|(_, action)| matches!(action, Action::Remove | Action::Delete(_)))
    }

    /// The paths that it changes.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        self.actions.iter().map(|(path, _)| path)
    }

    pub fn projection(&self) -> Projection {
        Projection::of_paths(self.paths().cloned().collect())
    }

    /// Without the paths that it removes: another element of a list may have moved there.
    pub fn written(&self) -> Projection {
        let written = self.actions.iter().filter(|(_, action)| !matches!(action, Action::Remove));
        Projection::of_paths(written.map(|(path, _)| path.clone()).collect())
    }

    /// UpdateItem also limits the size of the request, in which each action and operator counts for some bytes.
    pub fn check_size(&self) -> Result<()> {
        let action = |(path, action): &(Path, Action)| match action {
            Action::Set(term) => 19 + charge(path, 4) + term.charge(),
            Action::Add(value) => 19 + charge(path, 4) + value.size(),
            Action::Remove | Action::Delete(_) => 1 + charge(path, 4),
        };
        let bytes = 3 + self.actions.iter().map(action).sum::<usize>();
        if bytes > ITEM_BYTES_MAX && !self.is_legacy { Err(too_large()) } else { Ok(()) }
    }

    pub fn apply(&self, before: &Item) -> Result<Item> {
        if self.actions.iter().any(|(path, action)| !action.fits(path.find(before))) {
            return Err(if self.is_legacy {
                Error::invalid("Type mismatch for attribute to update")
            } else {
                wrong_type()
            });
        }
        let mut results = Vec::new();
        let mut bytes = 0;
        let mut arithmetic = Arithmetic::default();
        for (path, action) in &self.actions {
            let result = action.result(path, before, &mut arithmetic)?;
            // Each action may copy the whole item.
            bytes += result.as_ref().map_or(0, Value::size);
            if bytes > 2 * ITEM_BYTES_MAX {
                return Err(too_large());
            }
            results.push((path, result));
        }
        if !self.paths().all(|path| path.has_parent(before)) {
            return Err(Error::invalid("The document path provided in the update expression is invalid for update"));
        }
        arithmetic.0.map_or(Ok(()), Err)?;
        results.sort_by_key(|(path, _)| *path);
        let (writes, removals): (Vec<_>, Vec<_>) = results.into_iter().partition(|(_, value)| value.is_some());
        // From the end, so that no removal moves an element that another names.
        let removals = removals.into_iter().rev().filter(|(path, _)| path.find(before).is_some());
        let mut after = before.clone();
        for (path, value) in writes.into_iter().chain(removals) {
            path.store(&mut after, value).expect("the paths are disjoint, and each has its parent");
        }
        if after.values().any(|value| value.depth() > DEPTH_MAX) {
            return Err(Error::invalid("Nesting Levels have exceeded supported limits"));
        }
        if value::size(&after) > ITEM_BYTES_MAX { Err(too_large()) } else { Ok(after) }
    }
}
