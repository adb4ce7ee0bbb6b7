//! The type-erased clock.
//!
//! A reading is one indirect call, and a sleep one allocation.
//!
//! A request looks at the time dozens of times, in as many layers. Within [`AnyClock::read_once_per_poll`] they share one reading until
//! the task waits, as in an event loop. Simulated time stands still during a poll too, so that is what the simulator has always tested.

use std::cell::Cell;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use super::{BoxFuture, downcast};
use crate::{Clock, Instant, WallTime};

thread_local! {
    /// Set while this thread polls a [`ReadOncePerPoll`].
    static SHARED: Cell<Option<SharedReading>> = const { Cell::new(None) };
}

#[derive(Clone, Copy)]
struct SharedReading {
    /// Other clocks ignore it.
    clock: usize,
    /// Both are read together, or their difference would look like a jump of the wall clock.
    times: Option<(Instant, WallTime)>,
}

/// A [`Clock`] of any type.
#[derive(Clone)]
pub struct AnyClock(Arc<dyn DynClock>);

impl AnyClock {
    /// Erases the type of `clock`.
    pub fn new(clock: impl Clock) -> Self {
        match downcast::<Self>(&clock) {
            Some(erased) => erased.clone(),
            None => Self(Arc::new(clock)),
        }
    }

    /// Within each poll of `future`, this clock repeats its first reading until a sleep ends or [`Self::read_again`] is called.
    pub fn read_once_per_poll<F: Future>(&self, future: F) -> impl Future<Output = F::Output> + use<F> {
        ReadOncePerPoll { future, clock: self.identity() }
    }

    /// Like `now`, but never a repeated reading. For the end of a latency, and for a check that must notice a pause of the process.
    pub fn read_again(&self) -> Instant {
        let Some(shared) = self.shared() else { return self.0.now() };
        let Some((before, wall)) = shared.times else { return self.times(shared).0 };
        let now = self.0.now();
        let wall = WallTime { micros: wall.micros.saturating_add(now.as_micros().saturating_sub(before.as_micros())) };
        SHARED.set(Some(SharedReading { times: Some((now, wall)), ..shared }));
        now
    }

    fn identity(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    #[inline]
    fn shared(&self) -> Option<SharedReading> {
        SHARED.get().filter(|shared| shared.clock == self.identity())
    }

    #[inline]
    fn times(&self, shared: SharedReading) -> (Instant, WallTime) {
        shared.times.unwrap_or_else(|| {
            let times = (self.0.now(), self.0.wall());
            SHARED.set(Some(SharedReading { times: Some(times), ..shared }));
            times
        })
    }
}

impl Clock for AnyClock {
    #[inline]
    fn now(&self) -> Instant {
        self.shared().map_or_else(|| self.0.now(), |shared| self.times(shared).0)
    }

    #[inline]
    fn wall(&self) -> WallTime {
        self.shared().map_or_else(|| self.0.wall(), |shared| self.times(shared).1)
    }

    #[inline]
    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send {
        Sleep(self.0.sleep_until(deadline))
    }
}

/// Discards the shared reading when it ends, because that may be before its deadline.
struct Sleep<'a>(BoxFuture<'a, ()>);

impl Future for Sleep<'_> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        ready!(self.0.as_mut().poll(context));
        drop(Restore(SHARED.get()));
        Poll::Ready(())
    }
}

pin_project_lite::pin_project! {
    struct ReadOncePerPoll<F> {
        #[pin]
        future: F,
        clock: usize,
    }
}

impl<F: Future> Future for ReadOncePerPoll<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let _outer = Restore(SHARED.replace(Some(SharedReading { clock: *this.clock, times: None })));
        this.future.poll(context)
    }
}

/// Returns to an enclosing poll, also after a panic. Its reading is outdated by then.
struct Restore(Option<SharedReading>);

impl Drop for Restore {
    fn drop(&mut self) {
        SHARED.set(self.0.map(|outer| SharedReading { times: None, ..outer }));
    }
}

/// The dyn-compatible form of [`Clock`].
trait DynClock: Send + Sync {
    fn now(&self) -> Instant;
    fn wall(&self) -> WallTime;
    fn sleep_until(&self, deadline: Instant) -> BoxFuture<'_, ()>;
}

impl<C: Clock> DynClock for C {
    fn now(&self) -> Instant {
        Clock::now(self)
    }

    fn wall(&self) -> WallTime {
        Clock::wall(self)
    }

    fn sleep_until(&self, deadline: Instant) -> BoxFuture<'_, ()> {
        Box::pin(Clock::sleep_until(self, deadline))
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::task::Waker;

    use super::*;

    /// Advances by a microsecond with each reading of `now`, and to the deadline of a sleep.
    #[derive(Clone, Default)]
    struct Ticking(Arc<AtomicU64>);

    impl Clock for Ticking {
        fn now(&self) -> Instant {
            Instant::from_micros(self.0.fetch_add(1, Ordering::Relaxed) + 1)
        }

        fn wall(&self) -> WallTime {
            WallTime { micros: 1_000 + self.0.load(Ordering::Relaxed) }
        }

        async fn sleep_until(&self, deadline: Instant) {
            self.0.fetch_max(deadline.as_micros(), Ordering::Relaxed);
        }
    }

    #[test]
    fn a_poll_shares_one_reading_until_it_sleeps_or_reads_again() {
        let clock = AnyClock::new(Ticking::default());
        let other = AnyClock::new(Ticking::default());
        let read = || (Clock::now(&clock).as_micros(), Clock::wall(&clock).micros);
        let request = pin!(clock.read_once_per_poll(async {
            assert_eq!([read(), read()], [(1, 1_001); 2]);
            assert_ne!(Clock::now(&other), Clock::now(&other));
            assert_eq!(clock.read_again().as_micros(), 2);
            assert_eq!(read(), (2, 1_002));
            Clock::sleep_until(&clock, Instant::from_micros(50)).await;
            assert_eq!([read(), read()], [(51, 1_051); 2]);
        }));
        assert!(request.poll(&mut Context::from_waker(Waker::noop())).is_ready());
        assert_eq!([read().0, read().0], [52, 53]);
    }
}
