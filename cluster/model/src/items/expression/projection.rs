//! Projections: the parts of an item that a list of paths selects.
//! The selected elements of a list move together, and keep their order.

use std::collections::BTreeSet;

use super::Path;
use super::parser::{Parsed, Parser};
use super::path::Step;
use crate::items::error::{Error, Result};
use crate::items::value::{Item, Value, check_name_length};

/// Sorted paths, of which none lies within another.
#[derive(Debug, Clone)]
pub struct Projection(Vec<Path>);

impl Projection {
    pub(super) fn parse(parser: &mut Parser<'_, '_>) -> Parsed<Self> {
        let paths = parser.list(Parser::path)?;
        parser.note_overlap(&paths.iter().collect::<Vec<_>>());
        Ok(Self::of_paths(paths))
    }

    pub(super) fn of_paths(mut paths: Vec<Path>) -> Self {
        paths.sort();
        Self(paths)
    }

    pub fn of_names(names: &[&str]) -> Result<Self> {
        names.iter().try_for_each(|name| check_name_length(name))?;
        let mut seen = BTreeSet::new();
        match names.iter().find(|name| name.is_empty() || !seen.insert(**name)) {
            Some(&"") => Err(Error::invalid("Empty attribute name")),
            Some(name) => Err(Error::parameter(format!("Duplicate value in attribute name: {name}"))),
            None => Ok(Self::of_paths(names.iter().map(|name| Path::of(name)).collect())),
        }
    }

    pub fn paths(&self) -> &[Path] {
        &self.0
    }

    pub fn apply(&self, item: &Item) -> Item {
        let attribute = |paths: &[Path]| {
            let name = &paths[0].attribute;
            Some((name.clone(), select(item.get(name)?, paths, 0)?))
        };
        self.0.chunk_by(|one, other| one.attribute == other.attribute).filter_map(attribute).collect()
    }
}

/// All `paths` lead to `value` in `depth` steps.
fn select(value: &Value, paths: &[Path], depth: usize) -> Option<Value> {
    if paths[0].steps.len() == depth {
        return Some(value.clone());
    }
    let mut members = Item::new();
    let mut elements = Vec::new();
    for paths in paths.chunk_by(|one, other| one.steps[depth] == other.steps[depth]) {
        let step = &paths[0].steps[depth];
        match (step, step.of(value).and_then(|inner| select(inner, paths, depth + 1))) {
            (Step::Name(name), Some(part)) => drop(members.insert(name.clone(), part)),
            (_, part) => elements.extend(part),
        }
    }
    if members.is_empty() { (!elements.is_empty()).then_some(Value::List(elements)) } else { Some(Value::Map(members)) }
}
