//! Decides whether a blocked child is deadlocked, or waits for a lock that another thread of the parent held during the fork.
//!
//! A deadlock repeats in every child. An inherited lock repeats only while the parent holds it, but that can be long: a test that
//! panics holds the lock for backtraces while it reads the program's symbols. So children alternate between a short and a long wait,
//! and it is a deadlock if a child that was forked after a long wait stops at the same poll.

use std::time::Duration;

use super::Position;

const SHORT_WAIT: Duration = Duration::from_millis(100);

/// The long wait is this part of the time that a busy child gets.
const LONG_WAIT_ONE_IN: u32 = 5;

/// Even, so that the last child gets the long wait.
const ATTEMPTS_MAX: usize = 12;

pub(super) struct Retries {
    long_wait: Duration,
    blocked_children: usize,
    /// The poll at which a child was blocked for the long wait.
    suspected_poll: Option<u64>,
}

impl Retries {
    pub(super) fn new(patience: Duration) -> Self {
        Self { long_wait: SHORT_WAIT.max(patience / LONG_WAIT_ONE_IN), blocked_children: 0, suspected_poll: None }
    }

    fn is_wait_long(&self) -> bool {
        self.blocked_children % 2 == 1
    }

    /// How long the next child may be blocked.
    pub(super) fn blocked_max(&self) -> Duration {
        if self.is_wait_long() { self.long_wait } else { SHORT_WAIT }
    }

    /// Counts a child that was blocked for [`Self::blocked_max`].
    pub(super) fn is_deadlock(&mut self, position: &Position) -> bool {
        // Elsewhere, the lock is hardly one of the system under test, so all attempts are used.
        let poll = (position.polls > 0 && !position.is_exempt).then_some(position.polls);
        let is_confirmed = poll.is_some() && poll == self.suspected_poll;
        if self.is_wait_long() {
            self.suspected_poll = poll;
        }
        self.blocked_children += 1;
        is_confirmed || self.blocked_children == ATTEMPTS_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(10);

    /// The time until the verdict, if each child blocks at the poll that `poll` gives for its wait.
    fn time_to_deadlock(is_exempt: bool, poll: fn(Duration) -> u64) -> Duration {
        let mut retries = Retries::new(PATIENCE);
        let mut elapsed = Duration::ZERO;
        loop {
            let wait = retries.blocked_max();
            elapsed += wait;
            if retries.is_deadlock(&Position { polls: poll(wait), micros: 0, node: None, is_exempt, panic: None }) {
                return elapsed;
            }
        }
    }

    #[test]
    fn a_deadlock_is_confirmed_by_a_child_forked_after_the_long_wait() {
        assert_eq!(time_to_deadlock(false, |_| 7), Duration::from_millis(2_200));
    }

    #[test]
    fn a_sleep_before_a_deadlock_does_not_hide_it() {
        assert_eq!(time_to_deadlock(false, |wait| if wait > SHORT_WAIT { 7 } else { 3 }), Duration::from_millis(4_200));
    }

    #[test]
    fn a_child_that_is_blocked_outside_the_system_gets_all_attempts() {
        assert_eq!(time_to_deadlock(true, |_| 7), Duration::from_millis(12_600));
        assert_eq!(time_to_deadlock(false, |_| 0), Duration::from_millis(12_600));
    }
}
