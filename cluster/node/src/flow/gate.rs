//! Admission by queueing delay. Requests beyond their class's window wait here, where they cost nothing and are certainly not applied.
//!
//! ```text
//!   arrives ─▶ the window has room ─▶ runs         waits, taking turns by key ─▶ a third of its timeout passes ─▶ refused
//! ```
//!
//! Each keyspace has its own classes, and keys take turns, so neither a hot keyspace nor a hot key gets the others refused.
//! A hot key's requests may be slow because they compete for it. If they fill the window, a few requests for other keys still start.
//! While some are refused anyway, those that have just arrived go first, because they have most of their time left.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, Instant, probe};
use tokio::sync::oneshot;

use super::distance::Distance;
use super::window::{Ending, FEW, QUEUE_ONE_IN, Sample, TIMEOUT_MAX, Window};

/// With this many classes, the idle ones are forgotten.
const CLASSES_MAX: usize = 4_096;

/// These leave request slots for other classes, and places for other keys.
const WAITING_MAX: usize = 8_192;
const WAITING_FOR_KEY_MAX: usize = 4_096;

/// Keys share this many counters of running requests. A collision only makes a key wait its turn.
const KEY_COUNTERS: usize = 32;

/// How many requests for other keys may run while hot keys fill a window.
const BESIDE_HOT_KEYS: u32 = 4;

/// A request as the gate sees it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Work {
    /// Requests of one class take about equally long for each unit.
    pub class: u64,
    /// The hash of its key.
    pub key: u64,
    pub units: u32,
    /// What it carries, and the rows that it probably reads.
    pub bytes: u32,
    /// It does not start while this many units run, whatever the window.
    pub running_max: u32,
    pub timeout: Duration,
}

impl Work {
    fn counter(&self) -> usize {
        self.key as usize % KEY_COUNTERS
    }
}

/// A request's round among the keys, and its arrival number.
type Place = (u64, u64);

struct Waiter {
    work: Work,
    arrived: Instant,
    /// Gets the units that run once it has started, and the time.
    start: oneshot::Sender<(u32, Instant)>,
}

#[derive(Default)]
struct KeyQueue {
    waiting: usize,
    last_round: u64,
}

#[derive(Default)]
struct Class {
    window: Window,
    running: u32,
    requests_by_key: [u32; KEY_COUNTERS],
    last_change: Instant,
    waiting: BTreeMap<Place, Waiter>,
    /// Those that had waited long when their turn came during an overload. They start if no other waits, the newest first.
    passed_over: BTreeMap<Place, Waiter>,
    overloaded_until: Instant,
    /// Until then, a request has recently started after a long wait.
    backlogged_until: Instant,
    keys: BTreeMap<u64, KeyQueue>,
    round: u64,
    arrivals: u64,
}

impl Class {
    fn size(&self, now: Instant) -> u32 {
        self.window.size(now < self.overloaded_until.max(self.backlogged_until))
    }

    fn has_room(&self, work: &Work, now: Instant) -> bool {
        // Requests that an outage has swallowed must not hide its end, so a full window that stands still admits one more.
        let stands_still =
            || now.saturating_since(self.last_change) >= self.window.patience(work.timeout) * work.units.div_ceil(FEW);
        self.running < self.size(now).min(work.running_max) || stands_still()
    }

    /// Whether a small request is kept out only by keys that have three or more running.
    fn has_room_beside_hot_keys(&self, work: &Work, now: Instant) -> bool {
        if work.units > 1 || self.requests_by_key[work.counter()] > 0 || self.running >= work.running_max {
            return false;
        }
        let alone = self.requests_by_key.iter().filter(|requests| **requests == 1).count() as u32;
        let room = self.size(now).min(BESIDE_HOT_KEYS);
        alone < room && self.requests_by_key.iter().any(|requests| *requests > 2)
    }

    fn start(&mut self, work: &Work, now: Instant) -> u32 {
        self.requests_by_key[work.counter()] += 1;
        self.last_change = now;
        self.running += work.units;
        self.running
    }

    fn enqueue(&mut self, waiter: Waiter) -> Option<Place> {
        if self.waiting.len() + self.passed_over.len() >= WAITING_MAX {
            return None;
        }
        let key = self.keys.entry(waiter.work.key).or_default();
        if key.waiting >= WAITING_FOR_KEY_MAX {
            return None;
        }
        key.waiting += 1;
        key.last_round = key.last_round.max(self.round) + 1;
        self.arrivals += 1;
        let place = (key.last_round, self.arrivals);
        self.waiting.insert(place, waiter);
        Some(place)
    }

