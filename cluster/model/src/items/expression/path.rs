//! Document paths, such as `address.lines[0]`.
//! The first step of each is a name.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::items::value::{Item, Value};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Step {
    Name(String),
    Index(usize),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Path {
    pub attribute: String,
    pub steps: Vec<Step>,
}

impl Step {
    pub(super) fn of<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        match (self, value) {
            (Self::Name(name), Value::Map(members)) => members.get(name),
            (Self::Index(index), Value::List(elements)) => elements.get(*index),
            _ => None,
        }
    }

    fn of_mut<'v>(&self, value: &'v mut Value) -> Option<&'v mut Value> {
        match (self, value) {
            (Self::Name(name), Value::Map(members)) => members.get_mut(name),
            (Self::Index(index), Value::List(elements)) => elements.get_mut(*index),
            _ => None,
        }
    }
}

impl Path {
    pub fn of(attribute: &str) -> Self {
        Self { attribute: attribute.to_string(), steps: Vec::new() }
    }

    pub fn find<'i>(&self, item: &'i Item) -> Option<&'i Value> {
        self.steps.iter().try_fold(item.get(&self.attribute)?, |value, step| step.of(value))
    }

    /// Sets or removes the value here; an index beyond a list appends. `None` if the parent is missing, or of the other kind.
    pub(super) fn store(&self, item: &mut Item, value: Option<Value>) -> Option<()> {
        let in_map = |map: &mut Item, name: &String, value| match value {
            Some(value) => drop(map.insert(name.clone(), value)),
            None => drop(map.remove(name)),
        };
        let Some((last, before)) = self.steps.split_last() else {
            in_map(item, &self.attribute, value);
            return Some(());
        };
        match (before.iter().try_fold(item.get_mut(&self.attribute)?, |value, step| step.of_mut(value))?, last, value) {
            (Value::Map(members), Step::Name(name), value) => in_map(members, name, value),
            (Value::List(elements), Step::Index(index), Some(value)) if *index < elements.len() => {
                elements[*index] = value
            }
            (Value::List(elements), Step::Index(index), None) if *index < elements.len() => {
                drop(elements.remove(*index))
            }
            (Value::List(elements), Step::Index(_), value) => elements.extend(value),
            _ => return None,
        }
        Some(())
    }

    /// Whether the parent exists, and is of the kind that the last step needs.
    pub(super) fn has_parent(&self, item: &Item) -> bool {
        let Some((last, before)) = self.steps.split_last() else { return true };
        let parent =
            item.get(&self.attribute).and_then(|top| before.iter().try_fold(top, |value, step| step.of(value)));
        matches!((parent, last), (Some(Value::Map(_)), Step::Name(_)) | (Some(Value::List(_)), Step::Index(_)))
    }
}

/// Fails if one path lies within another, or if one takes for a list what another takes for a map.
pub(super) fn check_disjoint(paths: &[&Path]) -> Result<(), String> {
    for (place, one) in paths.iter().enumerate() {
        for other in paths[place + 1..].iter().filter(|other| other.attribute == one.attribute) {
            let problem = match one.steps.iter().zip(&other.steps).find(|(one, other)| one != other) {
                None => "overlap",
                Some((Step::Name(_), Step::Index(_)) | (Step::Index(_), Step::Name(_))) => "conflict",
                Some(_) => continue,
            };
            return Err(format!(
                "Two document paths {problem} with each other; must remove or rewrite one of these paths; path one: {one}, path two: {other}"
            ));
        }
    }
    Ok(())
}

/// As an error message quotes it.
impl fmt::Display for Path {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "[{}", self.attribute)?;
        self.steps.iter().try_for_each(|step| match step {
            Step::Name(name) => write!(formatter, ", {name}"),
            Step::Index(index) => write!(formatter, ", [{index}]"),
        })?;
        formatter.write_str("]")
    }
}
