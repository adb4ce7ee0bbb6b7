//! The type-erased clock.
//!
//! A reading is one indirect call, and a sleep one allocation.

use std::sync::Arc;

use super::{BoxFuture, downcast};
use crate::{Clock, Instant, WallTime};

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
}

impl Clock for AnyClock {
    #[inline]
    fn now(&self) -> Instant {
        self.0.now()
    }

    #[inline]
    fn wall(&self) -> WallTime {
        self.0.wall()
    }

    #[inline]
    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send {
        self.0.sleep_until(deadline)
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