    fn dequeue(&mut self, place: Place) -> Option<Waiter> {
        let waiter = self.waiting.remove(&place).or_else(|| self.passed_over.remove(&place))?;
        match self.keys.get_mut(&waiter.work.key) {
            Some(key) if key.waiting > 1 => key.waiting -= 1,
            _ => _ = self.keys.remove(&waiter.work.key),
        }
        Some(waiter)
    }

    /// The request that starts next.
    fn next(&mut self, now: Instant) -> Option<(Place, Work)> {
        while now < self.overloaded_until
            && let Some(first) = self.waiting.first_entry()
            && now.saturating_since(first.get().arrived) > first.get().work.timeout / 16
        {
            let (place, waiter) = first.remove_entry();
            self.passed_over.insert(place, waiter);
        }
        let (place, waiter) = self.waiting.first_key_value().or(self.passed_over.last_key_value())?;
        Some((*place, waiter.work))
    }

    /// Starts the waiting requests that fit.
    fn advance(&mut self, now: Instant) {
        while let Some((place, work)) = self.next(now)
            && self.has_room(&work, now)
            && let Some(Waiter { start, arrived, .. }) = self.dequeue(place)
        {
            if now.saturating_since(arrived) > work.timeout / QUEUE_ONE_IN {
                self.backlogged_until = now + work.timeout / 4;
            }
            self.round = self.round.max(place.0);
            if start.send((self.running + work.units, now)).is_ok() {
                self.start(&work, now);
            }
        }
    }
}

/// The classes of one node.
#[derive(Default)]
pub(crate) struct Gate {
    classes: Mutex<BTreeMap<u64, Class>>,
    distance: Mutex<Distance>,
}

/// An admitted request's share of its window.
pub(crate) struct Pass<'g> {
    gate: &'g Gate,
    work: Work,
    running: u32,
    pub began: Instant,
    ended: Option<(Ending, Instant)>,
}

impl Gate {
    fn classes(&self) -> MutexGuard<'_, BTreeMap<u64, Class>> {
        self.classes.lock()
    }

    fn distance(&self) -> MutexGuard<'_, Distance> {
        self.distance.lock()
    }

    /// Notes how long a majority has just taken to answer a probe, and how long it takes to sync.
    pub(crate) async fn record_distance(&self, round_trip: Duration, sync: Duration, clock: &impl Clock) {
        let due = clock.now() + Duration::from_millis(1);
        clock.sleep_until(due).await;
        let now = clock.now();
        self.distance().record(round_trip, sync, now.saturating_since(due), now);
    }

    fn pass(&self, work: Work, running: u32, began: Instant) -> Pass<'_> {
        Pass { gate: self, work, running, began, ended: None }
    }

    /// `None` if the request must wait.
    pub(crate) fn try_enter(&self, work: Work, now: Instant) -> Option<Pass<'_>> {
        let mut classes = self.classes();
        if classes.len() >= CLASSES_MAX && !classes.contains_key(&work.class) {
            classes.retain(|_, class| class.running > 0 || !class.keys.is_empty());
        }
        let class = classes.entry(work.class).or_default();
        let may_start =
            (class.waiting.is_empty() && class.has_room(&work, now)) || class.has_room_beside_hot_keys(&work, now);
        may_start.then(|| self.pass(work, class.start(&work, now), now))
    }

    /// Waits for room. `None` if the request is refused. It must not be cancelled.
    pub(crate) async fn enter(&self, work: Work, clock: &impl Clock) -> Option<Pass<'_>> {
        probe("admission: a request waits");
        let arrived = clock.now();
        let until = arrived + work.timeout / 3;
        let (start, mut started) = oneshot::channel();
        let place = self.classes().entry(work.class).or_default().enqueue(Waiter { work, arrived, start })?;
        loop {
            let now = clock.now();
            let check = {
                let mut classes = self.classes();
                let class = classes.get_mut(&work.class)?;
                class.advance(now);
                if now >= until && class.dequeue(place).is_some() {
                    class.overloaded_until = now + work.timeout;
                    return None;
                }
                // In a long queue, other requests come and go often enough to notice a window that stands still.
                let is_long = class.waiting.len() + class.passed_over.len() > FEW as usize;
                if is_long { until } else { now + class.window.patience(work.timeout).max(work.timeout / 16) }
            };
            tokio::select! {
                biased;
                admission = &mut started => {
                    let (running, admitted) = admission.ok()?;
                    let pass = self.pass(work, running, clock.now());
                    // A busy or paused process may run this task late.
                    let lag = pass.began.saturating_since(admitted);
                    self.classes().get_mut(&work.class)?.window.record_start(lag, pass.began);
                    return (pass.began < arrived + work.timeout / 2).then_some(pass);
                }
                () = clock.sleep_until(check.min(until)) => {}
            }
        }
    }
}

