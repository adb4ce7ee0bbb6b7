//! Atomic read-modify-write operations in linearizable keyspaces (`--conflict linearizable`): patches and increments.
//!
//! The node applies them to the current value, so concurrent ones do not conflict. Against a node of an older build, a patch falls back
//! to a compare-and-set loop. An attempt with an unknown outcome is never retried, since it may already have been applied.

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use super::{Changed, Client, Condition, Versioned};
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, WriteOptions};
use crate::coordinator::{Completed, ConsistencyReport, Failure, FailureKind, Level};
use crate::documents::{Decimal, DocumentError, Modification, Patch};
use crate::outcome::ErrorCode;
use crate::versioning::Stamp;
use crate::world::ClusterWorld;

/// The result of a patch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Patched {
    /// It was applied.
    Made {
        /// The document's new version.
        version: Stamp,
        /// The document as it is now.
        document: Bytes,
        /// The number of retries caused by concurrent writes. Only nodes of older builds cause any.
        begun_again: u32,
    },
    /// The document does not have the expected version, so nothing was written. Holds its current value and version.
    Differs(Versioned),
    /// The patch cannot be applied to the document. Nothing was written.
    Refused(DocumentError),
}

impl<W: ClusterWorld> Client<W> {
    /// States the schema version in which this client's later puts, patches and increments are written, or stops doing so. During a
    /// migration the node converts them; a version that the keyspace does not accept is refused.
    pub fn set_schema_version(&mut self, version: Option<u32>) {
        self.options.schema_version = version;
    }

    /// Applies a patch atomically. If `version` is given, the document must have that version.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::Patched;
    /// use cluster::documents::Patch;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let patch = Patch::Merge(r#"{"city": "Oslo"}"#.into());
    /// if let Patched::Made { document, .. } = client.patch("ada".into(), &patch, None, None, timeout).await.result? {
    ///     println!("{document:?}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn patch(
        &mut self,
        key: Bytes,
        patch: &Patch,
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        let level = level.into();
        let is_plain = self.options == WriteOptions::default() && self.idempotency_key.is_none();
        let patched = self.modify(key.clone(), Modification::Patch(patch.clone()), version, level, timeout).await;
        let is_unknown_request = patched.result.as_ref().is_err_and(|it| it.code() == ErrorCode::InvalidRequest);
        if is_unknown_request && is_plain {
            return Box::pin(self.patch_here(key, patch, version, level, timeout)).await;
        }
        patched
    }

    /// Atomically adds `by` to the number at `path` in a JSON value, or to the whole value if `path` is empty. A missing key or member
    /// counts as 0. If `version` is given, the key must have that version.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// client.increment("ada".into(), ("visits", 1), None, None, timeout).await.result?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn increment(
        &mut self,
        key: Bytes,
        (path, by): (&str, i64),
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        self.add(key, (path, by.into()), version, level, timeout).await
    }

    /// Like [`Client::increment`], with exact decimal arithmetic. An amount that is not a 64-bit integer needs cluster version 4.
    pub async fn add(
        &mut self,
        key: Bytes,
        (path, by): (&str, Decimal),
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        self.modify(key, Modification::Increment { path: path.to_string(), by }, version, level.into(), timeout).await
    }

    async fn modify(
        &mut self,
        key: Bytes,
        modification: Modification,
        version: Option<Stamp>,
        level: Option<Level>,
        timeout: Duration,
    ) -> Completed<Patched> {
        if let Err(error) = modification.check() {
            return Completed { result: Ok(Patched::Refused(error)), report: None };
        }
        let command = RegisterCommand::new(key.clone(), RegisterOperation::Modify(modification));
        let command = RegisterCommand { condition: version.map(Condition::Version), ..command };
        self.register(command, level, timeout).await.and_then(|reply| match reply {
            RegisterReply::Applied(written, document) => {
                let version = self.note_write(&key, written);
                Ok(Patched::Made { version, document: document.unwrap_or_default(), begun_again: 0 })
            }
            RegisterReply::Current(GetReply { value, version, .. }) => {
                Ok(Patched::Differs(Versioned { value, version }))
            }
            RegisterReply::Inapplicable(error) => Ok(Patched::Refused(error)),
            _ => Err(super::malformed().into()),
        })
    }

    /// Reads, patches and conditionally writes, and starts again after a concurrent write or a change of schema version.
    async fn patch_here(
        &mut self,
        key: Bytes,
        patch: &Patch,
        version: Option<Stamp>,
        level: Option<Level>,
        timeout: Duration,
    ) -> Completed<Patched> {
        let started = self.world.clock().now();
        let Completed { result, mut report } = self.get(key.clone(), level, timeout).await;
        let mut there = match result {
            Ok(there) => there,
            // Nothing has been written yet.
            Err(failure) => return Completed { result: Err(Failure { unknown: false, ..failure }), report },
        };
        for begun_again in 0.. {
            if version.is_some() && version != there.version {
                return Completed { result: Ok(Patched::Differs(there)), report };
            }
            let document = match patch.apply(there.value.as_deref()) {
                Ok(document) => document,
                Err(error) => return Completed { result: Ok(Patched::Refused(error)), report },
            };
            let left = timeout.saturating_sub(self.world.clock().now().saturating_since(started));
            if left.is_zero() {
                return Completed { result: Err(overtaken(begun_again)), report };
            }
            let condition = match (&there.value, there.version) {
                (Some(_), Some(version)) => Condition::Version(version),
                _ => Condition::Absent,
            };
            let (written, revision) = ((key.clone(), Some(document.clone())), Some(self.revision));
            let changed = self.change(written, Some(condition), revision, level, left).await;
            match changed.result {
                Ok(Changed::Made(version)) => {
                    let made = Patched::Made { version, document, begun_again };
                    return Completed { result: Ok(made), report: changed.report };
                }
                Ok(Changed::Differs(now)) => (there, report) = (now, changed.report),
                Err(failure) => return Completed { result: Err(failure), report: changed.report },
            }
        }
        Completed { result: Err(overtaken(u32::MAX)), report: None::<ConsistencyReport> }
    }
}

fn overtaken(times: u32) -> Failure {
    let reason = format!("the update conflicted with other clients {times} times; try again, or increase the timeout");
    Failure::not_applied(FailureKind::Timeout, reason)
}
