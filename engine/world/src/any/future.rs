//! The futures that cross an erased interface.
//!
//! An `async` block would do for neither adapter: it runs nothing before its first poll, and it stores a captured future twice.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

/// A future of any type. Its code is compiled in the crate that boxes it, not in each crate that awaits it.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

pin_project_lite::pin_project! {
    struct Map<F, M> {
        #[pin]
        future: F,
        convert: M,
    }
}

impl<F: Future, T, M: Fn(F::Output) -> T> Future for Map<F, M> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let this = self.project();
        this.future.poll(context).map(this.convert)
    }
}

/// Boxes `future`, and converts its output.
pub(super) fn map<'a, F: Future + Send + 'a, T>(
    future: F,
    convert: impl Fn(F::Output) -> T + Send + 'a,
) -> BoxFuture<'a, T> {
    Box::pin(Map { future, convert })
}

/// Runs `future` up to its [`pause`].
pub(super) fn run_to_pause<F: Future>(future: F) -> Pin<Box<F>> {
    let mut future = Box::pin(future);
    let first_poll = future.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    assert!(first_poll.is_pending(), "the future pauses");
    future
}

/// Pending on the first poll, which is that of [`run_to_pause`]. It wakes no task.
pub(super) fn pause() -> impl Future<Output = ()> {
    let mut has_paused = false;
    poll_fn(move |_| if std::mem::replace(&mut has_paused, true) { Poll::Ready(()) } else { Poll::Pending })
}
