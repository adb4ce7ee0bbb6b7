//! The encoding of a [`RegisterRequest`] and of its reply.
//! Tags are never reused.

use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;
use stormglass_model::documents::{Comparison, DocumentError, Modification, Patch};
use stormglass_model::versioning::{EncodedExpiry, RequestId, Stamp, Tagged, TransactionId};

use super::payload::protobuf_payloads;
use super::{
    Condition, Current, GetReply, Payload, RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest,
    Requirement, Resolution, Returned, Segment, Staged, Staging, Upkeep, WriteOptions, WriteReply,
};
use crate::wire::{ChangeCondition, Version};

protobuf_payloads!(Encoded, EncodedReply);

#[derive(Clone, PartialEq, Message)]
struct EncodedRequirement {
    /// The position of the variant.
    #[prost(uint32, tag = "1")]
    kind: u32,
    #[prost(message, repeated, tag = "2")]
    versions: Vec<Version>,
    #[prost(bytes = "bytes", tag = "3")]
    value: Bytes,
    #[prost(string, tag = "4")]
    path: String,
}

/// The kind of a requirement on a field is its comparison's position here, plus `FIRST_COMPARISON`.
const COMPARISONS: [Comparison; 6] = {
    use Comparison::{AtLeast, AtMost, Equal, Greater, Less, NotEqual};
    [Equal, NotEqual, Less, AtMost, Greater, AtLeast]
};
const FIRST_COMPARISON: u32 = 16;

impl EncodedRequirement {
    fn of(requirement: Requirement) -> Self {
        let (kind, versions, value) = match requirement {
            Requirement::Absent => (1, Vec::new(), None),
            Requirement::Present => (2, Vec::new(), None),
            Requirement::Version(version) => (3, vec![version], None),
            Requirement::Value(value) => (4, Vec::new(), Some(value)),
            Requirement::AnyVersion(versions) => (5, versions, None),
            Requirement::NoVersion(versions) => (6, versions, None),
            Requirement::Field(path, comparison, value) => {
                let kind = FIRST_COMPARISON + COMPARISONS.iter().take_while(|it| **it != comparison).count() as u32;
                return Self { kind, versions: Vec::new(), value: value.into(), path };
            }
        };
        Self {
            kind,
            versions: versions.into_iter().map(Into::into).collect(),
            value: value.unwrap_or_default(),
            path: String::new(),
        }
    }

    fn read(self) -> Option<Requirement> {
        let versions: Vec<Stamp> = self.versions.into_iter().map(|it| it.try_into().ok()).collect::<Option<_>>()?;
        Some(match self.kind {
            1 => Requirement::Absent,
            2 => Requirement::Present,
            3 => Requirement::Version(*versions.first()?),
            4 => Requirement::Value(self.value),
            5 => Requirement::AnyVersion(versions),
            6 => Requirement::NoVersion(versions),
            kind => {
                let comparison = *COMPARISONS.get(kind.checked_sub(FIRST_COMPARISON)? as usize)?;
                Requirement::Field(self.path, comparison, String::from_utf8(self.value.into()).ok()?)
            }
        })
    }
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
    /// Only a client before 0.1.5 sets it, through a node of 0.1.5. Such a request is refused.
    #[prost(uint64, optional, tag = "6")]
    revision: Option<u64>,
    #[prost(oneof = "EncodedOperation", tags = "7, 8, 9, 10, 11, 12, 15, 25, 26, 27, 28, 29, 31")]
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
    #[prost(message, repeated, tag = "20")]
    requirements: Vec<EncodedRequirement>,
    #[prost(message, optional, tag = "21")]
    staging: Option<Staging>,
    #[prost(bytes = "bytes", optional, tag = "22")]
    idempotency_key: Option<Bytes>,
    #[prost(bool, tag = "23")]
    never_waits: bool,
    #[prost(bool, tag = "24")]
    is_key_generated: bool,
    /// Of a commit.
    #[prost(uint32, tag = "30")]
    transaction_changes: u32,
    /// Of a change of an item.
    #[prost(enumeration = "Returned", tag = "32")]
    returned: i32,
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
    #[prost(message, tag = "25")]
    Commit(TransactionId),
    #[prost(message, tag = "26")]
    Abort(TransactionId),
    #[prost(bool, tag = "27")]
    Rewrite(bool),
    #[prost(uint32, tag = "28")]
    ReadOutbox(u32),
    #[prost(message, tag = "29")]
    Trim(Version),
    #[prost(bytes = "bytes", tag = "31")]
    ChangeItem(Bytes),
}

