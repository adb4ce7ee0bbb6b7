//! Recovery from permanent quorum loss using one member's state, and the reset of a disk that is a stale copy.
//!
//! ```text
//!   before   cluster 51: voters n1 n2 n3; n1 and n2 are lost        no leader can be elected
//!   after    cluster 87, follows 51: voter n3                       n1 and n2 rejoin with new disks; an operator tells other
//!                                                                   survivors to join 87 (`rejoin.rs`)
//! ```
//!
//! Changes known only to the lost voters are lost. The new log starts far beyond any index that a survivor may have, so that it
//! replaces their logs.

use std::time::Duration;

use engine::world::Clock;

use super::{Participant, Stopped};
use crate::metadata::command::Response;
use crate::metadata::comparison::Comparison;
use crate::metadata::state::Metadata;
use crate::metadata::store::Identity;
use crate::outcome::ErrorCode;
use crate::raft::{HardState, Machine, Membership, Outputs, Snapshot, Stored};
use crate::world::{ClusterWorld, NodeId};

/// Time allowed for an election. Recovering sooner could replace a healthy group.
const ELECTION: Duration = Duration::from_secs(5);

/// How many entries a survivor may be ahead of this node. Small enough that the change history is not swept.
const GAP: u64 = 1 << 13;

/// How many voters are up, how many there are, and whether they can elect a leader. During a change, the outgoing voters count too.
fn count_voters(membership: &Membership, is_up: impl Fn(NodeId) -> bool) -> (usize, usize, bool) {
    let voters = &membership.voters | &membership.outgoing;
    let alive = voters.iter().filter(|voter| is_up(**voter)).count();
    (alive, voters.len(), alive > 0 && membership.is_quorum(is_up))
}

impl<W: ClusterWorld> Participant<W> {
    /// Handles a pending recovery request.
    pub(super) async fn recover(&mut self) -> Result<(), Stopped> {
        let Some(reply) = self.recovering.take() else { return Ok(()) };
        while self.writing.is_some() {
            self.written().await?;
        }
        let refused = if self.restored.is_some() {
            self.refuses_restored().map(|why| (ErrorCode::InvalidState, why))
        } else {
            self.needs_no_recovery()
        };
        if let Some((code, reason)) = refused {
            let _ = reply.send(Response::rejected(code, reason));
            return Ok(());
        }
        if self.restored.is_some() {
            self.begin_restored().await?;
        } else {
            self.go_on_alone(|_| ()).await?;
        }
        self.awaiting_view.push(reply);
        Ok(())
    }

    /// Forms a new single-voter cluster from this node's metadata, after applying `change` to it.
    pub(super) async fn go_on_alone(&mut self, change: impl FnOnce(&mut Metadata)) -> Result<(), Stopped> {
        while self.writing.is_some() {
            self.written().await?;
        }
        let status = self.machine.status();
        self.identity.cluster = self.rng.next_u64().max(1);
        change(&mut self.metadata);
        self.metadata.follow(self.identity.cluster);
        let (index, term) = (status.last_index.max(self.applied) + GAP, status.term + 1);
        let membership = Membership::settled([self.node], []);
        let snapshot = Snapshot { index, term, membership, data: self.metadata.encode() };
        let stored = Stored { hard_state: HardState { term, vote: None }, snapshot, entries: Vec::new() };
        self.machine = Machine::new(self.node, self.settings, stored);
        (self.applied, self.is_new, self.asked, self.compared) = (index, true, 0, 0);
        self.comparison = Comparison::default();
        self.strangers.clear();
        self.meet_members();
        Ok(self.keep_founding().await?)
    }

    /// Discards the Raft state and rejoins as a new disk. The original may have voted or acknowledged entries since it was copied.
    pub(super) async fn begin_anew(&mut self) -> Result<(), Stopped> {
        let Some(done) = self.beginning_anew.take() else { return Ok(()) };
        while self.writing.is_some() {
            self.written().await?;
        }
        let documents = self.metadata.documents("", "").map(|(name, _)| name.to_string()).collect();
        let disk = self.rng.next_u64().max(1);
        self.store.begin_anew(disk, documents).await?;
        (self.identity, self.is_new, self.is_rolled_back) = (Identity { cluster: 0, disk }, false, false);
        // What the old disk was about to store or send must not reach the new one's log.
        self.outputs = Outputs::default();
        self.reads.clear();
        self.restored = None;
        self.machine = Machine::new(self.node, self.settings, Stored::default());
        (self.metadata, self.applied, self.asked, self.compared) = (Metadata::default(), 0, 0, 0);
        self.comparison = Comparison::default();
        self.heard.clear();
        self.strangers.clear();
        self.meet_members();
        let _ = done.send(disk);
        Ok(())
    }

    fn needs_no_recovery(&self) -> Option<(ErrorCode, String)> {
        let (alive, voters, has_quorum) = count_voters(&self.machine.status().membership, |node| !self.is_silent(node));
        let now = self.world.clock().now();
        let led = self.led_by.map_or(self.began, |(_, at)| at);
        let successor = self.successors.forbids_recovery(now);
        match () {
            () if self.identity.cluster == 0 => Some((
                ErrorCode::NoCluster,
                "this node does not belong to a cluster; run the command on a member".to_string(),
            )),
            () if self.successors.is_joining => Some((
                ErrorCode::InvalidState,
                "this node is joining a recovered cluster; restart it to cancel that".to_string(),
            )),
            () if self.machine.is_leader() || has_quorum => Some((
                ErrorCode::InvalidState,
                format!(
                    "the metadata group does not need recovery: {alive} of {voters} voters are up; \
                 if some have just failed, retry in a few seconds"
                ),
            )),
            () if successor.is_some() => successor.map(|reason| (ErrorCode::InvalidState, reason)),
            () if now.saturating_since(led) < ELECTION => Some((
                ErrorCode::Conflict,
                "a leader election may still be in progress; retry in a few seconds".to_string(),
            )),
            () => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_that_lost_its_quorum_while_removing_the_lost_voters_needs_recovery() {
        let survivors = Membership::settled([NodeId(1), NodeId(2)], []);
        let joint = Membership { outgoing: (1..=5).map(NodeId).collect(), ..survivors.clone() };
        assert_eq!(count_voters(&joint, |node| node.0 <= 2), (2, 5, false));
        assert_eq!(count_voters(&survivors, |node| node.0 <= 2), (2, 2, true));
    }
}
