//! At-most-once execution between nodes, for replica puts and forwarded metadata changes. A duplicate metadata change could otherwise be
//! applied by a new leader after its sender was told that nothing changed.
//!
//! Storing a stamped row twice is harmless, but replying twice is not. A late duplicate may be rejected as "not applied" (engine stopped,
//! no free slot, clock jump) although the original was stored, and that rejection may overtake the first reply. So each request gets one
//! reply; if it is lost, the outcome is correctly reported as unknown.
//!
//! The last 65,536 requests of each kind are remembered. Duplicates arrive within the maximum network delay and never across a restart.

use std::collections::{BTreeSet, VecDeque};

use stormglass_world::NodeId;

const REMEMBERED_MAX: usize = 65_536;

/// Recently seen requests from other nodes.
#[derive(Debug, Default)]
pub struct RecentRequests {
    seen: BTreeSet<(NodeId, u64)>,
    oldest_first: VecDeque<(NodeId, u64)>,
}

impl RecentRequests {
    /// Records a request. Returns false for a duplicate.
    pub fn is_first(&mut self, from: NodeId, request: u64) -> bool {
        if !self.seen.insert((from, request)) {
            return false;
        }
        self.oldest_first.push_back((from, request));
        if self.oldest_first.len() > REMEMBERED_MAX
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.seen.remove(&oldest);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicates_are_detected_per_sender() {
        let mut recent = RecentRequests::default();
        assert!(recent.is_first(NodeId(1), 7) && recent.is_first(NodeId(2), 7));
        assert!(!recent.is_first(NodeId(1), 7) && !recent.is_first(NodeId(2), 7));
    }

    #[test]
    fn memory_is_bounded_and_the_latest_are_kept() {
        let mut recent = RecentRequests::default();
        for request in 0..REMEMBERED_MAX as u64 + 10 {
            assert!(recent.is_first(NodeId(1), request));
        }
        assert_eq!(recent.seen.len(), REMEMBERED_MAX);
        assert!(!recent.is_first(NodeId(1), 10), "the oldest retained request");
    }
}
