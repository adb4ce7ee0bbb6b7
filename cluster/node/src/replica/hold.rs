//! Keeps the internal keyspaces of this node unchanged while a cluster backup takes its checkpoints.
//!
//! Nodes take them at different times. If a transaction could commit in between, the backup would have its record without all its intents,
//! or some of its writes without the record. A feed could likewise lack changes that are in no outbox any more.

use tokio::sync::{OwnedRwLockWriteGuard, RwLockReadGuard};

use super::Replica;

impl Replica {
    /// Waits for the writes in progress. Later ones wait until the guard is dropped.
    pub(crate) async fn hold_internal_keyspaces(&self) -> OwnedRwLockWriteGuard<()> {
        self.hold.clone().write_owned().await
    }

    /// Must be kept until the rows are stored.
    pub(super) async fn pass_hold(&self) -> Option<RwLockReadGuard<'_, ()>> {
        if self.model.is_internal() { Some(self.hold.read().await) } else { None }
    }
}
