//! Keeps the two sides of a forked metadata log from exchanging rows and placements.
//!
//! ```text
//!   n1, applied 9 ── request: 9, hash a ──▶ n3, applied 8     cannot tell yet
//!   has hash c at 8: drops it ◀── reply: 8, hash b ──
//! ```
//!
//! Both sides may have the same cluster id and epoch. So frames carry the hash of the sender's metadata, which the node that is further
//! ahead can check. Reads, ballots, hinted handoff and repair all need such a round trip before a stored row moves. A plain write does not,
//! but a sender that is ahead of the leader without having heard from it must be of another history too.

use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use parking_lot::{Mutex, MutexGuard};

use super::history::History;
use crate::message::SenderState;
use crate::wire::StateHash;

/// How closely a node follows the metadata leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Contact {
    /// Its state is over a second old, or from before its start.
    Detached,
    Following,
    /// A moment ago it had all that the leader had.
    Current,
}

/// The states that this node's metadata has gone through. Only the metadata group's task writes it.
#[derive(Debug, Default)]
pub struct Lineage {
    /// The cluster id and the latest state. Peers nearly always have the same, so that they need no lock.
    current: ArcSwapOption<(u64, StateHash)>,
    history: Mutex<History>,
    /// A [`Contact`].
    contact: AtomicU8,
    /// How the metadata differs from the leader's, if it does.
    diverged: OnceLock<String>,
}

impl Lineage {
    /// Sets the cluster id and the latest state. `None` suspends all checks.
    pub fn set_current(&self, current: Option<(u64, StateHash)>) {
        if self.current.load().as_deref().copied() != current {
            self.current.store(current.map(Arc::new));
        }
    }

    pub fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock()
    }

    /// Notes that the member is about to wait for its disk, during which the leader may move on.
    pub fn fall_behind(&self) {
        if self.is(Contact::Current) {
            self.set_contact(Contact::Following);
        }
    }

    pub fn set_contact(&self, contact: Contact) {
        self.contact.store(contact as u8, Ordering::Release);
    }

    fn is(&self, contact: Contact) -> bool {
        self.contact.load(Ordering::Acquire) == contact as u8
    }

    /// From now on the node only sends refusals, which every peer may read.
    pub fn diverge(&self, reason: String) {
        let _ = self.diverged.set(reason);
        self.current.store(None);
    }

    pub fn divergence(&self) -> Option<&str> {
        self.diverged.get().map(String::as_str)
    }

    /// The current state, for the header of an outgoing frame.
    pub fn sender_state(&self) -> Option<SenderState> {
        let (_, state) = self.current.load().as_deref().copied()?;
        Some(SenderState { state, is_detached: self.is(Contact::Detached) })
    }

    /// Whether the sender of a frame of `cluster` has metadata of another history.
    pub fn contradicts(&self, cluster: u64, sender: Option<SenderState>) -> bool {
        let Some((own_cluster, own)) = self.current.load().as_deref().copied() else { return false };
        let Some(SenderState { state: sender, is_detached }) = sender else { return false };
        if cluster != own_cluster || sender == own {
            return false;
        }
        if sender.index > own.index {
            return is_detached && self.is(Contact::Current);
        }
        self.history().contradicts(cluster, sender)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sender_at(index: u64, hash: u64) -> Option<SenderState> {
        let sender = Lineage::default();
        sender.set_current(Some((51, StateHash { index, hash })));
        sender.sender_state()
    }

    #[test]
    fn a_detached_sender_cannot_be_ahead_of_a_current_node() {
        let own = Lineage::default();
        own.set_current(Some((51, StateHash { index: 7, hash: 70 })));
        for contact in [Contact::Detached, Contact::Following, Contact::Current] {
            own.set_contact(contact);
            assert_eq!(own.contradicts(51, sender_at(8, 80)), contact == Contact::Current);
            own.fall_behind();
            assert!(own.is(if contact == Contact::Detached { contact } else { Contact::Following }));
        }
    }

    #[test]
    fn only_another_hash_at_a_known_index_of_the_same_cluster_contradicts() {
        let own = Lineage::default();
        own.history().record((51, 1), (7..=9).map(|index| StateHash { index, hash: index * 10 }));
        own.set_current(Some((51, StateHash { index: 9, hash: 90 })));
        for index in 6..=10 {
            assert!(!own.contradicts(51, sender_at(index, index * 10)));
            assert_eq!(own.contradicts(51, sender_at(index, 1)), (7..=9).contains(&index));
        }
        own.set_current(Some((87, StateHash { index: 20, hash: 2 })));
        assert!(!own.contradicts(51, sender_at(20, 1)) && !own.contradicts(87, sender_at(9, 1)));
    }
}
