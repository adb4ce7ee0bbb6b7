//! Attribute values and items.
//!
//! `json.rs` reads and writes DynamoDB's notation, and `stored.rs` the bytes in a keyspace. A [`Value`] is always valid and normalized.

mod json;
mod number;
mod stored;

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

pub use self::json::{Dialect, NESTING_MESSAGE, Problem, item_json, read_item, read_key, read_value};
pub use self::number::Number;
pub(crate) use self::stored::shared;
pub use self::stored::{decode, encode};

use super::error::Error;

pub const ITEM_BYTES_MAX: usize = 400 << 10;

const NAME_BYTES_MAX: usize = 65_535;

/// The most levels of values, counting the attribute itself.
pub const DEPTH_MAX: usize = 32;

pub type Item = BTreeMap<String, Value>;

/// A set is never empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    String(String),
    Number(Number),
    Binary(Vec<u8>),
    Boolean(bool),
    Null,
    /// Of strings, numbers or binaries.
    Set(BTreeSet<Value>),
    List(Vec<Value>),
    Map(Item),
}

impl Value {
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::String(_) => "S",
            Self::Number(_) => "N",
            Self::Binary(_) => "B",
            Self::Boolean(_) => "BOOL",
            Self::Null => "NULL",
            Self::Set(members) => match members.first() {
                Some(Self::String(_)) => "SS",
                Some(Self::Number(_)) => "NS",
                _ => "BS",
            },
            Self::List(_) => "L",
            Self::Map(_) => "M",
        }
    }

    /// The bytes by which it sorts; `None` unless a key can have its type.
    pub fn sort_bytes(&self) -> Option<&[u8]> {
        match self {
            Self::String(text) => Some(text.as_bytes()),
            Self::Number(number) => Some(number.bytes()),
            Self::Binary(bytes) => Some(bytes),
            _ => None,
        }
    }

    /// `None` unless both are strings, numbers or binaries.
    pub fn compare(&self, other: &Self) -> Option<Ordering> {
        (self.type_name() == other.type_name()).then_some(self.sort_bytes()?.cmp(other.sort_bytes()?))
    }

    /// As DynamoDB counts it for limits and capacity.
    pub fn size(&self) -> usize {
        match self {
            Self::String(text) => text.len(),
            Self::Number(number) => number.size(),
            Self::Binary(bytes) => bytes.len(),
            Self::Boolean(_) | Self::Null => 1,
            Self::Set(members) => members.iter().map(Self::size).sum(),
            Self::List(elements) => 3 + elements.len() + elements.iter().map(Self::size).sum::<usize>(),
            Self::Map(members) => 3 + members.len() + size(members),
        }
    }

    pub fn depth(&self) -> usize {
        1 + match self {
            Self::List(elements) => elements.iter().map(Self::depth).max().unwrap_or(0),
            Self::Map(members) => members.values().map(Self::depth).max().unwrap_or(0),
            _ => 0,
        }
    }
}

pub fn size(item: &Item) -> usize {
    item.iter().map(|(name, value)| name.len() + value.size()).sum()
}

pub fn check_name_length(name: &str) -> Result<(), Error> {
    if name.len() > NAME_BYTES_MAX {
        return Err(Error::parameter("Attribute name is too large, must be less than 65536 bytes"));
    }
    Ok(())
}
