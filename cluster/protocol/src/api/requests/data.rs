//! Requests for keys and scans, with their replies.
//! Most requests are the protobuf payloads themselves.

use bytes::Bytes;
use stormglass_model::outcome::Error;
use stormglass_model::versioning::{EncodedExpiry, Expires, Expiry, Stamp};

use super::{RegisterReply, malformed};
use crate::wire::{ClientPut, QueryCost, SiblingValues};

/// What a writer states about its value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WriteOptions {
    /// The schema version in which the value or the patch is written.
    pub schema_version: Option<u32>,
    /// Without it, a whole value never expires, and a modified one keeps its expiry.
    pub expiry: Option<Expiry>,
    /// Whether an existing value keeps its expiry, so that `expiry` applies only to a new one.
    pub keeps_expiry: bool,
}

/// Writes one key. Only a register request can keep an expiry.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Put {
    #[prost(message, required, tag = "1")]
    pub message: ClientPut,
    #[prost(uint32, optional, tag = "2")]
    schema_version: Option<u32>,
    #[prost(message, optional, tag = "3")]
    expiry: Option<EncodedExpiry>,
}

impl Put {
    /// Leaves out `options.keeps_expiry`.
    pub fn new(message: ClientPut, options: WriteOptions) -> Self {
        Self { message, schema_version: options.schema_version, expiry: options.expiry.map(Into::into) }
    }

    pub fn options(&self) -> WriteOptions {
        WriteOptions { schema_version: self.schema_version, expiry: self.expiry.map(Into::into), keeps_expiry: false }
    }
}

/// The state of one key.
#[derive(Debug, Default)]
pub struct GetReply {
    pub value: Option<Bytes>,
    pub version: Option<Stamp>,
    pub siblings: Option<Box<SiblingValues>>,
    /// Changes whenever values are served in another form; 0 if they are served as stored.
    pub revision: u64,
    pub expires: Expires,
}

impl GetReply {
    /// The size of its values.
    pub fn bytes(&self) -> usize {
        let siblings = self.siblings.as_ref().map(|siblings| siblings.values.iter().map(Bytes::len).sum());
        siblings.or(self.value.as_ref().map(Bytes::len)).unwrap_or(0)
    }
}

/// An applied write.
#[derive(Debug)]
pub struct WriteReply {
    pub version: Stamp,
    /// Schema violations in a value that was written anyway.
    pub warnings: Vec<String>,
}

/// The result of a conditional write.
#[derive(Debug)]
pub enum ChangeReply {
    Applied(WriteReply),
    /// The condition failed on this state of the key.
    Differs(GetReply),
}

impl ChangeReply {
    /// The reply to a write of a whole value.
    pub fn of(reply: RegisterReply) -> Result<Self, Error> {
        match reply {
            RegisterReply::Applied(written, _) => Ok(Self::Applied(written)),
            RegisterReply::Current(current) => Ok(Self::Differs(current)),
            _ => Err(malformed()),
        }
    }
}

/// One page of a scan or an index query.
#[derive(Debug)]
pub struct ScanReply {
    pub rows: Vec<(Bytes, Bytes, Expires)>,
    /// Where the next page begins; `None` after the last page.
    pub next: Option<Bytes>,
    /// Set for an index query.
    pub cost: Option<QueryCost>,
}
