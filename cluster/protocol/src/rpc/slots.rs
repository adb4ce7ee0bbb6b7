//! Admission control: bounds the work in progress. A request without a slot is rejected before it starts, the only point at which
//! "not applied" is certain.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A limit on concurrent tasks and on the bytes that they hold.
#[derive(Debug, Clone)]
pub struct Slots {
    taken: Arc<Taken>,
    most: usize,
    bytes_most: usize,
}

#[derive(Debug, Default)]
struct Taken {
    slots: AtomicUsize,
    bytes: AtomicUsize,
}

/// An acquired slot. Released on drop, even if its task ends early.
#[derive(Debug)]
pub struct Slot {
    taken: Arc<Taken>,
    bytes: usize,
}

impl Slots {
    pub fn new(most: usize) -> Self {
        Self::within(most, usize::MAX)
    }

    /// Allows `most` slots that hold at most `bytes_most` in total.
    pub fn within(most: usize, bytes_most: usize) -> Self {
        Self { taken: Arc::default(), most, bytes_most }
    }

    /// The capacity.
    pub fn most(&self) -> usize {
        self.most
    }

    pub fn taken(&self) -> usize {
        self.taken.slots.load(Ordering::Relaxed)
    }

    /// The bytes held by all acquired slots.
    pub fn bytes(&self) -> usize {
        self.taken.bytes.load(Ordering::Relaxed)
    }

    /// A slot, unless all are taken.
    pub fn take(&self) -> Option<Slot> {
        self.take_with(0)
    }

    /// Acquires a slot that holds `bytes`. The byte limit is waived if no other slot holds any.
    pub fn take_with(&self, bytes: usize) -> Option<Slot> {
        let slot = Slot { taken: self.taken.clone(), bytes };
        let is_free = self.taken.slots.fetch_add(1, Ordering::Relaxed) < self.most;
        let before = self.taken.bytes.fetch_add(bytes, Ordering::Relaxed);
        (is_free && (before == 0 || before.saturating_add(bytes) <= self.bytes_most)).then_some(slot)
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.taken.slots.fetch_sub(1, Ordering::Relaxed);
        self.taken.bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_is_free_again_when_it_was_dropped() {
        let slots = Slots::new(2);
        let (first, second) = (slots.take(), slots.take());
        assert!(first.is_some() && second.is_some());
        assert!(slots.take().is_none() && slots.take().is_none());
        drop(first);
        assert!(slots.take().is_some());
    }
}
