//! A transaction and its reply, what a key's proposer says about one item, and the question that other nodes ask its coordinator.
//! An item is a request for one key, so whatever a single write can do, an item can.

use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use engine::world::probe;
use prost::Message;

use super::{Call, GetReply, Handler, Payload, RegisterReply, RegisterRequest, WriteReply, malformed};
use crate::context::{NodeContext, Outcome};
use crate::documents::DocumentError;
use crate::message::Return;
use crate::outcome::{Error, ErrorCode};
use crate::transaction::{KeyOf, Phase};
use crate::versioning::{Stamp, TransactionId};
use crate::wire::Version;
use crate::world::ClusterWorld;

#[derive(Debug, Clone, Default)]
pub(crate) struct TransactRequest {
    pub(crate) items: Vec<RegisterRequest>,
    pub(crate) idempotency_key: Option<Bytes>,
    pub(crate) never_waits: bool,
    pub(crate) returns_values: bool,
    /// What a repeat must match, instead of the items.
    pub(crate) purpose: Option<Bytes>,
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
}

impl TransactRequest {
    pub(crate) fn is_write(&self) -> bool {
        self.items.iter().any(|item| item.command.is_write())
    }
}

impl Payload for TransactRequest {
    fn into_bytes(self) -> Bytes {
        let Self { items, idempotency_key, never_waits, returns_values, purpose } = self;
        let items = items.into_iter().map(|item| Box::new(item).into_bytes()).collect();
        EncodedRequest { items, idempotency_key, never_waits, returns_values, purpose }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedRequest { items, idempotency_key, never_waits, returns_values, purpose } =
            EncodedRequest::from_bytes(bytes)?;
        // One more than the limit is enough to refuse it, and a decoded item is large.
        let items = items.into_iter().take(crate::limits::MAX_TRANSACTION_ITEMS + 1);
        let items = items.map(|item| Some(*Box::<RegisterRequest>::from_bytes(item)?)).collect::<Option<_>>()?;
        Some(Self { items, idempotency_key, never_waits, returns_values, purpose })
    }
}

/// It is stored under an idempotency key.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct TransactReply {
    #[prost(bool, tag = "1")]
    pub(crate) is_committed: bool,
    /// `None` unless it was committed with a record.
    #[prost(message, optional, tag = "2")]
    pub(crate) id: Option<TransactionId>,
    #[prost(bool, tag = "3")]
    pub(crate) is_replay: bool,
    #[prost(message, repeated, tag = "4")]
    pub(crate) items: Vec<ItemReply>,
}

/// The state of an item's key after the transaction.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct ItemReply {
    /// Set if the key was generated.
    #[prost(bytes = "bytes", optional, tag = "1")]
    pub(crate) key: Option<Bytes>,
    #[prost(message, optional, tag = "2")]
    pub(crate) version: Option<Version>,
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub(crate) value: Option<Bytes>,
    /// The value that a write has replaced.
    #[prost(bytes = "bytes", optional, tag = "4")]
    pub(crate) old: Option<Bytes>,
    /// 0 for never.
    #[prost(uint64, tag = "5")]
    pub(crate) expires_micros: u64,
    #[prost(string, repeated, tag = "6")]
    pub(crate) warnings: Vec<String>,
    /// Why this item cancels the transaction.
    #[prost(message, optional, boxed, tag = "7")]
    pub(crate) reason: Option<Box<Return>>,
    /// Whether the reason is that a patch or an increment does not apply.
    #[prost(bool, tag = "8")]
    is_inapplicable: bool,
    #[prost(uint64, tag = "9")]
    revision: u64,
    /// Whether `value` says nothing: it was not asked for, or does not fit in the reply.
    #[prost(bool, tag = "10")]
    pub(crate) is_value_omitted: bool,
}

impl ItemReply {
    pub(crate) fn of(GetReply { value, version, revision, expires, .. }: GetReply) -> Self {
        let expires_micros = expires.map_or(0, NonZeroU64::get);
        Self { value, version: version.map(Into::into), revision, expires_micros, ..Self::default() }
    }

