//! How far away a majority and its disks are, by probes that pass the queues of rows. No I/O.
//!
//! Latency alone cannot tell a longer route or a slower sync from a longer queue. A window would have to close almost fully to find out.

use std::time::Duration;

use stormglass_world::Instant;

/// How long a measurement counts.
const LIFETIME: Duration = Duration::from_secs(2);

/// A probe waits for a processor at most about this often, on both nodes together.
const WAITS_OF_A_PROBE: u32 = 8;

#[derive(Debug, Default)]
pub(super) struct Distance {
    latest: Duration,
    /// The lower of the last two measurements, because a single one may have met a stall.
    round_trip: Duration,
    sync: Duration,
    until: Instant,
}

impl Distance {
    /// `lag` is how long a task of this node waits for a processor.
    pub(super) fn record(&mut self, round_trip: Duration, sync: Duration, lag: Duration, now: Instant) {
        let measured = round_trip.saturating_sub(WAITS_OF_A_PROBE * lag);
        let round_trip = if now < self.until { measured.min(self.latest) } else { measured };
        *self = Self { latest: measured, round_trip, sync, until: now + LIFETIME };
    }

    /// The times of a round trip and of a sync. Zero if they are unknown.
    pub(super) fn get(&self, now: Instant) -> (Duration, Duration) {
        if now < self.until { (self.round_trip, self.sync) } else { Default::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_stall_nor_busy_processors_are_distance() {
        let (mut distance, now) = (Distance::default(), Instant::default());
        let mut measure = |(round_trip, lag)| {
            distance.record(Duration::from_millis(round_trip), Duration::ZERO, Duration::from_millis(lag), now);
            distance.get(now).0.as_millis()
        };
        assert_eq!([(100, 0), (900, 0), (108, 1), (100, 20)].map(&mut measure), [100, 100, 100, 0]);
        assert_eq!([(100, 0), (100, 0)].map(measure), [0, 100]);
        assert_eq!(distance.get(now + LIFETIME).0, Duration::ZERO);
    }
}
