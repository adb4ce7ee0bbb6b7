//! The bytes of a typed request or reply: protobuf, or JSON for administration whose types are already JSON documents.
//! The tag of the request says which type to decode, so nothing is recognized by its content.

use bytes::{Buf as _, Bytes};
use prost::Message;
use prost::encoding::{DecodeContext, decode_key, skip_field};
use serde::Serialize;
use stormglass_model::limits::MAX_BATCH_ITEMS;
use stormglass_model::outcome::{Error, ErrorCode};

/// A request or a reply that can travel in the typed encoding.
pub trait Payload: Sized {
    fn into_bytes(self) -> Bytes;

    /// `None` if the bytes are malformed.
    fn from_bytes(bytes: Bytes) -> Option<Self>;
}

/// Implements [`Payload`] for protobuf messages.
macro_rules! protobuf_payloads {
    ($($message:ty),+ $(,)?) => {$(
        impl $crate::api::requests::Payload for $message {
            fn into_bytes(self) -> bytes::Bytes {
                stormglass_model::versioning::encode_transient(&self)
            }

            fn from_bytes(bytes: bytes::Bytes) -> Option<Self> {
                prost::Message::decode(bytes).ok()
            }
        }
    )+};
}

/// Implements [`Payload`] for types that serialize to JSON.
macro_rules! json_payloads {
    ($($document:ty),+ $(,)?) => {$(
        impl $crate::api::requests::Payload for $document {
            fn into_bytes(self) -> bytes::Bytes {
                $crate::api::requests::json(&self)
            }

            fn from_bytes(bytes: bytes::Bytes) -> Option<Self> {
                serde_json::from_slice(&bytes).ok()
            }
        }
    )+};
}

pub(super) use {json_payloads, protobuf_payloads};

pub(crate) fn json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("requests and replies serialize to JSON").into()
}

/// Decodes a batch whose items have the tag `items_tag`. An empty item takes two bytes in a frame and far more in memory, so this keeps
/// only one item more than the limit, which is enough for `check_batch` to reject the batch.
pub(super) fn decode_batch<M: Message + Default>(mut bytes: Bytes, items_tag: u32) -> Option<M> {
    let mut batch = M::default();
    let mut items = 0;
    while bytes.has_remaining() {
        let (tag, wire_type) = decode_key(&mut bytes).ok()?;
        if tag == items_tag && items > MAX_BATCH_ITEMS {
            skip_field(wire_type, tag, &mut bytes, DecodeContext::default()).ok()?;
        } else {
            batch.merge_field(tag, wire_type, &mut bytes, DecodeContext::default()).ok()?;
            items += usize::from(tag == items_tag);
        }
    }
    Some(batch)
}

/// The error for a reply that lacks the fields of its request type.
pub fn malformed() -> Error {
    Error::unknown(
        ErrorCode::Internal,
        "malformed reply from the node; check that the client and node versions are compatible",
    )
}

pub(crate) fn unknown_request() -> Error {
    Error::not_applied(ErrorCode::UpgradeRequired, "the node does not know this type of request; upgrade it")
}
