//! The bytes of an item in its keyspace. The node reads the top level, to index it (`stormglass_model::tables`).
//!
//! A map is a sequence of attributes. So are a list and a set, with empty names.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{DEPTH_MAX, Item, Number, Value};
use crate::items::error::{Error, Result};
use crate::tables::{Attribute, ITEM};

pub fn encode(item: &Item) -> Bytes {
    let mut out = vec![ITEM];
    item.iter().for_each(|(name, value)| write(name, value, &mut out));
    out.into()
}

fn write(name: &str, value: &Value, out: &mut Vec<u8>) {
    let mut nested = Vec::new();
    let kind = match value {
        Value::String(_) => b'S',
        Value::Number(_) => b'N',
        Value::Binary(_) => b'B',
        Value::Boolean(true) => b'T',
        Value::Boolean(false) => b'F',
        Value::Null => b'0',
        Value::Set(members) => {
            members.iter().for_each(|member| write("", member, &mut nested));
            b'E'
        }
        Value::List(elements) => {
            elements.iter().for_each(|element| write("", element, &mut nested));
            b'L'
        }
        Value::Map(members) => {
            members.iter().for_each(|(name, member)| write(name, member, &mut nested));
            b'M'
        }
    };
    Attribute { name: name.as_bytes(), kind, payload: value.sort_bytes().unwrap_or(&nested) }.write(out);
}

pub fn decode(stored: &[u8]) -> Result<Item> {
    let attributes = stored.strip_prefix(&[ITEM]).and_then(|rest| read(rest, 1));
    attributes.map(Item::from_iter).ok_or_else(|| Error::corrupt("a stored item"))
}

fn read(mut rest: &[u8], depth: usize) -> Option<Vec<(String, Value)>> {
    let mut all = Vec::new();
    while !rest.is_empty() {
        let Attribute { name, kind, payload } = Attribute::read(&mut rest).filter(|_| depth <= DEPTH_MAX)?;
        let values = || Some(read(payload, depth + 1)?.into_iter().map(|(_, value)| value));
        let value = match kind {
            b'S' => Value::String(str::from_utf8(payload).ok()?.to_string()),
            b'N' => Value::Number(Number::from_bytes(payload)?),
            b'B' => Value::Binary(payload.to_vec()),
            b'T' | b'F' => Value::Boolean(kind == b'T'),
            b'0' => Value::Null,
            b'E' => Value::Set(read_members(payload)?.into_iter().collect()),
            b'L' => Value::List(values()?.collect()),
            b'M' => Value::Map(read(payload, depth + 1)?.into_iter().collect()),
            _ => return None,
        };
        all.push((str::from_utf8(name).ok()?.to_string(), value));
    }
    Some(all)
}

/// The members of a set are no level of their own.
fn read_members(payload: &[u8]) -> Option<Vec<Value>> {
    let mut rest = payload;
    let mut kinds = Vec::new();
    while !rest.is_empty() {
        kinds.push(Attribute::read(&mut rest)?.kind);
    }
    let first = *kinds.first().filter(|kind| b"SNB".contains(kind))?;
    kinds.iter().all(|kind| *kind == first).then_some(())?;
    Some(read(payload, DEPTH_MAX)?.into_iter().map(|(_, value)| value).collect())
}

/// In a change, a value is its stored form in Base64, so that reading it checks it.
impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        let mut stored = Vec::new();
        write("", self, &mut stored);
        serializer.serialize_str(&STANDARD_NO_PAD.encode(stored))
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        let stored = STANDARD_NO_PAD.decode(<&str>::deserialize(deserializer)?).ok();
        let value = stored.and_then(|stored| read(&stored, 1)?.pop());
        value.map(|(_, value)| value).ok_or_else(|| serde::de::Error::custom("malformed value"))
    }
}

/// The same for a value that an expression shares.
pub(crate) mod shared {
    use std::sync::Arc;

    use super::{Deserialize, Deserializer, Serialize, Serializer, Value};

    pub(crate) fn serialize<S: Serializer>(value: &Arc<Value>, serializer: S) -> Result<S::Ok, S::Error> {
        Value::serialize(value, serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<Value>, D::Error> {
        Value::deserialize(deserializer).map(Arc::new)
    }
}
