//! Requests for keys and scans, with their replies.
//! Most requests are the protobuf payloads themselves.

use bytes::Bytes;

use super::{RegisterReply, malformed};
use crate::outcome::Error;
use crate::versioning::{Expires, Expiry, Stamp};
use crate::wire::{ClientPut, QueryCost, SiblingValues};

/// What a writer states about its value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct WriteOptions {
    /// The schema version in which the value or the patch is written.
    pub(crate) schema_version: Option<u32>,
    /// Without it, a whole value never expires, and a modified one keeps its expiry.
    pub(crate) expiry: Option<Expiry>,
    /// Whether an existing value keeps its expiry, so that `expiry` applies only to a new one.
    pub(crate) keeps_expiry: bool,
}

/// Writes one key.
pub(crate) struct Put {
    pub(crate) message: ClientPut,
    pub(crate) options: WriteOptions,
}

/// The state of one key.
#[derive(Default)]
pub(crate) struct GetReply {
    pub(crate) value: Option<Bytes>,
    pub(crate) version: Option<Stamp>,
    pub(crate) siblings: Option<Box<SiblingValues>>,
    /// Changes whenever values are served in another form; 0 if they are served as stored.
    pub(crate) revision: u64,
    pub(crate) expires: Expires,
}

impl GetReply {
    /// The size of its values.
    pub(crate) fn bytes(&self) -> usize {
        let siblings = self.siblings.as_ref().map(|siblings| siblings.values.iter().map(Bytes::len).sum());
        siblings.or(self.value.as_ref().map(Bytes::len)).unwrap_or(0)
    }
}

/// An applied write.
pub(crate) struct WriteReply {
    pub(crate) version: Stamp,
    /// Schema violations in a value that was written anyway.
    pub(crate) warnings: Vec<String>,
}

/// The result of a conditional write.
pub(crate) enum ChangeReply {
    Applied(WriteReply),
    /// The condition failed on this state of the key.
    Differs(GetReply),
}

impl ChangeReply {
    /// The reply to a write of a whole value.
    pub(crate) fn of(reply: RegisterReply) -> Result<Self, Error> {
        match reply {
            RegisterReply::Applied(written, _) => Ok(Self::Applied(written)),
            RegisterReply::Current(current) => Ok(Self::Differs(current)),
            _ => Err(malformed()),
        }
    }
}

/// One page of a scan or an index query.
pub(crate) struct ScanReply {
    pub(crate) rows: Vec<(Bytes, Bytes, Expires)>,
    /// Where the next page begins; `None` after the last page.
    pub(crate) next: Option<Bytes>,
    /// Set for an index query.
    pub(crate) cost: Option<QueryCost>,
}
