//! A worker pool that delivers results in input order.
//!
//! ```text
//!   items ──▶ worker │ worker │ worker ──▶ reorder buffer ──▶ consumed in input order
//!             at most WINDOW items ahead of the first unconsumed result
//! ```
//!
//! Ordered delivery keeps the results file a prefix of the full campaign, which is all that resuming needs. The window bounds the
//! buffer even if one run is slow. No other file in this module spawns threads.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;

/// Maximum number of items that are running or finished but not yet consumed.
const WINDOW: u64 = 1_024;

/// What workers share.
struct Queue<I, Item, Result> {
    items: I,
    /// The number of the next item.
    next: u64,
    /// The number of the next result to consume.
    taken: u64,
    finished: BTreeMap<u64, (Item, Result)>,
    /// Number of items in flight.
    in_flight: usize,
    /// Whether workers must stop starting new items.
    closed: bool,
}

/// Runs `make` on every item, `jobs` at a time, and passes the results to `take` in input order on the calling thread. Stops
/// early if `take` breaks, or if `may_start` returns false before an item starts. In the latter case, in-flight results are delivered.
pub(super) fn for_each_in_order<Item: Copy + Send, Result: Send>(
    items: impl Iterator<Item = Item> + Send,
    jobs: usize,
    may_start: &(dyn Fn() -> bool + Sync),
    make: &(dyn Fn(Item) -> Result + Sync),
    mut take: impl FnMut(Item, Result) -> ControlFlow<()>,
) {
    let queue = Queue { items, next: 0, taken: 0, finished: BTreeMap::new(), in_flight: 0, closed: false };
    let queue = Mutex::new(queue);
    let changed = Condvar::new();
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| work(&queue, &changed, may_start, make));
        }
        // Releases the workers on every exit path.
        let _closing = CloseOnDrop { queue: &queue, changed: &changed };
        let mut state = lock(&queue);
        loop {
            let next = state.taken;
            if let Some((item, result)) = state.finished.remove(&next) {
                state.taken += 1;
                drop(state);
                changed.notify_all();
                let flow = take(item, result);
                state = lock(&queue);
                if flow.is_break() {
                    return;
                }
            } else if state.closed && state.in_flight == 0 {
                return;
            } else {
                state = changed.wait(state).unwrap_or_else(PoisonError::into_inner);
            }
        }
    });
}

/// Runs `make` on every item, `jobs` at a time, and returns the results in input order.
pub fn map_in_parallel<Item: Copy + Send, Result: Send>(
    items: impl Iterator<Item = Item> + Send,
    jobs: usize,
    make: impl Fn(Item) -> Result + Sync,
) -> Vec<Result> {
    let (_, items_max) = items.size_hint();
    let mut results = Vec::new();
    for_each_in_order(items, jobs.min(items_max.unwrap_or(jobs)), &|| true, &make, |_, result| {
        results.push(result);
        ControlFlow::Continue(())
    });
    results
}

fn work<Item: Copy, Result>(
    queue: &Mutex<Queue<impl Iterator<Item = Item>, Item, Result>>,
    changed: &Condvar,
    may_start: &(dyn Fn() -> bool + Sync),
    make: &(dyn Fn(Item) -> Result + Sync),
) {
    loop {
        let mut state = lock(queue);
        while !state.closed && state.next >= state.taken + WINDOW {
            state = changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        let item = if state.closed || !may_start() { None } else { state.items.next() };
        let Some(item) = item else {
            state.closed = true;
            changed.notify_all();
            return;
        };
        let number = state.next;
        state.next += 1;
        state.in_flight += 1;
        drop(state);
        // A panic in `make` must not leave the others waiting for its result.
        let in_flight = InFlight { queue, changed };
        let result = make(item);
        lock(queue).finished.insert(number, (item, result));
        drop(in_flight);
    }
}

/// Stops workers from starting new items when dropped.
struct CloseOnDrop<'d, I, Item, Result> {
    queue: &'d Mutex<Queue<I, Item, Result>>,
    changed: &'d Condvar,
}

impl<I, Item, Result> Drop for CloseOnDrop<'_, I, Item, Result> {
    fn drop(&mut self) {
        lock(self.queue).closed = true;
        self.changed.notify_all();
    }
}

/// Marks an item as finished and wakes waiters when dropped.
struct InFlight<'d, I, Item, Result> {
    queue: &'d Mutex<Queue<I, Item, Result>>,
    changed: &'d Condvar,
}

impl<I, Item, Result> Drop for InFlight<'_, I, Item, Result> {
    fn drop(&mut self) {
        let mut state = lock(self.queue);
        state.in_flight -= 1;
        if thread::panicking() {
            state.closed = true;
        }
        drop(state);
        self.changed.notify_all();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    fn spin(turns: u64) -> u64 {
        (0..turns * 1_000).fold(turns, |sum, turn| std::hint::black_box(sum.wrapping_mul(31).wrapping_add(turn)))
    }

    #[test]
    fn results_are_delivered_in_input_order_for_any_number_of_jobs() {
        for jobs in [1, 2, 8] {
            let mut taken = Vec::new();
            let slow_first = |item: u64| if item.is_multiple_of(7) { spin(50) } else { spin(1) };
            for_each_in_order(0..200_u64, jobs, &|| true, &slow_first, |item, _| {
                taken.push(item);
                ControlFlow::Continue(())
            });
            assert!(taken.iter().copied().eq(0..200), "{jobs} jobs: {taken:?}");
        }
    }

    #[test]
    fn the_window_bounds_the_items_in_flight() {
        let begun = AtomicU64::new(0);
        let most = AtomicU64::new(0);
        let taken = AtomicU64::new(0);
        let make = |item: u64| {
            let ahead = begun.fetch_add(1, Ordering::SeqCst) + 1 - taken.load(Ordering::SeqCst);
            most.fetch_max(ahead, Ordering::SeqCst);
            // The first job blocks until the window is full, and a little longer.
            while item == 0 && begun.load(Ordering::SeqCst) < WINDOW {
                thread::yield_now();
            }
            (0..if item == 0 { 1_000 } else { 0 }).for_each(|_| thread::yield_now());
        };
        for_each_in_order(0..5_000_u64, 4, &|| true, &make, |_, _| {
            taken.fetch_add(1, Ordering::SeqCst);
            ControlFlow::Continue(())
        });
        let most = most.load(Ordering::SeqCst);
        // A result is counted here shortly after the driver consumes it.
        assert!((WINDOW..=WINDOW + 1).contains(&most), "{most} were in flight at once");
    }

    #[test]
    fn nothing_is_delivered_after_a_break() {
        let mut taken = 0;
        for_each_in_order(0..u64::MAX, 4, &|| true, &spin_little, |_, _| {
            taken += 1;
            if taken == 10 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        assert_eq!(taken, 10);
    }

    fn spin_little(_: u64) -> u64 {
        spin(1)
    }

    #[test]
    fn in_flight_results_are_delivered_after_the_deadline() {
        let begun = AtomicU64::new(0);
        let mut taken = Vec::new();
        let may_start = || begun.load(Ordering::SeqCst) < 50;
        let make = |item: u64| (begun.fetch_add(1, Ordering::SeqCst), spin(item % 5));
        for_each_in_order(0..u64::MAX, 3, &may_start, &make, |item, _| {
            taken.push(item);
            ControlFlow::Continue(())
        });
        assert_eq!(taken.len() as u64, begun.load(Ordering::SeqCst));
        assert!(taken.iter().copied().eq(0..taken.len() as u64), "{taken:?}");
    }
}
