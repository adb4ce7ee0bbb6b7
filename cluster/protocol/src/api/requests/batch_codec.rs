//! The typed payloads of batches, and of their replies.
//! A batch of puts is encoded like a [`WriteBatch`], and the outcome of each item like the reply to a single request.

use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;
use stormglass_model::outcome::Error;
use stormglass_model::versioning::Stamp;

use super::payload::{decode_batch, protobuf_payloads};
use super::{
    GetBatch, GetItem, GetItemReply, Payload, PutBatch, PutItem, WriteBatch, WriteItem, WriteOutcomes, WriteReply,
    malformed,
};
use crate::message::Return;
use crate::wire::Version;

/// The tag of the items in both kinds of batch.
const ITEMS_TAG: u32 = 5;

protobuf_payloads!(EncodedWrites, EncodedReads, EncodedValues);

impl Payload for WriteBatch {
    fn into_bytes(self) -> Bytes {
        self.encode_to_vec().into()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        decode_batch(bytes, ITEMS_TAG)
    }
}

impl Payload for PutBatch {
    fn into_bytes(self) -> Bytes {
        WriteBatch::from(self).into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let WriteBatch { keyspace, level, schema_version, items, keeps_expiry: false, idempotency_key: None } =
            WriteBatch::from_bytes(bytes)?
        else {
            return None;
        };
        let put = |item| {
            let WriteItem { key, value: Some(value), context, token, expiry, condition: None } = item else {
                return None;
            };
            Some(PutItem { key, value, context, token: token.map(Stamp::try_from).transpose().ok()?, expiry })
        };
        Some(Self { items: items.into_iter().map(put).collect::<Option<_>>()?, schema_version, keyspace, level })
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedWrites {
    #[prost(message, repeated, tag = "1")]
    items: Vec<Return>,
}

impl Payload for WriteOutcomes {
    fn into_bytes(self) -> Bytes {
        self.0.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Payload::from_bytes(bytes).map(Self)
    }
}

impl Payload for Vec<Result<WriteReply, Error>> {
    fn into_bytes(self) -> Bytes {
        EncodedWrites { items: self.into_iter().map(encode_outcome).collect() }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Some(EncodedWrites::from_bytes(bytes)?.items.into_iter().map(decode_outcome).collect())
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedGetBatch {
    #[prost(string, tag = "1")]
    keyspace: String,
    #[prost(uint32, tag = "2")]
    level: u32,
    #[prost(message, repeated, tag = "5")]
    items: Vec<EncodedGetItem>,
}

#[derive(Clone, PartialEq, Message)]
struct EncodedGetItem {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(message, optional, tag = "2")]
    token: Option<Version>,
}

impl Payload for GetBatch {
    fn into_bytes(self) -> Bytes {
        let Self { items, keyspace, level } = self;
        let get = |GetItem { key, token }| EncodedGetItem { key, token: token.map(Into::into) };
        EncodedGetBatch { keyspace, level, items: items.into_iter().map(get).collect() }.encode_to_vec().into()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedGetBatch { keyspace, level, items } = decode_batch(bytes, ITEMS_TAG)?;
        let get =
            |EncodedGetItem { key, token }| Some(GetItem { key, token: token.map(Stamp::try_from).transpose().ok()? });
        Some(Self { items: items.into_iter().map(get).collect::<Option<_>>()?, keyspace, level })
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedReads {
    #[prost(message, repeated, tag = "1")]
    items: Vec<EncodedRead>,
}

#[derive(Clone, PartialEq, Message)]
struct EncodedRead {
    /// `None` if the item did not fit.
    #[prost(message, optional, tag = "1")]
    outcome: Option<Return>,
}

impl Payload for Vec<Option<Result<GetItemReply, Error>>> {
    fn into_bytes(self) -> Bytes {
        let items = self.into_iter().map(|outcome| EncodedRead { outcome: outcome.map(encode_outcome) });
        EncodedReads { items: items.collect() }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Some(EncodedReads::from_bytes(bytes)?.items.into_iter().map(|item| item.outcome.map(decode_outcome)).collect())
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedValues {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    values: Vec<Bytes>,
    #[prost(message, optional, tag = "2")]
    version: Option<Version>,
    /// 0 for never.
    #[prost(uint64, tag = "3")]
    expires_micros: u64,
    #[prost(bytes = "bytes", tag = "4")]
    context: Bytes,
}

impl Payload for GetItemReply {
    fn into_bytes(self) -> Bytes {
        let Self { values, version, expires, context } = self;
        let expires_micros = expires.map_or(0, NonZeroU64::get);
        EncodedValues { values, version: version.map(Into::into), expires_micros, context }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedValues { values, version, expires_micros, context } = Payload::from_bytes(bytes)?;
        let version = version.map(Stamp::try_from).transpose().ok()?;
        Some(Self { values, version, expires: NonZeroU64::new(expires_micros), context })
    }
}

fn encode_outcome<T: Payload>(outcome: Result<T, Error>) -> Return {
    Return::new(outcome.map(T::into_bytes), None)
}

fn decode_outcome<T: Payload>(outcome: Return) -> Result<T, Error> {
    T::from_bytes(outcome.into_result()?).ok_or_else(malformed)
}
