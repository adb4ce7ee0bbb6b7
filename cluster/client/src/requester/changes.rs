//! Conditional writes (compare-and-set) in linearizable keyspaces (`--conflict linearizable`).
//!
//! ```text
//!   put_if k "b", Version(7@n1) ─▶ Made(9@n2)                    nothing was written since 7@n1
//!                               ─▶ Differs("c", 8@n3)            not applied: the current value and version
//!                               ─▶ unknown                       may have been applied: read the key
//! ```

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::limits;
use stormglass_model::outcome::{Error, ErrorCode, Level, Reported};
use stormglass_model::versioning::Stamp;
use stormglass_protocol::api::{
    ChangeReply, Condition, GetReply, RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest, WriteOptions,
};
use stormglass_protocol::wire::ClientChange;
use stormglass_world::any::BoxFuture;

use super::{Pool, Requester, Versioned, malformed};

/// The result of a conditional write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changed {
    /// The write was applied with this version.
    Made(Stamp),
    /// The condition failed and nothing was written. Holds the key's current value and version.
    Differs(Versioned),
}

impl Requester {
    /// Conditionally writes `value`, or deletes the key if it is `None`.
    #[inline(never)]
    pub fn put_or_delete_if(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        condition: Option<Condition>,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Changed>> {
        Box::pin(self.change((key, value), condition, level, timeout))
    }

    /// Whether a put or a delete must be sent as a linearizable command. Only a proposal sees the current expiry.
    pub(super) fn needs_proposal(&self, keeps_expiry: bool) -> bool {
        keeps_expiry
            || self.idempotency_key.is_some()
            || self.pool.as_ref().is_some_and(|pool| pool.numbers_writes(&self.keyspace))
    }

    /// `None` if only the pool wanted a proposal, and was wrong about the keyspace.
    pub(super) async fn write_by_proposal(
        &mut self,
        (key, value): (Bytes, Option<Bytes>),
        context: &Bytes,
        level: Option<Level>,
        timeout: Duration,
    ) -> Option<Reported<Stamp>> {
        let is_required = (self.options.keeps_expiry && value.is_some()) || self.idempotency_key.is_some();
        if !context.is_empty() {
            let error =
                Error::invalid_request("a causal context cannot be combined with a kept TTL or an idempotency key");
            return is_required.then(|| Reported::new(Err(error), None));
        }
        let changed = self.change((key, value), None, level, timeout).await;
        if !is_required
            && changed
                .result
                .as_ref()
                .is_err_and(|error| error.code == ErrorCode::UnsupportedOperation && !error.is_unknown())
        {
            self.pool.iter().for_each(Pool::forget_routes);
            return None;
        }
        Some(changed.and_then(|changed| match changed {
            Changed::Made(version) => Ok(version),
            Changed::Differs(_) => Err(malformed()),
        }))
    }

    /// Sends a conditional write.
    pub(super) async fn change(
        &mut self,
        (key, value): (Bytes, Option<Bytes>),
        condition: Option<Condition>,
        level: Option<Level>,
        timeout: Duration,
    ) -> Reported<Changed> {
        let checked = limits::check_key(&key).and_then(|()| value.as_deref().map_or(Ok(()), limits::check_value));
        if let Err(error) = checked {
            return Reported::new(Err(error.into()), None);
        }
        let replied = if self.options != WriteOptions::default() || self.needs_proposal(false) {
            let command =
                RegisterCommand { condition, ..RegisterCommand::new(key.clone(), RegisterOperation::Write(value)) };
            self.register(command, level, timeout).await.and_then(ChangeReply::of)
        } else {
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let condition = condition.map(|condition| condition.to_wire());
            let change =
                ClientChange { key: key.clone(), value, level, timeout_micros, keyspace, condition, shape: None };
            self.execute(Box::new(change), timeout).await
        };
        replied.map(|reply| match reply {
            ChangeReply::Applied(written) => Changed::Made(self.note_write(&key, written)),
            ChangeReply::Differs(GetReply { value, version, .. }) => {
                self.note(&key, version);
                Changed::Differs(Versioned { value, version })
            }
        })
    }

    /// Sends a command with this client's schema version, expiry and idempotency key.
    pub(super) async fn register(
        &mut self,
        command: RegisterCommand,
        level: Option<Level>,
        timeout: Duration,
    ) -> Reported<RegisterReply> {
        let (level, _, keyspace) = self.common(level, timeout);
        let command =
            RegisterCommand { options: self.options, idempotency_key: self.idempotency_key.take(), ..command };
        let request = RegisterRequest { keyspace, level, command };
        self.execute(Box::new(request), timeout).await
    }
}
