//! What the rest of the node tells its member about where it belongs, and learns about that.
//! The member decides (`member/affiliation.rs`, `member/clearance.rs`, `member/survivors.rs`).

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::Group;
use crate::metadata::member::{Clearance, Event, Ties};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Group<W> {
    /// Call before the member receives any message.
    pub(crate) fn tie(&self, ties: Ties) {
        let _ = self.shared.inbox.try_send(Event::Ties(ties));
    }

    pub(crate) async fn set_clearance(&self, clearance: Clearance) {
        // A member that has stopped needs none.
        let _ = self.shared.inbox.send(Event::Clearance(clearance)).await;
    }

    /// Whether the member has moved, and waits for [`Clearance::Cleared`].
    pub(crate) fn is_held_back(&self) -> bool {
        self.shared.is_held_back.load(Ordering::Acquire)
    }

    /// The node's address and the recorded one, if it may be a copy and waits for an operator to change that.
    #[doc(hidden)]
    pub fn awaited_move(&self) -> Option<(String, String)> {
        self.moved().filter(|_| self.shared.awaits_move.load(Ordering::Acquire)).as_deref().cloned()
    }

    /// The cluster that this node's was recovered from; 0 for none.
    pub(crate) fn follows_at_start(&self) -> u64 {
        self.shared.follows_at_start
    }

    /// Why the node has no place in the cluster, although it has the metadata.
    pub(crate) fn out_of_service(&self) -> Option<Arc<String>> {
        self.shared.out_of_service.load_full()
    }
}
