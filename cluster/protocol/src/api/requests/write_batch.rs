//! A batch whose items may also delete, have a condition, or keep a TTL.
//! A batch of plain puts is sent as a `PutBatch`.

use bytes::Bytes;
use stormglass_model::outcome::Error;
use stormglass_model::versioning::EncodedExpiry;

use super::{PutBatch, PutItem, WriteReply};
use crate::wire::{ChangeCondition, Version};

#[derive(Clone, PartialEq, prost::Message)]
pub struct WriteBatch {
    #[prost(string, tag = "1")]
    pub keyspace: String,
    #[prost(uint32, tag = "2")]
    pub level: u32,
    #[prost(uint32, optional, tag = "3")]
    pub schema_version: Option<u32>,
    #[prost(bool, tag = "4")]
    pub keeps_expiry: bool,
    #[prost(message, repeated, tag = "5")]
    pub items: Vec<WriteItem>,
    #[prost(bytes = "bytes", optional, tag = "6")]
    pub idempotency_key: Option<Bytes>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct WriteItem {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// `None` deletes.
    #[prost(bytes = "bytes", optional, tag = "2")]
    pub value: Option<Bytes>,
    #[prost(bytes = "bytes", tag = "3")]
    pub context: Bytes,
    #[prost(message, optional, tag = "4")]
    pub token: Option<Version>,
    #[prost(message, optional, tag = "5")]
    pub expiry: Option<EncodedExpiry>,
    #[prost(message, optional, tag = "6")]
    pub condition: Option<ChangeCondition>,
}

/// An outcome for each item, in order.
#[derive(Debug)]
pub struct WriteOutcomes(pub Vec<Result<WriteReply, Error>>);

impl From<PutBatch> for WriteBatch {
    fn from(PutBatch { items, schema_version, keyspace, level }: PutBatch) -> Self {
        let item = |PutItem { key, value, context, token, expiry }| WriteItem {
            key,
            value: Some(value),
            context,
            token: token.map(Into::into),
            expiry,
            condition: None,
        };
        let items = items.into_iter().map(item).collect();
        Self { keyspace, level, schema_version, keeps_expiry: false, items, idempotency_key: None }
    }
}
