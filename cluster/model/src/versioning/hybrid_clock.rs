//! A node's hybrid logical clock (HLC). It tracks the wall clock and always exceeds the versions that a write must supersede.
//!
//! ```text
//!   new stamp = the first of its series from the highest of   wall clock │ last own stamp + 1 │ floor + 1
//!               rejected if that is more than max_clock_offset ahead of the wall clock
//! ```
//!
//! The clock rejects versions from the far future, so one fast clock cannot drag the whole cluster forward. A counter that overflows
//! carries into the time.
//!
//! A stamp is never issued twice, although the clock forgets its last one in a restart and in [`HybridClock::forget_future`]. The low
//! bits of the counter are the number of a *series*, and each of those events begins the next series.

use std::ops::Range;
use std::time::Duration;

use stormglass_world::{NodeId, WallTime};

use super::Stamp;

/// The numbers of series repeat after this many. That leaves four stamps in each microsecond.
const SERIES: u64 = 1 << 10;

/// The next stamp would be too far ahead of this node's clock. Nothing was changed; wait, or synchronize the clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "a timestamp above {floor} would be more than max_clock_offset ({max_offset:?}) ahead of this node's \
         clock; retry later, or synchronize the clocks"
)]
pub struct TooFarAhead {
    /// What the stamp had to exceed.
    pub floor: Stamp,
    /// How far stamps may be ahead.
    pub max_offset: Duration,
}

/// Makes the stamps of one node.
#[derive(Debug)]
pub struct HybridClock {
    node: NodeId,
    max_offset: Duration,
    /// Hybrid time of the newest stamp made.
    last: u64,
    /// The current series, and the later ones that no other process of this node will use.
    series: Range<u64>,
}

impl HybridClock {
    /// Creates the clock of `node`, which may use these `series`. The caller has recorded durably that they are taken.
    ///
    /// # Panics
    ///
    /// `series` is empty.
    pub fn new(node: NodeId, max_offset: Duration, series: Range<u64>) -> Self {
        assert!(!series.is_empty(), "a clock needs a series");
        Self { node, max_offset, last: 0, series }
    }

    /// The current series and the spare ones.
    pub fn series(&self) -> Range<u64> {
        self.series.clone()
    }

    /// Adds the series up to `end`, which the caller has recorded durably.
    pub fn extend_series(&mut self, end: u64) {
        self.series.end = self.series.end.max(end);
    }

    /// A stamp above the wall clock, above every earlier one of this node, and above `floor`.
    ///
    /// # Errors
    ///
    /// When that would be too far ahead of the wall clock.
    pub fn next(&mut self, wall: WallTime, floor: Option<Stamp>) -> Result<Stamp, TooFarAhead> {
        let exceed = self.last.max(floor.map_or(0, |stamp| stamp.time));
        let least = Stamp::time_of_wall(wall.micros).max(exceed.saturating_add(1));
        let time = least.saturating_add(self.series.start.wrapping_sub(least) % SERIES);
        let stamp = Stamp { time, node: self.node };
        if Self::too_far_ahead(stamp, wall, self.max_offset) {
            let floor = Stamp { time: exceed, node: floor.map_or(self.node, |stamp| stamp.node) };
            return Err(TooFarAhead { floor, max_offset: self.max_offset });
        }
        assert!(time > self.last, "the hybrid clock went back");
        self.last = time;
        Ok(stamp)
    }

    /// Forgets earlier stamps that are too far ahead of `wall`. They would block every write of this node, although its clock has been
    /// corrected since. Without a spare series they stay.
    pub fn forget_future(&mut self, wall: WallTime) {
        let last = Stamp { time: self.last, node: self.node };
        if Self::too_far_ahead(last, wall, self.max_offset) && self.series.start + 1 < self.series.end {
            self.series.start += 1;
            self.last = 0;
        }
    }

    /// Whether a new stamp is more than `max_offset` ahead of `wall`. Such a stamp would supersede all writes from other nodes until their
    /// clocks catch up.
    pub fn too_far_ahead(stamp: Stamp, wall: WallTime, max_offset: Duration) -> bool {
        let offset = u64::try_from(max_offset.as_micros()).unwrap_or(u64::MAX);
        stamp.wall_micros() > wall.micros.saturating_add(offset)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wall(micros: u64) -> WallTime {
        WallTime { micros }
    }

    fn clock() -> HybridClock {
        HybridClock::new(NodeId(1), Duration::from_micros(5_000), 0..2)
    }

    #[test]
    fn stamps_rise_while_the_wall_clock_stands_still_or_goes_back() {
        let mut clock = clock();
        let first = clock.next(wall(1_000), None).unwrap();
        let second = clock.next(wall(1_000), None).unwrap();
        let third = clock.next(wall(10), None).unwrap();
        assert!(first < second && second < third);
        assert_eq!(first.wall_micros(), 1_000);
    }

    #[test]
    fn a_stamp_exceeds_the_version_known_of_the_key() {
        let known = Stamp { time: Stamp::time_of_wall(5_000) + 7, node: NodeId(2) };
        assert!(clock().next(wall(1_000), Some(known)).unwrap() > known);
    }

    #[test]
    fn a_version_from_the_far_future_is_refused_and_drags_nothing_forward() {
        let mut clock = clock();
        for time in [Stamp::time_of_wall(1_000_000), u64::MAX - 1, u64::MAX] {
            let future = Stamp { time, node: NodeId(2) };
            assert!(clock.next(wall(1_000), Some(future)).is_err());
        }
        assert_eq!(clock.next(wall(1_001), None).unwrap().wall_micros(), 1_001);
    }

    #[test]
    fn only_a_stamp_beyond_the_offset_is_too_far_ahead() {
        let stamp = Stamp { time: Stamp::time_of_wall(1_500), node: NodeId(1) };
        assert!(!HybridClock::too_far_ahead(stamp, wall(1_000), Duration::from_micros(500)));
        assert!(HybridClock::too_far_ahead(stamp, wall(999), Duration::from_micros(500)));
    }

    #[test]
    fn the_same_floor_gives_another_stamp_after_a_restart() {
        let floor = Some(Stamp { time: Stamp::time_of_wall(5_000), node: NodeId(2) });
        let mut restarted = HybridClock::new(NodeId(1), Duration::from_micros(5_000), 2..4);
        assert_ne!(clock().next(wall(1_000), floor), restarted.next(wall(1_000), floor));
    }

    #[test]
    fn the_future_is_forgotten_only_for_a_new_series() {
        let mut clock = clock();
        let mut issued = Vec::new();
        for _ in 0..2 {
            issued.push(clock.next(wall(1_000), None).unwrap());
            clock.next(wall(1_000_000), None).unwrap();
            clock.forget_future(wall(1_000));
        }
        assert_ne!(issued[0], issued[1]);
        assert!(clock.next(wall(1_000), None).is_err());
        clock.extend_series(3);
        clock.forget_future(wall(1_000));
        assert!(!issued.contains(&clock.next(wall(1_000), None).unwrap()));
    }

    #[test]
    fn the_counter_carries_into_the_time_rather_than_wrapping() {
        let mut clock = clock();
        let mut last = clock.next(wall(1), None).unwrap();
        for _ in 0..5 {
            let next = clock.next(wall(1), None).unwrap();
            assert!(next > last);
            last = next;
        }
        assert_eq!(last.wall_micros(), 2);
    }
}
