//! Checks items against the key schemas of a table and its indexes.
//! DynamoDB reports a wrong key in an item differently from a wrong `Key`.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::error::Error;
use super::value::{Item, Value};
use crate::tables::KeyAttribute;

const HASH_BYTES_MAX: usize = 2048;
const RANGE_BYTES_MAX: usize = 1024;
const NOT_VALID: &str = "One or more parameter values are not valid.";

/// Why a write cannot be applied.
#[derive(Debug)]
pub enum Refusal {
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

pub fn mismatch() -> Error {
    Error::invalid("The provided key element does not match the schema")
}

/// The bytes of a value of the attribute's type.
pub fn payload<'v>(attribute: &KeyAttribute, value: &'v Value) -> Option<&'v [u8]> {
    value.sort_bytes().filter(|_| value.type_name().starts_with(attribute.kind))
}

pub fn empty(attribute: &KeyAttribute, before: &str, after: &str) -> Refusal {
    let kind = if attribute.kind == 'S' { "string" } else { "binary" };
    let problem = format!("The AttributeValue for a key attribute cannot contain an empty {kind} value.");
    Refusal::Fatal(Error::invalid(format!("{NOT_VALID} {before}{problem}{after}")))
}

/// Only a global index has several attributes in a part.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct KeySchema {
    pub hash: Vec<KeyAttribute>,
    pub range: Vec<KeyAttribute>,
}

impl KeySchema {
    pub fn attributes(&self) -> impl Iterator<Item = &KeyAttribute> + Clone {
        self.hash.iter().chain(&self.range)
    }

    pub fn has(&self, name: &str) -> bool {
        self.attributes().any(|attribute| attribute.name == name)
    }

    pub fn json(&self) -> Json {
        let hash = self.hash.iter().map(|attribute| (attribute, "HASH"));
        let kinds = hash.chain(self.range.iter().map(|attribute| (attribute, "RANGE")));
        kinds.map(|(attribute, kind)| json!({ "AttributeName": attribute.name, "KeyType": kind })).collect()
    }

    /// `None` unless the item has every attribute, with its type.
    pub fn payloads<'i>(&self, item: &'i Item) -> Option<Vec<&'i [u8]>> {
        self.attributes()
            .map(|attribute| payload(attribute, item.get(&attribute.name)?).filter(|payload| !payload.is_empty()))
            .collect()
    }

    /// Whether an index with this key has the item. One from before the index may have a value that is too long for it.
    pub fn covers(&self, item: &Item) -> bool {
        self.payloads(item).is_some() && self.oversize(item).is_none()
    }

    /// The problem with the size of an item's key, if any.
    pub fn oversize(&self, item: &Item) -> Option<Error> {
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

/// Checks an item against the keys of indexes, each with its name. An update may keep a value that was there before the index.
pub fn check_index_keys(indexes: &[(String, KeySchema)], item: &Item, before: Option<&Item>) -> Result<(), Refusal> {
    for (index, key) in indexes {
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
