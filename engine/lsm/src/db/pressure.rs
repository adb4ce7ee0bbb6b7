//! Back-pressure: delays writes so that the flush and compaction backlog stays within what memory and disk can sustain.
//!
//! ```text
//!   pressure p   0 with one frozen memtable and level 0 near its trigger; 1 at four memtables, or far above the trigger
//!   rate         measured flush throughput times (1.25 - p), but at least a sixteenth of that throughput
//!   a write      waits until the bytes ahead of it have passed at that rate: microseconds for small writes
//! ```
//!
//! There is no hard write stall: the delay grows with the backlog, up to 32 ms per write. Delays below a millisecond accumulate,
//! because timers are coarse. All arithmetic uses integers, so that simulations compute the same delays on every machine.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

use super::core::Core;
use crate::compaction::{Debt, debt};
use crate::error::Error;
use crate::format::Sequence;
use crate::world::{Clock, Instant, World, probe};

/// The longest that a write waits, in nanoseconds.
const WAIT_NANOS_MAX: u64 = 32_000_000;

/// Shorter delays carry over to the next write.
const WAIT_NANOS_MIN: u64 = 1_000_000;

/// The assumed flush throughput in bytes per second, before any has been measured.
const DRAIN_BYTES_FIRST: u64 = 64 * 1024 * 1024;

/// How long a near stall stays in the reported pressure: long enough to be noticed on a dashboard.
const REMEMBERED: Duration = Duration::from_secs(10);

/// The minimum memtable fill, in percent, for estimating its fill rate.
const FILLED_LEAST: u64 = 25;

/// Until the active memtable is this full, in percent, the flush of its predecessor can afford to pause.
const FILLED_URGENT: u64 = 50;

/// Full pressure, at which writes are limited to a quarter of the flush throughput.
const FULL: u64 = 1_000;

/// The write rate limiter.
#[derive(Debug)]
pub(super) struct Pressure {
    /// The admitted rate in bytes per second; 0 for unlimited.
    rate_bytes: AtomicU64,
    drain_bytes: AtomicU64,
    /// The time by which all bytes admitted so far will have passed at that rate.
    paid_until: Mutex<Instant>,
    race: Mutex<Race>,
}

/// Tracks the active memtable's fill against the flush of its predecessor. If it fills up first, writers are delayed.
#[derive(Debug, Clone, Copy, Default)]
struct Race {
    /// When the active memtable started accepting writes.
    began: Instant,
    /// How long flushes take for each MiB of a memtable.
    flush_nanos_per_mib: u64,
    /// When the last flush ended, and the active memtable's fill at that time, in percent.
    last: Option<(Instant, u64)>,
    /// The same for the recent flush that came closest to a stall.
    nearest: Option<(Instant, u64)>,
}

impl Race {
    /// Records a completed flush.
    fn flushed(&mut self, now: Instant, bytes: u64, took: Duration, filled: u64) {
        let seen = (took.as_nanos() << 20) / u128::from(bytes.max(1));
        let seen = u64::try_from(seen).unwrap_or(u64::MAX / 2).min(u64::MAX / 2);
        let before = self.flush_nanos_per_mib;
        self.flush_nanos_per_mib = if before == 0 { seen } else { before / 2 + seen / 2 };
        self.last = Some((now, filled));
        if self.remembered(now) <= filled {
            self.nearest = self.last;
        }
    }

    fn remembered(&self, now: Instant) -> u64 {
        let flushes = [self.last, self.nearest].into_iter().flatten();
        flushes.filter(|(at, _)| now.saturating_since(*at) < REMEMBERED).map(|(_, filled)| filled).max().unwrap_or(0)
    }

