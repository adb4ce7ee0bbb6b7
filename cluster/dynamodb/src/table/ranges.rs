//! The order in which a query or a scan reads a table or one of its indexes, and the part of it that a request selects.
//!
//! A position is a key of the table, or in an index an index value followed by the key (`stormglass_node::tables`).

use bytes::Bytes;
use stormglass_model::items::keys::{empty, payload};
use stormglass_node::tables::{self, KeyAttribute};

use super::{Index, KeySchema, Table};
use crate::error::{Error, Result};
use crate::expression::{Comparator, KeyCondition, KeyTest};
use crate::value::{Item, Value};

/// The positions from `from` on, and before `until`. An empty end is none.
#[derive(Debug, Clone, Default)]
pub(crate) struct Bounds {
    pub(crate) from: Bytes,
    pub(crate) until: Bytes,
}

impl Bounds {
    /// Leaves out everything up to and including `position`.
    pub(crate) fn pass(&mut self, position: Bytes, is_descending: bool) {
        if is_descending {
            self.until = position;
        } else {
            self.from = [&position[..], &[0]].concat().into();
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.until.is_empty() && self.from >= self.until
    }
}

/// A table, or one of its indexes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct View<'t> {
    pub(crate) table: &'t Table,
    pub(crate) index: Option<&'t Index>,
}

/// The first byte string after all that begin with `prefix`.
fn after(mut prefix: Vec<u8>) -> Vec<u8> {
    while prefix.pop_if(|last| *last == u8::MAX).is_some() {}
    prefix.last_mut().into_iter().for_each(|last| *last += 1);
    prefix
}

fn names<'a>(attributes: impl Iterator<Item = &'a KeyAttribute>) -> String {
    attributes.map(|attribute| attribute.name.as_str()).collect::<Vec<_>>().join(", ")
}

