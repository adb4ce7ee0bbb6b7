//! A put with the options that the released message has no fields for.
//!
//! Without options it travels as that message. Otherwise it travels in [`ClientMetadata`] after a marker, and a node that predates it
//! answers `invalid_request` at once.

use bytes::Bytes;
use prost::Message;

use super::{Rpc, WriteReply};
use crate::outcome::Error;
use crate::versioning::{EncodedExpiry, Expiry};
use crate::wire::{Body, ClientMetadata, ClientPut, ClientReply};

const MARKER: &[u8] = b"\0put";

/// What a writer states about its value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct WriteOptions {
    /// The schema version in which the value or the patch is written.
    pub(crate) schema_version: Option<u32>,
    /// Without it, a whole value never expires, and a modified one keeps its expiry.
    pub(crate) expiry: Option<Expiry>,
}

/// See the module.
pub(crate) struct Put {
    pub(crate) message: ClientPut,
    pub(crate) options: WriteOptions,
}

#[derive(Clone, PartialEq, Message)]
struct Encoded {
    #[prost(message, required, tag = "1")]
    message: ClientPut,
    #[prost(uint32, optional, tag = "2")]
    schema_version: Option<u32>,
    #[prost(message, optional, tag = "3")]
    expiry: Option<EncodedExpiry>,
}

impl Put {
    /// `None` if the payload is another type of request.
    pub(crate) fn decode_request(payload: &Bytes) -> Option<Result<Self, Error>> {
        let encoded = payload.starts_with(MARKER).then(|| Encoded::decode(payload.slice(MARKER.len()..)))?;
        let put = |Encoded { message, schema_version, expiry }| Self {
            message,
            options: WriteOptions { schema_version, expiry: expiry.map(Into::into) },
        };
        Some(encoded.map(put).map_err(|_| Error::invalid_request("malformed put")))
    }
}

impl Rpc for Put {
    type Reply = WriteReply;

    fn into_body(self, timeout_micros: u64) -> Body {
        let Self { message, options } = self;
        if options == WriteOptions::default() {
            return Body::ClientPut(message);
        }
        let encoded =
            Encoded { message, schema_version: options.schema_version, expiry: options.expiry.map(Into::into) };
        let mut request = MARKER.to_vec();
        encoded.encode(&mut request).expect("a vector grows");
        Body::ClientMetadata(ClientMetadata { request: request.into(), timeout_micros })
    }

    fn encode(reply: WriteReply) -> ClientReply {
        <ClientPut as Rpc>::encode(reply)
    }

    fn decode(reply: ClientReply) -> Result<WriteReply, Error> {
        <ClientPut as Rpc>::decode(reply)
    }
}
