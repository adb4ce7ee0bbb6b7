//! One request type for every operation on a linearizable key. Clients use it for what the released messages cannot express, and nodes
//! to forward the requests for a contended key.
//!
//! It travels as protobuf in [`ClientMetadata`], after a marker that no JSON request starts with. A node that predates it answers
//! `invalid_request` at once.

use bytes::Bytes;
use prost::Message;

use super::{ChangeReply, GetReply, Rpc, WriteOptions, WriteReply};
use crate::data_model::Stated;
use crate::documents::{DocumentError, Modification, Patch};
use crate::outcome::Error;
use crate::register::Condition;
use crate::versioning::EncodedExpiry;
use crate::wire::{Body, ChangeCondition, ClientChange, ClientMetadata, ClientReply};

const MARKER: &[u8] = b"\0register";

/// What to do with the key.
#[derive(Debug, Clone)]
pub(crate) enum RegisterOperation {
    Read,
    /// `None` deletes.
    Write(Option<Bytes>),
    Modify(Modification),
}

/// An operation with its preconditions.
#[derive(Debug, Clone)]
pub(crate) struct RegisterCommand {
    pub(crate) key: Bytes,
    pub(crate) operation: RegisterOperation,
    pub(crate) condition: Option<Condition>,
    pub(crate) options: WriteOptions,
    /// The revision in which an older client read the document that it has patched. The condition fails in any other.
    pub(crate) revision: Option<u64>,
}

impl RegisterCommand {
    pub(crate) fn new(key: Bytes, operation: RegisterOperation) -> Self {
        Self { key, operation, condition: None, options: WriteOptions::default(), revision: None }
    }

    pub(crate) fn stated(&self) -> Stated {
        let otherwise = if self.revision.is_some() { Stated::AsServed } else { Stated::Nothing };
        self.options.schema_version.map_or(otherwise, Stated::Version)
    }
}

/// See the module.
#[derive(Debug, Clone)]
pub(crate) struct RegisterRequest {
    pub(crate) keyspace: String,
    /// In wire format.
    pub(crate) level: u32,
    pub(crate) command: RegisterCommand,
}

/// The result of a [`RegisterCommand`].
pub(crate) enum RegisterReply {
    /// With the new value, if the operation computed it.
    Applied(WriteReply, Option<Bytes>),
    /// The state that was read, or on which the condition failed.
    Current(GetReply),
    Inapplicable(DocumentError),
}

#[derive(Clone, PartialEq, Message)]
struct Encoded {
    #[prost(string, tag = "1")]
    keyspace: String,
    #[prost(uint32, tag = "2")]
    level: u32,
    #[prost(bytes = "bytes", tag = "3")]
    key: Bytes,
    #[prost(message, optional, tag = "4")]
    condition: Option<ChangeCondition>,
    #[prost(uint32, optional, tag = "5")]
    schema_version: Option<u32>,
    #[prost(uint64, optional, tag = "6")]
    revision: Option<u64>,
    #[prost(oneof = "EncodedOperation", tags = "7, 8, 9, 10, 11, 12")]
    operation: Option<EncodedOperation>,
    /// The path of an increment.
    #[prost(string, tag = "13")]
    path: String,
    #[prost(message, optional, tag = "14")]
    expiry: Option<EncodedExpiry>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum EncodedOperation {
    #[prost(bool, tag = "7")]
    Read(bool),
    #[prost(bytes = "bytes", tag = "8")]
    Put(Bytes),
    #[prost(bool, tag = "9")]
    Delete(bool),
    #[prost(bytes = "bytes", tag = "10")]
    MergePatch(Bytes),
    #[prost(bytes = "bytes", tag = "11")]
    JsonPatch(Bytes),
    #[prost(sint64, tag = "12")]
    Increment(i64),
}

impl RegisterRequest {
    /// `None` if the payload is another type of request.
    pub(crate) fn decode_request(payload: &Bytes) -> Option<Result<Self, Error>> {
        let encoded = payload.starts_with(MARKER).then(|| Encoded::decode(payload.slice(MARKER.len()..)))?;
        Some(encoded.ok().and_then(Self::of).ok_or_else(|| Error::invalid_request("malformed request for a key")))
    }

