//! Batches: many gets or puts of one keyspace in one request, with an outcome for each item.
//!
//! The reply to a get is `None` for an item that did not fit, and the client asks for it again.
//! Only the client and the coordinator know of a batch. Replicas see single requests, so it needs no cluster version.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::de::{Error as _, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use stormglass_model::limits::{MAX_BATCH_BYTES, MAX_BATCH_ITEMS};
use stormglass_model::versioning::{EncodedExpiry, Expires, Stamp};
use stormglass_protocol::outcome::{Error, ErrorCode};
use stormglass_world::NodeId;

/// Writes several keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PutBatch {
    #[serde(rename = "batch_put", deserialize_with = "bounded")]
    pub items: Vec<PutItem>,
    pub schema_version: Option<u32>,
    pub keyspace: String,
    pub level: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PutItem {
    pub key: Base64,
    pub value: Base64,
    pub context: Base64,
    pub token: Option<ItemVersion>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expiry: Option<EncodedExpiry>,
}

#[derive(Serialize, Deserialize)]
pub struct PutItemReply {
    pub version: ItemVersion,
    pub warnings: Vec<String>,
}

/// Reads several keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GetBatch {
    #[serde(rename = "batch_get", deserialize_with = "bounded")]
    pub items: Vec<GetItem>,
    pub keyspace: String,
    pub level: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GetItem {
    pub key: Base64,
    pub token: Option<ItemVersion>,
}

#[derive(Serialize, Deserialize)]
pub struct GetItemReply {
    pub values: Vec<Base64>,
    pub version: Option<ItemVersion>,
    pub expires: Expires,
    pub context: Base64,
}

/// Rejects a batch that exceeds a limit.
pub fn check_batch(items: usize, bytes: usize) -> Result<(), Error> {
    if items > MAX_BATCH_ITEMS {
        return Err(Error::invalid_request(format!("the batch has more than {MAX_BATCH_ITEMS} items; split it")));
    }
    if bytes > MAX_BATCH_BYTES {
        let reason = format!("the batch is {bytes} bytes, above the limit of {MAX_BATCH_BYTES}; split it");
        return Err(Error::invalid(ErrorCode::ValueTooLarge, reason));
    }
    Ok(())
}

/// Keeps one item more than the limit, which is enough for [`check_batch`] to reject the batch.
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
pub struct Base64(pub Bytes);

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
pub struct ItemVersion(u64, u16);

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
    use super::*;

    #[test]
    fn decoding_stops_keeping_items_just_above_the_limit() {
        let items = vec![r#"{"key":"YQ=="}"#; 5 * MAX_BATCH_ITEMS].join(",");
        let request = format!(r#"{{"batch_get":[{items}],"keyspace":"","level":0}}"#);
        let batch: GetBatch = serde_json::from_str(&request).unwrap();
        assert_eq!(batch.items.len(), MAX_BATCH_ITEMS + 1);
        assert_eq!(check_batch(batch.items.len(), 0).unwrap_err().code, ErrorCode::InvalidRequest);
    }
}