impl<'t> View<'t> {
    pub(crate) fn key(self) -> &'t KeySchema {
        self.index.map_or(&self.table.description.key, |index| &index.key)
    }

    pub(crate) fn is_global(self) -> bool {
        self.index.is_some_and(|index| !index.is_local)
    }

    /// The attributes that place an item: those of `LastEvaluatedKey`.
    pub(crate) fn place_of(self, mut item: Item) -> Item {
        item.retain(|name, _| self.key().has(name) || self.table.description.key.has(name));
        item
    }

    /// The position of an `ExclusiveStartKey`.
    pub(crate) fn position(self, start: &Item) -> Result<Bytes> {
        let primary = &self.table.description.key;
        let invalid = || Error::invalid("The provided starting key is invalid");
        if self.place_of(start.clone()).len() != start.len() {
            return Err(invalid());
        }
        let mut attributes = primary.attributes().chain(self.key().attributes());
        attributes
            .clone()
            .try_for_each(|attribute| start.get(&attribute.name).and_then(|value| payload(attribute, value)).map(drop))
            .ok_or_else(invalid)?;
        if let Some(attribute) = attributes.find(|attribute| start[&attribute.name].size() == 0) {
            return Err(empty(attribute, "", &format!(" Key: {}", attribute.name)).into());
        }
        let key = tables::key(&primary.payloads(start).ok_or_else(invalid)?);
        Ok(match self.index {
            Some(index) => {
                tables::position(&tables::index_value(&index.key.payloads(start).ok_or_else(invalid)?), &key)
            }
            None => key.into(),
        })
    }

    /// In a table with indexes, a scan reports a start key of the wrong type as it would in an item.
    pub(crate) fn check_types(self, start: &Item) -> Result<()> {
        let description = &self.table.description;
        let Some(index) = self.index.or(description.indexes.iter().min_by_key(|index| index.is_local)) else {
            return Ok(());
        };
        for attribute @ KeyAttribute { name, kind } in
            description.defined.iter().filter_map(|name| description.attribute(name))
        {
            if let Some(actual) =
                start.get(name).filter(|value| payload(attribute, value).is_none()).map(Value::type_name)
            {
                let problem = format!(
                    "Type mismatch for Index Key {name} Expected: {kind} Actual: {actual} IndexName: {}",
                    index.name
                );
                return Err(Error::parameter(problem));
            }
        }
        Ok(())
    }

    /// The range of a query.
    pub(crate) fn bounds(self, condition: &KeyCondition) -> Result<Bounds> {
        self.check(condition)?;
        let tests: Vec<_> = self.key().attributes().map_while(|attribute| condition.of(&attribute.name)).collect();
        fn bytes(value: &Value) -> &[u8] {
            value.sort_bytes().unwrap_or_default()
        }
        let equal: Vec<_> = tests.iter().map_while(|test| test.equal_to()).map(bytes).collect();
        let all = if self.index.is_some() { tables::index_value(&equal) } else { tables::key(&equal) };
        let with = |value: &Value, write: fn(&[u8], &mut Vec<u8>)| {
            let mut prefix = all.clone();
            write(bytes(value), &mut prefix);
            prefix
        };
        let at = |value| with(value, tables::write_part);
        let (from, until) = match tests.get(equal.len()) {
            None => (all.clone(), after(all.clone())),
            Some(KeyTest::Compare(Comparator::Less, value)) => (all.clone(), at(value)),
            Some(KeyTest::Compare(Comparator::AtMost, value)) => (all.clone(), after(at(value))),
            Some(KeyTest::Compare(Comparator::Greater, value)) => (after(at(value)), after(all.clone())),
            Some(KeyTest::Compare(_, value)) => (at(value), after(all.clone())),
            Some(KeyTest::Between(low, high)) => (at(low), after(at(high))),
            Some(KeyTest::BeginsWith(prefix)) => {
                (with(prefix, tables::write_part_prefix), after(with(prefix, tables::write_part_prefix)))
            }
        };
        let place = |bound: Vec<u8>| if self.index.is_some() { tables::position(&bound, &[]) } else { bound.into() };
        Ok(Bounds { from: place(from), until: place(until) })
    }

    fn check(self, condition: &KeyCondition) -> Result<()> {
        let key @ KeySchema { hash, range } = self.key();
        let given = condition.0.len();
        let defined = key.attributes().count();
        let is_open = |attribute: &&KeyAttribute| condition.of(&attribute.name).and_then(KeyTest::equal_to).is_none();
        let missed =
            |attribute: &KeyAttribute| format!("Query condition missed key schema element: {}", attribute.name);
        let last = range.iter().rposition(|attribute| condition.of(&attribute.name).is_some()).unwrap_or(0);
        let open_hash = names(hash.iter().filter(is_open));
        let open_range = names(range[..last].iter().filter(is_open));
        let needed = "must have equality conditions specified in the query";
        let problem = if given > defined {
            format!(
                "The number of query conditions ({given}) exceeds the number of key attributes defined in the schema ({defined})"
            )
        } else if !open_hash.is_empty() {
            match condition.of(&hash[0].name) {
                _ if hash.len() > 1 || range.len() > 1 => format!("HASH key attributes {open_hash} {needed}"),
                Some(_) => "Query key condition not supported".to_string(),
                None => missed(&hash[0]),
            }
        } else if condition.0.iter().any(|(name, _)| !key.has(name)) {
            range.iter().find(|attribute| condition.of(&attribute.name).is_none()).map(missed).unwrap_or_default()
        } else if !open_range.is_empty() {
            format!(
                "RANGE key attributes {open_range} {needed} because a condition is present on key attribute {}",
                range[last].name
            )
        } else {
            return key.attributes().try_for_each(|attribute| {
                match condition.of(&attribute.name).map(|test| payload(attribute, test.constant())) {
                    Some(None) => Err(Error::parameter("Condition parameter type does not match schema type")),
                    Some(Some([])) => Err(empty(attribute, "", &format!(" Key: {}", attribute.name)).into()),
                    _ => Ok(()),
                }
            });
        };
        Err(Error::invalid(problem))
    }

    /// Fails unless a query can continue after this key.
    pub(crate) fn check_start(self, start: &Item, condition: &KeyCondition) -> Result<()> {
        let KeySchema { hash, range } = self.key();
        let fails = |attribute: &KeyAttribute| {
            condition.of(&attribute.name).is_some_and(|test| !test.holds(&start[&attribute.name]))
        };
        let one_row = "The query can return at most one row and cannot be restarted";
        Err(Error::invalid(match hash.iter().position(fails) {
            Some(place) if place + 1 < hash.len() => one_row,
            _ if range.iter().any(fails) => "The provided starting key does not match the range key predicate",
            None => return Ok(()),
            Some(_) if condition.0.len() > hash.len() => one_row,
            Some(_) if self.index.is_none() && range.is_empty() => "The provided exclusive start key is invalid",
            Some(_) => "The provided starting key is outside query boundaries based on provided conditions",
        }))
    }

    /// The table's keys in one of `total` segments. A segment of an index has the same, and so lies in few partitions too.
    pub(crate) fn segment(segment: u64, total: u64) -> Bounds {
        let first = |segment: u64| match u64::try_from((u128::from(segment) << 64).div_ceil(total.into())) {
            Ok(token) => Bytes::copy_from_slice(&token.to_be_bytes()),
            Err(_) => Bytes::new(),
        };
        Bounds { from: first(segment), until: first(segment + 1) }
    }

    /// An item's segment, by the partition key of this table or index.
    pub(crate) fn segment_of(self, item: &Item, total: u64) -> u64 {
        let first = item.get(&self.key().hash[0].name).and_then(Value::sort_bytes).unwrap_or_default();
        ((u128::from(tables::token(first)) * u128::from(total)) >> 64) as u64
    }

    /// The table's keys that a query of a local index can find.
    pub(crate) fn local_keys(self, condition: &KeyCondition) -> Option<Bounds> {
        self.index.filter(|index| index.is_local)?;
        let prefix = tables::key(&[condition.of(&self.key().hash[0].name)?.equal_to()?.sort_bytes()?]);
        Some(Bounds { from: prefix.clone().into(), until: after(prefix).into() })
    }
}