impl Payload for Box<RegisterRequest> {
    fn into_bytes(self) -> Bytes {
        let RegisterRequest { keyspace, level, command } = *self;
        let WriteOptions { schema_version, expiry, keeps_expiry } = command.options;
        let mut path = String::new();
        let mut transaction_changes = 0;
        let mut returned = Returned::Nothing;
        let operation = Some(match command.operation {
            RegisterOperation::ChangeItem(change, wanted) => {
                returned = wanted;
                EncodedOperation::ChangeItem(change)
            }
            RegisterOperation::Upkeep(Upkeep::Resolve(Resolution { transaction, is_committed, changes })) => {
                transaction_changes = changes;
                if is_committed { EncodedOperation::Commit(transaction) } else { EncodedOperation::Abort(transaction) }
            }
            RegisterOperation::Upkeep(Upkeep::Rewrite) => EncodedOperation::Rewrite(true),
            RegisterOperation::Upkeep(Upkeep::ReadOutbox(feed)) => EncodedOperation::ReadOutbox(feed),
            RegisterOperation::Upkeep(Upkeep::Trim(version)) => EncodedOperation::Trim(version.into()),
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
        Encoded {
            keyspace,
            level,
            key: command.key,
            condition: command.condition.as_ref().map(Condition::to_wire),
            schema_version,
            revision: None,
            operation,
            path,
            expiry: expiry.map(Into::into),
            keeps_expiry,
            id: command.id,
            is_for_scan: command.is_for_scan,
            keyspace_id: command.keyspace_id,
            requirements: command.requirements.into_iter().map(EncodedRequirement::of).collect(),
            staging: command.staging,
            idempotency_key: command.idempotency_key,
            never_waits: command.never_waits,
            is_key_generated: command.is_key_generated,
            transaction_changes,
            returned: returned.into(),
        }
        .into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let encoded = Encoded::from_bytes(bytes).filter(|encoded| encoded.revision.is_none())?;
        let Encoded { keyspace, level, schema_version, keeps_expiry, path, .. } = encoded;
        let options = WriteOptions { schema_version, expiry: encoded.expiry.map(Into::into), keeps_expiry };
        let increment = |by| RegisterOperation::Modify(Modification::Increment { path, by });
        let patch = |patch| RegisterOperation::Modify(Modification::Patch(patch));
        let changes = encoded.transaction_changes;
        let resolve = |transaction, is_committed| {
            RegisterOperation::Upkeep(Upkeep::Resolve(Resolution { transaction, is_committed, changes }))
        };
        let operation = match encoded.operation? {
            EncodedOperation::ChangeItem(change) => {
                RegisterOperation::ChangeItem(change, encoded.returned.try_into().ok()?)
            }
            EncodedOperation::Commit(id) => resolve(id, true),
            EncodedOperation::Abort(id) => resolve(id, false),
            EncodedOperation::Rewrite(_) => RegisterOperation::Upkeep(Upkeep::Rewrite),
            EncodedOperation::ReadOutbox(feed) => RegisterOperation::Upkeep(Upkeep::ReadOutbox(feed)),
            EncodedOperation::Trim(version) => RegisterOperation::Upkeep(Upkeep::Trim(version.try_into().ok()?)),
            EncodedOperation::Read(_) => RegisterOperation::Read,
            EncodedOperation::Put(value) => RegisterOperation::Write(Some(value)),
            EncodedOperation::Delete(_) => RegisterOperation::Write(None),
            EncodedOperation::MergePatch(text) => patch(Patch::Merge(text)),
            EncodedOperation::JsonPatch(text) => patch(Patch::Operations(text)),
            EncodedOperation::Increment(by) => increment(by.into()),
            EncodedOperation::DecimalIncrement(by) => increment(by.parse().ok()?),
        };
        let condition = match encoded.condition {
            Some(condition) => Some(Condition::from_wire(condition)?),
            None => None,
        };
        let command = RegisterCommand {
            key: encoded.key,
            operation,
            condition,
            requirements: encoded.requirements.into_iter().map(EncodedRequirement::read).collect::<Option<_>>()?,
            options,
            id: encoded.id,
            keyspace_id: encoded.keyspace_id,
            is_for_scan: encoded.is_for_scan,
            staging: encoded.staging,
            idempotency_key: encoded.idempotency_key,
            never_waits: encoded.never_waits,
            is_key_generated: encoded.is_key_generated,
        };
        Some(Box::new(RegisterRequest { keyspace, level, command }))
    }
}

#[derive(Clone, PartialEq, Message)]
struct EncodedReply {
    #[prost(oneof = "EncodedResult", tags = "1, 2, 3, 4, 5, 6, 7, 8, 9")]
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
    #[prost(message, tag = "7")]
    Staged(Box<Staged>),
    #[prost(message, tag = "8")]
    Changes(Segment),
    #[prost(fixed64, tag = "9")]
    NeedsTransaction(u64),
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
            Self::Staged(staged) => of(EncodedResult::Staged(staged)),
            Self::Changes(changes) => of(EncodedResult::Changes(Segment { changes, appended_micros: 0 })),
            Self::NeedsTransaction(time) => of(EncodedResult::NeedsTransaction(time)),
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
            EncodedResult::Staged(staged) => Self::Staged(staged),
            EncodedResult::Changes(segment) => Self::Changes(segment.changes),
            EncodedResult::NeedsTransaction(time) => Self::NeedsTransaction(time),
            EncodedResult::Malformed(why) => Self::Inapplicable(DocumentError::Malformed(why)),
            EncodedResult::Conflict(why) => Self::Inapplicable(DocumentError::Conflict(why)),
            EncodedResult::TooLarge(why) => Self::Inapplicable(DocumentError::TooLarge(why)),
        })
    }
}
