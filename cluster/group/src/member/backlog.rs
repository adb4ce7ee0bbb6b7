//! Admission control for changes of settings, the only metadata changes that applications may send at any rate.
//!
//! Without it the log grows faster than it commits, every change times out, and its retry lengthens the log further.

use std::time::Duration;

use stormglass_world::Instant;

/// A leader with fewer uncommitted changes sheds none.
const CHANGES_MIN: usize = 8;

/// After this wait, coordinators begin to send their requests again.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// The changes that a leader has proposed and not yet applied.
#[derive(Debug, Clone, Copy)]
pub(super) struct Backlog {
    pub(super) changes: usize,
    pub(super) oldest_proposed: Instant,
    /// When the leader last applied a change.
    pub(super) last_applied: Instant,
}

impl Backlog {
    /// Whether changes commit, but more slowly than they arrive. A stalled log is not overloaded: it commits them together later.
    pub(super) fn is_overloaded(self, now: Instant) -> bool {
        self.changes >= CHANGES_MIN
            && now.saturating_since(self.oldest_proposed) >= WAIT_MAX
            && now.saturating_since(self.last_applied) < WAIT_MAX / 2
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_old_and_moving_backlog_is_overloaded() {
        let at = |millis: u64| Instant::from_micros(millis * 1_000);
        let overloaded = Backlog { changes: 8, oldest_proposed: at(500), last_applied: at(950) };
        assert!(overloaded.is_overloaded(at(1_000)));
        assert!(!Backlog { changes: 7, ..overloaded }.is_overloaded(at(1_000)));
        assert!(!Backlog { oldest_proposed: at(600), ..overloaded }.is_overloaded(at(1_000)));
        assert!(!Backlog { last_applied: at(510), ..overloaded }.is_overloaded(at(1_000)));
    }
}
