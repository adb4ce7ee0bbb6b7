//! DynamoDB's subset of PartiQL. A statement becomes the same trees as expressions do, and a parameter enters them as a value, never as text.
//!
//! ```text
//!   text ─▶ lexer ─▶ parser (paths and values) ─▶ condition, statement ─▶ plan (the key or the ranges that it reads)
//! ```
//!
//! A statement has at most 8,192 characters and 64 levels of nesting, and parsing never backtracks. Nothing here does I/O.
//! The parser of the PartiQL project for Rust does not fit, because it lacks INSERT, UPDATE and DELETE.

mod condition;
mod lexer;
mod parser;
pub(crate) mod plan;
mod statement;

pub(crate) use self::statement::parse;
use crate::error::Error;
use crate::expression::{Condition, Path, Step, Update};
use crate::value::Item;

#[derive(Debug, Default)]
pub(crate) enum Kind {
    #[default]
    Select,
    Exists,
    Insert(Item),
    Update(Update),
    Delete,
}

#[derive(Debug, Default)]
pub(crate) struct Statement {
    pub(crate) kind: Kind,
    pub(crate) table: String,
    pub(crate) index: Option<String>,
    /// Empty for `*`.
    pub(crate) columns: Vec<Path>,
    pub(crate) condition: Option<Condition>,
    /// Each attribute of ORDER BY, and whether it descends.
    order: Vec<(String, bool)>,
    /// As `ReturnValues` names it.
    pub(crate) returning: Option<&'static str>,
}

fn malformed(problem: impl std::fmt::Display) -> Error {
    Error::invalid(format!("Statement wasn't well formed, can't be processed: {problem}"))
}

/// A column is named after the last name in its path, with the indexes that follow.
fn column_name(path: &Path) -> String {
    path.steps.iter().fold(path.attribute.clone(), |before, step| match step {
        Step::Name(name) => name.clone(),
        Step::Index(index) => format!("{before}[{index}]"),
    })
}

impl Statement {
    pub(crate) fn is_read(&self) -> bool {
        matches!(self.kind, Kind::Select)
    }

    pub(crate) fn project(&self, item: Item) -> Item {
        if self.columns.is_empty() {
            return item;
        }
        self.columns.iter().filter_map(|path| Some((column_name(path), path.find(&item)?.clone()))).collect()
    }

    /// The columns of an item, if it matches.
    pub(crate) fn select(&self, item: Option<Item>) -> Option<Item> {
        let matches = |item: &Item| self.condition.as_ref().is_none_or(|condition| condition.holds(item));
        item.filter(matches).map(|item| self.project(item))
    }
}
