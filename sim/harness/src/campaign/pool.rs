//! A worker pool that delivers results in input order.
//!
//! ```text
//!   items ──▶ worker │ worker │ worker ──▶ queue of slots ──▶ consumed in input order
//!             at most WINDOW items ahead of the first unconsumed result
//! ```
//!
//! Ordered delivery keeps the results file a prefix of the full campaign, which is all that resuming needs. The window bounds the
//! queue even if one run is slow. No other file in this module spawns threads.

use std::ops::ControlFlow;
use std::sync::mpsc;
use std::thread;

use parking_lot::Mutex;

/// Maximum number of items that are running or finished but not yet consumed.
const WINDOW: u64 = 1_024;

/// Runs `make` on every item, `jobs` at a time, and passes the results to `take` in input order on the calling thread. Stops
/// early if `take` breaks, or if `may_start` returns false before an item starts. In the latter case, in-flight results are delivered.
pub(super) fn for_each_in_order<Item: Copy + Send, Result: Send>(
    items: impl Iterator<Item = Item> + Send,
    jobs: usize,
    may_start: &(dyn Fn() -> bool + Sync),
    make: &(dyn Fn(Item) -> Result + Sync),
    mut take: impl FnMut(Item, Result) -> ControlFlow<()>,
) {
    let items = Mutex::new(items.take_while(|_| may_start()).fuse());
    // Queues a slot for the next item's result, once the window has room. The lock keeps the slots in input order.
    let claim = |slots: &mpsc::SyncSender<mpsc::Receiver<(Item, Result)>>| {
        let mut items = items.lock();
        let (sender, slot) = mpsc::sync_channel(1);
        slots.send(slot).ok()?;
        Some((items.next()?, sender))
    };
    thread::scope(|scope| {
        // The slot that is being awaited has left the queue. Dropping the queue releases the workers.
        let (slots, queue) = mpsc::sync_channel(WINDOW as usize - 1);
        for slots in std::iter::repeat_n(slots, jobs.max(1)) {
            scope.spawn(move || {
                while let Some((item, sender)) = claim(&slots) {
                    let _ = sender.send((item, make(item)));
                }
            });
        }
        // A slot stays empty if no item was left for it, or if `make` panicked.
        let _ = queue.into_iter().map_while(|slot| slot.recv().ok()).try_for_each(|(item, result)| take(item, result));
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
        for_each_in_order(0..u64::MAX, 4, &|| true, &|_| spin(1), |_, _| {
            taken += 1;
            if taken == 10 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        assert_eq!(taken, 10);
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
