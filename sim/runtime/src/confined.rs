//! A thread-confined cell that can sit behind `Send` handles.
//!
//! The simulator's handles must be `Send`, like the production ones, but never leave their thread. A mutex would cost two atomic
//! operations per access, about 5% of a run's time. This cell panics on access from another thread, and on re-entrant access,
//! where a mutex would deadlock.

use std::cell::{RefCell, RefMut};
use std::fmt;

use fragile::Fragile;

/// Must be created, used and dropped on one thread.
pub(super) struct Confined<T>(Fragile<RefCell<T>>);

impl<T> Confined<T> {
    pub(super) fn new(value: T) -> Self {
        Self(Fragile::new(RefCell::new(value)))
    }

    pub(super) fn is_locked(&self) -> bool {
        self.0.get().try_borrow_mut().is_err()
    }

    /// Borrows the value exclusively.
    #[inline]
    pub(super) fn lock(&self) -> RefMut<'_, T> {
        self.0.get().borrow_mut()
    }
}

impl<T: Default> Default for Confined<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T> fmt::Debug for Confined<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Confined")
    }
}
