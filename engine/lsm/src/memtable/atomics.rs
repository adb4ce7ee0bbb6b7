//! The memtable's synchronization primitives, in one place so that the loom model checker can replace them.
//!
//! ```text
//!   feature     AtomicPtr, Mutex      Witness
//!   (none)      std                   zero-sized no-op
//!   loom        loom                  a cell on which the model reports every data race
//! ```
//!
//! This is the only feature switch. A [`Witness`] accompanies plain bytes that one thread writes and others read through a published
//! pointer. Loom cannot track raw memory, so every access to those bytes also accesses the witness.

#[cfg(feature = "loom")]
use modelled as chosen;
#[cfg(not(feature = "loom"))]
use real as chosen;

pub(super) use chosen::{AtomicPtr, Mutex, MutexGuard, Ordering, Witness};

#[cfg(not(feature = "loom"))]
mod real {
    pub(crate) use parking_lot::{Mutex, MutexGuard};
    pub(crate) use std::sync::atomic::{AtomicPtr, Ordering};

    /// A stand-in for the adjacent raw bytes.
    #[derive(Debug, Default)]
    pub(crate) struct Witness;

    impl Witness {
        pub(crate) fn new() -> Self {
            Self
        }

        /// Records a write of the bytes.
        #[inline(always)]
        pub(crate) fn written(&self) {}

        /// Records a read of the bytes.
        #[inline(always)]
        pub(crate) fn read(&self) {}
    }
}

#[cfg(feature = "loom")]
mod modelled {
    pub(crate) use loom::sync::atomic::{AtomicPtr, Ordering};
    pub(crate) use loom::sync::{Mutex, MutexGuard};

    /// A stand-in for the adjacent raw bytes.
    #[derive(Debug, Default)]
    pub(crate) struct Witness(loom::cell::UnsafeCell<()>);

    impl Witness {
        pub(crate) fn new() -> Self {
            Self::default()
        }

        /// Records a write of the bytes.
        pub(crate) fn written(&self) {
            self.0.with_mut(|_| ());
        }

        /// Records a read of the bytes.
        pub(crate) fn read(&self) {
            self.0.with(|_| ());
        }
    }
}
