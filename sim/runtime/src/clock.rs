//! Simulated clocks: each machine has its own, with its own skew and drift.
//!
//! ```text
//!   now  = anchor + (true time since the anchor) x (1,000,000 + drift) / 1,000,000       monotonic, never steps
//!   wall = anchor + (the same)                                     + skew, can be stepped
//! ```
//!
//! Changing the drift sets a new anchor, so `now` stays continuous. True virtual time starts at zero, which is 2026-01-01 on an
//! accurate wall clock. The origin of `now` differs per machine, so code that compares `now` across machines fails immediately.

use std::future::Future;
use std::sync::Arc;

use stormglass_world::{Clock, Instant, WallTime};

use super::events::{END_OF_TIME_MICROS, Wait};
use super::state::{Identity, SeatIndex, Shared};

/// 2026-01-01T00:00:00Z: an accurate wall clock's reading at true time zero, in microseconds since 1970.
pub const WALL_ZERO_MICROS: u64 = 1_767_225_600_000_000;

const MILLION: i128 = 1_000_000;

/// The fastest and slowest a clock may run, in parts per million.
const MAX_DRIFT_PPM: i64 = 900_000;

/// One machine's clocks.
#[derive(Debug, Clone)]
pub(super) struct ClockState {
    anchor_true_micros: u64,
    anchor_now_nanos: u64,
    anchor_wall_nanos: i128,
    drift_ppm: i64,
    /// The sum of all steps of the wall clock.
    stepped_micros: i64,
    /// At the start, and before and after each change.
    skews: Vec<Skew>,
}

/// The error of a wall clock at one moment, in microseconds.
#[derive(Debug, Clone, Copy)]
pub struct Skew {
    pub at: u64,
    pub error: i64,
    /// The part of the error that steps have caused.
    pub stepped: i64,
}

impl ClockState {
    /// A clock whose `now` is `zero_nanos` at true time zero and whose wall clock is `skew_micros` fast.
    pub(super) fn new(zero_nanos: u64, skew_micros: i64, drift_ppm: i64) -> Self {
        let wall_micros = i128::from(WALL_ZERO_MICROS) + i128::from(skew_micros);
        Self {
            anchor_true_micros: 0,
            anchor_now_nanos: zero_nanos,
            anchor_wall_nanos: wall_micros * 1_000,
            drift_ppm: drift_ppm.clamp(-MAX_DRIFT_PPM, MAX_DRIFT_PPM),
            stepped_micros: 0,
            skews: vec![Skew { at: 0, error: skew_micros, stepped: 0 }],
        }
    }

    /// Nanoseconds elapsed on this clock since the anchor.
    fn elapsed_nanos(&self, true_micros: u64) -> u64 {
        let elapsed = true_micros - self.anchor_true_micros;
        if self.drift_ppm == 0 {
            return elapsed * 1_000;
        }
        // Microseconds x parts per million / 1,000 = nanoseconds.
        let scaled = i128::from(elapsed) * (MILLION + i128::from(self.drift_ppm)) / 1_000;
        u64::try_from(scaled).expect("elapsed clock time is neither negative nor centuries long")
    }

    pub(super) fn now(&self, true_micros: u64) -> Instant {
        Instant::from_nanos(self.anchor_now_nanos + self.elapsed_nanos(true_micros))
    }

    pub(super) fn wall(&self, true_micros: u64) -> WallTime {
        let nanos = self.anchor_wall_nanos + i128::from(self.elapsed_nanos(true_micros));
        WallTime { micros: u64::try_from((nanos / 1_000).max(0)).unwrap_or(u64::MAX) }
    }

    fn skew_micros(&self, true_micros: u64) -> i64 {
        let wall = i128::from(self.wall(true_micros).micros);
        let honest = i128::from(WALL_ZERO_MICROS) + i128::from(true_micros);
        i64::try_from(wall - honest).unwrap_or(if wall < honest { i64::MIN } else { i64::MAX })
    }

    fn skew(&self, at: u64) -> Skew {
        Skew { at, error: self.skew_micros(at), stepped: self.stepped_micros }
    }

    fn note_skew(&mut self, true_micros: u64) {
        self.skews.push(self.skew(true_micros));
    }

    /// The first true microsecond at which `now` reaches `deadline`; `None` if that is beyond the end of virtual time.
    pub(super) fn due_micros(&self, deadline: Instant) -> Option<u64> {
        let nanos = deadline.as_nanos().saturating_sub(self.anchor_now_nanos);
        let rate = MILLION + i128::from(self.drift_ppm);
        let elapsed = (i128::from(nanos) * 1_000 + rate - 1) / rate;
        let due = u64::try_from(i128::from(self.anchor_true_micros) + elapsed).ok()?;
        (due < END_OF_TIME_MICROS).then_some(due)
    }

    /// Removes the time elapsed since `since_micros`, or since the last clock change if that is later.
    fn stood_still(&mut self, since_micros: u64, now_micros: u64) {
        self.anchor_at(since_micros.max(self.anchor_true_micros));
        self.anchor_true_micros = now_micros;
    }

    fn anchor_at(&mut self, true_micros: u64) {
        let elapsed = self.elapsed_nanos(true_micros);
        self.anchor_now_nanos += elapsed;
        self.anchor_wall_nanos += i128::from(elapsed);
        self.anchor_true_micros = true_micros;
    }
}

/// A process's view of its machine's clocks.
#[derive(Debug, Clone)]
pub struct SimulatedClock {
    identity: Arc<Identity>,
}

impl SimulatedClock {
    pub(super) fn new(identity: Arc<Identity>) -> Self {
        Self { identity }
    }
}