    fn of(encoded: Encoded) -> Option<Self> {
        let Encoded { keyspace, level, key, condition, schema_version, revision, operation, path, expiry } = encoded;
        let options = WriteOptions { schema_version, expiry: expiry.map(Into::into) };
        let patch = |patch| RegisterOperation::Modify(Modification::Patch(patch));
        let operation = match operation? {
            EncodedOperation::Read(_) => RegisterOperation::Read,
            EncodedOperation::Put(value) => RegisterOperation::Write(Some(value)),
            EncodedOperation::Delete(_) => RegisterOperation::Write(None),
            EncodedOperation::MergePatch(text) => patch(Patch::Merge(text)),
            EncodedOperation::JsonPatch(text) => patch(Patch::Operations(text)),
            EncodedOperation::Increment(by) => RegisterOperation::Modify(Modification::Increment { path, by }),
        };
        let condition = match condition {
            Some(condition) => Some(Condition::from_wire(condition)?),
            None => None,
        };
        Some(Self { keyspace, level, command: RegisterCommand { key, operation, condition, options, revision } })
    }
}

impl Rpc for Box<RegisterRequest> {
    type Reply = RegisterReply;

    fn into_body(self, timeout_micros: u64) -> Body {
        let RegisterRequest { keyspace, level, command } = *self;
        let RegisterCommand { key, operation, condition, options, revision } = command;
        let (schema_version, expiry) = (options.schema_version, options.expiry.map(Into::into));
        let mut path = String::new();
        let operation = Some(match operation {
            RegisterOperation::Read => EncodedOperation::Read(true),
            RegisterOperation::Write(value) => value.map_or(EncodedOperation::Delete(true), EncodedOperation::Put),
            RegisterOperation::Modify(Modification::Patch(Patch::Merge(text))) => EncodedOperation::MergePatch(text),
            RegisterOperation::Modify(Modification::Patch(Patch::Operations(text))) => {
                EncodedOperation::JsonPatch(text)
            }
            RegisterOperation::Modify(Modification::Increment { path: at, by }) => {
                path = at;
                EncodedOperation::Increment(by)
            }
        });
        let condition = condition.as_ref().map(Condition::to_wire);
        let encoded = Encoded { keyspace, level, key, condition, schema_version, revision, operation, path, expiry };
        let mut request = MARKER.to_vec();
        encoded.encode(&mut request).expect("a vector grows");
        Body::ClientMetadata(ClientMetadata { request: request.into(), timeout_micros })
    }

    fn encode(reply: RegisterReply) -> ClientReply {
        let error = |kind: u8, text: String| [&[kind], text.as_bytes()].concat().into();
        let metadata = match reply {
            RegisterReply::Applied(written, value) => {
                return ClientReply { value, ..<Box<ClientChange> as Rpc>::encode(ChangeReply::Applied(written)) };
            }
            RegisterReply::Current(current) => {
                return <Box<ClientChange> as Rpc>::encode(ChangeReply::Differs(current));
            }
            RegisterReply::Inapplicable(DocumentError::Malformed(text)) => error(b'm', text),
            RegisterReply::Inapplicable(DocumentError::Conflict(text)) => error(b'c', text),
            RegisterReply::Inapplicable(DocumentError::TooLarge(text)) => error(b'l', text),
        };
        ClientReply { metadata, ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<RegisterReply, Error> {
        if let Some((kind, text)) = reply.metadata.split_first() {
            let text = String::from_utf8_lossy(text).into_owned();
            return Ok(RegisterReply::Inapplicable(match kind {
                b'c' => DocumentError::Conflict(text),
                b'l' => DocumentError::TooLarge(text),
                _ => DocumentError::Malformed(text),
            }));
        }
        let value = reply.value.clone();
        Ok(match <Box<ClientChange> as Rpc>::decode(reply)? {
            ChangeReply::Applied(written) => RegisterReply::Applied(written, value),
            ChangeReply::Differs(current) => RegisterReply::Current(current),
        })
    }
}
