//! A transaction and its reply, what a key's proposer says about one item, and the question that other nodes ask its coordinator.
//! An item is a request for one key, so whatever a single write can do, an item can.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use stormglass_model::documents::DocumentError;
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_model::versioning::{Stamp, TransactionId};

use super::payload::protobuf_payloads;
use super::{GetReply, Payload, RegisterReply, RegisterRequest, Resolution, WriteReply, malformed};
use crate::message::Return;
use crate::wire::Version;

protobuf_payloads!(EncodedRequest, AwaitTransaction, PhaseReply, TransactReply);

#[derive(Debug, Clone, Default)]
pub struct TransactRequest {
    pub items: Vec<RegisterRequest>,
    pub idempotency_key: Option<Bytes>,
    pub never_waits: bool,
    pub returns_values: bool,
    pub omits_values: bool,
    /// What a repeat must match, instead of the items.
    pub purpose: Option<Bytes>,
}

#[derive(Clone, PartialEq, Message)]
struct EncodedRequest {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    items: Vec<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "2")]
    idempotency_key: Option<Bytes>,
    #[prost(bool, tag = "3")]
    never_waits: bool,
    #[prost(bool, tag = "4")]
    returns_values: bool,
    #[prost(bytes = "bytes", optional, tag = "5")]
    purpose: Option<Bytes>,
    #[prost(bool, tag = "6")]
    omits_values: bool,
}

impl TransactRequest {
    pub fn is_write(&self) -> bool {
        self.items.iter().any(|item| item.command.is_write())
    }
}

impl Payload for TransactRequest {
    fn into_bytes(self) -> Bytes {
        let Self { items, idempotency_key, never_waits, returns_values, omits_values, purpose } = self;
        let items = items.into_iter().map(|item| Box::new(item).into_bytes()).collect();
        EncodedRequest { items, idempotency_key, never_waits, returns_values, omits_values, purpose }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedRequest { items, idempotency_key, never_waits, returns_values, omits_values, purpose } =
            EncodedRequest::from_bytes(bytes)?;
        // One more than the limit is enough to refuse it, and a decoded item is large.
        let items = items.into_iter().take(stormglass_model::limits::MAX_TRANSACTION_ITEMS + 1);
        let items = items.map(|item| Some(*Box::<RegisterRequest>::from_bytes(item)?)).collect::<Option<_>>()?;
        Some(Self { items, idempotency_key, never_waits, returns_values, omits_values, purpose })
    }
}

/// How far a transaction has come, by its coordinator's knowledge or by its record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum Phase {
    /// The coordinator does not know it, or it has no record. Without a record, an intent that is still there has been aborted.
    Unknown = 0,
    Pending = 1,
    /// The coordinator has begun to change the record, and can no longer give up.
    Committing = 2,
    Committed = 3,
    Aborted = 4,
}

/// A key of any keyspace.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Message)]
pub struct KeyOf {
    #[prost(uint32, tag = "1")]
    pub keyspace: u32,
    #[prost(bytes = "bytes", tag = "2")]
    pub key: Bytes,
}

/// It is stored under an idempotency key.
#[derive(Clone, PartialEq, Message)]
pub struct TransactReply {
    #[prost(bool, tag = "1")]
    pub is_committed: bool,
    /// `None` unless it was committed with a record.
    #[prost(message, optional, tag = "2")]
    pub id: Option<TransactionId>,
    #[prost(bool, tag = "3")]
    pub is_replay: bool,
    #[prost(message, repeated, tag = "4")]
    pub items: Vec<ItemReply>,
}

/// The state of an item's key after the transaction.
#[derive(Clone, PartialEq, Message)]
pub struct ItemReply {
    /// Set if the key was generated.
    #[prost(bytes = "bytes", optional, tag = "1")]
    pub key: Option<Bytes>,
    #[prost(message, optional, tag = "2")]
    pub version: Option<Version>,
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub value: Option<Bytes>,
    /// The value that a write has replaced.
    #[prost(bytes = "bytes", optional, tag = "4")]
    pub old: Option<Bytes>,
    /// 0 for never.
    #[prost(uint64, tag = "5")]
    pub expires_micros: u64,
    #[prost(string, repeated, tag = "6")]
    pub warnings: Vec<String>,
    /// Why this item cancels the transaction.
    #[prost(message, optional, boxed, tag = "7")]
    pub reason: Option<Box<Return>>,
    /// Whether the reason is that a patch or an increment does not apply.
    #[prost(bool, tag = "8")]
    is_inapplicable: bool,
    #[prost(uint64, tag = "9")]
    revision: u64,
    /// Whether `value` says nothing: it was not asked for, or does not fit in the reply.
    #[prost(bool, tag = "10")]
    pub is_value_omitted: bool,
}

impl ItemReply {
    pub fn of(GetReply { value, version, revision, expires, .. }: GetReply) -> Self {
        let expires_micros = expires.map_or(0, NonZeroU64::get);
        Self { value, version: version.map(Into::into), revision, expires_micros, ..Self::default() }
    }

    /// For a key whose state was not read, or may not be shown.
    pub fn unread() -> Self {
        Self { is_value_omitted: true, ..Self::default() }
    }

