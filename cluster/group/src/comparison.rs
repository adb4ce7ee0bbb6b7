//! Compares a member's metadata with the leader's, whose heartbeats carry its applied index and state hash. No I/O.
//!
//! Raft assumes that entries with equal index and term are equal. A rolled-back voter can vote twice in a term, so that two leaders
//! write different entries there. Only the state shows that.

use stormglass_protocol::rpc::Contact;
use stormglass_protocol::wire::StateHash;

/// For how many ticks a member counts as current after it had all of the leader's state, and as following after any sign of that.
const CURRENT_TICKS: u32 = 3;
const FOLLOWING_TICKS: u32 = 10;

/// The result of the comparisons since the member started.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// The leader's state at an index that this member has yet to apply.
    pending: Option<StateHash>,
    /// Whether everything that the member had applied was once found in a leader's history.
    pub(super) has_matched: bool,
    /// An index at which the member differs from a leader.
    pub(super) differs_at: Option<u64>,
    /// The ticks that remain of [`CURRENT_TICKS`] and [`FOLLOWING_TICKS`].
    current_for: u32,
    following_for: u32,
}

impl Comparison {
    /// Handles a heartbeat. Below cluster version 3 it has no hash, and the member is trusted.
    pub(super) fn hear(&mut self, leader: Option<StateHash>, own: StateHash) {
        self.has_matched |= leader.is_none();
        // Keep the lower index, or a member that always lags would never reach it.
        let reachable = [self.pending, leader].into_iter().flatten().filter(|state| state.index >= own.index);
        self.pending = reachable.min_by_key(|state| state.index);
        if leader == Some(own) {
            self.note_current();
        }
        self.compare(own);
    }

    /// Notes that the member has applied everything that the leader has.
    pub(super) fn note_current(&mut self) {
        (self.current_for, self.following_for) = (CURRENT_TICKS, FOLLOWING_TICKS);
    }

    pub(super) fn tick(&mut self) {
        self.current_for = self.current_for.saturating_sub(1);
        self.following_for = self.following_for.saturating_sub(1);
    }

    pub(super) fn contact(&self) -> Contact {
        match (self.current_for, self.following_for) {
            (0, 0) => Contact::Detached,
            (0, _) => Contact::Following,
            _ => Contact::Current,
        }
    }

    /// Handles the member's state after an entry.
    pub(super) fn applied(&mut self, own: StateHash) {
        self.following_for = FOLLOWING_TICKS;
        self.compare(own);
    }

    fn compare(&mut self, own: StateHash) {
        match self.pending.take_if(|leader| leader.index == own.index) {
            Some(leader) if leader == own => self.has_matched = true,
            Some(_) => self.differs_at = Some(own.index),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(index: u64, hash: u64) -> StateHash {
        StateHash { index, hash }
    }

    #[test]
    fn a_lagging_member_is_compared_when_it_reaches_the_first_index_that_it_heard() {
        for (hash, expected) in [(70, (true, None)), (71, (false, Some(7)))] {
            let mut comparison = Comparison::default();
            comparison.hear(Some(state(7, 70)), state(5, 50));
            comparison.hear(Some(state(9, 90)), state(6, 60));
            assert!(!comparison.has_matched);
            comparison.applied(state(7, hash));
            assert_eq!((comparison.has_matched, comparison.differs_at), expected);
        }
    }

    #[test]
    fn a_member_ahead_of_the_leader_or_past_a_snapshot_waits_for_a_later_heartbeat() {
        let mut comparison = Comparison::default();
        comparison.hear(Some(state(7, 70)), state(5, 50));
        comparison.hear(Some(state(8, 80)), state(9, 90));
        assert_eq!((comparison.has_matched, comparison.differs_at), (false, None));
        assert_eq!(comparison.contact(), Contact::Detached);
        comparison.hear(Some(state(9, 90)), state(9, 90));
        assert!(comparison.has_matched && comparison.contact() == Contact::Current);
        (0..FOLLOWING_TICKS).for_each(|_| comparison.tick());
        assert_eq!(comparison.contact(), Contact::Detached);
    }
}
