//! The per-key proposal queue. One request at a time has the turn, and proposes for all that wait behind it (`register::decide`).
//! A proposal that closely follows another can reuse a promise piggybacked on its accept.
//!
//! ```text
//!   put a          prepare ─▶ accept                                     two round trips
//!   put b          prepare ─▶ accept, with a promise for 4, 12@n1        the key was just written, so another write is likely
//!   put c, d, e               accept at 4, 12@n1, with the next promise  one round trip, unless another node has preempted it
//! ```
//!
//! No ballot is used twice: each turn consumes the cached promise.
//!
//! A ballot ends at the deadline of the request that runs it, so a request that is short of time passes the turn to a later one.
//! Otherwise the oldest request of a backlog would always propose, no ballot would finish, and the backlog would never clear.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, Limit, probe};
use parking_lot::{Mutex, MutexGuard};
use smallvec::SmallVec;
use tokio::sync::{Notify, OwnedMutexGuard};

use crate::coordinator::{ConsistencyReport, Level};
use crate::register::{BATCH_MAX, Ended, Proposer};
use crate::versioning::{ReadRow, Stamp};

/// At `KEYS_MAX` cached keys, all idle ones are evicted. Rows above `ROW_BYTES_MAX` are not cached.
const KEYS_MAX: Limit<usize> = Limit::new("proposal queues kept", 1_024, 1);
const ROW_BYTES_MAX: Limit<usize> = Limit::new("bytes in a row kept for the next ballot", 4 << 10, 32);

/// Requests beyond this many for one key are rejected, so that a hot key leaves request slots for the others.
pub(in crate::coordinator) const WAITING_MAX: usize = 2_048;

/// The lifetime of a cached promise. It bounds the age of the next stamp, and repair excludes only rows younger than two seconds.
const SOON: Duration = Duration::from_millis(500);

/// A node's proposal queues, by keyspace and key. They outlive requests, so they hold copies and no slices of a frame.
#[derive(Debug, Default)]
pub(in crate::coordinator) struct Queues(Mutex<BTreeMap<(u32, Bytes), Arc<Queue>>>);

/// The requests for one key.
#[derive(Debug, Default)]
pub(in crate::coordinator) struct Queue {
    /// The lock holder may propose.
    last: Arc<tokio::sync::Mutex<Last>>,
    waiting: Mutex<VecDeque<Arc<Pending>>>,
    /// Until when other nodes are assumed to propose for this key too.
    contended_until: Mutex<Option<Instant>>,
}

/// The state left by the last proposal for a key.
#[derive(Debug, Default)]
pub(in crate::coordinator) struct Last {
    at: Option<Instant>,
    accepted: Option<Accepted>,
    /// The newest epoch that a replica has reported. The waiting requests of older ones need not find that out one by one.
    pub(in crate::coordinator) newer_epoch: u64,
}

/// A row that a majority has accepted, and the next ballot if the same majority promised one.
pub(in crate::coordinator) type Accepted = (ReadRow, Option<Stamp>);

/// The right to propose.
pub(in crate::coordinator) type Turn = OwnedMutexGuard<Last>;

/// The epoch and consistency level of a request. Only requests with equal terms share a ballot.
pub(in crate::coordinator) type Terms = (u64, Level);

/// The part of a request that the holder of the turn works on.
#[derive(Debug)]
pub(in crate::coordinator) struct Pending {
    state: Mutex<PendingState>,
    answered: Notify,
    deadline: Instant,
}

#[derive(Debug)]
pub(in crate::coordinator) struct PendingState {
    pub(in crate::coordinator) proposer: Proposer,
    /// Set while it is in a queue.
    terms: Option<Terms>,
    /// Set while a copy of the proposer is being evaluated for a ballot.
    is_lent: bool,
    /// Whether it only waits for the ballot of another request.
    has_declined: bool,
    answer: Option<(Option<Ended>, ConsistencyReport)>,
}

/// A request's place in a queue. Dropping it keeps the request out of all later ballots.
pub(in crate::coordinator) struct Place {
    pub(in crate::coordinator) queue: Arc<Queue>,
    pending: Arc<Pending>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Queues {
    /// The queue of a key that has had a recent proposal.
    pub(in crate::coordinator) fn find(&self, keyspace: u32, key: &Bytes) -> Option<Arc<Queue>> {
        lock(&self.0).get(&(keyspace, key.clone())).cloned()
    }

    /// The queue of a key, which is created if need be.
    pub(in crate::coordinator) fn of(&self, keyspace: u32, key: &[u8]) -> Arc<Queue> {
        let mut queues = lock(&self.0);
        if queues.len() >= KEYS_MAX.get() {
            probe("paxos: idle proposal queues are evicted");
            queues.retain(|_, queue| Arc::strong_count(queue) > 1);
        }
        queues.entry((keyspace, Bytes::copy_from_slice(key))).or_default().clone()
    }

    /// Appends a request to a key's queue; `None` if that is full.
    pub(in crate::coordinator) fn join(
        &self,
        keyspace: u32,
        key: &[u8],
        pending: &Arc<Pending>,
        terms: Terms,
    ) -> Option<Place> {
        let queue = self.of(keyspace, key);
        pending.state().has_declined = false;
        pending.state().terms = Some(terms);
        let place = Place { queue, pending: pending.clone() };
        let mut waiting = lock(&place.queue.waiting);
        waiting.push_back(pending.clone());
        let has_space = waiting.len() <= WAITING_MAX;
        if !has_space {
            waiting.pop_back();
        }
        drop(waiting);
        has_space.then_some(place)
    }
}

impl Queue {
    pub(in crate::coordinator) fn is_busy(&self) -> bool {
        !lock(&self.waiting).is_empty()
    }

