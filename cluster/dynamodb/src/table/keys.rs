//! Checks keys and items against a table's key schemas, and encodes their keys.
//! DynamoDB reports a wrong key in an item differently from a wrong `Key`.

use bytes::Bytes;
use stormglass_node::tables::{self, KeyAttribute};

use super::{Index, KeySchema, Table};
use crate::error::Error;
use crate::value::{Item, Value};

const HASH_BYTES_MAX: usize = 2048;
const RANGE_BYTES_MAX: usize = 1024;
const NOT_VALID: &str = "One or more parameter values are not valid.";

/// Why a write cannot be applied.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// It fails a whole transaction, as an empty key does. The others cancel it.
    Fatal(Error),
    /// An attribute of the primary key is missing, or has another type.
    Mismatch(Error),
    Other(Error),
}

impl From<Refusal> for Error {
    fn from((Refusal::Fatal(error) | Refusal::Mismatch(error) | Refusal::Other(error)): Refusal) -> Self {
        error
    }
}

pub(crate) fn mismatch() -> Error {
    Error::invalid("The provided key element does not match the schema")
}

/// The bytes of a value of the attribute's type.
pub(super) fn payload<'v>(attribute: &KeyAttribute, value: &'v Value) -> Option<&'v [u8]> {
    value.sort_bytes().filter(|_| value.type_name().starts_with(attribute.kind))
}

pub(super) fn empty(attribute: &KeyAttribute, before: &str, after: &str) -> Refusal {
    let kind = if attribute.kind == 'S' { "string" } else { "binary" };
    let problem = format!("The AttributeValue for a key attribute cannot contain an empty {kind} value.");
    Refusal::Fatal(Error::invalid(format!("{NOT_VALID} {before}{problem}{after}")))
}

impl KeySchema {
    /// `None` unless the item has every attribute, with its type.
    pub(crate) fn payloads<'i>(&self, item: &'i Item) -> Option<Vec<&'i [u8]>> {
        self.attributes()
            .map(|attribute| payload(attribute, item.get(&attribute.name)?).filter(|payload| !payload.is_empty()))
            .collect()
    }

    /// Whether an index with this key has the item. One from before the index may have a value that is too long for it.
    pub(crate) fn covers(&self, item: &Item) -> bool {
        self.payloads(item).is_some() && self.oversize(item).is_none()
    }

    /// The problem with the size of an item's key, if any.
    fn oversize(&self, item: &Item) -> Option<Error> {
        let bytes = |part: &[KeyAttribute]| {
            part.iter().filter_map(|attribute| item.get(&attribute.name)).map(Value::size).sum::<usize>()
        };
        if bytes(&self.hash) > HASH_BYTES_MAX {
            Some(Error::parameter("Size of hashkey has exceeded the maximum size limit of2048 bytes"))
        } else {
            (bytes(&self.range) > RANGE_BYTES_MAX).then(|| {
                Error::parameter("Aggregated size of all range keys has exceeded the size limit of 1024 bytes")
            })
        }
    }
}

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
        self.check_index_keys(item, None).map(|()| key)
    }

    /// An update may keep a value that was there before the index.
    pub(crate) fn check_index_keys(&self, item: &Item, before: Option<&Item>) -> Result<(), Refusal> {
        let mut indexes: Vec<_> = self.description.indexes.iter().collect();
        indexes.sort_by_key(|index| &index.name);
        for Index { name: index, key, .. } in indexes {
            for attribute @ KeyAttribute { name, kind } in key.attributes() {
                let is_new = |value: &&Value| before.is_none_or(|before| before.get(name) != Some(value));
                let Some(value) = item.get(name).filter(is_new) else { continue };
                return Err(match (payload(attribute, value), before) {
                    (None, _) => Refusal::Other(Error::parameter(format!(
                        "Type mismatch for Index Key {name} Expected: {kind} Actual: {} IndexName: {index}",
                        value.type_name()
                    ))),
                    (Some([]), None) => empty(
                        attribute,
                        "A value specified for a secondary index key is not supported. ",
                        &format!(" IndexName: {index}, IndexKey: {name}"),
                    ),
                    (Some([]), Some(_)) => empty(
                        attribute,
                        "The update expression attempted to update a secondary index key to a value that is not supported. ",
                        "",
                    ),
                    (Some(_), _) => match key.oversize(item) {
                        Some(error) => Refusal::Other(error),
                        None => continue,
                    },
                });
            }
        }
        Ok(())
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
