//! The clock abstraction: a monotonic clock and a wall clock.
//!
//! ```text
//!   now    ──────────────────────────────────────▶   monotonic; arbitrary origin; only differences are meaningful
//!   wall   ───────▶  ◀──┐ ───────▶   ┌───────▶        microseconds since 1970; steps, drifts, differs between nodes
//! ```
//!
//! Deadlines and timeouts use `now`. Only timestamps and human-readable output use `wall`, and they must tolerate jumps.

use std::future::Future;
use std::ops::Add;
use std::time::Duration;

/// A point on a process's monotonic clock, in nanoseconds since an arbitrary zero. Never comparable across processes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Instant(u64);

impl Instant {
    /// The instant `nanos` nanoseconds after the clock's zero.
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// The instant `micros` microseconds after the clock's zero.
    pub const fn from_micros(micros: u64) -> Self {
        Self(micros * 1_000)
    }

    /// Nanoseconds since the clock's zero.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Whole microseconds since the clock's zero.
    pub const fn as_micros(self) -> u64 {
        self.0 / 1_000
    }

    /// Time elapsed since `earlier`, or zero if `earlier` is later.
    pub const fn saturating_since(self, earlier: Instant) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;

    /// Saturates instead of wrapping, so an overflowing deadline never expires.
    fn add(self, duration: Duration) -> Instant {
        Instant(self.0.saturating_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }
}

/// A reading of this node's wall clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct WallTime {
    /// Microseconds since 1970-01-01T00:00:00Z.
    pub micros: u64,
}

/// A process's clocks.
///
/// Guaranteed: `now` never decreases within a process. `sleep_until(t)` completes only once `now() >= t`, and immediately if `t`
/// has passed. Dropping a sleep cancels it without side effects.
///
/// Not guaranteed: that `wall` is monotonic, advances at the rate of `now` or agrees with other nodes, or that a sleep ends soon
/// after its deadline (a paused process wakes late).
pub trait Clock: Clone + Send + Sync + 'static {
    /// The monotonic clock.
    fn now(&self) -> Instant;
    /// The wall clock, which may jump either way.
    fn wall(&self) -> WallTime;
    /// Waits until `now()` has reached `deadline`.
    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send;
}