    /// The projected memtable fill in percent when the flush ends, at the current write rate. Never below the recent peak.
    fn foreseen(&self, now: Instant, frozen_bytes: u64, filled: u64) -> u64 {
        let lately = self.remembered(now);
        if frozen_bytes == 0 || filled < FILLED_LEAST {
            return lately;
        }
        let takes_nanos = (u128::from(frozen_bytes) * u128::from(self.flush_nanos_per_mib)) >> 20;
        let passed_nanos = now.saturating_since(self.began).as_nanos().max(1);
        let at_end = takes_nanos * u128::from(filled) / passed_nanos;
        lately.max(filled).max(u64::try_from(at_end).unwrap_or(u64::MAX))
    }
}

impl Pressure {
    pub(super) fn new() -> Self {
        Self {
            rate_bytes: AtomicU64::new(0),
            drain_bytes: AtomicU64::new(DRAIN_BYTES_FIRST),
            paid_until: Mutex::new(Instant::default()),
            race: Mutex::default(),
        }
    }

    fn race(&self) -> MutexGuard<'_, Race> {
        self.race.lock()
    }

    /// Records a switch to a new memtable.
    pub(super) fn froze(&self, now: Instant) {
        self.race().began = now;
    }

    /// Records that a memtable of `memtable_bytes` was flushed and released.
    pub(super) fn let_go(&self, core: &Core, memtable_bytes: u64, began: Instant) {
        let now = core.world.clock().now();
        // If another memtable is already frozen, it filled up before this flush ended.
        let filled = if core.frozen_bytes() > 0 { 99 } else { filled(core).min(99) };
        self.race().flushed(now, memtable_bytes, now.saturating_since(began), filled);
    }

    /// How close each cause of back-pressure is to throttling writes.
    pub(super) fn parts(&self, core: &Core) -> [BacklogPart; 3] {
        let backlog = Backlog::of(core);
        let mut parts = backlog.parts();
        if parts[0].percent < 100 {
            let foreseen = self.race().foreseen(core.world.clock().now(), backlog.frozen_bytes, filled(core));
            parts[0].percent = foreseen.min(99);
        }
        parts
    }

    /// Updates the flush throughput estimate.
    pub(super) fn flushed(&self, bytes: u64, took: Duration) {
        let nanos = u64::try_from(took.as_nanos()).unwrap_or(u64::MAX).max(1);
        if bytes < 4096 {
            return;
        }
        let seen = (u128::from(bytes) * 1_000_000_000 / u128::from(nanos)).min(1 << 40) as u64;
        let before = self.drain_bytes.load(Ordering::Relaxed);
        self.drain_bytes.store((before * 3 + seen.max(1024)) / 4, Ordering::Relaxed);
    }

    /// Recomputes the admitted rate from the backlog.
    pub(super) fn update(&self, core: &Core) {
        let backlog = Backlog::of(core);
        let drain_bytes = self.drain_bytes.load(Ordering::Relaxed);
        self.rate_bytes.store(backlog.admitted_bytes_per_second(drain_bytes), Ordering::Relaxed);
    }

    pub(super) fn is_throttling(&self) -> bool {
        self.rate_bytes.load(Ordering::Relaxed) != 0
    }

    /// The time until which a write of `bytes` must wait; `None` for no delay.
    pub(super) fn wait(&self, bytes: usize, clock: &impl Clock) -> Option<Instant> {
        let rate = self.rate_bytes.load(Ordering::Relaxed);
        if rate == 0 {
            return None;
        }
        let now = clock.now();
        let cost = Duration::from_nanos((bytes as u64).saturating_mul(1_000_000_000) / rate);
        let mut paid_until = self.paid_until.lock();
        let begins = (*paid_until).max(now);
        let latest = now + Duration::from_nanos(WAIT_NANOS_MAX);
        *paid_until = (begins + cost).min(latest);
        let until = *paid_until;
        drop(paid_until);
        (until.saturating_since(now) >= Duration::from_nanos(WAIT_NANOS_MIN)).then_some(until)
    }
}

impl Core {
    /// Whether the flush of the memtable that ends at `last` must not pause: a caller waits for it, or memory or space is running out.
    pub(super) fn is_flush_urgent(&self, last: Sequence) -> bool {
        self.flush_awaited.load(Ordering::Relaxed) >= last.0
            || self.view.load().frozen.len() > 1
            || filled(self) >= FILLED_URGENT
            || self.is_short_of_space()
    }

