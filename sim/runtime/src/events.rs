//! The event queue, and the futures that wait on it.
//!
//! ```text
//!   sleeps, frames, disk completions ──▶ heap by (due micros, sequence)
//!                                           │ all entries with the earliest time, in order
//!   executor:  no task is ready ──▶ advance to the next event ──▶ wake its tasks ──▶ ...
//! ```
//!
//! The executor advances time only when nothing more can run at the current instant. Advancing a year costs the same as
//! advancing a microsecond, and an instant that wakes no task is passed immediately.
//!
//! A dropped wait leaves a stale entry, which is skipped and affects neither time nor trace. Most entries are deadlines that end
//! this way, so entries that are not due soon stay in an unsorted list that is scanned only when the heap is empty.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use super::state::{ProcessIndex, Shared};

/// The end of virtual time, in microseconds (292 years). Later deadlines are clamped to it so that no clock overflows.
pub(super) const END_OF_TIME_MICROS: u64 = u64::MAX / 2_000;

/// The time window moved into the heap on each refill.
const NEAR_MICROS: u64 = 200_000;

/// What happens at an entry's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    /// Completes a wait.
    Wake { slot: u32 },
    /// Delivers a frame, given by its index in the network's in-flight table.
    Deliver { flight: u32 },
    /// Completes a disk sync, given by its per-disk number.
    Synced { seat: u32, sync: u64 },
    /// Wakes the task waiting on a watch that fired.
    Watched { watch: u32 },
    /// Ends a connection's turn on a machine's link.
    Transmitted { seat: u32 },
    /// The cores of a machine are free for the next task.
    Computed,
}

/// A scheduled event, ordered by due time, and then by the sequence, which is unique.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    due_micros: u64,
    sequence: u64,
    action: Action,
}

/// A waiter. Slots are reused after a wait completes or is dropped; the sequence number distinguishes the uses.
#[derive(Debug)]
struct WaitSlot {
    sequence: u64,
    done: bool,
    waker: Option<Waker>,
}

/// The sequence number of a free slot.
const UNUSED: u64 = u64::MAX;

/// All pending events.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    now_micros: u64,
    next_sequence: u64,
    /// Entries due before `near_until_micros`.
    heap: BinaryHeap<Reverse<Entry>>,
    near_until_micros: u64,
    /// All later entries, unsorted.
    far: Vec<Entry>,
    slots: Vec<WaitSlot>,
    free_slots: Vec<u32>,
}

impl Schedule {
    /// True virtual time.
    #[inline]
    pub(super) fn now_micros(&self) -> u64 {
        self.now_micros
    }

    /// Schedules `action` at `due_micros`, after the entries already due at that time.
    pub(super) fn push(&mut self, due_micros: u64, action: Action) -> u64 {
        let sequence = self.next_sequence;
        self.next_sequence += 1;
        let due_micros = due_micros.clamp(self.now_micros, END_OF_TIME_MICROS);
        let entry = Entry { due_micros, sequence, action };
        if due_micros < self.near_until_micros {
            self.heap.push(Reverse(entry))
        } else {
            self.far.push(entry)
        }
        sequence
    }

    /// Advances time to the next event; `None` if there is none.
    pub(super) fn advance(&mut self) -> Option<u64> {
        loop {
            while let Some(Reverse(entry)) = self.heap.peek() {
                if self.is_stale(entry) {
                    self.heap.pop();
                    continue;
                }
                assert!(entry.due_micros >= self.now_micros, "virtual time went back");
                self.now_micros = entry.due_micros;
                return Some(self.now_micros);
            }
            self.look_further()?;
        }
    }

    /// Refills the empty heap from `far`; `None` if no live entry remains.
    fn look_further(&mut self) -> Option<()> {
        let mut far = std::mem::take(&mut self.far);
        far.retain(|entry| !self.is_stale(entry));
        let next_micros = far.iter().map(|entry| entry.due_micros).min()?;
        self.near_until_micros = next_micros + NEAR_MICROS;
        self.heap.extend(far.extract_if(.., |entry| entry.due_micros < self.near_until_micros).map(Reverse));
        self.far = far;
        Some(())
    }

    /// Pops the next action due at the current time.
    pub(super) fn pop_due(&mut self) -> Option<Action> {
        while self.heap.peek().is_some_and(|Reverse(entry)| entry.due_micros == self.now_micros) {
            let Reverse(entry) = self.heap.pop().expect("the entry was just peeked");
            if !self.is_stale(&entry) {
                return Some(entry.action);
            }
        }
        None
    }

    fn is_stale(&self, entry: &Entry) -> bool {
        match entry.action {
            Action::Wake { slot } => self.slots[slot as usize].sequence != entry.sequence,
            _ => false,
        }
    }

    /// Completes the wait in `slot` and returns its waker.
    pub(super) fn finish(&mut self, slot: u32) -> Option<Waker> {
        let slot = &mut self.slots[slot as usize];
        slot.done = true;
        slot.waker.take()
    }

    fn begin(&mut self, due_micros: u64, waker: Waker) -> u32 {
        let slot = self.free_slots.pop().unwrap_or_else(|| {
            self.slots.push(WaitSlot { sequence: UNUSED, done: false, waker: None });
            u32::try_from(self.slots.len() - 1).expect("fewer than four billion tasks wait at once")
        });
        let sequence = self.push(due_micros, Action::Wake { slot });
        self.slots[slot as usize] = WaitSlot { sequence, done: false, waker: Some(waker) };
        slot
    }

    fn release(&mut self, slot: u32) -> Option<Waker> {
        let waiting = &mut self.slots[slot as usize];
        waiting.sequence = UNUSED;
        self.free_slots.push(slot);
        waiting.waker.take()
    }
}

/// Waits until true virtual time reaches `due_micros`. Never completes once its process is dead.
#[must_use = "a wait does nothing until it is awaited"]
pub(super) struct Wait {
    shared: Arc<Shared>,
    process: Option<ProcessIndex>,
    due_micros: u64,
    slot: Option<u32>,
}

impl Wait {
    /// A wait owned by `process`, or by the test harness for `None`.
    pub(super) fn until(shared: &Arc<Shared>, process: Option<ProcessIndex>, due_micros: u64) -> Self {
        Self { shared: Arc::clone(shared), process, due_micros, slot: None }
    }
}

impl Future for Wait {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        let mut state = this.shared.lock();
        if this.process.is_some_and(|process| !state.is_alive(process)) {
            return Poll::Pending;
        }
        let Some(slot) = this.slot else {
            if this.due_micros <= state.schedule.now_micros {
                return Poll::Ready(());
            }
            this.slot = Some(state.schedule.begin(this.due_micros, context.waker().clone()));
            return Poll::Pending;
        };
        let waiting = &mut state.schedule.slots[slot as usize];
        if waiting.done {
            this.slot = None;
            state.schedule.release(slot);
            return Poll::Ready(());
        }
        let outdated = match &mut waiting.waker {
            Some(waker) if waker.will_wake(context.waker()) => None,
            waker => waker.replace(context.waker().clone()),
        };
        drop(state);
        drop(outdated);
        Poll::Pending
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        if let Some(slot) = self.slot.take() {
            // The waker may hold the last reference to a task, so drop it outside the lock.
            let waker = self.shared.lock().schedule.release(slot);
            drop(waker);
        }
    }
}
