//! The partitions for which this node holds a majority's promise, and when it asks for a new one.
//!
//! ```text
//!   none ─▶ claim ─▶ held ─▶ old, or its keys keep being preempted ─▶ claim again
//!             ╰─ fails, or another node's claim wins ─▶ pause: keys get ballots of their own
//! ```
//!
//! These timers only save round trips. A promise that is used for too long is refused, and is never unsafe.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use engine::world::{Instant, probe};
use parking_lot::{Mutex, MutexGuard};

use crate::register::{Ballot, Leadership};
use crate::ring::PartitionId;

/// How long a node refrains from claiming after a failure, so that two nodes do not take turns at preempting a whole partition.
const PAUSE: Duration = Duration::from_millis(500);

/// After this many ballots that could not use the promise, a higher one brings their keys back under it.
const BYPASSES_MAX: u32 = 4;

/// By keyspace and partition.
#[derive(Debug, Default)]
pub(in crate::coordinator) struct Leaderships(Mutex<BTreeMap<(u32, PartitionId), Arc<Seat>>>);

/// This node's standing in one partition, in one ballot epoch.
#[derive(Debug, Default)]
pub(in crate::coordinator) struct Seat {
    pub(in crate::coordinator) epoch: u64,
    /// Held during a claim, which concurrent requests wait for.
    pub(in crate::coordinator) claiming: tokio::sync::Mutex<()>,
    state: Mutex<SeatState>,
}

#[derive(Debug, Default)]
struct SeatState {
    led: Option<Arc<Led>>,
    paused_until: Instant,
}

/// One promise. Proposals in progress keep using it after it has left its seat.
#[derive(Debug)]
pub(in crate::coordinator) struct Led {
    pub(in crate::coordinator) promised: Ballot,
    since: Instant,
    bypasses: AtomicU32,
    leadership: Mutex<Leadership>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Leaderships {
    /// A request of an outdated ballot epoch gets an empty seat that nobody shares.
    pub(in crate::coordinator) fn seat(&self, keyspace: u32, partition: PartitionId, epoch: u64) -> Arc<Seat> {
        let empty = || Arc::new(Seat { epoch, ..Seat::default() });
        let mut seats = lock(&self.0);
        let seat = seats.entry((keyspace, partition)).or_insert_with(empty);
        if seat.epoch < epoch {
            *seat = empty();
        }
        if seat.epoch == epoch { seat.clone() } else { empty() }
    }
}

impl Seat {
    /// The promise, unless it should be renewed.
    pub(in crate::coordinator) fn current(&self, now: Instant, lifetime: Duration) -> Option<Arc<Led>> {
        let mut state = lock(&self.state);
        if state.led.take_if(|led| led.is_worn(now, lifetime)).is_some() {
            probe("paxos: a partition promise is due for renewal");
        }
        state.led.clone()
    }

    pub(in crate::coordinator) fn may_claim(&self, now: Instant) -> bool {
        now >= lock(&self.state).paused_until
    }

    /// A majority has promised.
    pub(in crate::coordinator) fn take(&self, promised: Ballot, now: Instant) -> Arc<Led> {
        let leadership = Mutex::new(Leadership::new(promised));
        let led = Arc::new(Led { promised, since: now, bypasses: AtomicU32::new(0), leadership });
        lock(&self.state).led = Some(led.clone());
        led
    }

    /// A claim for `promised` has failed, or another node has a higher one.
    pub(in crate::coordinator) fn lose(&self, promised: Ballot, now: Instant) {
        let mut state = lock(&self.state);
        if state.led.as_ref().is_none_or(|led| led.promised == promised) {
            *state = SeatState { led: None, paused_until: now + PAUSE };
        }
    }
}

impl Led {
    pub(in crate::coordinator) fn leadership(&self) -> MutexGuard<'_, Leadership> {
        lock(&self.leadership)
    }

    /// A key needed a ballot of its own.
    pub(in crate::coordinator) fn note_bypass(&self) {
        self.bypasses.fetch_add(1, Ordering::Relaxed);
    }

    fn is_worn(&self, now: Instant, lifetime: Duration) -> bool {
        let age = now.saturating_since(self.since);
        let is_bypassed = age >= PAUSE && self.bypasses.load(Ordering::Relaxed) >= BYPASSES_MAX;
        age >= lifetime || is_bypassed || self.leadership().is_full()
    }
}
