//! What the rest of the node tells its member about where it belongs, and learns about that.
//! The member decides (`member/affiliation.rs`, `member/clearance.rs`, `member/survivors.rs`).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use stormglass_world::{Clock, NodeId, World};

use super::Group;
use crate::member::{Clearance, ConfiguredNodes, Event, LISTENING, Ties};

impl Group {
    /// Call before the member receives any message.
    pub fn tie(&self, ties: Ties) {
        let _ = self.shared.inbox.try_send(Event::Ties(ties));
    }

    pub fn set_initial_members(&self, nodes: BTreeSet<NodeId>) {
        let _ = self.shared.inbox.try_send(Event::InitialMembers(nodes));
    }

    /// Skips the election timeout, for a node that can never have peers. Any other may be an old copy, and must listen for a leader first.
    pub fn campaign(&self) {
        let _ = self.shared.inbox.try_send(Event::Campaign);
    }

    /// Tells a node without a cluster that `from` knows it as a member of `cluster`.
    pub fn deliver_membership_notice(&self, from: NodeId, cluster: u64) {
        let _ = self.shared.inbox.try_send(Event::MembershipNotice(from, cluster));
    }

    /// Bootstraps a cluster from these nodes once all are reachable, unless one already belongs to a cluster.
    pub fn bootstrap_from(&self, file: ConfiguredNodes) {
        if file.addresses.len() == 1 {
            self.shared.bootstraps_by.get_or_init(|| self.shared.world.clock().now() + 3 * LISTENING);
        }
        self.shared.has_file.store(true, Ordering::Release);
        let _ = self.shared.inbox.try_send(Event::Bootstrap(file));
    }

    /// Whether this node is alone in its file, and still listens before it bootstraps.
    pub fn is_about_to_bootstrap(&self) -> bool {
        self.shared
            .bootstraps_by
            .get()
            .is_some_and(|by| self.shared.placement.load().epoch() == 0 && self.shared.world.clock().now() < *by)
    }

    /// Waits while [`Self::is_about_to_bootstrap`].
    pub async fn await_bootstrap(&self) {
        let Some(by) = self.shared.bootstraps_by.get() else { return };
        tokio::select! {
            biased;
            () = self.knows_epoch(1) => {}
            () = self.shared.world.clock().sleep_until(*by) => {}
        }
    }

    pub async fn set_clearance(&self, clearance: Clearance) {
        // A member that has stopped needs none.
        let _ = self.shared.inbox.send(Event::Clearance(clearance)).await;
    }

    /// Keeps the member out of Raft while its data directory may be an old copy, or lets it back in.
    pub fn hold_back_as_stale(&self, holds: bool) {
        self.shared.may_be_stale.store(holds, Ordering::Release);
    }

    /// Whether [`Self::moved`] reflects the configured addresses. Until then a copy of the member would pass for the original.
    pub fn knows_address(&self) -> bool {
        self.shared.addresses_published.load(Ordering::Acquire) == self.shared.addresses_sent.load(Ordering::Acquire)
    }

    /// Whether the member takes no part in Raft, because it has moved or runs on a copy of its files.
    pub fn is_held_back(&self) -> bool {
        self.shared.is_held_back.load(Ordering::Acquire)
    }

    /// The node's address and the recorded one, if it may be a copy and waits for an operator to change that.
    pub fn awaited_move(&self) -> Option<(String, String)> {
        self.moved().filter(|_| self.shared.awaits_move.load(Ordering::Acquire)).as_deref().cloned()
    }

    /// The cluster that this node's was recovered from; 0 for none.
    pub fn follows_at_start(&self) -> u64 {
        self.shared.follows_at_start
    }

    /// Why the node has no place in the cluster, although it has the metadata.
    pub fn out_of_service(&self) -> Option<Arc<String>> {
        self.shared.out_of_service.load_full()
    }
}