    /// For a key whose state was not read, or may not be shown.
    pub(crate) fn unread() -> Self {
        Self { is_value_omitted: true, ..Self::default() }
    }

    pub(crate) fn without_value(self) -> Self {
        Self { value: None, is_value_omitted: true, ..self }
    }

    pub(crate) fn failed(self, reason: Error) -> Self {
        let reason = Error { outcome: crate::outcome::Outcome::NotApplied, ..reason };
        Self { reason: Some(Box::new(Return::new(Err(reason), None))), ..self }
    }

    pub(crate) fn differing(self) -> Self {
        self.failed(Error::invalid(ErrorCode::ConditionFailed, "the condition does not hold"))
    }

    pub(crate) fn inapplicable(self, error: &DocumentError) -> Self {
        let code = match error {
            DocumentError::Malformed(_) => ErrorCode::InvalidDocument,
            DocumentError::Conflict(_) => ErrorCode::ConditionFailed,
            DocumentError::TooLarge(_) => ErrorCode::ValueTooLarge,
        };
        Self { is_inapplicable: true, ..self.failed(Error::invalid(code, error)) }
    }

    pub(crate) fn reason(&self) -> Option<Error> {
        self.reason.clone()?.into_result().err()
    }

    pub(crate) fn stamp(&self) -> Option<Stamp> {
        self.version?.try_into().ok()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.value.iter().chain(&self.old).map(Bytes::len).sum()
    }

    /// The reply that the write would have had without a transaction.
    pub(crate) fn into_single(self) -> Result<RegisterReply, Error> {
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
pub(crate) struct Staged {
    #[prost(message, required, tag = "1")]
    pub(crate) before: ItemReply,
    /// Set if the intent writes.
    #[prost(message, optional, tag = "2")]
    pub(crate) after: Option<ItemReply>,
    /// The claims that the key needs after a commit.
    #[prost(message, repeated, tag = "3")]
    pub(crate) claims: Vec<KeyOf>,
    /// Those among them that it does not have yet.
    #[prost(message, repeated, tag = "4")]
    pub(crate) new_claims: Vec<KeyOf>,
    /// Whether the transaction had the key, and was aborted.
    #[prost(bool, tag = "5")]
    pub(crate) is_lost: bool,
}

/// Asks a transaction's coordinator for its phase, and waits briefly for a decision. Only nodes send it.
#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct AwaitTransaction {
    #[prost(message, required, tag = "1")]
    pub(crate) id: TransactionId,
    /// Whether to abort it, if it has not begun to commit.
    #[prost(bool, tag = "2")]
    pub(crate) wounds: bool,
    /// Whether to wait while it is pending, and not only while it commits.
    #[prost(bool, tag = "3")]
    pub(crate) waits: bool,
}

#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct PhaseReply {
    #[prost(enumeration = "Phase", tag = "1")]
    phase: i32,
}

impl AwaitTransaction {
    /// How long the coordinator waits.
    pub(crate) const WAIT: Duration = Duration::from_millis(50);
}

impl<W: ClusterWorld> NodeContext<W> {
    /// Answers for a transaction of this node.
    pub(crate) async fn await_transaction(&self, AwaitTransaction { id, wounds, waits }: AwaitTransaction) -> Phase {
        if wounds && self.transactions.wound(id) {
            probe("transaction: an older request aborts a younger one");
        }
        let undecided: &[Phase] = if waits { &[Phase::Pending, Phase::Committing] } else { &[Phase::Committing] };
        tokio::select! {
            biased;
            phase = self.transactions.leaves(id, undecided) => phase,
            () = self.sleep(AwaitTransaction::WAIT) => self.transactions.phase(id),
        }
    }
}

impl<W: ClusterWorld> Handler<AwaitTransaction, W> for NodeContext<W> {
    async fn handle(&self, call: Call, request: AwaitTransaction) -> Result<Outcome<PhaseReply, W>, Error> {
        if !call.is_forwarded {
            return Err(Error::invalid_request("only a node may send this request"));
        }
        Ok(Outcome::of(Ok(PhaseReply { phase: self.await_transaction(request).await.into() })))
    }
}
