//! Passes the events of a boxed future to the caller's callback.
//! The future is `Send` and compiled once, so it cannot hold the callback, which is generic and need not be `Send`.

use std::future::poll_fn;

use parking_lot::Mutex;
use stormglass_world::any::BoxFuture;

/// The events that have not been reported yet.
pub(crate) struct Relay<E>(Mutex<Vec<E>>);

impl<E> Relay<E> {
    pub(crate) fn new() -> Self {
        Self(Mutex::default())
    }

    pub(crate) fn push(&self, event: E) {
        self.0.lock().push(event);
    }

    /// Runs `work`, and reports its events whenever it yields or ends.
    pub(crate) async fn run<T>(&self, mut work: BoxFuture<'_, T>, mut report: impl FnMut(E)) -> T {
        poll_fn(|context| {
            let polled = work.as_mut().poll(context);
            let events = std::mem::take(&mut *self.0.lock());
            events.into_iter().for_each(&mut report);
            polled
        })
        .await
    }
}
