//! Load on real nodes, for `bench`, the experiments and `cargo group-peers`: concurrent clients that each have one operation in flight.
//!
//! ```text
//!   Load::start ─▶ each client: while let Some(turn) = turns.next().await { ..; turns.end(turn, &result).await } ─▶ Tally
//! ```
//!
//! The clients decide what an operation does. This file decides when it starts, and counts how it ends.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use indicatif::ProgressBar;
use parking_lot::{Mutex, MutexGuard};
use stormglass_client::Error;
use tokio::task::JoinHandle;
use tokio::time::{sleep, sleep_until};

use crate::error::Failed;

/// Latencies above an hour count as an hour.
const HOUR_MICROS: u64 = 3_600_000_000;

/// When a load ends, and how fast it goes. By default it goes as fast as it can, until it is stopped.
pub(crate) struct Plan {
    pub(crate) operations: u64,
    /// No operation starts after this time.
    pub(crate) time: Option<Duration>,
    /// Operations per second. One that starts late is timed from when it was due, so that a stall is not hidden.
    pub(crate) rate: Option<u64>,
    pub(crate) progress: ProgressBar,
}

impl Default for Plan {
    fn default() -> Self {
        Self { operations: u64::MAX, time: None, rate: None, progress: ProgressBar::hidden() }
    }
}

/// How the operations have ended.
pub(crate) struct Tally {
    pub(crate) ok: u64,
    pub(crate) not_applied: u64,
    pub(crate) unknown: u64,
    /// Why one of the operations failed.
    pub(crate) failure: Option<String>,
    /// Of all operations, also those that failed.
    pub(crate) latency_micros: Histogram<u64>,
}

impl Default for Tally {
    fn default() -> Self {
        let latency_micros =
            Histogram::new_with_max(HOUR_MICROS, 3).expect("three significant digits is a valid precision");
        Self { ok: 0, not_applied: 0, unknown: 0, failure: None, latency_micros }
    }
}

impl Tally {
    pub(crate) fn add(&mut self, took: Duration, error: Option<&Error>) {
        match error {
            None => self.ok += 1,
            Some(error) if error.is_unknown() => self.unknown += 1,
            Some(_) => self.not_applied += 1,
        }
        if self.failure.is_none() {
            self.failure = error.map(|error| error.message.clone());
        }
        self.latency_micros.saturating_record(u64::try_from(took.as_micros()).unwrap_or(u64::MAX).max(1));
    }

    pub(crate) fn operations(&self) -> u64 {
        self.ok + self.not_applied + self.unknown
    }

    pub(crate) fn millis(&self, quantile: f64) -> f64 {
        self.latency_micros.value_at_quantile(quantile) as f64 / 1_000.0
    }
}

/// What the clients of a load share.
pub(crate) struct Turns {
    plan: Plan,
    started: Instant,
    next: AtomicU64,
    is_stopped: AtomicBool,
    /// The least time between the starts of one client's operations.
    period_micros: AtomicU64,
    tally: Mutex<Tally>,
}

/// The permission for one operation.
pub(crate) struct Turn {
    /// Counts the operations of all clients, from 0.
    pub(crate) number: u64,
    began: Instant,
}

impl Turns {
    /// Waits until the next operation is due; `None` once the load is over.
    pub(crate) async fn next(&self) -> Option<Turn> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let now = Instant::now();
        let due =
            self.plan.rate.map_or(now, |rate| self.started + Duration::from_secs_f64(number as f64 / rate as f64));
        let is_late = self.plan.time.is_some_and(|time| due.max(now) >= self.started + time);
        if number >= self.plan.operations || is_late || self.is_stopped() {
            return None;
        }
        if due <= now {
            return Some(Turn { number, began: due });
        }
        sleep_until(due.into()).await;
        // A timer may end a millisecond late, which is no latency of the node.
        Some(Turn { number, began: Instant::now() })
    }

    /// Counts the operation, and pauses the client if the load is throttled.
    pub(crate) async fn end<T>(&self, turn: Turn, result: &Result<T, Error>) {
        let took = turn.began.elapsed();
        self.tally.lock().add(took, result.as_ref().err());
        self.plan.progress.inc(1);
        let period = Duration::from_micros(self.period_micros.load(Ordering::Relaxed));
        if period > took {
            sleep(period - took).await;
        }
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    /// The time since the load began.
    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}

