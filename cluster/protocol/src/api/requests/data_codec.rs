//! The typed payloads of the requests in `data.rs`, and of their replies.
//! A conditional write is answered like a register request, and a scan like a page.

use std::num::NonZeroU64;

use bytes::Bytes;
use stormglass_model::versioning::Stamp;

use super::payload::protobuf_payloads;
use super::{ChangeReply, GetReply, Page, Payload, Put, RegisterReply, ScanReply, WriteReply};
use crate::wire::{self, SiblingValues, Version};

protobuf_payloads!(wire::ClientGet, wire::ClientDelete, Box<wire::ClientChange>, wire::ClientScan);
protobuf_payloads!(Box<wire::ClientCells>, Box<wire::CellsPage>);
protobuf_payloads!(Put, EncodedGetReply, EncodedWriteReply);

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedGetReply {
    #[prost(bytes = "bytes", optional, tag = "1")]
    value: Option<Bytes>,
    #[prost(message, optional, tag = "2")]
    version: Option<Version>,
    #[prost(message, optional, boxed, tag = "3")]
    siblings: Option<Box<SiblingValues>>,
    #[prost(uint64, tag = "4")]
    revision: u64,
    /// 0 for never.
    #[prost(uint64, tag = "5")]
    expires_micros: u64,
}

impl Payload for GetReply {
    fn into_bytes(self) -> Bytes {
        let Self { value, version, siblings, revision, expires } = self;
        let expires_micros = expires.map_or(0, NonZeroU64::get);
        EncodedGetReply { value, version: version.map(Into::into), siblings, revision, expires_micros }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedGetReply { value, version, siblings, revision, expires_micros } = Payload::from_bytes(bytes)?;
        let version = version.map(Stamp::try_from).transpose().ok()?;
        Some(Self { value, version, siblings, revision, expires: NonZeroU64::new(expires_micros) })
    }
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedWriteReply {
    #[prost(message, optional, tag = "1")]
    version: Option<Version>,
    #[prost(string, repeated, tag = "2")]
    warnings: Vec<String>,
}

impl Payload for WriteReply {
    fn into_bytes(self) -> Bytes {
        EncodedWriteReply { version: Some(self.version.into()), warnings: self.warnings }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedWriteReply { version, warnings } = Payload::from_bytes(bytes)?;
        Some(Self { version: version?.try_into().ok()?, warnings })
    }
}

impl Payload for ChangeReply {
    fn into_bytes(self) -> Bytes {
        match self {
            Self::Applied(written) => RegisterReply::Applied(written, None).into_bytes(),
            Self::Differs(current) => RegisterReply::Current(current).into_bytes(),
        }
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Self::of(RegisterReply::from_bytes(bytes)?).ok()
    }
}

impl Payload for ScanReply {
    fn into_bytes(self) -> Bytes {
        Page::from(self).into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Page::from_bytes(bytes).map(Self::from)
    }
}
