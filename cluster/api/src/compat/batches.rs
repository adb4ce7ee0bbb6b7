//! The released encoding of batches: JSON, with bytes in base64.
//! Each type converts to the working type and back.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::de::{Error as _, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use stormglass_model::limits::MAX_BATCH_ITEMS;
use stormglass_model::versioning::{EncodedExpiry, Expires, Stamp};
use stormglass_world::NodeId;

use crate::requests::{self, WriteReply};

/// Writes several keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PutBatch {
    #[serde(rename = "batch_put", deserialize_with = "bounded")]
    items: Vec<PutItem>,
    schema_version: Option<u32>,
    keyspace: String,
    level: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct PutItem {
    key: Base64,
    value: Base64,
    context: Base64,
    token: Option<ItemVersion>,
    #[serde(skip_serializing_if = "Option::is_none")]
    expiry: Option<EncodedExpiry>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct PutItemReply {
    version: ItemVersion,
    warnings: Vec<String>,
}

/// Reads several keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct GetBatch {
    #[serde(rename = "batch_get", deserialize_with = "bounded")]
    items: Vec<GetItem>,
    keyspace: String,
    level: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct GetItem {
    key: Base64,
    token: Option<ItemVersion>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct GetItemReply {
    values: Vec<Base64>,
    version: Option<ItemVersion>,
    expires: Expires,
    context: Base64,
}

impl From<requests::PutBatch> for PutBatch {
    fn from(requests::PutBatch { items, schema_version, keyspace, level }: requests::PutBatch) -> Self {
        let item = |requests::PutItem { key, value, context, token, expiry }| PutItem {
            key: Base64(key),
            value: Base64(value),
            context: Base64(context),
            token: token.map(Into::into),
            expiry,
        };
        Self { items: items.into_iter().map(item).collect(), schema_version, keyspace, level }
    }
}

impl From<PutBatch> for requests::PutBatch {
    fn from(PutBatch { items, schema_version, keyspace, level }: PutBatch) -> Self {
        let item = |PutItem { key, value, context, token, expiry }| requests::PutItem {
            key: key.0,
            value: value.0,
            context: context.0,
            token: token.map(Into::into),
            expiry,
        };
        Self { items: items.into_iter().map(item).collect(), schema_version, keyspace, level }
    }
}

impl From<WriteReply> for PutItemReply {
    fn from(WriteReply { version, warnings }: WriteReply) -> Self {
        Self { version: version.into(), warnings }
    }
}

impl From<PutItemReply> for WriteReply {
    fn from(PutItemReply { version, warnings }: PutItemReply) -> Self {
        Self { version: version.into(), warnings }
    }
}

impl From<requests::GetBatch> for GetBatch {
    fn from(requests::GetBatch { items, keyspace, level }: requests::GetBatch) -> Self {
        let item = |requests::GetItem { key, token }| GetItem { key: Base64(key), token: token.map(Into::into) };
        Self { items: items.into_iter().map(item).collect(), keyspace, level }
    }
}

impl From<GetBatch> for requests::GetBatch {
    fn from(GetBatch { items, keyspace, level }: GetBatch) -> Self {
        let item = |GetItem { key, token }| requests::GetItem { key: key.0, token: token.map(Into::into) };
        Self { items: items.into_iter().map(item).collect(), keyspace, level }
    }
}

impl From<requests::GetItemReply> for GetItemReply {
    fn from(requests::GetItemReply { values, version, expires, context }: requests::GetItemReply) -> Self {
        let values = values.into_iter().map(Base64).collect();
        Self { values, version: version.map(Into::into), expires, context: Base64(context) }
    }
}

impl From<GetItemReply> for requests::GetItemReply {
    fn from(GetItemReply { values, version, expires, context }: GetItemReply) -> Self {
        let values = values.into_iter().map(|Base64(value)| value).collect();
        Self { values, version: version.map(Into::into), expires, context: context.0 }
    }
}

/// Keeps one item more than the limit, which is enough for `check_batch` to reject the batch.
fn bounded<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Vec<T>, D::Error> {
    struct Items<T>(Vec<T>);
    impl<'de, T: Deserialize<'de>> Visitor<'de> for Items<T> {
        type Value = Vec<T>;

        fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            formatter.write_str("a list of items")
        }

        fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Vec<T>, A::Error> {
            while self.0.len() <= MAX_BATCH_ITEMS {
                let Some(item) = items.next_element()? else { return Ok(self.0) };
                self.0.push(item);
            }
            while items.next_element::<IgnoredAny>()?.is_some() {}
            Ok(self.0)
        }
    }
    deserializer.deserialize_seq(Items(Vec::new()))
}

/// Bytes as a JSON string.
struct Base64(Bytes);

impl Serialize for Base64 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Base64 {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        STANDARD.decode(<&str>::deserialize(deserializer)?).map(|bytes| Self(bytes.into())).map_err(D::Error::custom)
    }
}

/// A [`Stamp`] in JSON.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct ItemVersion(u64, u16);

impl From<Stamp> for ItemVersion {
    fn from(Stamp { time, node }: Stamp) -> Self {
        Self(time, node.0)
    }
}

impl From<ItemVersion> for Stamp {
    fn from(ItemVersion(time, node): ItemVersion) -> Self {
        Self { time, node: NodeId(node) }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_protocol::outcome::ErrorCode;

    use super::*;
    use crate::requests::check_batch;

    #[test]
    fn decoding_stops_keeping_items_just_above_the_limit() {
        let items = vec![r#"{"key":"YQ=="}"#; 5 * MAX_BATCH_ITEMS].join(",");
        let request = format!(r#"{{"batch_get":[{items}],"keyspace":"","level":0}}"#);
        let batch: GetBatch = serde_json::from_str(&request).unwrap();
        assert_eq!(batch.items.len(), MAX_BATCH_ITEMS + 1);
        assert_eq!(check_batch(batch.items.len(), 0).unwrap_err().code, ErrorCode::InvalidRequest);
    }
}
