//! Atomic read-modify-write operations in linearizable keyspaces (`--conflict linearizable`): patches and increments.
//!
//! The node applies them to the current value, so concurrent ones do not conflict. Against a node of an older build, a patch falls back
//! to a compare-and-set loop. An attempt with an unknown outcome is never retried, since it may already have been applied.

use std::time::Duration;

use bytes::Bytes;
use stormglass_api::{Condition, GetReply, RegisterCommand, RegisterOperation, RegisterReply, Returned, WriteOptions};
use stormglass_model::documents::{Decimal, DocumentError, Modification, Patch};
use stormglass_model::versioning::Stamp;
use stormglass_protocol::outcome::{Error, ErrorCode, Level, Outcome, Reported};
use stormglass_world::any::BoxFuture;
use stormglass_world::{Clock, World};

use super::{Changed, Requester, Versioned};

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

impl Requester {
    /// States the schema version in which this client's later puts, patches and increments are written, or stops doing so. During a
    /// migration the node converts them; a version that the keyspace does not accept is refused.
    pub fn set_schema_version(&mut self, version: Option<u32>) {
        self.options.schema_version = version;
    }

    /// Applies a patch atomically. If `version` is given, the document must have that version.
    #[inline(never)]
    pub fn patch<'a>(
        &'a mut self,
        key: Bytes,
        patch: &'a Patch,
        version: Option<Stamp>,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Reported<Patched>> {
        Box::pin(async move {
            let is_plain = self.options == WriteOptions::default() && self.idempotency_key.is_none();
            let patched = self.modify(key.clone(), Modification::Patch(patch.clone()), version, level, timeout).await;
            let is_unknown_request =
                patched.result.as_ref().is_err_and(|error| error.code == ErrorCode::InvalidRequest);
            if is_unknown_request && is_plain {
                return Box::pin(self.patch_here(key, patch, version, level, timeout)).await;
            }
            patched
        })
    }

    /// Adds to the number at `path`, with exact decimal arithmetic. An amount that is not a 64-bit integer needs cluster version 4.
    #[inline(never)]
    pub fn add<'a>(
        &'a mut self,
        key: Bytes,
        (path, by): (&'a str, Decimal),
        version: Option<Stamp>,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Reported<Patched>> {
        Box::pin(self.modify(key, Modification::Increment { path: path.to_string(), by }, version, level, timeout))
    }

    /// Has the proposer of an item evaluate an encoded change. Returns the value that was asked for, or the item if nothing was written.
    #[inline(never)]
    pub fn change_item(
        &mut self,
        key: Bytes,
        (change, returned): (Bytes, Returned),
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Result<Option<Bytes>, Versioned>>> {
        let command = RegisterCommand::new(key, RegisterOperation::ChangeItem(change, returned));
        Box::pin(async move {
            self.register(command, Some(Level::Quorum), timeout).await.and_then(|reply| match reply {
                RegisterReply::Applied(_, value) => Ok(Ok(value.filter(|value| !value.is_empty()))),
                RegisterReply::Current(GetReply { value, version, .. }) => Ok(Err(Versioned { value, version })),
                _ => Err(super::malformed()),
            })
        })
    }

    async fn modify(
        &mut self,
        key: Bytes,
        modification: Modification,
        version: Option<Stamp>,
        level: Option<Level>,
        timeout: Duration,
    ) -> Reported<Patched> {
        if let Err(error) = modification.check() {
            return Reported::new(Ok(Patched::Refused(error)), None);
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
            _ => Err(super::malformed()),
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
    ) -> Reported<Patched> {
        let started = self.world.clock().now();
        let Reported { result, mut report, .. } = self.read(key.clone(), level, timeout).await;
        let mut there = match result {
            Ok(entry) => Versioned { value: entry.value().cloned(), version: entry.version },
            // Nothing has been written yet.
            Err(error) => return Reported::new(Err(error.with_outcome(Outcome::NotApplied)), report),
        };
        for begun_again in 0.. {
            if version.is_some() && version != there.version {
                return Reported::new(Ok(Patched::Differs(there)), report);
            }
            let document = match patch.apply(there.value.as_deref()) {
                Ok(document) => document,
                Err(error) => return Reported::new(Ok(Patched::Refused(error)), report),
            };
            let left = timeout.saturating_sub(self.world.clock().now().saturating_since(started));
            if left.is_zero() {
                return Reported::new(Err(overtaken(begun_again)), report);
            }
            let condition = match (&there.value, there.version) {
                (Some(_), Some(version)) => Condition::Version(version),
                _ => Condition::Absent,
            };
            let written = (key.clone(), Some(document.clone()));
            let changed = self.change(written, Some(condition), Some(self.revision), level, left).await;
            match changed.result {
                Ok(Changed::Made(version)) => {
                    let made = Patched::Made { version, document, begun_again };
                    return Reported::new(Ok(made), changed.report);
                }
                Ok(Changed::Differs(now)) => (there, report) = (now, changed.report),
                Err(error) => return Reported::new(Err(error), changed.report),
            }
        }
        Reported::new(Err(overtaken(u32::MAX)), None)
    }
}

fn overtaken(times: u32) -> Error {
    let reason = format!("the update conflicted with other clients {times} times; try again, or increase the timeout");
    Error::not_applied(ErrorCode::Timeout, reason)
}