/// Running clients, each of which returns a `T`.
pub(crate) struct Load<T> {
    turns: Arc<Turns>,
    clients: Vec<JoinHandle<Result<T, Failed>>>,
}

impl<T: Send + 'static> Load<T> {
    /// Spawns `run` for each of `clients`.
    pub(crate) fn start<Client, Running>(
        plan: Plan,
        clients: impl IntoIterator<Item = Client>,
        run: impl Fn(Client, Arc<Turns>) -> Running,
    ) -> Self
    where
        Running: Future<Output = Result<T, Failed>> + Send + 'static,
    {
        let turns = Arc::new(Turns {
            plan,
            started: Instant::now(),
            next: AtomicU64::new(0),
            is_stopped: AtomicBool::new(false),
            period_micros: AtomicU64::new(0),
            tally: Mutex::default(),
        });
        let clients = clients.into_iter().map(|client| tokio::spawn(run(client, turns.clone()))).collect();
        Self { turns, clients }
    }

    /// The operations since the start, or since the tally was last taken.
    pub(crate) fn tally(&self) -> MutexGuard<'_, Tally> {
        self.turns.tally.lock()
    }

    pub(crate) fn take_tally(&self) -> Tally {
        std::mem::take(&mut *self.tally())
    }

    /// Measures the peak rate for a few seconds, and throttles the clients to half of it. Returns the new rate.
    pub(crate) async fn halve_rate(&self) -> u64 {
        sleep(Duration::from_secs(1)).await;
        self.take_tally();
        sleep(Duration::from_secs(3)).await;
        let rate = (self.take_tally().ok / 3 / 2).max(1);
        self.turns.period_micros.store(self.clients.len() as u64 * 1_000_000 / rate, Ordering::Relaxed);
        rate
    }

    /// Lets no further operation start. [`Load::join`] then waits for those in flight.
    pub(crate) fn stop(&self) {
        self.turns.is_stopped.store(true, Ordering::Relaxed);
    }

    /// Waits for all clients, and returns their results in order.
    pub(crate) async fn join(&mut self) -> Result<Vec<T>, Failed> {
        let mut results = Vec::new();
        for client in self.clients.drain(..) {
            results.push(client.await.expect("no client panics or is cancelled")?);
        }
        self.turns.plan.progress.finish_and_clear();
        Ok(results)
    }
}

#[cfg(test)]
mod tests {
    use stormglass_client::ErrorCode;

    use super::*;

    #[tokio::test]
    async fn each_number_is_given_once_and_counted_by_its_outcome() {
        let mut load = Load::start(Plan { operations: 9, ..Plan::default() }, 0..4, |_, turns| async move {
            let mut numbers = Vec::new();
            while let Some(turn) = turns.next().await {
                numbers.push(turn.number);
                let result = match turn.number {
                    0 => Err(Error::unknown(ErrorCode::Timeout, "late")),
                    1 | 2 => Err(Error::not_applied(ErrorCode::Overloaded, "busy")),
                    _ => Ok(()),
                };
                turns.end(turn, &result).await;
                tokio::task::yield_now().await;
            }
            Ok(numbers)
        });
        let mut numbers = load.join().await.unwrap().concat();
        numbers.sort_unstable();
        assert_eq!(numbers, [0, 1, 2, 3, 4, 5, 6, 7, 8]);
        let tally = load.take_tally();
        assert_eq!((tally.ok, tally.not_applied, tally.unknown), (6, 2, 1));
        assert_eq!(tally.failure.as_deref(), Some("late"));
    }
}
