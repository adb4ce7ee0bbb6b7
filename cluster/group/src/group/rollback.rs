//! What the rest of the node learns about rollbacks: of its own disk, or of a voter that has forked the metadata log.
//! The member detects both (`member/rollback.rs`), and its task publishes the result.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::rpc::Lineage;
use tokio::sync::oneshot;

use super::Group;
use crate::member::Event;

impl Group {
    /// Whether this node's disk has lost log entries that it acknowledged, and so may have lost rows too.
    pub fn is_rolled_back(&self) -> bool {
        self.shared.is_rolled_back.load(Ordering::Acquire)
    }

    /// Waits until [`Self::is_rolled_back`]. Only one task may wait.
    pub async fn rolled_back(&self) {
        while !self.is_rolled_back() {
            self.shared.rollback_bell.notified().await;
        }
    }

    /// Discards the cluster state and takes a new disk id, which it returns. Used when the disk is a stale copy, whose metadata
    /// may be far out of date.
    pub async fn reset_disk(&self) -> Option<u64> {
        let (done, disk) = oneshot::channel();
        self.shared.inbox.send(Event::ResetDisk(done)).await.ok()?;
        let disk = disk.await.ok()?;
        self.shared.starts.store(1, Ordering::Release);
        self.shared.is_rolled_back.store(false, Ordering::Release);
        Some(disk)
    }

    /// Waits until this node's metadata has matched the leader's. Only one task may wait.
    pub async fn matches_leader(&self) {
        while !self.shared.matches_leader.load(Ordering::Acquire) {
            self.shared.match_bell.notified().await;
        }
    }

    pub fn lineage(&self) -> &Arc<Lineage> {
        &self.shared.lineage
    }

    /// Fails if this node's metadata has diverged from the leader's. Its epochs and keyspace ids then mean something else to the other
    /// nodes, and its ballots could outrank their later writes, so it must exchange no rows with them.
    pub fn check_not_diverged(&self) -> Result<(), Error> {
        self.shared
            .lineage
            .divergence()
            .map_or(Ok(()), |reason| Err(Error::not_applied(ErrorCode::NoCluster, reason.to_string())))
    }
}
