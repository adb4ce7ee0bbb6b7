//! Atomic read-modify-write operations in linearizable keyspaces (`--conflict linearizable`): patches and increments.
//!
//! The node applies them to the current value, so concurrent ones do not conflict.

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::documents::{Decimal, DocumentError, Modification, Patch};
use stormglass_model::outcome::{Level, Reported};
use stormglass_model::versioning::Stamp;
use stormglass_protocol::api::{Condition, GetReply, RegisterCommand, RegisterOperation, RegisterReply, Returned};
use stormglass_world::any::BoxFuture;

use super::{Requester, Versioned};

/// The result of a patch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Patched {
    /// It was applied.
    Made {
        /// The document's new version.
        version: Stamp,
        /// The document as it is now.
        document: Bytes,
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
        Box::pin(self.modify(key, Modification::Patch(patch.clone()), version, level, timeout))
    }

    /// Adds to the number at `path`, with exact decimal arithmetic.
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
                Ok(Patched::Made { version, document: document.unwrap_or_default() })
            }
            RegisterReply::Current(GetReply { value, version, .. }) => {
                Ok(Patched::Differs(Versioned { value, version }))
            }
            RegisterReply::Inapplicable(error) => Ok(Patched::Refused(error)),
            _ => Err(super::malformed()),
        })
    }
}
