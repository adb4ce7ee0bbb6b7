//! A batch whose items may also delete, have a condition, or keep a TTL.
//! A batch of plain puts is sent as the released `PutBatch`, which older nodes know.

use bytes::Bytes;
use stormglass_model::versioning::{EncodedExpiry, Stamp};
use stormglass_protocol::message::Return;
use stormglass_protocol::outcome::Error;
use stormglass_protocol::wire::{ChangeCondition, Version};

use super::{Payload, PutBatch, PutItem, PutItemReply, malformed};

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
pub struct WriteOutcomes(pub Vec<Result<PutItemReply, Error>>);

impl From<PutBatch> for WriteBatch {
    fn from(PutBatch { items, schema_version, keyspace, level }: PutBatch) -> Self {
        let item = |PutItem { key, value, context, token, expiry }| WriteItem {
            key: key.0,
            value: Some(value.0),
            context: context.0,
            token: token.map(|token| Stamp::from(token).into()),
            expiry,
            condition: None,
        };
        let items = items.into_iter().map(item).collect();
        Self { keyspace, level, schema_version, keeps_expiry: false, items, idempotency_key: None }
    }
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedOutcomes {
    #[prost(message, repeated, tag = "1")]
    items: Vec<Return>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedWrite {
    #[prost(message, optional, tag = "1")]
    version: Option<Version>,
    #[prost(string, repeated, tag = "2")]
    warnings: Vec<String>,
}

impl Payload for WriteOutcomes {
    fn into_bytes(self) -> Bytes {
        let written = |PutItemReply { version, warnings }| {
            EncodedWrite { version: Some(Stamp::from(version).into()), warnings }.into_bytes()
        };
        EncodedOutcomes { items: self.0.into_iter().map(|item| Return::new(item.map(written), None)).collect() }
            .into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let written = |payload| {
            let EncodedWrite { version, warnings } = EncodedWrite::from_bytes(payload)?;
            Some(PutItemReply { version: Stamp::try_from(version?).ok()?.into(), warnings })
        };
        let item = |item: Return| written(item.into_result()?).ok_or_else(malformed);
        Some(Self(EncodedOutcomes::from_bytes(bytes)?.items.into_iter().map(item).collect()))
    }
}