    pub(in crate::coordinator) fn is_contended(&self, now: Instant) -> bool {
        lock(&self.contended_until).is_some_and(|until| now < until)
    }

    pub(in crate::coordinator) fn set_contended(&self, until: Option<Instant>) {
        *lock(&self.contended_until) = until;
    }
}

impl Place {
    pub(in crate::coordinator) async fn turn(&self, clock: &impl Clock) -> Turn {
        loop {
            // The lock is fair: a request that passes the turn queues up again behind all others.
            let turn = self.queue.last.clone().lock_owned().await;
            if !self.should_pass(clock.now()) {
                return turn;
            }
        }
    }

    /// Sleeps with the turn. After each `step` it stops if the rest would take half of the time that another request has left.
    pub(in crate::coordinator) async fn back_off(&self, clock: &impl Clock, until: Instant, step: Duration) {
        loop {
            clock.sleep_until(until.min(clock.now() + step)).await;
            let rest = until.saturating_since(clock.now());
            let is_urgent = |other: &Arc<Pending>| !Arc::ptr_eq(other, &self.pending) && other.deadline < until + rest;
            if rest.is_zero() || lock(&self.queue.waiting).iter().any(is_urgent) {
                return;
            }
        }
    }

    /// The request stays in later batches, but is no longer passed the turn.
    pub(in crate::coordinator) fn decline_turn(&self) {
        self.pending.state().has_declined = true;
    }

    /// Whether the latest request that can propose for this one has more than twice as much time left.
    fn should_pass(&self, now: Instant) -> bool {
        let Some(terms) = self.pending.state().terms else { return false };
        let time_left = |pending: &Pending| pending.deadline.saturating_since(now);
        let waiting = lock(&self.queue.waiting);
        let latest = waiting.iter().rev().find(|other| {
            let state = other.state();
            state.terms == Some(terms) && !state.has_declined
        });
        latest.is_some_and(|latest| time_left(latest) / 2 > time_left(&self.pending))
    }

    /// This request, followed by those that may share its ballot. A read must not join a ballot that began before it arrived.
    pub(in crate::coordinator) fn batch(&self) -> SmallVec<Arc<Pending>, 1> {
        let waiting = lock(&self.queue.waiting);
        let others = waiting.iter().filter(|other| !Arc::ptr_eq(other, &self.pending));
        std::iter::once(&self.pending).chain(others).take(BATCH_MAX.get()).cloned().collect()
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        self.pending.state().terms = None;
        let mut waiting = lock(&self.queue.waiting);
        if let Some(position) = waiting.iter().position(|other| Arc::ptr_eq(other, &self.pending)) {
            waiting.remove(position);
        }
    }
}

impl Pending {
    pub(in crate::coordinator) fn new(proposer: Proposer, deadline: Instant) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::new(PendingState {
                proposer,
                terms: None,
                is_lent: false,
                has_declined: false,
                answer: None,
            }),
            answered: Notify::new(),
            deadline,
        })
    }

    pub(in crate::coordinator) fn state(&self) -> MutexGuard<'_, PendingState> {
        lock(&self.state)
    }

    /// A copy of the proposer, if the request still waits under these terms. A patch can be slow, so it is evaluated without the lock.
    pub(in crate::coordinator) fn lend(&self, terms: Terms) -> Option<Proposer> {
        let mut state = self.state();
        state.is_lent = state.terms == Some(terms);
        state.is_lent.then(|| state.proposer.clone())
    }

    pub(in crate::coordinator) fn give_back(&self, proposer: Proposer) {
        let mut state = self.state();
        (state.proposer, state.is_lent) = (proposer, false);
    }

    /// Whether a replica may have accepted the request, or be about to.
    pub(in crate::coordinator) fn may_have_applied(&self) -> bool {
        let state = self.state();
        state.is_lent || state.proposer.may_have_applied()
    }

    /// Delivers the result of another request's ballot.
    pub(in crate::coordinator) fn answer(&self, ended: Option<Ended>, report: &ConsistencyReport) {
        let mut state = self.state();
        (state.terms, state.answer) = (None, Some((ended, report.clone())));
        drop(state);
        self.answered.notify_one();
    }

    pub(in crate::coordinator) async fn answered(&self) {
        // A notification may be left from an earlier answer.
        while self.state().answer.is_none() {
            self.answered.notified().await;
        }
    }

    pub(in crate::coordinator) fn take_answer(&self) -> Option<(Option<Ended>, ConsistencyReport)> {
        self.state().answer.take()
    }
}

impl Last {
    /// Takes the last accepted row and its promise, if they are still valid.
    pub(in crate::coordinator) fn take(&mut self, epoch: u64, now: Instant) -> Option<Accepted> {
        self.accepted.take().filter(|(row, _)| row.epoch() == epoch && self.is_soon(now))
    }

    /// Whether to keep a row, and request a promise, for the next proposal.
    pub(in crate::coordinator) fn expects_another(&self, row: &ReadRow, now: Instant) -> bool {
        row.stored.len() <= ROW_BYTES_MAX.get() && self.is_soon(now)
    }

    /// Records that a proposal sent at time `at` was accepted.
    pub(in crate::coordinator) fn note(&mut self, accepted: Option<Accepted>, at: Instant) {
        (self.at, self.accepted) = (Some(at), accepted.map(|(row, next)| (row.detached(), next)));
    }

    fn is_soon(&self, now: Instant) -> bool {
        self.at.is_some_and(|at| now.saturating_since(at) < SOON)
    }
}