impl Clock for SimulatedClock {
    fn now(&self) -> Instant {
        let mut state = self.identity.shared.lock();
        state.count_clock_read(self.identity.seat);
        state.seat(self.identity.seat).clock.now(state.now_micros())
    }

    fn wall(&self) -> WallTime {
        let mut state = self.identity.shared.lock();
        state.count_clock_read(self.identity.seat);
        state.seat(self.identity.seat).clock.wall(state.now_micros())
    }

    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send {
        let identity = Arc::clone(&self.identity);
        async move {
            let mut waited = false;
            loop {
                let due = {
                    let mut state = identity.shared.lock();
                    let clock = &state.seat(identity.seat).clock;
                    // The clock may have been slowed during the sleep.
                    if state.is_alive(identity.process) && clock.now(state.now_micros()) >= deadline {
                        if waited {
                            state.counters.timers_fired += 1;
                            state.record("timer", identity.peer, &[]);
                        }
                        return;
                    }
                    clock.due_micros(deadline)
                };
                match due {
                    Some(due) => Wait::until(&identity.shared, Some(identity.process), due).await,
                    None => std::future::pending().await,
                }
                waited = true;
            }
        }
    }
}

/// Test control over one machine's clocks.
#[derive(Debug, Clone)]
pub struct ClockControl {
    shared: Arc<Shared>,
    seat: SeatIndex,
}

impl ClockControl {
    pub(super) fn new(shared: Arc<Shared>, seat: SeatIndex) -> Self {
        Self { shared, seat }
    }

    /// Steps the wall clock forward or back by `micros`. `now` is unaffected.
    pub fn step_micros(&self, micros: i64) {
        self.change("clock step", micros, |clock| {
            clock.anchor_wall_nanos += i128::from(micros) * 1_000;
            clock.stepped_micros = clock.stepped_micros.saturating_add(micros);
        });
    }

    /// Sets the drift of both clocks, in parts per million of true time (positive is fast). Clamped to ±90%.
    pub fn set_drift_ppm(&self, drift_ppm: i64) {
        let drift_ppm = drift_ppm.clamp(-MAX_DRIFT_PPM, MAX_DRIFT_PPM);
        self.change("clock drift", drift_ppm, |clock| clock.drift_ppm = drift_ppm);
    }

    /// Adds to the drift of both clocks, in parts per million of true time (positive is faster).
    pub fn add_drift_ppm(&self, drift_ppm: i64) {
        self.change("clock drift", drift_ppm, |clock| {
            clock.drift_ppm = (clock.drift_ppm + drift_ppm).clamp(-MAX_DRIFT_PPM, MAX_DRIFT_PPM);
        });
    }

    /// Rewinds both clocks as if they had been frozen since true time `since_micros`. The process must have been paused for that
    /// period, or it would see `now` go backwards.
    pub fn stood_still_since(&self, since_micros: u64) {
        let mut state = self.shared.lock();
        let now = state.now_micros();
        let seat = state.seat_mut(self.seat);
        let peer = seat.peer;
        seat.clock.note_skew(now);
        seat.clock.stood_still(since_micros, now);
        seat.clock.note_skew(now);
        state.record("clock stood still", peer, &[now - since_micros]);
    }

    /// The current monotonic and wall clock readings.
    pub fn read(&self) -> (Instant, WallTime) {
        let state = self.shared.lock();
        let clock = &state.seat(self.seat).clock;
        (clock.now(state.now_micros()), clock.wall(state.now_micros()))
    }

    /// How far the wall clock is ahead of true time, in microseconds.
    pub fn skew_micros(&self) -> i64 {
        let state = self.shared.lock();
        state.seat(self.seat).clock.skew_micros(state.now_micros())
    }

    /// The skew from the start until now. It is linear between two points.
    pub fn skew_history(&self) -> Vec<Skew> {
        let state = self.shared.lock();
        let (clock, now) = (&state.seat(self.seat).clock, state.now_micros());
        clock.skews.iter().copied().chain([clock.skew(now)]).collect()
    }

    fn change(&self, kind: &'static str, amount: i64, change: impl FnOnce(&mut ClockState)) {
        let mut state = self.shared.lock();
        let now = state.now_micros();
        let seat = state.seat_mut(self.seat);
        seat.clock.anchor_at(now);
        seat.clock.note_skew(now);
        change(&mut seat.clock);
        seat.clock.note_skew(now);
        let peer = seat.peer;
        state.record(kind, peer, &[amount as u64]);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

    use super::*;

    #[test]
    fn a_deadline_is_due_at_the_first_microsecond_at_which_now_has_reached_it() {
        for drift_ppm in [-900_000, -200, -1, 0, 1, 333, 900_000] {
            let mut clock = ClockState::new(5_000, 0, drift_ppm);
            clock.anchor_at(1_234);
            for nanos in [6_000, 7_777_777, 123_456_789_000] {
                let deadline = Instant::from_nanos(nanos);
                let due = clock.due_micros(deadline).unwrap().max(1_234);
                assert!(clock.now(due) >= deadline);
                assert!(due == 1_234 || clock.now(due - 1) < deadline, "drift {drift_ppm}, deadline {nanos}");
            }
        }
    }

    #[test]
    fn a_change_of_drift_does_not_move_the_clocks() {
        let mut clock = ClockState::new(0, 500, 100_000);
        let before = (clock.now(1_000_000), clock.wall(1_000_000));
        clock.anchor_at(1_000_000);
        clock.drift_ppm = -100_000;
        assert_eq!(before, (clock.now(1_000_000), clock.wall(1_000_000)));
        assert_eq!(clock.now(2_000_000).as_micros(), 2_000_000);
        assert_eq!(clock.wall(2_000_000).micros, WALL_ZERO_MICROS + 500 + 2_000_000);
    }
}
