//! Shows a watchdog thread whether the executors of this process still poll tasks.
//! No run reads it, so it does not affect traces.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

static EXECUTORS: AtomicUsize = AtomicUsize::new(0);
static HAS_POLLED: AtomicBool = AtomicBool::new(false);

/// Whether any executor is running.
pub fn is_simulating() -> bool {
    EXECUTORS.load(Ordering::Relaxed) > 0
}

/// Whether a poll has begun since the last call.
pub fn take() -> bool {
    HAS_POLLED.swap(false, Ordering::Relaxed)
}

/// Counts an executor as running until it is dropped.
pub(super) struct Heartbeat(());

impl Heartbeat {
    pub(super) fn start() -> Self {
        EXECUTORS.fetch_add(1, Ordering::Relaxed);
        Self(())
    }

    /// Reads first, so that parallel runs do not contend for the cache line.
    #[inline]
    pub(super) fn beat(&self) {
        if !HAS_POLLED.load(Ordering::Relaxed) {
            HAS_POLLED.store(true, Ordering::Relaxed);
        }
    }
}

impl Drop for Heartbeat {
    fn drop(&mut self) {
        EXECUTORS.fetch_sub(1, Ordering::Relaxed);
    }
}