    /// Fails if too many memtables await a flush to freeze another. It waits briefly first, because one large batch can exceed the limit
    /// on an idle disk.
    pub(super) async fn wait_for_memory(&self) -> Result<(), Error> {
        let limit = self.options.memory_bytes.saturating_mul(2).max(self.options.memtable_bytes * 8) as u64;
        if self.frozen_bytes() <= limit {
            return Ok(());
        }
        probe("commit: too many memtables await a flush");
        let deadline = self.world.clock().now() + Duration::from_nanos(WAIT_NANOS_MAX);
        while self.frozen_bytes() > limit {
            if self.world.clock().now() >= deadline {
                return Err(Error::Overloaded { frozen_bytes: self.frozen_bytes() });
            }
            self.rest(&self.done_bell, deadline).await;
        }
        // A flush may have poisoned the engine meanwhile.
        self.check_poison()
    }
}

/// The active memtable's fill, in percent.
fn filled(core: &Core) -> u64 {
    let bytes = core.view.load().memtable.usage().needed_bytes();
    bytes as u64 * 100 / (core.options.memtable_bytes as u64).max(1)
}

/// The position of `amount` between `from` and `to`, in thousandths, capped at 2,000.
fn over(amount: u64, from: u64, to: u64) -> u64 {
    if amount <= from || to <= from {
        return 0;
    }
    (u128::from(amount - from) * u128::from(FULL) / u128::from(to - from)).min(u128::from(FULL * 2)) as u64
}

/// Pending flush and compaction work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backlog {
    /// The size in bytes at which a memtable is flushed.
    pub memtable_bytes: u64,
    /// Bytes of memtables waiting to be flushed.
    pub frozen_bytes: u64,
    /// Compaction debt: how far the tree is from its target shape.
    pub debt: Debt,
    /// All tables, in bytes.
    pub table_bytes: u64,
}

/// Level 0 runs above the trigger at which throttling starts, and at which it reaches full pressure.
const RUNS_OVER: (u64, u64) = (8, 32);

/// The compaction debt, in memtables, that never causes throttling, however small the database.
const MEMTABLES_OWED: u64 = 64;

/// One cause of back-pressure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
pub struct BacklogPart {
    /// The kind of backlog.
    pub cause: &'static str,
    /// The backlog as a percentage of the threshold. Throttling starts at 100.
    pub percent: u64,
    /// The backlog, in bytes or sorted runs.
    pub amount: u64,
    /// The threshold at which throttling starts, in the same unit.
    pub writers_wait_from: u64,
}

impl Backlog {
    /// The engine's current backlog.
    pub(super) fn of(core: &Core) -> Self {
        let view = core.view.load();
        Self {
            memtable_bytes: core.options.memtable_bytes as u64,
            frozen_bytes: core.frozen_bytes(),
            debt: debt(&view.shape, &core.options.strategy),
            table_bytes: view.shape.bytes_total(),
        }
    }

    /// How close each cause of back-pressure is to throttling writes. The memtable figure changes in large steps; `Db::pressure`
    /// projects the next step.
    pub fn parts(&self) -> [BacklogPart; 3] {
        let part = |cause, amount: u64, free: u64| {
            let percent = (u128::from(amount) * 100 / u128::from(free.max(1))).min(u128::from(u64::MAX)) as u64;
            BacklogPart { cause, percent, amount, writers_wait_from: free }
        };
        [
            part("memtables waiting to be flushed", self.frozen_bytes, self.memory_free()),
            part("sorted runs in level 0", self.debt.level0_runs_over, RUNS_OVER.0 + 1),
            part("bytes waiting to be compacted", self.debt.bytes, self.owed_free()),
        ]
    }

    /// Bytes of frozen memtables allowed without throttling.
    fn memory_free(&self) -> u64 {
        self.memtable_bytes.max(1) * 5 / 4
    }

