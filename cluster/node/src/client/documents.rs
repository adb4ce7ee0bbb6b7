//! Partial document updates in linearizable keyspaces (`--conflict linearizable`), implemented as a compare-and-set loop.
//!
//! ```text
//!   read ─▶ version 7, {"n": 1} ─▶ patched: {"n": 2} ─▶ written if it is still 7 ─┬─▶ done
//!             ▲───────────── conflict: retry with the current document ◀──────────┘
//! ```
//!
//! The client also retries if a migration changes the schema version in between, because the patch may then mean something else.
//!
//! An attempt with an unknown outcome is not retried, since it may already have been applied.

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use super::{Changed, Client, Condition, Versioned};
use crate::coordinator::{Completed, ConsistencyReport, Failure, FailureKind, Level};
use crate::documents::{DocumentError, Patch};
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
        /// The number of retries caused by concurrent writes.
        begun_again: u32,
    },
    /// The document does not have the expected version, so nothing was written. Holds its current value and version.
    Differs(Versioned),
    /// The patch cannot be applied to the document. Nothing was written.
    Refused(DocumentError),
}

impl<W: ClusterWorld> Client<W> {
    /// Applies a patch atomically. If `version` is given, the document must have that version.
    pub async fn patch(
        &mut self,
        key: Bytes,
        patch: &Patch,
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        let (level, started) = (level.into(), self.world.clock().now());
        if let Err(error) = patch.check() {
            return Completed { result: Ok(Patched::Refused(error)), report: None };
        }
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
            let (written, shape) = ((key.clone(), Some(document.clone())), Some(self.shape));
            let changed = self.change(written, Some(condition), shape, level, left).await;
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
