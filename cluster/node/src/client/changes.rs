//! Conditional writes (compare-and-set) in linearizable keyspaces (`--conflict linearizable`).
//!
//! ```text
//!   put_if k "b", Version(7@n1) ─▶ Made(9@n2)                    nothing was written since 7@n1
//!                               ─▶ Differs("c", 8@n3)            not applied: the current value and version
//!                               ─▶ unknown                       may have been applied: read the key
//! ```

use std::time::Duration;

use bytes::Bytes;

use super::{Client, Versioned, malformed};
use crate::api::{
    ChangeReply, GetReply, RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest, WriteOptions,
};
use crate::coordinator::{Completed, Level};
use crate::limits;
use crate::outcome::Error;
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

    /// Only a proposal sees the current expiry.
    pub(super) async fn put_keeping_expiry(
        &mut self,
        (key, value): (Bytes, Bytes),
        context: &Bytes,
        level: Option<Level>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        if !context.is_empty() {
            let error = Error::invalid_request("a causal context cannot be combined with a kept TTL");
            return Completed { result: Err(error.into()), report: None };
        }
        self.change((key, Some(value)), None, None, level, timeout).await.and_then(|changed| match changed {
            Changed::Made(version) => Ok(version),
            Changed::Differs(_) => Err(malformed().into()),
        })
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
        let replied = if self.options != WriteOptions::default() {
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

    /// Sends a command with this client's schema version and expiry.
    pub(super) async fn register(
        &mut self,
        command: RegisterCommand,
        level: Option<Level>,
        timeout: Duration,
    ) -> Completed<RegisterReply> {
        let (level, _, keyspace) = self.common(level, timeout);
        let request =
            RegisterRequest { keyspace, level, command: RegisterCommand { options: self.options, ..command } };
        self.call(Box::new(request), timeout).await
    }
}
