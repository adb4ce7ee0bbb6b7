//! Tells a client from before 0.1.5 to upgrade.
//! A node cannot read its requests, and without a reply it would only time out.

use bytes::Bytes;
use prost::Message as _;
use stormglass_model::outcome::{Error, ErrorCode};

use crate::wire::{EncodedRefusal, MalformedMessage, SPEAK_VERSION};

/// The protocol version of 0.1.5.
pub(super) const OLDEST_CLIENT_VERSION: u32 = 7;

#[derive(prost::Message)]
struct Frame {
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(fixed64, tag = "2")]
    request: u64,
    #[prost(message, required, tag = "19")]
    reply: Reply,
}

#[derive(prost::Message)]
struct Reply {
    #[prost(message, required, tag = "1")]
    refusal: EncodedRefusal,
}

/// The frame that refuses the request with this number, in the encoding that such a client reads.
pub fn refuse_outdated_client(request: u64) -> Bytes {
    let error = Error::invalid(ErrorCode::UpgradeRequired, MalformedMessage::OutdatedClient(request));
    Frame { version: SPEAK_VERSION, request, reply: Reply { refusal: EncodedRefusal::of(&error) } }
        .encode_to_vec()
        .into()
}