    /// Bytes of compaction debt allowed without throttling.
    fn owed_free(&self) -> u64 {
        (self.memtable_bytes.max(1) * MEMTABLES_OWED).max(self.table_bytes / 2)
    }

    /// The admitted write rate for a flush throughput of `drain_bytes`, both in bytes per second; 0 for unlimited.
    pub fn admitted_bytes_per_second(&self, drain_bytes: u64) -> u64 {
        let memtable_bytes = self.memtable_bytes.max(1);
        let by_memory = over(self.frozen_bytes, self.memory_free(), memtable_bytes * 4);
        let by_runs = over(self.debt.level0_runs_over, RUNS_OVER.0, RUNS_OVER.1);
        let owed_bytes = self.owed_free();
        let by_bytes = over(self.debt.bytes, owed_bytes, owed_bytes.saturating_mul(4));
        match by_memory.max(by_runs).max(by_bytes) {
            0 => 0,
            pressure => (drain_bytes / FULL * (FULL * 5 / 4).saturating_sub(pressure)).max(drain_bytes / 16).max(1024),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::WallTime;

    #[derive(Clone)]
    struct Still(u64);

    impl Clock for Still {
        fn now(&self) -> Instant {
            Instant::from_nanos(self.0)
        }

        fn wall(&self) -> WallTime {
            WallTime::default()
        }

        async fn sleep_until(&self, _deadline: Instant) {}
    }

    #[test]
    fn small_waits_are_saved_up_and_none_is_longer_than_the_most() {
        let pressure = Pressure::new();
        let clock = Still(5);
        assert_eq!(pressure.wait(1 << 20, &clock), None, "no delay applies");
        pressure.rate_bytes.store(1_000_000, Ordering::Relaxed);
        assert_eq!(pressure.wait(400, &clock), None);
        assert_eq!(pressure.wait(400, &clock), None);
        assert_eq!(pressure.wait(400, &clock), Some(Instant::from_nanos(1_200_005)));
        for _ in 0..100 {
            let until = pressure.wait(1 << 20, &clock).expect("a wait");
            assert!(until <= Instant::from_nanos(5 + WAIT_NANOS_MAX));
        }
    }

    #[test]
    fn a_memtable_that_will_be_full_before_the_flush_ends_is_seen_coming() {
        let at = |milliseconds: u64| Instant::from_nanos(milliseconds * 1_000_000);
        let mib = 1 << 20;
        let mut race = Race::default();
        // A flush of 64 MiB takes 640 ms. The next memtable was a third full by then.
        race.flushed(at(1_000), 64 * mib, Duration::from_millis(640), 33);
        assert_eq!(race.foreseen(at(1_500), 0, 60), 33, "between flushes, the last flush gives the estimate");
        race.began = at(2_000);
        assert_eq!(race.foreseen(at(2_010), 64 * mib, 2), 33, "too early for an estimate");
        assert_eq!(race.foreseen(at(2_500), 64 * mib, 50), 64, "full after a second, and the flush takes 640 ms");
        assert_eq!(race.foreseen(at(2_125), 64 * mib, 25), 128, "full after half a second");
        assert_eq!(race.foreseen(at(3_000), 64 * mib, 90), 90, "the flush takes longer than the last one");
        race.flushed(at(3_100), 64 * mib, Duration::from_millis(640), 95);
        race.flushed(at(4_000), 64 * mib, Duration::from_millis(640), 20);
        assert_eq!(race.foreseen(at(4_100), 0, 0), 95, "a near miss is remembered");
        assert_eq!(race.foreseen(at(13_200), 0, 0), 20);
        assert_eq!(race.foreseen(at(14_000), 0, 95), 0, "nothing was flushed for a while");
    }

    #[test]
    fn the_way_to_full_pressure_has_no_step() {
        assert_eq!((over(5, 5, 10), over(7, 5, 9), over(9, 5, 9), over(100, 5, 9)), (0, 500, 1_000, 2_000));
    }
}