impl Pass<'_> {
    pub(crate) fn end(mut self, ending: Ending, now: Instant) {
        self.ended = Some((ending, now));
    }
}

impl Drop for Pass<'_> {
    fn drop(&mut self) {
        let Work { class, units, bytes, timeout, .. } = self.work;
        let (ending, now) = self.ended.unwrap_or((Ending::Failed, self.began));
        let took = now.saturating_since(self.began);
        // A request that is quicker than any target needs no allowance, and takes no further lock.
        let is_quick = took < timeout.min(TIMEOUT_MAX) / (4 * QUEUE_ONE_IN);
        let (round_trip, sync) = if is_quick { Default::default() } else { self.gate.distance().get(now) };
        let mut classes = self.gate.classes();
        let Some(class) = classes.get_mut(&class) else { return };
        class.running -= units;
        class.requests_by_key[self.work.counter()] -= 1;
        if ending.is_success() {
            class.last_change = now;
        }
        class
            .window
            .record(Sample { units, bytes, running: self.running, timeout, took, round_trip, sync, ending }, now);
        class.advance(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn work(class: u64, key: u64) -> Work {
        Work { class, key, units: 1_000, bytes: 0, running_max: u32::MAX, timeout: Duration::from_secs(1) }
    }

    #[test]
    fn a_key_does_not_wait_behind_the_backlog_of_a_hot_one() {
        let mut class = Class::default();
        for key in [7, 7, 7, 1, 7, 2] {
            class
                .enqueue(Waiter { work: work(0, key), arrived: Instant::default(), start: oneshot::channel().0 })
                .unwrap();
        }
        assert!(class.waiting.values().map(|waiter| waiter.work.key).eq([7, 1, 2, 7, 7, 7]));
    }

    #[test]
    fn a_hot_key_that_fills_the_window_leaves_room_for_a_few_others() {
        let gate = Gate::default();
        let enter = |key| gate.try_enter(Work { units: 1, ..work(0, key) }, Instant::default());
        let hot: Vec<_> = std::iter::from_fn(|| enter(7)).collect();
        assert_eq!(hot.len(), 16);
        let others = [1, 1, 2, 3, 4, 5].map(enter);
        assert_eq!(others.each_ref().map(Option::is_some), [true, false, true, true, true, false]);
    }

    #[test]
    fn a_long_wait_ends_the_tolerance_before_any_request_is_refused() {
        let size_after = |waited| {
            let (mut class, start) = (Class::default(), Instant::default());
            let work = Work { units: 1, ..work(0, 0) };
            let slow = Sample {
                units: 1,
                bytes: 0,
                running: 8,
                timeout: work.timeout,
                took: work.timeout / 4,
                round_trip: Duration::ZERO,
                sync: Duration::ZERO,
                ending: Ending::Succeeded,
            };
            class.window.record(slow, start + slow.took);
            let (sender, _receiver) = oneshot::channel();
            class.enqueue(Waiter { work, arrived: start, start: sender }).unwrap();
            class.advance(start + waited);
            class.size(start + waited)
        };
        assert_eq!([100, 150].map(|millis| size_after(Duration::from_millis(millis))), [8, 4]);
    }

    #[test]
    fn a_full_window_holds_up_only_its_own_class_and_not_for_ever() {
        let gate = Gate::default();
        let now = Instant::default();
        let _running = gate.try_enter(work(0, 0), now).unwrap();
        assert!(gate.try_enter(work(0, 1), now).is_none());
        assert!(gate.try_enter(work(1, 0), now).is_some());
        assert!(gate.try_enter(work(0, 1), now + Duration::from_secs(30)).is_some());
    }
}
