//! Conditional writes (compare-and-set) in linearizable keyspaces (`--conflict linearizable`).
//!
//! ```text
//!   put_if k "b", Version(7@n1) ─▶ Made(9@n2)                    nothing was written since 7@n1
//!                               ─▶ Differs("c", 8@n3)            not applied: the current value and version
//!                               ─▶ unknown                       may have been applied: read the key
//! ```

use std::time::Duration;

use bytes::Bytes;

use super::{Client, Pool, Versioned, malformed};
use crate::api::{
    ChangeReply, GetReply, RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest, WriteOptions,
};
use crate::coordinator::{Completed, Level};
use crate::limits;
use crate::outcome::{Error, ErrorCode};
pub use crate::register::Condition;
use crate::versioning::Stamp;
use crate::wire::ClientChange;
use crate::world::ClusterWorld;

/// The result of a conditional write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changed {
    /// The write was applied with this version.
    Made(Stamp),
    /// The condition failed and nothing was written. Holds the key's current value and version.
    Differs(Versioned),
}

impl<W: ClusterWorld> Client<W> {
    /// Writes a value if the condition holds, or unconditionally if there is none. The consistency level is at least quorum.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::{Changed, Condition};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// match client.put_if("leader".into(), "ada".into(), Condition::Absent, None, timeout).await.result? {
    ///     Changed::Made(version) => println!("elected at {version}"),
    ///     Changed::Differs(current) => println!("{:?} leads", current.value),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn put_if(
        &mut self,
        key: Bytes,
        value: Bytes,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.put_or_delete_if(key, Some(value), condition, level, timeout).await
    }

    /// Deletes a key if the condition holds.
    pub async fn delete_if(
        &mut self,
        key: Bytes,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.put_or_delete_if(key, None, condition, level, timeout).await
    }

    /// Conditionally writes `value`, or deletes the key if it is `None`.
    pub async fn put_or_delete_if(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.change((key, value), condition.into(), None, level.into(), timeout).await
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
    ) -> Option<Completed<Stamp>> {
        let is_required = (self.options.keeps_expiry && value.is_some()) || self.idempotency_key.is_some();
        if !context.is_empty() {
            let error =
                Error::invalid_request("a causal context cannot be combined with a kept TTL or an idempotency key");
            return is_required.then(|| Completed { result: Err(error.into()), report: None });
        }
        let changed = self.change((key, value), None, None, level, timeout).await;
        if !is_required
            && changed.result.as_ref().is_err_and(|it| it.code() == ErrorCode::UnsupportedOperation && !it.unknown)
        {
            self.pool.iter().for_each(Pool::forget_routes);
            return None;
        }
        Some(changed.and_then(|changed| match changed {
            Changed::Made(version) => Ok(version),
            Changed::Differs(_) => Err(malformed().into()),
        }))
    }

    /// Sends a conditional write. For a patched document, `revision` is the one in which it was read.
    pub(super) async fn change(
        &mut self,
        (key, value): (Bytes, Option<Bytes>),
        condition: Option<Condition>,
        revision: Option<u64>,
        level: Option<Level>,
        timeout: Duration,
    ) -> Completed<Changed> {
        let checked = limits::check_key(&key).and_then(|()| value.as_deref().map_or(Ok(()), limits::check_value));
        if let Err(error) = checked {
            return Completed { result: Err(error.into()), report: None };
        }
        let replied = if self.options != WriteOptions::default() || (revision.is_none() && self.needs_proposal(false)) {
            let command =
                RegisterCommand { condition, ..RegisterCommand::new(key.clone(), RegisterOperation::Write(value)) };
            self.register(command, level, timeout).await.and_then(|reply| Ok(ChangeReply::of(reply)?))
        } else {
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let condition = condition.map(|condition| condition.to_wire());
            let shape = revision;
            let change = ClientChange { key: key.clone(), value, level, timeout_micros, keyspace, condition, shape };
            self.call(Box::new(change), timeout).await
        };
        replied.map(|reply| match reply {
            ChangeReply::Applied(written) => Changed::Made(self.note_write(&key, written)),
            ChangeReply::Differs(GetReply { value, version, revision, .. }) => {
                self.note(&key, version);
                self.revision = revision;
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
    ) -> Completed<RegisterReply> {
        let (level, _, keyspace) = self.common(level, timeout);
        let command =
            RegisterCommand { options: self.options, idempotency_key: self.idempotency_key.take(), ..command };
        let request = RegisterRequest { keyspace, level, command };
        self.call(Box::new(request), timeout).await
    }
}
