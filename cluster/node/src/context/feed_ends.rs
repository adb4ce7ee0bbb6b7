//! Where this node has last seen feed shards end, so that its idle readers share one read of each head.
//!
//! The own replica gets every new head, and so serves as the notice of a change. It may miss one, so an end is trusted only briefly.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::Instant;

use crate::versioning::Stamp;

/// After this time one reader reads the head again. The others trust the end for as long again.
const LIFETIME: Duration = Duration::from_secs(1);

/// A feed's id and one of its shards.
type Shard = (u32, u16);

#[derive(Default)]
pub(crate) struct FeedEnds(Mutex<State>);

#[derive(Default)]
struct State {
    ends: BTreeMap<Shard, Seen>,
    pruned: Instant,
}

/// The end of a shard, and the version of the head that it is from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct End {
    pub(crate) position: u64,
    pub(crate) version: Option<Stamp>,
}

struct Seen {
    end: End,
    at: Instant,
    is_being_read: bool,
}

impl FeedEnds {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// `None` if the caller must read the head.
    pub(crate) fn recent(&self, shard: Shard, now: Instant) -> Option<End> {
        let mut state = self.lock();
        let seen = state.ends.get_mut(&shard)?;
        let age = now.saturating_since(seen.at);
        let is_trusted = age < LIFETIME || (age < 2 * LIFETIME && std::mem::replace(&mut seen.is_being_read, true));
        is_trusted.then_some(seen.end)
    }

    /// Records the result of a read that began at `at`.
    pub(crate) fn note(&self, shard: Shard, end: End, at: Instant) {
        let mut state = self.lock();
        if at.saturating_since(state.pruned) > 10 * LIFETIME {
            state.ends.retain(|_, seen| at.saturating_since(seen.at) < 2 * LIFETIME);
            state.pruned = at;
        }
        state.ends.insert(shard, Seen { end, at, is_being_read: false });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_reader_renews_an_end_and_none_trusts_it_if_that_fails() {
        let ends = FeedEnds::default();
        let end = End { position: 10_000, version: None };
        let start = Instant::default();
        ends.note((7, 0), end, start);
        let ages = [Duration::ZERO, LIFETIME, LIFETIME, 2 * LIFETIME];
        assert_eq!(ages.map(|age| ends.recent((7, 0), start + age)), [Some(end), None, Some(end), None]);
    }
}
