//! The memory that requests may hold, by purpose. One figure scales all budgets.
//! A page may wait for `rows`, and both for `replies`. Nothing waits in the other direction, so the budgets cannot deadlock.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use crate::config::REQUEST_MEMORY_MAX;
use stormglass_world::Limit;
use tokio::sync::Mutex;

use super::Slots;

const REQUESTS_MAX: usize = 16_384;
const BATCHES_MAX: usize = 256;

/// Beyond these, read repair is left to the next read, and hints are stored at once.
const FOLLOW_UPS_MAX: Limit<usize> = Limit::new("requests awaiting late replies", 1_024, 1);
const FOLLOW_UP_BYTES_MAX: Limit<usize> = Limit::new("bytes of requests awaiting late replies", 16 << 20, 1);

/// The most that a read reserves for one reply before it knows better.
const GUESS_BYTES_MAX: Limit<usize> = Limit::new("bytes first reserved for a reply", 16 << 20, 32);
const GUESS_BYTES_MIN: usize = 256;

const APPEND_BYTES_MAX: usize = 1 << 20;

pub(crate) struct Budgets {
    /// Requests to the service, running or waiting, with their values.
    pub(crate) requests: Slots,
    /// Requests to the replica, with their rows.
    pub(crate) replica: Slots,
    /// A batch of gets counts as a full reply.
    pub(crate) batches: Slots,
    /// Answered requests that still wait for slow replicas.
    pub(crate) follow_ups: Slots,
    /// Large replies that their clients have not taken yet.
    pub(crate) replies: Slots,
    /// What replicas may answer to reads of keys, and to scans.
    pub(crate) rows: ReadBudget,
    pub(crate) pages: ReadBudget,
    /// For reads of keys in keyspaces with small rows, while those of others are large.
    pub(crate) small_rows: ReadBudget,
    /// Appends to feeds. This bounds the queue that they make on a link, so it does not scale.
    pub(crate) appends: Slots,
    total: AtomicUsize,
}

impl Default for Budgets {
    fn default() -> Self {
        let for_reads = || ReadBudget {
            slots: Slots::new(usize::MAX),
            entrance: Mutex::default(),
            recent_bytes: AtomicUsize::new(0),
        };
        let budgets = Self {
            requests: Slots::new(REQUESTS_MAX),
            replica: Slots::new(REQUESTS_MAX),
            batches: Slots::new(BATCHES_MAX),
            follow_ups: Slots::within(FOLLOW_UPS_MAX.get(), FOLLOW_UP_BYTES_MAX.get()),
            replies: Slots::new(usize::MAX),
            rows: for_reads(),
            pages: for_reads(),
            small_rows: for_reads(),
            appends: Slots::within(usize::MAX, APPEND_BYTES_MAX),
            total: REQUEST_MEMORY_MAX.into(),
        };
        budgets.reduce_to(REQUEST_MEMORY_MAX);
        budgets
    }
}

impl Budgets {
    /// Each budget, and which part of the total it is. Several of them count the same value.
    fn shares(&self) -> [(&Slots, usize); 8] {
        [
            (&self.requests, 2),
            (&self.replica, 4),
            (&self.batches, 4),
            (&self.follow_ups, 32),
            (&self.replies, 4),
            (&self.rows.slots, 16),
            (&self.pages.slots, 16),
            (&self.small_rows.slots, 64),
        ]
    }

    pub(crate) fn reduce_to(&self, total: usize) {
        self.total.fetch_min(total, Relaxed);
        for (slots, one_in) in self.shares() {
            slots.reduce_to(total / one_in);
        }
    }

    pub(crate) fn total(&self) -> usize {
        self.total.load(Relaxed)
    }

    /// The bytes that are held for rows. Reads count with the size of recent replies, because they reserve generously.
    pub(crate) fn bytes(&self) -> usize {
        let of_reads = |budget: &ReadBudget| budget.slots.bytes().min(budget.slots.taken() * budget.recent_bytes());
        self.replica.bytes()
            + self.follow_ups.bytes()
            + self.replies.bytes()
            + of_reads(&self.rows)
            + of_reads(&self.pages)
            + of_reads(&self.small_rows)
    }
}

/// A budget for replies whose size is not known in advance.
pub(crate) struct ReadBudget {
    pub(crate) slots: Slots,
    /// New reads wait for `slots` one at a time. So those that need more go first, and few hold replies without a reservation.
    pub(crate) entrance: Mutex<()>,
    /// A decaying peak. A sample that is lost to a concurrent one does no harm.
    recent_bytes: AtomicUsize,
}

impl ReadBudget {
    /// What to reserve for each of `replies`. Too little costs a round trip, so an idle budget is generous.
    pub(crate) fn guess(&self, replies: usize) -> usize {
        let spare = (self.slots.bytes_max() / 2).saturating_sub(self.slots.bytes());
        let recent = self.recent_bytes();
        (spare / 16 / replies.max(1)).max(recent + recent / 4).max(GUESS_BYTES_MIN).min(GUESS_BYTES_MAX.get())
    }

    pub(crate) fn recent_bytes(&self) -> usize {
        self.recent_bytes.load(Relaxed)
    }

    /// Records the size of a reply.
    pub(crate) fn note(&self, bytes: usize) {
        let before = self.recent_bytes();
        self.recent_bytes.store(bytes.max(before - before / 16), Relaxed);
    }
}