    pub fn without_value(self) -> Self {
        Self { value: None, is_value_omitted: true, ..self }
    }

    pub fn failed(self, reason: Error) -> Self {
        let reason = reason.with_outcome(stormglass_model::outcome::Outcome::NotApplied);
        Self { reason: Some(Box::new(Return::new(Err(reason), None))), ..self }
    }

    pub fn differing(self) -> Self {
        self.failed(Error::invalid(ErrorCode::ConditionFailed, "the condition does not hold"))
    }

    pub fn inapplicable(self, error: &DocumentError) -> Self {
        let code = match error {
            DocumentError::Malformed(_) => ErrorCode::InvalidDocument,
            DocumentError::Conflict(_) => ErrorCode::ConditionFailed,
            DocumentError::TooLarge(_) => ErrorCode::ValueTooLarge,
        };
        Self { is_inapplicable: true, ..self.failed(Error::invalid(code, error)) }
    }

    pub fn reason(&self) -> Option<Error> {
        self.reason.clone()?.into_result().err()
    }

    pub fn stamp(&self) -> Option<Stamp> {
        self.version?.try_into().ok()
    }

    pub fn bytes(&self) -> usize {
        self.value.iter().chain(&self.old).map(Bytes::len).sum()
    }

    /// The reply that the write would have had without a transaction.
    pub fn into_single(self) -> Result<RegisterReply, Error> {
        let version = self.stamp();
        let Some(reason) = self.reason() else {
            let written = WriteReply { version: version.ok_or_else(malformed)?, warnings: self.warnings };
            return Ok(RegisterReply::Applied(written, self.value));
        };
        match (reason.code, self.is_inapplicable) {
            (ErrorCode::ConditionFailed, false) => {
                let Self { value, revision, expires_micros, .. } = self;
                let expires = NonZeroU64::new(expires_micros);
                Ok(RegisterReply::Current(GetReply { value, version, siblings: None, revision, expires }))
            }
            (_, false) => Err(reason),
            (ErrorCode::ConditionFailed, _) => Ok(RegisterReply::Inapplicable(DocumentError::Conflict(reason.message))),
            (ErrorCode::ValueTooLarge, _) => Ok(RegisterReply::Inapplicable(DocumentError::TooLarge(reason.message))),
            _ => Ok(RegisterReply::Inapplicable(DocumentError::Malformed(reason.message))),
        }
    }
}

/// A proposer's reply to an item. The key has the intent, unless `before` has a reason or it is lost.
#[derive(Clone, PartialEq, Message)]
pub struct Staged {
    #[prost(message, required, tag = "1")]
    pub before: ItemReply,
    /// Set if the intent writes.
    #[prost(message, optional, tag = "2")]
    pub after: Option<ItemReply>,
    /// The claims that the key needs after a commit.
    #[prost(message, repeated, tag = "3")]
    pub claims: Vec<KeyOf>,
    /// Those among them that it does not have yet.
    #[prost(message, repeated, tag = "4")]
    pub new_claims: Vec<KeyOf>,
    /// Whether the transaction had the key, and was aborted.
    #[prost(bool, tag = "5")]
    pub is_lost: bool,
    /// Whether the key has an intent although `before` has a reason.
    #[prost(bool, tag = "6")]
    pub is_failure_held: bool,
    /// Whether a commit makes a change for the key's feed.
    #[prost(bool, tag = "7")]
    pub is_change: bool,
    /// Whether it had to wait for another transaction. It only explains a timeout, so older nodes may omit it.
    #[prost(bool, tag = "8")]
    pub has_waited: bool,
}

/// Asks a transaction's coordinator for its phase, and waits briefly for a decision. Only nodes send it.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct AwaitTransaction {
    #[prost(message, required, tag = "1")]
    pub id: TransactionId,
    /// Whether to abort it, if it has not begun to commit.
    #[prost(bool, tag = "2")]
    pub wounds: bool,
    /// Whether to wait while it is pending, and not only while it commits.
    #[prost(bool, tag = "3")]
    pub waits: bool,
}

/// For each keyspace id, how many keys a transaction changes there.
pub type ChangeCounts = BTreeMap<u32, u32>;

#[derive(Clone, PartialEq, Message)]
pub struct PhaseReply {
    #[prost(enumeration = "Phase", tag = "1")]
    pub phase: i32,
    /// Known once it commits, from cluster version 5 on.
    #[prost(btree_map = "uint32, uint32", tag = "2")]
    pub changes: ChangeCounts,
}

impl From<Phase> for PhaseReply {
    fn from(phase: Phase) -> Self {
        Self { phase: phase.into(), changes: ChangeCounts::new() }
    }
}

impl PhaseReply {
    /// What becomes of a decided transaction's intents in a keyspace.
    pub fn resolution(&self, transaction: TransactionId, keyspace: u32) -> Resolution {
        let changes = self.changes.get(&keyspace).copied().unwrap_or(0);
        Resolution { transaction, is_committed: self.phase() == Phase::Committed, changes }
    }
}

impl AwaitTransaction {
    /// How long the coordinator waits.
    pub const WAIT: Duration = Duration::from_millis(50);
}
