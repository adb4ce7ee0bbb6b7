//! One request type for every operation on a linearizable key. Clients use it for what the released messages cannot express, and nodes
//! to forward a request to its proposer.

use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;

use super::{GetReply, Payload, WriteOptions, WriteReply};
use crate::Feature;
use crate::data_model::Stated;
use crate::documents::{DocumentError, Modification, Patch};
use crate::register::{Condition, Current};
use crate::versioning::{EncodedExpiry, RequestId, Stamp, Tagged};
use crate::wire::{ChangeCondition, Version};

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
    /// Set by the coordinator of a write, from cluster version 4 on.
    pub(crate) id: Option<RequestId>,
    /// The id that the keyspace had for the write's coordinator. After a truncation its name has another, without the receipts.
    pub(crate) keyspace_id: Option<u32>,
    /// Makes a read return the value as it is stored, for another node's scan.
    pub(crate) is_for_scan: bool,
}

impl RegisterCommand {
    pub(crate) fn new(key: Bytes, operation: RegisterOperation) -> Self {
        Self {
            key,
            operation,
            condition: None,
            options: WriteOptions::default(),
            revision: None,
            id: None,
            keyspace_id: None,
            is_for_scan: false,
        }
    }

    /// What it uses that the released form of the request lacks.
    pub(crate) fn feature(&self) -> Option<Feature> {
        match &self.operation {
            RegisterOperation::Modify(Modification::Increment { by, .. }) if by.as_integer().is_none() => {
                Some(Feature::DecimalIncrements)
            }
            _ => self.options.keeps_expiry.then_some(Feature::KeptExpiry),
        }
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
    /// The state that was read for a scan.
    Stored(Current),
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
    #[prost(oneof = "EncodedOperation", tags = "7, 8, 9, 10, 11, 12, 15")]
    operation: Option<EncodedOperation>,
    /// The path of an increment.
    #[prost(string, tag = "13")]
    path: String,
    #[prost(message, optional, tag = "14")]
    expiry: Option<EncodedExpiry>,
    #[prost(bool, tag = "16")]
    keeps_expiry: bool,
    #[prost(message, optional, tag = "17")]
    id: Option<RequestId>,
    #[prost(bool, tag = "18")]
    is_for_scan: bool,
    #[prost(uint32, optional, tag = "19")]
    keyspace_id: Option<u32>,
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
    #[prost(string, tag = "15")]
    DecimalIncrement(String),
}

impl Payload for Box<RegisterRequest> {
    fn into_bytes(self) -> Bytes {
        let RegisterRequest { keyspace, level, command } = *self;
        let RegisterCommand { key, operation, condition, options, revision, id, keyspace_id, is_for_scan } = command;
        let WriteOptions { schema_version, expiry, keeps_expiry } = options;
        let expiry = expiry.map(Into::into);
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
                by.as_integer()
                    .map_or_else(|| EncodedOperation::DecimalIncrement(by.to_string()), EncodedOperation::Increment)
            }
        });
        let condition = condition.as_ref().map(Condition::to_wire);
        Encoded {
            keyspace,
            level,
            key,
            condition,
            schema_version,
            revision,
            operation,
            path,
            expiry,
            keeps_expiry,
            id,
            is_for_scan,
            keyspace_id,
        }
        .into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let Encoded {
            keyspace,
            level,
            key,
            condition,
            schema_version,
            revision,
            operation,
            path,
            expiry,
            keeps_expiry,
            id,
            is_for_scan,
            keyspace_id,
        } = Encoded::from_bytes(bytes)?;
        let options = WriteOptions { schema_version, expiry: expiry.map(Into::into), keeps_expiry };
        let increment = |by| RegisterOperation::Modify(Modification::Increment { path, by });
        let patch = |patch| RegisterOperation::Modify(Modification::Patch(patch));
        let operation = match operation? {
            EncodedOperation::Read(_) => RegisterOperation::Read,
            EncodedOperation::Put(value) => RegisterOperation::Write(Some(value)),
            EncodedOperation::Delete(_) => RegisterOperation::Write(None),
            EncodedOperation::MergePatch(text) => patch(Patch::Merge(text)),
            EncodedOperation::JsonPatch(text) => patch(Patch::Operations(text)),
            EncodedOperation::Increment(by) => increment(by.into()),
            EncodedOperation::DecimalIncrement(by) => increment(by.parse().ok()?),
        };
        let condition = match condition {
            Some(condition) => Some(Condition::from_wire(condition)?),
            None => None,
        };
        let command = RegisterCommand { key, operation, condition, options, revision, id, keyspace_id, is_for_scan };
        Some(Box::new(RegisterRequest { keyspace, level, command }))
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedReply {
    #[prost(oneof = "EncodedResult", tags = "1, 2, 3, 4, 5, 6")]
    result: Option<EncodedResult>,
    #[prost(bytes = "bytes", optional, tag = "10")]
    value: Option<Bytes>,
    #[prost(message, optional, tag = "11")]
    version: Option<Version>,
    #[prost(string, repeated, tag = "12")]
    warnings: Vec<String>,
    #[prost(uint64, tag = "13")]
    revision: u64,
    /// 0 for never.
    #[prost(uint64, tag = "14")]
    expires_micros: u64,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum EncodedResult {
    #[prost(bool, tag = "1")]
    Applied(bool),
    #[prost(bool, tag = "2")]
    Current(bool),
    #[prost(string, tag = "3")]
    Malformed(String),
    #[prost(string, tag = "4")]
    Conflict(String),
    #[prost(string, tag = "5")]
    TooLarge(String),
    /// With the migration of the value.
    #[prost(uint64, tag = "6")]
    Stored(u64),
}

impl Payload for RegisterReply {
    fn into_bytes(self) -> Bytes {
        let of = |result| EncodedReply { result: Some(result), ..EncodedReply::default() };
        let encoded = match self {
            Self::Applied(WriteReply { version, warnings }, value) => {
                EncodedReply { value, version: Some(version.into()), warnings, ..of(EncodedResult::Applied(true)) }
            }
            Self::Current(GetReply { value, version, revision, expires, siblings: _ }) => EncodedReply {
                value,
                version: version.map(Into::into),
                revision,
                expires_micros: expires.map_or(0, NonZeroU64::get),
                ..of(EncodedResult::Current(true))
            },
            Self::Stored(Current { value, version }) => EncodedReply {
                version: version.map(Into::into),
                expires_micros: value.as_ref().and_then(|value| value.expires).map_or(0, NonZeroU64::get),
                result: Some(EncodedResult::Stored(value.as_ref().map_or(0, |value| value.migration))),
                value: value.map(|value| value.value),
                ..EncodedReply::default()
            },
            Self::Inapplicable(DocumentError::Malformed(why)) => of(EncodedResult::Malformed(why)),
            Self::Inapplicable(DocumentError::Conflict(why)) => of(EncodedResult::Conflict(why)),
            Self::Inapplicable(DocumentError::TooLarge(why)) => of(EncodedResult::TooLarge(why)),
        };
        encoded.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedReply { result, value, version, warnings, revision, expires_micros } =
            EncodedReply::from_bytes(bytes)?;
        let version = version.map(Stamp::try_from).transpose().ok()?;
        Some(match result? {
            EncodedResult::Applied(_) => Self::Applied(WriteReply { version: version?, warnings }, value),
            EncodedResult::Current(_) => Self::Current(GetReply {
                value,
                version,
                siblings: None,
                revision,
                expires: NonZeroU64::new(expires_micros),
            }),
            EncodedResult::Stored(migration) => {
                let value = value.map(|value| Tagged { value, migration, expires: NonZeroU64::new(expires_micros) });
                Self::Stored(Current { value, version })
            }
            EncodedResult::Malformed(why) => Self::Inapplicable(DocumentError::Malformed(why)),
            EncodedResult::Conflict(why) => Self::Inapplicable(DocumentError::Conflict(why)),
            EncodedResult::TooLarge(why) => Self::Inapplicable(DocumentError::TooLarge(why)),
        })
    }
}
