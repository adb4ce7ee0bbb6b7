//! Encodes the keys of a table's items, and projects items into its indexes.
//! The checks are in `stormglass_model::items::keys`.

use bytes::Bytes;
use stormglass_model::items::keys::{KeySchema, Refusal, check_index_keys, empty, mismatch, payload};
use stormglass_node::tables::{self, KeyAttribute};

use super::{Index, Table};
use crate::error::Error;
use crate::value::Item;

impl Table {
    /// The stored key of an item.
    fn key_in(&self, item: &Item) -> Result<Bytes, Refusal> {
        let key = &self.description.key;
        let mut payloads = Vec::new();
        for attribute @ KeyAttribute { name, kind } in key.attributes() {
            let wrong = |problem| Refusal::Mismatch(Error::parameter(problem));
            let value = item.get(name).ok_or_else(|| wrong(format!("Missing the key {name} in the item")))?;
            payloads.push(match payload(attribute, value) {
                None => {
                    return Err(wrong(format!(
                        "Type mismatch for key {name} expected: {kind} actual: {}",
                        value.type_name()
                    )));
                }
                Some([]) => return Err(empty(attribute, "", &format!(" Key: {name}"))),
                Some(payload) => payload,
            });
        }
        key.oversize(item).map_or(Ok(tables::key(&payloads).into()), |error| Err(Refusal::Other(error)))
    }

    /// The stored form of a `Key`.
    pub(crate) fn key(&self, key: &Item) -> Result<Bytes, Refusal> {
        match (key.len() == self.description.key.attributes().count()).then(|| self.key_in(key)) {
            None | Some(Err(Refusal::Mismatch(_))) => Err(Refusal::Mismatch(mismatch())),
            Some(result) => result,
        }
    }

    /// The stored key of an item that is put.
    pub(crate) fn key_of_item(&self, item: &Item) -> Result<Bytes, Refusal> {
        let key = self.key_in(item)?;
        check_index_keys(&self.index_keys(), item, None).map(|()| key)
    }

    /// The key of each index, in the order of their names.
    pub(crate) fn index_keys(&self) -> Vec<(String, KeySchema)> {
        let mut keys: Vec<_> =
            self.description.indexes.iter().map(|index| (index.name.clone(), index.key.clone())).collect();
        keys.sort_by(|(one, _), (other, _)| one.cmp(other));
        keys
    }

    /// The item as an index has it.
    pub(crate) fn project(&self, index: &Index, item: &Item) -> Item {
        item.iter()
            .filter(|(name, _)| self.is_projected(index, name))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    }

    pub(crate) fn is_projected(&self, index: &Index, name: &str) -> bool {
        let is_included = index.included.as_ref().is_none_or(|included| included.iter().any(|other| other == name));
        is_included || index.key.has(name) || self.description.key.has(name)
    }
}
