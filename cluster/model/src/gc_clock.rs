//! The clock that a replica uses for removing data: tombstone GC and the age limits of cells.
//!
//! ```text
//!   wall clock   ──────╱‾‾‾‾‾‾╲──────        a temporary jump removes nothing
//!   GC clock     ────────────────────
//!   wall clock   ──────╱‾‾‾‾‾‾‾‾‾‾‾‾‾        a lasting jump is followed after one to two grace periods of uptime
//!   GC clock     ──────────────╱‾‾‾‾‾
//! ```
//!
//! It advances with the monotonic clock and is never ahead of the wall clock. Downtime looks like a jump; the uptime that has passed since
//! is stored by the replica, so a node that restarts often still catches up.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A clock that ignores temporary wall clock jumps. All values are microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GcClock {
    /// The current GC time, since 1970.
    pub trusted: u64,
    /// The next `trusted`, adopted once the wall clock has stayed this far ahead for a grace period.
    candidate: u64,
    waited: u64,
}

impl GcClock {
    /// For a disk that has no record: there is nothing to compare the wall clock with.
    pub fn new(wall: u64) -> Self {
        Self { trusted: wall, candidate: wall, waited: 0 }
    }

    /// Advances by `elapsed` of monotonic time, given the wall clock reading `wall`.
    pub fn advanced(self, elapsed: Duration, wall: u64, grace: Duration) -> Self {
        let elapsed = u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX);
        let [trusted, candidate] = [self.trusted, self.candidate].map(|time| time.saturating_add(elapsed).min(wall));
        match self.waited.saturating_add(elapsed) {
            waited if u128::from(waited) < grace.as_micros() => Self { trusted, candidate, waited },
            _ => Self { trusted: candidate, candidate: wall, waited: 0 },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    /// How many seconds the clock is ahead of true time after each second, for these errors of the wall clock and a grace of 3 s.
    fn errors(of_wall: &[i64]) -> Vec<i64> {
        let mut clock = GcClock::new(1_000 * SECOND);
        let tick = |(error, now): (&i64, i64)| {
            clock = clock.advanced(Duration::from_secs(1), (now + error) as u64 * SECOND, Duration::from_secs(3));
            (clock.trusted / SECOND) as i64 - now
        };
        of_wall.iter().zip(1_001..).map(tick).collect()
    }

    #[test]
    fn a_jump_shorter_than_the_grace_period_is_not_followed_whenever_it_begins() {
        for begins in 0..6 {
            let wall = [vec![0; begins], vec![500; 3], vec![0; 6]].concat();
            assert!(errors(&wall).iter().all(|error| *error == 0), "{begins}");
        }
    }

    #[test]
    fn a_lasting_jump_is_followed_late_and_a_jump_back_at_once() {
        assert_eq!(errors(&[500; 7]), [0, 0, 0, 0, 0, 500, 500]);
        assert_eq!(errors(&[0, -9, -9]), [0, -9, -9]);
    }
}
