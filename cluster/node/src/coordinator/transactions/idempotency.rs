//! Idempotency keys. Each is a register that holds the digest of its request and the reply, until its TTL ends.
//!
//! A transaction writes it together with its items, on condition that it is absent. A cancellation is stored on the same condition.

use std::time::Duration;

use bytes::Bytes;
use engine::world::{WallTime, probe};
use prost::Message;
use xxhash_rust::xxh3::xxh3_128;

use crate::api::{RegisterCommand, RegisterOperation, RegisterReply, TransactReply};
use crate::coordinator::caspaxos::{Store, unexpected};
use crate::internal_keys;
use crate::limits::{MAX_IDEMPOTENCY_KEY_BYTES, MAX_TIMEOUT_MICROS};
use crate::outcome::{Error, ErrorCode};
use crate::register::Requirement;
use crate::versioning::Expiry;

/// How long a reply is kept after it was sent.
const KEPT: Duration = Duration::from_secs(600);

/// The idempotency key of one request.
#[derive(Debug, Clone)]
pub(crate) struct Idempotency {
    pub(super) key: Bytes,
    digest: [u8; 16],
    pub(super) keeps_cancellation: bool,
}

#[derive(Clone, PartialEq, Message)]
struct Remembered {
    #[prost(bytes = "bytes", tag = "1")]
    digest: Bytes,
    #[prost(message, required, tag = "2")]
    reply: TransactReply,
}

impl Idempotency {
    /// `request` must be the same for every repeat.
    pub(crate) fn new(principal: &str, key: &[u8], request: &[u8]) -> Result<Self, Error> {
        if !(1..=MAX_IDEMPOTENCY_KEY_BYTES).contains(&key.len()) {
            let reason = format!("invalid idempotency key: expected 1 to {MAX_IDEMPOTENCY_KEY_BYTES} bytes");
            return Err(Error::invalid_request(reason));
        }
        Ok(Self {
            key: internal_keys::idempotency(principal, key),
            digest: xxh3_128(request).to_be_bytes(),
            keeps_cancellation: true,
        })
    }

    /// For a request whose items may differ in a repeat. The first byte keeps it from matching an encoded request.
    pub(crate) fn for_purpose(principal: &str, key: &[u8], purpose: &[u8]) -> Result<Self, Error> {
        Ok(Self { keeps_cancellation: false, ..Self::new(principal, key, &[&[0], purpose].concat())? })
    }

    /// The key for one item of a batch. No client can choose it, because it is too long.
    pub(crate) fn of_item(&self, position: usize) -> Self {
        let name = [&self.key[..], &[0; MAX_IDEMPOTENCY_KEY_BYTES], &(position as u32).to_be_bytes()].concat();
        Self { key: internal_keys::idempotency("", &name), ..*self }
    }

    pub(super) async fn look_up(&self, records: &Store<'_>) -> Result<Option<TransactReply>, Error> {
        records.get(self.key.clone()).await?.value.map(|stored| self.replay(stored)).transpose()
    }

    /// The reply to a request whose key has this value.
    pub(super) fn replay(&self, stored: Bytes) -> Result<TransactReply, Error> {
        let Remembered { digest, reply } = Remembered::decode(stored).map_err(|_| super::not_applied(unexpected()))?;
        if digest[..] != self.digest {
            let reason = "the idempotency key was used for a different request in the last ten minutes; use a new key";
            return Err(Error::invalid(ErrorCode::IdempotencyKeyReused, reason));
        }
        probe("transaction: a repeat gets the first reply");
        Ok(TransactReply { is_replay: true, ..reply })
    }

    /// The write that stores a reply.
    pub(super) fn remember(&self, records: &Store<'_>, reply: &TransactReply) -> RegisterCommand {
        let value = Remembered { digest: self.digest.to_vec().into(), reply: reply.clone() }.encode_to_vec();
        let mut command = RegisterCommand::new(self.key.clone(), RegisterOperation::Write(Some(value.into())));
        let micros = records.target.coordinator.time_of_most().micros + KEPT.as_micros() as u64 + MAX_TIMEOUT_MICROS;
        command.options.expiry = Some(Expiry::At(WallTime { micros }));
        RegisterCommand { requirements: vec![Requirement::Absent], ..command }
    }

    /// Stores a reply for which nothing else is written. Returns it, or the one that another request has stored first.
    pub(crate) async fn keep(
        &self,
        records: &Store<'_>,
        reply: TransactReply,
        never_waits: bool,
    ) -> Result<TransactReply, Error> {
        // A repeat may well succeed.
        if reply.items.iter().filter_map(|item| item.reason()).any(|reason| reason.code == ErrorCode::Conflict) {
            return Ok(reply);
        }
        match records.run(RegisterCommand { never_waits, ..self.remember(records, &reply) }).await? {
            RegisterReply::Applied(..) => Ok(reply),
            RegisterReply::Current(current) => self.replay(current.value.unwrap_or_default()),
            _ => Err(unexpected()),
        }
    }
}
