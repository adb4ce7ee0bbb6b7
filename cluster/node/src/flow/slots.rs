//! A budget: bounds the number of tasks in progress, and the bytes that they hold.
//! A task without a slot waits for one, or is rejected before it starts, the only point at which "not applied" is certain.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};

use tokio::sync::{Mutex, Notify};

/// A limit on concurrent tasks and on the bytes that they hold. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Slots(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    slots_max: usize,
    bytes_max: AtomicUsize,
    slots: AtomicUsize,
    bytes: AtomicUsize,
    waiting: AtomicUsize,
    /// Held by the task that has waited longest.
    turn: Mutex<()>,
    released: Notify,
}

/// An acquired slot. Released on drop, even if its task ends early.
#[derive(Debug)]
pub(crate) struct Slot {
    shared: Arc<Shared>,
    bytes: usize,
}

/// Counts a task as waiting until it is dropped.
struct Waiting<'s>(&'s AtomicUsize);

impl Slots {
    pub(crate) fn new(slots_max: usize) -> Self {
        Self::within(slots_max, usize::MAX)
    }

    /// Allows `slots_max` slots that hold at most `bytes_max` in total.
    pub(crate) fn within(slots_max: usize, bytes_max: usize) -> Self {
        Self(Arc::new(Shared { slots_max, bytes_max: bytes_max.into(), ..Shared::default() }))
    }

    pub(crate) fn bytes_max(&self) -> usize {
        self.0.bytes_max.load(Relaxed)
    }

    /// Never raises the limit.
    pub(crate) fn reduce_to(&self, bytes_max: usize) {
        self.0.bytes_max.fetch_min(bytes_max, Relaxed);
    }

    pub(crate) fn taken(&self) -> usize {
        self.0.slots.load(Relaxed)
    }

    /// The bytes held by all acquired slots.
    pub(crate) fn bytes(&self) -> usize {
        self.0.bytes.load(Relaxed)
    }

    /// Acquires a slot that holds `bytes`, unless others wait for one. The byte limit is waived if no other slot holds any.
    pub(crate) fn take_with(&self, bytes: usize) -> Option<Slot> {
        if self.0.waiting.load(SeqCst) > 0 { None } else { self.take_if_free(bytes) }
    }

    fn take_if_free(&self, bytes: usize) -> Option<Slot> {
        let fitting =
            |held: usize| held.checked_add(bytes).filter(|sum| held == 0 || bytes == 0 || *sum <= self.bytes_max());
        if self.0.slots.fetch_add(1, SeqCst) < self.0.slots_max
            && self.0.bytes.try_update(SeqCst, SeqCst, fitting).is_ok()
        {
            return Some(Slot { shared: self.0.clone(), bytes });
        }
        self.0.slots.fetch_sub(1, SeqCst);
        None
    }

    /// Waits for a slot, behind the tasks that wait already. Cancel safe.
    pub(crate) async fn wait_for(&self, bytes: usize) -> Slot {
        self.0.waiting.fetch_add(1, SeqCst);
        let _waiting = Waiting(&self.0.waiting);
        let _turn = self.0.turn.lock().await;
        loop {
            if let Some(slot) = self.take_if_free(bytes) {
                return slot;
            }
            self.0.released.notified().await;
        }
    }

    /// Counts memory that is in use already, even beyond the limit.
    pub(crate) fn overdraw(&self, bytes: usize) -> Slot {
        self.0.slots.fetch_add(1, SeqCst);
        self.0.bytes.fetch_add(bytes, SeqCst);
        Slot { shared: self.0.clone(), bytes }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.shared.slots.fetch_sub(1, SeqCst);
        self.shared.bytes.fetch_sub(self.bytes, SeqCst);
        if self.shared.waiting.load(SeqCst) > 0 {
            self.shared.released.notify_one();
        }
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_above_the_budget_is_not_overtaken_and_runs_alone() {
        let slots = Slots::within(9, 100);
        let context = &mut std::task::Context::from_waker(std::task::Waker::noop());
        let small = slots.take_with(10);
        let mut waiting = Box::pin(slots.wait_for(500));
        assert!(waiting.as_mut().poll(context).is_pending() && slots.take_with(1).is_none());
        drop(small);
        let large = waiting.as_mut().poll(context);
        assert!(large.is_ready() && slots.take_with(1).is_none());
        drop(large);
        assert!(slots.take_with(1).is_some());
    }

    #[test]
    fn a_slot_is_free_again_when_it_was_dropped() {
        let slots = Slots::new(2);
        let (first, second) = (slots.take_with(0), slots.take_with(0));
        assert!(first.is_some() && second.is_some());
        assert!(slots.take_with(0).is_none() && slots.take_with(0).is_none());
        drop(first);
        assert!(slots.take_with(0).is_some());
    }
}
