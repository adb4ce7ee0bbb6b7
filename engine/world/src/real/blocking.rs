//! Blocks the calling thread on a future, for programs without an async runtime.
//!
//! ```text
//!   poll ─▶ ready? done                        always the case for a cached read or an unsynced write
//!        ─▶ spin briefly, polling when woken   a fast sync, or a follower in a group commit
//!        ─▶ park until woken
//! ```

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module wraps real threads")]

use std::cell::Cell;
use std::future::Future;
use std::hint::spin_loop;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

use tokio::runtime::Handle;

/// Spins before parking: a few microseconds, about the cost of parking and unparking.
const SPINS: u32 = 200;

thread_local! {
    /// Set while an I/O thread runs a future. Tokio's context does not distinguish that thread from a worker.
    static IS_IO_THREAD: Cell<bool> = const { Cell::new(false) };
}

struct Parked {
    thread: Thread,
    is_woken: AtomicBool,
}

impl Wake for Parked {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_woken.store(true, Ordering::Release);
        self.thread.unpark();
    }
}

/// Runs a future to completion on this thread. Do not call it on a worker thread of an async runtime, which it would block.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    // Most futures are ready at once, and need no waker.
    if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        return output;
    }
    let parked = Arc::new(Parked { thread: thread::current(), is_woken: AtomicBool::new(false) });
    let waker = Waker::from(Arc::clone(&parked));
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
            return output;
        }
        let mut spins = 0;
        while !parked.is_woken.swap(false, Ordering::Acquire) {
            if spins < SPINS {
                spins += 1;
                spin_loop();
            } else {
                thread::park();
            }
        }
    }
}

/// Whether blocking this thread delays no other task.
pub(super) fn may_block() -> bool {
    IS_IO_THREAD.get() || Handle::try_current().is_err()
}

/// [`block_on`] on one of the runtime's I/O threads. The future's disk calls run inline.
pub(super) fn block_on_io_thread(future: impl Future<Output = ()>) {
    /// Tokio may later use the same thread as a worker.
    struct Reset;
    impl Drop for Reset {
        fn drop(&mut self) {
            IS_IO_THREAD.set(false);
        }
    }
    let _reset = Reset;
    IS_IO_THREAD.set(true);
    block_on(future);
}

/// [`block_on`] for a future without a result. The engine's `blocking` module uses it.
pub fn wait(future: Pin<&mut (dyn Future<Output = ()> + '_)>) {
    block_on(future);
}
