//! The keyspaces that this node has begun to delete.
//!
//! A request can outlast the drop or truncation of its keyspace. It must not take the missing row for a key that was never written.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::RwLock;

use crate::flow::refusal;
use crate::outcome::Error;

/// Clones share the set.
#[derive(Debug, Clone, Default)]
pub(crate) struct DroppedIds(Arc<RwLock<BTreeSet<u32>>>);

impl DroppedIds {
    pub(crate) fn insert(&self, keyspace: u32) {
        self.0.write().insert(keyspace);
    }

    /// Call it after taking the snapshot that is read.
    pub(super) fn check(&self, keyspace: u32) -> Result<(), Error> {
        match self.0.read().contains(&keyspace) {
            true => Err(refusal::unavailable("the keyspace was dropped or truncated while the request was under way")),
            false => Ok(()),
        }
    }
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "the replica runs on real files")]
mod tests {
    use crate::replica::tests::{proposal, replica, stamp};

    #[tokio::test]
    async fn a_replica_casts_no_vote_in_a_keyspace_that_it_is_deleting() {
        let folder = tempfile::tempdir().unwrap();
        let replica = replica(folder.path()).await;
        replica.accept(b"key", proposal(1), None).await.unwrap().unwrap();
        replica.dropped.insert(replica.placement.keyspace());
        let refusals = [
            replica.look(b"key").await.err(),
            replica.own_state(b"key").await.err(),
            replica.claim(b"key", stamp(2), true).await.err(),
            replica.promise(b"key", stamp(3)).await.err(),
            replica.accept(b"key", proposal(4), None).await.err(),
        ];
        assert_eq!(refusals.map(|refusal| refusal.is_some_and(|error| error.message.contains("dropped"))), [true; 5]);
    }
}
